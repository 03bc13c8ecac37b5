package bind

import (
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// scalar binds (select …) as a value.
func (p *exprContext) scalar(q *ast.Query, at diag.Span) (expr.Expr, error) {
	sub, err := p.sub(q, at)
	if err != nil {
		return nil, err
	}
	if sub.Width != 1 {
		return nil, diag.At(q.Span(), diag.Type, "a scalar subquery must return one column, not %d", sub.Width)
	}
	switch {
	case sub.EmptyGroup != nil:
		values, passed, err := p.aggregated(sub, at)
		if err != nil || passed == nil {
			return values[0], err
		}
		m := build(at)
		out := m.When(passed, values[0], expr.Null(values[0].Type()))
		return out, m.Err
	case sub.AtMostOneRow:
		p.attach(subqueryJoin{kind: logical.Left, right: sub.Node, on: sub.Conds, at: at})
		return sub.Node.Fields()[0].Column(at), nil
	case !sub.Independent():
		return p.correlated(sub, at)
	}
	n := sub.Node
	if !isOneRow(n) {
		n = &logical.EnforceSingleRow{Input: n, At: at}
	}
	p.attach(subqueryJoin{kind: logical.Inner, right: n, at: at})
	return n.Fields()[0].Column(at), nil
}

// isOneRow reports whether n always has exactly one row.
func isOneRow(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Project:
		return isOneRow(n.Input)
	case *logical.Aggregate:
		return len(n.Keys) == 0
	case *logical.Values:
		return len(n.Rows) == 1
	}
	return false
}

// aggregated joins a correlated aggregate subquery, which has one row per value of its correlation keys. It returns the subquery's values. The second
// result is a condition that is true if the subquery yields a row, or nil if it always yields one. For an outer row without a match, the values are
// those of the aggregate over no rows, such as 0 for a count.
func (p *exprContext) aggregated(sub decorrelate.Subquery, at diag.Span) (values []expr.Expr, passed expr.Expr, err error) {
	right, m := sub.Node, build(at)
	var found expr.Expr
	value := func(f logical.Field) expr.Expr {
		empty := expr.Fold(sub.EmptyGroup[f.ID], p.b.env.Session)
		if expr.IsNull(empty) {
			return f.Column(at)
		}
		if found == nil {
			mark := p.b.field("", "found", datatype.Bool)
			n := &logical.Project{Input: right}
			for _, g := range right.Fields() {
				n.Exprs, n.Out = append(n.Exprs, g.Column(at)), append(n.Out, g)
			}
			n.Exprs, n.Out = append(n.Exprs, expr.Bool(true)), append(n.Out, mark)
			right, found = n, mark.Column(at)
		}
		return m.When(m.Call("isnull", found), empty, f.Column(at))
	}
	for _, f := range sub.Node.Fields()[:sub.Width] {
		values = append(values, value(f))
	}
	if sub.HavingPassed.ID != 0 {
		passed = value(sub.HavingPassed)
	}
	if m.Err == nil {
		p.attach(subqueryJoin{kind: logical.Left, right: right, on: sub.Conds, at: at})
	}
	return values, passed, m.Err
}

// correlated joins a correlated scalar subquery that has no aggregate. The query fails only if a row of the enclosing query actually matches more than
// one row.
func (p *exprContext) correlated(sub decorrelate.Subquery, at diag.Span) (expr.Expr, error) {
	f := sub.Node.Fields()[0]
	n := &logical.Aggregate{Input: sub.Node}
	on, err := decorrelate.KeyBy(p.b.decorrelation(p.scope.outer), n, sub.Conds, p.values)
	if err != nil {
		return nil, err
	}
	pick := funcs.FindAggregate("any_value")
	if pick == nil {
		return nil, diag.At(at, diag.Internal, "the aggregate function any_value is not registered")
	}
	bound, err := pick.Bind([]funcs.Arg{{Type: f.T}})
	if err != nil {
		return nil, diag.Place(err, at)
	}
	rows := logical.AggCall{Name: "count", Out: p.b.field("", "rows", datatype.BigInt), At: at}
	value := logical.AggCall{Name: pick.Name, Args: []expr.Expr{f.Column(at)}, Out: p.b.field("", f.Name, bound.Type), At: at}
	p.b.carryPicked(value.Out, value.Name, value.Args)
	n.Calls = []logical.AggCall{rows, value}
	p.attach(subqueryJoin{kind: logical.Left, right: n, on: on, at: at})
	m := build(at)
	out := m.When(m.Call("sq_count_check", rows.Out.Column(at)), value.Out.Column(at), nil)
	return out, m.Err
}
