package answertest

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// A model is the definition of one signature of some aggregates.
type model struct {
	names string
	args  string // with the placeholders of world.argument, and arrays in brackets
	read  string // an expression around the call, for a result that cannot be compared directly
	only  string // the one dialect that has it, if not both
	of    func(input) any

	withinGroup bool // the values come from WITHIN GROUP
	noDistinct  bool // the arguments cannot be compared
}

// An input is what an aggregate receives after FILTER, ORDER BY and DISTINCT.
type input struct {
	*world
	name string
	args []expression
	rows [][]any

	ordered    bool // by ORDER BY in the call
	framed     bool // in the order of a window without ties
	descending bool // for percentiles
}

var commonModels = []model{
	{names: "count", args: "*", of: count},
	{names: "count", args: "$any", of: count},
	{names: "sum", args: "$number", of: sum},
	{names: "avg", args: "$number", of: average},
	{names: "min max", args: "$any", of: best},
	{names: "array_agg", args: "$any", of: func(in input) any { return when(len(in.rows) > 0, in.list(at(in.rows, 0))) }},
}

// models covers every aggregate. The inputs have so few distinct values that most approximate aggregates are exact.
var models = slices.Concat(commonModels, statisticalModels, []model{
	{names: "count regr_count", args: "$number, $number", of: count},
	{names: "count_if", args: "$bool", of: func(in input) any {
		return int64(len(filter(in.values(), func(v any) bool { return v == true })))
	}},
	{names: "bool_and every", args: "$bool", of: fold(func(a, b bool) bool { return a && b })},
	{names: "bool_or", args: "$bool", of: fold(func(a, b bool) bool { return a || b })},
	{names: "bitwise_and_agg", args: "$bits", of: fold(func(a, b int64) int64 { return a & b })},
	{names: "bitwise_or_agg", args: "$bits", of: fold(func(a, b int64) int64 { return a | b })},
	{names: "bitwise_xor_agg", args: "$bits", of: fold(func(a, b int64) int64 { return a ^ b })},
	{names: "reduce_agg", only: "athena", args: "$int, 0, (a, b) -> a + b, (a, b) -> a + b", of: sum},
	{names: "any_value arbitrary", args: "$any", of: func(in input) any { return in.first(in.values()) }},
	{names: "min_by max_by arg_min arg_max", args: "$any, $any", of: best},
	{names: "min max", args: "$key, 3", of: bestThree},
	{names: "min_by max_by", args: "$any, $key, 3", of: bestThree},
	{names: "collect_list", args: "$any", of: func(in input) any { return in.list(in.values()) }},
	{names: "collect_set set_agg", args: "$any", of: func(in input) any {
		in.framed = false
		return when(in.name == "collect_set" || len(in.values()) > 0, in.list(distinct(in.values())))
	}},
	{names: "listagg string_agg group_concat", args: "$string, ','", of: joined},
	{names: "group_concat", args: "$string", of: joined},
	{names: "map_agg", args: "$key, $any", of: byKey(input.first)},
	{names: "map_union", args: "map_from_entries([row($word, $any)])", noDistinct: true, of: byKey(input.first)},
	{names: "multimap_agg", args: "$key, $any", of: byKey(input.list)},
	{names: "histogram", args: "$key", of: frequencies},
	{names: "approx_top_k", args: "$key, 20", of: frequencies},
	{names: "approx_most_frequent", args: "20, $key, 100", of: frequencies},
	{names: "histogram_numeric", args: "$finite, 20", of: frequencies},
	{names: "numeric_histogram", args: "20, $finite", of: frequencies},
	{names: "ngrams", only: "hive", args: "[$word], 1, 20", of: wordFrequencies},
	{names: "context_ngrams", args: "['the', $word], ['the', null], 20", of: wordFrequencies},
	{names: "approx_distinct approx_count_distinct ndv", args: "$any", of: func(in input) any {
		return int64(len(distinct(in.values())))
	}},
	{names: "approx_set", args: "$int", read: "cardinality(%s)", of: cardinality},
	{names: "approx_set", args: "$string", read: "cardinality(%s)", of: cardinality},
	{names: "merge", args: "$sketch", read: "cardinality(%s)", noDistinct: true, of: cardinality},
	{names: "bloom_filter", args: "$string, 1000", read: "coalesce(in_bloom_filter('a', %s), false)", of: func(in input) any {
		return contains(in.values(), "a")
	}},
	{names: "checksum", args: "$any", of: checksum},
})

