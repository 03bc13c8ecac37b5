package datatype

import (
	"encoding/base64"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// JSONStyle is a NestedStyle that writes values of all types as valid JSON. Hive's own text format for nested values is not valid JSON.
type JSONStyle struct {
	Zone    *time.Location // whose clock shows points in time
	Trimmed bool           // decimals have no zeros at the end of their fraction
}

// Append appends value i of a as JSON. Map keys become strings, a union becomes an object whose key is the tag, and binary is written in base64. Other
// values that JSON cannot represent, such as times, NaN and infinities, become strings. Invalid UTF-8 in a string is replaced with U+FFFD.
func (s JSONStyle) Append(dst []byte, a arrow.Array, i int) []byte {
	return AppendNested(dst, a, i, s)
}

// Appender returns a function that appends a non-NULL value of a as Append does. It inspects the usual types only once.
func (s JSONStyle) Appender(a arrow.Array) func(dst []byte, i int) []byte {
	if IsTimestamp(a.DataType()) {
		text := TextAppender(a, s.Zone)
		return func(dst []byte, i int) []byte { return append(text(append(dst, '"'), i), '"') }
	}
	doubles, _ := a.(*array.Float64)
	return func(dst []byte, i int) []byte {
		if doubles != nil && math.Abs(doubles.Value(i)) <= math.MaxFloat64 {
			return AppendDouble(dst, doubles.Value(i))
		}
		return s.Append(dst, a, i)
	}
}

// Structs implements NestedStyle.
func (JSONStyle) Structs() StructForm { return StructAsObject }

// AppendScalar implements NestedStyle.
func (s JSONStyle) AppendScalar(dst []byte, a arrow.Array, i int) []byte {
	bare := false
	switch v := a.(type) {
	case *array.String:
		return AppendJSONString(dst, Padded(v, i))
	case *array.Boolean, *array.Int8, *array.Int16, *array.Int32, *array.Int64:
		bare = true
	case *array.Float32:
		bare = math.Abs(float64(v.Value(i))) <= math.MaxFloat32
	case *array.Float64:
		bare = math.Abs(v.Value(i)) <= math.MaxFloat64
	case *array.Decimal128:
		bare = IsDecimal(v.DataType())
	}
	if bare {
		return s.appendText(dst, a, i)
	}
	return s.appendQuoted(dst, a, i)
}

// AppendKey implements NestedStyle. It writes the text of the value as a JSON string.
func (s JSONStyle) AppendKey(dst []byte, a arrow.Array, i int) []byte {
	switch v := a.(type) {
	case *array.String:
		return AppendJSONString(dst, Padded(v, i))
	case *array.List, *array.Map, *array.Struct:
		return AppendJSONString(dst, string(s.Append(nil, a, i)))
	}
	return s.appendQuoted(dst, a, i)
}

// appendQuoted is like appendText, but encloses the text in quotes.
func (s JSONStyle) appendQuoted(dst []byte, a arrow.Array, i int) []byte {
	return append(s.appendText(append(dst, '"'), a, i), '"')
}

// appendText appends a value that is neither nested nor a string. None of its characters needs an escape.
func (s JSONStyle) appendText(dst []byte, a arrow.Array, i int) []byte {
	switch t := a.DataType().(type) {
	case *arrow.BinaryType:
		return base64.StdEncoding.AppendEncode(dst, a.(*array.Binary).Value(i))
	case *arrow.Decimal128Type:
		if s.Trimmed {
			return AppendDecimalTrimmed(dst, a.(*array.Decimal128).Value(i), int(t.Scale))
		}
	}
	return AppendTextIn(dst, a, i, s.Zone)
}

// AppendJSONString is like AppendQuoted, but replaces invalid UTF-8 with U+FFFD.
func AppendJSONString(dst []byte, s string) []byte {
	if !utf8.ValidString(s) {
		s = strings.ToValidUTF8(s, "\ufffd")
	}
	return AppendQuoted(dst, s)
}
