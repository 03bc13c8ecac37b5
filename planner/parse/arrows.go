package parse

import (
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file parses the JSON operators -> and ->>, and tells -> from the arrow of a lambda.

// firstLambda has the position of the first argument that can be a lambda, for the functions that take any. A test
// of package bind compares it with their definitions.
var firstLambda = map[string]int{
	"columns": 0, "transform": 1, "list_transform": 1, "filter": 1, "list_filter": 1, "any_match": 1, "all_match": 1,
	"none_match": 1, "array_sort": 1, "map_filter": 1, "transform_keys": 1, "transform_values": 1, "$let": 1,
	"reduce": 2, "aggregate": 2, "reduce_agg": 2, "zip_with": 2, "map_zip_with": 2, "regexp_replace": 2,
}

// argumentList parses the remaining arguments of c.
func (p *parser) argumentList(c *ast.Call) {
	name, position := c.Name.Name(), len(c.Args)
	first, takesLambda := firstLambda[name]
	if name == "regexp_replace" && !p.d.IsAthena() {
		takesLambda = false
	}
	c.Args = append(c.Args, list(p, func() ast.Expr {
		position++
		readsJSON := name == "regexp_replace" && p.atJSONPath() // its replacement may also be a string
		return p.argumentOrLambda(takesLambda && position > first && !readsJSON)
	})...)
}

// atJSONPath reports whether an x -> that is next has a JSON path after it, rather than '$' before further text.
func (p *parser) atJSONPath() bool {
	key := p.ahead(2)
	beginsText := key.text == "$" && p.ahead(3).is("||")
	return key.kind == kString && ast.IsJSONPath(key.text) && !beginsText
}

// atJSONArrow reports whether the x -> that is next extracts from JSON. A constant key can also be the body of a lambda.
func (p *parser) atJSONArrow(takesLambda bool) bool {
	key := p.ahead(2)
	return !takesLambda && !isName(key) && !key.is("(")
}

// jsonArrow parses the arrow and the key, index or path after e.
func (p *parser) jsonArrow(start int, e ast.Expr) ast.Expr {
	op := ast.Op(p.next().text)
	key := p.prefixed(func() ast.Op { return ast.Op(p.acceptAny("-")) }, p.primary)
	next := p.peek()
	isSumOfIndex := (next.is("+") || next.is("-")) && !isString(key)
	if isSumOfIndex && p.err == nil {
		// Other engines would add to the index, and the precedence of paths would add to the value.
		p.failAt(next.span(), diag.Syntax, "%s may apply to the index or to the result of %s", next.text, op).
			Hint = "write j ->> (i + 1), or (j ->> i) + 1"
	}
	return &ast.Binary{Pos: p.from(start), Op: op, L: e, R: key}
}
