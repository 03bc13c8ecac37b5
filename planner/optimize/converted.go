package optimize

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// ConvertedColumns finds the string columns of inferred tables that n uses as numbers, times or booleans, and invokes the callback for them. A column is
// used in this way if n casts it, sums it, or compares it with such values.
func ConvertedColumns(n logical.Node, each func(t *catalog.Table, column string)) {
	(&conversions{origins: map[uint32][]tableColumn{}, each: each}).visit(n)
}

type tableColumn struct {
	table *catalog.Table
	name  string
}

type conversions struct {
	origins map[uint32][]tableColumn // the columns whose values a field has
	each    func(t *catalog.Table, column string)
}

// originsOf returns the columns whose values e returns unchanged.
func (c *conversions) originsOf(e expr.Expr) (found []tableColumn) {
	switch e := e.(type) {
	case *expr.Column:
		return c.origins[e.ID]
	case *expr.Call:
		if !slices.Contains([]string{"coalesce", "nvl", "if", "nullif", funcs.SortableTime}, e.Name) {
			return nil
		}
	}
	for _, child := range expr.Children(e) { // conditions are not strings
		if datatype.IsText(child.Type()) {
			found = append(found, c.originsOf(child)...)
		}
	}
	return found
}

func (c *conversions) call(name string, args []expr.Expr, result arrow.DataType) {
	switch {
	case name == expr.CastName && !datatype.IsText(result):
	case name == "sum", len(args) == 1 && slices.Contains([]string{"date", "unix_timestamp"}, name): // these take strings without a cast
	case slices.Contains([]string{"<", "<=", ">", ">=", "between"}, name):
	case slices.Contains([]string{"=", "<>", "!=", "in"}, name) && !slices.ContainsFunc(args, isWord) && slices.ContainsFunc(args, isLiteral):
	default:
		return
	}
	for _, arg := range args {
		for _, o := range c.originsOf(arg) {
			c.each(o.table, o.name)
		}
	}
}

// plainValue matches numbers and times as SQL writes them.
var plainValue = lazyregexp.New(`^(-?\d+(\.\d+)?$|\d{4}-\d\d-\d\d)`)

// isWord reports whether e is a string constant that is neither a number nor a time.
func isWord(e expr.Expr) bool {
	lit, ok := e.(*expr.Literal)
	return ok && datatype.IsText(lit.Type()) && !expr.IsNull(lit) && !plainValue().MatchString(lit.Value.ValueStr(0))
}

func (c *conversions) visit(n logical.Node) {
	for _, in := range n.Inputs() {
		c.visit(in)
	}
	switch n := n.(type) {
	case *logical.Scan:
		for _, col := range n.Columns {
			if n.Table.ByPath && col.Source == logical.Data && datatype.IsText(col.Field.T) {
				c.origins[col.Field.ID] = []tableColumn{{n.Table, n.Table.Columns[col.Index].Name}}
			}
		}
	case *logical.Project:
		for i, e := range n.Exprs {
			c.origins[n.Out[i].ID] = c.originsOf(e)
		}
	case *logical.Union:
		for _, in := range n.Inputs() {
			for i, f := range in.Fields() {
				id := n.Fields()[i].ID
				c.origins[id] = slices.Concat(c.origins[id], c.origins[f.ID])
			}
		}
	case *logical.Aggregate:
		for _, call := range n.Calls {
			c.call(call.Name, call.Args, call.Out.T)
		}
	case *logical.Window:
		for _, call := range n.Calls {
			c.call(call.Name, call.Args, call.Out.T)
		}
	}
	logical.MapExprs(n, func(e expr.Expr) expr.Expr {
		expr.Walk(e, func(e expr.Expr) bool {
			if call, ok := e.(*expr.Call); ok {
				c.call(call.Name, call.Args, call.T)
			}
			return true
		})
		return e
	})
}
