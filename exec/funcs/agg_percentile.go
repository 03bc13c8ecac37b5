package funcs

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
)

// exactPercentiles are the exact percentile aggregates. They count every distinct value.
var exactPercentiles = []Aggregate{
	{
		Name: "percentile",
		Doc:  "percentile(x, p | array(p, …)): the exact percentile of integers, interpolated",
		Bind: func(args []Arg) (AggBound, error) {
			if len(args) > 0 && !datatype.IsInteger(args[0].Type) && args[0].Type.ID() != arrow.NULL {
				return AggBound{}, badArg("percentile", 0, "an integer (percentile_cont takes any number)", args[0].Type)
			}
			return bindPercentile("percentile", args, interpolate)
		},
	},
	{
		Name: "percentile_cont",
		Doc:  "percentile_cont(p) WITHIN GROUP (ORDER BY x), percentile_cont(x, p): the exact percentile, interpolated",
		Bind: func(args []Arg) (AggBound, error) { return bindPercentile("percentile_cont", args, interpolate) },
	},
	{
		Name: "percentile_disc",
		Doc:  "percentile_disc(p) WITHIN GROUP (ORDER BY x), percentile_disc(x, p): the smallest x whose cumulative distribution is at least p",
		Bind: func(args []Arg) (AggBound, error) { return bindPercentile("percentile_disc", args, least) },
	},
	{
		Name: "median", Doc: "median(x): percentile_cont(x, 0.5)",
		Bind: func(args []Arg) (AggBound, error) {
			if err := wantArgs("median", args, 1, 1); err != nil {
				return AggBound{}, err
			}
			if err := doubleArg("median", args, 0); err != nil {
				return AggBound{}, err
			}
			return tallyBound(args, []float64{0.5}, false, false, interpolate), nil
		},
	},
}

// descending is the value that selects descending order in the third argument of percentile_cont and percentile_disc. Hive adds that argument for WITHIN
// GROUP (ORDER BY x DESC). A value of 1, or no third argument, means ascending order.
const descending = 0

func bindPercentile(name string, args []Arg, pick pickFunc) (AggBound, error) {
	if err := wantArgs(name, args, 2, 3); err != nil {
		return AggBound{}, err
	}
	if err := doubleArg(name, args, 0); err != nil {
		return AggBound{}, err
	}
	ps, many, err := percentArg(name, args, 1)
	if err != nil {
		return AggBound{}, err
	}
	desc := false
	if len(args) == 3 {
		d, err := constInt(name, args, 2)
		if err != nil {
			return AggBound{}, err
		}
		desc = d == descending
	}
	return tallyBound(args, ps, many, desc, pick), nil
}

func tallyBound(args []Arg, ps []float64, many, desc bool, pick pickFunc) AggBound {
	b := AggBound{Casts: make([]arrow.DataType, len(args)), Type: datatype.Double}
	if many {
		b.Type = datatype.Array(datatype.Double)
	}
	doubles := !datatype.IsInteger(args[0].Type) && !isVoid(args[0].Type)
	if b.Casts[0] = datatype.BigInt; doubles {
		b.Casts[0] = datatype.Double
	}
	ofSorted := func(mem memory.Allocator, groups int, open func(int) int64, at func(int64) float64) arrow.Array {
		var n int64
		ordered := at
		if desc {
			ordered = func(i int64) float64 { return at(n - 1 - i) }
		}
		percentile := func(p float64) float64 { return pick(p, n, ordered) }
		return percentileArray(mem, groups, ps, many, func(g int) func(float64) float64 {
			if n = open(g); n == 0 {
				return nil
			}
			return percentile
		})
	}
	b.Partial, b.Core, b.OfSorted = tallyType, "distinct values and their counts", ofSorted
	b.New = func(*Ctx) State { return &tally{doubles: doubles, limit: compactAt, result: ofSorted} }
	b.Read = func(s State, mem memory.Allocator) (arrow.Array, error) { return s.(*tally).read(mem, ofSorted), nil }
	return b
}

// sortedFunc is the type of AggBound.OfSorted.
type sortedFunc func(mem memory.Allocator, groups int, open func(int) int64, at func(int64) float64) arrow.Array

// pickFunc computes the percentile p (between 0 and 1) of n sorted values. at(i) returns the value at the zero-based index i.
type pickFunc func(p float64, n int64, at func(i int64) float64) float64

// interpolate computes percentile and percentile_cont.
func interpolate(p float64, n int64, at func(i int64) float64) float64 {
	position := p * float64(n-1)
	lo, hi := math.Floor(position), math.Ceil(position)
	a := at(int64(lo))
	if lo == hi {
		return a
	}
	b := at(int64(hi))
	if a == b {
		return a
	}
	return (hi-position)*a + (position-lo)*b
}

// least computes percentile_disc.
func least(p float64, n int64, at func(i int64) float64) float64 {
	return at(int64(math.Ceil(p * float64(n-1))))
}

// tallyType is the type of a tally's partial state: a list of distinct values, each encoded by tally.word, with their counts.
var tallyType = datatype.Array(datatype.Struct(arrow.Field{Name: "v", Type: datatype.BigInt}, arrow.Field{Name: "n", Type: datatype.BigInt}))

// compactAt is the number of rows at which a tally is first compacted.
const compactAt = 1 << 17

