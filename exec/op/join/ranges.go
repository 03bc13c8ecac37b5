package join

import (
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/vec"
)

// rangeIndex finds the rows of a key whose values are within bounds. The rows of each key are sorted by one value, so bounds on that value are found by
// binary search. A bound on a second value, such as the end of an interval, is found by a search in a tree of maximums. Both take logarithmic time for
// each row that they find, however the intervals overlap.
type rangeIndex struct {
	sorted []int64 // the first value, by position in the order of the key index
	first  scale
	// The second value, negated if its bound is an upper one; tree is empty if there is none.
	tree   maxTree
	reach  []int64 // the largest second value of the key up to each position
	second scale
}

// splitBounds returns the bounds on the value to sort by, and a bound on another value, or nil if there is none. It prefers a value with bounds at both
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
	var radix vec.Radix[int32]
	entries := make([]vec.Keyed[int32], 0, x.longest)
	for k := range len(x.starts) - 1 {
		from, to := x.starts[k], x.starts[k+1]
		entries = entries[:0]
		for _, row := range x.order[from:to] {
			entries = append(entries, vec.Keyed[int32]{Word: uint64(values[row]) ^ 1<<63, Of: row})
		}
		radix.Sort(entries, len(entries))
		for i, e := range entries {
			r.sorted[int(from)+i], x.order[int(from)+i] = int64(e.Word^1<<63), e.Of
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
	r.tree = newMaxTree(slices.Clone(r.reach))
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

// limits returns, for each value of a (the left side of b), the smallest or largest number that the bound allows. It reuses the memory of to.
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
	var b bisection
	for some := range slices.Chunk(spans, lanes) {
		for i, s := range some {
			switch limit := limits[s.row]; {
			case lower:
				b.set(i, s.from, s.to, limit)
			case limit < math.MaxInt64:
				b.set(i, s.from, s.to, limit+1)
			default:
				b.set(i, s.to, s.to, 0)
			}
		}
		for i, at := range b.run(r.sorted, len(some)) {
			if lower {
				some[i].from = at
			} else {
				some[i].to = at
			}
		}
	}
}

// skipShort moves the start of spans past the positions before which no second value reaches the floor of their row. Intervals that do not
// overlap leave one position at most, so it looks at the last few positions first.
func (r *rangeIndex) skipShort(spans []span, floors []int64) {
	const few = 4
	var b bisection
	for some := range slices.Chunk(spans, lanes) {
		for i, s := range some {
			if s.to-s.from > few && r.reach[s.to-few] < floors[s.row] {
				s.from = s.to - few + 1
			}
			b.set(i, s.from, s.to, floors[s.row])
		}
		for i, at := range b.run(r.reach, len(some)) {
			some[i].from = at
		}
	}
}

// lanes is the number of binary searches that run together. While one waits for memory, the others continue.
const lanes = 32

// bisection holds several binary searches over ascending ranges of the same slice.
type bisection struct {
	at, size [lanes]int32
	least    [lanes]int64
}

// set makes search i look for the first position in [from, to) whose value is at least least.
func (b *bisection) set(i int, from, to int32, least int64) {
	b.at[i], b.size[i], b.least[i] = from, to-from, least
}

// run returns the position that each of the first n searches finds, or the end of its range. No branch depends on the values.
func (b *bisection) run(values []int64, n int) []int32 {
	at, sizes, least := b.at[:n], b.size[:n], b.least[:n]
	last := int32(len(values) - 1) // an empty stretch can begin after it
	for range bits.Len32(uint32(slices.Max(sizes))) {
		for i, size := range sizes {
			half := size >> 1
			below := int32(lessThan(values[min(at[i]+half, last)], least[i]))
			at[i], sizes[i] = at[i]+(size-half)&-below, half
		}
	}
	return at
}

func lessThan(a, b int64) int {
	if a < b {
		return 1
	}
	return 0
}

// size returns the memory of the index in bytes.
func (r *rangeIndex) size() int64 {
	return 8*int64(len(r.sorted)+len(r.reach)+len(r.tree.values)+len(r.tree.nodes)) + r.first.size() + r.second.size()
}

func (r *rangeIndex) release() {
	r.first.release()
	r.second.release()
}

// maxTree finds values that reach a floor.
type maxTree struct {
	values []int64
	// nodes is a complete binary tree whose second half holds the maximum of each block of blockValues values. Node i holds the larger of nodes 2i and
	// 2i+1.
	nodes []int64
}

// blockValues is the number of values in a block. A block is about one CPU cache line, and scanning it is faster than searching a tree.
const blockValues = 8

func newMaxTree(values []int64) maxTree {
	leaves := 1 << bits.Len(uint(len(values)/blockValues))
	nodes := make([]int64, 2*leaves)
	for from := 0; from < len(values); from += blockValues {
		nodes[leaves+from/blockValues] = slices.Max(values[from:min(from+blockValues, len(values))])
	}
	for i := leaves - 1; i > 0; i-- {
		nodes[i] = max(nodes[2*i], nodes[2*i+1])
	}
	return maxTree{values, nodes}
}

// next returns the first position in [p, to) whose value is at least floor. If there is none, the result is ≥ to.
func (t *maxTree) next(p, to int32, floor int64) int32 {
	for p < to && t.values[p] < floor {
		if p++; p%blockValues == 0 && p < to {
			p = blockValues * t.nextBlock(p/blockValues, (to-1)/blockValues+1, floor)
		}
	}
	return p
}

// nextBlock is next for the numbers of blocks.
func (t *maxTree) nextBlock(block, to int32, floor int64) int32 {
	leaves := len(t.nodes) / 2
	i := leaves + int(block)
	for height := 0; t.nodes[i] < floor; {
		if i++; i<<height >= leaves+int(to) {
			return to
		}
		up := bits.TrailingZeros(uint(i))
		i, height = i>>up, height+up
	}
	for i < leaves {
		i = 2*i + lessThan(t.nodes[2*i], floor)
	}
	return int32(min(i-leaves, int(to)))
}
