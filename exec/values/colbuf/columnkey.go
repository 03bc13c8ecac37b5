package colbuf

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// badUTF8 returns the number of strings, starting at row, that are not valid UTF-8.
func (c *Column) badUTF8(row int) (n int64) {
	if c.N <= row || textscan.ValidUTF8(c.Data[c.Offsets[row]:]) && c.startsWhole(row) {
		return 0
	}
	for i := row; i < c.N; i++ {
		if !utf8.Valid(c.Data[c.Offsets[i]:c.Offsets[i+1]]) {
			n++
			c.note(oddBytes, i, nil)
		}
	}
	return n
}

// startsWhole reports whether every value from index row onward begins at a character boundary. In that case, if the concatenation of the values is
// valid UTF-8, so is each value.
func (c *Column) startsWhole(row int) bool {
	for _, o := range c.Offsets[row:] {
		if int(o) < len(c.Data) && c.Data[o]&0xc0 == 0x80 {
			return false
		}
	}
	return true
}

// HasNulls reports whether any value is NULL.
func (c *Column) HasNulls() bool { return c.nulls > 0 }

// IsNull reports whether value i is NULL.
func (c *Column) IsNull(i int) bool { return c.valid != nil && c.valid[i>>3]>>(i&7)&1 == 0 }

// Narrow returns value i of a column of boolean, tinyint or smallint. True is 1.
func (c *Column) Narrow(i int) int64 {
	switch c.Kind {
	case KindBool:
		return int64(c.bits[i>>3] >> (i & 7) & 1)
	case KindInt8:
		return int64(c.i8[i])
	}
	return int64(c.i16[i])
}

// Equal reports whether values i and j of a primitive column are equal.
func (c *Column) Equal(i, j int) bool {
	switch c.Kind {
	case KindString, KindVarchar, KindChar, KindBinary:
		return bytes.Equal(c.Data[c.Offsets[i]:c.Offsets[i+1]], c.Data[c.Offsets[j]:c.Offsets[j+1]])
	}
	var a, b [40]byte
	return bytes.Equal(c.AppendKey(a[:0], i), c.AppendKey(b[:0], j))
}

// AppendKey appends a key for value i of a primitive column: equal values have equal keys.
func (c *Column) AppendKey(dst []byte, i int) []byte {
	switch c.Kind {
	case KindString, KindVarchar, KindChar, KindBinary:
		return append(dst, c.Data[c.Offsets[i]:c.Offsets[i+1]]...)
	case KindBool:
		return append(dst, c.bits[i>>3]>>(i&7)&1)
	case KindInt8:
		return binary.BigEndian.AppendUint64(dst, uint64(c.i8[i]))
	case KindInt16:
		return binary.BigEndian.AppendUint64(dst, uint64(c.i16[i]))
	case KindInt32, KindDate, KindYearMonth:
		return binary.BigEndian.AppendUint64(dst, uint64(c.Int32s[i]))
	case KindInt64:
		return binary.BigEndian.AppendUint64(dst, uint64(c.Int64s[i]))
	case KindFloat32:
		return fmt.Append(dst, c.Float32s[i])
	case KindFloat64:
		return fmt.Append(dst, c.Float64s[i])
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, uint64(c.Decimals[i].HighBits())), c.Decimals[i].LowBits())
	}
	return dst
}
