package flightsql

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
)

// typeKey is the field metadata that carries the Hive type.
const typeKey = "winnow.type"

var (
	micros    = &arrow.TimestampType{Unit: arrow.Microsecond}
	microsUTC = &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"}
)

// clientType returns the Arrow type in which clients see a Hive type: timestamps in microseconds, intervals,
// times with a zone and void as text, char and varchar as plain strings.
func clientType(t arrow.DataType) arrow.DataType {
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
		return arrow.MapOf(clientType(t.KeyType()), clientType(t.ItemType()))
	case *arrow.ListType:
		return arrow.ListOf(clientType(t.Elem()))
	case *arrow.StructType:
		fields := make([]arrow.Field, len(t.Fields()))
		for i, f := range t.Fields() {
			f.Type = clientType(f.Type)
			fields[i] = f
		}
		return arrow.StructOf(fields...)
	}
	return t
}

// ClientSchema returns s with types that every Arrow reader supports. ClientRecord converts a batch to that schema.
func ClientSchema(s *arrow.Schema) *arrow.Schema { return clientSchema(s, false) }

// ClientRecord belongs to ClientSchema. The caller releases it.
func ClientRecord(rec arrow.Record, schema *arrow.Schema) arrow.Record {
	return clientRecord(rec, schema, false)
}

// clientSchema returns the schema that clients see. With raw, columns have their stored types.
func clientSchema(s *arrow.Schema, raw bool) *arrow.Schema {
	fields := make([]arrow.Field, len(s.Fields()))
	for i, f := range s.Fields() {
		if raw {
			f.Metadata = arrow.NewMetadata([]string{typeKey}, []string{datatype.Name(f.Type)})
			f.Type = datatype.Plain(f.Type)
		} else {
			f.Metadata = columnMetadata(f.Type)
			f.Type = clientType(f.Type)
		}
		f.Nullable = true
		fields[i] = f
	}
	return arrow.NewSchema(fields, nil)
}

// columnMetadata returns the metadata that JDBC and ODBC expect for a column of type t. more are pairs of further keys and values.
func columnMetadata(t arrow.DataType, more ...string) arrow.Metadata {
	pairs := append([]string{typeKey, datatype.Name(t), flightsql.TypeNameKey, bareName(t), flightsql.IsAutoIncrementKey, "0",
		flightsql.IsReadOnlyKey, "0", flightsql.IsSearchableKey, "1"}, more...)
	if datatype.IsText(t) {
		pairs = append(pairs, flightsql.IsCaseSensitiveKey, "1")
	}
	if size, scale, ok := Digits(t); ok {
		pairs = append(pairs, flightsql.PrecisionKey, strconv.Itoa(size), flightsql.ScaleKey, strconv.Itoa(scale))
	}
	keys, values := make([]string, len(pairs)/2), make([]string, len(pairs)/2)
	for i := range keys {
		keys[i], values[i] = pairs[2*i], pairs[2*i+1]
	}
	return arrow.NewMetadata(keys, values)
}

// Digits returns the largest number of digits or characters of values of type t, and how many of them are after the decimal point.
func Digits(t arrow.DataType) (size, scale int, ok bool) {
	switch t := t.(type) {
	case *arrow.Decimal128Type:
		return int(t.Precision), int(t.Scale), true
	case *datatype.Varchar:
		return t.N, 0, true
	case *datatype.Char:
		return t.N, 0, true
	case *datatype.TimestampType, *datatype.TimestampLTZType, *datatype.TimestampTZType:
		return len("2006-01-02 15:04:05.000000"), 6, true
	case *datatype.TimeType:
		digits, _ := datatype.Digits(t)
		return len("15:04:05") + min(digits, 1) + digits, digits, true
	}
	for _, known := range sqlTypes() {
		if known.size > 0 && datatype.Equal(known.t, t) {
			return int(known.size), 0, true
		}
	}
	return 0, 0, false
}

// bareName returns the name of t without its sizes. Tools show them separately.
func bareName(t arrow.DataType) string {
	if datatype.IsNested(t) {
		name, _, _ := strings.Cut(datatype.Name(t), "<")
		return name
	}
	name, sizes, _ := strings.Cut(datatype.Name(t), "(")
	_, zone, _ := strings.Cut(sizes, ")")
	return name + zone
}

