package optimize

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// preaggregate pushes a partial aggregation below a join: it groups one side by its join keys before the join. The aggregate above the join must take
// its arguments from that side. It must also use strings from the other side, either as grouping keys or in CASE conditions that choose the arguments.
// The strings are then read once per group instead of once per row. The rule requires statistics that show that the join keys repeat.
func preaggregate(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	s := newEstimator(ctx, env)
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		a, ok := n.(*logical.Aggregate)
		if !ok || len(a.Keys) == 0 {
			return n, nil
		}
		plain := withoutProjections(withoutSets(*a))
		j, ok := plain.Input.(*logical.Join)
		if !ok || j.Kind != logical.Inner || j.Keep != nil {
			return n, nil
		}
		for side := range 2 {
			if s.worthGrouping(plain, j, side) {
				return groupSide(env, a, plain, side)
			}
		}
		return n, nil
	})
}

// withoutSets converts an aggregate over grouping sets to a plain aggregate that groups by the keys of all the sets.
func withoutSets(a logical.Aggregate) logical.Aggregate {
	g, ok := a.Input.(*logical.GroupingSets)
	if !ok || !allOf(a.Keys, logical.SchemaOf(append(slices.Clone(g.Out), g.ID)).Covers) {
		return a
	}
	a.Input, a.Keys, a.Out = g.Input, nil, nil
	for _, f := range g.Input.Fields() {
		if slices.Contains(g.Keys, f.ID) {
			a.Keys, a.Out = append(a.Keys, f.Column(diag.Span{})), append(a.Out, f)
		}
	}
	return a
}

// withoutProjections returns the aggregate a with the projections below it inlined into its expressions.
func withoutProjections(a logical.Aggregate) *logical.Aggregate {
	for {
		p, ok := a.Input.(*logical.Project)
		if !ok || p.Barrier || slices.ContainsFunc(p.Exprs, expr.IsVolatile) {
			return &a
		}
		small, value := true, valuesOf(p.Out, p.Exprs)
		merged := logical.MapExprs(a.With(p.Input), func(e expr.Expr) expr.Expr {
			e, ok := expr.Inline(e, value)
			small = small && ok
			return e
		})
		if !small {
			return &a
		}
		a = *merged.(*logical.Aggregate)
	}
}

// fewValues limits pre-aggregation below a join. It is the maximum number of distinct values of a grouping key that is not a join key.
const fewValues = 1000

// worthGrouping reports whether an input of j can be grouped first, and whether that saves work.
func (s *estimator) worthGrouping(a *logical.Aggregate, j *logical.Join, side int) bool {
	in := j.Inputs()[side]
	fields, others := in.Fields(), j.Inputs()[1-side].Fields()
	if _, done := in.(*logical.Aggregate); done || len(j.On) == 0 {
		return false
	}
	groups, strings := 1.0, 0
	for _, c := range a.Calls {
		conds, branches := branchesOf(c, fields)
		for _, b := range branches {
			if !s.adds(in, b) || !allOf(b.Args, func(e expr.Expr) bool { return covers(fields, e) }) {
				return false
			}
		}
		for _, cond := range conds {
			if !covers(others, cond) || expr.IsVolatile(cond) {
				return false
			}
			if readsText(cond) {
				strings++
			}
		}
	}
	for _, c := range j.On {
		key, _, ok := sides(c, logical.SchemaOf(fields), logical.SchemaOf(others))
		if !ok || expr.IsVolatile(c) || !s.origin(in, key).measured {
			return false
		}
		groups *= s.origin(in, key).values
	}
	for _, k := range a.Keys {
		switch {
		case expr.IsVolatile(k):
			return false
		case !covers(others, k):
			if !covers(fields, k) || !exact(k.Type()) || !s.origin(in, k).measured || s.origin(in, k).values > fewValues {
				return false
			}
		case datatype.IsText(k.Type()):
			strings++
		}
	}
	return strings >= 2 && 2*groups <= s.of(in).rows && s.of(j).rows >= max(s.of(in).rows/2, fewRows)
}

// branchesOf splits the aggregate call c if its argument is a CASE that reads columns outside fields. It returns the WHEN conditions, and one copy of c
// per branch with that branch's value as the argument; ELSE comes last. For any other call it returns c as the only branch.
func branchesOf(c logical.AggCall, fields []logical.Field) (conds []expr.Expr, branches []logical.AggCall) {
	if len(c.Args) == 1 {
		if choice, ok := c.Args[0].(*expr.Case); ok && !covers(fields, choice) {
			for _, w := range choice.Whens {
				c.Args = []expr.Expr{w.Then}
				conds, branches = append(conds, w.Cond), append(branches, c)
			}
			c.Args = []expr.Expr{choice.Else}
		}
	}
	return conds, append(branches, c)
}

