// Package hashtable numbers the distinct keys of rows: 0, 1, 2, … mostly in the order of their first row. Aggregations, joins, set
// operations and the exchange use it. It works on batches of columns and allocates nothing per row.
//
// Read Table first.
package hashtable

import (
	"bytes"
	"encoding/binary"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/vec"
)

// Table is a hash table from keys to their numbers, with open addressing. A slot holds the upper half of the key's hash. Its lower half is
// the number of a packed key plus one, or the place of a byte key.
//
// Insert and Find take many rows through each step before the next step, without branches that depend on keys. While one row waits for
// memory, others are worked on. Several goroutines may call Find once nothing is inserted any more.
type Table struct {
	slots  []uint64
	shift  uint // 32 minus the number of bits of a slot's index
	count  int
	packed [][2]uint64 // packed[i+1] is the packed key with number i
	texts  []*Table    // per text column of packed keys: a table of the texts, whose numbers are in the packed keys
	// An entry for a byte key has its number and length (4 bytes each), its hash, and its bytes. Position 0 marks a free slot.
	arena  arena
	places []uint32 // by key number

	fresh []int32  // the result of Insert
	bytes [][]byte // buffer of Columns
}

const (
	firstSlotBits = 10
	entryHead     = 16
	// stepRows is how many rows take a step together.
	stepRows = 256
	// lengthOfNull marks a text key that is NULL.
	lengthOfNull = 1<<32 - 1
)

// New returns a table without keys.
func New() *Table {
	t := &Table{slots: make([]uint64, 1<<firstSlotBits), shift: 32 - firstSlotBits}
	t.packed = append(t.packed, [2]uint64{})
	t.arena.allocate(entryHead) // place 0 is no key's
	return t
}

// NewSized returns a table without keys that has room for about n.
func NewSized(n int) *Table {
	t := New()
	for 3*n > 2<<(32-t.shift) && t.shift > 1 {
		t.shift--
	}
	t.slots = make([]uint64, 1<<(32-t.shift))
	return t
}

// Len returns the number of keys.
func (t *Table) Len() int { return t.count }

// Reset removes all keys and keeps the memory.
func (t *Table) Reset() {
	clear(t.slots)
	t.count, t.packed, t.places = 0, t.packed[:1], t.places[:0]
	t.arena.reset()
	t.arena.allocate(entryHead)
	for _, text := range t.texts {
		text.Reset()
	}
}

// slotOf returns the first slot for hash h. It mixes the upper half again, since the rows of one task or spilled part share some bits of
// their hashes.
func (t *Table) slotOf(h uint64) uint32 { return uint32(h>>32) * 0x9e3779b1 >> t.shift }

// tagOf returns the part of a hash that a slot stores.
func tagOf(h uint64) uint64 { return h &^ 0xffffffff }

// Insert sets ids to the number of each row's key and adds new keys. It returns the rows with new keys; they are valid until the next call.
func (t *Table) Insert(k *Keys, ids []uint32) []int32 {
	var numbers, others [stepRows]int32
	for c := range k.buf.Texts {
		if c == len(t.texts) {
			t.texts = append(t.texts, New())
		}
		if text := &k.texts[c]; len(text.codes) > 0 {
			t.texts[c].Insert(&text.Keys, text.codes)
			k.buf.Texts[c].SetCodes(k.buf.Packed, text.codes)
		}
	}
	t.fresh = t.fresh[:0]
	for from := 0; from < len(k.hashes); from += stepRows {
		to := min(from+stepRows, len(k.hashes))
		for 3*(t.count+to-from) > 2*len(t.slots) {
			t.grow()
		}
		some := numbers[:to-from]
		for _, i := range others[:t.probeSlots(k, from, some, &others)] {
			known := t.count
			if some[i] = t.probe(k, from+int(i), true); t.count > known {
				t.fresh = append(t.fresh, int32(from)+i)
			}
		}
		for i, number := range some {
			ids[from+i] = uint32(number)
		}
	}
	return t.fresh
}

