package parse

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// primary reads a literal, a name, a call or something in parentheses.
func (p *parser) primary() ast.Expr {
	t := p.peek()
	if p.d.Literals && isSpelledInteger(t) {
		return p.spelledInteger()
	}
	switch t.kind {
	case kNumber, kString:
		return p.constant()
	case kHex:
		p.failAt(t.span(), diag.Syntax, "%s is not a number in Hive", p.src[t.start:t.end]).WithHint("write it as a decimal number")
		return nil
	case kBytes:
		p.next()
		return p.plainCall(t, "unhex", &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitString, Text: t.text})
	case kQuoted:
		return p.nameOrCall()
	case kWord:
		return p.word()
	}
	switch {
	case t.is("("):
		return p.paren()
	case t.is("?"):
		p.next()
		p.params++
		return &ast.Param{Pos: ast.Pos(t.span()), Index: p.params - 1}
	case t.is("{"):
		return p.escape()
	}
	p.unexpected("an expression")
	return nil
}

// word parses an expression that begins with a word.
func (p *parser) word() ast.Expr {
	if p.patterns > 0 && p.atRunningOrFinal() {
		return p.runningOrFinal()
	}
	t, n := p.peek(), p.ahead(1)
	if p.d.Literals && p.at("double", "precision") && p.ahead(2).kind == kString {
		p.next()
		return p.castLiteral(t)
	}
	if n.kind == kString {
		if t.is("json") && p.d.Literals {
			p.next()
			return p.plainCall(t, "json_parse", p.constant())
		}
		if e := p.typedLiteral(t); e != nil {
			return e
		}
	}
	if n.is("(") {
		if e, ok := p.special(t); ok {
			return e
		}
	}
	switch t.text {
	case "null":
		p.next()
		return &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitNull}
	case "true", "false":
		p.next()
		return &ast.Literal{Pos: ast.Pos(t.span()), Kind: ast.LitBool, Text: t.text}
	case "interval":
		if !t.free || p.atInterval() {
			return p.interval()
		}
	case "u":
		if p.d.Literals && beginsUnicodeText(t, n, p.ahead(2)) {
			return p.unicodeText()
		}
	case "case":
		return p.caseExpr()
	case "current_date", "current_timestamp":
		return p.nameOrCall()
	case "array":
		if n.is("[") {
			return p.arrayList()
		}
	}
	if t.text[0] >= '0' && t.text[0] <= '9' && isNumberLike(t.text) {
		p.failAt(t.span(), diag.Syntax, "%s is not a number", p.src[t.start:t.end]).WithHint("write the digits without _")
		return nil
	}
	if t.is("row") && n.is("(") {
		return p.nameOrCall()
	}
	if isName(t) || p.soft(t) || n.is("(") && ast.Callable(t.text) {
		return p.nameOrCall()
	}
	p.unexpected("an expression")
	return nil
}

// isNumberLike reports whether s has only digits and _.
func isNumberLike(s string) bool {
	for i := range len(s) {
		if !isDigit(s[i]) && s[i] != '_' {
			return false
		}
	}
	return true
}

// typedLiteral reads DATE '…', TIMESTAMP '…' and _UTF8 '…', or returns nil.
func (p *parser) typedLiteral(t token) ast.Expr {
	var k ast.LitKind
	switch t.text {
	case "date":
		k = ast.LitDate
	case "timestamp":
		k = ast.LitTimestamp
	case "time":
		if !p.d.Literals && !strings.Contains(p.ahead(1).text, ":") { // a column with an alias in quotes
			return nil
		}
		k = ast.LitTime
	case "timestamplocaltz":
		k = ast.LitTimestampTZ
	case "_utf8":
		k = ast.LitString
	default:
		if !p.d.Literals {
			return nil
		}
		return p.castLiteral(t)
	}
	p.next()
	s := p.joined()
	return &ast.Literal{Pos: p.from(t.start), Kind: k, Text: s}
}

// literalTypes are the types whose literals Trino writes as the name of the type and a string.
var literalTypes = strings.Fields("tinyint smallint int integer bigint real double boolean varchar decimal ipaddress ipprefix uuid char varbinary")

