package iceberg

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/prune/zonemap"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// bundleFiles bounds a bundle. A scan makes a pass for each bundle, but may read all its files for the sake of one.
const bundleFiles = 256

// bundle is files of equality deletes with the same scope and key, and with adjacent sequence numbers. Data files refer
// to whole bundles, so that their tasks can share the hash tables.
type bundle struct {
	*winnowpb.EqualityDeletes
	key   []*field
	files []deleteFile
}

// bundlesOf groups the equality deletes of one scope. keys has the fields that have been looked up.
func (m *Metadata) bundlesOf(files []deleteFile, keys fieldsByID) (all []*bundle, err error) {
	slices.SortFunc(files, func(a, b deleteFile) int {
		return cmp.Or(slices.Compare(a.key, b.key), cmp.Compare(a.sequence, b.sequence), cmp.Compare(a.Path, b.Path))
	})
	for len(files) > 0 {
		n := 1
		for n < min(len(files), bundleFiles) && slices.Equal(files[n].key, files[0].key) {
			n++
		}
		b, err := m.newBundle(files[:n], keys)
		if err != nil {
			return nil, err
		}
		all, files = append(all, b), files[n:]
	}
	return all, nil
}

func (m *Metadata) newBundle(files []deleteFile, keys fieldsByID) (*bundle, error) {
	b := &bundle{EqualityDeletes: &winnowpb.EqualityDeletes{}, files: files}
	for _, id := range files[0].key {
		if keys[id] == nil {
			keys[id] = m.field(id)
		}
		switch f := keys[id]; {
		case f == nil:
			return nil, unsupported("equality deletes by a field that none of its schemas describes (ID %d)", id)
		case f.kind == nested || f.isRepeated():
			return nil, unsupported("equality deletes by a nested value (column %s)", f)
		}
		b.key = append(b.key, keys[id])
	}
	var columns []arrow.Field
	columns, b.FieldIds = keyColumns(b.key, 1)
	for _, c := range columns {
		b.Columns = append(b.Columns, &winnowpb.Field{Name: c.Name, Type: datatype.Name(c.Type)})
	}
	for _, d := range files {
		b.Files = append(b.Files, d.DeleteFile)
	}
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(b.EqualityDeletes)
	digest := sha256.Sum256(encoded)
	b.Digest = digest[:]
	return b, err
}

// keyColumns returns the columns, or at a greater depth the fields of one struct, that contain the key. They are named
// by their IDs, because a dropped field can have the name of another.
func keyColumns(key []*field, depth int) (columns []arrow.Field, ids []*winnowpb.FieldID) {
	within := map[int32][]*field{}
	for _, f := range key {
		outer := f
		for len(outer.path) > depth {
			outer = outer.parent
		}
		if within[outer.id] == nil {
			ids = append(ids, &winnowpb.FieldID{Id: outer.id})
		}
		within[outer.id] = append(within[outer.id], f)
	}
	for _, id := range ids {
		first := within[id.Id][0]
		column := arrow.Field{Name: fmt.Sprint("field_", id.Id), Type: first.typ}
		if len(first.path) > depth {
			members, parts := keyColumns(within[id.Id], depth+1)
			column.Type, id.Parts = datatype.Struct(members...), parts
		}
		columns = append(columns, column)
	}
	return columns, ids
}

// appliesTo reports whether b may delete a row of a data file. An equality delete spares the rows of its own commit.
func (b *bundle) appliesTo(e *entry) bool {
	extents := make([]extent, len(b.key))
	for i, f := range b.key {
		extents[i] = e.keyExtent(f)
	}
	return slices.ContainsFunc(b.files, func(d deleteFile) bool {
		return e.sequence() < d.sequence && slices.EqualFunc(extents, d.extents, extent.overlaps)
	})
}

// keyExtent returns the extent of a field if all writers agree on the order and precision of its bounds. f may be nil.
func (e *entry) keyExtent(f *field) extent {
	if f == nil || !slices.Contains([]kind{integer, decimal, date, text}, f.kind) {
		return extent{}
	}
	return e.metrics(f)
}

// overlaps reports whether two sets of values may have one in common, which can be NULL.
func (e extent) overlaps(other extent) bool {
	below := func(a, b extent) bool { return a.largest != nil && b.least != nil && compare(a.largest, b.least) < 0 }
	mayShareNull := e.nulls != zonemap.None && other.nulls != zonemap.None
	return mayShareNull || !below(e, other) && !below(other, e)
}
