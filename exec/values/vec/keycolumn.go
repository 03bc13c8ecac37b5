package vec

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// FixedColumn returns an Arrow array of n values of the fixed-width type t. The function fill writes the values into a buffer of size bytes. The slice
// null holds 1 for each NULL row and 0 for every other row; it may be nil. The caller releases the result.
func FixedColumn(mem memory.Allocator, t arrow.DataType, n, size int, null []int8, fill func(values []byte)) arrow.Array {
	values := newBuffer(mem, size)
	fill(values.Bytes())
	return columnOf(mem, t, n, null, values)
}

// StringColumn is like FixedColumn for n strings with a total length of size bytes. The function fill writes the n+1 offsets and the string data.
func StringColumn(mem memory.Allocator, t arrow.DataType, n, size int, null []int8, fill func(offsets []int32, data []byte)) arrow.Array {
	if size > math.MaxInt32 {
		panic(tooLong(t))
	}
	offsets, data := newBuffer(mem, (n+1)*4), newBuffer(mem, size)
	fill(int32sOf(offsets)[:n+1], data.Bytes())
	return columnOf(mem, t, n, null, offsets, data)
}

// columnOf builds an Arrow array from the given NULL flags and buffers. It takes ownership of the buffers.
func columnOf(mem memory.Allocator, t arrow.DataType, n int, null []int8, buffers ...*memory.Buffer) arrow.Array {
	all, count := append([]*memory.Buffer{nil}, buffers...), 0
	for _, is := range null {
		count += int(is)
	}
	if count > 0 {
		all[0] = newBuffer(mem, int(bitutil.BytesForBits(int64(n))))
		bits := all[0].Bytes()
		clear(bits)
		for i, is := range null {
			bits[i>>3] |= byte(1-is) << (i & 7)
		}
		defer all[0].Release()
	}
	d := array.NewData(t, n, all, nil, count, 0)
	defer d.Release()
	for _, b := range buffers {
		b.Release()
	}
	return array.MakeFromData(d)
}

// NullFlags returns a slice with 1 for each NULL row of a and 0 for every other row. The result is empty if a has no NULLs. It reuses the memory of the
// slice passed as the second argument.
func NullFlags(a arrow.Array, to []int8) []int8 {
	null := nullsOf(a.Data())
	if null.none() {
		return to[:0]
	}
	to = Sized(to, a.Len())
	i := 0
	if null.bits != nil && null.off%8 == 0 {
		for _, valid := range null.bits[null.off/8:][:len(to)/8] {
			// Byte k of the word keeps bit k, which the addition then carries to its top.
			spread := uint64(^valid) * 0x0101010101010101 & 0x8040201008040201
			binary.LittleEndian.PutUint64(arrow.GetBytes(to[i:i+8]), (spread+0x7f7f7f7f7f7f7f7f)>>7&0x0101010101010101)
			i += 8
		}
	}
	for ; i < len(to); i++ {
		to[i] = int8(null.bit(i))
	}
	return to
}
