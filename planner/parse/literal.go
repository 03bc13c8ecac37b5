package parse

import (
	"encoding/hex"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// constant reads a number or a string, and an interval without the keyword INTERVAL (`3 day`).
func (p *parser) constant() ast.Expr {
	t := p.peek()
	var lit *ast.Literal
	if t.kind == kNumber {
		lit = p.number()
	} else {
		if t.double && hidden[lower(t.text)] {
			// Trino's hidden columns are often written in double quotes, which is how Trino quotes names.
			p.next()
			id := ast.Ident{Pos: ast.Pos(t.span()), Name: lower(t.text), Quoted: true}
			return &ast.Name{Pos: id.Pos, Parts: []ast.Ident{id}}
		}
		if t.double && p.ahead(1).is(".") {
			return p.nameOrCall() // "t"."c": a string is never followed by a dot
		}
		s := p.joined()
		lit = &ast.Literal{Pos: p.from(t.start), Kind: ast.LitString, Text: s}
		if isDoubleQuoted(t) {
			lit.Quoted = ast.SourceText(p.text(t.start))
		}
	}
	if p.atUnit(lit) {
		return p.intervalOf(t.start, lit)
	}
	return lit
}

// hidden is the set of Trino's names for the hidden columns that every table has.
var hidden = map[string]bool{"$path": true, "$file_size": true, "$file_modified_time": true, "$partition": true}

// number reads a number literal.
func (p *parser) number() *ast.Literal {
	t := p.next()
	lit := &ast.Literal{Pos: ast.Pos(t.span())}
	digits := strings.TrimRight(t.text, "lLsSyYdDbB")
	suffix := lower(t.text[len(digits):])
	lit.Text = strings.TrimSuffix(digits, ".")
	// 1.e5 is 1e5.
	lit.Text = strings.Replace(strings.Replace(lit.Text, ".e", "e", 1), ".E", "E", 1)
	whole := !strings.ContainsAny(digits, ".eE")
	bits := 0
	switch suffix {
	case "y":
		lit.Kind, bits = ast.LitTinyint, 8
	case "s":
		lit.Kind, bits = ast.LitSmallint, 16
	case "l":
		lit.Kind, bits = ast.LitBigint, 64
	case "bd":
		lit.Kind = ast.LitDecimal
	case "d":
		lit.Kind = ast.LitDouble
	default:
		lit.Kind = plainNumber(lit.Text, whole)
		if lit.Kind == ast.LitDecimal && !whole {
			lit.Fraction = ast.SourceText(t.text)
		}
	}
	if bits > 0 {
		if _, err := strconv.ParseInt(lit.Text, 10, bits); err != nil {
			p.failAt(t.span(), diag.Syntax, "%s is not a valid %d-bit integer", t.text, bits).WithHint("write it without %q", suffix)
		}
	}
	return lit
}

// Trino's spellings of integers, which the lexer takes for words.
var (
	groupedDigits = lazyregexp.New(`^\d+(_\d+)+$`)
	otherBase     = lazyregexp.New(`^(?i)0(x(_?[\da-f])+|o(_?[0-7])+|b(_?[01])+)$`)
)

func isSpelledInteger(t token) bool {
	mayBe := (t.kind == kWord || t.kind == kHex) && isDigit(t.text[0])
	return mayBe && (groupedDigits().MatchString(t.text) || otherBase().MatchString(t.text))
}

// spelledInteger reads an integer such as 1_000 or 0xFF.
func (p *parser) spelledInteger() ast.Expr {
	t, base := p.next(), 10
	if otherBase().MatchString(t.text) {
		base = 0 // by its prefix
	}
	n, err := strconv.ParseInt(strings.ReplaceAll(t.text, "_", ""), base, 64)
	if err != nil {
		p.failAt(t.span(), diag.Syntax, "%s is out of the range of bigint", t.text)
		return nil
	}
	digits := strconv.FormatInt(n, 10)
	return &ast.Literal{Pos: ast.Pos(t.span()), Kind: plainNumber(digits, true), Text: digits}
}

// maxDecimalDigits is the precision of the widest decimal; a number with more digits before its point is a double in Hive.
const maxDecimalDigits = 38

// plainNumber returns the type of a number without suffix.
func plainNumber(s string, whole bool) ast.LitKind {
	before, _, _ := strings.Cut(s, ".")
	if strings.ContainsAny(s, "eE") || len(strings.TrimLeft(before, "0")) > maxDecimalDigits {
		return ast.LitDouble
	}
	n, err := strconv.ParseInt(s, 10, 64)
	switch {
	case !whole || err != nil:
		return ast.LitDecimal
	case n > math.MaxInt32:
		return ast.LitBigint
	}
	return ast.LitInt
}

// charset looks for the character set prefix _UTF8 or _UTF-8 before a hexadecimal literal. It returns the number of tokens in the prefix, or 0 if there
// is none at the current position.
func (p *parser) charset() int {
	switch {
	case p.at("_utf8") && p.ahead(1).kind == kHex:
		return 1
	case p.at("_utf", "-") && p.ahead(2).text == "8" && p.ahead(3).kind == kHex:
		return 3
	}
	return 0
}

// hexString parses a hexadecimal string literal with a character set prefix, such as _UTF8 0xE5A4A9. n is the number of tokens in the prefix.
func (p *parser) hexString(n int) ast.Expr {
	start := p.here()
	p.i += n
	t := p.next()
	b, err := hex.DecodeString(t.text[2:])
	if err != nil || !utf8.Valid(b) {
		p.failAt(t.span(), diag.Syntax, "%s is not UTF-8 in hexadecimal", p.src[t.start:t.end])
		return nil
	}
	return &ast.Literal{Pos: p.from(start), Kind: ast.LitString, Text: string(b)}
}

// beginsUnicodeText reports whether three tokens are U&'…', without spaces between them.
func beginsUnicodeText(u, and, text token) bool {
	return u.is("u") && and.is("&") && and.start == u.end && text.kind == kString && text.start == and.end
}

// unicodeText parses U&'caf\00e9' [UESCAPE '#']. The escape character is followed by four hexadecimal digits, or by + and six digits. A doubled escape
// character stands for itself.
func (p *parser) unicodeText() ast.Expr {
	start := p.here()
	p.i += 2
	t, escape := p.next(), `\`
	if p.at("uescape") && p.ahead(1).kind == kString && len(p.ahead(1).text) == 1 {
		p.next()
		escape = p.next().text
	}
	text, ok := unescapeUnicode(t.text, escape)
	if !ok {
		p.failAt(t.span(), diag.Syntax, "%s is not followed by a valid Unicode code point", escape).
			WithHint("write %[1]s00e9 or %[1]s+01f600, and %[1]s%[1]s for the escape itself", escape)
		return nil
	}
	return &ast.Literal{Pos: p.from(start), Kind: ast.LitString, Text: text}
}

// unescapeUnicode decodes the inside of U&'…'. ok is false if an escape is invalid.
func unescapeUnicode(s, escape string) (text string, ok bool) {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(s, escape)
		b.WriteString(before)
		if !found {
			return b.String(), true
		}
		if s, found = strings.CutPrefix(rest, escape); found {
			b.WriteString(escape)
			continue
		}
		digits := 4
		if s, found = strings.CutPrefix(rest, "+"); found {
			digits = 6
		}
		code, err := strconv.ParseUint(s[:min(digits, len(s))], 16, 32)
		if err != nil || len(s) < digits || !utf8.ValidRune(rune(code)) {
			return "", false
		}
		b.WriteRune(rune(code))
		s = s[digits:]
	}
}

// unit returns the time unit that the token t names, in the singular, or "" if it names none.
func unit(t token) string {
	if t.kind != kWord {
		return ""
	}
	switch w := strings.TrimSuffix(t.text, "s"); w {
	case "year", "quarter", "month", "week", "day", "hour", "minute", "second":
		return w
	}
	return ""
}

// atUnit reports whether the next word is the unit of an interval whose value is lit. If lit is a string that does not look like an interval value, the
// word is treated as an alias, whereas Hive reports an error.
func (p *parser) atUnit(lit *ast.Literal) bool {
	if unit(p.peek()) == "" || p.ahead(1).is("(") || p.ahead(1).is(".") || p.d.TrinoForms && p.endsItem() {
		return false
	}
	switch lit.Kind {
	case ast.LitInt, ast.LitBigint, ast.LitDecimal:
		return true
	case ast.LitString:
		s := strings.TrimLeft(lit.Text, " +-")
		return s != "" && isDigit(s[0])
	}
	return false
}

// afterConstant reports whether the last tokens are a number or a string, alone or in parentheses.
func (p *parser) afterConstant() bool {
	i, pairs := p.i-1, 0
	for ; i >= 0 && p.toks[i].is(")"); i-- {
		pairs++
	}
	if i < 0 || p.toks[i].kind != kNumber && p.toks[i].kind != kString {
		return false
	}
	if i--; i >= 0 && p.toks[i].is("-") {
		i--
	}
	for ; pairs > 0 && i >= 0 && p.toks[i].is("("); i-- {
		pairs--
	}
	return pairs == 0
}

// endsItem reports whether the next token is the last one of a select item.
func (p *parser) endsItem() bool {
	if p.item == 0 || !p.endsAlias(1) {
		return false
	}
	open := 0
	for _, t := range p.toks[p.item:p.i] {
		switch {
		case t.is("(") || t.is("["):
			open++
		case t.is(")") || t.is("]"):
			open--
		}
	}
	return open == 0
}

// atInterval reports whether the next word, INTERVAL, begins an interval and is not a name.
func (p *parser) atInterval() bool {
	switch t := p.ahead(1); {
	case t.is("-"), t.is("+"):
		after := 3
		if p.ahead(2).is("(") {
			after = p.closing(2) + 1 - p.i
		}
		return unit(p.ahead(after)) != "" && !isName(p.ahead(2))
	case isName(t):
		return unit(p.ahead(2)) != ""
	default:
		return t.kind == kString || t.kind == kNumber || t.is("(") || t.is("?")
	}
}

// interval reads INTERVAL value unit [TO unit], and the forms with several units: INTERVAL '1 day 2 hours' and INTERVAL 1 DAY 2 HOURS.
func (p *parser) interval() ast.Expr {
	start := p.next().start
	if e := p.intervalOfParts(start); e != nil {
		return e
	}
	var value ast.Expr
	minus := p.peek()
	neg := p.acceptAny("-", "+") == "-"
	switch t := p.peek(); {
	case t.kind == kNumber:
		value = p.number()
	case t.kind == kString:
		s := p.joined()
		value = &ast.Literal{Pos: p.from(t.start), Kind: ast.LitString, Text: s}
		if strings.ContainsFunc(s, unicode.IsLetter) || strings.Contains(s, ":") && unit(p.peek()) == "" { // the text has the units
			e := &ast.Interval{Pos: p.from(start), Value: value}
			if neg {
				return &ast.Unary{Pos: e.Pos, Op: ast.OpNeg, X: e}
			}
			return e
		}
	case t.is("?"), isName(t) && (unit(p.ahead(1)) != "" || p.ahead(1).is(".")):
		value = p.primary()
	case t.is("("):
		if !p.enter() {
			return nil
		}
		p.next()
		value = p.expr()
		p.expect(")")
		p.leave()
	default:
		p.unexpected("a number, a string or an expression in parentheses")
		return nil
	}
	if neg {
		value = &ast.Unary{Pos: p.from(minus.start), Op: ast.OpNeg, X: value}
	}
	return p.intervalOf(start, value)
}

// intervalOfParts parses two or more constants with units, as in 1 DAY 2 HOURS, into an interval whose string contains all parts. It returns nil if
// something else is next.
func (p *parser) intervalOfParts(start int) ast.Expr {
	var parts []string
	n := 0
	for ; (p.ahead(n).kind == kNumber || p.ahead(n).kind == kString) && unit(p.ahead(n+1)) != ""; n += 2 {
		parts = append(parts, p.ahead(n).text+" "+p.ahead(n+1).text)
	}
	if len(parts) < 2 {
		return nil
	}
	first := p.here()
	p.i += n
	return &ast.Interval{Pos: p.from(start), Value: &ast.Literal{Pos: p.from(first), Kind: ast.LitString, Text: strings.Join(parts, " ")}}
}

// intervalOf parses the unit after the value of an interval.
func (p *parser) intervalOf(start int, value ast.Expr) ast.Expr {
	e := &ast.Interval{Value: value, Unit: unit(p.peek())}
	if e.Unit == "" {
		p.unexpected("a unit such as DAY")
		return nil
	}
	p.next()
	if p.at("to") && unit(p.ahead(1)) != "" {
		p.next()
		e.To = unit(p.next())
	}
	e.Pos = p.from(start)
	return e
}
