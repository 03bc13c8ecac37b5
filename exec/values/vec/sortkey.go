package vec

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// Order describes how a column is sorted.
type Order struct {
	Desc       bool
	NullsFirst bool
}

// Tag bytes that precede each value in a sort key. The tag of a non-NULL value sorts between the tags for NULLS FIRST and NULLS LAST.
const (
	sortNullFirst = 0
	sortValue     = 1
	sortNullLast  = 2
)

func (o Order) nullTag() byte {
	if o.NullsFirst {
		return sortNullFirst
	}
	return sortNullLast
}

// AppendSortKey appends a sort key for value i of a. Comparing keys with bytes.Compare gives the same order as Compare, or the reverse order if desc is
// set. nullsFirst determines whether NULLs sort first or last. No key is a prefix of another, so the keys of several columns can be concatenated.
func AppendSortKey(dst []byte, a arrow.Array, i int, desc, nullsFirst bool) []byte {
	if IsNull(a, i) {
		return append(dst, Order{desc, nullsFirst}.nullTag())
	}
	dst = append(dst, sortValue)
	start := len(dst)
	dst = appendSorted(dst, a, i)
	if desc {
		invert(dst[start:])
	}
	return dst
}

func invert(b []byte) {
	for i := range b {
		b[i] = ^b[i]
	}
}

// appendSorted appends the ascending sort key of value i of a, which must not be NULL.
func appendSorted(dst []byte, a arrow.Array, i int) []byte {
	switch a := a.(type) {
	case *array.Boolean:
		return append(dst, byte(bit(a.Value(i))))
	case *array.Int8:
		return append(dst, byte(a.Value(i))^0x80)
	case *array.Int16:
		return binary.BigEndian.AppendUint16(dst, uint16(a.Value(i))^1<<15)
	case *array.Int32:
		return binary.BigEndian.AppendUint32(dst, uint32(a.Value(i))^1<<31)
	case *array.Int64:
		return binary.BigEndian.AppendUint64(dst, uint64(a.Value(i))^1<<63)
	case *array.Date32:
		return binary.BigEndian.AppendUint32(dst, uint32(a.Value(i))^1<<31)
	case *array.MonthInterval:
		return binary.BigEndian.AppendUint32(dst, uint32(a.Value(i))^1<<31)
	case *array.Float32:
		return binary.BigEndian.AppendUint32(dst, floatSort32(a.Value(i)))
	case *array.Float64:
		return binary.BigEndian.AppendUint64(dst, floatSort64(a.Value(i)))
	case *array.Decimal128:
		v := numberAt(a, i)
		dst = binary.BigEndian.AppendUint64(dst, uint64(v.HighBits())^1<<63)
		return binary.BigEndian.AppendUint64(dst, v.LowBits())
	case *array.String:
		return appendEscaped(dst, a.Value(i))
	case *array.Binary:
		return appendEscaped(dst, bytesAt(a, i))
	case *array.Struct:
		for f := range a.NumField() {
			dst = AppendSortKey(dst, a.Field(f), i, false, true)
		}
	case *array.Map:
		entries := sortedEntries(a, i)
		dst = binary.BigEndian.AppendUint32(dst, uint32(len(entries)))
		for _, j := range entries {
			dst = AppendSortKey(AppendSortKey(dst, a.Keys(), j, false, true), a.Items(), j, false, true)
		}
	case array.ListLike:
		from, to := a.ValueOffsets(i)
		values := a.ListValues()
		for j := from; j < to; j++ {
			dst = AppendSortKey(append(dst, 1), values, int(j), false, true)
		}
		dst = append(dst, 0)
	}
	return dst
}

// AppendIntegerSortKey appends the ascending sort key of a value that is stored as an integer of 4, 8 or 16 bytes.
func AppendIntegerSortKey(dst []byte, v decimal128.Num, width int) []byte {
	dst = append(dst, sortValue)
	switch width {
	case 4:
		return binary.BigEndian.AppendUint32(dst, uint32(v.LowBits())^1<<31)
	case 8:
		return binary.BigEndian.AppendUint64(dst, v.LowBits()^1<<63)
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, uint64(v.HighBits())^1<<63), v.LowBits())
}

// IntegerOfSortKey is the inverse of AppendIntegerSortKey. ok is false if key has another length.
func IntegerOfSortKey(key []byte, width int) (v decimal128.Num, ok bool) {
	switch {
	case len(key) != 1+width:
		return v, false
	case width == 4:
		return decimal128.FromI64(int64(int32(binary.BigEndian.Uint32(key[1:]) ^ 1<<31))), true
	case width == 8:
		return decimal128.FromI64(int64(binary.BigEndian.Uint64(key[1:]) ^ 1<<63)), true
	}
	return decimal128.New(int64(binary.BigEndian.Uint64(key[1:])^1<<63), binary.BigEndian.Uint64(key[9:])), true
}

// floatSort64 maps v to an unsigned integer, preserving the sort order of doubles.
func floatSort64(v float64) uint64 {
	b := FloatKey64(v)
	if b>>63 != 0 {
		return ^b
	}
	return b | 1<<63
}

func floatSort32(v float32) uint32 {
	b := FloatKey32(v)
	if b>>31 != 0 {
		return ^b
	}
	return b | 1<<31
}

// appendEscaped appends text so that no encoded text is a prefix of another: byte 0 becomes 0 255, and 0 0 ends the text.
func appendEscaped[T ~string | ~[]byte](dst []byte, v T) []byte {
	start := len(dst)
	dst = append(dst, v...)
	if bytes.IndexByte(dst[start:], 0) >= 0 {
		dst = dst[:start]
		for i := range len(v) {
			dst = append(dst, v[i])
			if v[i] == 0 {
				dst = append(dst, 0xff)
			}
		}
	}
	return append(dst, 0, 0)
}