// Find sets ids to the number of each row's key, or -1 if the table does not have the key.
func (t *Table) Find(k *Keys, ids []int32) {
	var others [stepRows]int32
	for c := range k.buf.Texts {
		if text := &k.texts[c]; len(text.codes) > 0 {
			found := arrow.GetData[int32](arrow.GetBytes(text.codes)) // -1 for unknown texts
			t.text(c).Find(&text.Keys, found)
			k.buf.Texts[c].SetCodes(k.buf.Packed, text.codes)
		}
	}
	for from := 0; from < len(k.hashes); from += stepRows {
		some := ids[from:min(from+stepRows, len(k.hashes))]
		for _, i := range others[:t.probeSlots(k, from, some, &others)] {
			some[i] = t.probe(k, from+int(i), false)
		}
	}
}

// text returns the table of the texts of a column.
func (t *Table) text(column int) *Table {
	if column < len(t.texts) {
		return t.texts[column]
	}
	return New() // the table is empty
}

// probeSlots looks for the keys of rows in the first two slots of their hashes, starting at row from. It sets the numbers of the keys found
// there and lists all other rows, relative to from. It returns how many others there are.
func (t *Table) probeSlots(k *Keys, from int, numbers []int32, others *[stepRows]int32) int {
	var slots, heads [stepRows]uint64 // heads holds the second slots at first
	hashes, mask := k.hashes[from:from+len(numbers)], uint32(len(t.slots)-1)
	for i, h := range hashes {
		at := t.slotOf(h)
		slots[i], heads[i] = t.slots[at], t.slots[(at+1)&mask]
	}
	for i, h := range hashes {
		s, next := slots[i], heads[i]
		if tagOf(next) != tagOf(h) {
			next = 0
		}
		if tagOf(s) != tagOf(h) {
			s = next
		}
		slots[i] = s
	}
	missed := 0
	if k.buf.Packed != nil {
		keys := k.buf.Packed[from : from+len(numbers)]
		for i, s := range slots[:len(numbers)] {
			have := &t.packed[uint32(s)]
			differ := (have[0] ^ keys[i][0]) | (have[1] ^ keys[i][1])
			numbers[i] = int32(uint32(s) - 1)
			others[missed] = int32(i)
			if differ != 0 || s == 0 {
				missed++
			}
		}
		return missed
	}
	return t.compare(k, from, &slots, numbers, others)
}

// compare returns the last step of probeSlots for byte keys. It reads an entry only if the slot's tag matches.
func (t *Table) compare(k *Keys, from int, slots *[stepRows]uint64, numbers []int32, others *[stepRows]int32) int {
	var some [stepRows]int32
	n, missed := 0, 0
	for i, s := range slots[:len(numbers)] {
		some[n], others[missed] = int32(i), int32(i)
		taken := int((uint64(uint32(s)) + 1<<32 - 1) >> 32) // 1, or 0 for a free slot
		n += taken
		missed += 1 - taken
	}
	var heads [stepRows]uint64
	for j, i := range some[:n] {
		heads[j] = binary.LittleEndian.Uint64(t.arena.at(uint32(slots[i])))
	}
	nulls := k.buf.NullTexts()
	for j, i := range some[:n] {
		numbers[i] = int32(uint32(heads[j]))
		var known bool
		if nulls && k.buf.NullText(from+int(i)) {
			known = heads[j]>>32 == lengthOfNull
		} else {
			known = t.holds(uint32(slots[i]), heads[j], k.buf.Key(from+int(i)))
		}
		others[missed] = i
		if !known {
			missed++
		}
	}
	return missed
}

// holds reports whether the entry at place, which begins with head, has the given key.
func (t *Table) holds(place uint32, head uint64, key []byte) bool {
	n := head >> 32
	return n == uint64(len(key)) && bytes.Equal(t.arena.at(place)[entryHead:entryHead+n], key)
}

// probe returns the number of row i's key. If the table does not have the key, it returns -1 or, with insert, adds the key.
func (t *Table) probe(k *Keys, i int, insert bool) int32 {
	h := k.hashes[i]
	null := k.buf.Packed == nil && k.buf.NullText(i)
	mask := uint32(len(t.slots) - 1)
	for at := t.slotOf(h); ; at = (at + 1) & mask {
		s := t.slots[at]
		switch {
		case s == 0 && insert:
			number := int32(t.count)
			t.slots[at] = tagOf(h) | uint64(t.store(k, i, null))
			return number
		case s == 0:
			return -1
		case tagOf(s) != tagOf(h):
		case k.buf.Packed != nil:
			if t.packed[uint32(s)] == k.buf.Packed[i] {
				return int32(uint32(s) - 1)
			}
		default:
			head := binary.LittleEndian.Uint64(t.arena.at(uint32(s)))
			if null && head>>32 == lengthOfNull || !null && t.holds(uint32(s), head, k.buf.Key(i)) {
				return int32(uint32(head))
			}
		}
	}
}

