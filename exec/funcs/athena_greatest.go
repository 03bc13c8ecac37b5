package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// In Athena's dialect, the functions that look for the greatest value prefer any number to NaN, also within arrays and
// rows. Those for the least value do so in both dialects.

var athenaGreatest = []Scalar{
	{Name: "greatest", Bind: bindAthenaGreatest, Traits: Traits{NeverFails: always}},
	{Name: "array_max", Bind: nullWhere(bindAthenaArrayMax, hasNullElement)},
}

var athenaMaxima = []Aggregate{
	{Name: dialect.Athena.Functions + "max", IgnoresDistinct: true, Bind: bindAthenaMax,
		Traits: AggTraits{IgnoresOrder: true, MergedBy: dialect.Athena.Functions + "max", Extreme: Largest}},
	byRank(bestAggregate("max_by", []string{dialect.Athena.Functions + "arg_max"}, "", true), 1),
	byRank(severalAggregate("several max", true), 2),
}

// rankType returns the type of the results of rankKernel(t).
func rankType(t arrow.DataType) arrow.DataType {
	return datatype.MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if datatype.IsFloating(leaf) {
			return datatype.BigInt
		}
		return leaf
	})
}

func hasFloats(t arrow.DataType) bool { return !datatype.Equal(t, rankType(t)) }

// rankKernel maps values of type t to values that have the same order, except that NaN comes first.
func rankKernel(t arrow.DataType) Kernel {
	switch {
	case t.ID() == arrow.FLOAT32:
		return mapFixed(datatype.BigInt, floatRank[float32])
	case t.ID() == arrow.FLOAT64:
		return mapFixed(datatype.BigInt, floatRank[float64])
	case hasFloats(t):
		return castParts(t, rankType(t), func(part, _ arrow.DataType) Kernel { return rankKernel(part) })
	}
	return sameKernel
}

func floatRank[T floating](v T) int64 {
	if v != v {
		return math.MinInt64
	}
	return datatype.FloatKey(float64(v))
}

func bindAthenaGreatest(args []Arg) (Bound, error) {
	b, err := hiveBind("greatest")(args)
	if err != nil || len(args) == 1 || !hasFloats(b.Type) {
		b.Plain = true
		return b, err
	}
	b.Kernel = extremeKernel(b.Type, true, extremeByRow(b.Type, 1, rankKernel(b.Type)))
	return b, nil
}

func bindAthenaArrayMax(args []Arg) (Bound, error) {
	b, err := hiveBind("array_max")(args)
	if err == nil && hasFloats(b.Type) {
		b.Kernel = arrayExtreme(1, rankKernel(b.Type))
	}
	return b, err
}

func bindAthenaMax(args []Arg) (AggBound, error) {
	b, err := bindExtreme("max", args, true)
	switch {
	case err != nil || !hasFloats(b.Type):
		b.Plain = true
	case b.Type.ID() == arrow.FLOAT32:
		b.New = func(*Ctx) State { return &floatMax[float32]{minMax[float32]{t: datatype.Float}} }
	case b.Type.ID() == arrow.FLOAT64:
		b.New = func(*Ctx) State { return &floatMax[float64]{minMax[float64]{t: datatype.Double}} }
	default:
		b = withRanks(b, args, 0)
	}
	return b, err
}

// floatMax is the state of a max that is NaN only if all values are.
type floatMax[T floating] struct{ minMax[T] }

func (s *floatMax[T]) Update(groups []uint32, args []Vec) error {
	eachPresent(groups, args[0], func(groups []uint32, values []T) {
		best, seen := s.val, s.seen
		for i, g := range groups {
			if v := values[i]; !seen[g] || v > best[g] || best[g] != best[g] {
				best[g], seen[g] = v, true
			}
		}
	})
	return nil
}

func (s *floatMax[T]) Merge(groups []uint32, partial arrow.Array) error {
	return s.Update(groups, []Vec{{Array: partial}})
}

// byRank returns Athena's form of f, which picks values of its first argument by a key. fromEnd is the position of the
// key among the arguments, where the last is 1.
func byRank(f Aggregate, fromEnd int) Aggregate {
	bind := f.Bind
	f.Name = dialect.Athena.Functions + f.Name
	f.Bind = func(args []Arg) (AggBound, error) {
		key := len(args) - fromEnd
		b, err := bind(args)
		if err != nil || !hasFloats(args[key].Type) {
			b.Plain = true
			return b, err
		}
		casts := b.Casts
		b, err = bind(withKey(args, key, Arg{Type: rankType(args[key].Type)}))
		b.Casts = casts
		return withRanks(b, args, key), err
	}
	return f
}

// withKey returns the first of args, the new key, and what follows the old key, which may be the first.
func withKey[T any](args []T, at int, key T) []T { return append([]T{args[0], key}, args[at+1:]...) }

// withRanks returns b with states that receive the ranks of args[key] as their second argument.
func withRanks(b AggBound, args []Arg, key int) AggBound {
	start, rank := b.New, rankKernel(args[key].Type)
	b.New = func(c *Ctx) State { return &rankedState{State: start(c), c: c, key: key, rank: rank} }
	return b
}

type rankedState struct {
	State
	c    *Ctx
	key  int
	rank Kernel
}

func (s *rankedState) Update(groups []uint32, args []Vec) error {
	ranks, err := castVec(s.c, s.rank, args[s.key], args[s.key].Len())
	if err != nil {
		return err
	}
	defer ranks.Release()
	return s.State.Update(groups, withKey(args, s.key, ranks))
}
