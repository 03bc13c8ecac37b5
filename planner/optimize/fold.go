package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/logical"
)

// fold evaluates constant expressions. It removes filters that are always true, and replaces a node that can have no
// rows with an empty relation.
func fold(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		before := env.folder.Bytes
		n = logical.MapExprs(n, func(e expr.Expr) expr.Expr { return env.folder.Fold(ctx, e, env.Session, env.WarnValues) })
		if err := env.Meter.Add((env.folder.Bytes - before) / effort.TermBytes); err != nil {
			return nil, err
		}
		if hasNoRows(n) {
			return &logical.Values{Out: n.Fields()}, nil
		}
		if f, ok := n.(*logical.Filter); ok {
			return filtered(f.Input, slices.DeleteFunc(expr.Conjuncts(f.Conds...), expr.IsTrue)), nil
		}
		if s, ok := n.(*logical.Scan); ok { // a copy
			s.Filters = slices.DeleteFunc(s.Filters, expr.IsTrue)
		}
		return n, nil
	})
}

// hasNoRows reports whether n, whose inputs are folded, tests a condition that is never true or joins with nothing.
func hasNoRows(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Filter:
		return slices.ContainsFunc(n.Conds, isNeverTrue)
	case *logical.Scan:
		return slices.ContainsFunc(n.Filters, isNeverTrue)
	case *logical.Join:
		needsRight, needsLeft := mayFilter(n.Kind)
		return (needsLeft && isEmpty(n.Left)) || (needsRight && isEmpty(n.Right))
	}
	return false
}

func isNeverTrue(cond expr.Expr) bool {
	switch operatorOf(cond) {
	case "and":
		return slices.ContainsFunc(expr.Children(cond), isNeverTrue)
	case "or":
		return allOf(expr.Children(cond), isNeverTrue)
	}
	return expr.IsFalse(cond) || expr.IsNull(cond)
}

// isEmpty reports whether n computes its rows from those of an empty relation.
func isEmpty(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Values:
		return len(n.Rows) == 0
	case *logical.Aggregate:
		return len(n.Keys) > 0 && n.Always == nil && isEmpty(n.Input)
	case *logical.Project, *logical.Filter, *logical.Sort, *logical.Window, *logical.Generate, *logical.Shared:
		return isEmpty(n.Inputs()[0])
	}
	return false
}
