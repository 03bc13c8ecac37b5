package funcs

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// collections are the aggregates that build an array, map or string from the values of a group. Values appear in the order in which the rows arrived.
var collections = []Aggregate{
	{
		Name: "collect_list", UsesOrder: true,
		Doc: "collect_list(x): an array of all non-NULL values of x, or [] if there are none",
		Bind: func(args []Arg) (AggBound, error) {
			return bindCollect("collect_list", args, collectState{empty: true})
		},
	},
	{
		Name: "collect_set", Uses: Grouped.first, IgnoresDistinct: true, UsesOrder: true,
		Doc: "collect_set(x): an array of the distinct non-NULL values of x, or [] if there are none",
		Bind: func(args []Arg) (AggBound, error) {
			return bindCollect("collect_set", args, collectState{empty: true, distinct: true})
		},
	},
	{
		Name: "set_agg", Uses: Grouped.first, IgnoresDistinct: true, UsesOrder: true,
		Doc:  "set_agg(x): an array of the distinct non-NULL values of x, or NULL if there are none",
		Bind: func(args []Arg) (AggBound, error) { return bindCollect("set_agg", args, collectState{distinct: true}) },
	},
	{
		Name: "array_agg", UsesOrder: true, KeepsNulls: 1,
		Doc:  "array_agg(x): an array of all values of x, including NULLs, or NULL if there are no rows",
		Bind: func(args []Arg) (AggBound, error) { return bindCollect("array_agg", args, collectState{nulls: true}) },
	},
	{
		Name: "map_agg", Uses: Grouped.first, UsesOrder: true, KeepsNulls: 2,
		Doc: "map_agg(k, v): a map from each non-NULL k to its v. For duplicate keys, the first value is used",
		Bind: func(args []Arg) (AggBound, error) {
			if err := wantArgs("map_agg", args, 2, 2); err != nil {
				return AggBound{}, err
			}
			t := arrow.MapOf(args[0].Type, args[1].Type)
			return AggBound{Type: t, Partial: t, New: func(*Ctx) State { return newMapState(t) }}, nil
		},
	},
	joinAggregate("string_agg", "string_agg(x, separator): the non-NULL values of x, concatenated with the separator", ""),
	joinAggregate("listagg", "listagg(x[, separator]): the non-NULL values of x, concatenated with the optional separator", ""),
	joinAggregate("group_concat", "group_concat(x[, separator]): the non-NULL values of x, concatenated with the separator (default ',')", ","),
}

func bindCollect(name string, args []Arg, s collectState) (AggBound, error) {
	if err := wantArgs(name, args, 1, 1); err != nil {
		return AggBound{}, err
	}
	t := datatype.Array(args[0].Type)
	return AggBound{Type: t, Partial: t, New: func(*Ctx) State {
		state := s
		state.t = args[0].Type
		return &state
	}}, nil
}

// collectState is the state of collect_list, collect_set and array_agg.
type collectState struct {
	valuesByGroup
	empty    bool // no values are [], not NULL
	nulls    bool // NULLs count
	distinct bool
	idx      []int32

	// If distinct, the values are stored only in seen, with their groups.
	seen    hashtable.Set
	numbers []uint32 // in seen, of each value
	ids     []uint32 // in seen, of the last rows
}

func (s *collectState) Update(groups []uint32, args []Vec) error {
	v := args[0]
	if s.distinct {
		s.ids = vec.Sized(s.ids, len(groups))
		s.idx = append(s.idx[:0], s.seen.Add(append(columnsOfArgs(args[:1], len(groups)), vec.IDColumn(groups)), s.ids)...)
		slices.Sort(s.idx) // a table numbers a few keys out of order
	} else {
		s.idx = vec.Sized(s.idx, len(groups))
		for i := range s.idx {
			s.idx[i] = int32(i)
		}
	}
	if nulls := nullsOf(v); !s.nulls && nulls.bits != nil {
		s.idx = slices.DeleteFunc(s.idx, func(i int32) bool { return nulls.at(int(i)) })
	}
	from := len(s.of)
	s.of = grow(s.of, from+len(s.idx))
	for k, i := range s.idx {
		s.of[from+k] = groups[i]
	}
	if !s.distinct {
		s.add(v, s.idx)
		return nil
	}
	s.numbers = grow(s.numbers, len(s.of))
	for k, i := range s.idx {
		s.numbers[from+k] = s.ids[i]
	}
	return nil
}

// take returns the values at the indexes idx.
func (s *collectState) take(mem memory.Allocator, idx []int32) arrow.Array {
	if s.distinct {
		return s.seen.Column(mem, 0, s.t, vec.Pick(s.numbers, idx))
	}
	return s.valuesByGroup.take(mem, idx)
}

// lists returns an Arrow list array with the values of each group. An empty list becomes NULL unless keepEmpty is set.
func (s *collectState) lists(mem memory.Allocator, keepEmpty bool) arrow.Array {
	idx, ends := s.order()
	var valid []bool
	if !keepEmpty {
		valid = filled(ends)
	}
	return listArray(mem, datatype.Array(s.t), ends, valid, s.take(mem, idx))
}

func (s *collectState) Merge(groups []uint32, partial arrow.Array) error {
	of, values := spread(groups, partial)
	defer values.Release()
	return s.Update(of, []Vec{values})
}

func (s *collectState) Partial(mem memory.Allocator) (arrow.Array, error) {
	return s.lists(mem, true), nil
}

func (s *collectState) Final(mem memory.Allocator) (arrow.Array, error) {
	return s.lists(mem, s.empty), nil
}

func (s *collectState) Size() int64 {
	return s.valuesByGroup.Size() + s.seen.Size() + sizeOf(s.numbers)
}

// mapState is the state of map_agg: a set of keys and their values.
type mapState struct {
	keys   collectState
	values chunkedValues
	typ    *arrow.MapType
}

func newMapState(t *arrow.MapType) *mapState {
	s := &mapState{typ: t, values: chunkedValues{t: t.ItemType()}}
	s.keys.t, s.keys.distinct = t.KeyType(), true
	return s
}

func (s *mapState) Grow(n int) { s.keys.Grow(n) }

func (s *mapState) Update(groups []uint32, args []Vec) error {
	if err := s.keys.Update(groups, args[:1]); err != nil {
		return err
	}
	s.values.add(args[1], s.keys.idx)
	return nil
}

func (s *mapState) Merge(groups []uint32, partial arrow.Array) error {
	of, entries := spread(groups, partial)
	defer entries.Release()
	return s.Update(of, fieldsOf(entries.Array))
}

func (s *mapState) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *mapState) Final(mem memory.Allocator) (arrow.Array, error) {
	idx, ends := s.keys.order()
	entries := structArray(s.typ.Elem(), len(idx), s.keys.take(mem, idx), s.values.take(mem, idx))
	return listArray(mem, s.typ, ends, filled(ends), entries), nil
}

func (s *mapState) Size() int64 { return s.keys.Size() + s.values.bytes }
