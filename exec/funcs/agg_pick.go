package funcs

import (
	"bytes"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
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
		return bestBound(args[0].Type, greatest), nil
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
	keys     [][]byte // sort key of each group's best y
	held     int64    // bytes of keys
	greatest bool
	partial  arrow.DataType
	buf      vec.KeyBuffer
}

func (s *bestState) Grow(n int) {
	s.best.grow(n)
	s.keys = grow(s.keys, n)
}

func (s *bestState) Update(groups []uint32, args []Vec) error {
	x, y := args[0], args[len(args)-1]
	rows := s.winners(groups, y)
	if rows != nil {
		groups, y.Array = vec.Pick(groups, rows), vec.Take(heap, y.Array, rows)
		defer y.Release()
	}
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
		row := i
		if rows != nil {
			row = int(rows[i])
		}
		if !nulls.at(i) {
			s.offer(g, row, s.buf.Key(y.At(i)))
		}
	}
	s.best.flush(x)
	return nil
}

// winners returns the first best row of each group in a batch, so that only these need sort keys. It returns nil if
// that would save little, or if y has no simple order.
func (s *bestState) winners(groups []uint32, y Vec) []int32 {
	const leastRows = 64
	if len(groups) < max(leastRows, 2*len(s.keys)) || y.Const || y.NullN() > 0 || datatype.CarriesZone(y.DataType()) {
		return nil
	}
	switch y.DataType().ID() {
	case arrow.INT32, arrow.DATE32:
		return bestRows(s, groups, operand[int32](y), 1)
	case arrow.INT64:
		return bestRows(s, groups, operand[int64](y), 1)
	case arrow.DECIMAL128:
		values := operand[decimal128.Num](y)
		if !slices.ContainsFunc(values, func(v decimal128.Num) bool { return !fits64(v) }) {
			return bestRows(s, groups, arrow.GetData[int64](arrow.GetBytes(values)), 2)
		}
	}
	return nil
}

// bestRows implements winners. The y of row i is values[i*stride].
func bestRows[T int32 | int64](s *bestState, groups []uint32, values []T, stride int) []int32 {
	rows := slices.Repeat([]int32{-1}, len(s.keys))
	flip := T(b2i(s.greatest)) - 1 // inverting all bits reverses the order
	for i, g := range groups {
		if best := int(rows[g]); best < 0 || values[i*stride]^flip > values[best*stride]^flip {
			rows[g] = int32(i)
		}
	}
	return slices.DeleteFunc(rows, func(row int32) bool { return row < 0 })
}

// offer records row i as the best row of group g if its sort key beats the group's best key so far.
func (s *bestState) offer(g uint32, i int, key []byte) {
	if s.best.has(g) {
		if c := bytes.Compare(key, s.keys[g]); c == 0 || c > 0 != s.greatest {
			return
		}
	}
	old := cap(s.keys[g])
	s.keys[g] = append(s.keys[g][:0], key...)
	s.held += int64(cap(s.keys[g]) - old)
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
	valid := make([]bool, len(s.keys))
	for g := range valid {
		valid[g] = s.best.has(uint32(g))
	}
	keys, err := bytesArray(mem, datatype.Binary, s.keys, valid)
	if err != nil {
		return nil, err
	}
	return structArray(s.partial, len(s.keys), keys, s.best.array(mem)), nil
}

func (s *bestState) Final(mem memory.Allocator) (arrow.Array, error) { return s.best.array(mem), nil }

func (s *bestState) Size() int64 { return s.best.size() + sizeOf(s.keys) + s.held }
