package colbuf

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// dictionaryBuilder collects the distinct strings of a column or field, for consecutive blocks.
type dictionaryBuilder struct {
	data    []byte    // of the entries
	offsets []int32   // of the entries
	keys    []textKey // of the entries
	slots   []uint16  // a hash table of 1 + the index of an entry; 0 is free
	null    int       // 1 + the index of the entry that stands for NULL; 0: there is none
	values  int       // that refer to the entries
	closed  bool      // it takes no more values

	coding, compression backoff
}

// textKey has all bytes and the length of a short string, or the hash of a longer one. The two kinds never are equal.
type textKey struct{ a, b uint64 }

const (
	shortText   = 15 // bytes of a string that fit in a textKey
	leastCoded  = 8  // fewer values start no dictionary
	longText    = 32 // mean length from which a dictionary pays even if it is large
	leastSlots  = 256
	mostEntries = math.MaxUint16 - 1 // which leaves one for NULL
	// A dictionary ends after the block with which it reaches one of these sizes, so that it stays in the CPU's cache.
	fullEntries, fullBytes = 48 << 10, 1 << 20
	// A dictionary is begun only if one in leastRepeats of its first sampleValues is a repeat. Evenly distributed values
	// that fit in it pass this test.
	sampleValues, leastRepeats = 2048, 64
)

// add sets codes to the entries of the strings. It returns false, and adds no entry, if they are better stored plainly.
func (d *dictionaryBuilder) add(codes []int32, data []byte, offsets []int32) bool {
	n, had, sample := len(codes), len(d.keys), 0
	if hasHugeValues := offsets[n]-offsets[0] > 4*fullBytes; hasHugeValues {
		return false
	}
	if had == 0 {
		if n < leastCoded || !d.coding.due(n) {
			return false
		}
		d.offsets = append(d.offsets[:0], 0)
		d.rehash(leastSlots)
		sample = min(n, sampleValues)
	}
	repeats := !d.closed && d.encode(codes[:sample], data, offsets, sample-sample/leastRepeats-1)
	if repeats && sample > 0 {
		d.reserve((n + sample - 1) / sample)
	}
	if repeats && d.encode(codes[sample:], data, offsets[sample:], mostEntries) {
		d.values += n
		d.closed = len(d.keys) >= fullEntries || len(d.data) >= fullBytes
		return true
	}
	d.keys, d.offsets, d.data = d.keys[:had], d.offsets[:had+1], d.data[:d.offsets[had]]
	if d.closed = had > 0; !d.closed {
		d.coding.note(false, n)
	}
	return false
}

// reserve makes room for this many times the present entries. Growing step by step would touch twice as much new memory.
func (d *dictionaryBuilder) reserve(factor int) {
	more := (factor - 1) * len(d.keys)
	d.keys, d.offsets = withRoom(d.keys, more), withRoom(d.offsets, more)
	d.data = withRoom(d.data, min((factor-1)*len(d.data), 2*fullBytes))
}

// nullCode returns the entry that stands for NULL.
func (d *dictionaryBuilder) nullCode() int32 {
	if d.null == 0 {
		d.addEntry(textKey{b: math.MaxUint64}, nil)
		d.null = len(d.keys)
	}
	return int32(d.null - 1)
}

// hasPaid reports whether the values have repeated often enough to make up for hashing them.
func (d *dictionaryBuilder) hasPaid() bool {
	if len(d.data) >= longText*len(d.keys) {
		return 3*len(d.keys) <= 2*d.values
	}
	return 4*len(d.keys) <= d.values
}

// reset forgets the entries.
func (d *dictionaryBuilder) reset() {
	d.data, d.keys = d.data[:0], d.keys[:0]
	d.null, d.values, d.closed = 0, 0, false
}

func (d *dictionaryBuilder) memory() int {
	return cap(d.data) + 4*cap(d.offsets) + 16*cap(d.keys) + 2*cap(d.slots)
}

// encode is add for the first len(codes) strings. It returns false if they need more than most entries.
func (d *dictionaryBuilder) encode(codes []int32, data []byte, offsets []int32, most int) bool {
	if allEmpty := len(codes) > 0 && offsets[0] == offsets[len(codes)]; allEmpty {
		simd.Fill(codes, d.find(nil, most))
		return codes[0] >= 0
	}
	for i := 0; i < len(codes); i++ {
		if offsets[i+1]-offsets[i] <= shortText {
			if i += d.findShort(codes[i:], data[:cap(data)], offsets[i:]); i == len(codes) {
				break
			}
		}
		text := data[offsets[i]:offsets[i+1]]
		if i > 0 && string(text) == string(data[offsets[i-1]:offsets[i]]) { // a client's requests follow each other
			codes[i] = codes[i-1]
		} else if codes[i] = d.find(text, most); codes[i] < 0 {
			return false
		}
	}
	return true
}

