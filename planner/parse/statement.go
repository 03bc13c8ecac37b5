package parse

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// commonVerbs lists the statement keywords that an error hint may suggest. otherVerbs lists the remaining words with which a statement can begin.
var (
	commonVerbs = []string{"select", "from", "with", "insert", "create", "drop", "alter", "show", "describe", "explain",
		"use", "truncate", "msck", "analyze", "load", "unload", "copy", "summarize", "prepare", "execute", "refresh", "set", "kill", "cancel"}
	otherVerbs = []string{"add", "begin", "call", "comment", "commit", "deallocate", "delete", "desc", "dfs", "exit", "grant", "list", "merge", "pivot",
		"quit", "reload", "repair", "reset", "revoke", "rollback", "source", "start", "tail", "undelete", "undrop", "update", "values"}
)

// beginsStatement reports whether s begins with the first word of a statement.
func beginsStatement(s string) bool {
	n := wordEnd(s, 0)
	word := lower(s[:n])
	return (n == len(s) || strings.IndexByte(blanks+";(*'", s[n]) >= 0) && (slices.Contains(commonVerbs, word) || slices.Contains(otherVerbs, word))
}

// statement reads one statement.
func (p *parser) statement() ast.Statement {
	t := p.peek()
	if t.kind == kRaw {
		return p.raw()
	}
	if t.is("(") || beginsQuery(t) || t.is("map") || t.is("reduce") || t.is("pivot") && isName(p.ahead(1)) || p.atSummarize(0) || t.is("table") {
		return p.queryStatement()
	}
	if !p.enter() { // EXPLAIN EXPLAIN …
		return nil
	}
	defer p.leave()
	if s := p.sessionStatement(); s != nil || p.err != nil {
		return s
	}
	if s := p.refused(); s {
		return nil
	}
	switch {
	case p.at("insert"):
		return p.insert(nil)
	case p.at("delete"):
		return p.delete()
	case p.at("comment", "on"):
		return p.commentOn()
	case p.at("create"):
		return p.create()
	case p.at("drop"):
		return p.drop()
	case p.at("alter"):
		return p.alter()
	case p.at("show"):
		return p.show()
	case p.at("grant"), p.at("revoke"):
		return p.grant()
	case p.at("describe"), p.at("desc"):
		return p.describe()
	case p.at("explain"):
		return p.explain()
	}
	return p.rareStatement(t)
}

// rareStatement parses the less common statements that have a short grammar, such as UNDROP TABLE and REFRESH.
func (p *parser) rareStatement(t token) ast.Statement {
	start := t.start
	switch {
	case p.accept("undrop", "table"):
		u := &ast.UndropTable{Name: p.changedName()}
		u.Pos = p.from(start)
		return u
	case p.accept("undelete"):
		return p.undelete(start)
	case p.accept("tail"):
		s := &ast.Tail{Rows: -1}
		if p.accept("all") {
			s.Follow = true
			p.expect("follow")
		} else {
			s.Rows = p.wholeNumber()
			s.Follow = p.accept("follow")
		}
		s.Query = p.query()
		s.Pos = p.from(start)
		return s
	case p.accept("refresh"):
		p.accept("table")
		r := &ast.Refresh{Name: p.tableName()}
		r.Pos = p.from(start)
		return r
	case p.accept("reload"):
		if p.acceptAny("function", "functions") == "" {
			p.unexpected("FUNCTIONS")
		}
		return &ast.ReloadFunctions{Pos: p.from(start)}
	case p.accept("truncate"):
		p.accept("table")
		r := &ast.Truncate{Name: p.changedName(), Partition: p.partSpec()}
		r.Pos = p.from(start)
		return r
	case p.at("call"):
		return p.procedureCall()
	case p.at("msck"):
		return p.msck()
	case p.accept("repair", "table"): // Spark
		m := &ast.Msck{Repair: true, Add: true, Name: p.tableName()}
		m.Pos = p.from(start)
		return m
	case p.at("analyze"):
		return p.analyze()
	case p.at("load"):
		return p.load()
	case p.at("unload"):
		return p.unload()
	case p.at("copy"):
		return p.copyTo()
	case p.accept("kill", "query"), p.accept("cancel", "query"):
		k := &ast.KillQuery{IDs: list(p, func() string { return p.str("a query id in quotes") })}
		k.Pos = p.from(start)
		return k
	}
	p.unexpected("a statement")
	if p.err != nil && p.err.Hint == "" && t.kind == kWord {
		p.err.Hint = diag.DidYouMean(t.text, commonVerbs)
	}
	return nil
}

// inner parses a statement that is nested in another statement, and returns it together with its source text.
func (p *parser) inner() (ast.Statement, ast.SourceText) {
	start := p.here()
	s := p.statement()
	return s, ast.SourceText(p.text(start))
}

