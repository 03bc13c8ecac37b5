// Package stdarrow converts between winnow's arrays and standard Arrow. Inside the engine, timestamps, intervals and some other types have layouts
// and types of their own (see exec/values/datatype), which other Arrow readers do not know.
//
// Read Schema and Record first, then Import.
package stdarrow

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// TypeKey is the key of the Arrow field metadata that holds the Hive type.
const TypeKey = "winnow.type"

var (
	micros    = &arrow.TimestampType{Unit: arrow.Microsecond}
	microsUTC = &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"}
)

// Type returns the standard Arrow type that clients see for the Hive type t. Timestamps have microsecond precision. Intervals, times with a zone and
// void are converted to text. char and varchar become plain strings.
func Type(t arrow.DataType) arrow.DataType {
	switch t := t.(type) {
	case *datatype.TimestampType:
		return micros
	case *datatype.TimestampLTZType, *datatype.TimestampTZType:
		return microsUTC
	case *datatype.TimeType:
		if digits, _ := datatype.Digits(t); digits > 6 {
			return arrow.FixedWidthTypes.Time64ns
		}
		return arrow.FixedWidthTypes.Time64us
	case *datatype.TimeTZType, *datatype.DayTimeType, *arrow.MonthIntervalType, *arrow.NullType, *datatype.Char, *datatype.Varchar, *datatype.JSONType:
		return datatype.String
	case *arrow.MapType:
		return arrow.MapOf(Type(t.KeyType()), Type(t.ItemType()))
	case *arrow.ListType:
		return arrow.ListOf(Type(t.Elem()))
	case *arrow.StructType:
		fields := make([]arrow.Field, len(t.Fields()))
		for i, f := range t.Fields() {
			f.Type = Type(f.Type)
			fields[i] = f
		}
		return arrow.StructOf(fields...)
	}
	return t
}

// BareTypeName returns the name of an SQL type without its sizes and element types. Clients show these separately.
func BareTypeName(name string) string {
	if outer, _, nested := strings.Cut(name, "<"); nested {
		return outer
	}
	name, sizes, _ := strings.Cut(name, "(")
	_, zone, _ := strings.Cut(sizes, ")")
	return name + zone
}

// Schema returns s with its types converted to standard Arrow types. Each field's metadata holds its SQL type.
func Schema(s *arrow.Schema) *arrow.Schema { return retype(s, Type) }

func retype(s *arrow.Schema, to func(arrow.DataType) arrow.DataType) *arrow.Schema {
	fields := s.Fields()
	for i, f := range fields {
		fields[i] = arrow.Field{Name: f.Name, Type: to(f.Type), Nullable: true, Metadata: arrow.NewMetadata([]string{TypeKey}, []string{datatype.Name(f.Type)})}
	}
	return arrow.NewSchema(fields, nil)
}

// Record converts rec to schema, which has the types that Schema returns. The caller releases the result.
func Record(rec arrow.Record, schema *arrow.Schema) arrow.Record {
	cols := make([]arrow.Array, rec.NumCols())
	for i, c := range rec.Columns() {
		cols[i] = convert(c)
		defer cols[i].Release()
	}
	return array.NewRecord(schema, cols, rec.NumRows())
}

// convert converts the Arrow array a to the standard type given by Type.
func convert(a arrow.Array) arrow.Array {
	switch t := a.DataType().(type) {
	case *datatype.TimestampType:
		values := a.(*array.Decimal128)
		return microseconds(a, micros, func(i int) (int64, int32) { return datatype.SplitTimestamp(values.Value(i)) })
	case *datatype.TimestampLTZType:
		values := a.(*array.Decimal128)
		return microseconds(a, microsUTC, func(i int) (int64, int32) { return datatype.SplitTimestamp(values.Value(i)) })
	case *datatype.TimestampTZType:
		values := a.(*array.Binary)
		return microseconds(a, microsUTC, func(i int) (int64, int32) {
			z := datatype.SplitZoned(values.Value(i))
			return z.Second, z.Nano
		})
	case *datatype.TimeType:
		return timesOfDay(a.(*array.Decimal128), Type(t).(*arrow.Time64Type))
	case *datatype.TimeTZType, *datatype.DayTimeType, *arrow.MonthIntervalType, *arrow.NullType, *datatype.Char:
		return asText(a)
	case *datatype.Varchar, *datatype.JSONType:
		plain := datatype.Relabel(a, datatype.String)
		defer plain.Release()
		return validText(plain.(*array.String))
	case *arrow.StringType:
		return validText(a.(*array.String))
	case *arrow.MapType, *arrow.ListType, *arrow.StructType:
		d := nested(a, Type(t))
		defer d.Release()
		return array.MakeFromData(d)
	}
	a.Retain()
	return a
}

// nested converts the children of a nested array. The children of a struct are sliced like the struct.
func nested(a arrow.Array, t arrow.DataType) *array.Data {
	d := a.Data()
	children := make([]arrow.ArrayData, len(d.Children()))
	for i, c := range d.Children() {
		child := array.MakeFromData(c)
		converted := convert(child)
		child.Release()
		defer converted.Release()
		children[i] = converted.Data()
	}
	return array.NewData(t, d.Len(), d.Buffers(), children, d.NullN(), d.Offset())
}

// microseconds converts a to an array of microsecond timestamps of type t. The function at returns the seconds and nanoseconds of row i.
func microseconds(a arrow.Array, t *arrow.TimestampType, at func(i int) (int64, int32)) arrow.Array {
	b := array.NewTimestampBuilder(memory.DefaultAllocator, t)
	defer b.Release()
	b.Reserve(a.Len())
	for i := range a.Len() {
		if a.IsNull(i) {
			b.UnsafeAppendBoolToBitmap(false)
			continue
		}
		sec, nano := at(i)
		b.UnsafeAppend(arrow.Timestamp(sec*1e6 + int64(nano)/1000))
	}
	return b.NewArray()
}

// timesOfDay converts times to type t.
func timesOfDay(a *array.Decimal128, t *arrow.Time64Type) arrow.Array {
	b := array.NewTime64Builder(memory.DefaultAllocator, t)
	defer b.Release()
	b.Reserve(a.Len())
	unit := uint64(t.Unit.Multiplier())
	for i := range a.Len() {
		if a.IsNull(i) {
			b.UnsafeAppendBoolToBitmap(false)
			continue
		}
		b.UnsafeAppend(arrow.Time64(a.Value(i).LowBits() / unit))
	}
	return b.NewArray()
}

// validText returns the string array a with invalid UTF-8 replaced by U+FFFD, because clients reject a whole batch that contains invalid UTF-8.
func validText(a *array.String) arrow.Array {
	if datatype.AreUTF8(a) {
		a.Retain()
		return a
	}
	b := array.NewStringBuilder(memory.DefaultAllocator)
	defer b.Release()
	b.Reserve(a.Len())
	for i := range a.Len() {
		if a.IsNull(i) {
			b.AppendNull()
			continue
		}
		b.Append(strings.ToValidUTF8(a.Value(i), "\uFFFD"))
	}
	return b.NewArray()
}

func asText(a arrow.Array) arrow.Array {
	b := array.NewStringBuilder(memory.DefaultAllocator)
	defer b.Release()
	for i := range a.Len() {
		if a.IsNull(i) || a.DataType().ID() == arrow.NULL {
			b.AppendNull()
		} else {
			b.Append(strings.ToValidUTF8(datatype.Text(a, i), "\uFFFD"))
		}
	}
	return b.NewArray()
}
