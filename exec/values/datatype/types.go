// Package datatype holds the SQL types as arrow.DataType values. Most are Arrow's own; the ones that
// Arrow lacks (varchar(n), char(n), Hive's timestamp and day-time interval) are wrappers whose ID is
// that of the Arrow type that stores them, so that every kernel which switches on ID works on them.
//
//	Hive                           Arrow type                         stored as
//	void                           arrow.Null
//	boolean                        Bool
//	tinyint … bigint               Int8, Int16, Int32, Int64
//	float, double                  Float32, Float64
//	decimal(p,s)                   *arrow.Decimal128Type
//	string                         String
//	varchar(n), char(n)            *Varchar, *Char                    String (char: trailing spaces cut)
//	json                           *JSONType                         String: JSON text, of Athena's dialect only
//	binary                         Binary
//	date                           Date32                             days since 1970-01-01
//	timestamp                      *TimestampType                     Decimal128: nanoseconds since 1970-01-01 00:00:00, no zone
//	timestamp with local time zone *TimestampLTZType                  Decimal128: nanoseconds since 1970-01-01 00:00:00 UTC
//	timestamp with time zone       *TimestampTZType                   Binary: see AppendZoned; of Athena's dialect only
//	time(p)                        *TimeType                          Decimal128: nanoseconds since midnight
//	time(p) with time zone         *TimeTZType                        Decimal128: see ZonedTimeOf
//	ipaddress                      *IPAddressType                     Binary: 16 bytes; of Athena's dialect only
//	hyperloglog, tdigest, …        *SketchType                        Binary: see package sketch
//	interval year to month         arrow.MonthInterval
//	interval day to second         *DayTimeType                       Decimal128: nanoseconds
//	array, map, struct             List, Map, Struct
//	uniontype                      Struct                             the tag and the members: see Union
//
// Timestamps take 128 bits because in Hive they span the years 1 to 9999 with nine fraction digits, which
// 64 bits cannot hold. Times before 1582 are proleptic Gregorian, as in Hive 4.
package datatype

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// The types without parameters.
var (
	Void         arrow.DataType = arrow.Null
	Bool         arrow.DataType = arrow.FixedWidthTypes.Boolean
	TinyInt      arrow.DataType = arrow.PrimitiveTypes.Int8
	SmallInt     arrow.DataType = arrow.PrimitiveTypes.Int16
	Int          arrow.DataType = arrow.PrimitiveTypes.Int32
	BigInt       arrow.DataType = arrow.PrimitiveTypes.Int64
	Float        arrow.DataType = arrow.PrimitiveTypes.Float32
	Double       arrow.DataType = arrow.PrimitiveTypes.Float64
	String       arrow.DataType = arrow.BinaryTypes.String
	Binary       arrow.DataType = arrow.BinaryTypes.Binary
	Date         arrow.DataType = arrow.FixedWidthTypes.Date32
	Timestamp    arrow.DataType = &TimestampType{Decimal128Type: nanos}
	TimestampLTZ arrow.DataType = &TimestampLTZType{nanos}
	YearMonth    arrow.DataType = arrow.FixedWidthTypes.MonthInterval
	DayTime      arrow.DataType = &DayTimeType{nanos}
	JSON         arrow.DataType = &JSONType{}
)

var nanos = &arrow.Decimal128Type{Precision: 38, Scale: 0}

// TimestampType is Hive's timestamp type: a date and time without a time zone. Use the variable Timestamp, and WithDigits for timestamp(p).
type TimestampType struct {
	*arrow.Decimal128Type
	secondDigits
}

// TimestampLTZType is Hive's timestamp with local time zone: a point in time. Use the variable TimestampLTZ.
type TimestampLTZType struct{ *arrow.Decimal128Type }

// DayTimeType is Hive's interval_day_time: a length of time. Use the variable DayTime.
type DayTimeType struct{ *arrow.Decimal128Type }

// Varchar is varchar(N): at most N code points.
type Varchar struct {
	arrow.StringType
	N int
}

// Char is char(N): compared and stored without trailing spaces, shown padded to N code points.
type Char struct {
	arrow.StringType
	N int
}

// JSONType is Trino's json: a string whose casts read and write JSON. Use the variable JSON.
type JSONType struct{ arrow.StringType }

