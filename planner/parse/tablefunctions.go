package parse

import (
	"slices"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// parameter is a parameter of one of Trino's table functions.
type parameter struct {
	name     string
	optional bool
	read     func() // parses the argument
}

// namedArguments parses the name of a table function and its arguments, each by position or as name => value.
func (p *parser) namedArguments(params ...parameter) {
	function := p.next()
	p.expect("(")
	given := make([]bool, len(params))
	for position := 0; p.err == nil && (position == 0 || p.accept(",")); position++ {
		i, first := position, p.peek()
		if p.ahead(1).is("=") && p.ahead(2).is(">") {
			i = slices.IndexFunc(params, func(param parameter) bool { return param.name == lower(first.text) })
			p.i += 3
		}
		if i < 0 || i >= len(params) || given[i] {
			p.failAt(first.span(), diag.Syntax, "unknown or repeated argument of %s", function.text)
			return
		}
		given[i] = true
		params[i].read()
	}
	p.expect(")")
	for i, param := range params {
		if !given[i] && !param.optional {
			p.failAt(function.span(), diag.Syntax, "%s needs the argument %s", function.text, param.name)
		}
	}
}

// sequenceCall parses sequence(start => a, stop => b, step => c), and returns a call with all three arguments.
func (p *parser) sequenceCall() *ast.Call {
	name := p.peek()
	var start, stop, step ast.Expr
	start = &ast.Literal{Pos: ast.Pos(name.span()), Kind: ast.LitInt, Text: "0"}
	step = &ast.Literal{Pos: ast.Pos(name.span()), Kind: ast.LitInt, Text: "1"}
	p.namedArguments(
		parameter{name: "start", optional: true, read: func() { start = p.expr() }},
		parameter{name: "stop", read: func() { stop = p.expr() }},
		parameter{name: "step", optional: true, read: func() { step = p.expr() }},
	)
	return p.plainCall(name, "sequence", start, stop, step).(*ast.Call)
}

// excludeColumns parses the rest of TABLE(exclude_columns(TABLE(t), DESCRIPTOR(a))) as (SELECT * EXCLUDE (a) FROM t).
func (p *parser) excludeColumns(start int) ast.TableRef {
	star := &ast.Star{}
	sel := &ast.Select{}
	p.namedArguments(
		parameter{name: "input", read: func() { sel.From = p.tableArgument() }},
		parameter{name: "columns", read: func() {
			p.expect("descriptor")
			star.Exclude = p.columnNames()
		}},
	)
	p.expect(")")
	sel.Pos = p.from(start)
	sel.Items = []ast.SelectItem{{Pos: sel.Pos, Expr: star}}
	t := &ast.SubqueryTable{Query: &ast.Query{Pos: sel.Pos, Body: sel}}
	t.Alias, t.Columns = p.aliasAndColumns()
	t.Pos = p.from(start)
	return t
}

// tableArgument parses TABLE(name) or TABLE(query), with an optional alias.
func (p *parser) tableArgument() ast.TableRef {
	start := p.here()
	p.expect("table")
	if p.queryInParens() {
		return p.subqueryTable(start, false)
	}
	p.expect("(")
	t := p.tableOrPath()
	p.expect(")")
	t.Alias, t.Columns = p.aliasAndColumns()
	t.Pos = p.from(start)
	return t
}
