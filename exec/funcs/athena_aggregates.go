package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/dialect"
)

// athenaAggregates lists the aggregates that behave differently in the Athena dialect.
var athenaAggregates = []Aggregate{
	{Name: dialect.Athena.Functions + "stddev", Bind: hiveAggregate("stddev_samp")},
	{Name: dialect.Athena.Functions + "variance", Bind: hiveAggregate("var_samp")},
	{Name: dialect.Athena.Functions + "avg", Bind: func(args []Arg) (AggBound, error) {
		b, err := hiveAggregate("avg")(args)
		if err == nil && datatype.IsDecimal(args[0].Type) {
			b = recast(b, args[0].Type)
		}
		if err == nil && isDayTime(args[0].Type) { // Trino's intervals have milliseconds
			b = withResult(b, b.Type, rounded(b.Type))
		}
		return b, err
	}},
	{Name: dialect.Athena.Functions + "sum", Bind: func(args []Arg) (AggBound, error) {
		b, err := hiveAggregate("sum")(args)
		if err == nil && datatype.IsDecimal(args[0].Type) {
			_, s := precision(args[0].Type)
			b = recast(b, datatype.Decimal(datatype.MaxPrecision, s))
		}
		return b, err
	}},
	{Name: dialect.Athena.Functions + "approx_percentile", Bind: func(args []Arg) (AggBound, error) {
		return percentileAsIs("approx_percentile", args, func(p float64, n int64) int64 { return min(int64(p*float64(n)), n-1) })
	}},
	{Name: dialect.Athena.Functions + "percentile_disc", Bind: func(args []Arg) (AggBound, error) {
		return percentileAsIs("percentile_disc", args, func(p float64, n int64) int64 { return max(int64(math.Ceil(p*float64(n)))-1, 0) })
	}},
}

// hiveAggregate returns the bind function of the named aggregate in the Hive dialect.
func hiveAggregate(name string) func(args []Arg) (AggBound, error) {
	return func(args []Arg) (AggBound, error) {
		return index(hiveAggregates(), Aggregate.names)[name].Bind(args)
	}
}

// percentileAsIs binds a percentile aggregate that returns one of the input values instead of interpolating. For integer input, the result is bigint.
// The callback returns the index of percentile p among n sorted values.
func percentileAsIs(name string, args []Arg, place func(p float64, n int64) int64) (AggBound, error) {
	pick := func(p float64, n int64, at func(i int64) float64) float64 { return at(place(p, n)) }
	b, err := bindPercentile(name, args, pick)
	if err != nil || !datatype.Equal(b.Casts[0], datatype.BigInt) {
		return b, err
	}
	to := datatype.BigInt
	if b.Type.ID() == arrow.LIST {
		to = datatype.Array(to)
	}
	return recast(b, to), nil
}

// recast returns b with its results cast to the given type.
func recast(b AggBound, to arrow.DataType) AggBound {
	k := castKernel(b.Type, to)
	if k == nil || datatype.Equal(b.Type, to) {
		return b
	}
	return withResult(b, to, k)
}

// withResult returns b with k applied to its results. to is the new result type.
func withResult(b AggBound, to arrow.DataType, k Kernel) AggBound {
	result, start := b, b.New
	b.Type, b.Core, b.Read = to, "", nil
	b.New = func(c *Ctx) State { return &recastState{State: start(c), c: c, of: result, k: k} }
	return b
}

// recastState is an aggregate state whose final values are cast.
type recastState struct {
	State
	c  *Ctx
	of AggBound
	k  Kernel
}

func (s *recastState) Final(mem memory.Allocator) (arrow.Array, error) {
	out, err := s.of.Result(s.State, mem)
	if err != nil {
		return nil, err
	}
	defer out.Release()
	return s.k(s.c, []Vec{{Array: out}}, out.Len())
}
