package parse

import "github.com/winnowdb/winnow/planner/ast"

// atSummarize reports whether the token n positions ahead is the keyword SUMMARIZE, as opposed to a table or column with that name.
func (p *parser) atSummarize(n int) bool {
	next := p.ahead(n + 1)
	return p.ahead(n).is("summarize") && (beginsQuery(next) || next.is("(") || next.is("table") || next.kind == kString || isName(next))
}

// summarize parses DuckDB's SUMMARIZE t, SUMMARIZE 'path' and SUMMARIZE query.
func (p *parser) summarize() ast.QueryExpr {
	start := p.next().start
	s := &ast.Summarize{}
	if p.at("(") {
		s.Query = p.parenQuery()
	} else if beginsQuery(p.peek()) {
		s.Query = p.query()
	} else {
		p.accept("table")
		s.Query = p.wholeTable()
	}
	s.Pos = p.from(start)
	return s
}

// wholeTable parses the name of a table or a path in quotes, and returns the query of all its rows and columns.
func (p *parser) wholeTable() *ast.Query {
	start := p.here()
	t := p.tableOrPath()
	t.Pos = p.from(start)
	return allOf(t, t.Pos)
}

// allOf returns the query SELECT * FROM t. The star has no position in the source text, so it is not expanded to a column list when the query defines a
// view.
func allOf(t ast.TableRef, at ast.Pos) *ast.Query {
	return &ast.Query{Pos: at, Body: &ast.Select{Pos: at, Items: []ast.SelectItem{{Pos: at, Expr: &ast.Star{}}}, From: t}}
}
