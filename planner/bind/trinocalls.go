package bind

import (
	"strings"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
)

// trinoCall rewrites a call of certain Trino functions as an equivalent expression. It returns nil for other functions. An aggregate is rewritten as a
// function of the array of the group's values.
func trinoCall(e *ast.Call) ast.Expr {
	id := func(name string) ast.Ident { return ast.Ident{Pos: e.Pos, Name: name} }
	call := func(name string, args ...ast.Expr) *ast.Call {
		return &ast.Call{Pos: e.Pos, Name: ast.QName{Pos: e.Pos, Parts: []ast.Ident{id(name)}}, Args: args}
	}
	ref := func(name string) ast.Expr { return &ast.Name{Pos: e.Pos, Parts: []ast.Ident{id(name)}} }
	number := func(text string) ast.Expr { return &ast.Literal{Pos: e.Pos, Kind: ast.LitInt, Text: text} }
	lambda := func(body ast.Expr, params ...string) ast.Expr {
		l := &ast.Lambda{Pos: e.Pos, Body: body}
		for _, p := range params {
			l.Params = append(l.Params, id(p))
		}
		return l
	}
	// collected is the array of x in the rows where x is not NULL.
	collected := func(x, all ast.Expr) ast.Expr {
		list := call("array_agg", all)
		list.Distinct, list.Filter = e.Distinct, &ast.Is{Pos: e.Pos, X: x, What: ast.IsNull, Not: true}
		if e.Filter != nil {
			list.Filter = &ast.Logical{Pos: e.Pos, Op: ast.OpAnd, Args: []ast.Expr{e.Filter, list.Filter}}
		}
		return list
	}
	args := e.Args
	switch name := e.Name.Name(); {
	case name == "map_union" && len(args) == 1:
		return call("map_join", collected(args[0], args[0]))
	case name == "multimap_agg" && len(args) == 2:
		return call("multimap_from_entries", collected(args[0], call("row", args...)))
	case name == "set_agg" && len(args) == 1:
		return call("array_distinct", collected(args[0], args[0]))
	case name == "reduce_agg" && len(args) == 4:
		return call("reduce", collected(args[0], args[0]), args[1], args[2], lambda(ref("s"), "s"))
	case (name == "bitwise_or_agg" || name == "bitwise_and_agg" || name == "bitwise_xor_agg") && len(args) == 1:
		start := number("0")
		if name == "bitwise_and_agg" {
			start = &ast.Unary{Pos: e.Pos, Op: ast.OpNeg, X: number("1")}
		}
		start = &ast.Cast{Pos: e.Pos, X: start, Type: &ast.Type{Pos: e.Pos, Name: "bigint"}}
		return call("reduce", collected(args[0], args[0]), start, lambda(call(name[:len(name)-len("_agg")], ref("s"), ref("x")), "s", "x"), lambda(ref("s"), "s"))
	case name == "normalize" && len(args) == 2: // the form is written as a name
		if form, ok := args[1].(*ast.Name); ok && len(form.Parts) == 1 {
			return call("normalize", args[0], &ast.Literal{Pos: e.Pos, Kind: ast.LitString, Text: strings.ToUpper(form.Parts[0].Name)})
		}
	case name == "numeric_histogram" && len(args) == 2:
		bins := call("histogram_numeric", args[1], args[0])
		bins.Filter = e.Filter
		return call("map_from_entries", bins)
	case name == "approx_most_frequent" && len(args) == 3:
		most := call("approx_top_k", args[1], args[0])
		most.Filter = e.Filter
		return call("map_from_entries", most)
	case (name == "to_char" || name == "to_date" || name == "to_timestamp") && len(args) == 2: // Teradata's patterns
		types := map[string]string{"to_char": "string", "to_date": "date", "to_timestamp": "timestamp"}
		return call(funcs.TeradataFormat, args[0], args[1], &ast.Literal{Pos: e.Pos, Kind: ast.LitString, Text: types[name]})
	}
	return nil
}
