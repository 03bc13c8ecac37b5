package funcs

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// sketches are the aggregates over hashes or counts of distinct values.
var sketches = []Aggregate{
	{
		Name: "approx_distinct", Aliases: []string{"approx_count_distinct", "ndv"}, Uses: Grouped.Each, IgnoresDistinct: true,
		Doc: "approx_distinct(x, …): the approximate number of distinct values of x, using HyperLogLog (standard error 0.8%)",
		Bind: func(args []Arg) (AggBound, error) {
			if err := wantArgs("approx_distinct", args, 1, -1); err != nil {
				return AggBound{}, err
			}
			return AggBound{Type: datatype.BigInt, Partial: datatype.Binary, New: func(*Ctx) State { return &distinctState{} }}, nil
		},
		Traits: AggTraits{IgnoresOrder: true},
	},
	{
		Name: "checksum", KeepsNulls: 1,
		Doc: "checksum(x): a checksum of all values of x, including NULLs, that does not depend on the order of the rows",
		Bind: func(args []Arg) (AggBound, error) {
			if err := wantArgs("checksum", args, 1, -1); err != nil {
				return AggBound{}, err
			}
			return AggBound{Type: datatype.BigInt, Partial: datatype.BigInt, New: func(*Ctx) State { return &checksumState{} }}, nil
		},
	},
	{
		Name: "histogram", Uses: Grouped.first, UsesOrder: true,
		Doc: "histogram(x): a map from each distinct value of x to the number of times it occurs",
		Bind: func(args []Arg) (AggBound, error) {
			if err := wantArgs("histogram", args, 1, 1); err != nil {
				return AggBound{}, err
			}
			t := arrow.MapOf(args[0].Type, datatype.BigInt)
			return AggBound{Type: t, Partial: t, New: func(*Ctx) State { return &histogramMap{newFrequency(args[0].Type, 0), t} }}, nil
		},
	},
	{
		Name: "approx_top_k", Uses: Grouped.first,
		Doc:  "approx_top_k(x, k): the k most frequent values of x with their counts. The result is exact as long as each task can track all of its distinct values",
		Bind: bindTopK,
	},
}

// columnsOfArgs returns each argument as an array of n rows, expanding constants. The arrays do not need to be released.
func columnsOfArgs(args []Vec, n int) []arrow.Array {
	cols := make([]arrow.Array, len(args))
	for c, a := range args {
		if cols[c] = a.Array; a.Const {
			cols[c] = vec.Take(heap, a.Array, make([]int32, n))
		}
	}
	return cols
}

// checksumState is the state of the checksum aggregate, which sums the hashes of a group's values.
type checksumState struct {
	sum  []int64
	seen []bool
	buf  vec.KeyBuffer
}

func (s *checksumState) Grow(n int) { s.sum, s.seen = grow(s.sum, n), grow(s.seen, n) }

func (s *checksumState) Update(groups []uint32, args []Vec) error {
	vec.AppendKeyBytes(columnsOfArgs(args, len(groups)), len(groups), &s.buf)
	for i, g := range groups {
		s.sum[g] += int64(xxh3.Hash(s.buf.Key(i)))
		s.seen[g] = true
	}
	return nil
}

func (s *checksumState) Merge(groups []uint32, partial arrow.Array) error {
	in := fixedOf[int64](Vec{Array: partial})
	for i, g := range groups {
		if !in.nulls.at(i) {
			s.sum[g] += in.at(i)
			s.seen[g] = true
		}
	}
	return nil
}

func (s *checksumState) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *checksumState) Final(mem memory.Allocator) (arrow.Array, error) {
	return fixedArray(mem, datatype.BigInt, s.sum, s.seen), nil
}

func (s *checksumState) Size() int64 { return sizeOf(s.sum) + sizeOf(s.seen) }

// frequency counts how often each value occurs in each group.
type frequency struct {
	valuesByGroup
	n     []int64     // count of each value
	seen  groupValues // numbers the values as n does
	limit int         // prune beyond so many values; 0: never
	keep  int         // values that a group keeps when pruned
}

func newFrequency(t arrow.DataType, keep int) frequency {
	f := frequency{keep: keep}
	f.t = t
	if keep > 0 {
		f.limit = pruneAt
	}
	return f
}

// pruneAt is the number of distinct values that approx_top_k holds before it drops rare ones.
const pruneAt = 1 << 18

func (s *frequency) Update(groups []uint32, args []Vec) error {
	return s.count(groups, args[0], nil)
}

