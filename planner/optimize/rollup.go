package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// mergeGroupingSets marks the GroupingSets nodes whose sets can be computed by first grouping by all keys and then merging those groups. This avoids
// repeating each input row for each set.
func mergeGroupingSets(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		agg, ok := n.(*logical.Aggregate)
		if !ok {
			return n, nil
		}
		sets, ok := agg.Input.(*logical.GroupingSets)
		if !ok || len(sets.Sets) < 2 || len(sets.Keys) == 0 || !readsSetsAsKeys(agg, sets) {
			return n, nil
		}
		if slices.ContainsFunc(agg.Calls, func(c logical.AggCall) bool { return c.Distinct || !c.Traits().IgnoresOrder }) {
			return n, nil
		}
		merged := *sets
		merged.Merged = true
		return agg.With(&merged), nil
	})
}

// readsSetsAsKeys checks the columns whose values differ between the grouping sets. It reports whether agg uses each of them as exactly one grouping
// key, and nowhere else.
func readsSetsAsKeys(agg *logical.Aggregate, sets *logical.GroupingSets) bool {
	unread := set{sets.ID.ID: true}
	for _, f := range sets.Out {
		unread[f.ID] = true
	}
	var others []expr.Expr
	for _, k := range agg.Keys {
		if col, ok := k.(*expr.Column); ok && unread[col.ID] {
			delete(unread, col.ID)
		} else {
			others = append(others, k)
		}
	}
	for _, c := range agg.Calls {
		if others = append(others, c.Args...); c.Filter != nil {
			others = append(others, c.Filter)
		}
	}
	return len(unread) == 0 && allOf(others, logical.Output(sets.Input).Covers)
}
