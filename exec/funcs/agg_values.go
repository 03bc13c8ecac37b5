package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// This file stores values of any type for aggregates that keep some of their arguments. States are never released, so the values are on the Go heap
// and not in memory of the allocator for results.

var heap memory.Allocator = memory.NewGoAllocator()

// chunkedValues stores values of one type in chunks, in the order in which they were added.
type chunkedValues struct {
	t      arrow.DataType
	chunks []arrow.Array
	len    int
	bytes  int64
}

// add appends the values of v at rows idx.
func (p *chunkedValues) add(v Vec, idx []int32) {
	if len(idx) == 0 {
		return
	}
	if v.Const {
		idx = make([]int32, len(idx))
	}
	p.addArray(vec.Take(heap, v.Array, idx))
}

const (
	mostJoined   = 32 << 10 // bytes of a chunk that is worth joining with the next
	mostReplaced = 16 << 20 // bytes of replaced values that are kept
)

// addArray appends the values of a and takes ownership of it. It merges small chunks so that each is larger than the next. This keeps the number of
// chunks low and copies each value only a few times.
func (p *chunkedValues) addArray(a arrow.Array) {
	p.len += a.Len()
	p.bytes += bytesIn(a.Data())
	p.chunks = append(p.chunks, a)
	for n := len(p.chunks); n > 1 && p.chunks[n-2].Len() <= p.chunks[n-1].Len() && bytesIn(p.chunks[n-2].Data()) < mostJoined; n = len(p.chunks) {
		p.chunks = append(p.chunks[:n-2], vec.Concat(heap, p.chunks[n-2:]))
	}
}

// take returns the values at the indexes idx.
func (p *chunkedValues) take(mem memory.Allocator, idx []int32) arrow.Array {
	if len(p.chunks) < 2 {
		return vec.Take(mem, p.array(), idx)
	}
	places, refs := p.places(), make([]vec.Ref, len(idx))
	for k, i := range idx {
		refs[k] = places[i]
	}
	return vec.Interleave(mem, p.t, p.chunks, refs)
}

// keep retains only the values at the indexes idx, in that order.
func (p *chunkedValues) keep(idx []int32) {
	kept := p.take(heap, idx)
	*p = chunkedValues{t: p.t}
	p.addArray(kept)
}

// places returns the chunk and row of each stored value.
func (p *chunkedValues) places() []vec.Ref {
	out := make([]vec.Ref, 0, p.len)
	for b, c := range p.chunks {
		for i := range c.Len() {
			out = append(out, vec.Ref{Batch: int32(b), Row: int32(i)})
		}
	}
	return out
}

// texts returns a function that returns the bytes of string or binary value i. The bytes point into the chunks of p.
func (p *chunkedValues) texts() func(i int32) []byte {
	if len(p.chunks) == 1 {
		all := bytesOf(Vec{Array: p.chunks[0]})
		return func(i int32) []byte { return all.at(int(i)) }
	}
	chunks, places := make([]byteView, len(p.chunks)), p.places()
	for b, c := range p.chunks {
		chunks[b] = bytesOf(Vec{Array: c})
	}
	return func(i int32) []byte { return chunks[places[i].Batch].at(int(places[i].Row)) }
}

// array returns all values as one array. The caller must not release it.
func (p *chunkedValues) array() arrow.Array {
	switch len(p.chunks) {
	case 0:
		p.chunks = []arrow.Array{vec.Interleave(heap, p.t, nil, nil)}
	case 1:
	default:
		p.chunks = []arrow.Array{vec.Concat(heap, p.chunks)}
	}
	return p.chunks[0]
}

// bytesIn estimates the size in bytes of the values in d.
func bytesIn(d arrow.ArrayData) int64 {
	n := int64(0)
	for _, b := range d.Buffers() {
		if b != nil {
			n += int64(b.Len())
		}
	}
	for _, c := range d.Children() {
		n += bytesIn(c)
	}
	return n
}

// valuesByGroup stores values together with the group of each.
type valuesByGroup struct {
	chunkedValues
	of     []uint32 // the group of each value
	groups int
}

func (s *valuesByGroup) Grow(n int) { s.groups = max(s.groups, n) }

// order returns the indexes of the values, stably sorted by group. ends holds the position in idx at which each group ends.
func (s *valuesByGroup) order() (idx []int32, ends []int32) {
	ends = make([]int32, s.groups+1)
	for _, g := range s.of {
		ends[g+1]++
	}
	for g := range s.groups {
		ends[g+1] += ends[g]
	}
	idx = make([]int32, len(s.of))
	for i, g := range s.of {
		idx[ends[g]] = int32(i)
		ends[g]++
	}
	// Each start has moved to its end. The last entry is not the start of a group.
	return idx, ends[:s.groups]
}

