package stdarrow

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// Losses returns a warning for each column of rec from which Record would cut digits. schema names the columns.
func Losses(rec arrow.Record, schema *arrow.Schema) (all warning.List) {
	for i, c := range rec.Columns() {
		if AnyPart(c, 0, c.Len(), hasNanoseconds) {
			name := schema.Field(i).Name
			all.Add(warning.LostNanos.Newf("timestamps in column %s were cut to microseconds: "+
				"cast them to string to keep all digits", name).OfColumn(name))
		}
	}
	return all
}

// hasNanoseconds reports whether the rows [from, to) of a hold a timestamp with more than six fractional digits.
func hasNanoseconds(a arrow.Array, from, to int) bool {
	var nano func(i int) int32
	switch a.DataType().(type) {
	case *datatype.TimestampType, *datatype.TimestampLTZType:
		values := a.(*array.Decimal128)
		nano = func(i int) int32 {
			_, n := datatype.SplitTimestamp(values.Value(i))
			return n
		}
	case *datatype.TimestampTZType:
		values := a.(*array.Binary)
		nano = func(i int) int32 { return datatype.SplitZoned(values.Value(i)).Nano }
	default:
		return false
	}
	for i := from; i < to; i++ {
		if a.IsValid(i) && nano(i)%1000 != 0 {
			return true
		}
	}
	return false
}

// AnyPart reports whether has is true for the rows [from, to) of a or, if a is nested, for their elements or fields.
func AnyPart(a arrow.Array, from, to int, has func(a arrow.Array, from, to int) bool) bool {
	if from == to {
		return false
	}
	switch a := a.(type) {
	case array.ListLike:
		first, _ := a.ValueOffsets(from)
		_, end := a.ValueOffsets(to - 1)
		return AnyPart(a.ListValues(), int(first), int(end), has)
	case *array.Struct:
		for i := range a.NumField() {
			if AnyPart(a.Field(i), from, to, has) {
				return true
			}
		}
		return false
	}
	return has(a, from, to)
}
