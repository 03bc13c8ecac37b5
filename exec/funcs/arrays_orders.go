package funcs

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// arrayOrders lists the Trino functions that select, count and order array elements.
var arrayOrders = []Scalar{
	{Name: "combinations", Doc: "combinations(a, n): all combinations of n (at most 5) elements of a, in their original order; size(combinations(array(1, 2, 3), 2)) is 3", Bind: bindCombinations},
	{Name: "contains_sequence", Uses: Equated.Each, Doc: "contains_sequence(a, b): whether a contains all elements of b consecutively and in the same order; contains_sequence(array(1, 2, 3), array(2, 3)) is true", Bind: bindContainsSequence},
	{Name: "array_histogram", Uses: Equated.Each, Doc: "array_histogram(a): a map from each distinct element to the number of times it occurs; array_histogram(array('x', 'x'))['x'] is 2", Bind: bindArrayHistogram},
	{Name: "map_zip_with", Doc: "map_zip_with(m, n, (k, x, y) -> e): merges two maps by computing e for each key of m or n. A missing value is passed as NULL; map_zip_with(map('a', 1), map('a', 2), (k, x, y) -> x + y)['a'] is 3",
		Params: mapZipParams, Bind: bindMapZipWith},
}

// maxCombinations is the maximum number of combinations generated from one array, as in Trino.
const maxCombinations = 100_000

func bindCombinations(args []Arg) (Bound, error) {
	const name = "combinations"
	if err := wantArgs(name, args, 2, 2); err != nil {
		return Bound{}, err
	}
	if _, err := elementType(name, args, 0); err != nil {
		return Bound{}, err
	}
	if whole.cast(args[1].Type) == nil {
		return Bound{}, badArg(name, 1, whole.what, args[1].Type)
	}
	return arraysOfParts(args[0].Type, []arrow.DataType{nil, datatype.BigInt}, func(size, n int, add func(places []int)) error {
		if n < 0 || n > 5 {
			return diag.Errorf(diag.BadValue, "combinations takes 0 to 5 elements at a time, not %d", n)
		}
		if n > size {
			return nil
		}
		// The first index advances fastest: 01, 02, 12, 03, 13, 23, … The last entry of places is a sentinel.
		places := make([]int, n+1)
		for i := range places {
			places[i] = i
		}
		places[n] = size
		for made := 1; ; made++ {
			if made > maxCombinations {
				return diag.Errorf(diag.Limit, "combinations would produce more than %d arrays", maxCombinations)
			}
			add(places[:n])
			up := 0
			for up < n && places[up]+1 == places[up+1] {
				places[up] = up
				up++
			}
			if up == n {
				return nil
			}
			places[up]++
		}
	}), nil
}

// bindArrayNgrams binds Athena's ngrams(a, n), which returns all runs of n consecutive elements of a, or the whole array if it has at most n elements.
func bindArrayNgrams(args []Arg) (Bound, error) {
	const name = "ngrams"
	if err := wantArgs(name, args, 2, 2); err != nil {
		return Bound{}, err
	}
	if _, err := elementType(name, args, 0); err != nil {
		return Bound{}, err
	}
	if whole.cast(args[1].Type) == nil {
		return Bound{}, badArg(name, 1, whole.what, args[1].Type)
	}
	return arraysOfParts(args[0].Type, []arrow.DataType{nil, datatype.BigInt}, func(size, n int, add func(places []int)) error {
		if n < 1 {
			return diag.Errorf(diag.BadValue, "the n-gram size of ngrams must be at least 1, not %d", n)
		}
		all := make([]int, size)
		for i := range all {
			all[i] = i
		}
		for from := 0; from == 0 || from+n <= size; from++ {
			add(all[from:min(from+n, size)])
		}
		return nil
	}), nil
}

