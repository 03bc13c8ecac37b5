package parse

import (
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// There is one function for each level of precedence of the SQL grammar, except for levels with only plain binary operators.

// expr reads an expression.
func (p *parser) expr() ast.Expr {
	return p.logical(ast.OpOr, func() ast.Expr { return p.logical(ast.OpAnd, p.not) })
}

// logical reads operands separated by op into one flat list.
func (p *parser) logical(op ast.Op, operand func() ast.Expr) ast.Expr {
	start := p.here()
	first := operand()
	if !p.at(string(op)) {
		return first
	}
	args := []ast.Expr{first}
	for p.accept(string(op)) {
		args = append(args, operand())
	}
	return &ast.Logical{Pos: p.from(start), Op: op, Args: args}
}

func (p *parser) not() ast.Expr {
	return p.prefixed(func() ast.Op {
		if p.acceptAny("not", "!") != "" {
			return ast.OpNot
		}
		return ""
	}, p.equality)
}

// prefixed parses an operand with any number of prefix operators. Each operator counts as a level of nesting.
func (p *parser) prefixed(op func() ast.Op, operand func() ast.Expr) ast.Expr {
	var ops []*ast.Unary
	for {
		start := p.here()
		o := op()
		if o == "" {
			break
		}
		if !p.enter() {
			return nil
		}
		ops = append(ops, &ast.Unary{Pos: ast.Pos{Start: start}, Op: o})
	}
	e := operand()
	for i := len(ops) - 1; i >= 0; i-- {
		p.leave()
		ops[i].X, ops[i].End = e, p.end()
		e = ops[i]
	}
	return e
}

// equality parses the equality operators and IS, which are precedence levels 10 and 11. IS applies to a whole equality: a = b IS NULL means (a = b) IS
// NULL.
func (p *parser) equality() ast.Expr {
	start := p.here()
	defer p.endChain(p.beginChain())
	l := p.similar()
	for ; ; p.extendChain() {
		switch {
		case p.at("is"):
			l = p.is(start, l)
		case p.at("="), p.at("<>"), p.at("<=>"):
			l = p.comparison(start, l)
		default:
			return l
		}
	}
}

// comparison reads the operator and its right side, or ANY|ALL (query).
func (p *parser) comparison(start int, l ast.Expr) ast.Expr {
	op := ast.Op(p.next().text)
	if any := p.acceptQuantifier(); any != "" {
		q := p.parenQuery()
		return &ast.Quantified{Pos: p.from(start), Op: op, X: l, All: any == "all", Query: q}
	}
	var r ast.Expr
	if op == ast.OpEq || op == ast.OpNe || op == ast.OpNullEq {
		r = p.similar()
	} else {
		r = p.binary(loosest)
	}
	return &ast.Binary{Pos: p.from(start), Op: op, L: l, R: r}
}

// is reads IS [NOT] NULL|TRUE|FALSE|UNKNOWN and IS [NOT] DISTINCT FROM x.
func (p *parser) is(start int, l ast.Expr) ast.Expr {
	p.next()
	not := p.accept("not")
	if p.accept("distinct", "from") {
		op := ast.OpDistinct
		if not {
			op = ast.OpSame
		}
		r := p.similar()
		return &ast.Binary{Pos: p.from(start), Op: op, L: l, R: r}
	}
	what := p.acceptAny("null", "true", "false", "unknown")
	if what == "" {
		p.unexpected("NULL, TRUE, FALSE, UNKNOWN or DISTINCT FROM")
	}
	return &ast.Is{Pos: p.from(start), X: l, What: ast.IsKind(what), Not: not}
}

// similar parses precedence level 9, which includes LIKE, IN and BETWEEN. Its operators cannot be chained.
func (p *parser) similar() ast.Expr {
	start := p.here()
	l := p.binary(loosest)
	e, ok := p.similarRest(start, l)
	if ok && p.atSimilar() {
		op := p.peek()
		if p.err == nil {
			hint := "put parentheses around one of them"
			if op.kind == kSym {
				hint = "write a < b AND b < c"
			}
			p.failAt(op.span(), diag.Syntax, "comparisons cannot be chained, found a second one: %s", p.found(op)).Hint = hint
		}
	}
	return e
}

// atSimilar reports whether the next token begins an operator of precedence level 9, such as <, LIKE, IN or BETWEEN.
func (p *parser) atSimilar() bool {
	t := p.peek()
	if t.is("not") {
		t = p.ahead(1)
	}
	for _, op := range []string{"<", "<=", ">", ">=", "like", "ilike", "rlike", "regexp", "in", "between"} {
		if t.is(op) {
			return true
		}
	}
	return false
}

// similarRest parses an operator of precedence level 9, such as <, LIKE, IN or BETWEEN, and its right operand. ok is false if no such operator follows.
func (p *parser) similarRest(start int, l ast.Expr) (e ast.Expr, ok bool) {
	// An operator that is not reserved can also be a name: `select a ilike` names a column.
	if !p.atSimilar() || isName(p.peek()) && (endsExpr(p.ahead(1)) || p.endsAlias(1)) {
		return l, false
	}
	if t := p.peek().text; t == "<" || t == "<=" || t == ">" || t == ">=" {
		return p.comparison(start, l), true
	}
	not := p.accept("not")
	switch op := p.next().text; op {
	case "in":
		return p.in(start, l, not), true
	case "between":
		lo := p.binary(loosest)
		p.expect("and")
		hi := p.binary(loosest)
		return &ast.Between{Pos: p.from(start), X: l, Lo: lo, Hi: hi, Not: not}, true
	case "regexp":
		return p.like(start, l, ast.OpRLike, not), true
	default:
		return p.like(start, l, ast.Op(op), not), true
	}
}

// endsExpr reports whether t ends an expression, so that the word before it is an alias.
func endsExpr(t token) bool {
	if t.kind == kEOF || t.kind == kBad {
		return true
	}
	for _, w := range []string{",", ")", ";", "]", ".", "from", "where", "group", "having", "order", "union", "intersect",
		"except", "minus", "lateral", "window", "qualify", "limit"} {
		if t.is(w) {
			return true
		}
	}
	return false
}

// like reads the patterns of LIKE and related operators.
func (p *parser) like(start int, l ast.Expr, op ast.Op, not bool) ast.Expr {
	e := &ast.Like{Op: op, X: l, Not: not}
	switch p.acceptQuantifier() {
	case "any", "some":
		e.Quant = ast.LikeAny
	case "all":
		e.Quant = ast.LikeAll
	default:
		e.Patterns = []ast.Expr{p.binary(loosest)}
	}
	if e.Quant != ast.LikeOne {
		if !p.enter() {
			return nil
		}
		e.Patterns = parens(p, p.expr)
		p.leave()
	}
	if p.accept("escape") {
		e.Escape = p.binary(loosest)
	}
	e.Pos = p.from(start)
	return e
}

// in reads the list or the query of IN.
func (p *parser) in(start int, l ast.Expr, not bool) ast.Expr {
	if p.at("(") && p.queryAhead(1) {
		q := p.parenQuery()
		return &ast.InQuery{Pos: p.from(start), X: l, Query: q, Not: not}
	}
	if !p.enter() {
		return nil
	}
	defer p.leave()
	p.expect("(")
	items := list(p, p.expr)
	if q := p.queryAfter(items); q != nil {
		p.expect(")")
		return &ast.InQuery{Pos: p.from(start), X: l, Query: q, Not: not}
	}
	p.expect(")")
	return &ast.InList{Pos: p.from(start), X: l, List: items, Not: not}
}

// The precedence levels of binary operators, in Hive's numbering from 3 (tightest) to 8.
const (
	tightest = 3
	loosest  = 8
)

// operator returns the next token as an operator of the given precedence level, or "".
func (p *parser) operator(level int) ast.Op {
	t := p.peek()
	if t.kind != kSym && (!t.is("div") || p.d.TrinoWords && p.endsAlias(1)) {
		return ""
	}
	switch t.text {
	case "^":
		return when(level == 3, ast.OpBitXor)
	case "*", "/", "%", "div":
		return when(level == 4, ast.Op(t.text))
	case "+", "-":
		return when(level == 5, ast.Op(t.text))
	case "||":
		return when(level == 6, ast.OpConcat)
	case "&":
		return when(level == 7, ast.OpBitAnd)
	case "|":
		return when(level == 8, ast.OpBitOr)
	}
	return ""
}

func when(ok bool, op ast.Op) ast.Op {
	if ok {
		return op
	}
	return ""
}

// binary reads binary operators of the given precedence level or tighter.
func (p *parser) binary(level int) ast.Expr {
	if level < tightest {
		return p.unary()
	}
	start := p.here()
	defer p.endChain(p.beginChain())
	l := p.binary(level - 1)
	for ; ; p.extendChain() {
		op := p.operator(level)
		if op == "" {
			return l
		}
		p.next()
		r := p.binary(level - 1)
		l = &ast.Binary{Pos: p.from(start), Op: op, L: l, R: r}
	}
}

func (p *parser) unary() ast.Expr {
	return p.prefixed(func() ast.Op { return ast.Op(p.acceptAny("-", "+", "~")) }, p.postfix)
}

// postfix parses a primary expression with [i], .field and ::type after it.
func (p *parser) postfix() ast.Expr {
	start := p.here()
	defer p.endChain(p.beginChain())
	e := p.primary()
	for ; ; p.extendChain() {
		switch {
		case p.accept("["):
			if !p.enter() {
				return nil
			}
			i := p.expr()
			p.leave()
			p.expect("]")
			e = &ast.Index{Pos: p.from(start), X: e, I: i}
		case p.at(".", "*"): // see orFields
			return e
		case p.accept("."):
			name := p.afterDot()
			e = &ast.Field{Pos: p.from(start), X: e, Name: name}
		case p.at("at", "time", "zone"):
			at := p.peek()
			p.i += 3
			call := p.plainCall(at, "at_timezone", e, p.primary()).(*ast.Call)
			call.Pos = p.from(start)
			e = call
		case p.at("->"), p.at("->>"):
			e = p.jsonArrow(start, e)
		case p.at("::", "interval") && !p.ahead(3).is("to") && isString(e):
			p.i += 2
			e = &ast.Interval{Pos: p.from(start), Value: e}
		case p.accept("::"):
			t := p.typ()
			e = &ast.Cast{Pos: p.from(start), X: e, Type: t}
		default:
			return e
		}
	}
}

func isString(e ast.Expr) bool {
	lit, ok := e.(*ast.Literal)
	return ok && lit.Kind == ast.LitString
}
