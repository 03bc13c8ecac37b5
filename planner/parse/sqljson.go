package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// jsonMade reads JSON_OBJECT('a' VALUE 1, KEY 'b' VALUE 2, 'c': 3 [ABSENT ON NULL]) or JSON_ARRAY(1, 2 [NULL ON NULL]). The function name t and the
// opening parenthesis have already been consumed.
func (p *parser) jsonMade(t token) ast.Expr {
	absent := t.text == "json_array"
	var args []ast.Expr
	var typ *ast.Type
	for more := !p.at(")") && !p.at("returning"); more && p.err == nil; more = p.accept(",") {
		if t.text == "json_object" {
			if p.at("key") && !p.ahead(1).is("value") && !p.ahead(1).is(":") {
				p.next()
			}
			args = append(args, p.binary(loosest))
			if !p.accept("value") {
				p.expect(":")
			}
		}
		value, isJSON := p.jsonInput()
		if isJSON {
			value = p.plainCall(t, "json_parse", value)
		}
		args = append(args, value)
	}
	for !p.at(")") && p.err == nil {
		switch {
		case p.accept("absent", "on", "null"):
			absent = true
		case p.accept("null", "on", "null"):
			absent = false
		case p.accept("returning"):
			typ = p.typ()
			p.formatJSON()
		case p.accept("without", "unique"):
			p.accept("keys")
		default:
			p.unexpected(quoteToken(")"))
		}
	}
	p.expect(")")
	e := p.plainCall(t, t.text, append([]ast.Expr{&ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitBool, Text: strconv.FormatBool(absent)}}, args...)...)
	if typ != nil {
		e = &ast.Cast{Pos: p.from(t.start), X: e, Type: typ}
	}
	return e
}

// jsonInput reads a value, and reports whether it is JSON text, that is, marked FORMAT JSON or produced by a call that returns JSON.
func (p *parser) jsonInput() (e ast.Expr, isJSON bool) {
	made := p.at("json_object", "(") || p.at("json_array", "(") || p.at("json_query", "(")
	e = p.expr()
	_, call := e.(*ast.Call)
	return e, p.formatJSON() || made && call
}

// formatJSON reads FORMAT JSON [ENCODING UTF8] if it is next.
func (p *parser) formatJSON() bool {
	if !p.accept("format", "json") {
		return false
	}
	if p.accept("encoding") && !p.accept("utf8") {
		p.failAt(p.peek().span(), diag.Unsupported, "JSON is read and written in UTF8 only").WithHint("write FORMAT JSON ENCODING UTF8")
	}
	return true
}

// pathClauses are the clauses of JSON_EXISTS, JSON_VALUE and JSON_QUERY, as the strings that the function json_by_path expects.
type pathClauses struct {
	typ      *ast.Type
	shape    string
	on       [2]string // ON EMPTY and ON ERROR
	defaults [2]ast.Expr
	passing  []ast.Expr
}

// jsonByPath reads JSON_EXISTS, JSON_VALUE or JSON_QUERY(json, path …). The function name t and the opening parenthesis have already been consumed. With
// clauses it becomes a call of json_by_path.
func (p *parser) jsonByPath(t token) ast.Expr {
	word := func(s string) ast.Expr { return &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitString, Text: s} }
	doc := p.expr()
	format := p.formatJSON()
	p.expect(",")
	path := p.expr()
	if !format && p.accept(")") {
		return p.plainCall(t, t.text, doc, path)
	}
	var c pathClauses
	for more := p.accept("passing"); more && p.err == nil; more = p.accept(",") {
		value, isJSON := p.jsonInput()
		p.expect("as")
		format := ""
		if isJSON {
			format = "json"
		}
		c.passing = append(c.passing, word(p.ident("the name of a variable").Name), word(format), value)
	}
	for !p.at(")") && p.err == nil {
		p.pathClause(t.text, &c)
	}
	p.expect(")")
	typed := func(e ast.Expr) ast.Expr {
		if e == nil {
			e = &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitNull}
		}
		if c.typ == nil {
			return e
		}
		return &ast.Cast{Pos: p.from(t.start), X: e, Type: c.typ}
	}
	sample := word("")
	if c.typ != nil {
		sample = typed(nil)
	} else if t.text == "json_exists" {
		sample = &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitBool, Text: "true"}
	}
	args := []ast.Expr{doc, path, word(t.text), sample, word(c.shape), word(c.on[0]), word(c.on[1]), typed(c.defaults[0]), typed(c.defaults[1])}
	return p.plainCall(t, "json_by_path", append(args, c.passing...)...)
}

// pathClause parses one clause of the named SQL/JSON function into c.
func (p *parser) pathClause(function string, c *pathClauses) {
	at, query := p.peek().span(), function == "json_query"
	switch {
	case function != "json_exists" && p.accept("returning"):
		c.typ = p.typ()
		p.formatJSON()
	case p.at("with"), p.at("without"), p.at("keep"), p.at("omit"):
		shape := p.jsonShape()
		if shape != "" && !query {
			p.failAt(at, diag.Syntax, "%s does not accept %s", function, strings.ToUpper(shape)).WithHint("write json_query")
		} else if shape != "" && c.shape != "" {
			p.failAt(at, diag.Syntax, "json_query takes either a wrapper or OMIT QUOTES").WithHint("leave out one of them")
		}
		c.shape = cmp.Or(c.shape, shape)
	default:
		p.onProblem(function, c)
	}
}

// jsonShape reads a clause about a wrapper or quotes. It returns "" for a clause that only states the default.
func (p *parser) jsonShape() string {
	switch first := p.next().text; first {
	case "keep", "omit":
		p.expect("quotes")
		p.accept("on", "scalar", "string")
		if first == "omit" {
			return "omit quotes"
		}
	default:
		conditional := first == "with" && p.acceptAny("conditional", "unconditional") == "conditional"
		p.accept("array")
		p.expect("wrapper")
		if conditional {
			return "with conditional array wrapper"
		} else if first == "with" {
			return "with array wrapper"
		}
	}
	return ""
}

// onProblem parses an ON EMPTY or ON ERROR clause of the named SQL/JSON function.
func (p *parser) onProblem(function string, c *pathClauses) {
	choices := map[string][]string{
		"json_exists": {"true", "false", "unknown", "error"},
		"json_value":  {"null", "default", "error"},
		"json_query":  {"null", "empty array", "empty object", "error"},
	}[function]
	k := slices.IndexFunc(choices, func(choice string) bool { return p.accept(strings.Fields(choice)...) })
	if k < 0 {
		p.unexpected(quoteToken(")") + " or what " + function + " gives ON ERROR (" + strings.ToUpper(strings.Join(choices, ", ")) + ")")
		return
	}
	var value ast.Expr
	if choices[k] == "default" {
		value = p.expr()
	}
	p.expect("on")
	if function != "json_exists" && p.accept("empty") {
		c.on[0], c.defaults[0] = choices[k], value
		return
	}
	p.expect("error")
	c.on[1], c.defaults[1] = choices[k], value
}
