package decorrelate

import (
	"slices"

	"github.com/winnowdb/winnow/planner/logical"
)

// Inline computes the subquery n directly on top of rows, the plan of the enclosing query, without a join. This is possible if n only computes values,
// expands arrays and filters; otherwise ok is false. The result has the columns of both plans. If keepsRows is set, n must produce exactly one row.
func Inline(n, rows logical.Node, keepsRows bool) (out logical.Node, ok bool) {
	switch n := n.(type) {
	case *logical.Values:
		if len(n.Rows) != 1 {
			return nil, false
		}
		if len(n.Out) == 0 {
			return rows, true
		}
		return passing(&logical.Project{Input: rows, Exprs: n.Rows[0], Out: n.Out}, rows.Fields()), true
	case *logical.Project:
		if in, ok := Inline(n.Input, rows, keepsRows); ok {
			return passing(n.With(in).(*logical.Project), rows.Fields()), true
		}
	case *logical.Filter, *logical.Generate:
		if in, ok := Inline(n.Inputs()[0], rows, keepsRows); ok && !keepsRows {
			return n.With(in), true
		}
	}
	return nil, false
}

// passing returns a copy of the projection n that also passes through the given fields of its input.
func passing(n *logical.Project, fields []logical.Field) *logical.Project {
	c := *n
	c.Exprs, c.Out = slices.Concat(n.Exprs, logical.Columns(fields)), slices.Concat(n.Out, fields)
	return &c
}
