package bind

import (
	"math"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// isPercentile reports whether f gets its values from WITHIN GROUP.
func isPercentile(f *funcs.Aggregate) bool {
	return strings.Contains(f.Name, "percentile")
}

// ordered binds an aggregate with ORDER BY in its arguments or in WITHIN GROUP. If the result depends on the order of the rows, the arguments and sort
// keys are collected in an array, which is sorted before the result is computed. For other aggregates, ORDER BY has no effect.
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

// severalArgs has the number of arguments with which an aggregate returns several values.
var severalArgs = map[string]int{"max": 2, "min": 2, "max_by": 3, "min_by": 3}

// severalBest binds max_by(x, y, n), min_by(x, y, n), max(x, n) and min(x, n); ok is false for other calls. If n is a positive literal, an
// aggregate keeps only n rows of a group. Otherwise the result is the first n elements of a sorted array of all rows.
func (p *exprContext) severalBest(e *ast.Call) (x expr.Expr, ok bool, err error) {
	base := strings.TrimSuffix(e.Name.Name(), "_by")
	if n, ok := severalArgs[e.Name.Name()]; !ok || len(e.Args) != n {
		return nil, false, nil
	}
	key, count := e.Args[len(e.Args)-2], e.Args[len(e.Args)-1]
	call := func(name string, args ...ast.Expr) *ast.Call {
		return &ast.Call{Pos: e.Pos, Name: ast.QName{Pos: e.Pos, Parts: []ast.Ident{{Pos: e.Pos, Name: name}}}, Args: args}
	}
	if n, ok := literalInt(count); ok && n > 0 && n <= math.MaxInt32 && p.groups != nil {
		best := call("several "+base, e.Args...)
		best.Filter, best.Distinct = e.Filter, e.Distinct
		x, err = p.aggregate(p.b.aggregateNamed(best.Name.Name()), best)
		return x, true, err
	}
	all := call("array_agg", e.Args[0])
	all.Distinct, all.OrderBy = e.Distinct, []ast.OrderItem{{Pos: e.Pos, Expr: key, Desc: base == "max"}}
	all.Filter = &ast.Is{Pos: e.Pos, X: key, What: ast.IsNull, Not: true}
	if e.Filter != nil {
		all.Filter = &ast.Logical{Pos: e.Pos, Op: ast.OpAnd, Args: []ast.Expr{e.Filter, all.Filter}}
	}
	x, err = p.call(call("slice", all, &ast.Literal{Pos: e.Pos, Kind: ast.LitInt, Text: "1"}, count))
	return x, true, err
}
