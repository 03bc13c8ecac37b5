package parse

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// setInWords reports whether s, which begins with SET or RESET, is a standard SQL or Trino statement such as SET TIME ZONE, which is parsed as tokens.
// Other such statements are Hive's and are read as raw text. A Hive key can be the same word as a keyword of the standard forms, as in SET path=/logs.
func setInWords(s string) bool {
	w := words{s: s}
	verb, what, next := w.next(), w.next(), w.next()
	more := next != "" && !strings.Contains("=;.:-", next)
	switch what {
	case "session":
		return more
	case "time":
		return verb == "set" && next == "zone"
	case "role", "path", "transaction":
		return verb == "set" && more
	case "autocommit":
		return verb == "set" && (more || next == "=")
	}
	return false
}

// sessionStatement reads a statement about the session, its transaction or its prepared statements. It returns nil if another statement is next.
func (p *parser) sessionStatement() ast.Statement {
	start := p.here()
	switch {
	case p.accept("use"):
		db := p.usedDatabase()
		return &ast.Use{Pos: p.from(start), Database: db}
	case p.at("set", "session", "authorization") && !p.ahead(3).is("="), p.at("reset", "session", "authorization"):
		p.failAt(p.peek().span().Join(p.ahead(2).span()), diag.Unsupported, "SESSION AUTHORIZATION is refused: a session has one user").
			WithHint("connect as the user whose privileges you need")
	case p.at("set", "session", "characteristics", "as"), p.at("set", "transaction"), p.at("set", "session", "transaction"):
		p.failAt(p.peek().span().Join(p.ahead(1).span()), diag.Unsupported, "SET TRANSACTION is refused: %s", readOnly).WithHint("write START TRANSACTION")
	case p.accept("set", "session"):
		name := p.propertyName()
		p.expect("=")
		value := p.propertyValue()
		return &ast.SetSession{Pos: p.from(start), Name: name, Value: &value}
	case p.accept("reset", "session"):
		name := p.propertyName()
		return &ast.SetSession{Pos: p.from(start), Name: name}
	case p.accept("set", "time", "zone"):
		zone := p.sessionZone()
		return &ast.SetTimeZone{Pos: p.from(start), Zone: zone}
	case p.accept("set", "role", "all"):
		if p.accept("in") {
			p.ident("a catalog")
		}
		return &ast.SetRole{Pos: p.from(start)}
	case p.at("set", "role"):
		p.failAt(p.restOfStatement(), diag.Unsupported, "SET ROLE is refused: %s", noSetRole)
	case p.at("set", "path"):
		p.failAt(p.restOfStatement(), diag.Unsupported, "SET PATH is refused: functions are found without a path").WithHint("USE chooses the database")
	case p.accept("set", "autocommit"):
		return p.autocommit(start)
	case p.accept("start", "transaction"), p.accept("begin"):
		return p.startTransaction(start)
	case p.at("commit"), p.at("rollback"):
		verb := ast.TransactionVerb(p.next().text)
		p.acceptAny("work", "transaction")
		return &ast.Transaction{Pos: p.from(start), Verb: verb}
	default:
		return p.prepared(start)
	}
	return nil
}

// restOfStatement consumes the tokens up to the end of the statement and returns their span.
func (p *parser) restOfStatement() diag.Span {
	start := p.here()
	for t := p.peek(); t.kind != kEOF && t.kind != kBad && !t.is(";"); t = p.peek() {
		p.next()
	}
	return p.from(start).Span()
}

// usedDatabase parses the database name after USE or SHOW … IN. It also accepts a schema of Trino's "system" catalog.
func (p *parser) usedDatabase() ast.Ident {
	start := p.here()
	if p.peek().text != "system" || !p.ahead(1).is(".") {
		return p.databaseName()
	}
	p.next()
	p.next()
	db := p.afterDot()
	return ast.Ident{Pos: p.from(start), Name: "system." + db.Name, Quoted: true}
}

// propertyName reads the name of a session property, with dots between its parts.
func (p *parser) propertyName() string {
	name := p.afterDot().Name
	for p.accept(".") {
		name += "." + p.afterDot().Name
	}
	return name
}

// propertyValue reads a string, or a number or word as it is written.
func (p *parser) propertyValue() string {
	start := p.here()
	if p.peek().kind == kString {
		return p.joined()
	}
	p.acceptAny("-", "+")
	if k := p.peek().kind; k != kNumber && k != kWord {
		p.unexpected("a string in single quotes, a number, TRUE or FALSE")
		return ""
	}
	p.next()
	return p.text(start)
}

// sessionZone reads what follows SET TIME ZONE: LOCAL, an interval, or the name of a zone with or without quotes.
func (p *parser) sessionZone() string {
	switch t := p.peek(); {
	case p.accept("local"):
		return "local"
	case p.at("interval"):
		return p.zoneInterval()
	case t.kind == kString:
		return p.joined()
	case t.kind == kEOF, t.kind == kBad, t.is(";"):
		p.unexpected("a time zone in quotes, or LOCAL")
		return ""
	}
	span := p.restOfStatement()
	return unquote(p.src[span.Start:span.End])
}