// castLiteral reads BIGINT '7' and similar literals, or returns nil. DECIMAL '1.50' has as many digits as are written, without leading zeros.
func (p *parser) castLiteral(t token) ast.Expr {
	if !slices.Contains(literalTypes, t.text) {
		return nil
	}
	typ := &ast.Type{Pos: ast.Pos(t.span()), Name: cmp.Or(datatype.Keyword(t.text), datatype.AthenaKeyword(t.text))}
	typ.UUID = t.text == "uuid"
	if typ.Name == "varchar" { // it has no length
		typ.Name = "string"
	}
	p.next()
	text := &ast.Literal{Pos: ast.Pos(p.peek().span()), Kind: ast.LitString, Text: p.joined()}
	if typ.Name == "char" {
		typ.Params = []int{max(1, utf8.RuneCountInString(text.Text))}
	}
	if typ.Name == "decimal" {
		whole, part, _ := strings.Cut(strings.TrimLeft(text.Text, "+-"), ".")
		if hasExponent := strings.ContainsAny(text.Text, "eE"); !hasExponent {
			whole = strings.TrimLeft(whole, "0")
		}
		typ.Params = []int{max(1, len(whole)+len(part)), len(part)}
	}
	return &ast.Cast{Pos: p.from(t.start), X: text, Type: typ}
}

// nameOrCall reads a.b.c, or db.f(…).
func (p *parser) nameOrCall() ast.Expr {
	start := p.here()
	if n := p.charset(); n > 0 {
		return p.hexString(n)
	}
	bare := p.at("current_date") || p.at("current_timestamp")
	parts := []ast.Ident{p.anyWord()}
	for p.at(".") && !p.ahead(1).is("*") {
		p.next()
		parts = append(parts, p.afterDot())
	}
	if len(parts) > 3 && parts[0].Name == p.d.Catalog { // catalog.db.table.column
		parts = parts[1:]
	}
	q := ast.QName{Pos: p.from(start), Parts: parts}
	switch {
	case p.at("(") && len(parts) <= 2:
		return p.call(start, q)
	case len(parts) == 1 && p.atOver():
		p.next()
		over := p.over()
		return &ast.Call{Pos: p.from(start), Name: q, Over: over, Measure: true}
	case bare && len(parts) == 1:
		return &ast.Call{Pos: p.from(start), Name: q}
	}
	return &ast.Name{Pos: p.from(start), Parts: parts}
}

// paren reads (expr), (a, b), (query), and (1) day.
func (p *parser) paren() ast.Expr {
	start := p.here()
	if p.queryAhead(1) {
		q := p.parenQuery()
		return &ast.Subquery{Pos: p.from(start), Query: q}
	}
	if !p.enter() {
		return nil
	}
	defer p.leave()
	p.next()
	items := list(p, p.expr)
	if q := p.queryAfter(items); q != nil {
		p.expect(")")
		return &ast.Subquery{Pos: p.from(start), Query: q}
	}
	p.expect(")")
	if len(items) > 1 {
		return &ast.Tuple{Pos: p.from(start), Items: items}
	}
	if lit, ok := items[0].(*ast.Literal); ok && p.atUnit(lit) {
		return p.intervalOf(start, lit)
	}
	return items[0]
}

// queryAfter parses the rest of a query whose first part has already been parsed as an expression, such as (select 1) in ((select 1) union (select 2)).
// items holds the expressions parsed so far. It returns nil if they are not the start of such a query.
func (p *parser) queryAfter(items []ast.Expr) *ast.Query {
	if len(items) != 1 {
		return nil
	}
	s, ok := items[0].(*ast.Subquery)
	if !ok || !p.atSetOp() && !p.atTail() {
		return nil
	}
	q := &ast.Query{Body: p.setOps(s.Start, unwrap(s.Query))}
	p.tail(q)
	q.Pos = p.from(s.Start)
	if inner, ok := q.Body.(*ast.Query); ok && inner != nil && plain(q) { // LIMIT ALL
		return inner
	}
	return q
}

// caseExpr reads CASE in both forms.
func (p *parser) caseExpr() ast.Expr {
	start := p.here()
	if !p.enter() {
		return nil
	}
	defer p.leave()
	p.next()
	e := &ast.Case{}
	if !p.at("when") {
		e.Operand = p.expr()
	}
	for p.at("when") {
		w := ast.When{Pos: ast.Pos(p.next().span())}
		w.Cond = p.expr()
		p.expect("then")
		w.Then = p.expr()
		w.End = p.end()
		e.Whens = append(e.Whens, w)
	}
	if len(e.Whens) == 0 {
		p.unexpected(quoteToken("when"))
	}
	if p.accept("else") {
		e.Else = p.expr()
	}
	p.expect("end")
	e.Pos = p.from(start)
	return e
}

// arrayList reads ARRAY[a, b], Trino's way to write array(a, b).
func (p *parser) arrayList() ast.Expr {
	start := p.here()
	if !p.enter() {
		return nil
	}
	defer p.leave()
	name := p.anyWord()
	c := &ast.Call{Name: ast.QName{Pos: name.Pos, Parts: []ast.Ident{name}}}
	p.next()
	if !p.at("]") {
		c.Args = list(p, p.expr)
	}
	p.expect("]")
	c.Pos = p.from(start)
	return c
}
