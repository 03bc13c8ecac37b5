package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// bytesPerGroup stores one replaceable string for each group. The strings share a buffer, because a slice for each
// group would be an allocation, and a pointer for the garbage collector to follow.
type bytesPerGroup struct {
	data  []byte
	spans []byteSpan
	live  int // bytes of data that spans refer to
}

// byteSpan is the place of a string in bytesPerGroup.data.
type byteSpan struct {
	start  int
	length int32
	isSet  bool
}

func (b *bytesPerGroup) grow(groups int) { b.spans = grow(b.spans, groups) }

func (b *bytesPerGroup) has(g uint32) bool { return b.spans[g].isSet }

// at returns the string of group g, which is valid until the next call of set.
func (b *bytesPerGroup) at(g uint32) []byte { return b.data[b.spans[g].start:][:b.spans[g].length] }

func (b *bytesPerGroup) set(g uint32, v []byte) {
	span := &b.spans[g]
	b.live += len(v) - int(span.length)
	if len(v) > int(span.length) {
		span.length = 0
		if len(b.data)+len(v) > cap(b.data) {
			b.compact()
		}
		span.start, b.data = len(b.data), b.data[:len(b.data)+len(v)]
	}
	span.length, span.isSet = int32(copy(b.data[span.start:], v)), true
}

// compact moves the strings to a new buffer, without those that were replaced. The free room grows with the groups
// too, so that passing over them is rare.
func (b *bytesPerGroup) compact() {
	old := b.data
	b.data = vec.UninitializedAllocator{}.Allocate(2*b.live + len(b.spans))[:0]
	for g := range b.spans {
		span := &b.spans[g]
		span.start, b.data = len(b.data), append(b.data, old[span.start:][:span.length]...)
	}
}

// array returns the strings as an array of type t, with NULL for the groups that have none.
func (b *bytesPerGroup) array(mem memory.Allocator, t arrow.DataType) (arrow.Array, error) {
	if b.live > math.MaxInt32 {
		const text = "the results of an aggregate take %d bytes, more than one column of a batch can hold"
		return nil, diag.Errorf(diag.Limit, text, b.live)
	}
	null := make([]int8, len(b.spans))
	for g, span := range b.spans {
		null[g] = int8(b2i(!span.isSet))
	}
	return vec.StringColumn(mem, t, len(b.spans), b.live, null, func(offsets []int32, data []byte) {
		offsets[0] = 0
		for g := range b.spans {
			offsets[g+1] = offsets[g] + int32(copy(data[offsets[g]:], b.at(uint32(g))))
		}
	}), nil
}

func (b *bytesPerGroup) size() int64 { return int64(cap(b.data)) + sizeOf(b.spans) }
