package optimize

import (
	"context"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// factor moves conditions that are in all branches of an OR out of it. (k = j AND x) OR (k = j AND y) becomes k = j AND (x OR y), and a join can use k =
// j as a key. It also rewrites the equalities of Athena's dialect so that they can be join keys.
func factor(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		switch n := n.(type) {
		case *logical.Filter:
			return &logical.Filter{Input: n.Input, Conds: keyed(factored(unguarded(n.Conds)))}, nil
		case *logical.Join:
			c := *n
			if c.On = factored(n.On); n.Exists || n.Kind != logical.Mark && n.Kind != logical.NullAwareAnti { // these kinds distinguish NULL from false
				c.On = keyed(factored(unguarded(c.On)))
			}
			return &c, nil
		}
		return n, nil
	})
}

// keyed rewrites Athena's equalities so that they can be join keys. Such an equality is not true for NaN or a nested
// NULL. It is true exactly when both values are identical and the value equals itself, so these two tests replace it.
func keyed(conds []expr.Expr) []expr.Expr {
	var out []expr.Expr
	for _, c := range conds {
		if call, ok := c.(*expr.Call); ok && mayBeKey(call) {
			b := expr.Builder{At: call.At}
			same, whole := b.Call("=", call.Args...), b.Call(call.Name, call.Args[0], call.Args[0])
			if b.Err == nil {
				out = append(out, same, whole)
				continue
			}
		}
		out = append(out, c)
	}
	return out
}

func mayBeKey(call *expr.Call) bool {
	if call.Name != dialect.Athena.Functions+"=" || expr.IsVolatile(call) {
		return false
	}
	x, y := call.Args[0], call.Args[1]
	return !expr.Equal(x, y) && (call.IsIEEE() || len(expr.Columns(x)) > 0 && len(expr.Columns(y)) > 0)
}

// unguarded replaces conditions of the form CASE WHEN a IS NULL THEN NULL ELSE b END, which BETWEEN produces, by a IS NOT NULL AND b. Both forms are
// true for the same rows, but the second lets a join use the comparisons in b to look up rows.
func unguarded(conds []expr.Expr) (out []expr.Expr) {
	for _, c := range expr.Conjuncts(conds...) {
		if e, ok := c.(*expr.Case); ok && len(e.Whens) == 1 && expr.IsNull(e.Whens[0].Then) {
			if test, ok := e.Whens[0].Cond.(*expr.Call); ok && test.Name == "isnull" {
				if known, err := expr.NewCall("isnotnull", test.Args, test.At); err == nil {
					out = append(out, known, e.Else)
					continue
				}
			}
		}
		out = append(out, c)
	}
	return out
}

func factored(conds []expr.Expr) []expr.Expr {
	var out []expr.Expr
	for _, c := range conds {
		out = append(out, expr.Factor(c)...)
	}
	return out
}