// queryStatement parses a query, an INSERT after WITH, or FROM … INSERT.
func (p *parser) queryStatement() ast.Statement {
	start := p.here()
	if !p.at("with") && !p.at("from") {
		return p.query()
	}
	with := p.with()
	if p.at("insert") {
		s := p.insert(with)
		if i, ok := s.(*ast.Insert); ok {
			i.Start = start
		}
		return s
	}
	if p.at("from") {
		begin := p.here()
		p.next()
		src := p.fromSource()
		if p.at("insert") {
			return p.multiInsert(start, with, src)
		}
		return p.queryRest(start, with, begin, src)
	}
	return p.queryRest(start, with, p.here(), nil)
}

// queryRest parses the rest of a query after its WITH clause. If the query begins with FROM, that clause has also been parsed and is passed as src.
func (p *parser) queryRest(start int, with []ast.CTE, bodyStart int, src ast.TableRef) *ast.Query {
	q := &ast.Query{With: with}
	var first ast.QueryExpr
	if src != nil {
		first = p.selectOf(bodyStart, src)
	} else {
		first = p.queryTerm()
	}
	q.Body = p.setOps(bodyStart, first)
	p.tail(q)
	q.Pos = p.from(start)
	return q
}

// insert reads INSERT … query.
func (p *parser) insert(with []ast.CTE) ast.Statement {
	start := p.here()
	s := &ast.Insert{With: with, Target: p.insertTarget()}
	s.Query = p.query()
	s.Pos = p.from(start)
	return s
}

// delete reads DELETE FROM t [alias] [WHERE …].
func (p *parser) delete() ast.Statement {
	start := p.next().start
	p.expect("from")
	d := &ast.Delete{Table: p.changedName(), Alias: p.tableAlias()}
	if p.accept("where") {
		d.Where = p.expr()
	}
	d.Pos = p.from(start)
	return d
}

// undelete reads the rest of UNDELETE FROM t ENTRY 'id' [PARTITION (…)] [FORCE].
func (p *parser) undelete(start int) ast.Statement {
	p.expect("from")
	u := &ast.Undelete{Table: p.changedName()}
	if !p.accept("entry") {
		p.unexpected("ENTRY and a name that SHOW TRASH lists")
	}
	u.Entry = p.str("the name of the entry in quotes")
	u.Partition, u.Force = p.partSpec(), p.accept("force")
	u.Pos = p.from(start)
	return u
}

// multiInsert parses INSERT … SELECT …, repeated, after FROM.
func (p *parser) multiInsert(start int, with []ast.CTE, src ast.TableRef) ast.Statement {
	m := &ast.MultiInsert{With: with, From: src}
	for p.at("insert") {
		b := ast.InsertBranch{Pos: ast.Pos{Start: p.here()}, Target: p.insertTarget()}
		b.Query = p.branchQuery()
		b.End = p.end()
		m.Inserts = append(m.Inserts, b)
	}
	m.Pos = p.from(start)
	return m
}

// branchQuery parses the SELECT of one INSERT in a multi-insert (FROM … INSERT … INSERT …). It must not have its own FROM clause.
func (p *parser) branchQuery() *ast.Query {
	start := p.here()
	q := &ast.Query{Body: p.selectOf(start, nil)}
	if s, ok := q.Body.(*ast.Select); ok && p.err == nil && hasSource(s.From) {
		p.failAt(s.From.Span(), diag.Syntax, "the SELECT of FROM … INSERT cannot have its own FROM clause")
	}
	p.tail(q)
	q.Pos = p.from(start)
	return q
}

// hasSource reports whether t contains a row source other than lateral views.
func hasSource(t ast.TableRef) bool {
	for {
		v, ok := t.(*ast.LateralView)
		if !ok {
			return t != nil
		}
		t = v.Left
	}
}

// insertTarget parses INSERT INTO|OVERWRITE and the destination of the rows.
func (p *parser) insertTarget() ast.InsertTarget {
	start := p.here()
	p.expect("insert")
	t := ast.InsertTarget{}
	switch p.acceptAny("into", "overwrite") {
	case "overwrite":
		t.Overwrite = true
	case "":
		p.unexpected("INTO or OVERWRITE")
	}
	if t.Overwrite && (p.at("directory") || p.at("local", "directory")) {
		t.Dir = p.directory()
		t.Pos = p.from(start)
		return t
	}
	if p.at("table") {
		p.next()
	}
	name := p.tableName()
	t.Table = &name
	t.Partition = p.partSpec()
	if p.accept("if", "not", "exists") {
		t.IfNotExists = true
	}
	// INSERT INTO t (a, b) …, but not INSERT INTO t (SELECT …).
	if p.at("(") && !beginsQuery(p.ahead(1)) && !p.ahead(1).is("(") {
		t.Columns = p.columnNames()
	}
	if t.Partition == nil {
		t.Partition = p.partSpec()
	}
	t.Pos = p.from(start)
	return t
}

