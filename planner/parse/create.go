package parse

import (
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// create reads CREATE in all its forms.
func (p *parser) create() ast.Statement {
	start := p.next().start
	orReplace := p.accept("or", "replace")
	switch {
	case p.at("database"), p.at("schema"):
		return p.createDatabase(start)
	case p.accept("view"):
		return p.createView(start, orReplace)
	case p.accept("temporary", "macro"):
		return p.createMacro(start)
	case p.accept("scheduled", "query"):
		return p.createSchedule(start)
	case p.accept("role"):
		r := &ast.CreateRole{Name: p.ident("a name")}
		r.Pos = p.from(start)
		return r
	case p.at("function"), p.at("temporary", "function"):
		return p.createFunction(start, orReplace)
	}
	t := &ast.CreateTable{OrReplace: orReplace}
	for p.err == nil {
		switch p.acceptAny("external", "temporary", "managed") {
		case "external":
			t.External = true
			continue
		case "temporary":
			t.Temporary = true
			continue
		case "managed":
			continue
		}
		break
	}
	if !p.at("table") {
		p.unexpected("TABLE, VIEW, DATABASE or FUNCTION")
		return nil
	}
	p.next()
	return p.createTable(start, t)
}

func (p *parser) ifNotExists() bool { return p.accept("if", "not", "exists") }

func (p *parser) ifExists() bool { return p.accept("if", "exists") }

func (p *parser) createDatabase(start int) ast.Statement {
	p.next()
	d := &ast.CreateDatabase{IfNotExists: p.ifNotExists()}
	d.Name = p.databaseName()
	for p.err == nil {
		switch {
		case p.accept("comment"):
			d.Comment = p.comment()
		case p.accept("location"):
			d.Location = p.location(HadoopPath)
		case p.accept("managedlocation"):
			d.Managed = p.str("a path in quotes")
		case p.accept("with", "dbproperties"):
			d.Props = p.properties()
		case p.accept("with", "(", "location", "="):
			d.Location = p.location(HadoopPath)
			p.expect(")")
		case p.at("authorization"):
			p.failAt(p.peek().span(), diag.Unsupported, "AUTHORIZATION is not supported: a new schema belongs to the user who creates it").
				WithHint("an administrator can then write ALTER SCHEMA s SET OWNER USER name")
		default:
			d.Pos = p.from(start)
			return d
		}
	}
	return d
}

// createTable parses the part after TABLE. The clauses can have any order.
func (p *parser) createTable(start int, t *ast.CreateTable) ast.Statement {
	if at := p.peek().span(); p.ifNotExists() {
		if t.IfNotExists = true; t.OrReplace {
			p.failAt(at, diag.Syntax, "OR REPLACE and IF NOT EXISTS cannot be used together").WithHint("leave out one of them")
		}
	}
	t.Name = p.changedName()
	format := p.tableFormatAhead()
	hasColumns := p.err == nil && p.at("(") && !beginsQuery(p.ahead(1))
	switch {
	case p.accept("like", "file"):
		p.likeFile(t)
	case p.accept("like"):
		name := p.changedName()
		t.Like = &name
	case hasColumns && format != tableformat.Plain:
		p.formatColumns(t)
	case hasColumns:
		p.tableColumns(t)
	}
	if format != tableformat.Plain {
		p.formatClauses(t, format)
	}
	for p.err == nil && p.tableClause(t) {
	}
	switch {
	case p.accept("as"):
		t.As = p.query()
		if !p.accept("with", "data") {
			t.NoData = p.accept("with", "no", "data")
		}
	case beginsQuery(p.peek()) || p.at("("):
		p.unexpected(quoteToken("as"))
	}
	if p.err == nil && t.Like == nil && t.LikeFile == nil && t.As == nil && t.Columns == nil && !selfDescribed(t) {
		p.unexpected("the columns of the table in parentheses")
	}
	t.Pos = p.from(start)
	return t
}

// selfDescribed reports whether t may omit its column list. The columns can then come from a storage handler, a SerDe with its own schema, or files with
// a header.
func selfDescribed(t *ast.CreateTable) bool {
	return t.Stored != nil || t.Format != nil || t.Location != "" || t.Props != nil || t.PartitionedBy != nil
}

// comment parses the string literal of a COMMENT clause. DDL uses Hive's string syntax in every dialect. In Athena's dialect, however, client tools
// escape a quote in a comment by doubling it.
func (p *parser) comment() string {
	if !p.d.IsAthena() || p.peek().kind != kString {
		return p.str("a comment in quotes")
	}
	text := p.next().text
	for p.peek().kind == kString {
		if p.here() == p.end() {
			text += "'"
		}
		text += p.next().text
	}
	return text
}

func (p *parser) likeFile(t *ast.CreateTable) {
	start := p.here()
	f := &ast.LikeFile{}
	if p.peek().kind != kString {
		f.Format = p.ident("a file format, or a path in quotes")
	}
	f.Path = p.location(HadoopPath)
	f.Pos = p.from(start)
	t.LikeFile = f
}

// tableColumns reads the columns and constraints in parentheses.
func (p *parser) tableColumns(t *ast.CreateTable) {
	p.expect("(")
	for p.err == nil {
		switch {
		case p.at("like") && !isType(p.ahead(1)):
			p.failAt(p.peek().span(), diag.Unsupported, "LIKE is not supported in the list of columns").
				WithHint("write CREATE TABLE t LIKE other, or CREATE TABLE t AS SELECT * FROM other WITH NO DATA")
		case p.atConstraint():
			t.Constraints = append(t.Constraints, p.rest())
		default:
			t.Columns = append(t.Columns, p.columnOrName())
		}
		if !p.accept(",") {
			break
		}
	}
	p.expect(")")
}

// atConstraint reports whether the next tokens begin a table constraint rather than a column definition.
func (p *parser) atConstraint() bool {
	switch n := p.ahead(1); {
	case p.at("constraint"):
		return !isType(n)
	case p.at("primary"), p.at("foreign"):
		return n.is("key")
	case p.at("unique"), p.at("check"):
		return n.is("(")
	}
	return false
}

// rest consumes tokens up to the next comma, COMMENT or closing parenthesis at this nesting level, or to the end of the statement, and returns their text.
func (p *parser) rest() string {
	start, depth := p.here(), 0
	for {
		t := p.peek()
		switch {
		case depth == 0 && (t.kind == kEOF || t.is(";")):
			return p.text(start)
		case t.kind == kEOF || t.kind == kBad || t.is(";"):
			p.unexpected(quoteToken(")"))
			return ""
		case t.is("("):
			depth++
		case t.is(")"):
			depth--
		}
		if depth < 0 || depth == 0 && (t.is(",") || t.is("comment")) {
			return p.text(start)
		}
		p.next()
	}
}

// column reads name type [constraints] [COMMENT '…'] [constraints].
func (p *parser) column() ast.ColumnDef {
	start := p.here()
	c := ast.ColumnDef{}
	if t := p.peek(); t.kind == kWord && ast.Reserved(t.text) && isType(p.ahead(1)) {
		// Log columns are often called date, timestamp or user. Before a type, such a word can only be a name.
		c.Name = p.anyWord()
	} else {
		c.Name = p.ident("a column name")
	}
	p.accept(":")
	c.Type = p.typ()
	for p.err == nil && !p.at(",") && !p.at(")") {
		switch {
		case p.accept("comment"):
			c.Comment = p.comment()
		case p.atColumnConstraint():
			if c.Constraints != "" {
				c.Constraints += " "
			}
			c.Constraints += p.rest()
		default:
			c.Pos = p.from(start)
			return c
		}
	}
	c.Pos = p.from(start)
	return c
}

func (p *parser) atColumnConstraint() bool {
	for _, w := range []string{"not", "null", "default", "primary", "unique", "check", "references", "constraint", "foreign"} {
		if p.at(w) {
			return true
		}
	}
	return false
}

// tableClause parses one clause after the columns. It returns false if there is none.
func (p *parser) tableClause(t *ast.CreateTable) bool {
	switch {
	case p.accept("comment"):
		t.Comment = p.comment()
	case p.at("partitioned", "by", "spec"):
		p.failAt(p.peek().span(), diag.Unsupported, "PARTITIONED BY SPEC is for Iceberg tables only")
	case p.accept("partitioned", "by"):
		t.PartitionedBy = parens(p, p.columnOrName)
	case p.at("clustered", "by"):
		t.Clustered = p.clustered()
	case p.at("skewed", "by"):
		t.Skewed = p.skewed()
	case p.at("row", "format"):
		old := t.Format
		if t.Format = p.rowFormat(); old != nil {
			t.Format.Props = append(old.Props, t.Format.Props...)
		}
	case p.at("stored", "as"), p.at("stored", "by"):
		t.Stored = p.stored()
	case p.accept("using"): // Spark
		t.Stored = &ast.Stored{As: p.ident("a file format").Name}
		t.Stored.Pos = p.from(p.toks[p.i-1].start)
	case p.at("with", "("):
		p.tableOptions(t)
	case p.accept("with", "serdeproperties"):
		// These properties come after STORED AS. Hive allows them only after ROW FORMAT and STORED BY.
		props := p.properties()
		if t.Format == nil {
			t.Format = &ast.RowFormat{Pos: p.from(p.here())}
		}
		t.Format.Props = append(t.Format.Props, props...)
	case p.accept("location"):
		t.Location = p.location(HadoopPath)
	case p.accept("tblproperties"):
		t.Props = append(t.Props, p.properties()...)
	default:
		return false
	}
	return true
}

// columnOrName parses a column definition in a table's column list or in PARTITIONED BY. The type may be omitted if a query supplies it.
func (p *parser) columnOrName() ast.ColumnDef {
	if n := p.ahead(1); n.is(",") || n.is(")") {
		c := ast.ColumnDef{Name: p.columnName()}
		c.Pos = c.Name.Pos
		return c
	}
	return p.column()
}

func (p *parser) clustered() *ast.Clustered {
	start := p.here()
	p.i += 2
	c := &ast.Clustered{Columns: p.columnNames()}
	if p.accept("sorted", "by") {
		c.Sorted = parens(p, p.orderItem)
	}
	p.expect("into")
	c.Buckets = p.wholeNumber()
	p.expect("buckets")
	c.Pos = p.from(start)
	return c
}

func (p *parser) skewed() *ast.Skewed {
	start := p.here()
	p.i += 2
	s := &ast.Skewed{Columns: p.columnNames()}
	p.expect("on")
	s.Values = parens(p, func() []ast.Expr {
		if p.at("(") {
			return parens(p, p.expr)
		}
		return []ast.Expr{p.expr()}
	})
	s.Directories = p.accept("stored", "as", "directories")
	s.Pos = p.from(start)
	return s
}

// rowFormat parses an optional ROW FORMAT ….
func (p *parser) rowFormat() *ast.RowFormat {
	start := p.here()
	if !p.accept("row", "format") {
		return nil
	}
	f := &ast.RowFormat{}
	switch {
	case p.accept("serde"):
		f.SerDe = p.class()
		if p.accept("with") {
			p.expect("serdeproperties")
			f.Props = p.properties()
		}
	case p.accept("delimited"):
		for p.err == nil && p.delimiter(f) {
		}
	default:
		p.unexpected("DELIMITED or SERDE")
	}
	f.Pos = p.from(start)
	return f
}

// delimiter reads one clause of ROW FORMAT DELIMITED. It returns false if no such clause follows.
func (p *parser) delimiter(f *ast.RowFormat) bool {
	for _, d := range []struct {
		words []string
		to    **string
	}{
		{[]string{"fields", "terminated", "by"}, &f.Fields},
		{[]string{"escaped", "by"}, &f.Escaped},
		{[]string{"collection", "items", "terminated", "by"}, &f.Items},
		{[]string{"map", "keys", "terminated", "by"}, &f.MapKeys},
		{[]string{"lines", "terminated", "by"}, &f.Lines},
		{[]string{"null", "defined", "as"}, &f.Null},
	} {
		if s := p.optStr(d.words...); s != nil {
			*d.to = s
			return true
		}
	}
	return false
}

// stored reads STORED AS … or STORED BY ….
func (p *parser) stored() *ast.Stored {
	start := p.next().start
	s := &ast.Stored{}
	switch p.acceptAny("as", "by") {
	case "by":
		if p.peek().kind == kString {
			s.By = p.class()
		} else {
			s.By = p.ident("a handler").Name
		}
		if p.accept("with", "serdeproperties") {
			s.Props = p.properties()
		}
	case "as":
		p.storedAs(s)
	default:
		p.unexpected("AS or BY")
	}
	s.Pos = p.from(start)
	return s
}

// storedAs reads a format's name, or the classes of its input and output.
func (p *parser) storedAs(s *ast.Stored) {
	if !p.accept("inputformat") {
		if s.As = p.ident("a file format").Name; s.As == "log" {
			s.Log = p.str("the name of a log format in quotes")
		}
		return
	}
	s.Input = p.class()
	p.expect("outputformat")
	s.Output = p.str("a class in quotes")
	if p.accept("inputdriver") {
		s.InputDriver = p.class()
		p.expect("outputdriver")
		s.OutputDriver = p.str("a class in quotes")
	}
}

// properties reads ('key' = 'value', …).
func (p *parser) properties() []ast.Property {
	return parens(p, func() ast.Property {
		start := p.here()
		k := ast.Property{Key: p.str("a key in quotes")}
		p.expect("=")
		switch t := p.peek(); {
		case t.kind == kNumber, t.is("true"), t.is("false"):
			k.Value = p.next().text
		default:
			k.Value = p.str("a value in quotes")
		}
		k.Pos = p.from(start)
		return k
	})
}

// class parses the name of a Java class, or a short name for one.
func (p *parser) class() string {
	t := p.peek()
	s := p.str("a class in quotes")
	if s == "" && p.err == nil {
		p.failAt(t.span(), diag.Syntax, "the class name cannot be empty")
	}
	return s
}
