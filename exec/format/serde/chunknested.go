package serde

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// nestedSpans holds the buffers for decoding a column of arrays or maps.
type nestedSpans struct {
	delimiters  []uint32
	keys, items spanList
	slots       []uint32 // a hash table of indexes in keys, plus 1; those of earlier maps count as free
	nullHash    uint64
}

// splitsAtOnce reports whether the nested method can decode c.
func (d *delimitedChunk) splitsAtOnce(c *colbuf.Column, b []byte) bool {
	const maxChunk = 1 << 20 // the positions in one huge record would take several times its size
	isMap := c.Kind == colbuf.KindMap && c.Keys == nil && c.Children[0].Kind == colbuf.KindString
	if !isMap && c.Kind != colbuf.KindList {
		return false
	}
	return !d.escapes && len(b) <= maxChunk && c.Children[len(c.Children)-1].Children == nil
}

// nested decodes the current fields as arrays or maps of primitive values, by the rules of the methods list and
// mapping. It locates the keys and values of all fields, and then decodes them like columns.
func (d *delimitedChunk) nested(c *colbuf.Column, b []byte) {
	s, isMap := &d.inner, c.Kind == colbuf.KindMap
	s.delimiters, _ = textscan.Fields(s.delimiters[:0], b, d.seps[1], d.seps[1], d.end)
	s.items.reset(len(s.delimiters) + len(d.from))
	s.keys.reset(len(s.items.from))
	s.delimiters = append(s.delimiters, missing)
	if isMap {
		clear(s.slots)
		_, s.nullHash = hashKey([]byte(d.Null), d.seps[2])
	}
	delimiters, before, n := s.delimiters, c.Children[0].N, 0
	items := c.Children[len(c.Children)-1]
	byRow := items.Kind != colbuf.KindString // a value that does not parse is logged for the current row of c
	for r, from := range d.from {
		to, first := d.to[r], n
		if from == missing || d.IsNull(b[from:to]) {
			c.AppendNull()
			c.Offsets[c.N] = int32(before + n)
			continue
		}
		if from < to {
			delimiters, n = s.items.split(n, from, to, delimiters)
		}
		if isMap {
			n = s.splitEntries(b, first, n, d.seps[2], d.Null)
		}
		if byRow {
			d.columnOf(items, b, &s.items, first, n)
		}
		c.Offsets = append(c.Offsets, int32(before+n))
		c.Added()
	}
	if isMap {
		d.columnOf(c.Children[0], b, &s.keys, 0, n)
	}
	if !byRow {
		d.columnOf(items, b, &s.items, 0, n)
	}
}

// columnOf decodes the values of a list from first to end, and appends them to c.
func (d *delimitedChunk) columnOf(c *colbuf.Column, b []byte, values *spanList, first, end int) {
	from, to := d.from, d.to
	d.from, d.to = values.from[first:end], values.to[first:end]
	d.column(c, b)
	d.from, d.to = from, to
}

// split stores the parts of a field from index n on. It returns the delimiters after the field, and the next index.
func (s *spanList) split(n int, from, to uint32, delimiters []uint32) ([]uint32, int) {
	starts, ends, i := s.from, s.to, 0
	for delimiters[i] < from {
		i++
	}
	for ; delimiters[i] < to; i, n = i+1, n+1 {
		starts[n], ends[n] = from, delimiters[i]
		from = delimiters[i] + 1
	}
	starts[n], ends[n] = from, to
	return delimiters[i:], n + 1
}

// splitEntries divides the entries of one map, which are the items from first to end, into keys and values. It drops
// the entries whose key is NULL or repeated, and returns the new end.
func (s *nestedSpans) splitEntries(b []byte, first, end int, sep byte, null string) int {
	if need := 2 * (end - first); need > len(s.slots) {
		s.slots = make([]uint32, max(1024, 1<<bits.Len(uint(need))))
	}
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	n, seps, mask := first, uint64(sep)*ones, uint64(len(s.slots)-1)
entries:
	for i := first; i < end; i++ {
		from, to := s.items.from[i], s.items.to[i]
		// Most keys end within a word, which then serves as their hash.
		size, hash := uint32(8), uint64(0)
		if int(from)+8 <= len(b) {
			word := binary.LittleEndian.Uint64(b[from : from+8])
			x := word ^ seps
			size = min(to-from, uint32(bits.TrailingZeros64((x-ones)&^x&highs))/8)
			hash = word & (1<<(8*size%64) - 1)
		}
		if size == 8 {
			size, hash = hashKey(b[from:to], sep)
		}
		if hash == s.nullHash && string(b[from:from+size]) == null {
			continue
		}
		slot := (hash ^ hash>>29) * 0x9e3779b97f4a7c15 >> 40 & mask
		for ; int(s.slots[slot]) > first; slot = (slot + 1) & mask {
			if k := s.slots[slot] - 1; bytes.Equal(b[s.keys.from[k]:s.keys.to[k]], b[from:from+size]) {
				continue entries
			}
		}
		s.keys.from[n], s.keys.to[n] = from, from+size
		s.items.from[n], s.items.to[n] = from+size+1, to
		if from+size == to {
			s.items.from[n], s.items.to[n] = missing, 0
		}
		n++
		s.slots[slot] = uint32(n)
	}
	return n
}

// hashKey returns the length and the hash of the key of a map entry.
func hashKey(entry []byte, sep byte) (size uint32, hash uint64) {
	key := entry
	if n := bytes.IndexByte(entry, sep); n >= 0 {
		key = entry[:n]
	}
	var word [8]byte
	if len(key) >= len(word) {
		return uint32(len(key)), xxh3.Hash(key)
	}
	copy(word[:], key)
	return uint32(len(key)), binary.LittleEndian.Uint64(word[:])
}
