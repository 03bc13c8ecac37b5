package parse

import (
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/wordset"
)

// matchRecognize parses MATCH_RECOGNIZE (…) [AS m] after its input.
func (p *parser) matchRecognize(start int, input ast.TableRef) ast.TableRef {
	t := &ast.MatchRecognize{Input: input, Window: &ast.Window{}}
	if !p.enter() {
		return t
	}
	defer p.leave()
	begin := p.here()
	p.expect("match_recognize", "(")
	p.windowParts(t.Window)
	measures := p.measures()
	t.Window.Pattern = p.rowPattern(measures, p.matchOutput())
	p.expect(")")
	t.Window.Pos = p.from(begin)
	t.Alias, t.Columns = p.aliasAndColumns()
	t.Pos = p.from(start)
	if sample := p.sample(); sample != nil {
		return &ast.SubqueryTable{Pos: p.from(start), Query: allOf(t, t.Pos), Alias: t.Alias, Sample: sample}
	}
	return t
}

// windowPattern parses the row pattern after the frame f of a window.
func (p *parser) windowPattern(measures []ast.SelectItem, f *ast.Frame) *ast.RowPattern {
	r := p.rowPattern(measures, "")
	if f == nil || f.Unit != ast.FrameRows || f.From.Kind != ast.CurrentRow || f.Exclude != ast.ExcludeNothing {
		p.failAt(r.Span(), diag.Syntax, "a row pattern needs the frame ROWS BETWEEN CURRENT ROW AND …, without EXCLUDE")
	}
	return r
}

// atMeasures reports whether the next word begins MEASURES, and is not the name of a window.
func (p *parser) atMeasures() bool {
	next := p.ahead(1)
	isFrame := next.is("rows") || next.is("range") || next.is("groups")
	return p.at("measures") && !next.is(")") && !isFrame && !p.ahead(2).is("by")
}

func (p *parser) atRowPattern() bool {
	return p.at("after", "match") || p.at("initial") || p.at("seek") || p.at("pattern")
}

func (p *parser) measures() []ast.SelectItem {
	if !p.accept("measures") {
		return nil
	}
	return list(p, func() ast.SelectItem {
		start := p.here()
		e := p.patternExpr()
		p.expect("as")
		name := p.columnName()
		return ast.SelectItem{Pos: p.from(start), Expr: e, Alias: name}
	})
}

// patternExpr parses an expression in which RUNNING or FINAL can precede a call.
func (p *parser) patternExpr() ast.Expr {
	p.patterns++
	defer func() { p.patterns-- }()
	return p.expr()
}

// wordOperators are the words that can stand between a column and a parenthesis, although they can be names.
var wordOperators = wordset.New(`div rlike regexp ilike like escape`)

func (p *parser) atRunningOrFinal() bool {
	isCall := isName(p.ahead(1)) && !wordOperators.Has(p.ahead(1).text) && p.ahead(2).is("(")
	return isCall && (p.at("running") || p.at("final"))
}

func (p *parser) runningOrFinal() ast.Expr {
	word := p.next()
	call := p.tableCall()
	call.Start, call.Semantics = word.start, word.text
	return call
}

// atOver reports whether OVER and a window follow, as opposed to an alias "over".
func (p *parser) atOver() bool { return p.at("over") && !(p.peek().free && p.endsAlias(1)) }

func (p *parser) matchOutput() ast.MatchOutput {
	if p.accept("one") {
		p.expect("row", "per", "match")
		return ast.OneRow
	}
	if !p.accept("all") {
		return ast.OneRow
	}
	p.expect("rows", "per", "match")
	switch p.acceptAny("show", "omit", "with") {
	case "show":
		p.expect("empty", "matches")
	case "omit":
		p.expect("empty", "matches")
		return ast.OmitEmpty
	case "with":
		p.expect("unmatched", "rows")
		return ast.WithUnmatched
	}
	return ast.AllRows
}

