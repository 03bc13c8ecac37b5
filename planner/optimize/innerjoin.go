package optimize

import (
	"context"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
)

// makeInner turns an outer join into an inner join if a condition above it rejects the NULL-padded rows that the outer join adds. The inner join can be
// reordered, and the condition can move below it.
func makeInner(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	shared := findShared(n)
	for id, in := range shared.inputs {
		shared.inputs[id] = withoutNulls(in, set{})
	}
	return shared.put(withoutNulls(n, set{})), nil
}

// withoutNulls turns outer joins in n into inner joins where possible. The given set lists the columns that must not be NULL: the nodes above n drop
// every row that has a NULL in one of them.
func withoutNulls(n logical.Node, needed set) logical.Node {
	switch n := n.(type) {
	case *logical.Shared:
		return n
	case *logical.Filter:
		defer needed.remove(needed.lend(neededBy(n.Conds)...))
		return n.With(withoutNulls(n.Input, needed))
	case *logical.Project:
		below := set{}
		for i, e := range n.Exprs {
			if col, ok := e.(*expr.Column); ok && needed[n.Out[i].ID] {
				below[col.ID] = true
			}
		}
		return n.With(withoutNulls(n.Input, below))
	case *logical.Join:
		j := *n
		left := (j.Kind == logical.Right || j.Kind == logical.Full) && needed.hasAny(logical.Output(j.Left))
		right := needed.hasAny(logical.Output(j.Right))
		switch {
		case j.Kind == logical.Left && right, j.Kind == logical.Right && left, j.Kind == logical.Full && left && right:
			j.Kind = logical.Inner
		case j.Kind == logical.Full && left:
			j.Kind = logical.Left
		case j.Kind == logical.Full && right:
			j.Kind = logical.Right
		}
		if j.Kind == logical.Inner || j.Kind == logical.Semi {
			defer needed.remove(needed.lend(neededBy(j.On)...))
		}
		j.Left, j.Right = withoutNulls(j.Left, needed), withoutNulls(j.Right, needed)
		return &j
	}
	return overInputs(n, func(in logical.Node) logical.Node { return withoutNulls(in, set{}) })
}

// neededBy returns columns that cannot be NULL in any row that satisfies conds.
func neededBy(conds []expr.Expr) (columns []expr.Expr) {
	for _, c := range expr.Conjuncts(conds...) {
		if call, ok := c.(*expr.Call); ok && call.Traits().Nulls == funcs.FalseIfNull {
			c = call.Args[0]
		}
		columns = append(columns, expr.NullingColumns(c)...)
	}
	return columns
}
