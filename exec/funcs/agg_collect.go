package funcs

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/hashtable"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// collections are the aggregates that build an array, map or string from the values of a group. Values appear in the order in which the rows arrived.
var collections = []Aggregate{
	{
		Name: "collect_list", Doc: "collect_list(x): an array of all non-NULL values of x, or [] if there are none",
		Bind: func(args []Arg) (AggBound, error) {
			return bindCollect("collect_list", args, collectState{empty: true})
		},
	},
	{
		Name: "collect_set", IgnoresDistinct: true,
		Doc: "collect_set(x): an array of the distinct non-NULL values of x, or [] if there are none",
		Bind: func(args []Arg) (AggBound, error) {
			return bindCollect("collect_set", args, collectState{empty: true, distinct: true})
		},
	},
	{
		Name: "array_agg", Doc: "array_agg(x): an array of all values of x, including NULLs, or NULL if there are no rows",
		Bind: func(args []Arg) (AggBound, error) { return bindCollect("array_agg", args, collectState{nulls: true}) },
	},
	{
		Name: "map_agg", Doc: "map_agg(k, v): a map from each non-NULL k to its v. For duplicate keys, the first value is used",
		Bind: func(args []Arg) (AggBound, error) {
			if err := wantArgs("map_agg", args, 2, 2); err != nil {
				return AggBound{}, err
			}
			if datatype.IsNested(args[0].Type) || args[0].Type.ID() == arrow.NULL {
				return AggBound{}, badArg("map_agg", 0, "a key of a primitive type", args[0].Type)
			}
			t := arrow.MapOf(args[0].Type, args[1].Type)
			return AggBound{Type: t, Partial: t, New: func(*Ctx) State { return newMapState(t) }}, nil
		},
	},
	joinAggregate("string_agg", nil, "string_agg(x, separator): the non-NULL values of x, concatenated with the separator", ""),
	joinAggregate("listagg", nil, "listagg(x[, separator]): the non-NULL values of x, concatenated with the optional separator", ""),
	joinAggregate("group_concat", nil, "group_concat(x[, separator]): the non-NULL values of x, concatenated with the separator (default ',')", ","),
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

func joinAggregate(name string, aliases []string, doc, separator string) Aggregate {
	return Aggregate{Name: name, Aliases: aliases, Doc: doc, Bind: func(args []Arg) (AggBound, error) {
		least := 1
		if name == "string_agg" {
			least = 2
		}
		if err := wantArgs(name, args, least, 2); err != nil {
			return AggBound{}, err
		}
		if datatype.IsNested(args[0].Type) {
			return AggBound{}, badArg(name, 0, "text", args[0].Type)
		}
		sep := separator
		if len(args) == 2 {
			c := args[1].Const
			if c == nil || !datatype.IsText(c.DataType()) || c.IsNull(0) {
				return AggBound{}, badArg(name, 1, "a constant string", args[1].Type)
			}
			sep = string(bytesReader(Vec{Array: c, Const: true})(0))
		}
		return AggBound{
			Casts: []arrow.DataType{datatype.String, nil}[:len(args)], Type: datatype.String, Partial: datatype.Array(datatype.String),
			New: func(*Ctx) State {
				s := &joinState{sep: []byte(sep)}
				s.t = datatype.String
				return s
			},
		}, nil
	}}
}

// joinState is the state of an aggregate that concatenates a group's strings with a separator.
type joinState struct {
	collectState
	sep []byte
}

func (s *joinState) Update(groups []uint32, args []Vec) error {
	return s.collectState.Update(groups, args[:1])
}

func (s *joinState) Final(mem memory.Allocator) (arrow.Array, error) {
	idx, ends := s.order()
	at, total := s.texts(), len(idx)*len(s.sep)
	for _, i := range idx {
		total += len(at(i))
	}
	if total > math.MaxInt32 {
		return nil, diag.Errorf(diag.Limit, "the string aggregate produces %d MiB, more than one column of a batch can hold", total>>20)
	}
	joined, offsets := memory.NewResizableBuffer(mem), make([]int32, 1, len(ends)+1)
	defer joined.Release()
	joined.Resize(total)
	n, from := 0, 0
	for _, end := range ends {
		for k := from; k < int(end); k++ {
			if k > from {
				n += copy(joined.Bytes()[n:], s.sep)
			}
			n += copy(joined.Bytes()[n:], at(idx[k]))
		}
		offsets, from = append(offsets, int32(n)), int(end)
	}
	joined.Resize(n)
	places := bufferOf(mem, arrow.GetBytes(offsets))
	defer places.Release()
	mask, nulls := validityOf(mem, filled(ends))
	if mask != nil {
		defer mask.Release()
	}
	d := array.NewData(datatype.String, len(ends), []*memory.Buffer{mask, places, joined}, nil, nulls, 0)
	defer d.Release()
	return array.MakeFromData(d), nil
}
