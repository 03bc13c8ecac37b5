package parse

import (
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// special parses calls that can have keywords between their arguments, such as CAST(x AS t). t is the function name. ok is false if it is not such a
// function.
func (p *parser) special(t token) (e ast.Expr, ok bool) {
	if !p.enter() {
		return nil, true
	}
	defer p.leave()
	third := p.ahead(2)
	switch t.text {
	case "cast", "try_cast":
		p.i += 2
		return p.cast(t), true
	case "extract":
		p.i += 2
		return p.extract(t), true
	case "exists":
		if !p.queryAhead(2) && !third.is("(") {
			return nil, false
		}
		p.next()
		q := p.parenQuery()
		return &ast.Exists{Pos: p.from(t.start), Query: q}, true
	case "trim":
		p.i += 2
		return p.trim(t), true
	case "json_object", "json_array", "json_value", "json_query", "json_exists":
		if !p.d.Literals {
			return nil, false
		}
		p.i += 2
		if t.text == "json_object" || t.text == "json_array" {
			return p.jsonMade(t), true
		}
		return p.jsonByPath(t), true
	case "columns":
		if third.kind != kString && !third.is("*") && !p.ahead(3).is("->") && !p.ahead(3).is(".") {
			return nil, false
		}
		p.i += 2
		return p.columns(t), true
	case "floor", "ceil", "ceiling", "substring", "substr", "position":
		if third.is(")") || third.is("distinct") || third.is("*") {
			return nil, false
		}
		p.i += 2
		return p.worded(t), true
	}
	return nil, false
}

// worded reads floor(x TO unit), substring(x FROM a FOR b) and position(x IN y FROM a), or the same
// functions with commas.
func (p *parser) worded(t token) ast.Expr {
	if t.text == "position" {
		x := p.binary(loosest)
		if !p.accept("in") {
			return p.restOfCall(t, x)
		}
		args := []ast.Expr{x, p.expr()}
		if p.accept("from") || p.accept(",") {
			args = append(args, p.expr())
		}
		p.expect(")")
		return p.plainCall(t, "locate", args...)
	}
	x := p.expr()
	switch sub := t.text[0] == 's'; {
	case sub && p.accept("from"):
		return p.substring(t, x)
	case !sub && p.accept("to"):
		return p.roundTo(t, x)
	}
	return p.restOfCall(t, x)
}

// restOfCall parses the rest of a call whose first argument has already been parsed. t is the function name.
func (p *parser) restOfCall(t token, first ast.Expr) ast.Expr {
	id := ast.Ident{Pos: ast.Pos(t.span()), Name: t.text}
	c := &ast.Call{Name: ast.QName{Pos: id.Pos, Parts: []ast.Ident{id}}, Args: []ast.Expr{first}}
	if p.accept(",") {
		p.argumentList(c)
	}
	p.expect(")")
	p.behindCall(c)
	c.Pos = p.from(t.start)
	return c
}

func (p *parser) plainCall(t token, name string, args ...ast.Expr) ast.Expr {
	id := ast.Ident{Pos: ast.Pos(t.span()), Name: name}
	return &ast.Call{Pos: p.from(t.start), Name: ast.QName{Pos: id.Pos, Parts: []ast.Ident{id}}, Args: args}
}

// cast parses the rest of a CAST or TRY_CAST after the opening parenthesis: x AS type [FORMAT f], and the closing parenthesis.
func (p *parser) cast(t token) ast.Expr {
	e := &ast.Cast{Try: t.text == "try_cast"}
	e.X = p.expr()
	p.expect("as")
	e.Type = p.typ()
	if p.accept("format") {
		e.Format = p.primary()
	}
	p.expect(")")
	e.Pos = p.from(t.start)
	return e
}

func (p *parser) extract(t token) ast.Expr {
	e := &ast.Extract{Unit: unit(p.peek())}
	switch w := p.peek(); {
	case e.Unit != "":
		p.next()
	case p.d.Literals && (w.is("day_of_week") || w.is("day_of_month") || w.is("day_of_year") || w.is("year_of_week") || w.is("yow") ||
		w.is("timezone_hour") || w.is("timezone_minute")):
		e.Unit = p.next().text
	case w.is("dow"), w.is("dayofweek"), w.is("doy"), w.is("dayofyear"), w.is("epoch"), w.is("weekofyear"):
		e.Unit = p.next().text
	case w.kind == kString && unit(token{kind: kWord, text: lower(w.text)}) != "":
		e.Unit = unit(token{kind: kWord, text: lower(p.next().text)})
	default:
		p.unexpected("a unit such as YEAR")
	}
	p.expect("from")
	e.X = p.expr()
	p.expect(")")
	e.Pos = p.from(t.start)
	return e
}

func (p *parser) roundTo(t token, x ast.Expr) ast.Expr {
	e := &ast.RoundTo{Ceil: t.text != "floor", X: x, Unit: unit(p.peek())}
	if e.Unit == "" {
		p.unexpected("a unit such as DAY")
	}
	p.next()
	p.expect(")")
	e.Pos = p.from(t.start)
	return e
}

// trim parses the rest of a trim call after the opening parenthesis. The arguments are either [BOTH|LEADING|TRAILING] [chars] FROM x, or those of a
// plain trim(x).
func (p *parser) trim(t token) ast.Expr {
	e := &ast.Trim{}
	if next := p.ahead(1); !p.peek().free || next.is("from") || beginsOperand(next) {
		e.Side = p.acceptAny("both", "leading", "trailing")
	}
	sided := e.Side != ""
	if !sided {
		e.Side = "both"
	}
	if !p.at("from") {
		e.Chars = p.expr()
	}
	switch {
	case p.accept("from"):
	case sided:
		p.unexpected(quoteToken("from"))
	default:
		return p.restOfCall(t, e.Chars)
	}
	e.X = p.expr()
	p.expect(")")
	e.Pos = p.from(t.start)
	return e
}

// substring parses the rest of a call substring(x FROM a [FOR b]) after FROM.
func (p *parser) substring(t token, x ast.Expr) ast.Expr {
	args := []ast.Expr{x, p.expr()}
	if p.accept("for") {
		args = append(args, p.expr())
	}
	p.expect(")")
	return p.plainCall(t, t.text, args...)
}

// call parses the arguments of a function and the clauses after them.
func (p *parser) call(start int, name ast.QName) ast.Expr {
	if !p.enter() {
		return nil
	}
	defer p.leave()
	c := &ast.Call{Name: name}
	p.expect("(")
	p.arguments(c)
	p.expect(")")
	p.behindCall(c)
	c.Pos = p.from(start)
	return c
}

func (p *parser) arguments(c *ast.Call) {
	if p.at("*", ")") {
		p.next()
		c.Star = true
		return
	}
	c.Distinct = p.accept("distinct")
	if !c.Distinct {
		p.acceptModifier("all")
	}
	if p.at(")") {
		if c.Distinct {
			p.unexpected("an expression")
		}
		c.Star = p.d.TrinoWords && c.Name.Name() == "count"
		return
	}
	p.argumentList(c)
	if c.Name.Name() == "listagg" && p.accept("on", "overflow") {
		c.Truncate = p.overflow()
	}
	if p.at("order", "by") {
		c.OrderBy = p.orderBy()
	}
	p.nullsMode(c)
}

// overflow parses the part after ON OVERFLOW in listagg. It returns nil for ERROR, the default.
func (p *parser) overflow() *ast.Truncation {
	if p.accept("error") {
		return nil
	}
	p.expect("truncate")
	t := &ast.Truncation{Filler: "..."}
	if p.peek().kind == kString {
		t.Filler = p.joined()
	}
	t.Count = p.accept("with", "count") || !p.accept("without", "count")
	return t
}

// argument reads an expression, a star, or a lambda.
func (p *parser) argument() ast.Expr { return p.argumentOrLambda(false) }

// argumentOrLambda is like argument. If takesLambda is set, x -> 'k' is a lambda too.
func (p *parser) argumentOrLambda(takesLambda bool) ast.Expr {
	if e := p.star(); e != nil {
		return e
	}
	if n := p.lambdaParams(takesLambda); n > 0 {
		return p.lambda(n)
	}
	start := p.here()
	return p.orFields(start, p.expr())
}

// orFields returns a star for the fields of e if .* is next, and otherwise e, which begins at start.
func (p *parser) orFields(start int, e ast.Expr) ast.Expr {
	if p.err != nil || !p.at(".", "*") {
		return e
	}
	s := &ast.Star{Row: e, RowText: ast.SourceText(p.src[start:p.from(start).End])}
	p.i += 2
	return p.starParts(start, s)
}

// star reads * or t.*, or returns nil.
func (p *parser) star() ast.Expr {
	start := p.here()
	if p.accept("*") {
		return p.starParts(start, &ast.Star{})
	}
	n := 0
	for isName(p.ahead(n)) && p.ahead(n+1).is(".") {
		n += 2
	}
	if n == 0 || !p.ahead(n).is("*") {
		return nil
	}
	s := &ast.Star{}
	for ; n > 0; n -= 2 {
		s.Table = append(s.Table, p.anyWord())
		p.next()
	}
	p.next()
	return p.starParts(start, s)
}

// starParts parses EXCLUDE, REPLACE and RENAME after a star.
func (p *parser) starParts(start int, s *ast.Star) ast.Expr {
	as := func() ast.SelectItem {
		it := p.selectItem()
		if !it.Alias.Given() {
			p.unexpected(quoteToken("as"))
		}
		return it
	}
	replacement := func() ast.SelectItem {
		it := as()
		if p.err == nil {
			last := p.i - 2 // before the alias
			if p.toks[last].is("as") {
				last--
			}
			s.ReplaceText = append(s.ReplaceText, ast.SourceText(p.src[it.Start:p.toks[last].end]))
		}
		return it
	}
	for {
		switch {
		case p.at("exclude", "("), p.at("except", "(") && !beginsQuery(p.ahead(2)) && !p.ahead(2).is("("):
			p.next()
			s.Exclude = append(s.Exclude, p.columnNames()...)
		case p.at("exclude") && isName(p.ahead(1)):
			p.next()
			s.Exclude = append(s.Exclude, p.columnName())
		case p.at("replace", "("):
			p.next()
			s.Replace = append(s.Replace, parens(p, replacement)...)
		case p.at("rename", "("):
			p.next()
			s.Rename = append(s.Rename, parens(p, as)...)
		default:
			s.Pos = p.from(start)
			return s
		}
	}
}

// columns parses COLUMNS('pattern'), COLUMNS(*) or COLUMNS(name -> condition). The keyword and the opening parenthesis have already been consumed.
func (p *parser) columns(t token) ast.Expr {
	match := p.argumentOrLambda(true)
	s, isStar := match.(*ast.Star)
	if !isStar {
		s = &ast.Star{Match: match}
	}
	p.expect(")")
	s.Each, s.Pos = true, p.from(t.start)
	return s
}

// lambdaParams returns the number of parameters of the lambda at the current position, or 0 if there is no lambda.
func (p *parser) lambdaParams(takesLambda bool) int {
	if isName(p.peek()) && p.ahead(1).is("->") {
		if p.atJSONArrow(takesLambda) {
			return 0
		}
		return 1
	}
	if !p.at("(") {
		return 0
	}
	for n := 1; isName(p.ahead(n)); n += 2 {
		switch t := p.ahead(n + 1); {
		case t.is(",") && n < 2*maxDepth:
		case t.is(")") && p.ahead(n+2).is("->"):
			if n == 1 && !takesLambda {
				return 0 // (j) -> 'a' reads JSON
			}
			return (n + 1) / 2
		default:
			return 0
		}
	}
	return 0
}

func (p *parser) lambda(n int) ast.Expr {
	start := p.here()
	if !p.enter() {
		return nil
	}
	defer p.leave()
	e := &ast.Lambda{}
	open := p.accept("(")
	for i := range n {
		if i > 0 {
			p.next()
		}
		e.Params = append(e.Params, p.anyWord())
	}
	if open {
		p.next()
	}
	p.next()
	e.Body = p.argument()
	e.Pos = p.from(start)
	return e
}

func (p *parser) nullsMode(c *ast.Call) {
	switch {
	case p.accept("ignore", "nulls"):
		c.Nulls = ast.NullsIgnore
	case p.accept("respect", "nulls"):
		c.Nulls = ast.NullsRespect
	}
}

// behindCall parses the optional clauses after the arguments of a call: IGNORE NULLS, WITHIN GROUP, FILTER and OVER.
func (p *parser) behindCall(c *ast.Call) {
	p.nullsMode(c)
	if p.accept("within", "group") {
		p.expect("(")
		c.WithinGroup = p.orderBy()
		p.expect(")")
	}
	if p.at("filter", "(", "where") {
		p.i += 3
		c.Filter = p.expr()
		p.expect(")")
	}
	p.nullsMode(c)
	if p.atOver() {
		p.next()
		c.Over = p.over()
	}
}

// over reads a window's name or its definition in parentheses.
func (p *parser) over() *ast.Window {
	start := p.here()
	if !p.at("(") {
		w := &ast.Window{Base: p.ident("a window name or (")}
		w.Pos = p.from(start)
		return w
	}
	return p.window()
}

// window reads a window's definition in parentheses.
func (p *parser) window() *ast.Window {
	start := p.here()
	w := &ast.Window{}
	if !p.enter() {
		return w
	}
	defer p.leave()
	p.expect("(")
	if isName(p.peek()) && !p.ahead(1).is("by") && !p.atFrame() && !p.atMeasures() {
		w.Base = p.anyWord()
	}
	p.windowParts(w)
	measures := p.measures()
	if unit := p.acceptAny("rows", "range", "groups"); unit != "" {
		w.Frame = p.frame(ast.FrameUnit(unit))
	}
	if measures != nil || p.atRowPattern() {
		w.Pattern = p.windowPattern(measures, w.Frame)
	}
	p.expect(")")
	w.Pos = p.from(start)
	return w
}

// atFrame reports whether the next word begins a frame, and is not the name of a window.
func (p *parser) atFrame() bool {
	unit := func(t token) bool { return t.is("rows") || t.is("range") || t.is("groups") }
	next := p.ahead(1)
	return unit(p.peek()) && !next.is(")") && !unit(next) && !p.ahead(2).is("by")
}

// windowParts parses PARTITION BY and ORDER BY of a window, or Hive's equivalents.
func (p *parser) windowParts(w *ast.Window) {
	start := p.here()
	switch {
	case p.accept("partition", "by"), p.accept("distribute", "by"):
		w.PartitionBy = p.exprs()
	case p.accept("cluster", "by"):
		w.PartitionBy = p.exprs()
		for _, e := range w.PartitionBy {
			w.OrderBy = append(w.OrderBy, ast.OrderItem{Pos: p.from(start), Expr: e})
		}
	}
	switch {
	case p.at("order", "by"):
		w.OrderBy = p.orderBy()
	case p.at("sort", "by"):
		w.OrderBy = p.sortBy()
	}
}

// frame parses the part after ROWS or RANGE.
func (p *parser) frame(u ast.FrameUnit) *ast.Frame {
	start := p.toks[p.i-1].start
	f := &ast.Frame{Unit: u}
	if p.accept("between") {
		f.From = p.bound()
		p.expect("and")
		f.To = p.bound()
	} else {
		f.From = p.bound()
		f.To = ast.Bound{Pos: f.From.Pos, Kind: ast.CurrentRow}
		if f.From.Kind == ast.Following || f.From.Kind == ast.UnboundedFollowing {
			p.failAt(f.From.Span(), diag.Syntax, "a frame cannot begin after the current row and end at it").
				WithHint("write BETWEEN CURRENT ROW AND …")
		}
	}
	if p.accept("exclude") {
		f.Exclude = p.exclusion()
	}
	f.Pos = p.from(start)
	return f
}

// exclusion parses the part after EXCLUDE.
func (p *parser) exclusion() ast.Exclusion {
	switch {
	case p.accept("current", "row"):
		return ast.ExcludeCurrentRow
	case p.accept("group"):
		return ast.ExcludeGroup
	case p.accept("ties"):
		return ast.ExcludeTies
	case !p.accept("no", "others"):
		p.unexpected("CURRENT ROW, GROUP, TIES or NO OTHERS")
	}
	return ast.ExcludeNothing
}

func (p *parser) bound() ast.Bound {
	start := p.here()
	var b ast.Bound
	switch {
	case p.accept("current", "row"):
		b.Kind = ast.CurrentRow
	case p.accept("unbounded"):
		switch p.acceptAny("preceding", "following") {
		case "preceding":
			b.Kind = ast.UnboundedPreceding
		case "following":
			b.Kind = ast.UnboundedFollowing
		default:
			p.unexpected("PRECEDING or FOLLOWING")
		}
	default:
		b.Offset = p.binary(loosest)
		switch p.acceptAny("preceding", "following") {
		case "preceding":
			b.Kind = ast.Preceding
		case "following":
			b.Kind = ast.Following
		default:
			p.unexpected("PRECEDING or FOLLOWING")
		}
	}
	b.Pos = p.from(start)
	return b
}
