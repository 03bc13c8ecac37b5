package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// athenaAggregates lists the aggregates that behave differently in the Athena dialect.
var athenaAggregates = []Aggregate{
	{Name: dialect.Athena.Functions + "stddev", Bind: hiveAggregate("stddev_samp"),
		Traits: AggTraits{IgnoresOrder: true}},
	{Name: dialect.Athena.Functions + "variance", Bind: hiveAggregate("var_samp"),
		Traits: AggTraits{IgnoresOrder: true}},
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
	{Name: dialect.Athena.Functions + "approx_percentile", Bind: bindApproxPercentile},
	{Name: dialect.Athena.Functions + "percentile_disc", Bind: func(args []Arg) (AggBound, error) {
		return percentileAsIs("percentile_disc", args, discretePlace)
	}},
	{Name: dialect.Athena.Functions + "checksum", KeepsNulls: 1, Bind: bindAthenaChecksum},
	{Name: dialect.Athena.Functions + "geometric_mean", Bind: func(args []Arg) (AggBound, error) {
		b, err := hiveAggregate("geometric_mean")(args)
		b.New = func(*Ctx) State { return &geometricMean{keepsNaN: true} }
		return b, err
	}},
	finiteMoment("corr"),
	finiteMoment("regr_slope"),
	finiteMoment("regr_intercept"),
}

// hiveAggregate returns the bind function of the named aggregate in the Hive dialect.
func hiveAggregate(name string) func(args []Arg) (AggBound, error) {
	return func(args []Arg) (AggBound, error) { return hiveAggs()[name].Bind(args) }
}

// finiteMoment returns Hive's aggregate of pairs with NULL for NaN and the infinities.
func finiteMoment(name string) Aggregate {
	return Aggregate{Name: dialect.Athena.Functions + name, Bind: func(args []Arg) (AggBound, error) {
		hive, err := hiveAggregate(name)(args)
		if err != nil {
			return hive, err
		}
		return bindMoment(name, args, 2, func(m Moment) (float64, bool) {
			v, ok := hive.OfMoment(m)
			return v, ok && math.Abs(v) <= math.MaxFloat64
		})
	}, Traits: AggTraits{IgnoresOrder: true}}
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
	b = AggBound{Casts: b.Casts, Type: to, Partial: b.Partial} // the other ways to the result would bypass k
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
