package aggregate

import (
	"encoding/binary"
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// groupCache maps short keys to their group numbers, in much less memory than the hash table behind it. A short key is
// one or two columns of short strings or integers, such as flags and codes. Each key is packed into two 64-bit words,
// so its bytes need not be hashed.
type groupCache struct {
	slots  []uint16    // open addressing: a group number plus one, or 0
	keys   [][2]uint64 // by the value of a slot; zero if the group is not cached
	words  [2][]uint64 // of each column of the last rows; a lone column may use both
	null   []int8
	missed []int32
	long   bool // a string of a lone column has needed the second word
}

const (
	minCacheSlots   = 1 << 12
	slotsPerGroup   = 8 // at least, so that nearly all keys are in their first slot
	fewCachedGroups = 1 << 8
	maxCachedGroups = 1 << 14 // with more groups, the cache costs more than it saves
	maxCachedText   = 7
	maxLoneText     = maxCachedText + 8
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
			ok = !s.long && encodeTexts(words, a)
			if !ok && len(cols) == 1 {
				s.long = true
				ok = encodeLoneTexts(words, s.words[1], a)
			}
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
	if s.long {
		for i, is := range s.null {
			s.words[1][i] &= uint64(int64(is) - 1)
		}
	}
	return true
}

// nullWord is the packed form of NULL. It is not zero, because zero marks an empty slot.
const nullWord = 1 << 63

// encodeNumbers packs each integer into a word. The lower seven bytes of the word hold the number, and the top byte is 1. It returns false if a number
// does not fit.
func encodeNumbers[T ~int8 | ~int16 | ~int32 | ~int64](words []uint64, values []T) bool {
	if len(words) > 0 && excess(int64(values[0])) != 0 { // as for most IDs
		return false
	}
	above := int64(0)
	for i, v := range values[:len(words)] {
		above |= excess(int64(v))
		words[i] = uint64(v)&(1<<56-1) | 1<<56
	}
	return above == 0
}

// excess is zero if v fits into seven bytes.
func excess(v int64) int64 { return (v + 1<<55) >> 56 }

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

// textMasks selects the bytes of a string of each length in the two words of encodeLoneTexts.
var textMasks = func() (masks [maxLoneText + 1][2]uint64) {
	for size := range masks {
		head := min(size, maxCachedText)
		masks[size] = [2]uint64{1<<(8*head) - 1, 1<<(8*(size-head)) - 1}
	}
	return masks
}()

// encodeLoneTexts is like encodeTexts, but puts the bytes that do not fit into a word into a second one.
func encodeLoneTexts(first, second []uint64, col *array.String) bool {
	offsets, data := col.ValueOffsets(), col.ValueBytes()
	if len(data) > maxLoneText*len(first) {
		return false
	}
	done := packLoneTexts(first, second, offsets, data)
	var padded [2 * maxLoneText]byte
	if copy(padded[:], data[offsets[done]-offsets[0]:]) >= maxLoneText {
		return false
	}
	packLoneTexts(first[done:], second[done:], offsets[done:], padded[:])
	return true
}

// packLoneTexts returns the number of packed strings. It stops at one that is too long, or too near the end of data.
func packLoneTexts(first, second []uint64, offsets []int32, data []byte) int {
	second, ends, from := second[:len(first)], offsets[1:][:len(first)], offsets[0]
	for i, end := range ends {
		size := uint(end - from)
		if size > maxLoneText || len(data) < maxLoneText {
			return i
		}
		first[i] = binary.LittleEndian.Uint64(data)&textMasks[size][0] | uint64(size+1)<<56
		second[i] = binary.LittleEndian.Uint64(data[maxCachedText:maxLoneText]) & textMasks[size][1]
		data, from = data[size:], end
	}
	return len(first)
}

func allOfOneByte(offsets []int32) bool {
	first, other := offsets[0], int32(0)
	for i, at := range offsets {
		other |= at - first - int32(i)
	}
	return other == 0
}

// cacheHash returns a number whose lower bits are the first slot of a key.
func cacheHash(a, b uint64) int {
	hi, lo := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xc2b2ae3d27d4eb4f)
	return int((hi ^ lo) * 0x9e3779b97f4a7c15 >> 44)
}

// find looks up the rows [from, to) in the cache and stores their group numbers in ids. It returns the rows whose keys are not cached.
func (s *groupCache) find(ids []uint32, from, to int) (missed []int32) {
	if len(s.slots) == 0 {
		s.slots, s.keys = vec.Zeroed(s.slots, minCacheSlots), vec.Zeroed(s.keys, 1)
	}
	s.missed = vec.Sized(s.missed, to-from)
	first, second := s.words[0][from:to], s.words[1][from:to]
	ids, missed = ids[from:to], s.missed[:0]
	s.guess(ids, first, second)
	for _, i := range s.wrongGuesses(ids, first, second) {
		if slot := *s.slotOf([2]uint64{first[i], second[i]}); slot != 0 {
			ids[i] = uint32(slot - 1)
		} else {
			missed = append(missed, int32(from)+i)
		}
	}
	return missed
}

// guess sets ids to the group in the first slot of each key.
func (s *groupCache) guess(ids []uint32, first, second []uint64) {
	slots, first, second := s.slots, first[:len(ids)], second[:len(ids)]
	for i := range ids {
		ids[i] = uint32(slots[cacheHash(first[i], second[i])&(len(slots)-1)]) - 1
	}
}

// wrongGuesses returns the rows whose key is not that of their group, in the memory of s.missed.
func (s *groupCache) wrongGuesses(ids []uint32, first, second []uint64) []int32 {
	keys, wrong, first, second := s.keys, s.missed[:0], first[:len(ids)], second[:len(ids)]
	for i, id := range ids {
		if key := &keys[id+1]; (key[0]^first[i])|(key[1]^second[i]) != 0 {
			wrong = wrong[:len(wrong)+1] // append would keep the loop's variables out of registers
			wrong[len(wrong)-1] = int32(i)
		}
	}
	return wrong
}

// slotOf returns the slot that has key, or the free one where it belongs.
func (s *groupCache) slotOf(key [2]uint64) *uint16 {
	for at := cacheHash(key[0], key[1]); ; at++ {
		if slot := &s.slots[at&(len(s.slots)-1)]; *slot == 0 || s.keys[*slot] == key {
			return slot
		}
	}
}

// clear empties the cache.
func (s *groupCache) clear() { s.slots, s.keys, s.long = s.slots[:0], s.keys[:0], false }

// size returns the bytes by which the cache has grown.
func (s *groupCache) size() int64 {
	return int64(2*max(0, len(s.slots)-minCacheSlots) + 16*len(s.keys))
}

// store caches the group of row i.
func (s *groupCache) store(i int32, number uint32) {
	if number >= maxCachedGroups {
		return
	}
	for len(s.keys) <= int(number+1) {
		s.keys = append(s.keys, [2]uint64{})
	}
	for slotsPerGroup*int(number) >= len(s.slots) {
		s.slots = vec.Zeroed(s.slots, 2*len(s.slots))
		for slot, key := range s.keys {
			if key[0] != 0 {
				*s.slotOf(key) = uint16(slot)
			}
		}
	}
	key := [2]uint64{s.words[0][i], s.words[1][i]}
	*s.slotOf(key) = uint16(number + 1)
	s.keys[number+1] = key
}
