package decorrelate

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// When a condition moves up, the nodes that it passes see the rows that it would have removed. This file keeps those rows
// from the expressions that can fail.

// FailsOnRows reports whether it depends on the row whether e fails.
func FailsOnRows(e expr.Expr) bool {
	return expr.CanFail(expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		_, isCall := x.(*expr.Call)
		if isCall && !slices.ContainsFunc(expr.Children(x), isVariable) {
			return expr.Null(x.Type())
		}
		return x
	}))
}

func isVariable(e expr.Expr) bool {
	_, constant := e.(*expr.Literal)
	return !constant
}

// Links reports whether cond is an equality between the two sides of a join in rows. Such a condition must not be
// delayed, or the join would make all pairs.
func Links(cond expr.Expr, rows logical.Node) bool {
	switch n := rows.(type) {
	case *logical.Filter, *logical.Generate:
		return Links(cond, n.Inputs()[0])
	case *logical.Join:
		_, _, other, ok := equality(cond, n.Right.Fields())
		return ok && ReadsAny(other, n.Left.Fields()) || Links(cond, n.Left) || Links(cond, n.Right)
	}
	return false
}

// lift divides conditions on the rows of in into those that stay and those that move up: the correlated ones, and with
// them those that can fail.
func lift(in Subquery, conds []expr.Expr) (own, lifted []expr.Expr) {
	fields := in.Node.Fields()
	correlated := len(in.Conds) > in.applied || len(outerIn(conds, fields)) > 0
	for _, c := range conds {
		needsGuard := correlated && FailsOnRows(c) && !expr.IsVolatile(c) && !Links(c, in.Node)
		if needsGuard || !readsOnly(c, fields) {
			lifted = append(lifted, c)
		} else {
			own = append(own, c)
		}
	}
	return own, lifted
}

// guardKeys protects the equalities in added whose inner side can fail, because a join computes its keys for all rows.
func (d *decorrelator) guardKeys(in Subquery, added []expr.Expr) (Subquery, error) {
	var guards []expr.Expr
	fails := false
	for _, c := range in.Conds {
		_, inner, outer, ok := equality(c, in.Node.Fields())
		switch {
		case !ok || len(expr.Columns(outer)) == 0:
		case !FailsOnRows(inner):
			guards = append(guards, c)
		case slices.Contains(added, c):
			fails = true
		}
	}
	if !fails || len(guards) == 0 {
		return in, nil
	}
	var err error
	in.Node, err = d.matching(in.Node, guards)
	return in, err
}

// pullInput pulls the conditions out of the only input of n, and protects the expressions of n.
func (d *decorrelator) pullInput(n logical.Node) (Subquery, error) {
	in, err := d.pullUp(n.Inputs()[0])
	if err != nil {
		return Subquery{}, err
	}
	return d.protect(in, exprsOf(n))
}

// protect restricts the rows of in if one of the expressions that are computed from them can fail.
func (d *decorrelator) protect(in Subquery, computed []expr.Expr) (Subquery, error) {
	if !slices.ContainsFunc(computed, FailsOnRows) {
		return in, nil
	}
	if in.HavingPassed.ID != 0 {
		return Subquery{}, errStays
	}
	return d.restrict(in)
}

// restrict removes the rows that belong to no row of the enclosing query. The conditions that only moved up because they
// can fail are then done with.
func (d *decorrelator) restrict(in Subquery) (Subquery, error) {
	if in.applied == len(in.Conds) {
		return in, nil
	}
	fields := in.Node.Fields()
	var err error
	in.Node, err = d.matching(in.Node, in.Conds)
	in.Conds = slices.DeleteFunc(slices.Clone(in.Conds), func(c expr.Expr) bool { return readsOnly(c, fields) })
	in.applied = len(in.Conds)
	return in, err
}

// matching returns the rows of n that satisfy conds for some row of the enclosing query.
func (d *decorrelator) matching(n logical.Node, conds []expr.Expr) (logical.Node, error) {
	columns := fieldsOf(outerIn(conds, n.Fields()))
	further := slices.ContainsFunc(columns, func(f logical.Field) bool { return d.env.Further(f.ID) })
	if further || slices.ContainsFunc(conds, expr.IsVolatile) {
		return nil, errStays
	}
	values, ok := d.outer(identities(columns))
	if !ok {
		return nil, errStays
	}
	on := logical.Renumber(conds, columns, values.Fields())
	return &logical.Join{Kind: logical.Semi, Left: n, Right: values, On: on, At: conds[0].Span()}, nil
}