// filled reports for each list whether it is non-empty, given the end offsets of the lists.
func filled(ends []int32) []bool {
	out := make([]bool, len(ends))
	before := int32(0)
	for g, end := range ends {
		out[g] = end > before
		before = end
	}
	return out
}

func (s *valuesByGroup) Size() int64 { return s.bytes + sizeOf(s.of) }

// workspace counts the positions that order and take list.
func (s *valuesByGroup) workspace() int64 { return 4*int64(len(s.of)) + 16*int64(s.len) }

// valuePerGroup stores one value of any type per group.
type valuePerGroup struct {
	t      arrow.DataType
	chunks []arrow.Array
	refs   []vec.Ref // where each group's value is; Batch -1: it has none
	rows   int       // in chunks
	bytes  int64
	live   int64   // of bytes, when replaced values were last dropped
	idx    []int32 // rows of the current batch that were picked
}

func (k *valuePerGroup) grow(n int) {
	had := len(k.refs)
	k.refs = grow(k.refs, n)
	for g := had; g < n; g++ {
		k.refs[g].Batch = -1
	}
}

// has reports whether group g has a value.
func (k *valuePerGroup) has(g uint32) bool { return k.refs[g].Batch >= 0 }

// pick selects row i of the current batch as the value of group g. The caller must then call flush with the same batch.
func (k *valuePerGroup) pick(g uint32, i int) {
	if earlier := k.refs[g]; int(earlier.Batch) == len(k.chunks) { // a row of this batch, which is then not copied
		k.idx[earlier.Row] = int32(i)
		return
	}
	k.refs[g] = vec.Ref{Batch: int32(len(k.chunks)), Row: int32(len(k.idx))}
	k.idx = append(k.idx, int32(i))
}

// flush copies the values that pick has selected from the batch v.
func (k *valuePerGroup) flush(v Vec) {
	if len(k.idx) == 0 {
		return
	}
	if v.Const {
		clear(k.idx)
	}
	k.keep(vec.Take(vec.UninitializedAllocator{}, v.Array, k.idx))
	k.idx = k.idx[:0]
	// Replaced values are dropped once they make up the majority.
	if k.rows > 4096+2*len(k.refs) || k.bytes > mostReplaced+2*k.live {
		all := vec.Interleave(heap, k.t, k.chunks, k.refs)
		for g := range k.refs {
			if k.has(uint32(g)) {
				k.refs[g] = vec.Ref{Batch: 0, Row: int32(g)}
			}
		}
		k.chunks, k.rows, k.bytes = nil, 0, 0
		k.keep(all)
		k.live = k.bytes
	}
}

func (k *valuePerGroup) keep(a arrow.Array) {
	k.chunks = append(k.chunks, a)
	k.rows += a.Len()
	k.bytes += bytesIn(a.Data())
}

// array returns the value of each group, NULL where it has none.
func (k *valuePerGroup) array(mem memory.Allocator) arrow.Array {
	if k.isOneChunk() {
		return datatype.Relabel(k.chunks[0], k.t)
	}
	return vec.Interleave(mem, k.t, k.chunks, k.refs)
}

// isOneChunk reports whether the first chunk has just the values of all groups in their order, as it does if each row
// of one batch is a group.
func (k *valuePerGroup) isOneChunk() bool {
	for g, ref := range k.refs {
		if ref != (vec.Ref{Row: int32(g)}) {
			return false
		}
	}
	return len(k.chunks) == 1 && k.chunks[0].Len() == len(k.refs)
}

func (k *valuePerGroup) size() int64 { return k.bytes + sizeOf(k.refs) + sizeOf(k.idx) }

// groupValues assigns a number to each distinct (group, value) pair.
type groupValues struct {
	table   hashtable.Table
	keys    hashtable.Keys
	numbers []uint32 // of the pairs of the last rows
}

// add assigns a number to the (group, value) pair of each row, treating NULL as a value. It returns the rows that introduced a new pair, in the order of
// the pairs' numbers.
func (p *groupValues) add(groups []uint32, v Vec) []int32 {
	p.keys.Set(append(columnsOfArgs([]Vec{v}, len(groups)), vec.IDColumn(groups)), len(groups))
	p.numbers = vec.Sized(p.numbers, len(groups))
	return p.table.Insert(&p.keys, p.numbers)
}

// fieldsOf returns the fields of an Arrow struct array as a list of Vecs.
func fieldsOf(a arrow.Array) []Vec {
	s := a.(*array.Struct)
	out := make([]Vec, s.NumField())
	for i := range out {
		out[i] = Vec{Array: s.Field(i)}
	}
	return out
}