// adds reports whether the call c can be computed before a join: its partial results can be merged, and it cannot fail on rows that the join would drop.
func (s *estimator) adds(in logical.Node, c logical.AggCall) bool {
	if c.Distinct || c.Filter != nil || !allOf(c.Args, plainArithmetic) {
		return false
	}
	if c.Name != "sum" {
		return c.Traits().Counts || isExtreme(c) || (c.Name == "avg" && c.Args[0].Type().ID() == arrow.FLOAT64)
	}
	if datatype.IsText(c.Args[0].Type()) { // it would warn of the words in those rows
		return false
	}
	// No part of the sum may overflow.
	if d, ok := c.Out.T.(*arrow.Decimal128Type); ok {
		return d.Precision < 38
	}
	o := s.origin(in, c.Args[0])
	if l, ok := c.Args[0].(*expr.Literal); ok {
		o.hi, _ = number(l.Value)
		o.lo, o.whole = o.hi, true
	}
	return c.Args[0].Type().ID() != arrow.INT64 || o.whole && max(-o.lo, o.hi) <= 1<<32
}

// plainArithmetic reports whether e only combines columns and constants by operators on decimals and doubles that never fail.
func plainArithmetic(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	if !ok {
		return cannotFail(e)
	}
	if call.Name == expr.CastName {
		return call.T.ID() == arrow.FLOAT64 && datatype.IsInteger(call.Args[0].Type()) && plainArithmetic(call.Args[0])
	}
	traits, fractional := call.Traits(), call.T.ID() == arrow.DECIMAL128 || datatype.IsFloating(call.T)
	return fractional && traits.NeverFails.Holds(call) && traits.Nulls == funcs.NullIfAny && allOf(call.Args, plainArithmetic)
}

// groupSide rewrites the given aggregate so that a second aggregate groups one input of the join below it. side is the index of that input. plain is an
// equivalent form of the aggregate that reads the join directly.
func groupSide(env *Env, a, plain *logical.Aggregate, side int) (logical.Node, error) {
	join := *plain.Input.(*logical.Join)
	inputs := join.Inputs()
	lower, upper := &logical.Aggregate{Input: inputs[side]}, *a
	var from []logical.Field
	for _, f := range inputs[side].Fields() {
		reads := func(e expr.Expr) bool { return slices.Contains(expr.Columns(e), f.ID) }
		if slices.ContainsFunc(join.On, reads) || slices.ContainsFunc(plain.Keys, reads) {
			from, lower.Keys = append(from, f), append(lower.Keys, f.Column(join.At))
			f.ID = env.NewID()
			lower.Out = append(lower.Out, f)
		}
	}
	inputs[side] = lower
	join.Left, join.Right, join.On = inputs[0], inputs[1], logical.Renumber(join.On, from, lower.Out)

	out := &logical.Project{Input: &upper, Out: a.Fields()}
	for _, f := range a.Out {
		out.Exprs = append(out.Exprs, f.Column(join.At))
	}
	upper.Calls = nil
	m := &expr.Builder{At: join.At}
	twice := func(c logical.AggCall, first, second string) expr.Expr {
		conds, branches := branchesOf(c, lower.Input.Fields())
		value := addCall(env, m, lower, first, branches[len(conds)].Args...)
		for i, cond := range slices.Backward(conds) {
			value = m.When(cond, addCall(env, m, lower, first, branches[i].Args...), value)
		}
		return addCall(env, m, &upper, second, value)
	}
	for _, c := range plain.Calls {
		var value expr.Expr
		switch traits := c.Traits(); {
		case traits.Counts: // the group of the empty set exists without rows
			value = m.Call("coalesce", twice(c, c.Name, traits.MergedBy), expr.BigInt(0))
		case c.Name == "avg":
			value = m.Call("/", twice(c, "sum", "sum"), twice(c, "count", "sum"))
		default:
			value = twice(c, c.Name, traits.MergedBy)
		}
		out.Exprs = append(out.Exprs, m.Cast(value, c.Out.T))
	}

	keys := logical.Renumber(plain.Keys, from, lower.Out)
	if sets, ok := a.Input.(*logical.GroupingSets); ok {
		p := &logical.Project{Input: &join, Exprs: keys, Out: slices.Clone(plain.Out)}
		for i, c := range upper.Calls {
			if _, ok := c.Args[0].(*expr.Column); !ok {
				value := logical.Field{ID: env.NewID(), Name: c.Name, T: c.Args[0].Type()}
				p.Exprs, p.Out = append(p.Exprs, c.Args[0]), append(p.Out, value)
				upper.Calls[i].Args = []expr.Expr{value.Column(c.At)}
			}
		}
		for _, c := range lower.Calls {
			p.Exprs, p.Out = append(p.Exprs, c.Out.Column(c.At)), append(p.Out, c.Out)
		}
		upper.Input = sets.With(p)
	} else {
		upper.Input, upper.Keys = &join, keys
	}
	return out, m.Err
}

// addCall adds a call to the aggregate a, unless it is already there, and returns its column. Any error is recorded in m.
func addCall(env *Env, m *expr.Builder, a *logical.Aggregate, name string, args ...expr.Expr) expr.Expr {
	if m.Err != nil {
		return nil
	}
	for _, c := range a.Calls {
		if c.Name == name && slices.EqualFunc(c.Args, args, expr.Equal) {
			return c.Out.Column(m.At)
		}
	}
	var bound funcs.AggBound
	if bound, m.Err = funcs.FindAggregate(name).Bind(expr.Args(args)); m.Err != nil {
		return nil
	}
	c := logical.AggCall{Name: name, Args: args, Out: logical.Field{ID: env.NewID(), Name: name, T: bound.Type}, At: m.At}
	a.Calls = append(a.Calls, c)
	return c.Out.Column(m.At)
}
