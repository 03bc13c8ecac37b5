package join

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/vec"
)

// rangeIndex finds the rows of a key whose values are within bounds. The rows of each key are sorted by one value, so its bounds are a binary
// search. A bound on a second value, such as the end of an interval, is a search in a tree of maximums. Both take logarithmic time for each row
// that they find, however the intervals overlap.
type rangeIndex struct {
	sorted []int64 // the first value, by position in the order of the key index
	first  scale
	// The second value, negated if its bound is an upper one; tree is nil if there is none.
	tree   maxTree
	reach  []int64 // the largest second value of the key up to each position
	second scale
}

// splitBounds returns the bounds on the value to sort by, and one on another value; nil: there is none. It prefers a value with bounds at both
// ends.
func splitBounds(bounds []bound) (first []bound, second *bound) {
	by := bounds[0].right
	for _, b := range bounds {
		if slices.ContainsFunc(bounds, func(o bound) bool { return o.lower != b.lower && expr.Equal(o.right, b.right) }) {
			by = b.right
			break
		}
	}
	for i, b := range bounds {
		if expr.Equal(b.right, by) {
			first = append(first, b)
		} else if second == nil {
			second = &bounds[i]
		}
	}
	return first, second
}

// newRangeIndex sorts the rows of each key of x by first. second may be nil. Neither has NULLs, and x has a key with several rows.
func newRangeIndex(x *keyIndex, first, second arrow.Array, secondIsLower bool) *rangeIndex {
	r := &rangeIndex{first: newScale(first), sorted: make([]int64, len(x.order))}
	values := r.first.numbers(first, nil)
	type entry struct {
		value int64
		row   int32
	}
	entries := make([]entry, 0, x.longest)
	for k := range len(x.starts) - 1 {
		from, to := x.starts[k], x.starts[k+1]
		entries = entries[:0]
		for _, row := range x.order[from:to] {
			entries = append(entries, entry{values[row], row})
		}
		slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.value, b.value) })
		for i, e := range entries {
			r.sorted[int(from)+i], x.order[int(from)+i] = e.value, e.row
		}
	}
	if second == nil {
		return r
	}
	r.second = newScale(second)
	values = r.second.numbers(second, values)
	r.reach = vec.Pick(values, x.order)
	if !secondIsLower {
		negate(r.reach)
	}
	r.tree = newMaxTree(r.reach)
	for k := range len(x.starts) - 1 {
		for p := x.starts[k] + 1; p < x.starts[k+1]; p++ {
			r.reach[p] = max(r.reach[p], r.reach[p-1])
		}
	}
	return r
}

// negate reverses the order of numbers, without overflow.
func negate(v []int64) {
	for i := range v {
		v[i] = ^v[i]
	}
}

// limits returns the number that each value of a, the left side of b, allows at least or at most. It uses the memory of to.
func limits(s scale, b bound, a arrow.Array, to []int64) []int64 {
	to = s.numbers(a, to)
	for i, v := range to {
		switch {
		case b.strict && b.lower && v < math.MaxInt64:
			to[i]++
		case b.strict && !b.lower && v > math.MinInt64:
			to[i]--
		}
	}
	return to
}

// narrow shortens spans to the positions whose first value is within the limit of their row.
func (r *rangeIndex) narrow(spans []span, lower bool, limits []int64) {
	for i := range spans {
		s := &spans[i]
		values, limit := r.sorted[s.from:s.to], limits[s.row]
		switch {
		case lower:
			s.from += countBelow(values, limit)
		case limit < math.MaxInt64:
			s.to = s.from + countBelow(values, limit+1)
		}
	}
}

// skipShort moves the start of spans past the positions before which no second value reaches the floor of their row. Intervals that do not
// overlap leave one position at most, so it searches from the end.
func (r *rangeIndex) skipShort(spans []span, floors []int64) {
	for i := range spans {
		s := &spans[i]
		floor, step := floors[s.row], int32(1)
		for step <= (s.to-s.from)/2 && r.reach[s.to-step] >= floor {
			step *= 2
		}
		if step <= (s.to-s.from)/2 {
			s.from = s.to - step
		}
		s.from += countBelow(r.reach[s.from:s.to], floor)
	}
}

// countBelow returns how many of the sorted values are less than v. No branch depends on the values.
func countBelow(values []int64, v int64) int32 {
	if len(values) == 0 {
		return 0
	}
	at := 0
	for n := len(values); n > 1; n -= n / 2 {
		at += n / 2 * lessThan(values[at+n/2-1], v)
	}
	return int32(at + lessThan(values[at], v))
}

func lessThan(a, b int64) int {
	if a < b {
		return 1
	}
	return 0
}

// size returns the memory of the index in bytes.
func (r *rangeIndex) size() int64 {
	return 8*int64(len(r.sorted)+len(r.reach)+len(r.tree)) + r.first.size() + r.second.size()
}

func (r *rangeIndex) release() {
	r.first.release()
	r.second.release()
}

// maxTree is a complete binary tree in an array, whose second half has the values. Node i has the larger value of nodes 2i and 2i+1.
type maxTree []int64

func newMaxTree(values []int64) maxTree {
	leaves := 1 << bits.Len(uint(len(values)))
	t := make(maxTree, 2*leaves)
	fill(t[leaves+copy(t[leaves:], values):], math.MaxInt64) // ends each search
	for i := leaves - 1; i > 0; i-- {
		t[i] = max(t[2*i], t[2*i+1])
	}
	return t
}

// next returns the first position from p on whose value is at least floor, or the number of values if there is none.
func (t maxTree) next(p int32, floor int64) int32 {
	leaves := len(t) / 2
	i := leaves + int(p)
	for t[i] < floor {
		i++
		i >>= bits.TrailingZeros(uint(i))
	}
	for i < leaves {
		i = 2*i + lessThan(t[2*i], floor)
	}
	return int32(i - leaves)
}