func (p *parser) directory() *ast.Directory {
	start := p.here()
	d := &ast.Directory{Local: p.accept("local")}
	p.expect("directory")
	d.Path = p.location(localIf(d.Local))
	for p.err == nil {
		switch {
		case d.Format == nil && p.at("row", "format"):
			d.Format = p.rowFormat()
		case d.Stored == nil && p.at("stored"):
			d.Stored = p.stored()
		default:
			d.Pos = p.from(start)
			return d
		}
	}
	return d
}

// partSpec parses an optional PARTITION (k=v, k2).
func (p *parser) partSpec() *ast.PartSpec {
	if !p.at("partition", "(") {
		return nil
	}
	s := p.partition(false)
	return &s
}

// partition parses PARTITION (…). If compare is set, each column needs a value, and other operators than = are allowed.
func (p *parser) partition(compare bool) ast.PartSpec {
	start := p.here()
	p.expect("partition")
	s := p.partItems(compare)
	s.Start = start
	return s
}

// partItems reads (k=v, …).
func (p *parser) partItems(compare bool) ast.PartSpec {
	start := p.here()
	s := ast.PartSpec{Items: parens(p, func() ast.PartItem {
		begin := p.here()
		it := ast.PartItem{Key: p.columnName(), Op: ast.OpEq}
		switch t := p.peek(); {
		case p.accept("="):
			it.Value = p.binary(loosest)
		case compare && (t.is("<") || t.is("<=") || t.is(">") || t.is(">=") || t.is("<>") || t.is("like")):
			it.Op = ast.Op(p.next().text)
			it.Value = p.binary(loosest)
		case compare:
			p.unexpected("a comparison")
		}
		it.Pos = p.from(begin)
		return it
	})}
	s.Pos = p.from(start)
	return s
}

func (p *parser) msck() ast.Statement {
	start := p.next().start
	m := &ast.Msck{Repair: p.accept("repair")}
	p.expect("table")
	m.Name = p.tableName()
	word := p.acceptAny("add", "drop", "sync")
	if word != "" {
		p.expect("partitions")
	}
	m.Add = m.Repair && word != "drop" || word == "add" || word == "sync"
	m.Drop = word == "drop" || word == "sync"
	switch {
	case p.at("partition"):
		m.Partition = p.partSpec()
	case word != "" && p.at("("):
		s := p.partItems(true)
		m.Partition = &s
	}
	m.Pos = p.from(start)
	return m
}

func (p *parser) analyze() ast.Statement {
	start := p.next().start
	asInTrino := !p.accept("table")
	a := &ast.Analyze{ForColumns: asInTrino}
	if from := p.peek().start; p.atPath() {
		a.Files = p.tableOrPath()
		a.Files.Pos = p.from(from)
	} else {
		a.Name = p.tableName()
	}
	if asInTrino {
		a.Pos = p.from(start)
		return a
	}
	a.Partition = p.partSpec()
	if p.accept("cache", "metadata") {
		a.CacheMetadata = true
		a.Pos = p.from(start)
		return a
	}
	p.expect("compute", "statistics")
	if p.accept("for") {
		p.accept("all")
		p.expect("columns")
		a.ForColumns = true
		if isName(p.peek()) {
			a.Columns = list(p, p.columnName)
		}
	}
	a.NoScan = p.accept("noscan")
	a.Pos = p.from(start)
	return a
}

func (p *parser) load() ast.Statement {
	start := p.next().start
	p.expect("data")
	l := &ast.Load{Local: p.accept("local")}
	p.expect("inpath")
	l.Path = p.location(localIf(l.Local))
	l.Overwrite = p.accept("overwrite")
	p.expect("into", "table")
	l.Table = p.tableName()
	l.Partition = p.partSpec()
	if p.accept("inputformat") {
		l.InputFmt = p.str("a class in quotes")
		p.expect("serde")
		l.SerDe = p.str("a class in quotes")
	}
	l.Pos = p.from(start)
	return l
}

func (p *parser) unload() ast.Statement {
	start := p.next().start
	u := &ast.Unload{Query: p.parenQuery()}
	p.expect("to")
	u.Path = p.str("a path in quotes")
	if p.accept("with") {
		u.Props = parens(p, func() ast.UnloadProp {
			begin := p.here()
			k := ast.UnloadProp{Key: p.ident("a key").Name}
			p.expect("=")
			k.Value = p.primary()
			k.Pos = p.from(begin)
			return k
		})
	}
	u.Pos = p.from(start)
	return u
}
