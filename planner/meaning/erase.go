package meaning

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// Erase returns plans, which may share subtrees, with plain strings in the place of those with meanings.
func Erase(plans []logical.Node) []logical.Node {
	done := map[logical.Node]logical.Node{}
	var erase func([]logical.Node) []logical.Node
	erase = func(nodes []logical.Node) []logical.Node {
		out := make([]logical.Node, len(nodes))
		for i, n := range nodes {
			if done[n] == nil {
				plain := logical.MapTypes(n.With(erase(n.Inputs())...), datatype.WithoutMeaning)
				done[n] = logical.MapExprs(plain, Erased)
			}
			out[i] = done[n]
		}
		return out
	}
	return erase(plans)
}

func isLabel(c *expr.Call) bool {
	return c.Name == expr.CastName && datatype.Equal(c.T, c.Args[0].Type())
}

// Erased is Erase for an expression. It leaves the bodies of lambdas alone: they get their operands from outside,
// and a plan message has only the names of types.
func Erased(x expr.Expr) expr.Expr {
	return expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		if c, ok := x.(*expr.Call); ok && isLabel(c) {
			return c.Args[0]
		}
		if !Has(x) {
			return x
		}
		t := datatype.WithoutMeaning(x.Type())
		switch x := x.(type) {
		case *expr.Column:
			c := *x
			c.T = t
			return &c
		case *expr.Call:
			c := *x
			c.T = t
			return &c
		case *expr.Case:
			c := *x
			c.T = t
			return &c
		}
		return &expr.Literal{Value: datatype.Relabel(x.(*expr.Literal).Value, t), At: x.Span()}
	})
}
