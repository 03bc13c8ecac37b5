package flightsql

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/stdarrow"
	"github.com/winnowdb/winnow/exec/vec"
)

// ClientSchema returns s with types that every Arrow reader supports. stdarrow.Record converts a batch to that schema.
func ClientSchema(s *arrow.Schema) *arrow.Schema { return clientSchema(s, false) }

// clientSchema returns the schema that clients see. With raw, columns have their stored types.
func clientSchema(s *arrow.Schema, raw bool) *arrow.Schema {
	if raw {
		return stdarrow.RawSchema(s)
	}
	fields := stdarrow.Schema(s).Fields()
	for i, f := range s.Fields() {
		fields[i].Metadata = columnMetadata(f.Type)
	}
	return arrow.NewSchema(fields, nil)
}

// clientRecord converts rec to schema, one of clientSchema's. The caller releases it.
func clientRecord(rec arrow.Record, schema *arrow.Schema, raw bool) arrow.Record {
	if raw {
		return dispatch.Relabel(rec, schema)
	}
	return stdarrow.Record(rec, schema)
}

// columnMetadata returns the metadata that JDBC and ODBC expect for a column of type t. more are pairs of further keys and values.
func columnMetadata(t arrow.DataType, more ...string) arrow.Metadata {
	pairs := append([]string{stdarrow.TypeKey, datatype.Name(t), flightsql.TypeNameKey, bareName(t), flightsql.IsAutoIncrementKey, "0",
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
	if c, ok := stdarrow.Type(t).(*arrow.TimestampType); ok {
		return &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: c.TimeZone}
	}
	return stdarrow.Type(t)
}
