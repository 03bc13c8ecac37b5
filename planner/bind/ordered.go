package bind

import (
	"strings"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// isPercentile reports whether f gets its values from WITHIN GROUP.
func isPercentile(f *funcs.Aggregate) bool {
	return strings.Contains(f.Name, "percentile")
}

// ordered binds an aggregate with ORDER BY in its arguments or in WITHIN GROUP. If its value depends on the order of the rows, it is
// computed from an array of the arguments and keys, sorted at the end. For other aggregates ORDER BY has no effect.
func (p *exprContext) ordered(f *funcs.Aggregate, e *ast.Call) (expr.Expr, error) {
	order := append(e.OrderBy[:len(e.OrderBy):len(e.OrderBy)], e.WithinGroup...)
	plain := *e
	plain.OrderBy, plain.WithinGroup = nil, nil
	collect, skip := "array_agg", "n"
	switch f.Name {
	case "array_agg":
		skip = ""
	case "collect_list", "collect_set":
		collect = "collect_list"
		plain.Distinct = plain.Distinct || f.Name == "collect_set"
	case "string_agg", "listagg", "group_concat":
	case "first_value", "any_value", "arbitrary":
	default:
		return p.aggregate(f, &plain)
	}
	if len(e.Args) == 0 {
		return nil, diag.At(e.Span(), diag.Type, "%s takes an argument", f.Name)
	}
	how := ""
	row := []ast.Expr{e.Args[0]}
	for _, o := range order {
		row = append(row, o.Expr)
		k := p.b.sortKey(nil, o)
		how += map[bool]string{false: "a", true: "d"}[k.Descending] + map[bool]string{false: "l", true: "f"}[k.NullsFirst]
	}
	name := func(s string) ast.QName {
		return ast.QName{Pos: e.Name.Pos, Parts: []ast.Ident{{Pos: e.Name.Pos, Name: s}}}
	}
	plain.Name, plain.Args = name(collect), []ast.Expr{&ast.Call{Pos: e.Pos, Name: name("struct"), Args: row}}
	list, err := p.aggregate(funcs.FindAggregate(collect), &plain)
	if err != nil {
		return nil, err
	}
	m := build(e.Span())
	sorted := m.Call("sort elements", list, expr.String(how+skip))
	switch f.Name {
	case "string_agg", "listagg", "group_concat":
		separator := expr.Expr(expr.String(""))
		if f.Name == "group_concat" {
			separator = expr.String(",")
		}
		if len(e.Args) > 1 {
			if separator, err = p.expr(e.Args[1]); err != nil {
				return nil, err
			}
		}
		sorted = m.Call("array_join", sorted, separator)
	case "first_value", "any_value", "arbitrary":
		sorted = m.Call("element_at", sorted, expr.Int(1))
	}
	return sorted, m.Err
}

// firstOfOrdered binds a result of severalBest. If the number of elements is a literal, the others are not sorted.
func (p *exprContext) firstOfOrdered(e *ast.Call) (expr.Expr, error) {
	x, err := p.call(e)
	if err != nil {
		return nil, err
	}
	slice, ok := x.(*expr.Call)
	count, literal := e.Args[2].(*ast.Literal)
	if !ok || slice.Name != p.b.own("slice") || !literal || count.Kind != ast.LitInt {
		return x, nil
	}
	sorted, ok := slice.Args[0].(*expr.Call)
	if !ok || sorted.Name != "sort elements" {
		return x, nil
	}
	n, err := p.expr(count)
	if err != nil || !datatype.IsInteger(n.Type()) {
		return x, err
	}
	m := build(e.Span())
	x = m.Call(slice.Name, m.Call(sorted.Name, sorted.Args[0], sorted.Args[1], n), slice.Args[1], slice.Args[2])
	return x, m.Err
}
