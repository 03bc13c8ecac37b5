package join

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// perfectHash numbers integer keys by their offset from the smallest key. No key is hashed, stored or compared. It is suitable if the keys are close
// together. Gaps between keys leave some numbers unused.
type perfectHash struct {
	min  int64
	size int // how many numbers there are
}

// A perfectHash may cover a range of slotsPerKey numbers per key, plus minSlots. A range of up to minSlots is worthwhile however few keys there are.
const (
	slotsPerKey = 8
	minSlots    = 1 << 14
)

// newPerfectHash returns a perfect hash for keys. It returns nil if the keys are not integers or dates, or if their range is too wide.
func newPerfectHash(keys arrow.Array) *perfectHash {
	lo, hi := int64(math.MaxInt64), int64(math.MinInt64)
	switch a := keys.(type) {
	case *array.Int8:
		lo, hi = valueRange(a, a.Int8Values())
	case *array.Int16:
		lo, hi = valueRange(a, a.Int16Values())
	case *array.Int32:
		lo, hi = valueRange(a, a.Int32Values())
	case *array.Date32:
		lo, hi = valueRange(a, a.Date32Values())
	case *array.Int64:
		lo, hi = valueRange(a, a.Int64Values())
	}
	width := uint64(hi) - uint64(lo)
	if lo > hi || width >= uint64(slotsPerKey*keys.Len()+minSlots) {
		return nil
	}
	return &perfectHash{lo, int(width) + 1}
}

// valueRange returns the smallest and largest value, without NULLs. lo > hi means that there is none.
func valueRange[T ~int8 | ~int16 | ~int32 | ~int64](a arrow.Array, v []T) (lo, hi int64) {
	lo, hi = math.MaxInt64, math.MinInt64
	nulls := a.NullN() > 0
	for i, x := range v {
		if !nulls || a.IsValid(i) {
			lo, hi = min(lo, int64(x)), max(hi, int64(x))
		}
	}
	return lo, hi
}

// find sets ids to the number of each key, or to -1 if the key is outside the range. The result for a NULL is undefined.
func (k *perfectHash) find(keys arrow.Array, ids []int32) {
	switch a := keys.(type) {
	case *array.Int8:
		distances(k, a.Int8Values(), ids)
	case *array.Int16:
		distances(k, a.Int16Values(), ids)
	case *array.Int32:
		distances(k, a.Int32Values(), ids)
	case *array.Date32:
		distances(k, a.Date32Values(), ids)
	case *array.Int64:
		distances(k, a.Int64Values(), ids)
	}
}

func distances[T ~int8 | ~int16 | ~int32 | ~int64](k *perfectHash, v []T, ids []int32) {
	for i, x := range v {
		ids[i] = -1
		if d := uint64(x) - uint64(k.min); d < uint64(k.size) {
			ids[i] = int32(d)
		}
	}
}
