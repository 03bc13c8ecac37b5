package hashtable

import (
	"encoding/binary"
	"unsafe"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// column stores one key column of a table, indexed by key number. Each string is represented by a 16-byte value of type pair. A string of up to
// maxInline bytes is stored inline: the pair holds its bytes, followed by its length. For a longer string, the pair holds its position in the table's
// arena, followed by the sum of longString and its length.
type column struct {
	width int // as in keyColumn
	data  []byte
	null  []byte // 1 for each NULL; empty: there is none
}

const (
	maxInline   = pairBytes - 1
	lengthShift = 56
	longString  = 1 << 63
)

// inlineMasks consists of pairBytes bytes of all ones followed by as many zero bytes. The mask for n bytes begins n bytes before the middle.
const inlineMasks = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"

// inline packs the first n bytes of b and the length n into a pair, the 16-byte representation of a short string. It has no branches, because string
// lengths are hard for the CPU to predict.
func inline(b *[pairBytes]byte, n int) pair {
	mask := (*[pairBytes]byte)(unsafe.Add(unsafe.Pointer(unsafe.StringData(inlineMasks)), pairBytes-n))
	return pair{
		binary.LittleEndian.Uint64(b[:]) & binary.LittleEndian.Uint64(mask[:]),
		binary.LittleEndian.Uint64(b[8:])&binary.LittleEndian.Uint64(mask[8:]) | uint64(n)<<lengthShift,
	}
}

// inlineCopy is like inline, but copies s first. It is used when reading past the end of s is not safe.
func inlineCopy(s []byte) pair {
	var b [pairBytes]byte
	return inline(&b, copy(b[:], s))
}

// length returns the length of the string that p represents.
func (p pair) length() int {
	n := p.b >> lengthShift
	if p.b >= longString {
		n = p.b - longString
	}
	return int(n)
}

// extend returns b extended by n uninitialized bytes.
func extend(b []byte, n int) []byte {
	if len(b)+n <= cap(b) {
		return b[:len(b)+n]
	}
	size := (max(len(b)+n, grownSize(cap(b))) + 63) &^ 63 // the allocator aligns such sizes
	grown := vec.UninitializedAllocator{}.Allocate(size)
	return grown[:copy(grown, b)+n]
}

// grownSize returns the bytes that replace a full buffer. Small ones skip a size, since each costs new pages.
func grownSize(bytes int) int {
	if 8<<10 <= bytes && bytes <= 128<<10 {
		return 4 * bytes
	}
	return 2 * bytes
}

// storedWidth returns the bytes that a column needs for a value of the given width.
func storedWidth(width int) int {
	if width == stringWidth {
		return pairBytes
	}
	return width
}

// add appends the given rows of the source column to c. count is the number of values in c so far.
func (c *column) add(from *keyColumn, rows []int32, count int, long *arena) {
	width := storedWidth(from.width)
	c.width, c.data = from.width, extend(c.data, len(rows)*width)
	if to := c.data[count*width:]; from.width == stringWidth {
		addStrings(as[pair](to), from, rows, long)
	} else {
		gatherBytes(to, from.data, width, rows)
	}
	if len(from.null) == 0 && len(c.null) == 0 {
		return
	}
	had := len(c.null)
	c.null = extend(c.null, count+len(rows)-had)
	clear(c.null[had:])
	if len(from.null) > 0 {
		gather(as[int8](c.null[count:]), from.null, rows)
	}
}

// gatherBytes is like gather, but for byte slices that hold fixed-size values. width is the size of one value in bytes.
func gatherBytes[I int32 | uint32](to, from []byte, width int, rows []I) {
	switch width {
	case 1:
		gather(to, from, rows)
	case 2:
		gather(as[int16](to), as[int16](from), rows)
	case 4:
		gather(as[int32](to), as[int32](from), rows)
	case 8:
		gather(as[int64](to), as[int64](from), rows)
	default:
		gather(as[pair](to), as[pair](from), rows)
	}
}

// gather sets to[j] to from[rows[j]] for each index j of rows.
func gather[T any, I int32 | uint32](to, from []T, rows []I) {
	to = to[:len(rows)]
	for j, i := range rows {
		to[j] = from[i]
	}
}

func addStrings(to []pair, from *keyColumn, rows []int32, long *arena) {
	starts, ends, data := from.starts, from.ends, from.data
	for j, i := range rows {
		at, end := int(starts[i]), int(ends[i])
		switch n := end - at; {
		case n > maxInline:
			to[j] = pair{long.add(data[at:end]), longString | uint64(n)}
		case at+pairBytes <= len(data):
			to[j] = inline((*[pairBytes]byte)(data[at:]), n)
		default:
			to[j] = inlineCopy(data[at:end])
		}
	}
}

// compare checks, for one key column, the rows of s that have a candidate match in the table. It marks a row as rejected if its input value differs from
// the stored value of the candidate key.
func (c *column) compare(s *step, from *keyColumn, long *arena) {
	switch from.width {
	case stringWidth:
		compareStrings(s, as[pair](c.data), from, long)
	case 1:
		compareValues(s, c.data, from.data)
	case 2:
		compareValues(s, as[int16](c.data), as[int16](from.data))
	case 4:
		compareValues(s, as[int32](c.data), as[int32](from.data))
	case 8:
		compareValues(s, as[int64](c.data), as[int64](from.data))
	default:
		compareValues(s, as[pair](c.data), as[pair](from.data))
	}
	switch {
	case len(c.null) > 0 && len(from.null) > 0:
		compareValues(s, as[int8](c.null), from.null)
	case len(c.null) > 0 || len(from.null) > 0:
		for _, i := range s.matched.all() {
			if len(c.null) > 0 && c.null[s.numbers[i]] != 0 || len(from.null) > 0 && from.null[s.from+int(i)] != 0 {
				s.reject(i)
			}
		}
	}
}

func compareValues[T comparable](s *step, keys, values []T) {
	values = values[s.from:]
	for _, i := range s.matched.all() {
		if keys[s.numbers[i]] != values[i] {
			s.reject(i)
		}
	}
}

func compareStrings(s *step, keys []pair, from *keyColumn, long *arena) {
	var later rowList
	starts, ends, data, k := from.starts[s.from:], from.ends[s.from:], from.data, 0
	for _, i := range s.matched.all() {
		s.pairs[i] = keys[s.numbers[i]]
	}
	for _, i := range s.matched.all() {
		at, end, p := int(starts[i]), int(ends[i]), s.pairs[i]
		var equal bool
		switch n := end - at; {
		case n > maxInline:
			if equal = p.b == longString|uint64(n); equal {
				later.rows[uint8(k)] = i
				k++
			}
		case at+pairBytes <= len(data):
			equal = p == inline((*[pairBytes]byte)(data[at:]), n)
		default:
			equal = p == inlineCopy(data[at:end])
		}
		if !equal {
			s.reject(i)
		}
	}
	if long.bytes > cachedBytes {
		sum := byte(0)
		for _, i := range later.rows[:k] {
			stored := long.at(s.pairs[i])
			sum += stored[0] + stored[len(stored)-1]
		}
		s.touched = sum
	}
	for _, i := range later.rows[:k] {
		if string(long.at(s.pairs[i])) != string(data[starts[i]:ends[i]]) {
			s.reject(i)
		}
	}
}

// cachedBytes is the largest amount of memory that is likely to be in the CPU cache. If the long strings in a table's arena exceed this size, they are
// prefetched before they are compared. A branch-free loop does this for one group of rows (a step) at a time.
const cachedBytes = 256 << 10
