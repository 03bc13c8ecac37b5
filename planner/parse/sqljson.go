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
	var output jsonOutput
	function := t.text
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
			output = p.jsonOutput()
		case t.text == "json_object" && p.accept("with", "unique"):
			p.accept("keys")
			function = "json_unique_object"
		case p.accept("without", "unique"):
			p.accept("keys")
		default:
			p.unexpected(quoteToken(")"))
		}
	}
	p.expect(")")
	e := p.plainCall(t, function, append([]ast.Expr{&ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitBool, Text: strconv.FormatBool(absent)}}, args...)...)
	return p.encoded(t, output.typed(t, e), output)
}

// jsonInput reads a value, and reports whether it is JSON text, that is, marked FORMAT JSON or produced by a call that returns JSON.
func (p *parser) jsonInput() (e ast.Expr, isJSON bool) {
	made := p.at("json_object", "(") || p.at("json_array", "(") || p.at("json_query", "(")
	first := p.peek()
	e = p.expr()
	_, call := e.(*ast.Call)
	isJSON, charset := p.formatJSON()
	if charset != "" {
		e = p.decoded(first, e, charset)
	}
	return e, isJSON || made && call
}

// decoded converts the bytes e to a string. Invalid bytes become an empty string, which is malformed JSON, not NULL.
func (p *parser) decoded(t token, e ast.Expr, charset string) ast.Expr {
	at := ast.Pos(t.span())
	bytes := &ast.Name{Pos: at, Parts: []ast.Ident{{Pos: at, Name: "bytes"}}}
	text := p.plainCall(t, "coalesce", p.plainCall(t, "decode", bytes, wordAt(t, charset)), wordAt(t, ""))
	present := ast.When{Pos: at, Cond: &ast.Is{Pos: at, X: bytes, What: ast.IsNull, Not: true}, Then: text}
	body := &ast.Case{Pos: at, Whens: []ast.When{present}}
	return p.plainCall(t, "$let", e, &ast.Lambda{Pos: at, Params: bytes.Parts, Body: body})
}

// formatJSON reads FORMAT JSON [ENCODING …] if it is next. The charset is "" for UTF8.
func (p *parser) formatJSON() (ok bool, charset string) {
	ok = p.accept("format", "json")
	switch {
	case !ok, !p.accept("encoding"), p.accept("utf8"):
	case p.accept("utf16"):
		charset = "UTF-16LE"
	case p.accept("utf32"):
		charset = "UTF-32LE"
	default:
		p.unexpected("UTF8, UTF16 or UTF32")
	}
	return ok, charset
}

// jsonOutput is the type and format of a result.
type jsonOutput struct {
	typ     *ast.Type // nil: a string
	isJSON  bool
	charset string // in which that string is then encoded, or ""
}

func (p *parser) jsonOutput() jsonOutput {
	o := jsonOutput{typ: p.typ()}
	if o.isJSON, o.charset = p.formatJSON(); o.charset == "" {
		return o
	}
	if o.typ.Name != "binary" {
		p.failAt(o.typ.Span(), diag.Type, "JSON in %s must have the type varbinary", o.charset)
	}
	o.typ = nil
	return o
}

// typed casts e, or NULL if e is nil, to the type of o. t is the name of the function.
func (o jsonOutput) typed(t token, e ast.Expr) ast.Expr {
	if e == nil {
		e = &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitNull}
	}
	if o.typ == nil {
		return e
	}
	return &ast.Cast{Pos: ast.Pos(e.Span().Join(o.typ.Span())), X: e, Type: o.typ}
}

// encoded converts the string e to the charset of o, if it has one.
func (p *parser) encoded(t token, e ast.Expr, o jsonOutput) ast.Expr {
	if o.charset == "" {
		return e
	}
	return p.plainCall(t, "encode", e, wordAt(t, o.charset))
}

// wordAt returns a string literal at the position of t.
func wordAt(t token, s string) *ast.Literal {
	return &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitString, Text: s}
}

// pathClauses are the clauses of JSON_EXISTS, JSON_VALUE and JSON_QUERY, as the strings that the function json_by_path expects.
type pathClauses struct {
	jsonOutput
	shape    string
	on       [2]string // ON EMPTY and ON ERROR
	defaults [2]ast.Expr
}

// jsonByPath reads JSON_EXISTS, JSON_VALUE or JSON_QUERY(json, path …). The function name t and the opening parenthesis have already been consumed. With
// clauses it becomes a call of json_by_path.
func (p *parser) jsonByPath(t token) ast.Expr {
	doc, isJSON := p.jsonInput()
	p.expect(",")
	path := p.expr()
	if !isJSON && p.accept(")") {
		return p.plainCall(t, t.text, doc, path)
	}
	passing := p.passing(t)
	var c pathClauses
	for !p.at(")") && p.err == nil {
		p.pathClause(t.text, &c)
	}
	p.expect(")")
	defaults := []ast.Expr{c.typed(t, c.defaults[0]), c.typed(t, c.defaults[1])}
	args := slices.Concat([]ast.Expr{doc, path}, c.arguments(t, t.text), defaults, passing)
	return p.encoded(t, p.plainCall(t, "json_by_path", args...), c.jsonOutput)
}

// passing parses the optional PASSING clause, and returns the name, format and value of each variable.
func (p *parser) passing(t token) (args []ast.Expr) {
	for more := p.accept("passing"); more && p.err == nil; more = p.accept(",") {
		value, isJSON := p.jsonInput()
		p.expect("as")
		format := ""
		if isJSON {
			format = "json"
		}
		name := p.ident("the name of a variable")
		if name.Quoted {
			name.Name = name.Standard()
		}
		args = append(args, wordAt(t, name.Name), wordAt(t, format), value)
	}
	return args
}

// arguments returns the arguments of json_by_path from the function to ON ERROR.
func (c *pathClauses) arguments(t token, function string) []ast.Expr {
	var sample ast.Expr = wordAt(t, "")
	if c.typ != nil {
		sample = c.typed(t, nil)
	} else if function == "json_exists" {
		sample = &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitBool, Text: "true"}
	}
	return []ast.Expr{wordAt(t, function), sample, wordAt(t, c.shape), wordAt(t, c.on[0]), wordAt(t, c.on[1])}
}

// pathClause parses one clause of the named SQL/JSON function into c.
func (p *parser) pathClause(function string, c *pathClauses) {
	at, query := p.peek().span(), function == "json_query"
	switch {
	case function != "json_exists" && p.accept("returning"):
		c.jsonOutput = p.jsonOutput()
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
