package funcs

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// mapAggregates are Trino's aggregates that return maps.
var mapAggregates = []Aggregate{
	{
		Name: "map_union", UsesOrder: true, Bind: bindMapUnion,
		Doc: "map_union(m): a map with the entries of all maps. For duplicate keys, the first value is used",
	},
	{
		Name: "multimap_agg", Uses: Grouped.first, UsesOrder: true, KeepsNulls: 2, Bind: bindMultimapAgg,
		Doc: "multimap_agg(k, v): a map from each non-NULL k to the array of its values",
	},
	{
		Name: "numeric_histogram", Bind: bindNumericHistogram,
		Doc: "numeric_histogram(n, x[, weight]): histogram_numeric(x, n) as a map from centres to heights",
	},
	{
		Name: "approx_most_frequent", Uses: Grouped.beforeLast, Bind: bindMostFrequent,
		Doc: "approx_most_frequent(k, x, capacity): approx_top_k(x, k) as a map, tracking at least capacity values",
	},
}

func bindMapUnion(args []Arg) (AggBound, error) {
	if err := wantArgs("map_union", args, 1, 1); err != nil {
		return AggBound{}, err
	}
	t, ok := args[0].Type.(*arrow.MapType)
	if !ok {
		return AggBound{}, badArg("map_union", 0, "a map", args[0].Type)
	}
	return AggBound{Type: t, Partial: t, New: func(*Ctx) State { return mapUnionState{newMapState(t)} }}, nil
}

// mapUnionState treats its arguments as partial results of map_agg.
type mapUnionState struct{ *mapState }

func (s mapUnionState) Update(groups []uint32, args []Vec) error {
	maps := columnsOfArgs(args, len(groups))[0]
	rows := rowsWhere(len(groups), maps.IsValid)
	return s.Merge(vec.Pick(groups, rows), vec.Take(heap, maps, rows))
}

func bindMultimapAgg(args []Arg) (AggBound, error) {
	if err := wantArgs("multimap_agg", args, 2, 2); err != nil {
		return AggBound{}, err
	}
	t := arrow.MapOf(args[0].Type, datatype.Array(args[1].Type))
	return buffered(args, nil, t, func(s *bufferedRows, mem memory.Allocator) (arrow.Array, error) {
		cols := s.columns()
		if s.len == 0 {
			return datatype.Nulls(mem, t, s.groups), nil
		}
		var keys groupValues
		firsts := slices.Sorted(slices.Values(keys.add(s.of, Vec{Array: cols[0]})))
		byKey := valuesByGroup{of: keys.numbers, groups: len(firsts)}
		idx, ends := byKey.order()
		lists := listArray(heap, t.ItemType(), ends, nil, vec.Take(heap, cols[1], idx))
		numbers := arrow.GetData[int32](arrow.GetBytes(vec.Pick(keys.numbers, firsts)))
		entries := append(argsAt(cols[:1], firsts), Vec{Array: vec.Take(heap, lists, numbers)})
		maps := newMapState(t)
		maps.Grow(s.groups)
		if err := maps.Update(vec.Pick(s.of, firsts), entries); err != nil {
			return nil, err
		}
		return maps.Final(mem)
	}), nil
}

func bindNumericHistogram(args []Arg) (AggBound, error) {
	const name = "numeric_histogram"
	casts, err := takes(name, args, []param{whole, numeric, numeric.optional()})
	if err != nil {
		return AggBound{}, err
	}
	casts[0] = nil
	bins, err := binsArg(name, args, 0)
	start := func(*Ctx) State { return &weightedBins{histogramState{bins: bins}} }
	t := datatype.Map(datatype.Double, datatype.Double)
	return withResult(AggBound{Casts: casts, Partial: binsType, New: start}, t, relabelKernel(t)), err
}

// weightedBins is the state of numeric_histogram.
type weightedBins struct{ histogramState }

func (s *weightedBins) Update(groups []uint32, args []Vec) error {
	nulls, values, weights := nullViews(args), fixedOf[float64](args[1]), argumentOr(args, 2, 1.0)
	for i, g := range groups {
		if !anyNull(nulls, i) && !math.IsNaN(values.at(i)) && weights.at(i) != 0 {
			s.h[g].addWeighted(values.at(i), weights.at(i), s.bins)
		}
	}
	return nil
}

// argumentOr returns the view of an optional argument.
func argumentOr[T arrow.FixedWidthType](args []Vec, i int, otherwise T) fixed[T] {
	if i < len(args) {
		return fixedOf[T](args[i])
	}
	return fixed[T]{vals: []T{otherwise}}
}

func bindMostFrequent(args []Arg) (AggBound, error) {
	const name = "approx_most_frequent"
	if err := wantArgs(name, args, 3, 3); err != nil {
		return AggBound{}, err
	}
	k, err := constInt(name, args, 0)
	if err != nil {
		return AggBound{}, err
	}
	capacity, err := constInt(name, args, 2)
	if err != nil {
		return AggBound{}, err
	}
	if min(k, capacity) < 1 {
		return AggBound{}, diag.Errorf(diag.BadValue, "%s takes a positive number of values and a positive capacity", name)
	}
	k = min(k, math.MaxInt32)
	key, tracked := args[1].Type, int(max(capacity, 1000, 20*k))
	if datatype.IsInteger(key) {
		key = datatype.BigInt
	}
	t := datatype.Map(key, datatype.BigInt)
	return AggBound{Casts: []arrow.DataType{nil, key, nil}, Type: t, Partial: t, New: func(*Ctx) State {
		return &mostFrequentState{topKState{newFrequency(key, tracked), int(k), t}}
	}}, nil
}

type mostFrequentState struct{ topKState }

func (s *mostFrequentState) Update(groups []uint32, args []Vec) error {
	return s.count(groups, args[1], nil)
}
