package timeindex

import (
	"bytes"
	"encoding/gob"
	"iter"

	"github.com/klauspost/compress/s2"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// encodingRevision counts the incompatible changes to Record and sharedFile. Records only add files to a scan, so they
// outlive the revisions of the decoders.
const encodingRevision = 0

// write stores records as a member of a cache entry. Paths and times repeat, so they compress well.
func write(w *diskcache.Writer, name uint64, records []Record) {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(records); err != nil {
		w.Abort() // like any failure of the cache
		return
	}
	w.Begin(diskcache.Member{Name: name})
	w.Block(s2.Encode(nil, encoded.Bytes()))
	w.End()
}

// read returns the records in a member of a cache entry, or none if it is missing or damaged.
func read(entry *diskcache.Entry, name uint64) (records []Record) {
	blocks := entry.Blocks(diskcache.Member{Name: name})
	if blocks == nil {
		return nil
	}
	encoded, err := blocks.Next()
	if err == nil {
		encoded, err = s2.Decode(nil, encoded)
	}
	if err != nil || gob.NewDecoder(bytes.NewReader(encoded)).Decode(&records) != nil {
		return nil
	}
	return records
}

// recordsIn yields the records of all groups in a cache entry.
func recordsIn(entry *diskcache.Entry) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		for _, group := range read(entry, directory) {
			for _, r := range read(entry, groupOf(group.Extent)) {
				if !yield(r) {
					return
				}
			}
		}
	}
}
