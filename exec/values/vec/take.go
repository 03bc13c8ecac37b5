// Package vec copies, compares and encodes the values of Arrow arrays, so that operators need no type-specific code. It supports the types of
// exec/values/datatype.
//
// Read Take first. Grouping, joining and sorting use AppendKeyBytes and AppendSortKeys.
package vec

import (
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/proto/diag"
)

// Take returns the values of a at the indexes idx, in that order. Index -1 gives NULL. The result has the type of a. The caller releases it. If the
// strings or elements of the result exceed 2^31 bytes, Take panics with a *diag.Error whose code is Limit. The code that runs operators recovers the
// panic and returns it as an error.
func Take(mem memory.Allocator, a arrow.Array, idx []int32) arrow.Array {
	d := takeData(mem, a.Data(), idx)
	defer d.Release()
	return array.MakeFromData(d)
}

// TakeRecord returns the rows of r at the indexes idx. Index -1 gives a row of NULLs. The caller releases the result.
func TakeRecord(mem memory.Allocator, r arrow.Record, idx []int32) arrow.Record {
	cols := make([]arrow.Array, r.NumCols())
	for i, c := range r.Columns() {
		cols[i] = Take(mem, c, idx)
		defer cols[i].Release()
	}
	return array.NewRecord(r.Schema(), cols, int64(len(idx)))
}

// nulls reports which values of an array are NULL, without an interface call per value.
type nulls struct {
	bits []byte // nil: none is NULL
	off  int
	all  bool
}

func nullsOf(d arrow.ArrayData) nulls {
	if d.DataType().ID() == arrow.NULL {
		return nulls{all: true}
	}
	if d.NullN() == 0 || d.Buffers()[0] == nil || d.Len() == 0 {
		return nulls{}
	}
	return nulls{bits: d.Buffers()[0].Bytes(), off: d.Offset()}
}

func (n nulls) at(i int) bool {
	if n.bits == nil {
		return n.all
	}
	i += n.off
	return n.bits[i>>3]>>(i&7)&1 == 0
}

// bit returns 1 if value i is NULL and 0 otherwise, without branching on the bitmap.
func (n nulls) bit(i int) uint64 {
	if n.bits == nil {
		if n.all {
			return 1
		}
		return 0
	}
	i += n.off
	return uint64(^n.bits[i>>3]>>(i&7)) & 1
}

func (n nulls) none() bool { return n.bits == nil && !n.all }

func takeData(mem memory.Allocator, d arrow.ArrayData, idx []int32) *array.Data {
	t := d.DataType()
	if t.ID() == arrow.NULL {
		return array.NewData(t, len(idx), []*memory.Buffer{nil}, nil, len(idx), 0)
	}
	valid, nullN := takeValid(mem, nullsOf(d), d.Len(), idx)
	buffers := []*memory.Buffer{valid}
	var children []arrow.ArrayData
	switch t.ID() {
	case arrow.BOOL:
		buffers = append(buffers, takeBits(mem, d, idx))
	case arrow.STRING, arrow.BINARY:
		offsets, data := takeBytes(mem, d, idx)
		buffers = append(buffers, offsets, data)
	case arrow.LIST, arrow.MAP:
		offsets, child := takeList(mem, d, idx)
		buffers, children = append(buffers, offsets), []arrow.ArrayData{child}
	case arrow.STRUCT:
		children = takeStruct(mem, d, idx)
	default:
		buffers = append(buffers, takeFixed(mem, d, idx))
	}
	out := array.NewData(t, len(idx), buffers, children, nullN, 0)
	for _, b := range buffers {
		if b != nil {
			b.Release()
		}
	}
	for _, c := range children {
		c.Release()
	}
	return out
}

func newBuffer(mem memory.Allocator, n int) *memory.Buffer {
	b := memory.NewResizableBuffer(mem)
	b.Resize(n)
	return b
}

// takeValid returns the validity bitmap of the values at idx in an array of the given length, and the number of NULLs. The bitmap is nil if no value is
// NULL.
func takeValid(mem memory.Allocator, n nulls, length int, idx []int32) (*memory.Buffer, int) {
	if n.none() && !anyNegative(idx) {
		return nil, 0
	}
	buf, count := takeBitmap(mem, n.bits, n.off, length, idx), len(idx)
	for _, word := range arrow.GetData[uint64](buf.Bytes()) {
		count -= bits.OnesCount64(word)
	}
	if count == 0 {
		buf.Release()
		return nil, 0
	}
	return buf, count
}

