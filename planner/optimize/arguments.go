package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// projectArguments computes the keys and arguments of an aggregate in a projection below it, if the aggregate has a DISTINCT call and its expressions
// parse strings. The input rows of such an aggregate pass through an exchange. Without the projection, the whole strings would be sent, and parsed both
// before and after the exchange. It also applies orderKeysFirst and checkPairs.
func projectArguments(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		switch n := n.(type) {
		case *logical.Aggregate:
			return checkPairs(argumentsFirst(env, n))
		case *logical.Join:
			return orderKeysFirst(env, n), nil
		}
		return checkPairs(n)
	})
}

func argumentsFirst(env *Env, n *logical.Aggregate) *logical.Aggregate {
	distinct, parses := false, slices.ContainsFunc(n.Keys, readsText)
	for _, call := range n.Calls {
		if call.Filter != nil { // it guards the arguments
			return n
		}
		distinct, parses = distinct || call.Distinct, parses || slices.ContainsFunc(call.Args, readsText)
	}
	if !distinct || !parses || len(n.Keys) == 0 || len(n.Always) > 0 {
		return n
	}
	below := &logical.Project{Input: n.Input}
	byHash := map[uint64]int{}
	columns := func(es []expr.Expr) []expr.Expr {
		es = slices.Clone(es)
		for i, e := range es {
			if _, constant := e.(*expr.Literal); constant {
				continue
			}
			hash := expr.Hash(e)
			at, known := byHash[hash]
			if !known || !expr.Equal(below.Exprs[at], e) || expr.IsVolatile(e) {
				at = len(below.Exprs)
				byHash[hash] = at
				below.Exprs, below.Out = append(below.Exprs, e), append(below.Out, logical.Field{ID: env.NewID(), Name: "argument", T: e.Type()})
			}
			es[i] = &expr.Column{ID: below.Out[at].ID, Name: expr.Print(e), T: e.Type()}
		}
		return es
	}
	out := *n
	out.Input, out.Keys, out.Calls = below, columns(n.Keys), slices.Clone(n.Calls)
	for i := range out.Calls {
		out.Calls[i].Args = columns(out.Calls[i].Args)
	}
	return &out
}

// readsText reports whether e is a call that reads a string column.
func readsText(e expr.Expr) (found bool) {
	if _, ok := e.(*expr.Call); ok {
		expr.Walk(e, func(x expr.Expr) bool {
			col, ok := x.(*expr.Column)
			found = found || ok && datatype.IsText(col.T)
			return !found
		})
	}
	return found
}

// orderKeysFirst computes the keys of strings in the conditions of j once for each row, and not for each pair.
func orderKeysFirst(env *Env, j *logical.Join) logical.Node {
	inputs, changed := slices.Clone(j.Inputs()), false
	project := func(e expr.Expr) expr.Expr {
		if call, ok := e.(*expr.Call); !ok || call.Name != funcs.OrderKey || expr.CanFail(e) {
			return e
		}
		side := slices.IndexFunc(inputs, func(in logical.Node) bool { return logical.Output(in).Covers(e) })
		if side < 0 {
			return e
		}
		fields, key := inputs[side].Fields(), logical.Field{ID: env.NewID(), Name: "key", T: e.Type()}
		exprs := append(logical.Columns(fields), e)
		inputs[side] = &logical.Project{Input: inputs[side], Exprs: exprs, Out: append(slices.Clip(fields), key)}
		changed = true
		return key.Column(e.Span())
	}
	out := logical.MapExprs(j, func(e expr.Expr) expr.Expr { return expr.Rewrite(e, project) })
	if !changed {
		return j
	}
	return inOrder(out.With(inputs...), j.Fields())
}

// checkPairs lets a comparison of two strings that are ordered as text check only the two strings of each row against
// each other. That is not for a join, which does not look at all pairs.
func checkPairs(n logical.Node) (logical.Node, error) {
	isTextKey := func(x expr.Expr) bool {
		key, ok := x.(*expr.Call)
		return ok && key.Name == funcs.OrderKey && expr.Equal(key.Args[1], expr.String(datatype.TextOrder))
	}
	var b expr.Builder
	changed := false
	byPair := func(e expr.Expr) expr.Expr {
		call, ok := e.(*expr.Call)
		isComparison := ok && len(call.Args) == 2 && datatype.Equal(call.T, datatype.Bool)
		if !isComparison || !allOf(call.Args, isTextKey) {
			return e
		}
		changed = true
		x, y := expr.Children(call.Args[0]), expr.Children(call.Args[1])
		check := b.Call(funcs.ArrayOrderCheck, b.Call("array", x[0], y[0]), x[2], expr.String(""))
		return b.Call("if", check, b.Call(call.Name, x[0], y[0]), expr.Null(call.T))
	}
	if out := logical.MapExprs(n, func(e expr.Expr) expr.Expr { return expr.Rewrite(e, byPair) }); changed {
		return out, b.Err
	}
	return n, nil
}
