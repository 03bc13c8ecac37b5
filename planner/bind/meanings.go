package bind

import (
	"math"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file builds the operators that compare rows, for columns that may be mixed strings; see package meaning.

// mapAll returns the results of f for list.
func mapAll(list []expr.Expr, f func(expr.Expr) (expr.Expr, error)) (out []expr.Expr, err error) {
	out = make([]expr.Expr, len(list))
	for i, x := range list {
		if out[i], err = f(x); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// sortedBy sorts the rows of the query q, which needs none after the position last. The keys after the first only break
// ties, so they are checked only within ties.
func (b *binder) sortedBy(n logical.Node, keys []logical.SortKey, q *ast.Query, last int64) (*logical.Sort, error) {
	selecting := 1
	if q.Limit == nil && q.Offset == nil {
		selecting = 0
	}
	sorted := &logical.Sort{Input: n}
	for i, k := range keys {
		args, err := meaning.SortCheck(k.Expr)
		selectsInTies := i > 0 && selecting > 0
		if selectsInTies && args != nil && err == nil {
			k.Expr = args[0]
			sorted.Input, err = b.checkedTies(sorted, args, last)
		}
		if err != nil {
			return nil, err
		}
		own, err := meaning.SortKeys([]logical.SortKey{k}, selecting-i)
		if err != nil {
			return nil, err
		}
		sorted.Keys = append(sorted.Keys, own...)
	}
	return sorted, nil
}

// checkedTies returns the rows of sorted that compete for the positions up to last, in any order. It checks the next sort
// key among the rows of each tie; args are those of meaning.SortCheck.
func (b *binder) checkedTies(sorted *logical.Sort, args []expr.Expr, last int64) (rows logical.Node, err error) {
	rows = sorted.Input
	if last < math.MaxInt32 {
		if rows, err = b.withTies(sorted, last); err != nil {
			return nil, err
		}
	}
	check := b.partitionCheck(args)
	ties := &logical.Window{Input: rows, Calls: []logical.WindowCall{check}}
	for _, k := range sorted.Keys {
		ties.PartitionBy = append(ties.PartitionBy, k.Expr)
	}
	passed := &logical.Filter{Input: ties, Conds: []expr.Expr{check.Out.Column(check.At)}} // keeps the check in the plan
	return keepFirst(passed, len(rows.Fields())), nil
}

// partitionCheck is orderCheck for all rows of the partition of a window.
func (b *binder) partitionCheck(args []expr.Expr) logical.WindowCall {
	check := overFrame(b.orderCheck(args, nil))
	check.Frame = logical.Frame{Unit: logical.Rows, End: logical.FrameBound{Kind: logical.UnboundedFollowing}}
	return check
}

// orderCheck returns the call of funcs.GroupOrderCheck with the given arguments.
func (b *binder) orderCheck(args []expr.Expr, filter expr.Expr) logical.AggCall {
	out := b.field("", "order check", datatype.Bool)
	return logical.AggCall{Name: funcs.GroupOrderCheck, Args: args, Filter: filter, Out: out, At: args[0].Span()}
}

// windowOrder returns the sort keys of the window of c, and the calls that check them. A key decides only among the rows
// of a partition that tie in the earlier keys.
func (b *binder) windowOrder(c windowCall) (keys []logical.SortKey, checks []windowCall, err error) {
	tied := c.partitionBy
	for i, k := range c.orderBy {
		args, err := meaning.SortCheck(k.Expr)
		if err != nil {
			return nil, nil, err
		}
		if args != nil && len(tied) > 0 {
			checks, k.Expr = append(checks, windowCall{call: b.partitionCheck(args), partitionBy: tied}), args[0]
		}
		own, err := meaning.SortKeys([]logical.SortKey{k}, 1-i)
		if err != nil {
			return nil, nil, err
		}
		for _, k := range own {
			keys, tied = append(keys, k), append(slices.Clip(tied), k.Expr)
		}
	}
	return keys, checks, nil
}

// groupedByValue makes n group mixed keys by their values. Such a key is shown in one of the spellings that its group
// has. complete is called with the changed aggregation.
func (b *binder) groupedByValue(n *logical.Aggregate, complete func(*logical.Aggregate)) (logical.Node, error) {
	m := build(diag.Span{})
	shown := map[int]expr.Expr{}
	wanted, calls := slices.Clone(n.Out), len(n.Calls)
	for i, x := range n.Keys {
		key, err := meaning.GroupKey(x)
		if err != nil {
			return nil, err
		}
		if key == x {
			continue
		}
		spelling := logical.AggCall{Name: "min", Args: []expr.Expr{x}, Out: b.field("", n.Out[i].Name, x.Type())}
		if _, err := funcs.FindAggregate(spelling.Name).Bind(expr.Args(spelling.Args)); err != nil { // maps have no order
			spelling.Name = "any_value"
		}
		n.Calls = append(n.Calls, spelling)
		n.Keys[i], n.Out[i] = key, b.field("", n.Out[i].Name, key.Type())
		inSet := m.Call("isnotnull", n.Out[i].Column(m.At)) // a total has NULL for its keys
		shown[i] = m.When(inSet, spelling.Out.Column(m.At), nil)
	}
	complete(n)
	if len(shown) == 0 {
		return n, nil
	}
	p := keepFirst(n, len(n.Out)+calls)
	for i, x := range shown {
		p.Exprs[i], p.Out[i] = x, wanted[i]
	}
	return p, m.Err
}

// distinctValues is like distinct, but takes all spellings of a value as one.
func (b *binder) distinctValues(in logical.Node) (logical.Node, error) {
	return b.groupedByValue(b.distinct(in), func(*logical.Aggregate) {})
}

// setOpByValue returns n, or for mixed columns a join that matches their values and keeps the spellings of the left rows.
func (b *binder) setOpByValue(n *logical.SetOp, at diag.Span) (logical.Node, error) {
	if !slices.ContainsFunc(logical.Columns(n.Out), meaning.HasMixed) {
		return n, nil
	}
	sides, keys := []logical.Node{n.Left, n.Right}, make([][]expr.Expr, 2)
	for i, side := range sides {
		var err error
		if keys[i], err = mapAll(logical.Columns(side.Fields()), meaning.GroupKey); err != nil {
			return nil, err
		}
		if n.All { // the third copy of a row matches only a third copy
			number := logical.WindowCall{Name: "row_number", Out: b.field("", "copy", datatype.Int)}
			number.Frame.End.Kind = logical.UnboundedFollowing
			sides[i] = &logical.Window{Input: side, PartitionBy: keys[i], Calls: []logical.WindowCall{number}}
			keys[i] = append(keys[i], number.Out.Column(at))
		}
	}
	m, join := build(at), &logical.Join{Kind: logical.Semi, Left: sides[0], Right: sides[1], At: at}
	if n.Except {
		join.Kind = logical.Anti
	}
	for k := range keys[0] {
		join.On = append(join.On, m.Call("<=>", keys[0][k], keys[1][k]))
	}
	rows := &logical.Project{Input: join, Exprs: logical.Columns(n.Left.Fields()), Out: n.Out}
	if n.All || m.Err != nil {
		return rows, m.Err
	}
	return b.distinctValues(rows)
}
