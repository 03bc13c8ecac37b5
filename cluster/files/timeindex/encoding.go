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
	//lint:ignore SA1019 stored indexes are in S2
	w.Block(s2.Encode(nil, encoded.Bytes()))
	w.End()
}

// read returns the records in a member of a cache entry, or none if it is missing or damaged.
func read(entry *diskcache.Entry, name uint64) []Record { return new(memberReader).read(entry, name) }

// memberReader reads several members. Each is a gob stream that begins with the definitions of its types, and compiling
// those takes longer than decoding the records of a day. So one decoder goes on while the definitions stay the same.
type memberReader struct {
	definitions []byte
	input       bytes.Reader
	decoder     *gob.Decoder // nil: none has succeeded with definitions
}

// read is like the function of that name.
func (m *memberReader) read(entry *diskcache.Entry, name uint64) (records []Record) {
	blocks := entry.Blocks(diskcache.Member{Name: name})
	if blocks == nil {
		return nil
	}
	encoded, err := blocks.Next()
	if err == nil {
		encoded, err = s2.Decode(nil, encoded)
	}
	if err != nil || m.decode(encoded, &records) != nil {
		return nil
	}
	return records
}

func (m *memberReader) decode(stream []byte, records *[]Record) error {
	if value, ok := bytes.CutPrefix(stream, m.definitions); ok && m.decoder != nil {
		m.input.Reset(value)
		if m.decoder.Decode(records) == nil {
			return nil
		}
		*records = nil
	}
	m.input.Reset(stream)
	m.definitions, m.decoder = definitionsOf(stream), gob.NewDecoder(&m.input)
	err := m.decoder.Decode(records)
	if err != nil {
		m.decoder = nil
	}
	return err
}

// definitionsOf returns all but the last message of a gob stream. Each message follows its length, which is one byte
// below 128, or else the negated number of big-endian bytes and those bytes.
func definitionsOf(stream []byte) []byte {
	rest := stream
	for len(rest) > 3 {
		size := 1 + int(rest[0])
		switch {
		case rest[0] == 0xff:
			size = 2 + int(rest[1])
		case rest[0] >= 0x80: // no definition is that long
			size = len(rest)
		}
		if size >= len(rest) {
			break
		}
		rest = rest[size:]
	}
	return stream[:len(stream)-len(rest)]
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
