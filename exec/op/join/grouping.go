package join

import (
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/winnowdb/winnow/exec/slots"
)

// pieceRows is how many rows a slot takes at a time while an index is built.
const pieceRows = 1 << 15

// groupRows fills x.order and x.starts. ids has the key number of each row, which is below keys, or -1. It is
// overwritten.
func (x *keyIndex) groupRows(slot *slots.Slot, ids []int32, keys int) {
	byKey := make([]int32, keys+1)
	x.order, x.longest = byKey[:keys], 1
	if ascending(slot, ids) {
		x.inOrder = keys == len(ids)
		slot.Ranges(keys, pieceRows, func(from, to int) { fill(byKey[from:to], -1) })
		slot.Ranges(len(ids), pieceRows, func(from, to int) {
			for i, id := range ids[from:to] {
				byKey[id] = int32(from + i)
			}
		})
		return
	}
	buckets, rows := distribute(slot, ids, byKey[:keys])
	if len(ids) <= pieceRows {
		slot = nil // not worth waking others
	}
	var repeats atomic.Bool
	slot.Each(len(buckets), func(_ *slots.Slot, b int) {
		if !repeats.Load() && !buckets[b].placeUnique() {
			repeats.Store(true)
		}
	})
	if !repeats.Load() {
		return
	}
	x.starts, x.order = byKey, ids[:rows]
	x.starts[keys] = rows
	longest := make([]int32, len(buckets))
	slot.Each(len(buckets), func(_ *slots.Slot, b int) { longest[b] = buckets[b].sortInto(x.order) })
	x.longest = int(slices.Max(longest))
}

// ascending reports whether each row has a key, and a higher one than the row before.
func ascending(slot *slots.Slot, ids []int32) bool {
	var falls atomic.Bool
	slot.Ranges(len(ids), pieceRows, func(from, to int) {
		for i := max(from, 1); i < to; i++ {
			if ids[i] <= ids[i-1] {
				falls.Store(true)
				return
			}
		}
	})
	return ids[0] >= 0 && !falls.Load()
}

// bucket has the rows of a range of key numbers. Buckets can be indexed in parallel, and each within the CPU cache.
type bucket struct {
	byKey  []int32 // its part of the result
	rows   []int32
	keys   []uint16 // of the rows, as indexes of byKey
	before int32    // rows in earlier buckets
}

// distribute divides byKey and the rows that have a key among about 64 buckets, or more if their keys would not fit 16
// bits. The rows keep their order.
func distribute(slot *slots.Slot, ids, byKey []int32) (buckets []bucket, total int32) {
	shift := uint(min(max(bits.Len(uint(len(byKey)))-6, 0), 16))
	buckets = make([]bucket, (len(byKey)-1)>>shift+1)
	places := make([][]int32, (len(ids)-1)/pieceRows+1) // by piece and bucket
	slot.Ranges(len(ids), pieceRows, func(from, to int) {
		counts := make([]int32, len(buckets))
		for _, id := range ids[from:to] {
			if id >= 0 {
				counts[id>>(shift&31)]++
			}
		}
		places[from/pieceRows] = counts
	})
	rows, keys := make([]int32, len(ids)), make([]uint16, len(ids))
	for b := range buckets {
		from := total
		for _, p := range places {
			p[b], total = total, total+p[b]
		}
		buckets[b] = bucket{byKey[b<<shift : min((b+1)<<shift, len(byKey))], rows[from:total], keys[from:total], from}
	}
	slot.Ranges(len(ids), pieceRows, func(from, to int) {
		next, mask := places[from/pieceRows], int32(1)<<shift-1
		for i, id := range ids[from:to] {
			if id >= 0 {
				at := next[id>>(shift&31)]
				next[id>>(shift&31)]++
				rows[at], keys[at] = int32(from+i), uint16(id&mask)
			}
		}
	})
	return buckets, total
}

// placeUnique sets byKey to the row of each key, or -1. It returns false if a key has several rows.
func (b bucket) placeUnique() bool {
	fill(b.byKey, -1)
	for i, k := range b.keys {
		if b.byKey[k] >= 0 {
			return false
		}
		b.byKey[k] = b.rows[i]
	}
	return true
}

// sortInto puts the rows into order, stably by key, and sets byKey to where each key starts. It returns the most rows
// of a key.
func (b bucket) sortInto(order []int32) (longest int32) {
	clear(b.byKey)
	for _, k := range b.keys {
		b.byKey[k]++
	}
	end := b.before
	for k, n := range b.byKey {
		end += n
		b.byKey[k], longest = end, max(longest, n)
	}
	for i, k := range slices.Backward(b.keys) {
		b.byKey[k]--
		order[b.byKey[k]] = b.rows[i]
	}
	return longest
}