// The Name, String and Fingerprint methods of the wrapper types return the Hive type name.
func (t *TimestampType) Name() string         { return t.String() }
func (t *TimestampType) String() string       { return t.name("timestamp", "") }
func (t *TimestampType) Fingerprint() string  { return t.String() }
func (*TimestampLTZType) Name() string        { return "timestamp with local time zone" }
func (*TimestampLTZType) String() string      { return "timestamp with local time zone" }
func (*TimestampLTZType) Fingerprint() string { return "timestamp with local time zone" }
func (*DayTimeType) Name() string             { return "interval_day_time" }
func (*DayTimeType) String() string           { return "interval_day_time" }
func (*DayTimeType) Fingerprint() string      { return "interval_day_time" }
func (*JSONType) Name() string                { return "json" }
func (*JSONType) String() string              { return "json" }
func (*JSONType) Fingerprint() string         { return "json" }
func (t *Varchar) Name() string               { return t.String() }
func (t *Varchar) String() string             { return fmt.Sprintf("varchar(%d)", t.N) }
func (t *Varchar) Fingerprint() string        { return t.String() }
func (t *Char) Name() string                  { return t.String() }
func (t *Char) String() string                { return fmt.Sprintf("char(%d)", t.N) }
func (t *Char) Fingerprint() string           { return t.String() }

// MaxPrecision is the largest precision of a decimal.
const MaxPrecision = 38

// Decimal returns decimal(p,s).
func Decimal(p, s int) arrow.DataType {
	return &arrow.Decimal128Type{Precision: int32(p), Scale: int32(s)}
}

// Array returns array<elem>.
func Array(elem arrow.DataType) arrow.DataType { return arrow.ListOf(elem) }

// Map returns map<key,value>.
func Map(key, value arrow.DataType) arrow.DataType { return arrow.MapOf(key, value) }

// Struct returns struct<fields>; every field may be NULL.
func Struct(fields ...arrow.Field) arrow.DataType {
	for i := range fields {
		fields[i].Nullable = true
	}
	return arrow.StructOf(fields...)
}

// Equal reports whether a and b are the same SQL type. Names of struct fields are compared case-insensitively.
func Equal(a, b arrow.DataType) bool {
	// The name of an inferred struct can have many kilobytes.
	if isContainer(a) != isContainer(b) {
		return false
	}
	return (isContainer(a) && a == b) || Name(a) == Name(b)
}

// isContainer reports whether the name of t includes the names of its parts.
func isContainer(t arrow.DataType) bool {
	switch t.(type) {
	case *arrow.MapType, *arrow.ListType, *arrow.StructType:
		return true
	}
	return false
}

// IsDecimal reports whether t is decimal(p,s), and not a timestamp or interval stored as one.
func IsDecimal(t arrow.DataType) bool { _, ok := t.(*arrow.Decimal128Type); return ok }

// IsInteger reports whether t is tinyint, smallint, int or bigint.
func IsInteger(t arrow.DataType) bool {
	switch t.ID() {
	case arrow.INT8, arrow.INT16, arrow.INT32, arrow.INT64:
		return true
	}
	return false
}

// IsFloating reports whether t is float or double.
func IsFloating(t arrow.DataType) bool { return t.ID() == arrow.FLOAT32 || t.ID() == arrow.FLOAT64 }

// IsNumeric reports whether t is an integer, floating or decimal type.
func IsNumeric(t arrow.DataType) bool { return IsInteger(t) || IsFloating(t) || IsDecimal(t) }

// IsText reports whether t is string, varchar(n) or char(n).
func IsText(t arrow.DataType) bool { return t.ID() == arrow.STRING }

// IsNested reports whether t is an array, map or struct.
func IsNested(t arrow.DataType) bool {
	return t.ID() == arrow.LIST || t.ID() == arrow.MAP || t.ID() == arrow.STRUCT
}

// fieldName formats the name of a struct field for use in a type name. It adds backticks if Parse would need them.
func fieldName(name string) string {
	if strings.ContainsAny(name, ":<>,`") || strings.TrimSpace(name) != name {
		return "`" + strings.ReplaceAll(name, "`", "``") + "`"
	}
	return name
}

// IsZoned reports whether values of t hold points in time, whose text or casts depend on the session's time zone.
func IsZoned(t arrow.DataType) bool {
	return Contains(t, func(part arrow.DataType) bool {
		return !IsNested(part) && strings.HasSuffix(Name(part), " time zone")
	})
}

