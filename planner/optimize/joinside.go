package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op/join"
	"github.com/winnowdb/winnow/planner/logical"
)

// chooseSides makes the smaller side of a join the right side, from which the hash table is built, and broadcasts it if it is small. Swapping the sides
// turns a left, semi or anti join into its right-hand variant, which cannot broadcast. Such a join is therefore swapped only if its right side is much
// larger. A lookup, such as that of LIKE, can also decide the sides; see sideForLookup.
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
		var indexed logical.Node
		if known && !j.Broadcast {
			indexed = s.sideForLookup(j, small(left), small(right))
		}
		switch {
		case indexed == j.Right:
		case indexed == j.Left:
			plan = swap(&out, exchanged[j.Kind])
			right = left
		case j.Kind == logical.Inner && known && left < right && !j.Broadcast:
			plan = swap(&out, logical.Inner)
			right = left
		case j.Kind == logical.Right && (small(left) || !known || left <= right):
			plan = swap(&out, logical.Left)
			right = left
		case losesBroadcast(j.Kind) && known && !j.Broadcast && hasKeys(j) && (left < right && !small(right) || s.muchSmaller(j.Left, j.Right)):
			plan = swap(&out, exchanged[j.Kind])
		}
		if small(right) && out.Kind.ByLeftRow() {
			out.Broadcast = true
		}
		return plan, nil
	})
}

// exchanged maps a join kind to the kind that returns the same rows when the sides are swapped.
var exchanged = map[logical.JoinKind]logical.JoinKind{
	logical.Inner: logical.Inner, logical.Left: logical.Right, logical.Right: logical.Left, logical.Full: logical.Full,
	logical.Semi: logical.RightSemi, logical.Anti: logical.RightAnti,
}

func losesBroadcast(k logical.JoinKind) bool { return k.ByLeftRow() && !exchanged[k].ByLeftRow() }

// sideForLookup returns the input of j that should be indexed for the conditions other than keys, or nil if they have
// no preference. An input is small if it could be broadcast.
func (s *estimator) sideForLookup(j *logical.Join, smallLeft, smallRight bool) logical.Node {
	left, right := s.of(j.Left).rows, s.of(j.Right).rows
	if _, canSwap := exchanged[j.Kind]; !canSwap || left*right <= fewRows {
		return nil
	}
	inLeft, inRight, keyed := searchable(j, j.Left), searchable(j, j.Right), hasKeys(j)
	otherwiseAllPairs := !keyed && min(inLeft, inRight) == 0
	// Indexing the larger input costs more than testing each of its rows against a few others.
	pays := func(rows, others float64, small bool) bool {
		return rows <= others || (otherwiseAllPairs && (others > 1000 || (small && others > 20)))
	}
	switch {
	case inRight > inLeft && pays(right, left, smallRight):
		return j.Right
	case inLeft > inRight && pays(left, right, smallLeft):
		return j.Left
	case otherwiseAllPairs || keyed || j.Kind == logical.Inner:
	// Without keys, a join that keeps right rows runs in one task. That is no loss if it would scan only a list.
	case smallLeft && s.muchSmaller(j.Left, j.Right):
		return j.Left
	case smallRight && s.muchSmaller(j.Right, j.Left):
		return j.Right
	}
	return nil
}

// searchable counts the conditions of j, other than keys, that can use an index of the given input.
func searchable(j *logical.Join, indexed logical.Node) int {
	left, right, inIndex := logical.Output(j.Left), logical.Output(j.Right), logical.Output(indexed)
	conds := slices.DeleteFunc(slices.Clone(j.On), func(c expr.Expr) bool {
		_, _, isKey := sides(c, left, right)
		return isKey
	})
	if len(conds) == 0 {
		return 0
	}
	bySide := func(e expr.Expr) expr.Expr {
		if c, ok := e.(*expr.Column); ok && inIndex.Covers(c) {
			return &expr.Column{Index: 1, T: c.T}
		} else if ok {
			return &expr.Column{T: c.T}
		}
		return e
	}
	return join.Searchable(expr.Rewrite(expr.All(conds), bySide), 1, j.Kind > logical.Full)
}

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

// searchCandidates only marks the joins that have no lookup, because the operator finds the lookups itself.
func searchCandidates(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return markSearches(n, false)
}

// testAllPairs makes joins test their conditions on all pairs with equal keys.
func testAllPairs(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return markSearches(n, true)
}

func markSearches(n logical.Node, allPairs bool) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		if j, ok := n.(*logical.Join); ok {
			c := *j
			c.AllPairs = allPairs
			c.NoLookup = len(j.On) > 0 && !hasKeys(j) && (allPairs || searchable(j, j.Right) == 0)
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
