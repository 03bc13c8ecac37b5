package optimize

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// mergesDistinct reports whether mergeDistinct applies to agg. The aggregate must have no grouping keys, its DISTINCT calls must all have the same
// arguments, and its other calls must be computable from partial results.
func mergesDistinct(agg *logical.Aggregate) bool {
	var distinct, others logical.Aggregate
	for _, c := range agg.Calls {
		if c.Distinct {
			distinct.Calls = append(distinct.Calls, c)
			continue
		}
		if c.Traits().MergedBy == "" && !plainAvg(c) {
			return false
		}
		others.Calls = append(others.Calls, c)
	}
	return len(agg.Keys) == 0 && len(others.Calls) > 0 && sameDistinct(&distinct)
}

// mergingPays reports whether mergeDistinct is faster than a single task that receives all rows. mergeDistinct stores and sends one state per
// non-DISTINCT call and distinct value, so each such call adds roughly the base cost again. On a single machine, that pays off only with enough slots.
func mergingPays(env *Env, agg *logical.Aggregate) bool {
	others := 0
	for _, c := range agg.Calls {
		if !c.Distinct {
			others++
		}
	}
	return env.Workers > 1 || env.Slots == 0 || env.Slots > 2*others
}

// plainAvg reports whether c is avg of an integer or floating-point argument. Such an average can be computed as a sum of doubles divided by a count.
func plainAvg(c logical.AggCall) bool {
	return c.Name == "avg" && (datatype.IsInteger(c.Args[0].Type()) || datatype.IsFloating(c.Args[0].Type()))
}

// mergeDistinct splits agg into two aggregates, so that no task needs all rows. The inner aggregate groups by the DISTINCT arguments and computes
// partial results of the non-DISTINCT calls for each group. The outer aggregate computes the DISTINCT calls from the group keys and merges the partial
// results.
func mergeDistinct(env *Env, agg *logical.Aggregate) (logical.Node, error) {
	m := &merging{env: env, inner: &logical.Aggregate{Input: agg.Input}}
	m.outer, m.top = &logical.Aggregate{Input: m.inner}, &logical.Project{}
	m.top.Input = m.outer
	var keys []expr.Expr
	for _, call := range agg.Calls {
		if call.Distinct {
			if keys == nil {
				for _, a := range call.Args {
					keys = append(keys, m.key(a))
				}
			}
			made := logical.AggCall{Name: call.Name, Args: keys, Out: m.field(call.Out.Name, call.Out.T), At: call.At}
			if call.Name == "count" && len(keys) > 1 {
				made.Filter = allPresent(keys)
			}
			m.outer.Calls = append(m.outer.Calls, made)
			m.put(call, made.Out.Column(call.At))
			continue
		}
		m.merge(call)
	}
	return m.top, m.Err
}

// merging holds the two aggregates that mergeDistinct builds.
type merging struct {
	expr.Builder
	env          *Env
	inner, outer *logical.Aggregate
	top          *logical.Project
}

func (m *merging) field(name string, t arrow.DataType) logical.Field {
	return logical.Field{ID: m.env.NewID(), Name: name, T: t}
}

// key adds e to the keys of the inner aggregate.
func (m *merging) key(e expr.Expr) expr.Expr {
	f := m.field("_d", e.Type())
	if col, ok := e.(*expr.Column); ok {
		f.Name = col.Name
	}
	m.inner.Keys, m.inner.Out = append(m.inner.Keys, e), append(m.inner.Out, f)
	return f.Column(diag.Span{})
}

// put adds value to the top projection as the result column of call.
func (m *merging) put(call logical.AggCall, value expr.Expr) {
	value = m.Cast(value, call.Out.T)
	m.top.Exprs, m.top.Out = append(m.top.Exprs, value), append(m.top.Out, call.Out)
}

// merge computes the result of a non-DISTINCT call by merging its partial results, and adds it to the top projection.
func (m *merging) merge(call logical.AggCall) {
	if !plainAvg(call) {
		value := m.part(call)
		if call.Traits().Counts {
			value = m.Call("coalesce", value, expr.BigInt(0)) // without rows there are no parts
		}
		m.put(call, value)
		return
	}
	sum, count := call, call
	sum.Args = []expr.Expr{m.Cast(call.Args[0], datatype.Double)}
	sum.Name, sum.Out.Name, sum.Out.T = "sum", "sum of "+call.Out.Name, datatype.Double
	count.Name, count.Out.Name, count.Out.T = "count", "count of "+call.Out.Name, datatype.BigInt
	m.put(call, m.Call("/", m.part(sum), m.Cast(m.part(count), datatype.Double)))
}

// part adds call to the inner aggregate and its merge step to the outer one. It returns the column of the result.
func (m *merging) part(call logical.AggCall) expr.Expr {
	call.Out = m.field(call.Out.Name, call.Out.T)
	m.inner.Calls = append(m.inner.Calls, call)
	name := call.Traits().MergedBy
	bound, err := funcs.FindAggregate(name).Bind([]funcs.Arg{{Type: call.Out.T}})
	if err != nil {
		if m.Err == nil {
			m.Err = err
		}
		return nil
	}
	merged := logical.AggCall{Name: name, Args: []expr.Expr{call.Out.Column(call.At)}, Out: m.field(call.Out.Name, bound.Type), At: call.At}
	m.outer.Calls = append(m.outer.Calls, merged)
	return merged.Out.Column(call.At)
}
