package hashtable

import (
	"math/bits"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// buildRows is how many rows a slot takes at a time in Build.
const buildRows = 1 << 13

// Build returns a table of all rows of cols, built in parallel, and sets ids to the numbers of their keys. The table is
// only for Find. The number of a key is the index of any one row that has it, so Len is the number of rows. Every row
// is stored, which suits keys that are mostly distinct.
func Build(slot *slots.Slot, cols []arrow.Array, ids []int32) *Table {
	t := newUnfilled(cols, len(ids))
	eachPiece := func(f func(k *Keys, from int)) {
		slot.Ranges(len(ids), buildRows, func(from, to int) {
			some := vec.SliceAll(cols, from, to)
			defer vec.ReleaseAll(some)
			var k Keys
			k.Set(some, to-from)
			f(&k, from)
		})
	}
	slot.Ranges(len(t.slots), 8*buildRows, func(from, to int) { clear(t.slots[from:to]) })
	sequence := make([]int32, buildRows)
	for i := range sequence {
		sequence[i] = int32(i)
	}
	eachPiece(func(k *Keys, from int) { t.storeAt(k, sequence[:k.rows], from) })
	for _, chunk := range t.long.chunks {
		t.long.bytes += int64(len(chunk))
	}
	eachPiece(func(k *Keys, from int) { t.link(k, from, ids[from:]) })
	return t
}

// newUnfilled returns a table with uninitialized memory for n rows of cols.
func newUnfilled(cols []arrow.Array, n int) *Table {
	size := slotsFor(n)
	t := &Table{count: n, columns: make([]column, len(cols)), shift: uint(32 - bits.TrailingZeros(uint(size)))}
	t.slots = arrow.GetData[uint64](extend(nil, 8*size))
	t.long.chunks = make([][]byte, n/buildRows+1)
	first := vec.SliceAll(cols, 0, 1)
	defer vec.ReleaseAll(first)
	var k Keys
	k.Set(first, 1)
	for c := range t.columns {
		col := &t.columns[c]
		col.width = k.columns[c].width
		col.data = extend(nil, n*storedWidth(col.width))
		if cols[c].NullN() > 0 {
			col.null = make([]byte, n)
		}
	}
	return t
}

// storeAt stores the given rows of k as the keys from the number first on. Their long strings get one chunk.
func (t *Table) storeAt(k *Keys, rows []int32, first int) {
	chunk := first / buildRows
	t.long.chunks[chunk] = extend(nil, k.longBytes())
	long := arena{free: t.long.chunks[chunk], place: uint64(chunk) << 32}
	for c, col := range t.columns {
		rest := column{data: col.data[first*storedWidth(col.width):][:0]} // add fills the capacity
		if col.null != nil {
			rest.null = col.null[first:first]
		}
		rest.add(&k.columns[c], rows, 0, &long)
	}
}

// longBytes returns the total length of the strings that are not stored inline.
func (k *Keys) longBytes() (total int) {
	for _, c := range k.columns {
		for i, end := range c.ends {
			n := int(end - c.starts[i])
			total += n * one(n > maxInline)
		}
	}
	return total
}

// link enters the rows of k, which are stored from the number first on, into the slots. Other goroutines do so too.
func (t *Table) link(k *Keys, first int, ids []int32) {
	var s step
	hashes := k.Hashes()
	for s.from = 0; s.from < k.rows; s.from += stepRows {
		s.hashes, s.matched.n = hashes[s.from:min(s.from+stepRows, k.rows)], 0
		for i, h := range s.hashes { // these loads overlap, which those of a compare-and-swap do not
			s.at[i] = slotOf(h, t.shift)
			s.slots[i] = atomic.LoadUint64(&t.slots[s.at[i]])
		}
		for i := range s.hashes {
			t.claimShared(&s, uint8(i), first)
		}
		for !t.verify(&s, k) {
			s.matched.n, s.anyOther = 0, false
			for i, rejected := range s.rejected {
				if rejected {
					s.at[i]++
					t.claimShared(&s, uint8(i), first)
				}
			}
			clear(s.rejected[:])
		}
		copy(ids[s.from:], s.numbers[:len(s.hashes)])
	}
}

// claimShared advances row i to the next slot that has its tag, or that is free and which it then takes.
func (t *Table) claimShared(s *step, i uint8, first int) {
	tag, number, mask := s.hashes[i]>>32, first+s.from+int(i), uint32(len(t.slots)-1)
	for at := s.at[i] & mask; ; {
		switch slot := atomic.LoadUint64(&t.slots[at]); {
		case slot == 0:
			if atomic.CompareAndSwapUint64(&t.slots[at], 0, tag<<32|uint64(number+1)) {
				s.numbers[i] = int32(number)
				return
			}
		case slot>>32 == tag:
			s.at[i], s.numbers[i] = at, int32(slot)-1
			s.matched.add(i)
			return
		default:
			at = (at + 1) & mask
		}
	}
}
