package stdarrow

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// Import converts a batch of standard Arrow to the types of exec/values/datatype.
func Import(in arrow.Record) (_ arrow.Record, err error) {
	fields, cols := make([]arrow.Field, in.NumCols()), make([]arrow.Array, in.NumCols())
	for i, c := range in.Columns() {
		f := in.Schema().Field(i)
		if cols[i], err = importArray(c); err != nil {
			var d *diag.Error
			if errors.As(err, &d) {
				d.Msg = "value " + strconv.Itoa(i+1) + " (" + strconv.Quote(f.Name) + "): " + d.Msg
			}
			return nil, err
		}
		fields[i] = arrow.Field{Name: f.Name, Type: cols[i].DataType(), Nullable: true}
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), cols, in.NumRows()), nil
}

// Literals converts one row of an imported batch to literals, for use as the values of query parameters.
func Literals(rec arrow.Record, row int64) ([]expr.Expr, error) {
	out := make([]expr.Expr, rec.NumCols())
	for i, c := range rec.Columns() {
		value := vec.Take(memory.DefaultAllocator, c, []int32{int32(row)})
		lit, err := expr.NewLiteral(value, value.DataType(), diag.Span{})
		if err != nil {
			return nil, err
		}
		out[i] = lit
	}
	return out, nil
}

// importArray converts an Arrow array sent by a client to the types of exec/values/datatype. Times of day are converted to text, and unsigned integers to the
// next wider type. It returns an error that names the type if the type has no counterpart.
func importArray(a arrow.Array) (arrow.Array, error) {
	switch a := a.(type) {
	case *array.Null, *array.Boolean, *array.Int8, *array.Int16, *array.Int32, *array.Int64, *array.Float32, *array.Float64,
		*array.String, *array.Binary, *array.Date32, *array.Decimal128:
		return a, nil
	case *array.Uint8:
		return mapValues(a, datatype.SmallInt, func(i int) (int16, error) { return int16(a.Value(i)), nil })
	case *array.Uint16:
		return mapValues(a, datatype.Int, func(i int) (int32, error) { return int32(a.Value(i)), nil })
	case *array.Uint32:
		return mapValues(a, datatype.BigInt, func(i int) (int64, error) { return int64(a.Value(i)), nil })
	case *array.Uint64:
		return mapValues(a, datatype.Decimal(20, 0), func(i int) (decimal128.Num, error) { return decimal128.FromU64(a.Value(i)), nil })
	case *array.Float16:
		return mapValues(a, datatype.Float, func(i int) (float32, error) { return a.Value(i).Float32(), nil })
	case *array.LargeString:
		return mapValues(a, datatype.String, func(i int) (string, error) { return a.Value(i), nil })
	case *array.StringView:
		return mapValues(a, datatype.String, func(i int) (string, error) { return a.Value(i), nil })
	case *array.LargeBinary:
		return mapValues(a, datatype.Binary, func(i int) ([]byte, error) { return a.Value(i), nil })
	case *array.BinaryView:
		return mapValues(a, datatype.Binary, func(i int) ([]byte, error) { return a.Value(i), nil })
	case *array.FixedSizeBinary:
		return mapValues(a, datatype.Binary, func(i int) ([]byte, error) { return a.Value(i), nil })
	case *array.Date64:
		return mapValues(a, datatype.Date, func(i int) (arrow.Date32, error) { return arrow.Date32FromTime(a.Value(i).ToTime()), nil })
	case *array.Time32:
		unit := a.DataType().(*arrow.Time32Type).Unit
		return mapValues(a, datatype.String, func(i int) (string, error) { return timeOfDayText(a.Value(i).ToTime(unit)), nil })
	case *array.Time64:
		unit := a.DataType().(*arrow.Time64Type).Unit
		return mapValues(a, datatype.String, func(i int) (string, error) { return timeOfDayText(a.Value(i).ToTime(unit)), nil })
	case *array.Timestamp:
		return importTimestamps(a)
	case *array.Decimal256:
		return importDecimal256(a)
	case *array.Dictionary:
		return importDictionary(a)
	case *array.List, *array.Map, *array.Struct, *array.LargeList, *array.FixedSizeList:
		return importNested(a)
	}
	return nil, diag.Errorf(diag.Type, "the Arrow type %s has no counterpart in SQL", a.DataType()).WithHint("send it as a string, or as a number")
}

// mapValues converts each value of the Arrow array a with the given function and returns the results as an array of type t.
func mapValues[V any](a arrow.Array, t arrow.DataType, value func(i int) (V, error)) (arrow.Array, error) {
	b := datatype.NewBuilder(memory.DefaultAllocator, t)
	defer b.Release()
	b.Reserve(a.Len())
	into := b.(interface{ Append(V) })
	for i := range a.Len() {
		if a.IsNull(i) {
			b.AppendNull()
			continue
		}
		v, err := value(i)
		if err != nil {
			return nil, err
		}
		into.Append(v)
	}
	return datatype.Finish(b, t), nil
}

