package bind

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// scalar binds (select …) as a value. In Trino's dialect, several columns make a row.
func (p *exprContext) scalar(q *ast.Query, at diag.Span) (expr.Expr, error) {
	n, err := p.subPlan(q, at)
	if err != nil {
		return nil, err
	}
	if cols := columnsOf(n, ""); len(cols) != 1 {
		if !p.b.d.TrinoWords {
			return nil, diag.At(q.Span(), diag.Type, "a scalar subquery must return one column, not %d", len(cols))
		}
		unlike(cols, nil)
		var names []string
		for _, c := range cols {
			names = append(names, c.Name)
		}
		if n, err = p.b.asRows(n, names, at); err != nil {
			return nil, err
		}
	}
	list, ok := n.(*logical.Project)
	if ok && needsOuterRow(list.Exprs[0], list.Input.Fields()) && !p.b.uncorrelated.Has(n) {
		return p.afterJoin(list.Exprs[0], list.Input, at)
	}
	row, err := p.onlyRow(n, at)
	if err != nil {
		return nil, err
	}
	return row[0], nil
}

// afterJoin returns the value of item for the only row of n, computed in the enclosing query.
func (p *exprContext) afterJoin(item expr.Expr, n logical.Node, at diag.Span) (expr.Expr, error) {
	operands, ids := &logical.Project{Input: n}, expr.Columns(item)
	for _, f := range n.Fields() {
		if slices.Contains(ids, f.ID) {
			operands.Exprs, operands.Out = append(operands.Exprs, f.Column(at)), append(operands.Out, f)
		}
	}
	m := build(at)
	if !isOneRow(n) || len(operands.Out) == 0 {
		found := p.b.field("", "found", datatype.Bool)
		operands.Exprs, operands.Out = append(operands.Exprs, expr.Bool(true)), append(operands.Out, found)
		item = m.When(found.Column(at), item, expr.Null(item.Type()))
	}
	row, err := p.onlyRow(operands, at)
	if err = cmp.Or(err, m.Err); err != nil {
		return nil, err
	}
	values := map[uint32]expr.Expr{}
	for i, f := range operands.Out {
		values[f.ID] = row[i]
	}
	return replaceColumns(item, values), nil
}

// onlyRow joins the subquery n and returns the values of its row, which are NULL if it has none.
func (p *exprContext) onlyRow(n logical.Node, at diag.Span) ([]expr.Expr, error) {
	var row []expr.Expr
	for _, f := range n.Fields() {
		row = append(row, f.Column(at))
	}
	if p.b.uncorrelated.Has(n) {
		if !isOneRow(n) {
			n = &logical.EnforceSingleRow{Input: n, At: at}
		}
		p.attach(subqueryJoin{kind: logical.Inner, right: n, at: at})
		return row, nil
	}
	if !decorrelate.AtMostOneRow(n) {
		return p.checkedRow(n, at)
	}
	sub, err := decorrelate.Pull(p.b.decorrelation(p.scope.outer), n, p.values)
	if err != nil {
		return nil, err
	}
	if sub.EmptyGroup == nil {
		p.attach(subqueryJoin{kind: logical.Left, right: sub.Node, on: sub.Conds, at: at})
		return row, nil
	}
	row, passed, err := p.aggregated(sub, at)
	if err != nil || passed == nil {
		return row, err
	}
	return onlyIf(passed, row, at)
}

// onlyIf returns expressions that have the values of row where cond is true, and are NULL elsewhere.
func onlyIf(cond expr.Expr, row []expr.Expr, at diag.Span) ([]expr.Expr, error) {
	m := build(at)
	row = logical.MapList(row, func(x expr.Expr) expr.Expr { return m.When(cond, x, expr.Null(x.Type())) })
	return row, m.Err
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
		empty := sub.EmptyGroup[f.ID]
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

// checkedRow is onlyRow for a correlated subquery that may have several rows. The query fails only if a row of the
// enclosing query matches more than one.
func (p *exprContext) checkedRow(n logical.Node, at diag.Span) ([]expr.Expr, error) {
	rows := logical.AggCall{Name: "count", Out: p.b.field("", "rows", datatype.BigInt), At: at}
	one := &logical.Aggregate{Input: n, Calls: []logical.AggCall{rows}}
	pick := funcs.FindAggregate("any_value")
	var row []expr.Expr
	for _, f := range n.Fields() {
		bound, err := pick.Bind([]funcs.Arg{{Type: f.T}})
		if err != nil {
			return nil, diag.Place(err, at)
		}
		args := []expr.Expr{f.Column(at)}
		out := p.b.resultField(f.Name, bound.Type, args...)
		one.Calls = append(one.Calls, logical.AggCall{Name: pick.Name, Args: args, Out: out, At: at})
		row = append(row, out.Column(at))
	}
	sub, err := decorrelate.Pull(p.b.decorrelation(p.scope.outer), one, p.values)
	if err != nil {
		return nil, err
	}
	p.attach(subqueryJoin{kind: logical.Left, right: sub.Node, on: sub.Conds, at: at})
	checked, err := meaning.NewCall("sq_count_check", []expr.Expr{rows.Out.Column(at)}, at)
	if err != nil {
		return nil, err
	}
	return onlyIf(checked, row, at)
}
