package ast

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Print returns n as HiveQL on one line, with keywords in lower case and only the necessary parentheses. Parsing the output yields a tree that is Equal
// to n. The SourceText of views and schedules is not used.
func Print(n Node) string {
	p := &printer{}
	switch n := n.(type) {
	case Statement:
		p.statement(n)
	case QueryExpr:
		p.queryExpr(n)
	case TableRef:
		p.table(n)
	case Expr:
		p.expr(n, 0)
	case *Type:
		p.typ(n)
	case *Window:
		p.window(n)
	case Ident:
		p.ident(n)
	case QName:
		p.qname(n)
	case *SelectItem:
		p.selectItem(*n)
	case *OrderItem:
		p.orderItem(*n)
	case *PartSpec:
		p.partition(n)
	}
	return p.String()
}

// String returns t in Hive's notation, such as array<struct<a:int>>.
func (t *Type) String() string { return Print(t) }

// Quote returns s as a string literal.
func Quote(s string) string {
	var b strings.Builder
	b.WriteByte('\'')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '\'' || c == '\\':
			b.WriteByte('\\')
			b.WriteByte(c)
		case c == '\n':
			b.WriteString(`\n`)
		case c == '\r':
			b.WriteString(`\r`)
		case c == '\t':
			b.WriteString(`\t`)
		case c < ' ' || c == 0x7f:
			fmt.Fprintf(&b, `\%03o`, c)
		default:
			b.WriteByte(c)
		}
	}
	b.WriteByte('\'')
	return b.String()
}

// QuoteName returns name as Print writes it: in backticks if it needs them.
func QuoteName(name string) string {
	if bare(name) {
		return name
	}
	return HiveName(name)
}

// QuoteTable returns the name of a table with its database, as Print writes it.
func QuoteTable(database, table string) string { return QuoteName(database) + "." + QuoteName(table) }

// HiveName returns name quoted in backticks, the syntax of Hive and Spark, so that it is never read as a keyword.
func HiveName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// StandardText returns text as a standard SQL string literal, the form that Trino and DuckDB accept.
func StandardText(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// UnicodeText is like StandardText, but escapes control characters by code point, in Trino's syntax: U&'\0009'.
func UnicodeText(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' }) {
		return StandardText(text)
	}
	var b strings.Builder
	for _, r := range text {
		switch {
		case r < ' ':
			fmt.Fprintf(&b, `\%04x`, r)
		case r == '\\':
			b.WriteString(`\\`)
		default:
			b.WriteRune(r)
		}
	}
	return "U&" + StandardText(b.String())
}

// StandardName returns name as a standard SQL identifier in double quotes.
func StandardName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

type printer struct {
	strings.Builder
	asDescribed bool // types are spelled as by DESCRIBE wherever the parser accepts that
}

// words writes the strings s without separators. The caller must include any spaces.
func (p *printer) words(s ...string) {
	for _, w := range s {
		p.WriteString(w)
	}
}

// when writes s if the condition ok is true.
func (p *printer) when(ok bool, s string) {
	if ok {
		p.WriteString(s)
	}
}

// WriteString shadows the method of the embedded builder, which would otherwise be inlined in two hundred places.
//
//go:noinline
func (p *printer) WriteString(s string) { p.Builder.WriteString(s) }

func (p *printer) str(s string) { p.WriteString(Quote(s)) }

// optStr writes word followed by s as a string literal. It writes nothing if s is empty.
func (p *printer) optStr(word, s string) {
	if s != "" {
		p.words(word, Quote(s))
	}
}

func (p *printer) number(n int64) { p.WriteString(strconv.FormatInt(n, 10)) }

func (p *printer) ident(i Ident) { p.WriteString(QuoteName(i.Name)) }

func (p *printer) qname(q QName) {
	for i, part := range q.Parts {
		p.when(i > 0, ".")
		p.ident(part)
	}
}

// sep writes the elements of list, separated by commas. The last argument is the function that writes a single element.
func sep[T any](p *printer, list []T, one func(T)) {
	for i, v := range list {
		p.when(i > 0, ", ")
		one(v)
	}
}

// parens writes list in parentheses.
func parens[T any](p *printer, list []T, one func(T)) {
	p.WriteByte('(')
	sep(p, list, one)
	p.WriteByte(')')
}

func (p *printer) typ(t *Type) {
	name := t.Name
	if !p.asDescribed {
		name = typeWords(name)
	}
	name, zone, zoned := strings.Cut(name, " with ") // the precision precedes the time zone clause
	p.WriteString(name)
	switch {
	case len(t.Params) > 0:
		p.WriteByte('(')
		for i, n := range t.Params {
			p.when(i > 0, ",")
			p.number(int64(n))
		}
		p.WriteByte(')')
	case t.Name == "qdigest":
		p.WriteByte('(')
		sep(p, t.Elems, p.typ)
		p.WriteByte(')')
	case len(t.Elems) > 0:
		p.WriteByte('<')
		for i, e := range t.Elems {
			p.when(i > 0, ",")
			p.typ(e)
		}
		p.WriteByte('>')
	case t.Name == "struct":
		p.WriteByte('<')
		for i, f := range t.Fields {
			p.when(i > 0, ",")
			p.field(f.Name)
			p.WriteByte(':')
			p.typ(f.Type)
			p.optStr(" comment ", f.Comment)
		}
		p.WriteByte('>')
	}
	p.when(zoned, " with "+zone)
}

func (p *printer) field(name Ident) {
	if p.asDescribed && datatype.IsWord(name.Name) { // a keyword is not ambiguous here
		p.WriteString(name.Name)
		return
	}
	p.ident(name)
}

// typeWords returns the SQL spelling of a type name.
func typeWords(name string) string {
	switch name {
	case "interval_year_month":
		return "interval year to month"
	case "interval_day_time":
		return "interval day to second"
	}
	return name
}

func (p *printer) props(list []Property) {
	parens(p, list, func(k Property) { p.words(Quote(k.Key), "=", Quote(k.Value)) })
}

func (p *printer) optProps(word string, list []Property) {
	if len(list) > 0 {
		p.WriteString(word)
		p.props(list)
	}
}

// partition writes PARTITION (…) with a leading space, or nothing if s is nil.
// PrintPartition returns a PARTITION clause with a space before it, or "" if s is nil.
func PrintPartition(s *PartSpec) string {
	p := &printer{}
	p.partition(s)
	return p.String()
}

func (p *printer) partition(s *PartSpec) {
	if s == nil {
		return
	}
	p.WriteString(" partition ")
	p.partItems(s)
}

func (p *printer) partItems(s *PartSpec) {
	parens(p, s.Items, func(it PartItem) {
		p.ident(it.Key)
		if it.Value != nil {
			p.words(" ", string(it.Op), " ")
			p.expr(it.Value, precBitOr)
		}
	})
}
