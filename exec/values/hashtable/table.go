// Package hashtable numbers the distinct keys of rows: 0, 1, 2, … mostly in the order of their first row. Aggregations, joins, set
// operations and the exchange use it. It works on batches of columns and allocates nothing per row.
//
// Read Table first.
package hashtable

import (
	"math/bits"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// Table is an open-addressing hash table that maps keys to their numbers. The upper half of a slot holds the tag, which is the upper half of the key's
// hash. The lower half holds the key's number plus one. The keys are stored column by column. If the keys are integers that are close together, a
// denseIndex is used instead of the slots.
//
// Insert and Find are vectorized: each loop processes many rows before the next loop starts, and no branch depends on a key. They first find slots by
// tag alone, and then compare the keys one column at a time. This lets the CPU work on other rows while one row waits for memory. Several goroutines may
// call Find after the last Insert.
type Table struct {
	slots   []uint64 // empty while dense is used
	shift   uint     // 32 minus the number of bits of a slot's index
	dense   denseIndex
	hashes  bool // every row is hashed
	count   int
	columns []column
	long    arena // the long strings of all columns

	fresh []int32 // the result of Insert
}

const (
	minSlots = 1 << 10
	// Up to sparseSlots a table uses at most a quarter of its slots, so that few keys collide. A larger one uses half.
	sparseSlots = 1 << 15
	// stepRows is how many rows are looked up together. Their indexes are bytes, which need no bounds checks.
	stepRows = 256
)

// New returns a table without keys.
func New() *Table { return &Table{} }

// AlwaysHash disables the dense index and the search for runs in an empty table, so that tests can compare the methods.
func (t *Table) AlwaysHash(always bool) { t.hashes = always }

// Len returns the number of keys.
func (t *Table) Len() int { return t.count }

// Reset removes all keys and keeps the memory. The next keys may have other types.
func (t *Table) Reset() {
	t.count, t.slots = 0, t.slots[:0]
	t.dense = denseIndex{numbers: t.dense.numbers[:0]}
	t.long.reset()
	for c := range t.columns {
		col := &t.columns[c]
		col.data, col.null = col.data[:0], col.null[:0]
	}
}

// Size returns the memory of the table in bytes. It includes a doubling that is imminent, so that the owner can spill
// before it rather than after.
func (t *Table) Size() int64 {
	n := int64(cap(t.slots))*8 + int64(cap(t.dense.numbers)+cap(t.fresh))*4 + t.long.bytes
	for _, c := range t.columns {
		n += int64(cap(c.data) + cap(c.null))
	}
	return n + t.imminentGrowth()
}

// imminentGrowth returns the bytes by which a large table grows if the next two batches have only new keys.
func (t *Table) imminentGrowth() (n int64) {
	const large = 1 << 17
	if t.count < large {
		return 0
	}
	soon := t.count + 2*cap(t.fresh)
	if soon > room(len(t.slots)) {
		n += 8 * int64(len(t.slots))
	}
	for _, c := range t.columns {
		if soon*storedWidth(c.width) > cap(c.data) {
			n += int64(cap(c.data))
		}
	}
	return n
}

// slotOf returns the first slot to probe for hash h. It remixes the upper half of h, because all rows of one task or spilled partition have some hash
// bits in common.
func slotOf(h uint64, shift uint) uint32 { return uint32(h>>32) * 0x9e3779b1 >> (shift & 31) }

// step holds the probing state of a group of up to stepRows rows that are looked up together.
type step struct {
	from     int // the first row
	hashes   []uint64
	at       [stepRows]uint32 // the slot that each row has reached
	slots    [stepRows]uint64 // its contents
	numbers  [stepRows]int32  // the number in it, or -1 if it is free
	pending  rowList          // rows whose search continues
	matched  rowList          // rows at a slot with their tag
	rejected [stepRows]bool   // matched rows whose key is another
	anyOther bool
	pairs    [stepRows]pair // buffer of compareStrings
	touched  byte           // keeps the compiler from dropping loads that only fetch memory
}

// rowList is a subset of the rows of a step.
type rowList struct {
	rows [stepRows]uint8
	n    int
}

func (l *rowList) all() []uint8 { return l.rows[:l.n] }

func (l *rowList) add(i uint8) {
	l.rows[uint8(l.n)] = i
	l.n++
}

func (s *step) reject(i uint8) { s.rejected[i], s.anyOther = true, true }

// Insert adds the keys of k that are not yet in the table, and sets ids[i] to the number of the key in row i. It returns the indexes of the rows that
// added a new key, ordered by key number. The result is valid until the next call.
func (t *Table) Insert(k *Keys, ids []uint32) []int32 {
	t.fresh = vec.Sized(t.fresh, k.rows+1)[:0]
	if k.rows == 0 {
		return t.fresh
	}
	if t.count == 0 {
		t.columns = vec.Sized(t.columns, len(k.columns))
	}
	switch ids = ids[:k.rows]; {
	case !t.hashes && t.insertDense(k, ids):
	case !t.hashes && k.hasRuns():
		t.insertRuns(k, ids)
	default:
		t.insertHashed(k, ids)
	}
	return t.fresh
}

// insertHashed implements Insert by looking up every row in the slots.
func (t *Table) insertHashed(k *Keys, ids []uint32) {
	var s step
	hashes := k.Hashes()
	for s.from = 0; s.from < k.rows; s.from += stepRows {
		s.hashes = hashes[s.from:min(s.from+stepRows, k.rows)]
		t.reserve(t.count + len(s.hashes))
		for t.begin(&s); ; t.resume(&s) {
			if t.search(&s) > 0 {
				t.claim(&s, k)
			}
			if t.verify(&s, k) {
				break
			}
		}
		to := ids[s.from:][:len(s.hashes)]
		for i := range to {
			to[i] = uint32(s.numbers[uint8(i)])
		}
	}
}

// Find sets ids[i] to the number of the key in row i, or to -1 if the table does not contain that key.
func (t *Table) Find(k *Keys, ids []int32) {
	ids = ids[:k.rows]
	switch {
	case t.count == 0 || k.rows == 0:
		for i := range ids {
			ids[i] = -1
		}
		return
	case len(t.slots) == 0:
		t.dense.find(k.columns, ids)
		return
	}
	var s step
	hashes := k.Hashes()
	for s.from = 0; s.from < k.rows; s.from += stepRows {
		s.hashes = hashes[s.from:min(s.from+stepRows, k.rows)]
		for t.begin(&s); ; t.resume(&s) {
			if t.search(&s); t.verify(&s, k) {
				break
			}
		}
		copy(ids[s.from:], s.numbers[:len(s.hashes)])
	}
}

// begin starts the probing by positioning each row of s at the first slot for its hash.
func (t *Table) begin(s *step) {
	slots, shift := t.slots, t.shift
	for i, h := range s.hashes {
		at := slotOf(h, shift)
		s.at[uint8(i)], s.slots[uint8(i)], s.pending.rows[uint8(i)] = at, slots[at], uint8(i)
	}
	s.pending.n = len(s.hashes)
}

// resume continues probing for the rows that verify rejected, starting at the slot after each row's current one.
func (t *Table) resume(s *step) {
	for i := range s.hashes {
		if s.rejected[i] {
			s.pending.add(uint8(i))
		}
	}
	clear(s.rejected[:])
	s.anyOther = false
	t.advance(s)
}

// advance moves the pending rows to their next slots.
func (t *Table) advance(s *step) {
	slots, mask := t.slots, uint32(len(t.slots)-1)
	for _, i := range s.pending.all() {
		at := (s.at[i] + 1) & mask
		s.at[i], s.slots[i] = at, slots[at]
	}
}

// search advances each pending row until it reaches a slot that is free or contains the row's hash tag. It returns the number of rows that stopped at a
// free slot.
func (t *Table) search(s *step) (free int) {
	rows, matched, hashes := s.pending.n, 0, s.hashes
	for s.pending.n > 0 {
		left := 0
		for _, i := range s.pending.all() {
			slot := s.slots[i]
			taken, same := one(slot != 0), one((slot^hashes[i])>>32 == 0)
			s.numbers[i] = int32(slot) - 1
			s.matched.rows[uint8(matched)], s.pending.rows[uint8(left)] = i, i
			matched += taken & same
			left += taken &^ same
		}
		s.pending.n = left
		t.advance(s)
	}
	s.matched.n = matched
	return rows - matched
}

// claim inserts the keys of the rows that stopped at a free slot. If an earlier row has meanwhile filled a slot with the same hash tag, the row is
// instead treated as a candidate match for that slot.
func (t *Table) claim(s *step, k *Keys) {
	var free [stepRows]uint8
	n := 0
	for i := range s.hashes {
		free[uint8(n)] = uint8(i)
		n += one(s.numbers[uint8(i)] < 0)
	}
	slots, mask, fresh, count := t.slots, uint32(len(t.slots)-1), t.fresh, t.count
	for _, i := range free[:n] {
		tag, at := s.hashes[i]>>32, s.at[i]
		for slots[at] != 0 && slots[at]>>32 != tag {
			at = (at + 1) & mask
		}
		if slots[at] == 0 {
			count++
			slots[at], fresh = tag<<32|uint64(count), append(fresh, int32(s.from+int(i)))
		} else {
			s.matched.add(i)
		}
		s.at[i], s.numbers[i] = at, int32(slots[at])-1
	}
	t.store(k, fresh[len(t.fresh):])
	t.fresh = fresh
}

// store appends the keys of the given rows.
func (t *Table) store(k *Keys, rows []int32) {
	if len(rows) == 0 {
		return
	}
	for c := range t.columns {
		t.columns[c].add(&k.columns[c], rows, t.count, &t.long)
	}
	t.count += len(rows)
}

// verify compares the key of each row whose hash tag matched with the key stored for that slot. It marks the rows that differ as rejected, and reports
// whether all keys were equal.
func (t *Table) verify(s *step, k *Keys) bool {
	for c := 0; c < len(t.columns) && s.matched.n > 0; c++ {
		t.columns[c].compare(s, &k.columns[c], &t.long)
	}
	return !s.anyOther
}

// room returns the number of keys that fit into the given number of slots.
func room(slots int) int {
	if slots <= sparseSlots {
		return slots / 4
	}
	return slots / 2
}

// slotsFor returns the number of slots for n keys.
func slotsFor(n int) int {
	size := minSlots
	for room(size) < n {
		size *= 2
	}
	return size
}

// reserve makes room for n keys in the slots.
func (t *Table) reserve(n int) {
	if n <= room(len(t.slots)) {
		return
	}
	size, old := max(slotsFor(n), grownSize(8*len(t.slots))/8), t.slots
	if len(old) == 0 && cap(old) >= size { // memory from before a Reset: there will be about as many keys again
		t.slots = zeroed(old, cap(old))
	} else {
		t.slots = zeroed[uint64](nil, size)
	}
	t.shift = uint(32 - bits.TrailingZeros(uint(len(t.slots))))
	used := 0
	for _, slot := range old {
		old[used] = slot
		used += one(slot != 0)
	}
	t.place(old[:used])
}

// zeroed returns a slice of n zeros, reusing s if it has enough capacity. It clears even newly allocated memory, because the operating system maps a new
// page twice if it is read before it is written.
func zeroed[T uint32 | uint64](s []T, n int) []T {
	if cap(s) < n {
		s = arrow.GetData[T](extend(nil, n*int(unsafe.Sizeof(s[0]))))[:n:n]
	}
	clear(s[:n])
	return s[:n]
}

// place inserts each entry into a free slot. The entries have the format of a slot: a hash tag and a key number.
func (t *Table) place(entries []uint64) {
	slots, shift, mask := t.slots, t.shift, uint32(len(t.slots)-1)
	for _, e := range entries {
		at := slotOf(e, shift)
		for slots[at] != 0 {
			at = (at + 1) & mask
		}
		slots[at] = e
	}
}