// Contains reports whether t or a type inside it satisfies is.
func Contains(t arrow.DataType, is func(arrow.DataType) bool) bool {
	if is(t) {
		return true
	}
	if s, ok := t.(*arrow.StructType); ok { // Fields would copy them
		for i := range s.NumFields() {
			if Contains(s.Field(i).Type, is) {
				return true
			}
		}
		return false
	}
	nested, ok := t.(arrow.NestedType)
	return ok && slices.ContainsFunc(nested.Fields(), func(f arrow.Field) bool { return Contains(f.Type, is) })
}

// IsWord reports whether name has only ASCII letters, digits and underscores, and does not begin with a digit.
func IsWord(name string) bool {
	for i := range len(name) {
		c := name[i]
		letter, digit := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '_', '0' <= c && c <= '9'
		if !letter && (!digit || i == 0) {
			return false
		}
	}
	return name != ""
}

// Name returns the Hive name of t, such as map<string,array<int>>. Struct field names are written in lower case.
// It is the notation of catalogs and plans, which Parse reads. It is not SQL: for that, use ast.TypeSQL.
func Name(t arrow.DataType) string {
	switch t := t.(type) {
	case *arrow.NullType:
		return "void"
	case *arrow.BooleanType:
		return "boolean"
	case *arrow.Int8Type:
		return "tinyint"
	case *arrow.Int16Type:
		return "smallint"
	case *arrow.Int32Type:
		return "int"
	case *arrow.Int64Type:
		return "bigint"
	case *arrow.Float32Type:
		return "float"
	case *arrow.Float64Type:
		return "double"
	case *arrow.StringType:
		return "string"
	case *arrow.BinaryType:
		return "binary"
	case *arrow.Date32Type:
		return "date"
	case *arrow.MonthIntervalType:
		return "interval_year_month"
	case *arrow.Decimal128Type:
		return fmt.Sprintf("decimal(%d,%d)", t.Precision, t.Scale)
	}
	if isContainer(t) {
		return string(appendName(make([]byte, 0, 64), t))
	}
	return t.String()
}

// appendName appends Name(t) to b, without a string for each level.
func appendName(b []byte, t arrow.DataType) []byte {
	switch t := t.(type) {
	case *arrow.MapType:
		b = appendName(append(b, "map<"...), t.KeyType())
		b = appendName(append(b, ','), t.ItemType())
	case *arrow.ListType:
		b = appendName(append(b, "array<"...), t.Elem())
	case *arrow.StructType:
		opening, first, isUnion := "struct<", 0, IsUnion(t)
		if isUnion {
			opening, first = unionMark+"<", 1 // the members follow the tag
		}
		b = append(b, opening...)
		for i := first; i < t.NumFields(); i++ {
			if i > first {
				b = append(b, ',')
			}
			if !isUnion {
				b = append(append(b, fieldName(strings.ToLower(t.Field(i).Name))...), ':')
			}
			b = appendName(b, t.Field(i).Type)
		}
	default:
		return append(b, Name(t)...)
	}
	return append(b, '>')
}

// nanosPerSecond is the number of nanoseconds in a second. Timestamps and day-time intervals are stored in nanoseconds.
const nanosPerSecond = 1_000_000_000

// TimestampOf returns the stored form of sec seconds and nano nanoseconds (0 ≤ nano < 1e9) since 1970-01-01 00:00:00.
func TimestampOf(sec int64, nano int32) decimal128.Num {
	if sec < 9_000_000_000 && sec > -9_000_000_000 {
		return decimal128.FromI64(sec*nanosPerSecond + int64(nano))
	}
	return decimal128.FromI64(sec).Mul(decimal128.FromI64(nanosPerSecond)).Add(decimal128.FromI64(int64(nano)))
}

// SplitTimestamp is the inverse of TimestampOf: seconds rounded down, and 0 ≤ nano < 1e9.
func SplitTimestamp(n decimal128.Num) (sec int64, nano int32) {
	lo := int64(n.LowBits())
	if (n.HighBits() == 0 && lo >= 0) || (n.HighBits() == -1 && lo < 0) {
		sec, nano = lo/nanosPerSecond, int32(lo%nanosPerSecond)
	} else {
		q, r := n.Div(decimal128.FromI64(nanosPerSecond))
		sec, nano = int64(q.LowBits()), int32(int64(r.LowBits()))
	}
	if nano < 0 {
		sec--
		nano += nanosPerSecond
	}
	return sec, nano
}
