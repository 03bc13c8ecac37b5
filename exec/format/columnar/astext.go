package columnar

import (
	"encoding/hex"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// UUIDBytes is the size of a UUID.
const UUIDBytes = 16

// AppendUUID appends the text of a UUID.
func AppendUUID(dst, b []byte) []byte {
	for i, part := range [][]byte{b[:4], b[4:6], b[6:8], b[8:10], b[10:]} {
		if i > 0 {
			dst = append(dst, '-')
		}
		dst = hex.AppendEncode(dst, part)
	}
	return dst
}

// AppendClock appends a time of day with the precision of its unit. perSecond is a power of ten.
func AppendClock(dst []byte, v, perSecond int64) []byte {
	second := v / perSecond
	dst = append(appendPadded(dst, second/3600, 100), ':')
	dst = append(appendPadded(dst, second/60%60, 100), ':')
	dst = append(appendPadded(dst, second%60, 100), '.')
	return appendPadded(dst, v%perSecond, perSecond)
}

// appendPadded appends v with as many digits as limit has zeros.
func appendPadded(dst []byte, v, limit int64) []byte {
	for limit /= 10; limit > max(v, 1); limit /= 10 {
		dst = append(dst, '0')
	}
	return strconv.AppendInt(dst, v, 10)
}

// UUIDsAsText returns the conversion of binary UUIDs to strings.
func UUIDsAsText() *Conversion {
	return asText(datatype.Binary, func(dst []byte, a arrow.Array, i int) []byte {
		if b := a.(*array.Binary).Value(i); len(b) == UUIDBytes {
			return AppendUUID(dst, b)
		}
		return dst
	})
}

// ClocksAsText returns the conversion of microseconds since midnight to strings.
func ClocksAsText() *Conversion {
	return asText(datatype.BigInt, func(dst []byte, a arrow.Array, i int) []byte {
		return AppendClock(dst, a.(*array.Int64).Value(i), 1e6)
	})
}

// asText returns a conversion to strings. show appends nothing for an invalid value.
func asText(from arrow.DataType, show func(dst []byte, a arrow.Array, i int) []byte) *Conversion {
	convert := func(mem memory.Allocator, stored arrow.Array) arrow.Array {
		out := array.NewStringBuilder(mem)
		defer out.Release()
		var text []byte
		for i := range stored.Len() {
			text = show(text[:0], stored, i)
			if stored.IsNull(i) || len(text) == 0 {
				out.AppendNull()
			} else {
				out.BinaryBuilder.Append(text)
			}
		}
		return out.NewArray()
	}
	return &Conversion{From: from, To: datatype.String, convert: convert}
}
