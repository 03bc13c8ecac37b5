package logical

import "github.com/winnowdb/winnow/exec/expr"

// MapExprs returns n with f applied to each of its expressions.
func MapExprs(n Node, f func(expr.Expr) expr.Expr) Node {
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *Scan:
		c := *n
		c.Filters = MapList(n.Filters, f)
		return &c
	case *Values:
		c := *n
		c.Rows = make([][]expr.Expr, len(n.Rows))
		for i, r := range n.Rows {
			c.Rows[i] = MapList(r, f)
		}
		return &c
	case *Filter:
		return &Filter{Input: n.Input, Conds: MapList(n.Conds, f)}
	case *Project:
		return &Project{Input: n.Input, Exprs: MapList(n.Exprs, f), Out: n.Out, Barrier: n.Barrier}
	case *Aggregate:
		c := *n
		c.Keys = MapList(n.Keys, f)
		c.Calls = make([]AggCall, len(n.Calls))
		for i, call := range n.Calls {
			call.Args = MapList(call.Args, f)
			call.Filter = mapOne(call.Filter, f)
			c.Calls[i] = call
		}
		return &c
	case *Join:
		c := *n
		c.On = expr.Conjuncts(MapList(n.On, f)...)
		return &c
	case *Sort:
		return &Sort{Input: n.Input, Keys: mapKeys(n.Keys, f), Limit: n.Limit}
	case *Window:
		return mapWindow(n, f)
	case *Generate:
		c := *n
		c.Args = MapList(n.Args, f)
		return &c
	case *Transform:
		c := *n
		c.Args = MapList(n.Args, f)
		return &c
	case *GroupingSets, *Limit, *Union, *SetOp, *EnforceSingleRow, *SampleRows, *Shared, *Write:
	}
	return n
}

func mapWindow(n *Window, f func(expr.Expr) expr.Expr) Node {
	c := *n
	c.PartitionBy, c.OrderBy = MapList(n.PartitionBy, f), mapKeys(n.OrderBy, f)
	c.Pattern = n.Pattern.Map(f)
	c.Calls = make([]WindowCall, len(n.Calls))
	for i, call := range n.Calls {
		call.Args = MapList(call.Args, f)
		call.Filter = mapOne(call.Filter, f)
		call.Frame.Start.Offset = mapOne(call.Frame.Start.Offset, f)
		call.Frame.End.Offset = mapOne(call.Frame.End.Offset, f)
		c.Calls[i] = call
	}
	return &c
}

func mapOne(e expr.Expr, f func(expr.Expr) expr.Expr) expr.Expr {
	if e == nil {
		return nil
	}
	return f(e)
}

// MapList returns the results of f for es.
func MapList(es []expr.Expr, f func(expr.Expr) expr.Expr) []expr.Expr {
	out := make([]expr.Expr, len(es))
	for i, e := range es {
		out[i] = f(e)
	}
	return out
}

func mapKeys(keys []SortKey, f func(expr.Expr) expr.Expr) []SortKey {
	out := make([]SortKey, len(keys))
	for i, k := range keys {
		k.Expr = f(k.Expr)
		out[i] = k
	}
	return out
}
