package parse

import (
	"cmp"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// show reads SHOW in all its forms.
func (p *parser) show() ast.Statement {
	start := p.next().start
	if s := p.showRights(start); s != nil {
		return s
	}
	s := &ast.Show{}
	switch {
	case p.showOfTrino(s):
	case p.acceptAny("databases", "schemas") != "":
		s.Kind = ast.ShowDatabases
		s.Database = p.inCatalog()
		s.Pattern = p.pattern()
	case p.accept("extended", "tables"):
		s.Extended = true
		p.showTables(s, ast.ShowTables)
	case p.accept("tables"):
		p.showTables(s, ast.ShowTables)
	case p.accept("views"):
		p.showTables(s, ast.ShowViews)
	case p.accept("table", "extended"):
		s.Kind = ast.ShowTableExtended
		s.Database = p.inDatabase()
		s.Pattern = p.pattern()
		s.Partition = p.partSpec()
	case p.accept("functions"):
		s.Kind = ast.ShowFunctions
		s.Pattern = p.pattern()
	case p.accept("columns"):
		p.showColumns(s)
	case p.accept("sorted", "columns"):
		s.Sorted = true
		p.showColumns(s)
	case p.accept("tblproperties"):
		s.Kind = ast.ShowProps
		s.Table = p.tableNamed()
		if p.accept("(") {
			s.Key = p.str("a key in quotes")
			p.expect(")")
		}
	case p.accept("create"):
		p.showCreate(s)
	case p.accept("partitions"):
		p.showPartitions(s)
	case p.accept("trash"):
		s.Kind, s.Table = ast.ShowTrash, p.tableNamed()
	case p.accept("conf"):
		s.Kind, s.Key = ast.ShowConf, p.str("a key in quotes")
	default:
		p.showState(s)
	}
	if s.Pattern != nil {
		s.Escape = p.optStr("escape")
	}
	s.Pos = p.from(start)
	return s
}

func (p *parser) tableNamed() *ast.QName {
	name := p.tableName()
	return &name
}

// pattern parses an optional [LIKE] 'pattern'.
func (p *parser) pattern() *string {
	if !p.accept("like") && p.peek().kind != kString {
		return nil
	}
	s := p.str("a pattern in quotes")
	return &s
}

func (p *parser) inDatabase() ast.Ident {
	if p.acceptAny("in", "from") == "" {
		return ast.Ident{}
	}
	return p.usedDatabase()
}

// inCatalog parses an optional FROM catalog. Clients see a single catalog, which also contains the databases of an attached catalog.
// Only Trino's catalog "system" is returned.
func (p *parser) inCatalog() ast.Ident {
	if p.acceptAny("in", "from") == "" {
		return ast.Ident{}
	}
	c := p.ident("a catalog")
	if c.Name == "system" {
		return c
	}
	if !ast.OwnCatalog(c.Name) && !p.isAttached(c.Name) {
		p.noCatalog(c.Name, c.Span())
	}
	return ast.Ident{}
}

func (p *parser) showTables(s *ast.Show, k ast.ShowKind) {
	s.Kind = k
	s.Database = p.inDatabase()
	if p.accept("where") {
		s.Where = p.expr()
	} else {
		s.Pattern = p.pattern()
	}
}

func (p *parser) showColumns(s *ast.Show) {
	s.Kind = ast.ShowColumns
	if p.acceptAny("in", "from") == "" {
		p.unexpected("IN or FROM")
	}
	s.Table = p.tableNamed()
	s.Database = p.inDatabase()
	s.Pattern = p.pattern()
}

func (p *parser) showCreate(s *ast.Show) {
	switch p.acceptAny("table", "view", "database", "schema") {
	case "table", "view":
		s.Kind = ast.ShowCreateTable
		s.Table = p.tableNamed()
	case "database", "schema":
		s.Kind = ast.ShowCreateDB
		s.Database = p.databaseName()
	default:
		p.unexpected("TABLE or DATABASE")
	}
}

func (p *parser) showPartitions(s *ast.Show) {
	s.Kind = ast.ShowPartitions
	s.Table = p.tableNamed()
	s.Partition = p.partSpec()
	if p.accept("where") {
		s.Where = p.expr()
	}
	if p.at("order", "by") {
		s.OrderBy = p.orderBy()
	}
	if p.accept("limit") {
		s.Limit = p.count("LIMIT")
	}
}

// showState parses the SHOW statements that report the state of the engine, such as SHOW LOCKS.
func (p *parser) showState(s *ast.Show) {
	switch {
	case p.accept("locks"):
		s.Kind = ast.ShowLocks
		switch {
		case p.acceptAny("database", "schema") != "":
			s.Database = p.databaseName()
		case isName(p.peek()) && !p.at("extended"):
			s.Table = p.tableNamed()
			s.Partition = p.partSpec()
		}
		s.Extended = p.accept("extended")
	case p.accept("transactions"):
		s.Kind = ast.ShowTransactions
	case p.accept("compactions"):
		s.Kind = ast.ShowCompactions
	case p.accept("queries"):
		s.Kind = ast.ShowQueries
	case p.accept("scheduled", "queries"):
		s.Kind = ast.ShowSchedules
	case p.accept("materialized", "views"):
		s.Kind = ast.ShowMaterializedViews
		s.Database = p.inDatabase()
		s.Pattern = p.pattern()
	case p.accept("macros"):
		s.Kind = ast.ShowMacros
	default:
		p.unexpected("TABLES, DATABASES, PARTITIONS, COLUMNS or FUNCTIONS")
	}
}

// describe reads DESCRIBE in all its forms.
func (p *parser) describe() ast.Statement {
	start := p.next().start
	d := &ast.Describe{Kind: ast.DescribeTable}
	switch {
	case p.describePrepared(d):
	case p.at("database"), p.at("schema"):
		p.next()
		d.Kind = ast.DescribeDatabase
		d.Mode = p.acceptAny("extended")
		id := p.databaseName()
		d.Name = ast.QName{Pos: id.Pos, Parts: []ast.Ident{id}}
	case p.at("function") && !p.ahead(1).is("."):
		p.next()
		d.Kind = ast.DescribeFunction
		d.Mode = p.acceptAny("extended")
		d.Name = p.functionName()
	case beginsQuery(p.peek()) || p.at("("):
		d.Kind, d.Query = ast.DescribeQuery, p.query()
	case p.atPath():
		d.Kind, d.Query = ast.DescribeQuery, p.wholeTable()
	default:
		d.Mode = p.acceptAny("extended", "formatted")
		p.accept("table")
		p.describeTable(d)
	}
	d.Pos = p.from(start)
	return d
}

// describeTable parses t, db.t, t c, t.c.field, and PARTITION before or after the column.
func (p *parser) describeTable(d *ast.Describe) {
	d.Name = p.tableName()
	d.Partition = p.partSpec()
	if k := p.peek(); k.kind == kWord || k.kind == kQuoted {
		d.Column = []ast.Ident{p.columnName()}
		for p.accept(".") {
			d.Column = append(d.Column, p.afterDot())
		}
	}
	if d.Partition == nil {
		d.Partition = p.partSpec()
	}
}

// functionName reads the name of a function to describe: a name, a string, a word or an operator.
func (p *parser) functionName() ast.QName {
	t := p.peek()
	if isName(t) {
		return p.qname("a function name")
	}
	if t.kind != kString && t.kind != kWord && t.kind != kSym || t.is(";") {
		p.unexpected("a function name")
		return ast.QName{}
	}
	p.next()
	// == and <> are tokens with one spelling.
	id := ast.Ident{Pos: ast.Pos(t.span()), Name: lower(t.text), Quoted: t.kind != kWord}
	return ast.QName{Pos: id.Pos, Parts: []ast.Ident{id}}
}

// explain reads EXPLAIN [mode] statement.
func (p *parser) explain() ast.Statement {
	start := p.next().start
	e := &ast.Explain{}
	if p.at("analyze", "verbose") || p.at("analyze", "(", "format") {
		e.Mode = ast.ExplainMode(p.next().text)
		p.accept("verbose")
	}
	if p.at("(", "type") || p.at("(", "format") {
		parens(p, func() bool { return p.explainOption(e) })
	}
	open := p.at("(") && !beginsQuery(p.ahead(1)) && p.ahead(2).is(")")
	if open {
		p.next()
	}
	switch m := ast.ExplainMode(p.peek().text); m {
	case ast.ExplainExtended, ast.ExplainFormatted, ast.ExplainAnalyze, ast.ExplainAST, ast.ExplainCBO,
		ast.ExplainDependency, ast.ExplainLogical, ast.ExplainRules, ast.ExplainFragments, ast.ExplainHTML:
		// ANALYZE TABLE is a statement.
		if m != ast.ExplainAnalyze || !p.ahead(1).is("table") {
			p.next()
			e.Mode = m
		}
	case "authorization", "vectorization", "locks", "reoptimization", "ddl", "debug", "rewrite":
		p.hiveMode()
	}
	if open {
		p.expect(")")
	}
	if e.Mode == ast.ExplainExtended {
		p.accept("ddl")
	}
	if e.Mode == ast.ExplainCBO || e.Mode == ast.ExplainFormatted {
		p.acceptAny("cost", "joincost", "cbo")
	}
	e.Statement, _ = p.inner()
	e.Pos = p.from(start)
	return e
}

// explainOption parses one option of Trino's EXPLAIN (TYPE …, FORMAT …).
func (p *parser) explainOption(e *ast.Explain) bool {
	first := p.peek()
	switch {
	case p.accept("format", "text"), p.accept("type", "logical"):
	case e.Mode != ast.ExplainAnalyze && p.accept("type", "distributed"):
		e.Mode = cmp.Or(e.Mode, ast.ExplainFragments)
	case e.Mode != ast.ExplainAnalyze && p.accept("format", "json"):
		if e.Mode != ast.ExplainIO && e.Mode != ast.ExplainValidate {
			e.Mode = ast.ExplainFormatted
		}
	case e.Mode != ast.ExplainAnalyze && p.accept("type", "io"):
		e.Mode = ast.ExplainIO
	case e.Mode != ast.ExplainAnalyze && p.accept("type", "validate"):
		e.Mode = ast.ExplainValidate
	default:
		p.failAt(first.span().Join(p.ahead(1).span()), diag.Unsupported, "this option of EXPLAIN is not supported").
			WithHint("write TYPE LOGICAL, DISTRIBUTED, IO or VALIDATE, and FORMAT TEXT or JSON")
		return false
	}
	return true
}

// hiveMode skips the keywords of an EXPLAIN mode that is meaningful only in Hive.
func (p *parser) hiveMode() {
	if p.next().text == "vectorization" {
		p.accept("only")
		p.acceptAny("summary", "operator", "expression", "detail")
	}
}
