package optimize

import (
	"context"

	"github.com/winnowdb/winnow/planner/logical"
)

// pushLimit pushes a Limit down to the scans below it, so that their tasks can stop after enough rows. The limit passes through nodes that return every
// input row: projections, unions, and the left side of a left join.
func pushLimit(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		lim, ok := n.(*logical.Limit)
		if !ok || lim.Count <= 0 {
			return n, nil
		}
		return lim.With(limitInput(lim.Input, lim.Offset+lim.Count)), nil
	})
}

// limitInput returns n changed so that it can stop soon after count rows.
func limitInput(n logical.Node, count int64) logical.Node {
	switch n := n.(type) {
	case *logical.Project:
		return n.With(limitInput(n.Input, count))
	case *logical.Scan:
		c := *n
		if c.Sample == nil && c.Table.Handler == "" && (c.Limit == 0 || count < c.Limit) {
			c.Limit = count
		}
		return &c
	case *logical.Limit:
		if n.Count >= 0 && n.Count <= count {
			return n
		}
		return n.With(limitInput(n.Input, n.Offset+count))
	case *logical.Union:
		in := make([]logical.Node, len(n.In))
		for i, child := range n.In {
			in[i] = limitInput(child, count)
		}
		return n.With(in...)
	case *logical.Join:
		if n.Kind == logical.Left {
			return n.With(limitInput(n.Left, count), n.Right)
		}
	}
	return n
}
