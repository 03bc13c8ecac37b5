package timeindex

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/gob"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/buildinfo"
)

// This file passes on what a query must know before it lists files to the processes that use a shared index.

// digest is what ANALYZE has found in all files of a table.
type digest struct {
	Definition uint64
	Late       []timecolumn.File // those beyond the slack
}

// With returns x with a shared index, which may be nil.
func (x Index) With(shared *sharedindex.Index) Index {
	if hasTime := x.key != (diskcache.Key{}); hasTime {
		x.shared = shared
	}
	return x
}

func (x Index) kind() sharedindex.Kind {
	sum := sha256.Sum256(append(x.key.Sum[:], buildinfo.Version...))
	return sharedindex.Kind(sum[:])
}

// Share notes in the shared index that all files were analyzed, and which of them have rows beyond the slack.
func (x Index) Share(late []timecolumn.File) error {
	if x.shared == nil {
		return nil
	}
	slices.SortStableFunc(late, func(a, b timecolumn.File) int { return cmp.Compare(a.Path, b.Path) })
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(digest{x.definition, late}); err != nil {
		return err
	}
	version := xxh3.Hash(fmt.Append(nil, x.definition, late)) // the bytes of gob differ between processes
	key := sharedindex.Key{Member: diskcache.Member{Version: version}}
	if _, ok := x.shared.Find(x.kind(), key); !ok {
		x.shared.Add(x.kind(), key, data.Bytes(), nil)
	}
	return nil
}

func (x Index) digests() (all []digest) {
	for _, data := range x.shared.All(x.kind()) {
		var d digest
		if gob.NewDecoder(bytes.NewReader(data)).Decode(&d) == nil { // like any damage, a failure leaves the query with what it assumes
			all = append(all, d)
		}
	}
	return all
}

// IsShared reports whether the shared index has the times of the table's files, for this definition.
func (x Index) IsShared() bool {
	return slices.ContainsFunc(x.digests(), func(d digest) bool { return d.Definition == x.definition })
}
