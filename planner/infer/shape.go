package infer

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

var textType = datatype.String

// fieldToken matches one field of a log with fields between blanks: in quotes, in brackets, in braces, or without blanks.
var fieldToken = lazyregexp.New(`^(?:"(?:[^"\\]|\\.)*"|\[[^\]]*\]|\{[^}]*\}|\S+)`)

// tokenPatterns has the groups that match such fields, by their first character.
var tokenPatterns = map[byte]string{'"': quotedText, '[': `\[([^\]]*)\]`, '{': `\{([^}]*)\}`, 0: `(\S+)`}

// split returns the fields of a line, and which bracket or quote each begins with; 0 for none.
func split(s string) (fields []string, kinds []byte) {
	for {
		s = strings.TrimLeft(s, " ")
		t := fieldToken().FindString(s)
		if t == "" {
			return fields, kinds
		}
		kind := byte(0)
		if len(t) > 1 && strings.IndexByte(`"[{`, t[0]) >= 0 {
			kind = t[0]
			fields = append(fields, t[1:len(t)-1])
		} else {
			fields = append(fields, t)
		}
		kinds = append(kinds, kind)
		s = s[len(t):]
	}
}

// tokens returns a pattern for texts that all have the same number of fields, and the values of each; none if they have not.
func tokens(texts []string) (pattern string, columns [][]cell) {
	var kinds []byte
	for i, s := range texts {
		f, k := split(s)
		if i == 0 {
			columns, kinds = make([][]cell, len(f)), k
		}
		if len(f) != len(columns) {
			return "", nil
		}
		for j := range f {
			if k[j] != kinds[j] { // in some lines it stands without quotes: - for nothing
				kinds[j] = ' '
			}
			columns[j] = append(columns[j], cell{f[j], i + 1})
		}
	}
	var b strings.Builder
	for _, k := range kinds {
		p, ok := tokenPatterns[k]
		if !ok {
			p = `("(?:[^"\\]|\\.)*"|\[[^\]]*\]|\{[^}]*\}|\S+)`
		}
		b.WriteString(" +" + p)
	}
	return b.String(), columns
}

// fieldsLog reads logs in which all lines have the same fields, separated by blanks, some in quotes or brackets.
func fieldsLog(s Sample) *Guess {
	entries := linesOf(s.Text)
	texts := make([]string, len(entries))
	special := false
	for i, e := range entries {
		texts[i] = e.text
		special = special || strings.ContainsAny(e.text, `"[{`)
	}
	pattern, columns := tokens(texts)
	if len(columns) < 4 || !special || len(entries) < 3 {
		return nil
	}
	g := &Guess{What: "a log of fields between blanks", SerDe: regexSerDe, Records: len(entries)}
	g.set("input.regex", strings.TrimPrefix(pattern, " +"))
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = contentName(c)
	}
	g.typeColumns(columnNames(names), columns)
	return g
}

// contents has names for columns by their content.
var contents = []struct {
	name string
	is   func() *regexp.Regexp
}{
	{"client_ip", lazyregexp.New(`^(\d{1,3}(\.\d{1,3}){3}|[0-9a-f]*:[0-9a-f:]+:[0-9a-f]*)$`)},
	{"request", lazyregexp.New(`^[A-Z]+ \S+ HTTP/`)},
	{"method", lazyregexp.New(`^(GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|CONNECT|TRACE)$`)},
	{"status", lazyregexp.New(`^[1-5]\d\d$`)},
	{"protocol", lazyregexp.New(`^HTTP/`)},
	{"user_agent", lazyregexp.New(`^(Mozilla/|curl/|[A-Za-z-]+/\d+\.\d)`)},
	{"url", lazyregexp.New(`^https?://`)},
	{"path", lazyregexp.New(`^/`)},
	{"level", lazyregexp.New(`^(?i:` + levels + `)$`)},
}

// contentName returns a column name by the values; "" if they do not suggest one.
func contentName(cells []cell) string {
	var values []cell
	for _, c := range cells {
		if c.text != "-" && c.text != "" {
			values = append(values, c)
		}
	}
	if len(values) == 0 {
		return ""
	}
	for _, c := range contents {
		if most(values, c.is().MatchString) {
			return c.name
		}
	}
	if typed("", values).Type == "timestamp" {
		return "time"
	}
	return ""
}

const levels = `TRACE|DEBUG|FINE|FINER|FINEST|CONFIG|VERBOSE|INFO|INFORMATION|NOTICE|WARN|WARNING|ERROR|ERR|SEVERE|FATAL|CRITICAL|CRIT|ALERT|EMERG|PANIC`

// stamps are the ways in which the time of a log's entry is written; the brackets around it are optional.
var stamps = []string{
	`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d)?`,
	`\d{4}/\d\d/\d\d \d\d:\d\d:\d\d(?:[.,]\d+)?`,
	`\d\d?[/ -][A-Z][a-z]{2}[/ -]\d{4}[: ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?: [+-]\d{4})?`,
	`(?:[A-Z][a-z]{2} )?[A-Z][a-z]{2} [ \d]?\d \d\d:\d\d:\d\d(?:\.\d+)?(?: \d{4})?`,
	`\d\d?[./]\d\d?[./]\d{4} \d\d?:\d\d:\d\d(?:[.,]\d+)?(?: [AP]M)?`,
	`\d{8} \d\d:\d\d:\d\d(?:[.,]\d+)?`, `\d{6} +\d\d?:\d\d:\d\d`, `\d{10}\.\d{3,6}`, `\d\d:\d\d:\d\d(?:[.,]\d+)?`,
}