func at(rows [][]any, i int) []any { return each(rows, func(r []any) any { return r[i] }) }

// complete returns the rows without a NULL.
func (in input) complete() [][]any {
	return filter(in.rows, func(r []any) bool { return !slices.Contains(r, nil) })
}

// values returns the first argument of the rows without a NULL.
func (in input) values() []any { return at(in.complete(), 0) }

// list expects an array of the values, in their order if the query defines one.
func (in input) list(values []any) any {
	if in.ordered || in.framed {
		return values
	}
	return anyOrder(values)
}

// first expects the first of the values if the call defines an order, and otherwise any of them.
func (in input) first(values []any) any {
	switch {
	case len(values) == 0:
		return nil
	case in.ordered:
		return values[0]
	}
	return oneOf(values)
}

func count(in input) any { return int64(len(in.complete())) }

func cardinality(in input) any { return when(len(in.values()) > 0, int64(len(distinct(in.values())))) }

func fold[T any](f func(a, b T) T) func(input) any {
	return func(in input) (result any) {
		for _, v := range in.values() {
			if result != nil {
				v = f(result.(T), v.(T))
			}
			result = v
		}
		return result
	}
}

var sum = fold(func(a, b any) any {
	if is[int64](a) {
		return a.(int64) + b.(int64)
	}
	return float(a) + float(b)
})

func average(in input) any {
	if sum(in) == nil {
		return nil
	}
	total, n := float(sum(in)), float(count(in))
	if in.args[0].sql != "t.m" {
		return total / n
	}
	scale := 1e6 // Hive adds four digits to a decimal.
	if in.athena && in.name == "avg" {
		scale = 1e2
	}
	return math.Round(total*scale/n) / scale
}

// ranked returns the first arguments, grouped by the last argument, from the best for min or max to the worst.
func (in input) ranked() [][]any {
	key := func(r []any) any { return r[len(r)-1] }
	groups := groupBy(filter(in.rows, func(r []any) bool { return key(r) != nil }), key)
	slices.SortFunc(groups, func(x, y [][]any) int {
		a, b := key(x[0]), key(y[0])
		nanLoses := in.athena && (isNaN(a) || isNaN(b))
		if strings.Contains(in.name, "min") || nanLoses {
			return order(a, b)
		}
		return order(b, a)
	})
	return each(groups, func(group [][]any) []any { return at(group, 0) })
}

func best(in input) any {
	if ranks := in.ranked(); len(ranks) > 0 {
		return in.first(ranks[0])
	}
	return nil
}

func bestThree(in input) any {
	var list []any
	for _, tied := range in.ranked() {
		for range min(len(tied), 3-len(list)) {
			list = append(list, oneOf(tied))
		}
	}
	return when(list != nil, list)
}

func joined(in input) any {
	want := in.list(in.values())
	return when(len(in.values()) > 0, property{fmt.Sprintf("%q joined", want), func(got any) bool {
		return is[string](got) && matches(want, each(strings.Split(got.(string), ","), itself))
	}})
}

// byKey expects a map from each first argument to a function of the last arguments that come with it.
func byKey(f func(input, []any) any) func(input) any {
	return func(in input) any {
		var entries anyOrder
		for _, group := range groupBy(in.rows, func(r []any) any { return r[0] }) {
			if key := group[0][0]; key != nil {
				entries = append(entries, []any{key, f(in, at(group, len(in.args)-1))})
			}
		}
		return when(entries != nil, entries)
	}
}

var frequencies = byKey(func(_ input, values []any) any { return int64(len(values)) })

func wordFrequencies(in input) any {
	in.rows = each(in.rows, func(words []any) []any { return []any{words} })
	return frequencies(in)
}

// checksum expects equal results for equal values of an expression, and different results for different values.
func checksum(in input) any {
	prefix := in.args[0].sql + ": "
	values := fmt.Sprintf("%s%#v", prefix, sorted(at(in.rows, 0)))
	return when(len(in.rows) > 0, property{"the checksum of " + values, func(got any) bool {
		for other, result := range in.checksums {
			if strings.HasPrefix(other, prefix) && (other == values) != (result == got) {
				return false
			}
		}
		in.checksums[values] = got
		return got != nil
	}})
}
