package decorrelate

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// OuterColumns returns the outer references of the plan n: the columns that it reads but does not produce. Each column is listed once.
func OuterColumns(n logical.Node) []*expr.Column {
	var found []*expr.Column
	seen := map[logical.Node]bool{}
	var walk func(logical.Node)
	walk = func(n logical.Node) {
		if seen[n] {
			return
		}
		seen[n] = true
		for _, in := range n.Inputs() {
			walk(in)
		}
		for _, c := range readsOuter(n) {
			if !slices.ContainsFunc(found, func(f *expr.Column) bool { return f.ID == c.ID }) {
				found = append(found, c)
			}
		}
	}
	walk(n)
	return found
}

// readsOuter returns the columns that n itself reads and its inputs do not have.
func readsOuter(n logical.Node) []*expr.Column {
	var fields []logical.Field
	for _, in := range n.Inputs() {
		fields = append(fields, in.Fields()...)
	}
	var found []*expr.Column
	withExprs(n, func(e expr.Expr) expr.Expr {
		expr.Walk(e, func(x expr.Expr) bool {
			if c, ok := x.(*expr.Column); ok && !logical.HasField(fields, c.ID) {
				found = append(found, c)
			}
			return true
		})
		return e
	})
	return found
}

// withExprs returns a copy of n with f applied to each expression in which the binder allows columns of an enclosing query.
func withExprs(n logical.Node, f func(expr.Expr) expr.Expr) logical.Node {
	all := func(list []expr.Expr) []expr.Expr {
		list = slices.Clone(list)
		for i, e := range list {
			list[i] = f(e)
		}
		return list
	}
	optional := func(e expr.Expr) expr.Expr {
		if e == nil {
			return nil
		}
		return f(e)
	}
	order := func(keys []logical.SortKey) []logical.SortKey {
		keys = slices.Clone(keys)
		for i := range keys {
			keys[i].Expr = f(keys[i].Expr)
		}
		return keys
	}
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *logical.Values:
		c := logical.Values{Out: n.Out}
		for _, row := range n.Rows {
			c.Rows = append(c.Rows, all(row))
		}
		return &c
	case *logical.Filter:
		return &logical.Filter{Input: n.Input, Conds: all(n.Conds)}
	case *logical.Project:
		c := *n
		c.Exprs = all(n.Exprs)
		return &c
	case *logical.Generate:
		c := *n
		c.Args = all(n.Args)
		return &c
	case *logical.Transform:
		c := *n
		c.Args = all(n.Args)
		return &c
	case *logical.SampleRows:
		c := *n
		c.Sample.On = all(n.Sample.On)
		return &c
	case *logical.Join:
		c := *n
		c.On = all(n.On)
		return &c
	case *logical.Sort:
		c := *n
		c.Keys = order(n.Keys)
		return &c
	case *logical.Aggregate:
		c := *n
		c.Keys, c.Calls = all(n.Keys), slices.Clone(n.Calls)
		for i, call := range n.Calls {
			c.Calls[i].Args, c.Calls[i].Filter = all(call.Args), optional(call.Filter)
		}
		return &c
	case *logical.Window:
		c := *n
		c.PartitionBy, c.OrderBy, c.Calls = all(n.PartitionBy), order(n.OrderBy), slices.Clone(n.Calls)
		for i, call := range n.Calls {
			c.Calls[i].Args, c.Calls[i].Filter = all(call.Args), optional(call.Filter)
		}
		return &c
	case *logical.Scan, *logical.GroupingSets, *logical.Limit, *logical.Union, *logical.SetOp, *logical.EnforceSingleRow, *logical.Shared, *logical.Write:
	}
	return n
}