// takeBitmap returns a new bitmap with the source bits at the indexes idx. The source consists of the n bits of bitmap that start at the bit offset
// first. A nil bitmap is treated as all ones. Index -1 gives 0.
func takeBitmap(mem memory.Allocator, bitmap []byte, first, n int, idx []int32) *memory.Buffer {
	buf := newBuffer(mem, (len(idx)+63)/64*8)
	PickBits(arrow.GetData[uint64](buf.Bytes()), bitmap, first, n, idx)
	return buf
}

// PickBits is takeBitmap with the result in words, of which there is one for every 64 indexes.
func PickBits(words []uint64, bitmap []byte, first, n int, idx []int32) {
	if bitmap != nil && 4*n <= len(idx) { // bits that are read often are faster to read as bytes
		flags := make([]byte, n+1)
		for i := range n {
			flags[i+1] = bitmap[(first+i)>>3] >> ((first + i) & 7) & 1
		}
		for ; len(idx) >= 64; words, idx = words[1:], idx[64:] {
			words[0] = packFlags(flags, (*[64]int32)(idx))
		}
	}
	for w := range words {
		words[w] = takeWord(bitmap, first, idx[64*w:min(64*w+64, len(idx))])
	}
}

// packFlags returns a word whose bit k is flags[idx[k]+1].
func packFlags(flags []byte, idx *[64]int32) (word uint64) {
	for k := 60; k >= 0; k -= 4 {
		word = word<<4 + uint64(flags[idx[k]+1]) + 2*uint64(flags[idx[k+1]+1]) + 4*uint64(flags[idx[k+2]+1]) + 8*uint64(flags[idx[k+3]+1])
	}
	return word
}

// takeWord is takeBitmap for up to 64 indexes.
func takeWord(bitmap []byte, first int, idx []int32) (word uint64) {
	if bitmap == nil {
		for k := len(idx) - 1; k >= 0; k-- {
			word = 2*word + uint64(^uint32(idx[k])>>31)
		}
		return word
	}
	for k := len(idx) - 1; k >= 0; k-- {
		var bit uint64
		if at := first + int(idx[k]); at >= first {
			bit = bitOf(uint32(bitmap[at>>3]), at&7)
		}
		word = 2*word + bit
	}
	return word
}

// bitOf returns bit i of word. It compiles to a bit test, which costs less than a variable shift.
func bitOf(word uint32, i int) uint64 {
	if word&(1<<(i&31)) != 0 {
		return 1
	}
	return 0
}

func anyNegative(idx []int32) bool {
	if len(idx) < 128 { // too few to pay for merging the lanes of vectors
		return slices.ContainsFunc(idx, func(i int32) bool { return i < 0 })
	}
	least, _ := simd.Extremes(idx)
	return least < 0
}

func takeBits(mem memory.Allocator, d arrow.ArrayData, idx []int32) *memory.Buffer {
	if src := bytesOf(d, 1); len(src) > 0 {
		return takeBitmap(mem, src, d.Offset(), d.Len(), idx)
	}
	return takeBitmap(mem, nil, 0, 0, idx) // an array of NULLs may lack values
}

// takeFixed copies values of a fixed width without regard to their type.
func takeFixed(mem memory.Allocator, d arrow.ArrayData, idx []int32) *memory.Buffer {
	switch d.DataType().(arrow.FixedWidthDataType).BitWidth() {
	case 8:
		return takeAs[uint8](mem, d, idx, 1)
	case 16:
		return takeAs[uint16](mem, d, idx, 2)
	case 32:
		return takeAs[uint32](mem, d, idx, 4)
	case 64:
		return takeAs[uint64](mem, d, idx, 8)
	default:
		return takeAs[decimal128.Num](mem, d, idx, 16)
	}
}

func takeAs[T arrow.FixedWidthType](mem memory.Allocator, d arrow.ArrayData, idx []int32, width int) *memory.Buffer {
	src := arrow.GetValues[T](d, 1)
	buf := newBuffer(mem, len(idx)*width)
	pickInto(arrow.GetData[T](buf.Bytes()), src, idx)
	return buf
}

// pickInto sets dst[k] to src[idx[k]] for every k. It stores zero if the index is out of range, which happens for -1 and for an all-NULL array that has
// no value buffer.
func pickInto[T any](dst, src []T, idx []int32) {
	dst = dst[:len(idx)]
	k, n := 0, uint(len(src))
	for ; k < len(idx)-3; k += 4 { // the loop costs more than a copy
		a, b, c, d := uint(idx[k]), uint(idx[k+1]), uint(idx[k+2]), uint(idx[k+3])
		if a >= n || b >= n || c >= n || d >= n {
			break
		}
		dst[k], dst[k+1], dst[k+2], dst[k+3] = src[a], src[b], src[c], src[d]
	}
	for ; k < len(idx); k++ {
		var v T
		if i := idx[k]; uint(i) < uint(len(src)) {
			v = src[i]
		}
		dst[k] = v
	}
}

