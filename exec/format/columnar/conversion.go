package columnar

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Conversion converts the values of a primitive column of a file to the table's type when the two differ, as after
// ALTER TABLE … CHANGE COLUMN. A value that the table's type cannot represent becomes NULL, as in Hive and Trino.
type Conversion struct {
	From, To arrow.DataType // the column must be decoded as From, which is BIGINT between integer types
	Ordered  bool           // the order of values stays, so bounds can be converted too
	Lost     string         // the first value that has become NULL
	Changed  bool           // a value has been changed

	convert converter // nil: a Cast converts
}

type converter func(mem memory.Allocator, stored arrow.Array) arrow.Array

// Cast converts values as SQL's CAST does, and sets changed if that changes one of them, other than to NULL. Callers
// pass funcs.CastStored. It is a parameter so that the formats do not depend on the function library.
type Cast func(mem memory.Allocator, stored arrow.Array, to arrow.DataType, changed *bool) (arrow.Array, error)

// NewConversion returns the conversion of a file's type to the table's type t, or nil if there is none.
func NewConversion(from, t arrow.DataType) *Conversion {
	if !converts(from, t) {
		return nil
	}
	k := &Conversion{From: from, To: t, Ordered: from.ID() != arrow.STRING && !datatype.IsText(t)}
	switch {
	case datatype.IsInteger(t) && datatype.IsInteger(from):
		k.From, k.convert = datatype.BigInt, exactly[int64](t)
	case datatype.IsInteger(t) && from.ID() == arrow.FLOAT64:
		k.convert = exactly[float64](t)
	case datatype.IsInteger(t) && from.ID() == arrow.FLOAT32:
		k.convert = exactly[float32](t)
	}
	return k
}

// Apply converts values of type From. The caller releases the result.
func (k *Conversion) Apply(mem memory.Allocator, stored arrow.Array, cast Cast) (out arrow.Array, err error) {
	switch {
	case stored.Len() == 0:
		out = datatype.Nulls(mem, k.To, 0)
	case k.convert != nil:
		out = k.convert(mem, stored)
	default:
		out, err = cast(mem, stored, k.To, &k.Changed)
	}
	if err == nil && out.NullN() > stored.NullN() {
		k.noteLost(stored, out)
	}
	return out, err
}

// noteLost records the first value that the conversion turned into NULL. As in text files, an empty string does not count.
func (k *Conversion) noteLost(stored, out arrow.Array) {
	texts, _ := stored.(*array.String)
	for i := 0; k.Lost == "" && i < out.Len(); i++ {
		switch {
		case out.IsValid(i) || stored.IsNull(i):
		case texts == nil:
			k.Lost = datatype.Text(stored, i)
		case texts.Value(i) != "":
			k.Lost = fmt.Sprintf("%.80q", texts.Value(i))
		}
	}
}

// IsTimestamp reports whether t is one of the timestamp types that files store.
func IsTimestamp(t arrow.DataType) bool {
	return datatype.Equal(t, datatype.Timestamp) || datatype.Equal(t, datatype.TimestampLTZ)
}

// converts reports whether Hive or Trino can read values of one primitive type as another.
func converts(from, to arrow.DataType) bool {
	switch {
	case datatype.IsText(to):
		return true
	case datatype.IsText(from):
		return datatype.IsNumeric(to) || IsTimestamp(to) || to.ID() == arrow.DATE32 || to.ID() == arrow.BOOL
	case IsTimestamp(from):
		return to.ID() == arrow.DATE32
	}
	return datatype.IsNumeric(from) && datatype.IsNumeric(to)
}

// Holds reports whether a column's new type (the first argument) can represent every value written with its old type (the second argument).
func Holds(is, was arrow.DataType) bool {
	switch was := was.(type) {
	case *arrow.MapType:
		m, ok := is.(*arrow.MapType)
		return ok && Holds(m.KeyType(), was.KeyType()) && Holds(m.ItemType(), was.ItemType())
	case *arrow.ListType:
		list, ok := is.(*arrow.ListType)
		return ok && Holds(list.Elem(), was.Elem())
	case *arrow.StructType:
		s, ok := is.(*arrow.StructType)
		return ok && !slices.ContainsFunc(was.Fields(), func(old arrow.Field) bool {
			f, found := s.FieldByName(old.Name)
			return !found || !Holds(f.Type, old.Type)
		})
	}
	switch {
	case isVoid(was), datatype.Equal(is, was), datatype.Equal(is, datatype.String), datatype.IsText(is) && datatype.IsText(was):
		return true
	case datatype.IsNumeric(was) && is.ID() == arrow.FLOAT64, was.ID() == arrow.DATE32 && IsTimestamp(is):
		return true
	}
	before, after, exact := digits(was)
	room, scale, exactToo := digits(is)
	return exact && exactToo && room >= before && scale >= after && (datatype.IsDecimal(is) || datatype.IsInteger(was))
}

// digits returns how many digits the values of an integer or decimal type can have before and after the point.
func digits(t arrow.DataType) (before, after int32, ok bool) {
	if d, ok := t.(*arrow.Decimal128Type); ok {
		return d.Precision - d.Scale, d.Scale, true
	}
	if !datatype.IsInteger(t) {
		return 0, 0, false
	}
	return map[arrow.Type]int32{arrow.INT8: 3, arrow.INT16: 5, arrow.INT32: 10, arrow.INT64: 19}[t.ID()], 0, true
}

// exactly returns a function that converts numbers to the integer type t without loss. Values that are too large or have a fraction become NULL, whereas
// CAST would wrap or truncate them.
func exactly[A int64 | float32 | float64](t arrow.DataType) converter {
	switch t.ID() {
	case arrow.INT8:
		return wholeNumbers[A, int8](t)
	case arrow.INT16:
		return wholeNumbers[A, int16](t)
	case arrow.INT32:
		return wholeNumbers[A, int32](t)
	}
	return wholeNumbers[A, int64](t)
}

func wholeNumbers[A int64 | float32 | float64, R int8 | int16 | int32 | int64](t arrow.DataType) converter {
	var null []int8
	size := t.(arrow.FixedWidthDataType).Bytes()
	limit := float64(uint64(1) << (8*size - 1)) // some processors convert it to the largest integer, which as a float is the limit again
	return func(mem memory.Allocator, stored arrow.Array) arrow.Array {
		n := stored.Len()
		if null = vec.NullFlags(stored, null); len(null) == 0 {
			null = vec.Zeroed(null, n)
		}
		return vec.FixedColumn(mem, t, n, n*size, null, func(b []byte) {
			out := arrow.GetData[R](b)
			for i, v := range arrow.GetValues[A](stored.Data(), 1)[:n] {
				if out[i] = R(v); A(out[i]) != v || float64(v) == limit {
					null[i] = 1
				}
			}
		})
	}
}
