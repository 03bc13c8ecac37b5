package hashtable

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Set assigns numbers to distinct rows like a Table, and can also return the distinct rows as Arrow columns. The zero value is an empty set.
type Set struct {
	table Table
	keys  Keys
	first []firstValues // per column; empty for those whose values the table has
	null  []int8        // buffer of Column
	pairs []pair        // buffer of Column
}

// firstValues holds the first value seen for each key in one column. It is needed for types in which equal values can have different representations.
// Examples are NaNs, 0 and -0, and maps with their entries in a different order. The values are on the Go heap, so that a Set does not have to be
// released.
type firstValues struct {
	chunks []arrow.Array
	refs   []vec.Ref
	bytes  int64
}

// smallChunk is the size in bytes below which a chunk of firstValues is joined with the next.
const smallChunk = 16 << 10

// Add inserts the rows of cols, with the same results as Table.Insert. The number of rows is len(ids).
func (s *Set) Add(cols []arrow.Array, ids []uint32) []int32 { return s.AddSelected(cols, nil, ids) }

// AddSelected is Add for the rows that Keys.SetSelected describes. Only columns of strings may be selected.
func (s *Set) AddSelected(cols []arrow.Array, rows [][]int32, ids []uint32) []int32 {
	s.keys.SetSelected(cols, rows, len(ids))
	return s.insert(cols, ids)
}

// AddHashed is Add for rows of which the upper halves of the hashes are known. Hashes then has only these.
func (s *Set) AddHashed(cols []arrow.Array, upper, ids []uint32) []int32 {
	k := &s.keys
	k.Set(cols, len(ids))
	k.hashes, k.hashed = vec.Sized(k.hashes, len(ids)), true
	for i, half := range upper {
		k.hashes[i] = uint64(half) << 32
	}
	return s.insert(cols, ids)
}

func (s *Set) insert(cols []arrow.Array, ids []uint32) []int32 {
	fresh := s.table.Insert(&s.keys, ids)
	if len(fresh) == 0 {
		return fresh
	}
	if s.first == nil {
		s.first = make([]firstValues, len(cols))
	}
	for c, col := range cols {
		if !isExact(col.DataType()) {
			s.first[c].add(vec.Take(memory.NewGoAllocator(), col, fresh))
		}
	}
	return fresh
}

// isExact reports whether a value of type t can be restored exactly from the key that a table stores.
func isExact(t arrow.DataType) bool {
	_, nested := t.(arrow.NestedType)
	return !nested && !arrow.IsFloating(t.ID()) && !datatype.CarriesZone(t)
}

func (f *firstValues) add(a arrow.Array) {
	f.bytes += vec.ArraySize(a)
	from := 0
	if last := len(f.chunks) - 1; last >= 0 && vec.ArraySize(f.chunks[last]) < smallChunk {
		from = f.chunks[last].Len()
		a, f.chunks = vec.Concat(memory.NewGoAllocator(), []arrow.Array{f.chunks[last], a}), f.chunks[:last]
	}
	for i := from; i < a.Len(); i++ {
		f.refs = append(f.refs, vec.Ref{Batch: int32(len(f.chunks)), Row: int32(i)})
	}
	f.chunks = append(f.chunks, a)
}

// Hashes has an entry for each row of the last call of Add, which is its hash if the row was new.
// The columns passed to that call must not have been released.
func (s *Set) Hashes() []uint64 { return s.keys.freshHashes(s.table.fresh) }

// IsDense reports whether the rows so far are integers that are found without hashing.
func (s *Set) IsDense() bool { return len(s.table.dense.numbers) > 0 }

// AlwaysHash is Table.AlwaysHash.
func (s *Set) AlwaysHash(always bool) { s.table.AlwaysHash(always) }

// Len returns the number of distinct rows.
func (s *Set) Len() int { return s.table.count }

// Reset removes all rows and keeps most of the memory. The next rows may have other types.
func (s *Set) Reset() {
	s.table.Reset()
	s.first = nil
}

// Size returns the memory used by the set, in bytes.
func (s *Set) Size() int64 {
	n := s.table.Size()
	for _, f := range s.first {
		n += f.bytes + 8*int64(cap(f.refs))
	}
	return n
}

// Columns returns the rows with the given numbers. The caller releases the columns.
func (s *Set) Columns(mem memory.Allocator, types []arrow.DataType, numbers []uint32) []arrow.Array {
	out := make([]arrow.Array, len(types))
	for c, t := range types {
		out[c] = s.Column(mem, c, t, numbers)
	}
	return out
}

// Column is like Columns, but returns only column c, which has type t.
func (s *Set) Column(mem memory.Allocator, c int, t arrow.DataType, numbers []uint32) arrow.Array {
	n := len(numbers)
	switch {
	case t.ID() == arrow.NULL:
		return array.NewNull(n)
	case n == 0:
		return vec.Interleave(mem, t, nil, nil)
	case !isExact(t):
		refs := make([]vec.Ref, n)
		gather(refs, s.first[c].refs, numbers)
		return vec.Interleave(mem, t, s.first[c].chunks, refs)
	}
	col := &s.table.columns[c]
	s.gatherNulls(col, numbers)
	switch {
	case col.width == stringWidth:
		return s.strings(mem, t, col, numbers)
	case t.ID() == arrow.BOOL:
		return vec.FixedColumn(mem, t, n, (n+7)/8, s.null, func(bits []byte) {
			clear(bits)
			for i, number := range numbers {
				bits[i>>3] |= col.data[number] << (i & 7)
			}
		})
	}
	return vec.FixedColumn(mem, t, n, n*col.width, s.null, func(values []byte) { gatherBytes(values, col.data, col.width, numbers) })
}

// Nulls returns a column of zeros that has the NULLs of Column for a column c of strings.
func (s *Set) Nulls(mem memory.Allocator, c int, numbers []uint32) arrow.Array {
	s.gatherNulls(&s.table.columns[c], numbers)
	return vec.FixedColumn(mem, arrow.PrimitiveTypes.Int8, len(numbers), len(numbers), s.null, func(b []byte) { clear(b) })
}

// gatherNulls sets s.null for the rows with the given numbers.
func (s *Set) gatherNulls(col *column, numbers []uint32) {
	if s.null = s.null[:0]; len(col.null) > 0 {
		s.null = vec.Sized(s.null, len(numbers))
		gather(s.null, as[int8](col.null), numbers)
	}
}

func (s *Set) strings(mem memory.Allocator, t arrow.DataType, col *column, numbers []uint32) arrow.Array {
	s.pairs = vec.Sized(s.pairs, len(numbers))
	gather(s.pairs, as[pair](col.data), numbers)
	size := 0
	for _, p := range s.pairs {
		size += p.length()
	}
	return vec.StringColumn(mem, t, len(numbers), size, s.null, func(offsets []int32, data []byte) {
		at := 0
		for i, p := range s.pairs {
			offsets[i] = int32(at)
			switch {
			case p.b >= longString:
				copy(data[at:], s.table.long.at(p))
			case at+pairBytes <= len(data): // the next string overwrites the excess
				p.put((*[pairBytes]byte)(data[at:]))
			default:
				var b [pairBytes]byte
				p.put(&b)
				copy(data[at:], b[:])
			}
			at += p.length()
		}
		offsets[len(numbers)] = int32(at)
	})
}

func (p pair) put(b *[pairBytes]byte) {
	binary.LittleEndian.PutUint64(b[:], p.a)
	binary.LittleEndian.PutUint64(b[8:], p.b)
}