// zoneInterval reads INTERVAL '2' HOUR, '90' MINUTE or '5:30' HOUR TO MINUTE, and returns it as an offset such as +05:30.
func (p *parser) zoneInterval() string {
	start := p.next().start
	negative := p.acceptAny("-", "+") == "-"
	text, minus := strings.CutPrefix(strings.TrimPrefix(p.str("a number in quotes"), "+"), "-")
	hours, minutes := text, "0"
	switch {
	case p.accept("hour", "to", "minute"):
		hours, minutes, _ = strings.Cut(text, ":")
	case p.acceptAny("minute", "minutes") != "":
		hours, minutes = "0", text
	case p.acceptAny("hour", "hours") == "":
		p.unexpected("HOUR, MINUTE or HOUR TO MINUTE")
	}
	h, errH := strconv.ParseUint(hours, 10, 16)
	m, errM := strconv.ParseUint(minutes, 10, 16)
	if errH != nil || errM != nil {
		p.failAt(p.from(start).Span(), diag.Syntax, "this interval is not the offset of a time zone").WithHint("write SET TIME ZONE '+05:30'")
	}
	sign := "+"
	if negative != minus {
		sign = "-"
	}
	return fmt.Sprintf("%s%02d:%02d", sign, h+m/60, m%60)
}

// autocommit parses the part after SET AUTOCOMMIT. As in JDBC, turning autocommit on commits the current transaction.
func (p *parser) autocommit(start int) ast.Statement {
	p.accept("=")
	switch lower(p.propertyValue()) {
	case "true", "on", "1":
		return &ast.Transaction{Pos: p.from(start), Verb: ast.Commit, IfOpen: true}
	}
	p.failAt(p.from(start).Span(), diag.Unsupported, "autocommit cannot be turned off: a write cannot be rolled back").
		WithHint("START TRANSACTION begins a read-only transaction")
	return nil
}

// startTransaction reads what follows START TRANSACTION or BEGIN.
func (p *parser) startTransaction(start int) ast.Statement {
	t := &ast.Transaction{Verb: ast.Start}
	p.acceptAny("work", "transaction")
	for more := p.at("isolation") || p.at("read"); more; more = p.accept(",") || p.at("isolation") || p.at("read") {
		switch {
		case p.accept("read", "only"), p.accept("read", "write"):
		case !p.accept("isolation", "level"):
			p.unexpected("ISOLATION LEVEL, READ ONLY or READ WRITE")
		case p.accept("read", "committed"), p.accept("read", "uncommitted"):
		case p.accept("repeatable", "read"):
			t.Isolation = "repeatable read"
		case p.at("serializable"), p.at("snapshot"):
			t.Isolation = p.next().text
		default:
			p.unexpected("READ COMMITTED, READ UNCOMMITTED, REPEATABLE READ or SERIALIZABLE")
		}
	}
	t.Pos = p.from(start)
	return t
}

// prepared reads PREPARE, EXECUTE and DEALLOCATE. It returns nil if another statement is next.
func (p *parser) prepared(start int) ast.Statement {
	switch {
	case p.accept("prepare"):
		s := &ast.Prepare{Name: p.ident("a name")}
		p.expect("from")
		s.Statement, s.Text = p.inner()
		s.Pos = p.from(start)
		return s
	case p.accept("execute"):
		s := &ast.Execute{}
		if p.at("immediate") && p.ahead(1).kind == kString {
			p.next()
			at, text := p.here(), p.joined()
			s.Immediate, s.Name.Pos = &text, p.from(at)
		} else {
			s.Name = p.ident("a name")
		}
		if p.accept("using") {
			s.Args = list(p, p.expr)
		}
		s.Pos = p.from(start)
		return s
	case p.accept("deallocate"):
		if p.at("prepare") && (isName(p.ahead(1)) || isDoubleQuoted(p.ahead(1))) {
			p.next()
		}
		s := &ast.Deallocate{Name: p.ident("a name")}
		s.Pos = p.from(start)
		return s
	}
	return nil
}

// showOfTrino reads what follows SHOW in SHOW CATALOGS, SHOW SESSION and SHOW STATS. It returns false if another form is next.
func (p *parser) showOfTrino(s *ast.Show) bool {
	switch {
	case p.at("catalogs"), p.at("session"):
		s.Kind = ast.ShowKind(p.next().text)
		s.Pattern = p.pattern()
	case p.accept("stats"):
		s.Kind = ast.ShowStats
		if p.expect("for"); p.at("(") {
			s.Query = p.parenQuery()
		} else {
			s.Table = p.tableNamed()
		}
	default:
		return false
	}
	return true
}

// describePrepared reads what follows DESCRIBE in DESCRIBE INPUT name and DESCRIBE OUTPUT name. It returns false if another form is next.
func (p *parser) describePrepared(d *ast.Describe) bool {
	name, end := p.ahead(1), p.ahead(2)
	if !p.at("input") && !p.at("output") || !isName(name) && !isDoubleQuoted(name) || end.kind != kEOF && !end.is(";") {
		return false
	}
	d.Kind = ast.DescribeKind(p.next().text)
	id := p.anyWord()
	d.Name = ast.QName{Pos: id.Pos, Parts: []ast.Ident{id}}
	return true
}