// timeOfDayText formats a time of day with 0, 6 or 9 fractional digits, as needed.
func timeOfDayText(t time.Time) string {
	switch ns := t.Nanosecond(); {
	case ns == 0:
		return t.Format("15:04:05")
	case ns%1000 == 0:
		return t.Format("15:04:05.000000")
	}
	return t.Format("15:04:05.000000000")
}

// importTimestamps converts timestamps. Those with a zone are points in time, the others are local times.
func importTimestamps(a *array.Timestamp) (arrow.Array, error) {
	t := a.DataType().(*arrow.TimestampType)
	unit, to := decimal128.FromI64(t.Unit.Multiplier().Nanoseconds()), datatype.Timestamp
	if t.TimeZone != "" {
		to = datatype.TimestampLTZ
	}
	return mapValues(a, to, func(i int) (decimal128.Num, error) { return decimal128.FromI64(int64(a.Value(i))).Mul(unit), nil })
}

// importDecimal256 converts 256-bit decimals, whose type allows up to 76 digits, to 128-bit decimals. Each value must have at most 38 digits.
func importDecimal256(a *array.Decimal256) (arrow.Array, error) {
	t := a.DataType().(*arrow.Decimal256Type)
	if t.Scale < 0 || t.Scale > 38 {
		return nil, diag.Errorf(diag.Type, "%s has %d digits after the point; the limit is 38", t, t.Scale)
	}
	return mapValues(a, datatype.Decimal(min(int(t.Precision), 38), int(t.Scale)), func(i int) (decimal128.Num, error) {
		v := a.Value(i)
		low := v.Array()
		n := decimal128.New(int64(low[1]), low[0])
		if sign := uint64(int64(low[1]) >> 63); low[2] != sign || low[3] != sign || !n.FitsInPrecision(38) {
			return n, diag.Errorf(diag.BadValue, "%s has more than 38 digits", v.ToString(t.Scale))
		}
		return n, nil
	})
}

// importDictionary expands a dictionary-encoded array to its values.
func importDictionary(a *array.Dictionary) (arrow.Array, error) {
	values, err := importArray(a.Dictionary())
	if err != nil {
		return nil, err
	}
	rows := make([]int32, a.Len())
	for i := range rows {
		rows[i] = -1
		if a.IsValid(i) {
			rows[i] = int32(a.GetValueIndex(i))
		}
	}
	return vec.Take(memory.DefaultAllocator, values, rows), nil
}

// importNested converts the child arrays of the nested array a. The structure of its rows is unchanged.
func importNested(a arrow.Array) (arrow.Array, error) {
	d := a.Data()
	children := make([]arrow.ArrayData, len(d.Children()))
	for i, c := range d.Children() {
		if _, entries := a.(*array.Map); entries { // key and value are one struct
			m := array.MakeFromData(c).(*array.Struct)
			converted, err := importNested(m)
			if err != nil {
				return nil, err
			}
			children[i] = converted.Data()
			continue
		}
		converted, err := importArray(array.MakeFromData(c))
		if err != nil {
			return nil, err
		}
		children[i] = converted.Data()
	}
	buffers := d.Buffers()
	var t arrow.DataType
	switch a := a.(type) {
	case *array.Struct:
		fields := make([]arrow.Field, len(children))
		spellings := map[string]string{}
		for i, f := range a.DataType().(*arrow.StructType).Fields() {
			name := strings.ToLower(f.Name) // as in all types of SQL
			if other, ok := spellings[name]; ok && other != f.Name {
				return nil, diag.Errorf(diag.Type, "the fields %q and %q differ only in case", other, f.Name).
					WithHint("rename one of them")
			}
			spellings[name] = f.Name
			fields[i] = arrow.Field{Name: name, Type: children[i].DataType()}
		}
		t = datatype.Struct(fields...)
	case *array.Map:
		entry := children[0].DataType().(*arrow.StructType)
		t = datatype.Map(entry.Field(0).Type, entry.Field(1).Type)
	case *array.LargeList, *array.FixedSizeList:
		list := a.(array.ListLike)
		ends := make([]int32, d.Offset()+d.Len()+1)
		for i := range a.Len() {
			from, to := list.ValueOffsets(i)
			if int64(int32(to)) != to {
				return nil, diag.Errorf(diag.Limit, "the lists of one batch have %d elements, which is too many", to)
			}
			ends[d.Offset()+i], ends[d.Offset()+i+1] = int32(from), int32(to)
		}
		buffers = []*memory.Buffer{buffers[0], memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(ends))}
		t = datatype.Array(children[0].DataType())
	case *array.List:
		t = datatype.Array(children[0].DataType())
	default:
		return nil, fmt.Errorf("%s is not nested", a.DataType())
	}
	return array.MakeFromData(array.NewData(t, d.Len(), buffers, children, d.NullN(), d.Offset())), nil
}