// offsetsOf returns the offsets of a string, list or map array: Len()+1 of them.
func offsetsOf(d arrow.ArrayData) []int32 {
	if d.Len() == 0 || d.Buffers()[1] == nil || d.Buffers()[1].Len() == 0 {
		return []int32{0}
	}
	return arrow.GetOffsets[int32](d, 1)
}

func tooLong(t arrow.DataType) *diag.Error {
	return diag.Errorf(diag.Limit, "the values of a column of type %s in one batch exceed the limit of 2 GiB", datatype.Name(t))
}

// bytesOf returns the bytes of buffer k of d. That buffer may be absent if d has no values.
func bytesOf(d arrow.ArrayData, k int) []byte {
	if b := d.Buffers()[k]; b != nil {
		return b.Bytes()
	}
	return nil
}

func int32sOf(b *memory.Buffer) []int32 { return arrow.GetData[int32](b.Bytes()) }

// takeOffsets returns the offsets of the values at idx and their total length, and sets starts to their offsets in d.
func takeOffsets(mem memory.Allocator, d arrow.ArrayData, idx, starts []int32) (*memory.Buffer, int) {
	buf := newBuffer(mem, (len(idx)+1)*4)
	offsets := int32sOf(buf)
	offsets[0] = 0
	total := sumLengths(offsets[1:], starts, offsetsOf(d), idx)
	if total > math.MaxInt32 {
		buf.Release()
		panic(tooLong(d.DataType()))
	}
	return buf, int(total)
}

// sumLengths is the loop of takeOffsets. On its own, it keeps its variables in registers.
//
//go:noinline
func sumLengths(ends, starts, offsets, idx []int32) (total int64) {
	ends, starts = ends[:len(idx)], starts[:len(idx)]
	for k, i := range idx {
		var start int32
		if row := int(i); row >= 0 {
			end := offsets[row+1]
			start = offsets[row]
			total += int64(end - start)
		}
		starts[k], ends[k] = start, int32(total)
	}
	return total
}

func takeBytes(mem memory.Allocator, d arrow.ArrayData, idx []int32) (offsets, data *memory.Buffer) {
	var few [128]int32
	starts := few[:min(len(idx), len(few))]
	if len(idx) > len(few) {
		many := newBuffer(mem, 4*len(idx))
		defer many.Release()
		starts = int32sOf(many)
	}
	offsets, total := takeOffsets(mem, d, idx, starts)
	data = newBuffer(mem, total)
	if total > 0 {
		simd.CopyRanges(data.Bytes(), int32sOf(offsets), bytesOf(d, 2), starts)
	}
	return offsets, data
}

func takeList(mem memory.Allocator, d arrow.ArrayData, idx []int32) (*memory.Buffer, arrow.ArrayData) {
	starts := newBuffer(mem, 4*len(idx))
	defer starts.Release()
	offsets, total := takeOffsets(mem, d, idx, int32sOf(starts))
	places := newBuffer(mem, 4*total) // from mem, so that a Quota refuses it in time
	defer places.Release()
	inner, ends := int32sOf(places)[:0], int32sOf(offsets)[1:]
	for k, element := range int32sOf(starts) {
		for ; len(inner) < int(ends[k]); element++ {
			inner = append(inner, element)
		}
	}
	return offsets, takeData(mem, d.Children()[0], inner)
}

func takeStruct(mem memory.Allocator, d arrow.ArrayData, idx []int32) []arrow.ArrayData {
	inner := idx
	if off := int32(d.Offset()); off != 0 { // children are not cut with their struct
		inner = make([]int32, len(idx))
		for k, i := range idx {
			inner[k] = i
			if i >= 0 {
				inner[k] = i + off
			}
		}
	}
	children := make([]arrow.ArrayData, len(d.Children()))
	for c, child := range d.Children() {
		// The fields that a scan does not read are all NULL, so any of their rows will do.
		if child.NullN() == child.Len() && len(idx) <= child.Len() {
			children[c] = array.NewData(child.DataType(), len(idx), child.Buffers(), child.Children(), len(idx), child.Offset())
			continue
		}
		children[c] = takeData(mem, child, inner)
	}
	return children
}
