package logsearch

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

var (
	// interval matches what follows the opening brace of a repetition such as {2,3}.
	interval = lazyregexp.New(`^(\d+,?\d*|,\d*)\\?\}`)
	// javaEscape matches what follows the backslash of an escape that keeps its meaning from Java.
	javaEscape = lazyregexp.New(
		`^(?:[pPx]\{[\w=]+\}|[pP][A-Z]|x[[:xdigit:]]{2}|u[[:xdigit:]]{4}|0[0-7]{1,3}|c[A-Z]|k<\w+>|Q.*?(?:\\E|$)|` +
			`[aAbBdDefGhHnrRtvVXzZ])`)
	// bareClass matches what follows the bracket of [:space:], where [[:space:]] is meant.
	bareClass = lazyregexp.New(`^:[a-z]+:\]`)
	// element matches [=a=] and [.a.], which stand for a.
	element = lazyregexp.New(`^\[(?:=.=|\..\.)\]`)
)

// Sets of characters as in a UTF-8 locale of glibc, for use in brackets. None has the newline, so that a match stays
// within one line of a record.
const (
	alnum = `\p{IsAlphabetic}\p{Nd}`
	blank = `\t \u1680\u2000-\u2006\u2008-\u200a\u205f\u3000`
	space = blank + `\x0b\f\r\u2028\u2029`
)

var posixClasses = map[string]string{
	"alpha": `[` + alnum + `&&[^0-9]]`, "digit": "0-9", "alnum": alnum, "xdigit": `\p{XDigit}`,
	"upper": `\p{IsUppercase}`, "lower": `\p{IsLowercase}`, "space": space, "blank": blank,
	"cntrl": `\x00-\x09\x0b-\x1f\x7f-\x9f`, "print": `\P{Cc}`,
	"graph": `[^\p{Cc}` + space + `]`, "punct": `[^\p{Cc}` + space + alnum + `]`,
}

// lineEnd is $. The inner lines of an entry keep their CR.
const lineEnd = `\r?$`

// gnuEscapes has the translations of the escapes that GNU adds to POSIX.
var gnuEscapes = map[rune]string{
	'w': `[_` + alnum + `]`, 'W': `[^\n_` + alnum + `]`, 's': `[` + space + `]`, 'S': `[^\n` + space + `]`,
	'<': `\b(?=[_` + alnum + `])`, '>': `\b(?![_` + alnum + `])`, '`': `^`, '\'': lineEnd,
}

// translator turns a regular expression of grep into one of Java.
type translator struct {
	basic    bool
	rest     string // of the pattern
	out      string
	atom     int   // where the part of out begins that a repetition applies to; -1: there is none
	repeated bool  // that part ends in a repetition
	open     []int // where the open groups begin in out
	groups   int
}

// fromPOSIX translates a regular expression of grep. Most invalid syntax stays invalid, for the compiler to report.
func fromPOSIX(pattern string, basic bool) (string, error) {
	t := &translator{basic: basic, rest: pattern, atom: -1}
	for t.rest != "" {
		if err := t.step(); err != nil {
			return "", diag.Errorf(diag.Syntax, "the pattern %q %w", pattern, err)
		}
	}
	return t.out, nil
}