// rowPattern parses the clauses from AFTER MATCH to DEFINE.
func (p *parser) rowPattern(measures []ast.SelectItem, output ast.MatchOutput) *ast.RowPattern {
	start := p.here()
	r := &ast.RowPattern{Measures: measures, Output: output, Skip: ast.SkipPastLast}
	if p.accept("after") {
		p.afterMatch(r)
	}
	if output == "" {
		r.Seek = p.acceptAny("initial", "seek") == "seek"
	}
	p.expect("pattern", "(")
	r.Term = p.alternation()
	p.expect(")")
	if p.accept("subset") {
		r.Subsets = list(p, func() ast.Subset {
			name := p.patternVariable()
			p.expect("=")
			return ast.Subset{Name: name, Members: parens(p, p.patternVariable)}
		})
	}
	p.expect("define")
	r.Defines = list(p, func() ast.Define {
		name := p.patternVariable()
		p.expect("as")
		return ast.Define{Variable: name, Cond: p.patternExpr()}
	})
	r.Pos = p.from(start)
	return r
}

func (p *parser) afterMatch(r *ast.RowPattern) {
	p.expect("match", "skip")
	if p.accept("past") {
		p.expect("last", "row")
		return
	}
	p.expect("to")
	if p.accept("next", "row") {
		r.Skip = ast.SkipToNext
		return
	}
	r.Skip = ast.SkipToLast
	isVariable := p.ahead(1).is("pattern") && p.ahead(2).is("(") // a variable can be called FIRST or LAST
	if !isVariable && p.acceptAny("first", "last") == "first" {
		r.Skip = ast.SkipToFirst
	}
	r.SkipTo = p.patternVariable()
}

func (p *parser) patternVariable() ast.Variable {
	name := p.ident("a pattern variable")
	return ast.Variable{Pos: name.Pos, Name: name.Standard()}
}

func (p *parser) alternation() *ast.PatternTerm {
	if !p.enter() {
		return &ast.PatternTerm{}
	}
	defer p.leave()
	return p.terms(ast.TermAlternation, p.termSequence, func() bool { return p.accept("|") })
}

func (p *parser) termSequence() *ast.PatternTerm {
	return p.terms(ast.TermSequence, p.repetition, func() bool {
		return p.err == nil && !p.at(")") && !p.at("|") && !p.at(",") && !p.at("-")
	})
}

// terms parses one term, and further ones while more returns true.
func (p *parser) terms(kind ast.TermKind, one func() *ast.PatternTerm, more func() bool) *ast.PatternTerm {
	start := p.here()
	terms := []*ast.PatternTerm{one()}
	for more() {
		terms = append(terms, one())
	}
	if len(terms) == 1 {
		return terms[0]
	}
	return &ast.PatternTerm{Pos: p.from(start), Kind: kind, Terms: terms}
}

// repetition parses a term and its quantifier, if it has one.
func (p *parser) repetition() *ast.PatternTerm {
	start := p.here()
	t := &ast.PatternTerm{Kind: ast.TermRepetition, Terms: []*ast.PatternTerm{p.primaryTerm()}, Max: -1}
	switch {
	case p.accept("*"):
	case p.accept("+"):
		t.Min = 1
	case p.accept("?"):
		t.Max = 1
	case !p.at("{", "-") && p.accept("{"):
		if !p.at(",") {
			t.Min = p.wholeNumber()
		}
		if !p.accept(",") {
			t.Max = t.Min
		} else if !p.at("}") {
			t.Max = p.wholeNumber()
		}
		p.expect("}")
	default:
		return t.Terms[0]
	}
	t.Reluctant = p.accept("?")
	t.Pos = p.from(start)
	if least := max(t.Min, 1); t.Max >= 0 && t.Max < least {
		p.failAt(t.Span(), diag.Syntax, "the upper bound of this quantifier must be at least %d", least)
	}
	return t
}

func (p *parser) primaryTerm() *ast.PatternTerm {
	start := p.here()
	t := &ast.PatternTerm{}
	switch {
	case p.accept("(", ")"):
	case p.accept("("):
		t = p.alternation()
		p.expect(")")
	case p.accept("^"):
		t.Kind = ast.TermStart
	case p.accept("$"):
		t.Kind = ast.TermEnd
	case p.accept("{", "-"):
		t.Kind, t.Terms = ast.TermExclusion, []*ast.PatternTerm{p.alternation()}
		p.expect("-", "}")
	case p.at("permute", "("):
		p.next()
		t.Kind, t.Terms = ast.TermPermutation, parens(p, p.alternation)
	default:
		t.Kind, t.Variable = ast.TermVariable, p.patternVariable()
	}
	t.Pos = p.from(start)
	return t
}