// findShort is the fast path of encode, whose loop contains no calls. It stops at a string that is long or new, and
// returns the number of codes that it has set.
func (d *dictionaryBuilder) findShort(codes []int32, data []byte, offsets []int32) int {
	keys, slots, from := d.keys, d.slots, int(offsets[0])
	for i, end := range offsets[1:][:len(codes)] {
		size := uint(int(end) - from)
		if size > shortText || from+16 > len(data) {
			return i
		}
		key := shortKey((*[16]byte)(data[from:from+16]), size)
		for at := key.hash(); ; at++ {
			code := uint(slots[at&uint64(len(slots)-1)]) - 1
			if code >= uint(len(keys)) {
				return i
			}
			if keys[code] == key {
				codes[i], from = int32(code), int(end)
				break
			}
		}
	}
	return len(codes)
}

// find returns the entry of text, which it adds if it is new. It returns -1 if there are already most entries.
func (d *dictionaryBuilder) find(text []byte, most int) int32 {
	key, mask := keyOfText(text), uint64(len(d.slots)-1)
	at := key.hash() & mask
	for ; d.slots[at] != 0; at = (at + 1) & mask {
		code := int32(d.slots[at]) - 1
		if d.keys[code] == key && string(text) == string(d.data[d.offsets[code]:d.offsets[code+1]]) {
			return code
		}
	}
	if len(d.keys) >= most {
		return -1
	}
	d.addEntry(key, text)
	d.slots[at] = uint16(len(d.keys))
	if 4*len(d.keys) > len(d.slots) {
		d.rehash(4 * len(d.slots))
	}
	return int32(len(d.keys) - 1)
}

func (d *dictionaryBuilder) addEntry(key textKey, text []byte) {
	d.keys = append(withRoom(d.keys, 1), key)
	d.data = append(withRoom(d.data, len(text)), text...)
	d.offsets = append(withRoom(d.offsets, 1), int32(len(d.data)))
}

// withRoom doubles the capacity of s if n more values do not fit. append would leave four times as much garbage.
func withRoom[T byte | int32 | textKey](s []T, n int) []T {
	if len(s)+n <= cap(s) {
		return s
	}
	return append(fresh[T](vec.UninitializedAllocator{}, 2*len(s)+n), s...)
}

func (d *dictionaryBuilder) rehash(slots int) {
	d.slots = resize(d.slots, slots)
	clear(d.slots)
	mask := uint64(slots - 1)
	for code, key := range d.keys {
		at := key.hash() & mask
		for d.slots[at] != 0 {
			at = (at + 1) & mask
		}
		d.slots[at] = uint16(code + 1)
	}
}

func keyOfText(text []byte) textKey {
	if len(text) > shortText {
		return textKey{xxh3.Hash(text), 1 << 63}
	}
	var padded [16]byte
	copy(padded[:], text)
	return shortKey(&padded, uint(len(text)))
}

// shortKey returns the key of the string b[:n]. n must not exceed shortText.
func shortKey(b *[16]byte, n uint) textKey {
	mask, second := uint64(1)<<(n&7*8)-1, -uint64(n>>3)
	return textKey{binary.LittleEndian.Uint64(b[:]) & (mask | second), binary.LittleEndian.Uint64(b[8:])&mask&second | uint64(n)<<56}
}

func (k textKey) hash() uint64 {
	high, low := bits.Mul64(k.a^0x9e3779b97f4a7c15, k.b^0x589965cc75374cc3)
	return high ^ low>>32
}

// backoff spaces out the attempts at an encoding: after each failed one, more values are stored without it.
type backoff struct{ pause, left int }

// longestPause is the most values between two attempts, as a multiple of those of an attempt.
const longestPause = 31

// due reports whether the encoding should be attempted for the next n values.
func (b *backoff) due(n int) bool {
	if b.left <= 0 {
		return true
	}
	b.left -= n
	return false
}

// note records whether an attempt for n values has succeeded, and returns ok.
func (b *backoff) note(ok bool, n int) bool {
	if b.pause = min(2*b.pause+1, longestPause); ok {
		b.pause = 0
	}
	b.left = b.pause * n
	return ok
}
