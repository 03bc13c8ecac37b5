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
	"github.com/winnowdb/winnow/proto/buildinfo"
)

// This file passes on what a query must know before it lists files to the processes that use a shared index. A late
// file has an entry of its own, which stays as long as the file has those times, whichever table has found it late.

// sharedFile is the stored form of a timecolumn.File.
type sharedFile struct {
	Path     string
	Values   []catalog.Value
	From, To int64
	Timeless bool
}

// With returns x with a shared index, which may be nil.
func (x Index) With(shared *sharedindex.Index) Index {
	if hasTime := x.meaning != ""; hasTime {
		x.shared = shared
	}
	return x
}

func kindOf(parts ...any) sharedindex.Kind {
	sum := sha256.Sum256(fmt.Appendln([]byte(buildinfo.Version), parts...))
	return sharedindex.Kind(sum[:])
}

func (x Index) lateKind() sharedindex.Kind     { return kindOf("late", x.meaning) }
func (x Index) completeKind() sharedindex.Kind { return kindOf("complete", x.key.Sum, x.definition) }

// Share adds the late ones among the records to the shared index. allFiles says that no file of the table is missing.
func (x Index) Share(records []Record, isLate func(timecolumn.File) bool, allFiles bool) error {
	if x.shared == nil {
		return nil
	}
	kind := x.lateKind()
	for _, r := range records {
		data, err := json.Marshal(sharedFile{r.Path, r.Values, r.Rows.From.Unix(), r.Rows.To.Unix(), r.Timeless})
		if err != nil {
			return err
		}
		key := sharedindex.Key{Member: diskcache.Member{Name: xxh3.Hash(data)}}
		if _, ok := x.shared.Find(kind, key); !ok && isLate(r.File) {
			x.shared.Add(kind, key, data, nil)
		}
	}
	if allFiles && !x.IsShared() {
		x.shared.Add(x.completeKind(), sharedindex.Key{}, nil, nil)
	}
	return nil
}

func (x Index) sharedLateFiles() (late []timecolumn.File) {
	for _, data := range x.shared.All(x.lateKind()) {
		var f sharedFile
		if json.Unmarshal(data, &f) == nil && len(f.Values) == x.partitions { // else it counts as missing, like any damage
			extent := timecolumn.Extent{Rows: timecolumn.Seconds(f.From, f.To-1), Timeless: f.Timeless}
			late = append(late, timecolumn.File{Path: f.Path, Values: f.Values, Extent: extent})
		}
	}
	return late
}

// IsShared reports whether the shared index has the times of the table's files, for this definition.
func (x Index) IsShared() bool {
	_, ok := x.shared.Find(x.completeKind(), sharedindex.Key{})
	return ok
}