// clientRecord converts rec to schema, one of clientSchema's. The caller releases it.
func clientRecord(rec arrow.Record, schema *arrow.Schema, raw bool) arrow.Record {
	cols := make([]arrow.Array, rec.NumCols())
	for i, c := range rec.Columns() {
		if raw {
			cols[i] = datatype.Relabel(c, schema.Field(i).Type)
		} else {
			cols[i] = clientArray(c)
		}
		defer cols[i].Release()
	}
	return array.NewRecord(schema, cols, rec.NumRows())
}

// maxBatch is the size limit of a batch in bytes, because some clients refuse messages above 16 MiB.
const maxBatch = 12 << 20

// cut splits rec into batches that clients accept. A single row is never split. The caller releases the batches.
func cut(rec arrow.Record) []arrow.Record {
	if vec.Size(rec) <= maxBatch || rec.NumRows() < 2 {
		rec.Retain()
		return []arrow.Record{rec}
	}
	half := rec.NumRows() / 2
	first, second := rec.NewSlice(0, half), rec.NewSlice(half, rec.NumRows())
	defer first.Release()
	defer second.Release()
	return append(cut(first), cut(second)...)
}

// clientArray converts an array to its client type.
func clientArray(a arrow.Array) arrow.Array {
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
		return timesOfDay(a.(*array.Decimal128), clientType(t).(*arrow.Time64Type))
	case *datatype.TimeTZType, *datatype.DayTimeType, *arrow.MonthIntervalType, *arrow.NullType, *datatype.Char:
		return asText(a)
	case *datatype.Varchar, *datatype.JSONType:
		plain := datatype.Relabel(a, datatype.String)
		defer plain.Release()
		return validText(plain.(*array.String))
	case *arrow.StringType:
		return validText(a.(*array.String))
	case *arrow.MapType, *arrow.ListType, *arrow.StructType:
		d := nested(a, clientType(t))
		defer d.Release()
		return array.MakeFromData(d)
	}
	a.Retain()
	return a
}

// nested converts the children of a nested array. The children of a struct are sliced as it is.
func nested(a arrow.Array, t arrow.DataType) *array.Data {
	d := a.Data()
	children := make([]arrow.ArrayData, len(d.Children()))
	for i, c := range d.Children() {
		child := array.MakeFromData(c)
		converted := clientArray(child)
		child.Release()
		defer converted.Release()
		children[i] = converted.Data()
	}
	return array.NewData(t, d.Len(), d.Buffers(), children, d.NullN(), d.Offset())
}

// microseconds returns an array of type t. at returns the seconds and nanoseconds of row i.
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

// validText returns a with U+FFFD instead of bytes that are not UTF-8, because clients refuse a whole batch with such bytes.
func validText(a *array.String) arrow.Array {
	if isUTF8(a) {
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

// isUTF8 checks the text of all values at once, and that no value begins within a character.
func isUTF8(a *array.String) bool {
	text := a.ValueBytes()
	if !utf8.Valid(text) {
		return false
	}
	offsets := a.ValueOffsets()
	for _, at := range offsets {
		if i := int(at - offsets[0]); i < len(text) && !utf8.RuneStart(text[i]) {
			return false
		}
	}
	return true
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

// storedSchema is the inverse of clientSchema with raw: the Hive types come from the metadata.
func storedSchema(s *arrow.Schema) (*arrow.Schema, error) {
	fields := make([]arrow.Field, len(s.Fields()))
	for i, f := range s.Fields() {
		name, ok := f.Metadata.GetValue(typeKey)
		if ok {
			t, err := datatype.Parse(name)
			if err != nil {
				return nil, err
			}
			f.Type = t
		}
		f.Metadata = arrow.Metadata{}
		fields[i] = f
	}
	return arrow.NewSchema(fields, nil), nil
}

// paramType returns the Arrow type that clients see for a parameter. JDBC lets a caller bind only values of that type, so whole numbers have the
// widest one. It also stores milliseconds in a timestamp of any unit, so timestamps have that unit.
func paramType(t arrow.DataType) arrow.DataType {
	switch {
	case t == nil:
		return datatype.String
	case datatype.IsInteger(t):
		return datatype.BigInt
	case t.ID() == arrow.FLOAT32:
		return datatype.Double
	case datatype.IsNested(t):
		return datatype.String
	}
	if c, ok := clientType(t).(*arrow.TimestampType); ok {
		return &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: c.TimeZone}
	}
	return clientType(t)
}