// arraysOfParts binds a function that takes an array and a number and returns an array of subarrays. The callback must call add once per subarray with
// the positions of its elements in the input array.
func arraysOfParts(inner arrow.DataType, casts []arrow.DataType, each func(size, n int, add func(places []int)) error) Bound {
	t := datatype.Array(inner)
	return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		count, strict := fixedOf[int64](args[1]), strictValidity(c.Mem, n, args...)
		defer strict.release()
		var take, innerEnds []int32
		counted := 0
		ends, valid := make([]int32, n), make([]bool, n)
		for i := range n {
			c.everyFewRows(i)
			if valid[i] = !strict.null(i); valid[i] {
				from, to := offset(args[0].At(i))
				if err := each(to-from, int(count.at(i)), func(places []int) {
					for _, p := range places {
						take = append(take, int32(from+p))
					}
					innerEnds = append(innerEnds, int32(len(take)))
				}); err != nil {
					return nil, err
				}
				counted = c.scratch(counted, cap(take)+cap(innerEnds), 4)
			}
			ends[i] = int32(len(innerEnds))
		}
		parts := listArray(c.Mem, inner, innerEnds, allValid(len(innerEnds)), vec.Take(c.Mem, values, take))
		return listArray(c.Mem, t, ends, valid, parts), nil
	}}
}

func bindContainsSequence(args []Arg) (Bound, error) {
	const name = "contains_sequence"
	if err := wantArgs(name, args, 2, 2); err != nil {
		return Bound{}, err
	}
	a, err := elementType(name, args, 0)
	if err != nil {
		return Bound{}, err
	}
	b, err := elementType(name, args, 1)
	if err != nil {
		return Bound{}, err
	}
	elem, err := commonBranch(a, b)
	if err != nil {
		return Bound{}, badArg(name, 1, "an array of "+datatype.Name(a), args[1].Type)
	}
	return Bound{Casts: castsTo(datatype.Array(elem), 2), Type: datatype.Bool, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x, inX := listOf(args[0].Array)
		y, inY := listOf(args[1].Array)
		return boolRows(c, args, n, func(i int) bool {
			from, to := inX(args[0].At(i))
			first, last := inY(args[1].At(i))
			for ; from+last-first <= to; from++ {
				k := first
				for k < last && sameElement(x, from+k-first, y, k) {
					k++
				}
				if k == last {
					return true
				}
			}
			return false
		})
	}}, nil
}

// sameElement reports whether two elements are equal, or both NULL.
func sameElement(a arrow.Array, i int, b arrow.Array, j int) bool {
	if vec.IsNull(a, i) || vec.IsNull(b, j) {
		return vec.IsNull(a, i) && vec.IsNull(b, j)
	}
	return vec.Equal(a, i, b, j)
}

func bindArrayHistogram(args []Arg) (Bound, error) {
	const name = "array_histogram"
	if err := wantArgs(name, args, 1, 1); err != nil {
		return Bound{}, err
	}
	elem, err := elementType(name, args, 0)
	if err != nil {
		return Bound{}, err
	}
	t := datatype.Map(elem, datatype.BigInt).(*arrow.MapType)
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := explodeLists(args[0], n)
		values, _ := listOf(args[0].Array)
		var keys []int32
		var counts []int64
		ends, from := make([]int32, n), int32(0)
		seen, nulls := newValueSet(values, values), nullsOf(Vec{Array: values})
		for i, end := range x.ends {
			seen.reset()
			first := len(counts)
			for _, e := range x.elem[from:end] {
				if nulls.at(int(e)) {
					continue
				}
				at, isNew := seen.add(int(e))
				if isNew {
					keys, counts = append(keys, e), append(counts, 0)
				}
				counts[first+at]++
			}
			ends[i], from = int32(len(keys)), end
		}
		return mapArray(c.Mem, t, ends, x.valid, vec.Take(c.Mem, values, keys), fixedArray(c.Mem, datatype.BigInt, counts, nil)), nil
	}}, nil
}

