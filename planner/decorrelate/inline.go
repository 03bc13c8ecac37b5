package decorrelate

import (
	"slices"

	"github.com/winnowdb/winnow/planner/logical"
)

// Inline computes the subquery n directly from the rows of the enclosing query, if n only computes values, expands arrays and filters. The result
// has the columns of rows and of n. ok is false if n does anything else. If keepsRows is set, n must have exactly one row.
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

// passing returns n with fields of its input as additional columns.
func passing(n *logical.Project, fields []logical.Field) *logical.Project {
	c := *n
	c.Exprs, c.Out = slices.Concat(n.Exprs, read(fields)), slices.Concat(n.Out, fields)
	return &c
}