// AppendSortKeys replaces the contents of buf with one byte-string sort key for each of the n rows of cols. The keys order the rows by the first column,
// then by the second, and so on.
func AppendSortKeys(cols []arrow.Array, orders []Order, n int, buf *KeyBuffer) {
	buf.fill(cols, n, (*KeyBuffer).sortLengths, func(b *KeyBuffer, c int, col arrow.Array) { b.sortColumn(orders[c], col) })
}

func (b *KeyBuffer) sortLengths(c int, col arrow.Array) {
	d := col.Data()
	null, lens := nullsOf(d), b.Ends[1:]
	switch keyType(col) {
	case arrow.STRING, arrow.BINARY:
		off, text := offsetsOf(d), bytesOf(d, 2)
		zeros := hasZeroByte(off, text)
		for i := range lens {
			lens[i]++
			if null.at(i) {
				continue
			}
			if lens[i] += 2 + int(off[i+1]-off[i]); zeros {
				lens[i] += bytes.Count(text[off[i]:off[i+1]], []byte{0})
			}
		}
	case arrow.LIST, arrow.MAP, arrow.STRUCT, byInstant:
		for i := range lens {
			b.scratch = AppendSortKey(b.scratch[:0], col, i, false, true)
			lens[i] += len(b.scratch)
		}
	default:
		b.keyLengths(c, col) // fixed widths are as in equality keys
	}
}

func (b *KeyBuffer) sortColumn(o Order, col arrow.Array) {
	d := col.Data()
	null := nullsOf(d)
	var flip uint64
	if o.Desc {
		flip = math.MaxUint64
	}
	f8, f16, f32 := uint8(flip)^0x80, uint16(flip)^1<<15, uint32(flip)^1<<31
	switch keyType(col) {
	case arrow.INT8:
		putSorted(b, o, arrow.GetValues[uint8](d, 1), null, 1, func(dst []byte, v uint8) { dst[0] = v ^ f8 })
	case arrow.INT16:
		putSorted(b, o, arrow.GetValues[uint16](d, 1), null, 2, func(dst []byte, v uint16) { binary.BigEndian.PutUint16(dst, v^f16) })
	case arrow.INT32, arrow.DATE32, arrow.INTERVAL_MONTHS:
		putSorted(b, o, arrow.GetValues[uint32](d, 1), null, 4, func(dst []byte, v uint32) { binary.BigEndian.PutUint32(dst, v^f32) })
	case arrow.INT64:
		putSorted(b, o, arrow.GetValues[uint64](d, 1), null, 8, func(dst []byte, v uint64) { binary.BigEndian.PutUint64(dst, v^1<<63^flip) })
	case arrow.FLOAT32:
		putSorted(b, o, arrow.GetValues[float32](d, 1), null, 4, func(dst []byte, v float32) { binary.BigEndian.PutUint32(dst, floatSort32(v)^uint32(flip)) })
	case arrow.FLOAT64:
		putSorted(b, o, arrow.GetValues[float64](d, 1), null, 8, func(dst []byte, v float64) { binary.BigEndian.PutUint64(dst, floatSort64(v)^flip) })
	case arrow.DECIMAL128:
		putSorted(b, o, arrow.GetValues[decimal128.Num](d, 1), null, 16, func(dst []byte, v decimal128.Num) {
			binary.BigEndian.PutUint64(dst, uint64(v.HighBits())^1<<63^flip)
			binary.BigEndian.PutUint64(dst[8:], v.LowBits()^flip)
		})
	case arrow.STRING, arrow.BINARY:
		b.sortText(o, d, null)
	default:
		for i := range b.pos {
			b.scratch = AppendSortKey(b.scratch[:0], col, i, o.Desc, o.NullsFirst)
			b.pos[i] += copy(b.Data[b.pos[i]:], b.scratch)
		}
	}
}

// sortValueAt appends a tag byte to the sort key of row i. It returns true if the row is not NULL, in which case the caller must append the value.
func (b *KeyBuffer) sortValueAt(i int, o Order, null nulls) bool {
	if null.at(i) {
		b.tag(i, o.nullTag())
		return false
	}
	b.tag(i, sortValue)
	return true
}

func putSorted[T any](b *KeyBuffer, o Order, vals []T, null nulls, width int, write func(dst []byte, v T)) {
	for i := range b.pos {
		if b.sortValueAt(i, o, null) {
			write(b.Data[b.pos[i]:], vals[i])
			b.pos[i] += width
		}
	}
}

func (b *KeyBuffer) sortText(o Order, d arrow.ArrayData, null nulls) {
	off, text := offsetsOf(d), bytesOf(d, 2)
	zeros := hasZeroByte(off, text)
	for i := range b.pos {
		if !b.sortValueAt(i, o, null) {
			continue
		}
		p := b.pos[i]
		out, v := b.Data[p:p], text[off[i]:off[i+1]]
		if zeros {
			out = appendEscaped(out, v)
		} else {
			out = append(append(out, v...), 0, 0)
		}
		if o.Desc {
			invert(out)
		}
		b.pos[i] = p + len(out)
	}
}

// hasZeroByte reports whether one of the strings with the given offsets has a byte that appendEscaped escapes.
func hasZeroByte(offsets []int32, text []byte) bool {
	return bytes.IndexByte(text[offsets[0]:offsets[len(offsets)-1]], 0) >= 0
}
