package parse

import (
	"strings"
	"unicode/utf8"

	"github.com/xwb1989/sqlparser"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// maxText is the maximum size in bytes of the input to Parse.
const maxText = 1 << 20

// lexer splits SQL text into tokens. It uses sqlparser.Tokenizer to find their positions, but not their values, because the Tokenizer follows MySQL's
// rules. Where Hive's tokens differ (a name that begins with a digit, a type after a colon), the lexer reads the token from the text itself and starts a
// new Tokenizer after it.
type lexer struct {
	src   string
	d     dialect.Dialect // of the session
	read  dialect.Dialect // in which this statement is read
	tk    *sqlparser.Tokenizer
	base  int  // where the text of tk begins in src
	at    int  // end of the last token or comment, and the position of tk
	begin bool // a statement begins at the next token
	out   []token
	err   *diag.Error

	statements bool
	inPattern  bool // between PATTERN ( and DEFINE, where $ is a symbol
	clauseEnd  int  // of the last clause of hiveClauses
}

// lex returns the tokens of src. The last one has kind kEOF, or kBad if there is an error. If statements is set, SET and similar commands are one
// token of kind kRaw.
func lex(d dialect.Dialect, src string, statements bool) ([]token, *diag.Error) {
	l := &lexer{src: src, d: d, read: d, begin: statements, statements: statements, out: make([]token, 0, len(src)/4+1)}
	if strings.HasPrefix(src, "\ufeff") {
		l.at = len("\ufeff")
	}
	l.seek(l.at)
	for l.next() {
	}
	if l.err != nil {
		return append(l.out, token{kind: kBad, start: l.err.Span.Start, end: l.err.Span.End}), l.err
	}
	return append(l.out, token{kind: kEOF, start: len(src), end: len(src)}), nil
}

// check returns an error if src is too long, contains a NUL character or is not valid UTF-8.
func check(src string) *diag.Error {
	if len(src) > maxText {
		return diag.Errorf(diag.Limit, "the SQL text has %d bytes, more than the %d that a statement may have", len(src), maxText).
			WithHint("put long lists into a table and join it")
	}
	if i := strings.IndexByte(src, 0); i >= 0 {
		return diag.At(diag.Span{Start: i, End: i + 1}, diag.Syntax, "the statement contains a NUL character (U+0000) at byte %d", i)
	}
	if !utf8.ValidString(src) {
		i := 0
		for {
			r, n := utf8.DecodeRuneInString(src[i:])
			if r == utf8.RuneError && n == 1 {
				break
			}
			i += n
		}
		return diag.At(diag.Span{Start: i, End: i + 1}, diag.Syntax, "byte %d (0x%02X) is not UTF-8", i, src[i]).
			WithHint("save the statement as UTF-8")
	}
	return nil
}

// seek starts a new Tokenizer at offset off.
func (l *lexer) seek(off int) {
	l.at, l.base = off, off
	l.tk = sqlparser.NewTokenizer(strings.NewReader(l.src[off:]))
}

// scan lets the Tokenizer read one token and returns its end. Its start is the first non-space byte after l.at.
func (l *lexer) scan() (kind, end int) {
	kind, _ = l.tk.Scan()
	return kind, l.base + l.tk.Position - 1
}

// take advances the lexer to end, the end offset of the current token. tkEnd is the offset that the Tokenizer has reached. If the two differ, the
// Tokenizer is moved forward or replaced by a new one.
func (l *lexer) take(end, tkEnd int) {
	for tkEnd < end {
		_, tkEnd = l.scan()
	}
	if tkEnd != end {
		l.seek(end)
	}
	l.at = end
}

func (l *lexer) push(k kind, start, end int, text string) {
	l.out = append(l.out, token{kind: k, start: start, end: end, text: text})
}

// fail stops lexing with an error at [start, end).
func (l *lexer) fail(start, end int, format string, args ...any) *diag.Error {
	l.err = diag.At(diag.Span{Start: start, End: end}, diag.Syntax, format, args...)
	return l.err
}

// next reads one token or comment. It returns false at the end or after an error.
func (l *lexer) next() bool {
	start := skipBlanks(l.src, l.at)
	if start < len(l.src) {
		if l.begin && l.raw(start) {
			return true
		}
		if l.begin {
			l.read = reading(l.d, l.src[start:])
		}
		if l.d.DoubledQuotes && start >= l.clauseEnd {
			l.read, l.clauseEnd = l.d, hiveClauseEnd(l.d, l.src, start)
			if l.clauseEnd > start {
				l.read = l.d.Definitions()
			}
		}
		// The Tokenizer would parse the text in /*! … */, as MySQL does.
		if strings.HasPrefix(l.src[start:], "/*!") {
			return l.comment(start)
		}
	}
	kind, tkEnd := l.scan()
	if start >= len(l.src) {
		return false
	}
	l.begin = l.begin && kind == sqlparser.COMMENT
	c := l.src[start]
	switch {
	case kind == sqlparser.COMMENT || strings.HasPrefix(l.src[start:], "/*"):
		return l.commentAt(start, tkEnd)
	case c == '`' || c == '"' && l.read.QuotedNames:
		return l.quoted(start, tkEnd)
	case c == '\'' || c == '"':
		return l.str(start, tkEnd)
	case isDigit(c):
		return l.number(start, tkEnd)
	case isWord(c):
		return l.word(start, tkEnd)
	case c == '.' && tkEnd > start+1: // the Tokenizer took .5
		return l.dotDigit(start, tkEnd)
	case c == ':':
		end := start + 1
		if strings.HasPrefix(l.src[end:], ":") {
			end++
		}
		l.push(kSym, start, end, l.src[start:end])
		l.take(end, tkEnd)
		return true
	}
	return l.symbol(start, tkEnd)
}

// symbol reads an operator, a bracket or a semicolon.
func (l *lexer) symbol(start, tkEnd int) bool {
	c := l.src[start]
	end, text := tkEnd, l.src[start:tkEnd]
	switch {
	case c == '$' && l.inPattern:
		end, text = start+1, "$"
	case c == '(' && len(l.out) > 0 && l.out[len(l.out)-1].is("pattern"):
		l.inPattern = true
	case strings.IndexByte("=,;()+*%^~&|/-<>.?![]{}", c) < 0:
		return l.strange(start)
	case c == '=' && strings.HasPrefix(l.src[tkEnd:], "="):
		end, text = tkEnd+1, "="
	case text == "!=":
		text = "<>"
	case text == ">>" || text == "<<": // closes two types
		end, text = start+1, text[:1]
	case c == ';':
		l.begin = l.statements
	}
	l.push(kSym, start, end, text)
	l.take(end, tkEnd)
	return true
}

// word reads a keyword or a name without quotes.
func (l *lexer) word(start, tkEnd int) bool {
	end := wordEnd(l.src, start)
	if end < len(l.src) && l.src[end] == '\'' && end == start+1 && strings.IndexByte("xXbB", l.src[start]) >= 0 {
		return l.bytes(start, end, tkEnd)
	}
	word := lower(l.src[start:end])
	l.inPattern = l.inPattern && word != "define"
	l.push(kWord, start, end, word)
	l.out[len(l.out)-1].free = l.read.TrinoWords && ast.Reserved(word) && !bothReserve.Has(word)
	l.take(end, tkEnd)
	return true
}

// bytes reads x'6162'. The text of the token holds the hex digits.
func (l *lexer) bytes(start, quote, tkEnd int) bool {
	end := stringEnd(l.read, l.src, quote)
	if !l.read.Literals || l.src[start]|0x20 != 'x' {
		l.fail(start, quote+1, "%s'…' is not a literal in Hive", l.src[start:quote]).WithHint("write unhex('41')")
		return false
	}
	if end < 0 {
		l.fail(quote, quote+1, "the quote ' is not closed")
		return false
	}
	digits := strings.Join(strings.Fields(l.src[quote+1:end-1]), "")
	if len(digits)%2 != 0 || digits != "" && !isHex(digits) {
		l.fail(start, end, "%s is not a valid hexadecimal literal", l.src[start:end]).WithHint("write two of 0-9 and a-f for each byte")
		return false
	}
	l.push(kBytes, start, end, digits)
	l.take(end, tkEnd)
	return true
}

// number reads a number, or a name that begins with a digit.
func (l *lexer) number(start, tkEnd int) bool {
	s := l.src
	end := start
	for end < len(s) && isDigit(s[end]) {
		end++
	}
	k := kNumber
	if n := wordEnd(s, start); n > end && !numberTail(s[end:n]) && !exponentAt(s, end) {
		k, end = kWord, n
		if s[start] == '0' && (s[start+1] == 'x' || s[start+1] == 'X') && isHex(s[start+2:n]) {
			k = kHex
		}
	} else {
		if end < len(s) && s[end] == '.' {
			for end++; end < len(s) && isDigit(s[end]); end++ {
			}
		}
		if exponentAt(s, end) {
			for end += 2; end < len(s) && isDigit(s[end]); end++ {
			}
		}
		if n := wordEnd(s, end); n > end {
			if !numberTail(s[end:n]) {
				l.fail(start, n, "%s is not a number", s[start:n])
				return false
			}
			end = n
		}
	}
	text := s[start:end]
	if k == kWord {
		text = lower(text)
	}
	l.push(k, start, end, text)
	l.take(end, tkEnd)
	return true
}

// numberTail reports whether s is a suffix that gives a number its type.
func numberTail(s string) bool {
	switch lower(s) {
	case "l", "s", "y", "d", "bd":
		return true
	}
	return false
}

// exponentAt reports whether an exponent with its first digit begins at s[i].
func exponentAt(s string, i int) bool {
	if i >= len(s) || s[i] != 'e' && s[i] != 'E' {
		return false
	}
	i++
	if i < len(s) && (s[i] == '+' || s[i] == '-') {
		i++
	}
	if i >= len(s) || !isDigit(s[i]) {
		return false
	}
	// 1e5x is a name.
	j := i
	for j < len(s) && isDigit(s[j]) {
		j++
	}
	n := wordEnd(s, j)
	return n == j || numberTail(s[j:n]) || !isDigit(s[i-1]) && (s[i-1] == '+' || s[i-1] == '-')
}

// dotDigit reads a dot that is followed by a digit, as in t.1st. The Tokenizer treats such a dot as the start of a number.
func (l *lexer) dotDigit(start, tkEnd int) bool {
	if start == 0 || !isNameEnd(l.src[start-1]) {
		n := wordEnd(l.src, start+1)
		if isDigit(l.src[start+1]) {
			return l.number(start, tkEnd)
		}
		l.fail(start, n, "%s is not a number in Hive", l.src[start:n]).WithHint("write 0%s", l.src[start:n])
		return false
	}
	l.push(kSym, start, start+1, ".")
	end := wordEnd(l.src, start+1)
	l.push(kWord, start+1, end, lower(l.src[start+1:end]))
	l.take(end, tkEnd)
	return true
}

// str reads a string literal.
func (l *lexer) str(start, tkEnd int) bool {
	end := stringEnd(l.read, l.src, start)
	if end < 0 {
		escape := `\`
		if l.read.PlainTexts {
			escape = "'"
		}
		l.fail(start, start+1, "the quote %c is not closed", l.src[start]).WithHint("within quotes, write %s%c for the character itself", escape, l.src[start])
		return false
	}
	text := l.src[start+1 : end-1]
	if l.read.PlainTexts {
		text = strings.ReplaceAll(text, "''", "'")
	} else {
		text = unescape(text)
	}
	if l.read.DoubledQuotes && len(l.out) > 0 {
		last, quote := l.out[len(l.out)-1], l.src[start]
		if isDoubled := last.kind == kString && last.end == start && l.src[last.start] == quote; isDoubled {
			start, text = last.start, last.text+string(quote)+text
			l.out = l.out[:len(l.out)-1]
		}
	}
	l.push(kString, start, end, text)
	l.out[len(l.out)-1].escapes = !l.read.PlainTexts
	l.out[len(l.out)-1].double = l.src[start] == '"'
	l.take(end, tkEnd)
	return true
}

// quoted reads a name in backticks, or in double quotes if the dialect has such names.
func (l *lexer) quoted(start, tkEnd int) bool {
	end := quotedEnd(l.src, start)
	if end < 0 {
		quote := l.src[start : start+1]
		l.fail(start, start+1, "the quote %s is not closed", quote).WithHint("within quotes, write %s for the character itself", quote+quote)
		return false
	}
	name := unquoteName(l.src[start:end])
	if name == "" {
		l.fail(start, end, "a quoted name cannot be empty")
		return false
	}
	l.push(kQuoted, start, end, lower(name))
	l.take(end, tkEnd)
	return true
}

// commentAt handles text that the Tokenizer has scanned as a comment. It skips the comment, or stores it as a token if it is a query hint. # and //
// begin comments for the Tokenizer, but are errors here.
func (l *lexer) commentAt(start, tkEnd int) bool {
	switch {
	case l.src[start] == '#':
		return l.strange(start)
	case strings.HasPrefix(l.src[start:], "//"):
		l.fail(start, start+2, "// is not an operator").WithHint("a comment begins with --")
		return false
	case strings.HasPrefix(l.src[start:], "/*"):
		end := commentEnd(l.src, start)
		if end < 0 {
			l.fail(start, start+2, "comment not closed")
			return false
		}
		if n := len(l.out); l.src[start+2] == '+' && n > 0 && l.out[n-1].is("select") {
			l.push(kHint, start, end, strings.TrimSpace(l.src[start+3:end-2]))
		}
		l.take(end, tkEnd)
		return true
	}
	l.at = tkEnd
	return true
}

// comment skips the comment at start, which the Tokenizer has not reached.
func (l *lexer) comment(start int) bool {
	end := commentEnd(l.src, start)
	if end < 0 {
		l.fail(start, start+2, "comment not closed")
		return false
	}
	l.seek(end)
	return true
}

// raw reads a raw-text statement, such as SET, as a single token. It returns false if no such statement begins at start.
func (l *lexer) raw(start int) bool {
	if !isRaw(l.src[start:]) {
		return false
	}
	end := statementEnd(l.d, l.src, start)
	l.push(kRaw, start, end, strings.TrimRight(l.src[start:end], " \t\r\n"))
	l.seek(end)
	l.begin = false
	return true
}
