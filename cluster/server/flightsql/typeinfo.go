package flightsql

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql/schema_ref"
	pb "github.com/apache/arrow/go/v15/arrow/flight/gen/flight"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
)

// sqlType describes a type for ODBC and JDBC.
type sqlType struct {
	t       arrow.DataType
	code    pb.XdbcDataType
	size    int32 // the most digits or characters; 0: not known
	scale   int32 // the most digits behind the point
	subcode pb.XdbcDatetimeSubcode
	params  []string // what is written behind the name
}

func sqlTypes() []sqlType {
	return []sqlType{
		{t: datatype.Bool, code: pb.XdbcDataType_XDBC_BIT, size: 1},
		{t: datatype.TinyInt, code: pb.XdbcDataType_XDBC_TINYINT, size: 3},
		{t: datatype.SmallInt, code: pb.XdbcDataType_XDBC_SMALLINT, size: 5},
		{t: datatype.Int, code: pb.XdbcDataType_XDBC_INTEGER, size: 10},
		{t: datatype.BigInt, code: pb.XdbcDataType_XDBC_BIGINT, size: 19},
		{t: datatype.Float, code: pb.XdbcDataType_XDBC_REAL, size: 7},
		{t: datatype.Double, code: pb.XdbcDataType_XDBC_DOUBLE, size: 15},
		{t: datatype.Decimal(38, 38), code: pb.XdbcDataType_XDBC_DECIMAL, size: 38, scale: 38, params: []string{"precision", "scale"}},
		{t: datatype.String, code: pb.XdbcDataType_XDBC_VARCHAR},
		{t: &datatype.Varchar{N: 65535}, code: pb.XdbcDataType_XDBC_VARCHAR, size: 65535, params: []string{"length"}},
		{t: &datatype.Char{N: 255}, code: pb.XdbcDataType_XDBC_CHAR, size: 255, params: []string{"length"}},
		{t: datatype.Binary, code: pb.XdbcDataType_XDBC_VARBINARY},
		{t: datatype.Date, code: pb.XdbcDataType_XDBC_DATE, size: 10, subcode: pb.XdbcDatetimeSubcode_XDBC_SUBCODE_DATE},
		{t: datatype.Timestamp, code: pb.XdbcDataType_XDBC_TIMESTAMP, size: 29, scale: 9, subcode: pb.XdbcDatetimeSubcode_XDBC_SUBCODE_TIMESTAMP},
		{t: datatype.TimestampLTZ, code: pb.XdbcDataType_XDBC_TIMESTAMP, size: 29, scale: 9, subcode: pb.XdbcDatetimeSubcode_XDBC_SUBCODE_TIMESTAMP_WITH_TIMEZONE},
		{t: datatype.Array(datatype.String)},
		{t: datatype.Map(datatype.String, datatype.String)},
		{t: datatype.Struct()},
	}
}

// Types lists the types that clients are told of, with their largest sizes.
func Types() []arrow.DataType {
	var out []arrow.DataType
	for _, t := range sqlTypes() {
		out = append(out, t.t)
	}
	return out
}

// GetFlightInfoXdbcTypeInfo announces the types.
func (s *server) GetFlightInfoXdbcTypeInfo(_ context.Context, _ flightsql.GetXdbcTypeInfo, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.XdbcTypeInfo)
}

// DoGetXdbcTypeInfo lists all types, or those with one code.
func (s *server) DoGetXdbcTypeInfo(_ context.Context, cmd flightsql.GetXdbcTypeInfo) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.XdbcTypeInfo)
	for _, t := range sqlTypes() {
		if want := cmd.GetDataType(); want != nil && *want != int32(t.code) {
			continue
		}
		var size, scale, least, radix, subcode, quote, signed any // NULL where a type has none
		if t.size > 0 {
			size = t.size
		}
		if t.scale > 0 {
			least, scale = int32(0), t.scale
		}
		if datatype.IsNumeric(t.t) {
			radix, signed = int32(10), false
		}
		searchable, code := pb.Searchable_SEARCHABLE_FULL, t.code
		switch {
		case t.code == pb.XdbcDataType_XDBC_UNKNOWN_TYPE:
			searchable = pb.Searchable_SEARCHABLE_NONE
		case t.subcode != 0:
			code, subcode, quote = pb.XdbcDataType_XDBC_DATETIME, int32(t.subcode), "'"
		case datatype.IsText(t.t):
			quote = "'"
		}
		name := bareName(t.t)
		AddRow(b, name, int32(t.code), size, quote, quote, t.params, int32(pb.Nullable_NULLABILITY_NULLABLE), datatype.IsText(t.t), int32(searchable),
			signed, false, signed, name, least, scale, int32(code), subcode, radix, nil)
	}
	return one(b)
}

// AddRow appends a row of strings, numbers, truth values, lists of strings, and nil for NULL.
func AddRow(b *array.RecordBuilder, cells ...any) {
	for i, c := range cells {
		switch c := c.(type) {
		case nil:
			b.Field(i).AppendNull()
		case string:
			b.Field(i).(*array.StringBuilder).Append(c)
		case int16:
			b.Field(i).(*array.Int16Builder).Append(c)
		case int32:
			b.Field(i).(*array.Int32Builder).Append(c)
		case bool:
			b.Field(i).(*array.BooleanBuilder).Append(c)
		case []byte:
			b.Field(i).(*array.BinaryBuilder).Append(c)
		case []string:
			list := b.Field(i).(*array.ListBuilder)
			if c == nil {
				list.AppendNull()
				continue
			}
			list.Append(true)
			list.ValueBuilder().(*array.StringBuilder).AppendValues(c, nil)
		}
	}
}
