package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// sinkSemiJoins moves a semi-join below the joins of its left side, to the input whose columns it uses, so that IN (SELECT …) removes rows before they
// are joined.
//
// A semi-join that cannot broadcast is not moved, because it would need an exchange for rows that the joins may remove. A semi-join with a large right
// side is not moved either if the joins return fewer rows than the target input has.
func sinkSemiJoins(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	measureJoined(ctx, env, n)
	s := newEstimator(ctx, env)
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		j, ok := n.(*logical.Join)
		if !ok || j.Kind != logical.Semi || slices.ContainsFunc(j.On, expr.IsVolatile) || !mayHoldJoin(j.Left) {
			return n, nil
		}
		if err := env.Meter.Err(); err != nil {
			return nil, err
		}
		if b, known := s.bytes(j.Right); !j.Broadcast && (!known || b > env.BroadcastBytes) {
			return n, nil
		}
		if sunk, ok := sink(j, j.Left, j.On); ok && s.worthSinking(sunk, j) {
			return sunk, nil
		}
		return n, nil
	})
}

// mayHoldJoin reports whether n is more than a chain of semi-joins and anti-joins on a scan, which sink would search
// in vain.
func mayHoldJoin(n logical.Node) bool {
	for {
		j, ok := n.(*logical.Join)
		if !ok || j.Kind != logical.Semi && j.Kind != logical.Anti {
			return len(n.Inputs()) > 0
		}
		n = j.Left
	}
}

// worthSinking reports whether the semi-join j does less work when moved down into n than in its original position.
func (s *estimator) worthSinking(n logical.Node, j *logical.Join) bool {
	if sunk, ok := n.(*logical.Join); ok && sunk.Right == j.Right {
		rows := s.of(sunk.Left).rows
		return s.of(j.Right).rows <= max(rows/2, fewRows) || s.of(j.Left).rows >= rows/2
	}
	return slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return s.worthSinking(in, j) })
}

// sink returns n with the semi-join j moved onto an input of a join within n. The last argument is the condition of j, expressed over the fields of n.
// The boolean is false if n has no join that j can move below.
func sink(j *logical.Join, n logical.Node, on []expr.Expr) (logical.Node, bool) {
	if slices.ContainsFunc(on, needsGuard) {
		return nil, false
	}
	onto := func(side logical.Node) logical.Node {
		if sunk, ok := sink(j, side, on); ok {
			return sunk
		}
		c := *j
		c.Left, c.On = side, on
		return &c
	}
	switch n := n.(type) {
	case *logical.Filter:
		if slices.ContainsFunc(n.Conds, expr.IsVolatile) {
			return nil, false
		}
		in, ok := sink(j, n.Input, on)
		return n.With(in), ok
	case *logical.Project:
		moved := make([]expr.Expr, len(on))
		for i, c := range on {
			var ok bool
			if moved[i], ok = inline(c, n.Out, n.Exprs); !ok {
				return nil, false
			}
		}
		mayReveal := !allOf(moved, cannotFail) || slices.ContainsFunc(moved, expr.ChecksCasts)
		if slices.ContainsFunc(moved, expr.IsVolatile) || (n.Barrier && mayReveal) {
			return nil, false
		}
		in, ok := sink(j, n.Input, moved)
		return n.With(in), ok
	case *logical.Join:
		left, right := false, false
		for _, c := range on {
			for _, id := range expr.Columns(c) {
				left, right = left || logical.Output(n.Left).Has(id), right || logical.Output(n.Right).Has(id)
			}
		}
		switch {
		case left == right: // it uses both sides, or neither
		case left && (n.Kind == logical.Semi || n.Kind == logical.Anti):
			in, ok := sink(j, n.Left, on)
			return n.With(in, n.Right), ok
		case left && (n.Kind == logical.Inner || n.Kind == logical.Left):
			return n.With(onto(n.Left), n.Right), true
		case right && n.Kind == logical.Inner:
			return n.With(n.Left, onto(n.Right)), true
		}
	}
	return nil, false
}
