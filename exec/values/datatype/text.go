package datatype

import (
	"encoding/binary"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// Text returns value i of a as AppendText writes it.
func Text(a arrow.Array, i int) string { return string(AppendText(nil, a, i)) }

// AppendText appends value i of a as Hive displays it in a query result. Booleans are true and false, doubles use Java's format, decimals have all their
// digits, and char is padded to its length. Arrays, maps and structs are written like JSON, with everything except numbers and booleans quoted. A NULL
// is "NULL" at the top level and "null" inside a nested value. Points in time are shown in UTC.
func AppendText(dst []byte, a arrow.Array, i int) []byte { return AppendTextIn(dst, a, i, time.UTC) }

// AppendTextIn is AppendText, but writes points in time as local times of zone.
func AppendTextIn(dst []byte, a arrow.Array, i int, zone *time.Location) []byte {
	if a.DataType().ID() == arrow.NULL || a.IsNull(i) {
		return append(dst, "NULL"...)
	}
	switch v := a.(type) {
	case *array.List, *array.Map, *array.Struct:
		return AppendNested(dst, a, i, hiveStyle{zone})
	case *array.String:
		return append(dst, Padded(v, i)...)
	}
	return appendScalar(dst, a, i, zone)
}

// TextAppender returns a function that appends a non-NULL value of a as AppendTextIn does. It inspects the type only once instead of for each value.
func TextAppender(a arrow.Array, zone *time.Location) func(dst []byte, i int) []byte {
	switch v := a.(type) {
	case *array.Int32:
		return func(dst []byte, i int) []byte { return strconv.AppendInt(dst, int64(v.Value(i)), 10) }
	case *array.Int64:
		return func(dst []byte, i int) []byte { return strconv.AppendInt(dst, v.Value(i), 10) }
	case *array.Float64:
		return func(dst []byte, i int) []byte { return AppendDouble(dst, v.Value(i)) }
	case *array.String:
		return func(dst []byte, i int) []byte { return append(dst, Padded(v, i)...) }
	case *array.Decimal128:
		if t, ok := v.DataType().(*TimestampType); ok && !t.declared {
			return func(dst []byte, i int) []byte { return AppendTimestamp(dst, v.Value(i)) }
		}
	}
	return func(dst []byte, i int) []byte { return AppendTextIn(dst, a, i, zone) }
}

// Padded returns value i of a, padded with spaces if it is a char.
func Padded(a *array.String, i int) string {
	v := a.Value(i)
	if t, ok := a.DataType().(*Char); ok {
		if missing := t.N - utf8.RuneCountInString(v); missing > 0 {
			return v + strings.Repeat(" ", missing)
		}
	}
	return v
}

// AreUTF8 reports whether all values are valid UTF-8. It checks their bytes in one pass, and that no value
// begins in the middle of a character.
func AreUTF8(a *array.String) bool {
	text := a.ValueBytes()
	if !textscan.ValidUTF8(text) {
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

// AppendCastText appends value i of a as CAST to string formats it. Unlike AppendText, it writes booleans as TRUE and FALSE, does not pad char, and
// appends nothing for NULL.
func AppendCastText(dst []byte, a arrow.Array, i int, zone *time.Location) []byte {
	if a.DataType().ID() == arrow.NULL || a.IsNull(i) {
		return dst
	}
	switch v := a.(type) {
	case *array.Boolean:
		if v.Value(i) {
			return append(dst, "TRUE"...)
		}
		return append(dst, "FALSE"...)
	case *array.String:
		return append(dst, v.Value(i)...)
	}
	return AppendTextIn(dst, a, i, zone)
}

// appendScalar appends a value that is not NULL and not nested.
func appendScalar(dst []byte, a arrow.Array, i int, zone *time.Location) []byte {
	switch v := a.(type) {
	case *array.Boolean:
		return strconv.AppendBool(dst, v.Value(i))
	case *array.Int8:
		return strconv.AppendInt(dst, int64(v.Value(i)), 10)
	case *array.Int16:
		return strconv.AppendInt(dst, int64(v.Value(i)), 10)
	case *array.Int32:
		return strconv.AppendInt(dst, int64(v.Value(i)), 10)
	case *array.Int64:
		return strconv.AppendInt(dst, v.Value(i), 10)
	case *array.Float32:
		return AppendFloat(dst, v.Value(i))
	case *array.Float64:
		return AppendDouble(dst, v.Value(i))
	case *array.Date32:
		return AppendDate(dst, int32(v.Value(i)))
	case *array.MonthInterval:
		return AppendYearMonth(dst, int32(v.Value(i)))
	case *array.String:
		return append(dst, v.Value(i)...)
	case *array.Binary:
		switch v.DataType().(type) {
		case *TimestampTZType:
			return appendZonedText(dst, v.Value(i), v.DataType())
		case *IPAddressType:
			return appendAddressText(dst, v.Value(i))
		}
		return append(dst, v.Value(i)...)
	case *array.Decimal128:
		switch t := v.DataType().(type) {
		case *TimestampType:
			if t.declared {
				return AppendTimestampAs(dst, v.Value(i), t)
			}
			return AppendTimestamp(dst, v.Value(i))
		case *TimeType:
			return appendTime(dst, v.Value(i), t.digits)
		case *TimeTZType:
			return appendZonedTime(dst, v.Value(i), t.digits)
		case *TimestampLTZType:
			return AppendTimestampLTZ(dst, v.Value(i), zone)
		case *DayTimeType:
			return AppendDayTime(dst, v.Value(i))
		case *arrow.Decimal128Type:
			return AppendDecimal(dst, v.Value(i), int(t.Scale))
		}
	}
	return append(dst, a.ValueStr(i)...)
}

// hiveStyle is the NestedStyle of Hive's SerDeUtils. It does not quote numbers (even as map keys), intervals or binary values.
type hiveStyle struct{ zone *time.Location }

// Structs implements NestedStyle.
func (hiveStyle) Structs() StructForm { return StructAsUnescapedObject }

// AppendKey implements NestedStyle.
func (s hiveStyle) AppendKey(dst []byte, a arrow.Array, i int) []byte {
	return AppendNested(dst, a, i, s)
}

// AppendScalar implements NestedStyle.
func (s hiveStyle) AppendScalar(dst []byte, a arrow.Array, i int) []byte {
	switch v := a.(type) {
	case *array.String:
		return AppendQuoted(dst, Padded(v, i))
	case *array.Decimal128:
		switch t := v.DataType().(type) {
		case *arrow.Decimal128Type:
			return AppendDecimalTrimmed(dst, v.Value(i), int(t.Scale))
		case *DayTimeType:
			return AppendDayTime(dst, v.Value(i))
		}
	case *array.Date32:
	case *array.Binary:
		if Equal(v.DataType(), Binary) {
			return appendScalar(dst, a, i, s.zone)
		}
	default:
		return appendScalar(dst, a, i, s.zone)
	}
	return append(appendScalar(append(dst, '"'), a, i, s.zone), '"')
}

// hasEscape reports whether any of the eight given bytes is a quote, a backslash or a control character.
func hasEscape(eight string) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	x := binary.LittleEndian.Uint64([]byte(eight))
	return ((x^ones*'"'-ones)|(x^ones*'\\'-ones)|(x-ones*' '))&^x&highs != 0
}

// AppendQuoted appends s as a JSON string.
func AppendQuoted(dst []byte, s string) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	start := 0
	for i := 0; i < len(s); i++ {
		for i+8 < len(s) && !hasEscape(s[i:i+8]) {
			i += 8
		}
		c := s[i]
		if c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		dst = append(dst, s[start:i]...)
		start = i + 1
		switch c {
		case '"', '\\':
			dst = append(dst, '\\', c)
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case '\t':
			dst = append(dst, '\\', 't')
		case '\b':
			dst = append(dst, '\\', 'b')
		case '\f':
			dst = append(dst, '\\', 'f')
		default:
			dst = append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}
	dst = append(dst, s[start:]...)
	return append(dst, '"')
}