func mapZipParams(args []Arg, i, _ int) ([]arrow.DataType, error) {
	if i != 2 {
		return nil, diag.Errorf(diag.Type, "map_zip_with takes two maps and one lambda, map_zip_with(m, n, (k, x, y) -> …)")
	}
	m, ok := args[0].Type.(*arrow.MapType)
	if !ok {
		return nil, badArg("map_zip_with", 0, "a map", args[0].Type)
	}
	other, ok := args[1].Type.(*arrow.MapType)
	if ok {
		if key, err := commonElement(m.KeyType(), other.KeyType()); err == nil {
			return []arrow.DataType{key, m.ItemType(), other.ItemType()}, nil
		}
	}
	return nil, badArg("map_zip_with", 1, "a map with keys of type "+datatype.Name(m.KeyType()), args[1].Type)
}

func bindMapZipWith(args []Arg) (Bound, error) {
	if err := wantLambdas("map_zip_with", args, 2, 1, 1); err != nil {
		return Bound{}, err
	}
	l := args[2].Lambda
	t := datatype.Map(l.Params[0], args[2].Type).(*arrow.MapType)
	casts := []arrow.DataType{datatype.Map(l.Params[0], l.Params[1]), datatype.Map(l.Params[0], l.Params[2])}
	return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		a, b := args[0].Array.(*array.Map), args[1].Array.(*array.Map)
		strict := strictValidity(c.Mem, n, args[:2]...)
		defer strict.release()
		var keys []vec.Ref
		var left, right, rows []int32 // of each pair: the places of the values, -1 for none, and the row
		ends, valid := make([]int32, n), make([]bool, n)
		for i := range n {
			if valid[i] = !strict.null(i); valid[i] {
				from, to := a.ValueOffsets(args[0].At(i))
				first, last := b.ValueOffsets(args[1].At(i))
				for j := from; j < to; j++ {
					keys, left, right, rows = append(keys, vec.Ref{Row: int32(j)}), append(left, int32(j)), append(right, placeOfKey(b.Keys(), first, last, a.Keys(), int(j))), append(rows, int32(i))
				}
				for k := first; k < last; k++ {
					if placeOfKey(a.Keys(), from, to, b.Keys(), int(k)) < 0 {
						keys, left, right, rows = append(keys, vec.Ref{Batch: 1, Row: int32(k)}), append(left, -1), append(right, int32(k)), append(rows, int32(i))
					}
				}
			}
			ends[i] = int32(len(rows))
		}
		all := vec.Interleave(c.Mem, l.Params[0], []arrow.Array{a.Keys(), b.Keys()}, keys)
		all.Retain() // eval releases what it is given, mapArray too
		made, err := l.eval(c, []Vec{{Array: all}, {Array: vec.Take(c.Mem, a.Items(), left)}, {Array: vec.Take(c.Mem, b.Items(), right)}}, args[2:], rows)
		if err != nil {
			all.Release()
			return nil, err
		}
		return mapArray(c.Mem, t, ends, valid, all, made), nil
	}}, nil
}

// placeOfKey returns the position of others[i] within keys[from:to], or -1 if it is not found.
func placeOfKey(keys arrow.Array, from, to int64, others arrow.Array, i int) int32 {
	for j := from; j < to; j++ {
		if vec.Equal(keys, int(j), others, i) {
			return int32(j)
		}
	}
	return -1
}

// sortParams returns the parameter types of the comparator lambda in array_sort(a, (x, y) -> …). It implements Scalar.Params.
func sortParams(args []Arg, i, _ int) ([]arrow.DataType, error) {
	if i != 1 {
		return nil, diag.Errorf(diag.Type, "array_sort takes an array and one lambda, array_sort(a, (x, y) -> …)")
	}
	t, err := elementType("array_sort", args, 0)
	return []arrow.DataType{t, t}, err
}

