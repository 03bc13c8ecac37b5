package decorrelate

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// OuterColumns returns the outer references of the plan n: the columns that it reads but does not produce. Each column is listed once.
func OuterColumns(n logical.Node) []*expr.Column { return outerColumns(n, nil) }

// Closed remembers the plans without outer columns, so that each level of nested subqueries is searched once.
type Closed map[logical.Node]bool

// Has reports whether n has no outer columns.
func (c Closed) Has(n logical.Node) bool {
	c[n] = len(outerColumns(n, c)) == 0
	return c[n]
}

// outerColumns is OuterColumns that skips the subtrees in closed, which have none.
func outerColumns(n logical.Node, closed Closed) []*expr.Column {
	var found []*expr.Column
	seen := map[logical.Node]bool{}
	var walk func(logical.Node)
	walk = func(n logical.Node) {
		if seen[n] || closed[n] {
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
	sources := n.Inputs()
	if _, ok := n.(*logical.Scan); ok {
		sources = []logical.Node{n}
	}
	found := outerIn(exprsOf(n), nil)
	for _, in := range sources {
		own := logical.Output(in)
		found = slices.DeleteFunc(found, func(c *expr.Column) bool { return own.Has(c.ID) })
	}
	return found
}

func exprsOf(n logical.Node) (list []expr.Expr) {
	logical.MapExprs(n, func(e expr.Expr) expr.Expr {
		list = append(list, e)
		return e
	})
	return list
}

// outerIn returns the references in list to columns that are not among fields.
func outerIn(list []expr.Expr, fields []logical.Field) (found []*expr.Column) {
	own := logical.SchemaOf(fields)
	for _, e := range list {
		expr.Walk(e, func(x expr.Expr) bool {
			if c, ok := x.(*expr.Column); ok && !own.Has(c.ID) {
				found = append(found, c)
			}
			return true
		})
	}
	return found
}

func readsOnly(e expr.Expr, fields []logical.Field) bool {
	return len(outerIn([]expr.Expr{e}, fields)) == 0
}

// ReadsAny reports whether e reads one of fields.
func ReadsAny(e expr.Expr, fields []logical.Field) bool {
	return slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return logical.HasField(fields, id) })
}

// fieldsOf returns a field for each distinct column.
func fieldsOf(columns []*expr.Column) (fields []logical.Field) {
	for _, c := range columns {
		if !logical.HasField(fields, c.ID) {
			fields = append(fields, logical.Field{ID: c.ID, Name: c.Name, T: c.T})
		}
	}
	return fields
}

// identities returns the columns, followed by what tells their equal values apart: a subquery can have other rows for
// the same instant in another zone, or for -0.0 than for 0.0.
func identities(columns []logical.Field) []expr.Expr {
	list := logical.Columns(columns)
	for _, c := range columns {
		if datatype.IsFloating(c.T) {
			m := expr.Builder{}
			list = append(list, m.Call("sign", m.Call("pow", c.Column(m.At), expr.Int(-1))))
			continue
		}
		zoned := false
		datatype.MapLeaves(c.T, func(t arrow.DataType) arrow.DataType {
			zoned = zoned || datatype.IsTimestampTZ(t) || datatype.IsTimeOfDay(t)
			return t
		})
		if !zoned {
			continue
		}
		texts := datatype.MapLeaves(c.T, func(arrow.DataType) arrow.DataType { return datatype.String })
		if text, err := expr.NewCast(c.Column(diag.Span{}), texts, diag.Span{}); err == nil {
			list = append(list, text)
		}
	}
	return list
}

// MapCorrelated returns the plan n with f applied to the expressions of all nodes that read outer columns.
func MapCorrelated(n logical.Node, f func(expr.Expr) expr.Expr) logical.Node {
	done := map[logical.Node]logical.Node{}
	var walk func(logical.Node) logical.Node
	walk = func(n logical.Node) logical.Node {
		if done[n] != nil {
			return done[n]
		}
		out, inputs := n, slices.Clone(n.Inputs())
		for i, in := range inputs {
			inputs[i] = walk(in)
		}
		if !slices.Equal(inputs, n.Inputs()) {
			out = n.With(inputs...)
		}
		if len(readsOuter(n)) > 0 {
			out = logical.MapExprs(out, f)
		}
		done[n] = out
		return out
	}
	return walk(n)
}