// element is a piece that may follow the time of an entry.
type element struct {
	kind    byte
	pattern string // with one group
	is      func() *regexp.Regexp
}

// elements are tried in this order. They are separated by blanks, dashes, bars and colons.
var elements = func() []element {
	list := []element{
		{kind: 'l', pattern: `\[?((?i:` + levels + `))\b *\]?:?`},
		{kind: 'b', pattern: `\[([^\]]*)\]`},
		{kind: 'p', pattern: `\(([^)]*)\)`},
		{kind: 'n', pattern: `(\d+)\b`},
		{kind: 'c', pattern: `([a-z]\w*(?:\.[\w$]+){2,})\b`}, // the name of a class
		{kind: 'w', pattern: `([\w.$/@-]+(?: *\[\d+\])?)(?= *(?: - | : |: |\| ))`},
	}
	for i := range list {
		// Go has no look-ahead, so the following text becomes part of the match.
		list[i].is = lazyregexp.New(`^` + strings.Replace(list[i].pattern, "(?=", "(?:", 1))
	}
	return list
}()

const between = `[\s|:-]*`

var betweenStart = lazyregexp.New("^" + between)

// elementsOf returns the kinds of elements that s begins with, and their texts.
func elementsOf(s string) (kinds string, texts []string) {
next:
	for len(kinds) < 6 {
		s = s[len(betweenStart().FindString(s)):]
		for _, e := range elements {
			if e.kind == 'l' && strings.Contains(kinds, "l") {
				continue
			}
			m := e.is().FindStringSubmatchIndex(s)
			if m == nil {
				continue
			}
			kinds += string(e.kind)
			texts = append(texts, s[m[2]:m[3]])
			if e.kind == 'w' {
				s = s[m[3]:]
			} else {
				s = s[m[1]:]
			}
			continue next
		}
		break
	}
	return kinds, texts
}

// messageLog detects logs of programs. An entry begins with a time, followed by a level, a thread, a logger and similar fields if all entries have
// them. The rest is the message, which can continue on further lines.
func messageLog(s Sample) *Guess {
	first := linesOf(s.Text)
	for _, stamp := range stamps {
		start := `\[?` + stamp + `\]?`
		is := regexp.MustCompile("^" + start)
		if len(first) == 0 || !is.MatchString(first[0].text) {
			continue
		}
		table := []Prop{{"record.start", start}}
		entries := entriesOf(s.Text, table)
		kinds, texts := make([]string, len(entries)), make([][]string, len(entries))
		times := make([]cell, len(entries))
		for i, e := range entries {
			m := is.FindString(e.text)
			times[i] = cell{strings.Trim(m, "[]"), e.no}
			kinds[i], texts[i] = elementsOf(e.text[len(m):])
		}
		return messageGuess(stamp, table, times, common(kinds), texts)
	}
	return nil
}

// common returns the longest beginning that nine of ten lists have.
func common(lists []string) string {
	best := ""
	for {
		counts := map[string]int{}
		for _, l := range lists {
			if len(l) > len(best) && strings.HasPrefix(l, best) {
				counts[l[:len(best)+1]]++
			}
		}
		longer := ""
		for l, n := range counts {
			if n*10 >= len(lists)*9 {
				longer = l
			}
		}
		if longer == "" {
			return best
		}
		best = longer
	}
}

func messageGuess(stamp string, table []Prop, times []cell, kinds string, texts [][]string) *Guess {
	g := &Guess{What: "a log of messages", SerDe: regexSerDe, Table: table, Records: len(times)}
	var pattern strings.Builder
	pattern.WriteString(`\[?(` + stamp + `)\]?`)
	names, values := []string{"time"}, [][]cell{times}
	for i := range kinds {
		var column []cell
		for j, t := range texts {
			if i < len(t) {
				column = append(column, cell{strings.TrimSpace(t[i]), times[j].line})
			}
		}
		for _, e := range elements {
			if e.kind == kinds[i] {
				pattern.WriteString(between + e.pattern)
			}
		}
		names = append(names, elementName(kinds, i, column))
		values = append(values, column)
	}
	pattern.WriteString(between + "(.*)")
	g.set("input.regex", pattern.String())
	message := make([]cell, len(times))
	for i := range times {
		message[i] = cell{"text", times[i].line}
	}
	g.typeColumns(columnNames(append(names, "message")), append(values, message))
	if len(kinds) == 0 {
		g.Notes = append(g.Notes, "unsure: only the time of the entries has a known format")
	}
	return g
}

var threadName = lazyregexp.New(`(?i)^(main|.*thread.*|.*worker.*|.*exec.*|.*pool.*|.*-\d+)$`)

// elementName names an element by its kind and its values.
func elementName(kinds string, i int, values []cell) string {
	switch kinds[i] {
	case 'l':
		return "level"
	case 'n':
		return "pid"
	case 'w', 'c':
		return "logger"
	}
	threads := 0
	for _, v := range values {
		if threadName().MatchString(v.text) {
			threads++
		}
	}
	switch {
	case most(values, wholeNumber().MatchString):
		return "pid"
	case threads*2 > len(values):
		return "thread"
	case strings.ContainsAny(kinds[i+1:], "wc"):
		return "thread"
	case strings.Count(kinds[:i], "b") == 0:
		return "logger"
	}
	return fmt.Sprintf("field%d", i+1)
}