// counted records how often a value occurs in a group. A count too large for n is split over several entries.
type counted struct{ group, n uint32 }

// tally counts how often each distinct value occurs in each group. Values are encoded as 64-bit words that sort in the same order. New rows are appended
// unsorted; whenever the number of rows has tripled, they are sorted and duplicates are merged. Memory use therefore depends on the number of distinct
// values.
type tally struct {
	doubles bool // else the values are integers
	rows    []vec.Keyed[counted]
	sorted  int // the number of rows after the last compaction
	limit   int
	groups  int
	result  sortedFunc
}

const signBit = 1 << 63

func (t *tally) Grow(n int) { t.groups = max(t.groups, n) }

func (t *tally) Update(groups []uint32, args []Vec) error {
	in := fixedOf[uint64](args[0])
	t.reserve(len(groups))
	for i, g := range groups {
		if !in.nulls.at(i) {
			t.rows = append(t.rows, vec.Keyed[counted]{Word: t.word(in.at(i)), Of: counted{g, 1}})
		}
	}
	return nil
}

// word converts the raw bits of an integer or double to a uint64 that sorts in the same order as the value. NaN sorts after all numbers.
func (t *tally) word(bits uint64) uint64 {
	switch {
	case !t.doubles:
		return bits ^ signBit
	case math.IsNaN(math.Float64frombits(bits)):
		return math.MaxUint64
	}
	return bits ^ (uint64(int64(bits)>>63) | signBit)
}

// value is the inverse of tally.word: it returns the number that a 64-bit word encodes.
func (t *tally) value(word uint64) float64 {
	if !t.doubles {
		return float64(int64(word ^ signBit))
	}
	return math.Float64frombits(word ^ (uint64(int64(^word)>>63) | signBit))
}

// reserve makes room for n more rows.
func (t *tally) reserve(n int) {
	if len(t.rows) >= t.limit {
		t.compact()
		t.limit = max(compactAt, 3*len(t.rows))
	}
	t.rows = grow(t.rows, len(t.rows)+n)[:len(t.rows)]
}

// compact sorts the rows by group and value, and merges the counts of equal values.
func (t *tally) compact() {
	if t.sorted == len(t.rows) {
		return
	}
	ends := make([]int, t.groups+1)
	for _, r := range t.rows {
		ends[r.Of.group+1]++
	}
	for g := range t.groups {
		ends[g+1] += ends[g]
	}
	grouped := make([]vec.Keyed[counted], len(t.rows))
	for _, r := range t.rows {
		grouped[ends[r.Of.group]] = r
		ends[r.Of.group]++
	}
	var radix vec.Radix[counted]
	from := 0
	for _, to := range ends[:t.groups] {
		radix.Sort(grouped[from:to], to-from)
		from = to
	}
	out := append(t.rows[:0], grouped[0])
	for _, r := range grouped[1:] {
		if last := &out[len(out)-1]; last.Word == r.Word && last.Of.group == r.Of.group && last.Of.n <= math.MaxUint32-r.Of.n {
			last.Of.n += r.Of.n
		} else {
			out = append(out, r)
		}
	}
	t.rows, t.sorted = out, len(out)
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (t *tally) Merge(groups []uint32, partial arrow.Array) error {
	values, offset := listOf(partial)
	words := arrow.GetValues[uint64](values.(*array.Struct).Field(0).Data(), 1)
	n := values.(*array.Struct).Field(1).(*array.Int64).Int64Values()
	for i, g := range groups {
		from, to := offset(i)
		t.reserve(to - from)
		for j := from; j < to; j++ {
			t.rows = append(t.rows, vec.Keyed[counted]{Word: words[j], Of: counted{g, uint32(n[j])}})
		}
	}
	return nil
}

func (t *tally) Partial(mem memory.Allocator) (arrow.Array, error) {
	t.compact()
	words, n, ends := make([]uint64, len(t.rows)), make([]int64, len(t.rows)), make([]int32, t.groups)
	for i, r := range t.rows {
		words[i], n[i] = r.Word, int64(r.Of.n)
		ends[r.Of.group] = int32(i + 1)
	}
	for g := 1; g < len(ends); g++ {
		ends[g] = max(ends[g], ends[g-1])
	}
	pairs := structArray(tallyType.(*arrow.ListType).Elem(), len(words),
		fixedArray(mem, datatype.BigInt, words, nil), fixedArray(mem, datatype.BigInt, n, nil))
	return listArray(mem, tallyType, ends, nil, pairs), nil
}

func (t *tally) Size() int64 { return sizeOf(t.rows) }

func (t *tally) Final(mem memory.Allocator) (arrow.Array, error) { return t.read(mem, t.result), nil }

// read returns the results that f computes from the sorted values of each group.
func (t *tally) read(mem memory.Allocator, f sortedFunc) arrow.Array {
	t.compact()
	var upTo []int64 // the rows of the current group up to and with each of its values
	rows := t.rows   // from the current group on
	return f(mem, t.groups, func(g int) (total int64) {
		rows, upTo = rows[len(upTo):], upTo[:0]
		for i := 0; i < len(rows) && rows[i].Of.group == uint32(g); i++ {
			total += int64(rows[i].Of.n)
			upTo = append(upTo, total)
		}
		return total
	}, func(i int64) float64 {
		k, _ := slices.BinarySearch(upTo, i+1)
		return t.value(rows[k].Word)
	})
}
