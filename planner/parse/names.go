package parse

import (
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// isName reports whether t can be an identifier: a quoted name, or a word that is not reserved.
func isName(t token) bool {
	return t.kind == kQuoted || t.kind == kWord && (t.free || !ast.Reserved(t.text))
}

// isDoubleQuoted reports whether t is a string in double quotes, which could be a name, as in other dialects and most tools.
func isDoubleQuoted(t token) bool { return t.double && t.text != "" }

// ident parses a name. The argument describes the expected name for error messages.
func (p *parser) ident(what string) ast.Ident {
	if !isName(p.peek()) && !isDoubleQuoted(p.peek()) {
		p.unexpected(what)
		return ast.Ident{}
	}
	return p.anyWord()
}

// columnName parses the name of a column where no other expression is allowed.
func (p *parser) columnName() ast.Ident {
	if p.soft(p.peek()) {
		return p.anyWord()
	}
	return p.ident("a column name")
}

// anyWord consumes the next token as a name, reserved or not.
func (p *parser) anyWord() ast.Ident {
	t := p.next()
	p.allIsName = p.allIsName || t.text == "all"
	if t.kind == kString {
		id := ast.Ident{Pos: ast.Pos(t.span()), Name: lower(t.text), Quoted: true}
		if t.text != id.Name {
			id.Typed = t.text
		}
		return id
	}
	id := ast.Ident{Pos: ast.Pos(t.span()), Name: t.text, Quoted: t.kind == kQuoted}
	if (id.Quoted || p.d.NamesAsTyped) && t.end <= len(p.src) {
		typed := p.src[t.start:t.end]
		if quote := typed[:1]; id.Quoted {
			typed = strings.ReplaceAll(typed[1:len(typed)-1], quote+quote, quote)
		}
		if typed != id.Name {
			id.Typed = typed
		}
	}
	return id
}

// afterDot parses the name that follows a dot. In this position, any word or double-quoted text is accepted as a name.
func (p *parser) afterDot() ast.Ident {
	if t := p.peek(); t.kind != kWord && t.kind != kQuoted && !isDoubleQuoted(t) {
		p.unexpected("a name")
		return ast.Ident{}
	}
	return p.anyWord()
}

func (p *parser) columnNames() []ast.Ident { return parens(p, p.columnName) }

// qname reads a name with up to two qualifiers.
func (p *parser) qname(what string) ast.QName {
	start := p.here()
	q := ast.QName{Parts: []ast.Ident{p.ident(what)}}
	for len(q.Parts) < 3 && p.accept(".") {
		q.Parts = append(q.Parts, p.afterDot())
	}
	q.Parts = p.withoutCatalog(q.Parts)
	q.Pos = p.from(start)
	return q
}

// athenaCatalog is the name of the catalog that holds the tables in Athena.
const athenaCatalog = "awsdatacatalog"

// isAttached reports whether catalog is the name of the attached external catalog, if there is one.
func (p *parser) isAttached(catalog string) bool {
	return p.d.Catalog != "" && (catalog == p.d.Catalog || catalog == p.d.Alias || catalog == athenaCatalog)
}

// withoutCatalog merges the catalog part of a table name into the database part: hive.db.t becomes the table t in the database "hive.db". The databases
// of winnow's own catalog have no such prefix.
func (p *parser) withoutCatalog(parts []ast.Ident) []ast.Ident {
	if len(parts) == 3 && p.isAttached(parts[0].Name) {
		return []ast.Ident{p.attached(parts[1]), parts[2]}
	}
	if len(parts) == 3 && (ast.OwnCatalog(parts[0].Name) || parts[0].Name == p.d.Alias && p.d.Alias != "") {
		return parts[1:]
	}
	if len(parts) == 2 && p.d.Attached() {
		return []ast.Ident{p.attached(parts[0]), parts[1]}
	}
	if len(parts) == 3 && parts[0].Name == "system" { // Trino's tables about tables: the database is system.jdbc
		db := parts[1]
		db.Name = "system." + db.Name
		return []ast.Ident{db, parts[2]}
	}
	return parts
}

// attached qualifies the database name db with the name of the attached catalog. Metadata databases such as information_schema belong to no catalog and
// are returned unchanged.
func (p *parser) attached(db ast.Ident) ast.Ident {
	if name := db.Name; !strings.HasPrefix(name, p.d.Catalog+".") && !strings.HasPrefix(name, "system.") && name != "information_schema" && name != "sys" {
		db.Name = p.d.Catalog + "." + name
	}
	return db
}

// databaseName reads the name of a database; the keyword default is accepted too.
func (p *parser) databaseName() ast.Ident {
	start := p.here()
	db := p.ident("a database name")
	switch {
	case p.accept("."):
		within := db.Name
		db = p.afterDot()
		if p.isAttached(within) {
			db = p.attached(db)
		} else if !ast.OwnCatalog(within) {
			p.noCatalog(within, p.from(start).Span())
		}
	case p.d.Attached():
		db = p.attached(db)
	}
	db.Pos = p.from(start)
	return db
}

func (p *parser) noCatalog(name string, at diag.Span) {
	err := p.failAt(at, diag.Unknown, "no catalog %q", name).WithReason(diag.NoCatalog).
		WithHint("leave it out: the only catalog is winnow")
	if p.d.Catalog != "" {
		err.Hint = "the catalogs are winnow and " + p.d.Catalog
	}
}

// changedName reads the name of a table or view that a statement creates, changes or drops.
func (p *parser) changedName() ast.QName { return p.inKnownCatalog(p.tableName()) }

// inKnownCatalog returns q, and reports an error if q still has a catalog part. Such a catalog must be unknown, because withoutCatalog has already
// removed the catalog part for every known catalog.
func (p *parser) inKnownCatalog(q ast.QName) ast.QName {
	if len(q.Parts) > 2 {
		p.noCatalog(q.Parts[0].Name, q.Parts[0].Span())
	}
	return q
}

// tableName parses the name of a table or view. It also accepts `db.table` in a single pair of backticks, which Hive clients send, and "t$partitions" in
// double quotes, which Athena clients send.
func (p *parser) tableName() ast.QName {
	var q ast.QName
	if t := p.peek(); isDoubleQuoted(t) {
		p.next()
		id := ast.Ident{Pos: ast.Pos(t.span()), Name: lower(t.text), Quoted: true}
		q.Parts = []ast.Ident{id}
		for len(q.Parts) < 3 && p.accept(".") {
			q.Parts = append(q.Parts, p.afterDot())
		}
		q.Parts = p.withoutCatalog(q.Parts)
		q.Pos = p.from(t.start)
	} else {
		q = p.qname("a table name")
	}
	if len(q.Parts) != 1 || !q.Parts[0].Quoted {
		return q
	}
	if db, name, ok := strings.Cut(q.Parts[0].Name, "."); ok && db != "" && name != "" && !strings.Contains(name, ".") {
		one, two := q.Parts[0], q.Parts[0]
		one.Name, two.Name = db, name
		q.Parts = p.withoutCatalog([]ast.Ident{one, two})
	}
	return q
}

// columnAlias parses an optional [AS] alias of a select item.
func (p *parser) columnAlias() ast.Ident {
	if p.accept("as") {
		return p.columnName()
	}
	if p.canAlias() {
		return p.anyWord()
	}
	return ast.Ident{}
}

// tableAlias parses an optional [AS] alias.
func (p *parser) tableAlias() ast.Ident {
	if p.accept("as") {
		return p.ident("an alias")
	}
	if p.canAlias() {
		return p.anyWord()
	}
	return ast.Ident{}
}

// canAlias reports whether the next token is an alias without AS, not the start of a clause.
func (p *parser) canAlias() bool {
	t := p.peek()
	if t.kind == kQuoted || isDoubleQuoted(t) {
		return true
	}
	if !isName(t) {
		return false
	}
	switch n := p.ahead(1); {
	case t.is("asof") && (n.is("join") || n.is("left") || n.is("inner")):
		return false
	case p.d.TrinoWords && clauseWords.Has(t.text) && (p.endsAlias(1) || p.namesAhead(1)):
		return true
	case t.free:
		return !clauseWords.Has(t.text)
	case t.text == "limit" || t.text == "offset":
		return !(n.kind == kNumber || n.kind == kString || n.is("?") || n.is("-") || n.is("null") || n.is("all") ||
			n.kind == kEOF || n.is(";") || n.is(")"))
	case beforeBy.Has(t.text):
		return !n.is("by")
	case t.text == "pivot" || t.text == "match_recognize":
		return !n.is("(")
	}
	return !notAlias.Has(t.text)
}

// namesAhead reports whether a list of names in parentheses begins n tokens ahead.
func (p *parser) namesAhead(n int) bool {
	return p.ahead(n).is("(") && isName(p.ahead(n+1)) && (p.ahead(n+2).is(",") || p.ahead(n+2).is(")"))
}

// str reads a string literal, concatenating adjacent literals.
func (p *parser) str(what string) string {
	if p.peek().kind != kString {
		p.unexpected(what)
		return ""
	}
	return p.joined()
}

// joined parses adjacent strings and returns them as one.
func (p *parser) joined() string {
	s := p.next().text
	if p.peek().kind != kString {
		return s
	}
	var b strings.Builder
	b.WriteString(s)
	for p.peek().kind == kString {
		b.WriteString(p.next().text)
	}
	return b.String()
}

func (p *parser) optStr(words ...string) *string {
	if !p.accept(words...) {
		return nil
	}
	s := p.str("a string")
	return &s
}
