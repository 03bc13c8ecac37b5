package logsearch

import (
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// interval matches what follows the opening brace of a repetition such as {2,3}.
var interval = lazyregexp.New(`^(\d+,?\d*|,\d+)\\?\}`)

// fromPOSIX translates a regular expression of grep to Java's syntax. Invalid syntax stays invalid, for the compiler to report.
func fromPOSIX(pattern string, basic bool) string {
	var b strings.Builder
	first := true // nothing precedes that could be repeated
	for i := 0; i < len(pattern); i++ {
		c, escaped, atStart := pattern[i], false, first
		if c == '\\' && i+1 < len(pattern) {
			i++
			c, escaped = pattern[i], true
		}
		rest, operator := pattern[i+1:], escaped == basic
		switch first = false; {
		case c == '{' && operator && !atStart && interval().MatchString(rest):
			bounds := interval().FindStringSubmatch(rest)
			b.WriteString(strings.Replace("{"+bounds[1]+"}", "{,", "{0,", 1))
			i += len(bounds[0])
		case (c == '(' || c == '|') && operator:
			b.WriteByte(c)
			if first = true; c == '(' && !basic && strings.HasPrefix(rest, "?") { // a group of Java, such as (?:a)
				b.WriteByte('?')
				i++
			}
		case c == ')' && operator, (c == '+' || c == '?') && operator && !atStart, c == '*' && !escaped && !atStart:
			b.WriteByte(c)
		case c == '^' && !escaped && (atStart || !basic):
			b.WriteByte(c)
			first = true
		case c == '$' && !escaped && (!basic || rest == "" || strings.HasPrefix(rest, `\)`) || strings.HasPrefix(rest, `\|`)):
			b.WriteString(`\r?$`) // the inner lines of an entry keep their CR
		case c == '[' && !escaped:
			i += writeBracket(&b, rest)
		case c == '`' && escaped:
			b.WriteByte('^')
		case c == '\'' && escaped:
			b.WriteByte('$')
		case c == '<' && escaped:
			b.WriteString(`\b(?=\w)`)
		case c == '>' && escaped:
			b.WriteString(`\b(?<=\w)`)
		case escaped || strings.IndexByte("(){}|+?*^$", c) >= 0:
			b.WriteString(`\` + pattern[i:i+1])
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

// posixClasses maps the POSIX character class names to their Java equivalents, as defined in a UTF-8 locale.
var posixClasses = map[string]string{
	"alpha": `\p{L}`, "digit": "0-9", "alnum": `\p{L}\p{Nd}`, "upper": `\p{Lu}`, "lower": `\p{Ll}`, "space": `\s`, "blank": `\t `,
	"punct": `\p{Punct}`, "xdigit": `\p{XDigit}`, "cntrl": `\p{Cntrl}`, "print": `\P{Cc}`, "graph": `\p{L}\p{M}\p{N}\p{P}\p{S}`,
}

// writeBracket translates a POSIX bracket expression and writes it to b. The argument text starts just after the opening [. It returns the number of
// bytes of text consumed. As in POSIX, a backslash inside the brackets is a literal character.
func writeBracket(b *strings.Builder, text string) int {
	b.WriteByte('[')
	start := 0
	if strings.HasPrefix(text, "^") {
		b.WriteString(`^\n`) // as grep does, a match stays within a line
		start++
	}
	for i := start; i < len(text); i++ {
		name, _, closed := strings.Cut(strings.TrimPrefix(text[i:], "[:"), ":]")
		switch c := text[i]; {
		case c == ']' && i > start:
			b.WriteByte(c)
			return i + 1
		case strings.HasPrefix(text[i:], "[:") && closed:
			class, known := posixClasses[name]
			if !known {
				class = `\p{` + name + `}`
			}
			b.WriteString(class)
			i += len(name) + 3
		case len(text) > i+4 && c == '[' && (text[i+1] == '=' || text[i+1] == '.') && text[i+3] == text[i+1] && text[i+4] == ']': // [=a=] and [.a.] are a
			fmt.Fprintf(b, `\x%02x`, text[i+2])
			i += 4
		case strings.IndexByte(`\[]&^`, c) >= 0, c == '-' && i == start:
			b.WriteString(`\` + text[i:i+1])
		default:
			b.WriteByte(c)
		}
	}
	return len(text)
}
