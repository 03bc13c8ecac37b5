package answertest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// valueAt returns a value as the models hold it: nil, bool, int64, float64 (also for decimals), string (also for dates)
// or []any. A struct is the list of its fields, and a map is the list of its entries.
func valueAt(column arrow.Array, i int) any {
	if column.DataType().ID() == arrow.NULL || column.IsNull(i) {
		return nil
	}
	list := []any{}
	switch a := column.(type) {
	case *array.Boolean:
		return a.Value(i)
	case *array.Int32:
		return int64(a.Value(i))
	case *array.Int64:
		return a.Value(i)
	case *array.Float32:
		return float64(a.Value(i))
	case *array.Float64:
		return a.Value(i)
	case *array.Decimal128:
		digits, _ := a.Value(i).BigInt().Float64()
		return digits / math.Pow10(int(a.DataType().(*arrow.Decimal128Type).Scale))
	case *array.Struct:
		for f := range a.NumField() {
			list = append(list, valueAt(a.Field(f), i))
		}
		return list
	case array.ListLike:
		for at, end := a.ValueOffsets(i); at < end; at++ {
			list = append(list, valueAt(a.ListValues(), int(at)))
		}
		return list
	}
	return strings.Clone(column.ValueStr(i))
}

func float(v any) float64 {
	if n, ok := v.(int64); ok {
		return float64(n)
	}
	return v.(float64)
}

func is[T any](v any) bool {
	_, ok := v.(T)
	return ok
}

func isNumber(v any) bool { return is[int64](v) || is[float64](v) }
func isNaN(v any) bool    { return is[float64](v) && math.IsNaN(float(v)) }
func notNull(v any) bool  { return v != nil }

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// when returns v if ok, and otherwise NULL.
func when(ok bool, v any) any {
	if ok {
		return v
	}
	return nil
}

// order compares values as sorting and grouping do: NaN follows all numbers, and NULL follows everything.
func order(a, b any) int {
	switch {
	case a == nil || b == nil:
		return bit(a == nil) - bit(b == nil)
	case is[int64](a) && is[int64](b):
		return cmp.Compare(a.(int64), b.(int64))
	case isNumber(a) && isNumber(b):
		return cmp.Or(bit(isNaN(a))-bit(isNaN(b)), cmp.Compare(float(a), float(b)))
	case is[string](a) && is[string](b):
		return cmp.Compare(a.(string), b.(string))
	case is[bool](a) && is[bool](b):
		return bit(a.(bool)) - bit(b.(bool))
	case is[[]any](a) && is[[]any](b):
		return slices.CompareFunc(a.([]any), b.([]any), order)
	}
	return cmp.Compare(fmt.Sprintf("%T", a), fmt.Sprintf("%T", b))
}

func sorted(values []any) []any { return slices.SortedFunc(slices.Values(values), order) }

func contains(values []any, v any) bool {
	return slices.ContainsFunc(values, func(other any) bool { return order(v, other) == 0 })
}

func filter[T any](list []T, keep func(T) bool) (kept []T) {
	for _, x := range list {
		if keep(x) {
			kept = append(kept, x)
		}
	}
	return kept
}

func each[T, U any](list []T, f func(T) U) []U {
	out := make([]U, len(list))
	for i, x := range list {
		out[i] = f(x)
	}
	return out
}

// groupBy returns the groups in the order in which they first occur.
func groupBy[T any](list []T, key func(T) any) (groups [][]T) {
	places := map[string]int{}
	for _, x := range list {
		k := fmt.Sprintf("%#v", key(x))
		if _, ok := places[k]; !ok {
			places[k] = len(groups)
			groups = append(groups, nil)
		}
		groups[places[k]] = append(groups[places[k]], x)
	}
	return groups
}

func itself[T any](x T) any { return x }

func distinct[T any](list []T) []T {
	return each(groupBy(list, itself), func(group []T) T { return group[0] })
}

// Matchers stand for an expected value where several are right.
type (
	oneOf    []any
	anyOrder []any
	between  struct{ low, high float64 }
	property struct {
		text  string
		holds func(got any) bool
	}
)

func (p property) String() string { return p.text }

// tolerance is the relative and the absolute error that a double may have, because the order of additions varies.
const tolerance = 1e-7

func matches(want, got any) bool {
	list, isList := got.([]any)
	switch want := want.(type) {
	case oneOf:
		return slices.ContainsFunc(want, func(v any) bool { return matches(v, got) })
	case between:
		return isNumber(got) && want.low-tolerance <= float(got) && float(got) <= want.high+tolerance
	case property:
		return want.holds(got)
	case anyOrder:
		return isList && slices.EqualFunc(sorted(want), sorted(list), matches)
	case []any:
		return isList && slices.EqualFunc(want, list, matches)
	case float64:
		if isNumber(got) && math.Abs(want-float(got))/max(1, math.Abs(want)) <= tolerance {
			return true
		}
	}
	return order(want, got) == 0
}
