package join

import (
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// scale maps values to int64 numbers for range searches. The mapping preserves how a value compares with the values of the join's right input. Numbers
// and times are converted directly. Other types are ranked: the right input's value of rank i maps to 2i+1, and a value between two such values maps to
// the even number between them.
type scale struct {
	values arrow.Array // of the right side; nil: values are not ranked
	ranked []int32     // a row of each distinct value, in ascending order
	// wide has the distinct values of 128 bits that do not fit, in ascending order. Only they are ranked, so that a few
	// networks of IPv6 do not slow down those of IPv4.
	wide []decimal128.Num
}

// newScale returns the scale for the given values of the right input, which must not contain NULLs.
func newScale(values arrow.Array) scale {
	switch a := values.(type) {
	case *array.Int8, *array.Int16, *array.Int32, *array.Int64, *array.Date32, *array.Float32, *array.Float64:
		return scale{}
	case *array.Decimal128:
		var wide []decimal128.Num
		for _, v := range a.Values() {
			if isWide(v) {
				wide = append(wide, v)
			}
		}
		slices.SortFunc(wide, decimal128.Num.Cmp)
		return scale{wide: slices.Compact(wide)}
	}
	rows, compare := sequence(values.Len()), comparer(values, values)
	slices.SortFunc(rows, compare)
	values.Retain()
	return scale{values: values, ranked: slices.CompactFunc(rows, func(i, j int32) bool { return compare(i, j) == 0 })}
}

// comparer returns a function that compares a row of a with one of b.
func comparer(a, b arrow.Array) func(i, j int32) int {
	if x, ok := a.(*array.String); ok {
		y := b.(*array.String)
		return func(i, j int32) int { return strings.Compare(x.Value(int(i)), y.Value(int(j))) }
	}
	return func(i, j int32) int { return vec.Compare(a, int(i), b, int(j)) }
}

// numbers maps each value of the Arrow array a to its number on the scale. The result for a NULL is undefined. It reuses the memory of its second
// argument.
func (s scale) numbers(a arrow.Array, to []int64) []int64 {
	to = vec.Sized(to, a.Len())
	if s.values != nil {
		compare := comparer(s.values, a)
		for i := range to {
			rank, found := sort.Find(len(s.ranked), func(k int) int { return -compare(s.ranked[k], int32(i)) })
			if to[i] = 2 * int64(rank); found {
				to[i]++
			}
		}
		return to
	}
	switch a := a.(type) {
	case *array.Int8:
		widen(to, a.Int8Values())
	case *array.Int16:
		widen(to, a.Int16Values())
	case *array.Int32:
		widen(to, a.Int32Values())
	case *array.Int64:
		copy(to, a.Int64Values())
	case *array.Date32:
		widen(to, a.Date32Values())
	case *array.Float32:
		orderFloats(to, a.Float32Values())
	case *array.Float64:
		orderFloats(to, a.Float64Values())
	case *array.Decimal128:
		for i, v := range a.Values() {
			if to[i] = int64(v.LowBits()); isWide(v) {
				to[i] = s.wideNumber(v)
			}
		}
	}
	return to
}

func widen[T ~int8 | ~int16 | ~int32](to []int64, values []T) {
	for i, v := range values {
		to[i] = int64(v)
	}
}

// orderFloats maps floating-point values to integers with the same ordering. NaN is ordered after all other values, and 0 and -0 map to the same
// integer.
func orderFloats[T float32 | float64](to []int64, values []T) {
	for i, v := range values {
		switch n := int64(math.Float64bits(math.Abs(float64(v)))); {
		case v != v:
			to[i] = math.MaxInt64 - 1
		case v < 0:
			to[i] = -n
		default:
			to[i] = n
		}
	}
}

// leastWide is the magnitude from which values of 128 bits are ranked. The numbers beyond it have room for the ranks.
const leastWide = math.MaxInt64 - 1<<33

func isWide(v decimal128.Num) bool {
	low := int64(v.LowBits())
	return v.HighBits() != low>>63 || low >= leastWide || low <= -leastWide
}

// wideNumber returns the number of a value for which isWide holds.
func (s scale) wideNumber(v decimal128.Num) int64 {
	rank, found := slices.BinarySearchFunc(s.wide, v, decimal128.Num.Cmp)
	n := 2 * int64(rank)
	if found {
		n++
	}
	if v.Sign() < 0 {
		return math.MinInt64 + n
	}
	return leastWide + n
}

func (s scale) size() int64 {
	if s.values == nil {
		return 16 * int64(cap(s.wide))
	}
	return vec.ArraySize(s.values) + 4*int64(cap(s.ranked))
}

func (s scale) release() {
	if s.values != nil {
		s.values.Release()
	}
}

// sequence returns 0, 1, … n-1.
func sequence(n int) []int32 {
	rows := make([]int32, n)
	for i := range rows {
		rows[i] = int32(i)
	}
	return rows
}
