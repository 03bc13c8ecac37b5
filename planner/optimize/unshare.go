package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/planner/logical"
)

// unshare gives an aggregate its own scan of a shared table if it asks only which partition values occur, as
// (select max(day) from cte) does. readFirstRows makes that scan cheap, and the other uses no longer read all partitions
// for its sake. Other uses stay shared, since pushdown prunes by the disjunction of their conditions.
func unshare(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	if len(findShared(n).order) == 0 {
		return n, nil
	}
	changed := false
	out, err := rewrite(withStated(n), func(n logical.Node) (logical.Node, error) {
		agg, ok := n.(*logical.Aggregate)
		if !ok || !ignoresDuplicates(agg) || !onlyRearranges(agg.Input) || len(findShared(agg).order) == 0 {
			return n, nil
		}
		own := (&pruner{}).plan(withOwnScans(env, agg))
		if slices.ContainsFunc(Partitions(own), readsFiles) {
			return n, nil
		}
		changed = true
		return own, nil
	})
	if !changed || err != nil {
		return n, err
	}
	return pushDerived(ctx, env, out)
}

// onlyRearranges reports whether n filters, projects and concatenates partitioned tables in a repeatable way, and is
// small enough to be copied.
func onlyRearranges(n logical.Node) bool {
	const mostCopied = 100
	for open, count := []logical.Node{n}, 0; len(open) > 0; count++ {
		fits := false
		switch n := open[0].(type) {
		case *logical.Scan:
			fits = n.Table.IsPartitioned()
		case *logical.Shared:
			fits = !n.Follows
		case *logical.Project, *logical.Filter, *logical.Union:
			fits = true
		}
		if !fits || count == mostCopied {
			return false
		}
		open = append(open[1:], open[0].Inputs()...)
	}
	return repeatable(n)
}

// withOwnScans returns a copy of n that shares nothing.
func withOwnScans(env *Env, n logical.Node) logical.Node {
	switch n := n.(type) {
	case *logical.Scan:
		own := *n
		own.ID = env.NewID()
		return &own
	case *logical.Shared:
		return &logical.Project{Input: withOwnScans(env, n.Input), Exprs: logical.Columns(n.Input.Fields()), Out: n.Out}
	}
	return overInputs(n, func(in logical.Node) logical.Node { return withOwnScans(env, in) })
}