// bindSortBy binds array_sort(a, (x, y) -> e), where e is below 0 if x comes before y.
func bindSortBy(args []Arg) (Bound, error) {
	if err := wantLambdas("array_sort", args, 1, 1, 1); err != nil {
		return Bound{}, err
	}
	if !datatype.IsInteger(args[1].Type) {
		return Bound{}, diag.Errorf(diag.Type, "array_sort takes a lambda that returns -1, 0 or 1, not %s", datatype.Name(args[1].Type))
	}
	widen, err := CastKernel(args[1].Type, datatype.BigInt)
	l, t := args[1].Lambda, args[0].Type
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := explodeLists(args[0], n)
		values, _ := listOf(args[0].Array)
		m := newRunMerger(x)
		for width := int32(1); m.begin(width); width *= 2 {
			for {
				left, right, rows := m.heads()
				if len(rows) == 0 {
					break
				}
				signs, err := l.eval(c, []Vec{{Array: vec.Take(c.Mem, values, left)}, {Array: vec.Take(c.Mem, values, right)}}, args[1:], rows)
				if err != nil {
					return nil, err
				}
				if signs.NullN() > 0 {
					signs.Release()
					return nil, diag.Errorf(diag.BadValue, "array_sort: the lambda returned NULL instead of -1, 0 or 1").WithHint("handle NULL elements in the lambda: if(x is null, …)")
				}
				wide, err := widen(c, []Vec{{Array: signs}}, len(rows))
				signs.Release()
				if err != nil {
					return nil, err
				}
				m.step(wide.(*array.Int64).Int64Values())
				wide.Release()
			}
		}
		return listArray(c.Mem, t, x.ends, x.valid, vec.Take(c.Mem, values, m.elem)), nil
	}}, err
}

// runMerger performs a merge sort of the arrays of all rows in lockstep. Each step makes one comparison for every pair of sorted runs, because the
// comparator lambda is evaluated for many values at a time.
type runMerger struct {
	x     exploded
	elem  []int32 // the elements in the order so far
	out   []int32
	pairs []runPair
}

// runPair is a pair of adjacent sorted runs that are being merged. The elements in [left, middle) and [right, end) have not been merged yet.
type runPair struct {
	left, middle, right, end int32 // places in elem
	out                      int32 // the next place in runMerger.out
	row                      int32
}

func newRunMerger(x exploded) *runMerger {
	return &runMerger{x: x, elem: slices.Clone(x.elem), out: make([]int32, len(x.elem))}
}

// begin starts a round by pairing runs of the given width. It returns false if no row has more than one run.
func (m *runMerger) begin(width int32) bool {
	m.pairs = m.pairs[:0]
	copy(m.out, m.elem)
	from := int32(0)
	for row, end := range m.x.ends {
		for at := from; at+width < end; at += 2 * width {
			m.pairs = append(m.pairs, runPair{left: at, middle: at + width, right: at + width, end: min(at+2*width, end), out: at, row: int32(row)})
		}
		from = end
	}
	return len(m.pairs) > 0
}

// heads returns the next two elements to compare, and the row, for each pair of runs that is still being merged. If the results are empty, the merge
// round is complete.
func (m *runMerger) heads() (left, right, rows []int32) {
	for _, p := range m.pairs {
		left, right, rows = append(left, m.elem[p.left]), append(right, m.elem[p.right]), append(rows, p.row)
	}
	if len(rows) == 0 {
		m.elem, m.out = m.out, m.elem
	}
	return left, right, rows
}

// step moves the smaller of the two leading elements of each pair of runs to the output. signs[i] is positive if the right run of pair i has the smaller
// element. Pairs that are fully merged are removed.
func (m *runMerger) step(signs []int64) {
	open := m.pairs[:0]
	for i, p := range m.pairs {
		if signs[i] > 0 {
			m.out[p.out] = m.elem[p.right]
			p.right++
		} else {
			m.out[p.out] = m.elem[p.left]
			p.left++
		}
		p.out++
		if p.left < p.middle && p.right < p.end {
			open = append(open, p)
			continue
		}
		copy(m.out[p.out:], m.elem[p.left:p.middle])
		copy(m.out[p.out+p.middle-p.left:], m.elem[p.right:p.end])
	}
	m.pairs = open
}
