package aggregate

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/vec"
)

// groupCache is a direct-mapped cache from short keys to their group numbers. A short key is one or two columns of short strings or integers, such as
// flags and codes; most tables have few distinct keys of this kind. Each key is packed into two 64-bit words, so its bytes need not be hashed. Each slot
// holds the key that was last stored in it.
type groupCache struct {
	keys   [cacheSlots][2]uint64
	groups [cacheSlots]uint32
	words  [2][]uint64 // of each column of the last rows; zeros if there is no second one
	null   []int8
	missed []int32
}

const (
	cacheSlots      = 1 << cacheBits
	cacheBits       = 10
	maxCachedGroups = cacheSlots / 4 // with more groups, the cache costs more than it saves
	maxCachedText   = 7
	firstProbe      = 64 // is how many rows to look up first
)

// encode packs the keys of the n rows of cols into s.words, one 64-bit word per row and column. It returns false if the keys do not fit.
func (s *groupCache) encode(cols []arrow.Array, n int) bool {
	if len(cols) > 2 {
		return false
	}
	if len(cols) == 1 {
		s.words[1] = vec.Zeroed(s.words[1], n)
	}
	for c, col := range cols {
		s.words[c] = vec.Sized(s.words[c], n)
		words, ok := s.words[c], false
		switch a := col.(type) {
		case *array.String:
			ok = encodeTexts(words, a)
		case *array.Int8:
			ok = encodeNumbers(words, a.Int8Values())
		case *array.Int16:
			ok = encodeNumbers(words, a.Int16Values())
		case *array.Int32:
			ok = encodeNumbers(words, a.Int32Values())
		case *array.Date32:
			ok = encodeNumbers(words, a.Date32Values())
		case *array.Int64:
			ok = encodeNumbers(words, a.Int64Values())
		}
		if !ok {
			return false
		}
		s.null = vec.NullFlags(col, s.null)
		for i, is := range s.null {
			words[i] &= uint64(int64(is) - 1)
			words[i] |= nullWord & uint64(-int64(is))
		}
	}
	return true
}

// nullWord is the packed form of NULL. It is not zero, because zero marks an empty slot.
const nullWord = 1 << 63

// encodeNumbers packs each integer into a word. The lower seven bytes of the word hold the number, and the top byte is 1. It returns false if a number
// does not fit.
func encodeNumbers[T ~int8 | ~int16 | ~int32 | ~int64](words []uint64, values []T) bool {
	above := int64(0)
	for i, v := range values[:len(words)] {
		above |= (int64(v) + 1<<55) >> 56 // not zero if v does not fit
		words[i] = uint64(v)&(1<<56-1) | 1<<56
	}
	return above == 0
}

// encodeTexts packs each string of col into a word. The lower bytes of the word hold the string, and the top byte holds its length plus one. It returns
// false if a string is too long.
func encodeTexts(words []uint64, col *array.String) bool {
	offsets, data := col.ValueOffsets(), col.ValueBytes()
	if len(data) > maxCachedText*len(words) {
		return false
	}
	if len(data) == len(words) && allOfOneByte(offsets) {
		for i, b := range data {
			words[i] = 2<<56 | uint64(b)
		}
		return true
	}
	ends, from, sizes := offsets[1:][:len(words)], 0, 0
	for i, end := range ends {
		var word uint64
		if from+8 <= len(data) {
			word = binary.LittleEndian.Uint64(data[from : from+8])
		} else {
			for k, b := range data[from:] {
				word |= uint64(b) << (8 * k)
			}
		}
		size := int(end-offsets[0]) - from
		words[i] = word&(1<<(8*size&63)-1) | uint64(size+1)<<56
		from, sizes = from+size, sizes|size
	}
	return sizes <= maxCachedText
}

func allOfOneByte(offsets []int32) bool {
	first, other := offsets[0], int32(0)
	for i, at := range offsets {
		other |= at - first - int32(i)
	}
	return other == 0
}

func cacheSlot(a, b uint64) uint64 {
	return (a*0x9e3779b97f4a7c15 ^ b*0xc2b2ae3d27d4eb4f) >> (64 - cacheBits)
}

// find looks up the rows [from, to) in the cache and stores their group numbers in ids. It returns the rows whose keys are not cached.
func (s *groupCache) find(ids []uint32, from, to int) (missed []int32) {
	ids, missed = ids[from:to], s.missed[:0]
	first, second := s.words[0][from:][:len(ids)], s.words[1][from:][:len(ids)]
	other := uint64(0)
	for i, a := range first {
		b := second[i]
		at := cacheSlot(a, b)
		ids[i] = s.groups[at]
		other |= (s.keys[at][0] ^ a) | (s.keys[at][1] ^ b)
	}
	if other == 0 {
		return nil
	}
	for i, a := range first {
		if b := second[i]; s.keys[cacheSlot(a, b)] != [2]uint64{a, b} {
			missed = append(missed, int32(from+i))
		}
	}
	s.missed = missed
	return missed
}

// clear empties the cache.
func (s *groupCache) clear() { clear(s.keys[:]) }

// store caches the group of row i.
func (s *groupCache) store(i int32, number uint32) {
	a, b := s.words[0][i], s.words[1][i]
	at := cacheSlot(a, b)
	s.keys[at], s.groups[at] = [2]uint64{a, b}, number
}
