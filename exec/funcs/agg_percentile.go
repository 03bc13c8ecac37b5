package funcs

import (
	"cmp"
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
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
		Doc:  "percentile_disc(p) WITHIN GROUP (ORDER BY x), percentile_disc(x, p): the exact percentile, rounded up to one of the values",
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
		Traits: AggTraits{IgnoresOrder: true},
	},
}

// PercentileOfOrder names percentile_disc for values of any type. It takes the value and the percentile, and needs an
// Ordering.
const PercentileOfOrder = "percentile in order"

var percentilesOfOrder = []Aggregate{{Name: PercentileOfOrder, UsesOrder: true, Bind: bindPercentileOfOrder}}

func bindPercentileOfOrder(args []Arg) (AggBound, error) {
	const name = "percentile_disc"
	if err := wantArgs(name, args, 2, 2); err != nil {
		return AggBound{}, err
	}
	return perGroup(name, args, 1, samplePercentile(datatype.Double), func(args []Arg) (AggBound, error) {
		ps, _, err := percentArg(name, args, 1)
		return buffered(args, nil, args[0].Type, func(s *bufferedRows, mem memory.Allocator) (arrow.Array, error) {
			values, picked := s.columns()[0], slices.Repeat([]int32{-1}, s.groups)
			for g, rows := range s.eachGroup {
				rows = slices.DeleteFunc(rows, func(row int32) bool { return values.IsNull(int(row)) })
				if len(rows) > 0 {
					picked[g] = rows[discretePlace(ps[0], int64(len(rows)))]
				}
			}
			return vec.Take(mem, values, picked), nil
		}), cmp.Or(doubleArg(name, args, 1), err)
	})
}

// discretePlace returns the index of the first of n sorted values whose cumulative distribution is at least p.
func discretePlace(p float64, n int64) int64 {
	place := int64(math.Ceil(p*float64(n))) - 1
	if float64(place)/float64(n) >= p { // the product was rounded up, as 0.07 * 100 is
		place--
	}
	return max(place, 0)
}

// samplePercentile returns a sample for perGroup, which is an array if t is.
func samplePercentile(t arrow.DataType) arrow.Array {
	one := fixedArray(heap, datatype.Double, []float64{1}, nil)
	if t.ID() == arrow.LIST {
		return listArray(heap, datatype.Array(datatype.Double), []int32{1}, nil, one)
	}
	return one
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
	return withTally(b, ofSorted)
}

// withTally completes b, whose results ofSorted computes.
func withTally(b AggBound, ofSorted sortedFunc) AggBound {
	doubles := b.Casts[0].ID() == arrow.FLOAT64
	b.Partial, b.Core, b.OfSorted = tallyType, "distinct values and their counts", ofSorted
	b.New = func(c *Ctx) State {
		return &tally{ctx: c, doubles: doubles, sample: map[uint64]struct{}{}, result: ofSorted}
	}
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

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}