func (t *translator) step() error {
	escaped := t.accept(`\`)
	if escape := javaEscape().FindString(t.rest); escaped && escape != "" {
		t.accept(escape)
		t.add(`\` + escape)
		return nil
	}
	c, size := utf8.DecodeRuneInString(t.rest)
	t.rest = t.rest[size:]
	switch {
	case size == 0:
		return errors.New(`ends in a backslash: write \\ for the character itself`)
	case escaped == t.basic && t.operator(c):
	case escaped:
		return t.escape(c)
	default:
		return t.plain(c)
	}
	return nil
}

func (t *translator) accept(prefix string) (ok bool) {
	t.rest, ok = strings.CutPrefix(t.rest, prefix)
	return ok
}

// add appends a part that can be repeated.
func (t *translator) add(atom string) {
	t.atom, t.repeated = len(t.out), false
	t.out += atom
}

// begin appends a part that cannot be repeated.
func (t *translator) begin(text string) {
	t.atom = -1
	t.out += text
}

// mayRepeat reports whether the sign of a repetition is one. With nothing before it, it is a character in a basic
// expression, and repeats the empty string in an extended one.
func (t *translator) mayRepeat() bool { return t.atom >= 0 || !t.basic }

func (t *translator) repeat(times string) {
	if t.atom < 0 {
		return
	}
	if t.repeated { // in Java, a second sign would make the first one lazy or possessive
		t.out = t.out[:t.atom] + "(?:" + t.out[t.atom:] + ")"
	}
	t.out += times
	t.repeated = true
}

// operator translates c if it is one of the operators that have a backslash in basic expressions only.
func (t *translator) operator(c rune) bool {
	switch {
	case c == '|':
		t.begin("|")
	case c == '(':
		t.open = append(t.open, len(t.out))
		t.groups++
		t.begin("(")
		if !t.basic && t.accept("?") { // a group of Java, such as (?:a)
			t.begin("?")
		}
	case c == ')' && len(t.open) > 0:
		t.add(")")
		last := len(t.open) - 1
		t.atom, t.open = t.open[last], t.open[:last]
	case c == ')' && t.basic:
		t.add(")")
	case (c == '+' || c == '?') && t.mayRepeat():
		t.repeat(string(c))
	case c == '{' && t.mayRepeat() && interval().MatchString(t.rest):
		bounds := interval().FindStringSubmatch(t.rest)
		t.accept(bounds[0])
		t.repeat(strings.Replace("{"+bounds[1]+"}", "{,", "{0,", 1))
	default:
		return false
	}
	return true
}

func (t *translator) escape(c rune) error {
	switch {
	case gnuEscapes[c] != "":
		t.add("(?:" + gnuEscapes[c] + ")")
	case c < '1' || c > '9':
		t.add(regexp.QuoteMeta(string(c)))
	case int(c-'0') > t.groups:
		return fmt.Errorf(`has no group for \%c`, c)
	default:
		t.add(`(?:\` + string(c) + ")") // a digit may follow
	}
	return nil
}

func (t *translator) plain(c rune) error {
	endsBranch := t.rest == "" || strings.HasPrefix(t.rest, `\)`) || strings.HasPrefix(t.rest, `\|`)
	switch {
	case c == '*' && t.mayRepeat():
		t.repeat("*")
	case c == '.', c == '^' && !t.basic:
		t.add(string(c))
	case c == '^' && t.atom < 0 && !strings.HasSuffix(t.out, "^"):
		t.begin("^")
	case c == '$' && (endsBranch || !t.basic):
		t.add("(?:" + lineEnd + ")")
	case c == '[' && bareClass().MatchString(t.rest):
		return fmt.Errorf("needs two pairs of brackets: [[%s]", bareClass().FindString(t.rest))
	case c == '[':
		t.add(t.bracket(false))
	default:
		t.add(regexp.QuoteMeta(string(c)))
	}
	return nil
}

// bracket translates a bracket expression after its [. Unless escapes is true, a backslash in it is a character.
func (t *translator) bracket(escapes bool) string {
	out := "["
	if t.accept("^") {
		out += `^\n`
	}
	for first := true; t.rest != ""; first = false {
		read := t.rest[:1]
		name, _, closed := strings.Cut(strings.TrimPrefix(t.rest, "[:"), ":]")
		switch {
		case !first && t.accept("]"):
			return out + "]"
		case strings.HasPrefix(t.rest, "[:") && closed:
			read = "[:" + name + ":]"
			out += cmp.Or(posixClasses[name], `\p{`+name+`}`)
		case element().MatchString(t.rest):
			read = element().FindString(t.rest)
			out += fmt.Sprintf(`\x{%x}`, []rune(read)[2])
		case escapes && read == `\` && len(t.rest) > 1:
			read = t.rest[:2]
			out += read
		case strings.Contains(`\[]&^`, read), read == "-" && first:
			out += `\` + read
		default:
			out += read
		}
		t.accept(read)
	}
	return out
}
