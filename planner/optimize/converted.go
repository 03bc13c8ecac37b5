package optimize

import (
	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// ConvertedColumns calls each with the string columns of inferred tables that n casts to another kind of type, as sums and comparisons with numbers
// or dates do.
func ConvertedColumns(n logical.Node, each func(t *catalog.Table, column string)) {
	type origin struct {
		table  *catalog.Table
		column string
	}
	origins := map[uint32]origin{}
	converts := func(e expr.Expr) {
		if c, ok := e.(*expr.Column); ok && origins[c.ID].table != nil {
			each(origins[c.ID].table, origins[c.ID].column)
		}
	}
	aggregates := func(name string, args []expr.Expr) {
		if name == "sum" { // it takes strings without a cast
			converts(args[0])
		}
	}
	var visit func(n logical.Node)
	visit = func(n logical.Node) {
		for _, in := range n.Inputs() {
			visit(in)
		}
		switch n := n.(type) {
		case *logical.Scan:
			for _, c := range n.Columns {
				if n.Table.ByPath && c.Source == logical.Data && datatype.IsText(c.Field.T) {
					origins[c.Field.ID] = origin{n.Table, n.Table.Columns[c.Index].Name}
				}
			}
		case *logical.Aggregate:
			for _, call := range n.Calls {
				aggregates(call.Name, call.Args)
			}
		case *logical.Window:
			for _, call := range n.Calls {
				aggregates(call.Name, call.Args)
			}
		case *logical.Project:
			for i, e := range n.Exprs {
				if c, ok := e.(*expr.Column); ok && origins[c.ID].table != nil {
					origins[n.Out[i].ID] = origins[c.ID]
				}
			}
		}
		mapExprs(n, func(e expr.Expr) expr.Expr {
			expr.Walk(e, func(e expr.Expr) bool {
				if cast, ok := e.(*expr.Call); ok && cast.Name == expr.CastName && !datatype.IsText(cast.T) {
					converts(cast.Args[0])
				}
				return true
			})
			return e
		})
	}
	visit(n)
}
