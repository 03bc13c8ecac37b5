package colbuf

import (
	"math"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// KeySet is the set of join keys of one side of a join. A scan of the other side uses it to skip rows without a match. It is exact for integers that are
// close together. For other values it is a Bloom filter and may report a few false positives. It is immutable, so tasks can share it.
type KeySet struct {
	Type   arrow.DataType
	lo     int64  // of whole numbers: the least
	width  uint64 // of whole numbers: the largest minus lo
	exact  bool   // words has one bit per number, starting at lo; else it is a Bloom filter
	words  []uint64
	shift  uint // a hash shifted right by it is the index of its word
	isText bool
}

// The Bloom filter uses 16 to 32 bits per value and sets four of them, all in one word. The false positive rate is at most 1%.
const (
	valuesPerWord = 4
	leastWordBits = 9 // a small set is wrong almost never
	mostKeys      = 1 << 22
)

// mostExact returns the largest value range for which a set of n integers is stored as an exact bitmap instead of a Bloom filter. The bitmap is faster
// than hashing as long as it stays in the CPU cache and the time to clear it is proportional to n.
func mostExact(n int) uint64 { return uint64(max(1<<17, min(n<<12, 1<<23), n<<6)) }

// NewKeySet returns the set of the non-NULL values of a. It returns nil if there are too many values, or if their type is not an integer, date or string
// type. slot may be nil.
func NewKeySet(slot *slots.Slot, a arrow.Array) *KeySet {
	s := &KeySet{Type: a.DataType()}
	n := a.Len() - a.NullN()
	if n > mostKeys {
		return nil
	}
	if text, ok := a.(*array.String); ok && datatype.Equal(s.Type, datatype.String) {
		s.isText = true
		s.addHashes(slot, a, func(i int) uint64 { return xxh3.HashString(text.Value(i)) })
		return s
	}
	switch a := a.(type) {
	case *array.Int8:
		addNumbers(slot, s, a, a.Int8Values(), n)
	case *array.Int16:
		addNumbers(slot, s, a, a.Int16Values(), n)
	case *array.Int32:
		addNumbers(slot, s, a, a.Int32Values(), n)
	case *array.Date32:
		addNumbers(slot, s, a, a.Date32Values(), n)
	case *array.Int64:
		addNumbers(slot, s, a, a.Int64Values(), n)
	default:
		return nil
	}
	return s
}

// addNumbers adds the integers in the Arrow array a to s. v holds the same values as a slice, and n is the number of non-NULL values.
func addNumbers[T ~int8 | ~int16 | ~int32 | ~int64](slot *slots.Slot, s *KeySet, a arrow.Array, v []T, n int) {
	s.words, s.exact = []uint64{0}, true
	if n == 0 {
		return // the range is lo alone, whose bit is not set
	}
	nulls := a.NullN() > 0
	lo, hi := int64(math.MaxInt64), int64(math.MinInt64)
	for i, x := range v {
		if !nulls || a.IsValid(i) {
			lo, hi = min(lo, int64(x)), max(hi, int64(x))
		}
	}
	s.lo, s.width = lo, uint64(hi)-uint64(lo)
	if s.exact = s.width < mostExact(n); !s.exact {
		s.addHashes(slot, a, func(i int) uint64 { return numberHash(uint64(v[i])) })
		return
	}
	s.words = make([]uint64, (s.width+1)/64+1) // with a bit after the range, which is not set
	for i, x := range v {
		if k := uint64(x) - uint64(lo); !nulls || a.IsValid(i) {
			s.words[k/64] |= 1 << (k % 64)
		}
	}
}

// addHashes makes s a Bloom filter of the non-NULL values of a.
func (s *KeySet) addHashes(slot *slots.Slot, a arrow.Array, hash func(i int) uint64) {
	const pieceRows, stepRows = 1 << 14, 256
	wordBits := max(leastWordBits, uint(bits.Len(uint((a.Len()-a.NullN())/valuesPerWord))))
	s.words, s.shift = make([]uint64, 1<<wordBits), 64-wordBits
	nulls := a.NullN() > 0
	slot.Ranges(a.Len(), pieceRows, func(i, to int) {
		hashes := make([]uint64, 0, stepRows)
		for i < to {
			for hashes = hashes[:0]; i < to && len(hashes) < stepRows; i++ {
				if !nulls || a.IsValid(i) {
					hashes = append(hashes, hash(i))
				}
			}
			for _, h := range hashes { // the cache misses of loads overlap, and those of atomic writes do not
				atomic.LoadUint64(&s.words[h>>s.shift])
			}
			for _, h := range hashes {
				atomic.OrUint64(&s.words[h>>s.shift], bitsOf(h))
			}
		}
	})
}

// bitsOf returns the mask of the four bits that hash h sets in its Bloom filter word. The mask depends on the low bits of h; the high bits select the
// word.
func bitsOf(h uint64) uint64 {
	return 1<<(h&63) | 1<<(h>>6&63) | 1<<(h>>12&63) | 1<<(h>>18&63)
}

// numberHash returns a hash of k whose upper and lower bits both depend on all bits of k.
func numberHash(k uint64) uint64 {
	hi, lo := bits.Mul64(k^0xa0761d6478bd642f, 0xe7037ed1a0b428db)
	return (hi ^ lo) * 0x9e3779b97f4a7c15
}

// Size returns the size of the set in bytes.
func (s *KeySet) Size() int64 { return 8 * int64(len(s.words)) }

// number reports whether the integer k may be in the set. False positives are possible.
func (s *KeySet) number(k int64) bool {
	at := uint64(k) - uint64(s.lo)
	if at > s.width {
		return false
	}
	if s.exact {
		return s.words[at/64]>>(at%64)&1 != 0
	}
	return s.hasHash(numberHash(uint64(k)))
}

// text reports whether the string v may be in the set. False positives are possible.
func (s *KeySet) text(v []byte) bool { return s.hasHash(xxh3.Hash(v)) }

func (s *KeySet) hasHash(h uint64) bool {
	b := bitsOf(h)
	return s.words[h>>s.shift]&b == b
}

// Overlaps reports whether the set may contain a value in the range [least, most]. Each bound is an Arrow array with one value, or nil if it is unknown.
func (s *KeySet) Overlaps(least, most arrow.Array) bool {
	if s.isText || least == nil || most == nil {
		return true
	}
	lo, _ := literalKey(least, 0)
	hi, _ := literalKey(most, 0)
	return s.overlaps(lo, hi)
}

// overlaps is Overlaps for a set of integers.
func (s *KeySet) overlaps(lo, hi int64) bool {
	if lo, hi = max(lo, s.lo), min(hi, s.lo+int64(s.width)); lo > hi || !s.exact {
		return lo <= hi
	}
	from, to := uint64(lo-s.lo), uint64(hi-s.lo)
	for i := from / 64; i <= to/64; i++ {
		w := s.words[i]
		if i == from/64 {
			w &= math.MaxUint64 << (from % 64)
		}
		if i == to/64 {
			w &= math.MaxUint64 >> (63 - to%64)
		}
		if w != 0 {
			return true
		}
	}
	return false
}

// Keep returns the indexes of the values of a that are in the set. Unless the set is exact, the result may include false positives. a must have the same
// type as the set. The result reuses buf if its capacity is at least a.Len().
func (s *KeySet) Keep(a arrow.Array, buf []int32) []int32 {
	buf = slices.Grow(buf[:0], a.Len())[:a.Len()]
	switch a := a.(type) {
	case *array.Int8:
		buf = positionsAmong(s, a.Int8Values(), buf)
	case *array.Int16:
		buf = positionsAmong(s, a.Int16Values(), buf)
	case *array.Int32:
		buf = positionsAmong(s, a.Int32Values(), buf)
	case *array.Date32:
		buf = positionsAmong(s, a.Date32Values(), buf)
	case *array.Int64:
		buf = positionsAmong(s, a.Int64Values(), buf)
	case *array.String:
		buf = buf[:0]
		for i := range a.Len() {
			if s.hasHash(xxh3.HashString(a.Value(i))) {
				buf = append(buf, int32(i))
			}
		}
	}
	if a.NullN() == 0 {
		return buf
	}
	n, valid, offset := 0, a.NullBitmapBytes(), a.Data().Offset()
	for _, i := range buf {
		bit := offset + int(i)
		buf[n] = i
		n += int(valid[bit>>3] >> (bit & 7) & 1)
	}
	return buf[:n]
}

// positionsAmong stores in out the indexes of the values of v that may be in s, and returns the filled part of out.
func positionsAmong[T ~int8 | ~int16 | ~int32 | ~int64](s *KeySet, v []T, out []int32) []int32 {
	n := 0
	if s.exact {
		words, lo, end := s.words, uint64(s.lo), s.width+1
		for i, k := range v {
			out[n] = int32(i)
			n += bitAt(words, uint64(k)-lo, end)
		}
		return out[:n]
	}
	for i, k := range v {
		if s.number(int64(k)) {
			out[n] = int32(i)
			n++
		}
	}
	return out[:n]
}

// bitAt returns the bit at the given index in the bitmap of an exact KeySet, or 0 if the index is not less than end. It avoids a branch, which would be
// mispredicted too often.
func bitAt(words []uint64, at, end uint64) int {
	over, within := bits.Sub64(at, end, 0)
	at = end + over&-within
	return int(words[at/64] >> (at % 64) & 1)
}

// keepAmong filters sel in place and returns the indexes whose values in v may be in s.
func keepAmong[T int8 | int16 | int32 | int64](s *KeySet, v []T, sel []uint32) []uint32 {
	n := 0
	if s.exact {
		for _, i := range sel {
			sel[n] = i
			n += bitAt(s.words, uint64(v[i])-uint64(s.lo), s.width+1)
		}
		return sel[:n]
	}
	for _, i := range sel {
		if s.number(int64(v[i])) {
			sel[n] = i
			n++
		}
	}
	return sel[:n]
}