// count adds the non-NULL values of v to the counts of their groups. Row i counts times[i] times, or once if times is nil.
func (s *frequency) count(groups []uint32, v Vec, times []int64) error {
	if nulls := nullsOf(v); nulls.bits != nil {
		var rows []int32
		for i := range groups {
			if !nulls.at(i) {
				rows = append(rows, int32(i))
			}
		}
		if len(rows) == 0 {
			return nil
		}
		if groups, v = vec.Pick(groups, rows), (Vec{Array: vec.Take(heap, v.Array, rows)}); times != nil {
			times = vec.Pick(times, rows)
		}
	}
	fresh := s.seen.add(groups, v)
	s.n, s.of = grow(s.n, len(s.n)+len(fresh)), append(s.of, vec.Pick(groups, fresh)...)
	s.add(v, fresh)
	for i, at := range s.seen.numbers {
		if times != nil {
			s.n[at] += times[i]
		} else {
			s.n[at]++
		}
	}
	if s.limit > 0 && len(s.n) > s.limit {
		s.prune()
	}
	return nil
}

// prune drops all but the most frequent values of each group. It is called again when the number of values has doubled.
func (s *frequency) prune() {
	idx, ends := s.top(s.keep)
	groups, n := make([]uint32, 0, len(idx)), make([]int64, 0, len(idx))
	from := int32(0)
	for g, end := range ends {
		for _, i := range idx[from:end] {
			groups, n = append(groups, uint32(g)), append(n, s.n[i])
		}
		from = end
	}
	values := vec.Take(heap, s.array(), idx)
	fresh := newFrequency(s.t, s.keep)
	fresh.groups, fresh.limit = s.groups, max(pruneAt, 2*len(idx))
	*s = fresh
	_ = s.count(groups, Vec{Array: values}, n) // cannot fail, nor prune again
}

// top returns the indexes of the k most frequent values of each group, or of all values if k is 0. ends holds the position in idx at which each group
// ends. Within a group, the most frequent values come first, and ties are ordered by value.
func (s *frequency) top(k int) (idx, ends []int32) {
	all, last := s.order()
	values := s.array()
	from := int32(0)
	for _, end := range last {
		part := all[from:end]
		slices.SortFunc(part, func(a, b int32) int {
			return cmp.Or(cmp.Compare(s.n[b], s.n[a]), vec.Compare(values, int(a), values, int(b)))
		})
		if k > 0 && len(part) > k {
			part = part[:k]
		}
		idx = append(idx, part...)
		ends = append(ends, int32(len(idx)))
		from = end
	}
	return idx, ends
}

// pairs returns the values at idx and their counts as a list or map of type t.
func (s *frequency) pairs(mem memory.Allocator, t arrow.DataType, idx, ends []int32) arrow.Array {
	n := make([]int64, len(idx))
	for k, i := range idx {
		n[k] = s.n[i]
	}
	elem := t.(arrow.ListLikeType).Elem()
	entries := structArray(elem, len(idx), vec.Take(mem, s.array(), idx), fixedArray(mem, datatype.BigInt, n, nil))
	return listArray(mem, t, ends, filled(ends), entries)
}

func (s *frequency) Merge(groups []uint32, partial arrow.Array) error {
	of, entries := spread(groups, partial)
	defer entries.Release()
	f := fieldsOf(entries.Array)
	return s.count(of, f[0], f[1].Array.(*array.Int64).Int64Values())
}

func (s *frequency) Size() int64 { return s.valuesByGroup.Size() + sizeOf(s.n) + s.seen.table.Size() }

// histogramMap is the state of histogram(x).
type histogramMap struct {
	frequency
	typ arrow.DataType
}

func (s *histogramMap) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *histogramMap) Final(mem memory.Allocator) (arrow.Array, error) {
	idx, ends := s.order()
	return s.pairs(mem, s.typ, idx, ends), nil
}

func bindTopK(args []Arg) (AggBound, error) {
	const name = "approx_top_k"
	if err := wantArgs(name, args, 2, 2); err != nil {
		return AggBound{}, err
	}
	k, err := constInt(name, args, 1)
	if err != nil {
		return AggBound{}, err
	}
	if k < 1 || k > 10_000 {
		return AggBound{}, diag.Errorf(diag.BadValue, "%s takes k from 1 to 10000, not %d", name, k)
	}
	t := datatype.Array(datatype.Struct(arrow.Field{Name: "item", Type: args[0].Type}, arrow.Field{Name: "count", Type: datatype.BigInt}))
	return AggBound{Type: t, Partial: t, New: func(*Ctx) State {
		return &topKState{newFrequency(args[0].Type, max(1000, 20*int(k))), int(k), t}
	}}, nil
}

// topKState is the state of approx_top_k.
type topKState struct {
	frequency
	k   int
	typ arrow.DataType
}

func (s *topKState) Partial(mem memory.Allocator) (arrow.Array, error) {
	idx, ends := s.order()
	return s.pairs(mem, s.typ, idx, ends), nil
}

func (s *topKState) Final(mem memory.Allocator) (arrow.Array, error) {
	idx, ends := s.top(s.k)
	return s.pairs(mem, s.typ, idx, ends), nil
}
