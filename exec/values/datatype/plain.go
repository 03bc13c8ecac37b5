package datatype

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// Plain returns the built-in Arrow type in which values of t are stored. It replaces this package's wrapper types, including nested ones, because
// Arrow's builders and IPC support only built-in types.
func Plain(t arrow.DataType) arrow.DataType { return MapLeaves(t, plainLeaf) }

func plainLeaf(t arrow.DataType) arrow.DataType {
	switch t.(type) {
	case *Varchar, *Char, *JSONType:
		return String
	case *TimestampType, *TimestampLTZType, *DayTimeType, *TimeType, *TimeTZType:
		return nanos
	case *TimestampTZType, *IPAddressType, *SketchType:
		return Binary
	}
	return t
}

// MapLeaves returns t with f applied to each non-nested type in it.
func MapLeaves(t arrow.DataType, f func(arrow.DataType) arrow.DataType) arrow.DataType {
	switch t := t.(type) {
	case *arrow.MapType:
		return arrow.MapOf(MapLeaves(t.KeyType(), f), MapLeaves(t.ItemType(), f))
	case *arrow.ListType:
		return arrow.ListOf(MapLeaves(t.Elem(), f))
	case *arrow.StructType:
		fields := t.Fields() // a copy
		for i := range fields {
			fields[i].Type = MapLeaves(fields[i].Type, f)
		}
		return arrow.StructOf(fields...)
	}
	return f(t)
}

// PlainSchema returns s with Plain applied to the type of every field.
func PlainSchema(s *arrow.Schema) *arrow.Schema {
	fields := make([]arrow.Field, len(s.Fields()))
	for i, f := range s.Fields() {
		f.Type = Plain(f.Type)
		fields[i] = f
	}
	return arrow.NewSchema(fields, nil)
}

// Relabel returns the values of a as type t, which must have the same representation. The caller releases the result; a keeps its own reference.
func Relabel(a arrow.Array, t arrow.DataType) arrow.Array {
	d := relabelData(a.Data(), t)
	defer d.Release()
	return array.MakeFromData(d)
}

func relabelData(d arrow.ArrayData, t arrow.DataType) *array.Data {
	var kinds []arrow.DataType
	switch t := t.(type) {
	case *arrow.MapType:
		kinds = []arrow.DataType{t.Elem()}
	case *arrow.ListType:
		kinds = []arrow.DataType{t.Elem()}
	case *arrow.StructType:
		kinds = make([]arrow.DataType, t.NumFields())
		for i := range kinds {
			kinds[i] = t.Field(i).Type
		}
	}
	children := make([]arrow.ArrayData, len(kinds))
	for i, k := range kinds {
		child := relabelData(d.Children()[i], k)
		defer child.Release()
		children[i] = child
	}
	return array.NewData(t, d.Len(), d.Buffers(), children, d.NullN(), d.Offset())
}

// NewBuilder returns an Arrow builder for Plain(t). Use Finish to get the result as an array of type t.
func NewBuilder(mem memory.Allocator, t arrow.DataType) array.Builder {
	return array.NewBuilder(mem, Plain(t))
}

// Finish returns the array that b has built, labelled as type t. b must come from NewBuilder with the same type.
func Finish(b array.Builder, t arrow.DataType) arrow.Array {
	a := b.NewArray()
	defer a.Release()
	return Relabel(a, t)
}

// Nulls returns an array of n NULLs of type t.
func Nulls(mem memory.Allocator, t arrow.DataType, n int) arrow.Array {
	if _, nested := t.(arrow.NestedType); !nested && t.ID() != arrow.NULL && n > 0 {
		zeros := memory.NewResizableBuffer(mem) // the bitmap, and the values or offsets
		defer zeros.Release()
		zeros.Resize((n + 1) * max(1, t.Layout().Buffers[1].ByteWidth))
		clear(zeros.Bytes())
		d := array.NewData(t, n, []*memory.Buffer{zeros, zeros, memory.NewBufferBytes(nil)}[:len(t.Layout().Buffers)], nil, n, 0)
		defer d.Release()
		return array.MakeFromData(d)
	}
	b := NewBuilder(mem, t)
	defer b.Release()
	b.Reserve(n)
	for range n {
		b.AppendNull()
	}
	return Finish(b, t)
}

// RelabelRecord returns rec with the types of schema, which have the same representation. If schema is nil, the types are unchanged. The caller releases
// the result.
func RelabelRecord(rec arrow.Record, schema *arrow.Schema) arrow.Record {
	if schema == nil || rec.Schema().Equal(schema) {
		rec.Retain()
		return rec
	}
	cols := make([]arrow.Array, rec.NumCols())
	for i := range cols {
		cols[i] = Relabel(rec.Column(i), schema.Field(i).Type)
		defer cols[i].Release()
	}
	return array.NewRecord(schema, cols, rec.NumRows())
}
