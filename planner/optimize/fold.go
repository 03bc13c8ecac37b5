package optimize

import (
	"context"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/logical"
)

// fold evaluates constant expressions. It removes filters that are always true, and replaces the input of a filter that is never true with an empty
// relation.
func fold(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		before := env.folder.Bytes
		n = logical.MapExprs(n, func(e expr.Expr) expr.Expr { return env.folder.Fold(ctx, e, env.Session, env.WarnValues) })
		if err := env.Meter.Add((env.folder.Bytes - before) / effort.TermBytes); err != nil {
			return nil, err
		}
		f, ok := n.(*logical.Filter)
		if !ok {
			return n, nil
		}
		var keep []expr.Expr
		for _, c := range expr.Conjuncts(f.Conds...) {
			switch {
			case expr.IsTrue(c):
			case expr.IsFalse(c) || expr.IsNull(c):
				return &logical.Values{Out: f.Fields()}, nil
			default:
				keep = append(keep, c)
			}
		}
		return filtered(f.Input, keep), nil
	})
}