// store saves the key of row i under the next number. It returns the reference for the key's slot.
func (t *Table) store(k *Keys, i int, null bool) uint32 {
	number := uint32(t.count)
	t.count++
	if k.buf.Packed != nil {
		t.packed = append(t.packed, k.buf.Packed[i])
		return number + 1
	}
	key, length := k.buf.Key(i), uint64(lengthOfNull)
	if null {
		key = nil
	} else {
		length = uint64(len(key))
	}
	place, entry := t.arena.allocate(entryHead + len(key))
	binary.LittleEndian.PutUint64(entry, length<<32|uint64(number))
	binary.LittleEndian.PutUint64(entry[8:], k.hashes[i])
	copy(entry[entryHead:], key)
	t.places = append(t.places, place)
	return place
}

// grow doubles the slots.
func (t *Table) grow() {
	old := t.slots
	t.slots = make([]uint64, 2*len(old))
	t.shift--
	mask := uint32(len(t.slots) - 1)
	for _, s := range old {
		if s == 0 {
			continue
		}
		at := t.slotOf(s)
		for t.slots[at] != 0 {
			at = (at + 1) & mask
		}
		t.slots[at] = s
	}
}

// keyOf returns the bytes of a byte key, or nil for a NULL text.
func (t *Table) keyOf(number uint32) []byte {
	entry := t.arena.at(t.places[number])
	n := binary.LittleEndian.Uint32(entry[4:])
	if n == lengthOfNull {
		return nil
	}
	return entry[entryHead : entryHead+n]
}

// hashOf returns the hash of a byte key.
func (t *Table) hashOf(number uint32) uint64 {
	return binary.LittleEndian.Uint64(t.arena.at(t.places[number])[8:])
}

// Hashes returns the hashes of the keys with the given numbers. It uses the memory of to.
func (t *Table) Hashes(types []arrow.DataType, numbers []uint32, to []uint64) []uint64 {
	to = vec.Sized(to, len(numbers))
	if !vec.Fixed(types) {
		for i, number := range numbers {
			to[i] = t.hashOf(number)
		}
		return to
	}
	codes := vec.TextCodesOf(types)
	var texts []uint64
	add := func(column int, code uint32) { texts = append(texts, t.texts[column].hashOf(code)) }
	for i, number := range numbers {
		texts = texts[:0]
		h := packedHash(codes.Take(t.packed[number+1], add))
		for _, text := range texts {
			h = combineHash(h, text)
		}
		to[i] = h
	}
	return to
}

// Columns returns the keys with the given numbers as columns. All types must be vec.Decodable.
func (t *Table) Columns(mem memory.Allocator, types []arrow.DataType, numbers []uint32) []arrow.Array {
	if vec.Fixed(types) {
		keys := make([][2]uint64, len(numbers))
		for i, number := range numbers {
			keys[i] = t.packed[number+1]
		}
		return vec.UnpackKeys(mem, types, keys, func(column int, code uint32) []byte { return t.texts[column].keyOf(code) })
	}
	if vec.Text(types) {
		return []arrow.Array{vec.TextColumn(mem, types[0], len(numbers), func(i int) []byte { return t.keyOf(numbers[i]) })}
	}
	t.bytes = t.bytes[:0]
	for _, number := range numbers {
		t.bytes = append(t.bytes, t.keyOf(number))
	}
	return vec.DecodeKeys(mem, types, t.bytes)
}

// Size returns the memory of the table in bytes.
func (t *Table) Size() int64 {
	n := int64(len(t.slots))*8 + int64(cap(t.packed))*16 + t.arena.bytes + int64(cap(t.places)+cap(t.fresh))*4 + int64(cap(t.bytes))*24
	for _, text := range t.texts {
		n += text.Size()
	}
	return n
}
