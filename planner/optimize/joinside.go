package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// chooseSides makes the smaller side of a join the right side, from which the hash table is built, and broadcasts it if it is small. Swapping the sides
// turns a left, semi or anti join into its right-hand variant, which cannot broadcast. Such a join is therefore swapped only if its right side is much
// larger.
func chooseSides(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	s := newEstimator(ctx, env)
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		j, ok := n.(*logical.Join)
		if !ok {
			return n, nil
		}
		left, lok := s.bytes(j.Left)
		right, rok := s.bytes(j.Right)
		known := lok && rok
		small := func(b int64) bool { return known && b <= env.BroadcastBytes }
		out := *j
		var plan logical.Node = &out
		switch {
		case j.Kind == logical.Inner && known && left < right && !j.Broadcast:
			plan = swap(&out, logical.Inner)
			right = left
		case j.Kind == logical.Right && (small(left) || !known || left <= right):
			plan = swap(&out, logical.Left)
			right = left
		case exchanged[j.Kind] != 0 && known && !j.Broadcast && hasKeys(j) && (left < right && !small(right) || s.muchSmaller(j.Left, j.Right)):
			plan = swap(&out, exchanged[j.Kind])
		}
		if small(right) && out.Kind.ByLeftRow() {
			out.Broadcast = true
		}
		return plan, nil
	})
}

// exchanged maps a join kind to the kind that returns the same rows when the sides are swapped.
var exchanged = map[logical.JoinKind]logical.JoinKind{logical.Left: logical.Right, logical.Semi: logical.RightSemi, logical.Anti: logical.RightAnti}

// fewRows is the row count below which no plan is much faster than another.
const fewRows = 20_000

func (s *estimator) muchSmaller(a, b logical.Node) bool {
	return s.of(b).rows > max(4*s.of(a).rows, fewRows)
}

// hasKeys reports whether j has an equality between its sides.
func hasKeys(j *logical.Join) bool {
	left, right := logical.Output(j.Left), logical.Output(j.Right)
	return slices.ContainsFunc(j.On, func(c expr.Expr) bool {
		_, _, ok := sides(c, left, right)
		return ok
	})
}

// searchCandidates is a no-op: joins look up candidate rows by default, unless testAllPairs disables that.
func searchCandidates(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) { return n, nil }

// testAllPairs makes joins test their conditions on all pairs with equal keys.
func testAllPairs(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		if j, ok := n.(*logical.Join); ok {
			c := *j
			c.AllPairs = true
			return &c, nil
		}
		return n, nil
	})
}

// swap exchanges the sides of j and keeps the order of the columns.
func swap(j *logical.Join, kind logical.JoinKind) logical.Node {
	fields := j.Fields()
	j.Left, j.Right, j.Kind = j.Right, j.Left, kind
	return inOrder(j, fields)
}
