package parse

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/dialect"
)

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isWord reports whether c is allowed in a name without quotes.
func isWord(c byte) bool {
	return isDigit(c) || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '_'
}

// isNameEnd reports whether c can be the last byte of a name, an index expression or a call. A dot after such a byte selects a field.
func isNameEnd(c byte) bool { return isWord(c) || c == '`' || c == ']' || c == ')' }

func isHex(s string) bool {
	for i := range len(s) {
		if c := s[i] | 0x20; !isDigit(s[i]) && (c < 'a' || c > 'f') {
			return false
		}
	}
	return s != ""
}

// lower is strings.ToLower for names.
func lower(s string) string { return strings.ToLower(s) }

func skipBlanks(s string, i int) int {
	for i < len(s) && (s[i] == ' ' || s[i] == '\t' || s[i] == '\r' || s[i] == '\n') {
		i++
	}
	return i
}

func wordEnd(s string, i int) int {
	for i < len(s) && isWord(s[i]) {
		i++
	}
	return i
}

// stringEnd returns the end of the string literal at s[i], or -1 if it is not closed.
func stringEnd(d dialect.Dialect, s string, i int) int {
	if d.PlainTexts {
		return quotedEnd(s, i)
	}
	q := s[i]
	for i++; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case q:
			return i + 1
		}
	}
	return -1
}

// quotedEnd returns the end of the quoted text at s[i], such as a name in backticks. A doubled quote is part of the text. The result is -1 if the text
// is not closed.
func quotedEnd(s string, i int) int {
	quote := s[i]
	for i++; i < len(s); i++ {
		if s[i] == quote {
			if i+1 >= len(s) || s[i+1] != quote {
				return i + 1
			}
			i++
		}
	}
	return -1
}

// unquoteName returns the name in s without its quotes.
func unquoteName(s string) string {
	return strings.ReplaceAll(s[1:len(s)-1], s[:1]+s[:1], s[:1])
}

// commentEnd returns the end of the /* comment at s[i], or -1 if it is not closed.
func commentEnd(s string, i int) int {
	n := strings.Index(s[i+2:], "*/")
	if n < 0 {
		return -1
	}
	return i + 2 + n + 2
}

// unescape decodes the inside of a string literal as Hive does.
func unescape(s string) string {
	if strings.IndexByte(s, '\\') < 0 {
		return s
	}
	b := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' || i+1 >= len(s) {
			b = append(b, s[i])
			continue
		}
		i++
		if isOctalEscape(s[i:]) {
			b = append(b, (s[i]-'0')<<6|(s[i+1]-'0')<<3|(s[i+2]-'0'))
			i += 2
			continue
		}
		if r, n := unicodeEscape(s[i:]); n > 0 {
			b = utf8.AppendRune(b, r)
			i += n - 1
			continue
		}
		b = append(b, escaped(s[i])...)
	}
	return string(b)
}

// isOctalEscape reports whether s begins with three octal digits up to 177. Hive reads \200 as 200.
func isOctalEscape(s string) bool {
	return len(s) > 2 && (s[0] == '0' || s[0] == '1') && isOctal(s[1]) && isOctal(s[2])
}

func isOctal(c byte) bool { return '0' <= c && c <= '7' }

// escaped returns the decoded value of the escape sequence that consists of a backslash and c.
func escaped(c byte) string {
	switch c {
	case '0':
		return "\x00"
	case 'b':
		return "\b"
	case 'n':
		return "\n"
	case 'r':
		return "\r"
	case 't':
		return "\t"
	case 'Z':
		return "\x1a"
	case '%':
		return `\%`
	case '_':
		return `\_`
	}
	return string([]byte{c})
}

// unicodeEscape parses uXXXX, or two of them for a character beyond U+FFFF. It returns the number of bytes read, or 0 if s is something else.
func unicodeEscape(s string) (rune, int) {
	hi, ok := hex4(s)
	if !ok {
		return 0, 0
	}
	if 0xD800 <= hi && hi < 0xDC00 && strings.HasPrefix(s[5:], `\`) {
		if lo, ok := hex4(s[6:]); ok && 0xDC00 <= lo && lo < 0xE000 {
			return (hi-0xD800)<<10 + (lo - 0xDC00) + 0x10000, 11
		}
	}
	return hi, 5
}

func hex4(s string) (rune, bool) {
	if len(s) < 5 || s[0] != 'u' || !isHex(s[1:5]) {
		return 0, false
	}
	v, err := strconv.ParseUint(s[1:5], 16, 32)
	return rune(v), err == nil
}

// strange reports an error that names a character which cannot begin a token.
func (l *lexer) strange(start int) bool {
	if n := strings.IndexByte(l.src[start:], '}'); n > 0 && strings.HasPrefix(l.src[start:], "${run.") {
		l.push(kVariable, start, start+n+1, "")
		l.seek(start + n + 1)
		return true
	}
	r, n := utf8.DecodeRuneInString(l.src[start:])
	what := fmt.Sprintf("%q", string(r))
	hint := ""
	switch {
	case r == '\u00a0' || r == '\u3000' || unicode.Is(unicode.Zs, r):
		what, hint = "a non-ASCII space", "write an ordinary space"
	case r == '\ufeff' || unicode.Is(unicode.Cf, r):
		what, hint = "an invisible character", "delete it"
	case strings.ContainsRune("‘’‚‛′", r):
		hint = "write '"
	case strings.ContainsRune("“”„‟″", r):
		hint = `write "`
	case 0xFF01 <= r && r <= 0xFF5E:
		hint = fmt.Sprintf("write %c", r-0xFF00+0x20)
	case r == '$' && strings.HasPrefix(l.src[start:], "${"):
		hint = "the variable has no value: " + howToDefine(l.src[start+len("${"):])
	case unicode.IsControl(r):
		what, hint = "a control character", "delete it"
	case unicode.IsLetter(r):
		hint = "a name with letters other than a to z goes in backticks"
	case r == '#':
		hint = "a comment begins with --"
	case r == '\\':
		hint = "a backslash is only allowed in strings"
	case r == '@' || r == '$':
		hint = "a name with this character goes in backticks"
	}
	e := l.fail(start, start+n, "%s (U+%04X) is not allowed here", what, r)
	e.Hint = hint
	return false
}

// howToDefine says how to give a value to the variable whose name begins text.
func howToDefine(text string) string {
	switch namespace, _, _ := strings.Cut(text, ":"); namespace {
	case "hiveconf":
		return "SET hiveconf:name=value"
	case "system":
		return "check the name of the system property"
	case "env":
		return "it comes from the environment of the winnow process, and never for Trino or Athena clients"
	}
	return "SET hivevar:name=value"
}
