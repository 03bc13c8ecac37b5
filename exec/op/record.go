package op

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// NewRecord returns a batch with n rows. It takes ownership of cols, even if it fails. A column whose type is stored like the schema's type but has a
// different name, such as string instead of varchar, is relabelled with the schema's type.
func NewRecord(s *arrow.Schema, cols []arrow.Array, n int) (arrow.Record, error) {
	defer vec.ReleaseAll(cols)
	if len(cols) != s.NumFields() {
		return nil, diag.Errorf(diag.Internal, "a batch has %d columns, but its schema has %d", len(cols), len(s.Fields()))
	}
	for i, c := range cols {
		want := s.Field(i).Type
		if c.DataType() == want || arrow.TypeEqual(c.DataType(), want) {
			continue
		}
		if !StoredAlike(c.DataType(), want) {
			return nil, diag.Errorf(diag.Internal, "column %q has values of type %s, want %s", s.Field(i).Name, datatype.Name(c.DataType()), datatype.Name(want))
		}
		cols[i] = datatype.Relabel(c, want)
		c.Release()
	}
	return array.NewRecord(s, cols, int64(n)), nil
}

// StoredAlike reports whether values of types a and b are stored in the same way. Names of struct fields and sizes of decimals do not
// matter.
func StoredAlike(a, b arrow.DataType) bool {
	if a.ID() != b.ID() {
		return false
	}
	switch a := a.(type) {
	case *arrow.ListType:
		return StoredAlike(a.Elem(), b.(*arrow.ListType).Elem())
	case *arrow.MapType:
		b := b.(*arrow.MapType)
		return StoredAlike(a.KeyType(), b.KeyType()) && StoredAlike(a.ItemType(), b.ItemType())
	case *arrow.StructType:
		b := b.(*arrow.StructType)
		if len(a.Fields()) != len(b.Fields()) {
			return false
		}
		for i, f := range a.Fields() {
			if !StoredAlike(f.Type, b.Field(i).Type) {
				return false
			}
		}
	}
	return true
}

// KeepRows returns the given rows of rec, or nil if there are none. It takes ownership of rec.
func KeepRows(env *Env, rec arrow.Record, rows []int32) arrow.Record {
	if len(rows) == int(rec.NumRows()) {
		return rec
	}
	defer rec.Release()
	if len(rows) == 0 {
		return nil
	}
	return vec.TakeRecord(env.Mem, rec, rows)
}
