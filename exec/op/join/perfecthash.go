package join

import (
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/simd"
)

// perfectHash numbers integer keys that are close together. No key is hashed, stored or compared. The number of a key
// is its distance from the smallest key, so gaps leave some numbers unused. If there are many gaps, it is the count of
// smaller keys, which a bitmap yields from a sixteenth of the memory.
type perfectHash struct {
	min   int64
	width uint32     // the distance of all values outside of the range, which no key has
	ranks []rankWord // the bitmap of the distances; nil: they are the numbers
	size  int        // how many numbers there are
}

// rankWord has the bits of 32 distances, and the count of the keys before them.
type rankWord struct{ present, before uint32 }

const (
	// Distances are the numbers of up to slotsPerKey values per key, plus minSlots however few keys there are. Beyond
	// cachedSlots, which fit the CPU cache, half of them must be used.
	slotsPerKey = 8
	minSlots    = 1 << 14
	cachedSlots = 1 << 17
	// A bitmap may cover so many values in the memory of one slot.
	bitsPerSlot = 16
)

// newPerfectHash returns a perfect hash for keys. It returns nil if the keys are not integers or dates, or if their range is too wide.
func newPerfectHash(keys arrow.Array) *perfectHash {
	if keys.NullN() == keys.Len() {
		return nil
	}
	switch keys.DataType().ID() {
	case arrow.INT8:
		return perfectHashOf[int8](keys)
	case arrow.INT16:
		return perfectHashOf[int16](keys)
	case arrow.INT32, arrow.DATE32:
		return perfectHashOf[int32](keys)
	case arrow.INT64:
		return perfectHashOf[int64](keys)
	}
	return nil
}

func perfectHashOf[T simd.Signed](keys arrow.Array) *perfectHash {
	values := withoutNulls[T](keys)
	lo, hi := simd.Extremes(values)
	last, n := uint64(hi)-uint64(lo), uint64(len(values))
	if last >= min(bitsPerSlot*slotsPerKey*n+minSlots, math.MaxInt32-2) {
		return nil
	}
	h := &perfectHash{min: int64(lo), width: uint32(last) + 1}
	if last < min(slotsPerKey*n+minSlots, 2*n+cachedSlots) {
		h.size = int(h.width) + 1
		return h
	}
	ranks := make([]rankWord, h.width/32+1)
	for _, v := range values {
		distance := uint64(v) - uint64(lo)
		ranks[distance/32].present |= 1 << (distance % 32)
	}
	for i := range ranks {
		ranks[i].before = uint32(h.size)
		h.size += bits.OnesCount32(ranks[i].present)
	}
	h.ranks = ranks
	return h
}

// withoutNulls returns the values of keys, with one of the others for each NULL.
func withoutNulls[T simd.Signed](keys arrow.Array) []T {
	values := arrow.GetValues[T](keys.Data(), 1)
	if keys.NullN() == 0 {
		return values
	}
	valid := 0
	for keys.IsNull(valid) {
		valid++
	}
	values = slices.Clone(values)
	eachNull(keys, func(row int) { values[row] = values[valid] })
	return values
}

// find sets ids to the number of each key. An unknown key gets -1 or an unused number. The result for a NULL is undefined.
func (h *perfectHash) find(keys arrow.Array, ids []int32) {
	if keys.NullN() == keys.Len() { // it may lack values
		return
	}
	distances := unsigned(ids)
	switch d := keys.Data(); keys.DataType().ID() {
	case arrow.INT8:
		simd.AddDigits(distances, 0, arrow.GetValues[int8](d, 1), h.min, h.width)
	case arrow.INT16:
		simd.AddDigits(distances, 0, arrow.GetValues[int16](d, 1), h.min, h.width)
	case arrow.INT32, arrow.DATE32:
		simd.AddDigits(distances, 0, arrow.GetValues[int32](d, 1), h.min, h.width)
	case arrow.INT64:
		simd.AddDigits(distances, 0, arrow.GetValues[int64](d, 1), h.min, h.width)
	}
	if h.ranks != nil {
		rank(distances, h.ranks)
	}
}

// rank replaces each distance by the number of its key, or by all ones.
func rank(distances []uint32, ranks []rankWord) {
	for i, distance := range distances {
		word := ranks[distance/32]
		upTo := word.present << (^distance % 32) // the key's own bit is now the highest
		distances[i] = (word.before+uint32(bits.OnesCount32(upTo)))&uint32(int32(upTo)>>31) - 1
	}
}
