package parse

import (
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// maxBlanks is the maximum number of spaces that selectList prepends to a select list to align its positions with the statement. It bounds the work per
// list in a statement with many lists.
const maxBlanks = 1 << 16

// tpath is the name of a result column of MATCHPATH. The column holds the rows matched by the pattern.
const tpath = "tpath"

// matchPath parses matchpath(ON t PARTITION BY … ORDER BY … ARG1('A.B*'), ARG2('A'), ARG3(condition), …, ARGN('select list')), a partitioned table
// function. It is rewritten as a query that evaluates the select list for each row at which a match (a path) begins. A window function finds the paths:
//
//	(select <list> from (select *, matchpath('A.B*', 'A', condition, …, named_struct(*)) over (…) tpath from t) t where tpath is not null)
func (p *parser) matchPath(start int) ast.TableRef {
	if !p.enter() {
		return nil
	}
	defer p.leave()
	call := &ast.Call{}
	p.expect("(", "on")
	from, alias := p.matchPathInput()
	call.Over = &ast.Window{}
	p.windowParts(call.Over)
	list := p.matchPathArguments(call)
	p.expect(")")
	all := p.from(start)
	call.Pos, call.Name, call.Over.Pos = all, plainName(all, "matchpath"), all
	call.Args = append(call.Args, &ast.Call{Pos: all, Name: plainName(all, "named_struct"), Star: true})
	paths := &ast.Select{Pos: all, From: from, Items: []ast.SelectItem{
		{Pos: all, Expr: &ast.Star{}}, // without a place: it is not in the text
		{Pos: all, Expr: call, Alias: ast.Ident{Pos: all, Name: tpath}},
	}}
	matched := &ast.Select{Pos: all, Items: list,
		From:  &ast.SubqueryTable{Pos: all, Query: &ast.Query{Pos: all, Body: paths}, Alias: alias},
		Where: &ast.Is{Pos: all, X: &ast.Name{Pos: all, Parts: []ast.Ident{{Pos: all, Name: tpath}}}, What: ast.IsNull, Not: true},
	}
	t := &ast.SubqueryTable{Query: &ast.Query{Pos: all, Body: matched}}
	t.Alias = p.tableAlias()
	t.Pos = p.from(start)
	return t
}

func plainName(at ast.Pos, name string) ast.QName {
	return ast.QName{Pos: at, Parts: []ast.Ident{{Pos: at, Name: name}}}
}

// matchPathInput parses the table or subquery after ON, and returns the name that qualifies its columns.
func (p *parser) matchPathInput() (ast.TableRef, ast.Ident) {
	start := p.here()
	if p.at("(") {
		t := p.subqueryTable(start, false)
		return t, t.(*ast.SubqueryTable).Alias
	}
	t := &ast.Table{Name: p.tableName()}
	if p.at("(") && p.ahead(1).is("on") {
		p.failAt(p.peek().span(), diag.Unsupported, "a partitioned table function over another is not supported").WithHint("name it in a subquery")
		return t, ast.Ident{}
	}
	if t.Sample = p.sample(); !p.ahead(1).is("(") || p.at("as") { // else it is ARG1(
		t.Alias = p.tableAlias()
	}
	t.Pos = p.from(start)
	if t.Alias.Given() {
		return t, t.Alias
	}
	return t, t.Name.Parts[len(t.Name.Parts)-1]
}

// matchPathArguments parses the arguments of matchpath. It adds the pattern and the name and condition of each symbol to call. It returns the select
// list, which is parsed from the string in the last argument.
func (p *parser) matchPathArguments(call *ast.Call) []ast.SelectItem {
	var last token
	args := list(p, func() ast.Expr {
		p.ident("ARG1, ARG2, …")
		p.expect("(")
		last = p.peek()
		e := p.expr()
		p.expect(")")
		return e
	})
	if p.err != nil {
		return nil
	}
	text, ok := args[len(args)-1].(*ast.Literal)
	if !ok || text.Kind != ast.LitString || len(args) < 4 || len(args)%2 != 0 {
		p.failAt(args[len(args)-1].Span(), diag.Syntax, "matchpath takes a pattern, names of symbols each with a condition, and a select list as a string").
			WithHint("matchpath(on t partition by a order by b arg1('X.Y*'), arg2('X'), arg3(c > 1), arg4('Y'), arg5(c = 0), arg6('a, size(tpath) as n'))")
		return nil
	}
	call.Args = args[:len(args)-1]
	return p.selectList(last.start+1, text.Text)
}

// selectList parses text, a select list that the statement contains as a string literal at byte offset start.
func (p *parser) selectList(start int, text string) []ast.SelectItem {
	// The text is parsed after as many spaces as there are bytes before it, so that its spans fit the statement. In a very long statement they do not.
	in, err := newParser(p.d, strings.Repeat(" ", min(start, maxBlanks))+text, false)
	if err != nil {
		p.failAt(diag.Span{Start: start, End: start + len(text)}, diag.Syntax, "the select list: %v", err)
		return nil
	}
	in.depth = p.depth
	in.accept("select")
	items := list(in, in.selectItem)
	if in.peek().kind != kEOF || in.params > 0 {
		in.unexpected("the end of the select list")
	}
	if in.err != nil {
		p.stop(in.err)
		return nil
	}
	for i := range items {
		if items[i].Alias.Given() {
			continue
		}
		if _, named := items[i].Expr.(*ast.Name); !named {
			items[i].Alias = ast.Ident{Pos: items[i].Pos, Name: "matchpath_col_" + strconv.Itoa(i)} // as Hive has it
		}
	}
	return items
}
