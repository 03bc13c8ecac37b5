package timeindex

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// This file keeps the records in a shared index too. All are kept, since only the reader knows which files are late.

// sharedFile is the stored form of a timecolumn.File.
type sharedFile struct {
	Path     string
	Values   map[string]catalog.Value // by name, since a subfolder has fewer partition columns
	From, To int64
	Timeless bool `json:",omitempty"`
}

// With returns x with a shared index, which may be nil.
func (x Index) With(shared *sharedindex.Index) Index {
	if hasTime := x.source != ""; hasTime {
		x.shared = shared
	}
	return x
}

func kindOf(parts ...any) sharedindex.Kind {
	sum := sha256.Sum256(fmt.Appendln([]byte(sharedindex.RevisionText(encodingRevision)), parts...))
	return sharedindex.Kind(sum[:])
}

func (x Index) filesKind() sharedindex.Kind    { return kindOf("files", x.source) }
func (x Index) completeKind() sharedindex.Kind { return kindOf("complete", x.key.Sum, x.definition) }

// Share adds records to the shared index.
func (x Index) Share(records []Record) error {
	if x.shared == nil {
		return nil
	}
	return x.addShared(x.filesKind(), records)
}

// MarkShared notes that the shared index has the records of all files of the table.
func (x Index) MarkShared() {
	if x.shared != nil && !x.IsShared() {
		x.shared.Add(x.completeKind(), sharedindex.Key{}, nil)
	}
}

func (x Index) addShared(kind sharedindex.Kind, records []Record) error {
	for _, r := range records {
		f := sharedFile{r.Path, map[string]catalog.Value{}, r.Rows.From.Unix(), r.Rows.To.Unix(), r.Timeless}
		for i, c := range x.partition {
			f.Values[c.Name] = r.Values[i]
		}
		data, err := json.Marshal(f)
		if err != nil {
			return err
		}
		key := sharedindex.Key{Member: diskcache.Member{Name: xxh3.Hash(data)}}
		if r.Rows.Known() {
			key.Span = sharedindex.Span{From: f.From, To: f.To}
		}
		if _, ok := x.shared.Find(kind, key); !ok {
			x.shared.Add(kind, key, data)
		}
	}
	return nil
}

// findShared is Find for the shared index.
func (x Index) findShared(kind sharedindex.Kind, wanted timecolumn.Wanted) (files []timecolumn.File, err error) {
	found, err := x.shared.During(kind, func(spans []sharedindex.Span) ([]bool, error) {
		extents := make([]timecolumn.Extent, len(spans))
		for i, s := range spans {
			extents[i] = timecolumn.Extent{Rows: timecolumn.Seconds(s.From, s.To), Timeless: true} // any may be
		}
		return wanted(extents)
	})
	for _, data := range found {
		if f, ok := x.decode(data); ok {
			files = append(files, f)
		}
	}
	return files, err
}

// decode returns false for an entry that is damaged, or from a table with other partition columns.
func (x Index) decode(data []byte) (file timecolumn.File, ok bool) {
	var f sharedFile
	if json.Unmarshal(data, &f) != nil {
		return file, false
	}
	file.Path, file.Rows, file.Timeless = f.Path, timecolumn.Seconds(f.From, f.To-1), f.Timeless
	file.Values = make([]catalog.Value, len(x.partition))
	for i, c := range x.partition {
		if file.Values[i], ok = f.Values[c.Name]; !ok {
			return file, false
		}
	}
	return file, true
}

// IsShared reports whether the shared index has the times of the table's files, for this definition.
func (x Index) IsShared() bool {
	_, ok := x.shared.Find(x.completeKind(), sharedindex.Key{})
	return ok
}
