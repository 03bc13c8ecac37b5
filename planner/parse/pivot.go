package parse

import "github.com/winnowdb/winnow/planner/ast"

// pivot parses PIVOT (sum(x), … FOR c IN (1, 2) [GROUP BY k]) [AS p] after left.
func (p *parser) pivot(start int, left ast.TableRef) ast.TableRef {
	t := &ast.Pivot{Left: left}
	if !p.enter() {
		return t
	}
	defer p.leave()
	p.next()
	p.expect("(")
	t.Aggregates = list(p, p.selectItem)
	p.expect("for")
	t.By = p.pivotBy()
	p.expect("in")
	if !p.accept("any") {
		t.Values = parens(p, p.selectItem)
	}
	if p.accept("group", "by") {
		t.GroupBy = p.exprs()
	}
	p.expect(")")
	t.Alias, t.Columns = p.aliasAndColumns()
	t.Pos = p.from(start)
	return t
}

// pivotBy parses the pivot columns, whose values become the columns of the result. It accepts a single column, or several in parentheses.
func (p *parser) pivotBy() []ast.Expr {
	e := p.primary()
	if t, ok := e.(*ast.Tuple); ok {
		return t.Items
	}
	return []ast.Expr{e}
}

// pivotQuery reads DuckDB's PIVOT t ON c [IN (1, 2)] [USING sum(x), …] [GROUP BY k].
func (p *parser) pivotQuery() ast.QueryExpr {
	start := p.here()
	p.next()
	t := &ast.Pivot{Left: p.tableAlone()}
	p.expect("on")
	t.By = p.pivotBy()
	if p.accept("in") {
		t.Values = parens(p, p.selectItem)
	}
	if p.accept("using") {
		t.Aggregates = list(p, p.selectItem)
	} else {
		count := p.plainCall(p.peek(), "count").(*ast.Call)
		count.Star = true
		t.Aggregates = []ast.SelectItem{{Pos: count.Pos, Expr: count}}
	}
	if p.accept("group", "by") {
		t.GroupBy = p.exprs()
	}
	t.Pos = p.from(start)
	return &ast.Select{Pos: t.Pos, Items: []ast.SelectItem{{Pos: t.Pos, Expr: &ast.Star{Pos: t.Pos}}}, From: t}
}
