package funcs

import (
	"bytes"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// anyValueFuncs are the aggregates that return one of the values of a group.
var anyValueFuncs = []Aggregate{
	{
		Name: "any_value", Aliases: []string{"arbitrary"}, IgnoresDistinct: true, UsesOrder: true,
		Doc: "any_value(x): the first x that is not NULL",
		Bind: func(args []Arg) (AggBound, error) {
			if err := wantArgs("any_value", args, 1, 1); err != nil {
				return AggBound{}, err
			}
			t := args[0].Type
			return AggBound{Type: t, Partial: t, New: func(*Ctx) State { return &anyState{valuePerGroup{t: t}} }}, nil
		},
		Traits: AggTraits{MergedBy: "any_value"},
	},
	bestAggregate("max_by", []string{"arg_max"}, "max_by(x, y): the x of the row with the greatest y", true),
	bestAggregate("min_by", []string{"arg_min"}, "min_by(x, y): the x of the row with the least y", false),
}

// anyState keeps the first value of each group.
type anyState struct{ valuePerGroup }

func (s *anyState) Grow(n int) { s.grow(n) }

func (s *anyState) Update(groups []uint32, args []Vec) error {
	nulls := nullsOf(args[0])
	for i, g := range groups {
		if !s.has(g) && !nulls.at(i) {
			s.pick(g, i)
		}
	}
	s.flush(args[0])
	return nil
}

func (s *anyState) Merge(groups []uint32, partial arrow.Array) error {
	return s.Update(groups, []Vec{{Array: partial}})
}

func (s *anyState) Partial(mem memory.Allocator) (arrow.Array, error) { return s.array(mem), nil }
func (s *anyState) Final(mem memory.Allocator) (arrow.Array, error)   { return s.array(mem), nil }
func (s *anyState) Size() int64                                       { return s.size() }

func bestAggregate(name string, aliases []string, doc string, greatest bool) Aggregate {
	return Aggregate{Name: name, Aliases: aliases, Doc: doc, UsesOrder: true, KeepsNulls: 1, Uses: extremeUse(greatest).last, Bind: func(args []Arg) (AggBound, error) {
		if err := wantArgs(name, args, 2, 2); err != nil {
			return AggBound{}, err
		}
		if hasMap(args[1].Type) {
			return AggBound{}, badArg(name, 1, "values that can be ordered", args[1].Type)
		}
		x, y := args[0].Type, args[1].Type
		b := bestBound(x, greatest)
		if isOrderedAsInteger(y) {
			b.New = func(*Ctx) State {
				return &bestByNumberState{best: valuePerGroup{t: x}, invert: uint64(b2i(greatest)) - 1, y: y, partial: b.Partial}
			}
		}
		return b, nil
	}}
}

// bestBound binds an aggregate like max_by(x, y) or min_by(x, y), which returns x from the row with the greatest or least y. t is the type of x.
func bestBound(t arrow.DataType, greatest bool) AggBound {
	partial := datatype.Struct(arrow.Field{Name: "key", Type: datatype.Binary}, arrow.Field{Name: "x", Type: t})
	return AggBound{Type: t, Partial: partial, New: func(*Ctx) State {
		return &bestState{best: valuePerGroup{t: t}, greatest: greatest, partial: partial}
	}}
}

// bestState is the state of max_by(x, y) and min_by(x, y). For each group, it keeps x from the row with the greatest or least y, comparing the sort keys
// of y. If there is only one argument, it serves as both x and y.
type bestState struct {
	best     valuePerGroup
	keys     bytesPerGroup // sort key of each group's best y
	greatest bool
	partial  arrow.DataType
	buf      vec.KeyBuffer
}

func (s *bestState) Grow(n int) {
	s.best.grow(n)
	s.keys.grow(n)
}

func (s *bestState) Update(groups []uint32, args []Vec) error {
	x, y := args[0], args[len(args)-1]
	nulls := nullsOf(y)
	cols := []arrow.Array{y.Array}
	if y.DataType().ID() == arrow.STRUCT {
		cols = cols[:0]
		for _, f := range fieldsOf(y.Array) {
			cols = append(cols, f.Array)
		}
	}
	// A NULL field never wins: as in Hive, it sorts lowest when looking for the greatest y, and highest when looking for the least.
	orders := slices.Repeat([]vec.Order{{NullsFirst: s.greatest}}, len(cols))
	vec.AppendSortKeys(cols, orders, y.Len(), &s.buf)
	for i, g := range groups {
		if !nulls.at(i) {
			s.offer(g, i, s.buf.Key(y.At(i)))
		}
	}
	s.best.flush(x)
	return nil
}

// offer records row i as the best row of group g if its sort key beats the group's best key so far.
func (s *bestState) offer(g uint32, i int, key []byte) {
	if s.best.has(g) {
		if c := bytes.Compare(key, s.keys.at(g)); c == 0 || c > 0 != s.greatest {
			return
		}
	}
	s.keys.set(g, key)
	s.best.pick(g, i)
}

func (s *bestState) Merge(groups []uint32, partial arrow.Array) error {
	f := fieldsOf(partial)
	keys := f[0].Array.(*array.Binary)
	for i, g := range groups {
		if keys.IsValid(i) {
			s.offer(g, i, keys.Value(i))
		}
	}
	s.best.flush(f[1])
	return nil
}

func (s *bestState) Partial(mem memory.Allocator) (arrow.Array, error) {
	keys, err := s.keys.array(mem, datatype.Binary)
	if err != nil {
		return nil, err
	}
	return structArray(s.partial, keys.Len(), keys, s.best.array(mem)), nil
}

func (s *bestState) Final(mem memory.Allocator) (arrow.Array, error) { return s.best.array(mem), nil }

func (s *bestState) Size() int64 { return s.best.size() + s.keys.size() }
