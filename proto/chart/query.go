package chart

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// outline is what a chart takes from the text of a query. It is only a hint, so it is found without the parser, which connectors may not import.
type outline struct {
	items     []string // the outermost select list
	unordered bool     // there is a query, and it has no ORDER BY
	filtered  bool     // groups may be left out for their values, as by HAVING
	limit     int      // of the outermost LIMIT; 0 if there is none
}

func outlineOf(query string) outline {
	var o outline
	depth, start, done, grouped := 0, -1, false, false
	endItem := func(at int) {
		if start >= 0 && !done {
			o.items, start = append(o.items, strings.Join(strings.Fields(query[start:at]), " ")), at+1
		}
	}
	for i := 0; i < len(query); {
		n := tokenLength(query[i:])
		token := strings.ToLower(query[i : i+n])
		switch token {
		case "group":
			grouped = true
		case "having", "qualify", "fetch", "offset":
			o.filtered = true
		case "where": // on the groups of a subquery
			o.filtered = o.filtered || grouped
		case "over": // in a subquery or a CTE, it may rank groups or add them up under any name
			o.filtered = o.filtered || depth > 0 && (start < 0 || done)
		case "limit":
			o.limit, _ = strconv.Atoi(strings.Trim(query[i+n:], "; \t\r\n")) // 0 unless the number ends the query
			o.filtered = o.filtered || o.limit == 0
		}
		switch {
		case strings.HasPrefix(token, "--") || strings.HasPrefix(token, "/*"):
			query, n = query[:i]+" "+query[i+n:], 1
		case token == "(" || token == "[":
			depth++
		case token == ")" || token == "]":
			depth--
		case depth != 0:
		case token == "select" && start < 0:
			start, o.unordered = i+n, true
		case token == ",":
			endItem(i)
		case start >= 0 && slices.Contains([]string{"from", "union", ";"}, token):
			endItem(i)
			done = true
		case token == "order" || token == "sort":
			o.unordered = false
		}
		i += n
	}
	endItem(len(query))
	if slices.ContainsFunc(o.items, func(item string) bool { return strings.HasSuffix(item, "*") }) {
		o.items = nil
	}
	return o
}

// SketchKey is the property in which the handler of a spreadsheet gets the Sketch of an INSERT.
const SketchKey = "insert.sketch"

// Sketch reduces the query of an INSERT to what a chart of the table needs as Options.Query, without its names and values. from has the position in
// the select list for each column of the table, or -1.
func Sketch(query string, from []int) string {
	o := outlineOf(query)
	items := make([]string, len(from))
	for i, at := range from {
		if items[i] = "x"; at >= 0 && at < len(o.items) {
			if m, known := measureOf(o.items[at]); known {
				items[i] = [...]string{gauge: "max(x)", unique: "count(distinct x)", count: "sum(x)"}[m]
			}
		}
	}
	sketch := "select " + strings.Join(items, ", ") + " from t"
	if o.filtered {
		sketch += " having x"
	}
	if sketch += " order by x"; o.limit > 0 { // a table keeps the order of its rows
		sketch += " limit " + strconv.Itoa(o.limit)
	}
	return sketch
}

// tokenLength returns the length of the word, quoted text, comment or other byte at the start of s.
func tokenLength(s string) int {
	through := func(end string) int {
		before, _, _ := strings.Cut(s[2:], end)
		return min(len(s), 2+len(before)+len(end))
	}
	switch {
	case strings.HasPrefix(s, "--"):
		return through("\n")
	case strings.HasPrefix(s, "/*"):
		return through("*/")
	case s[0] == '\'' || s[0] == '"' || s[0] == '`':
		for i := 1; i < len(s); i++ {
			if s[i] == '\\' {
				i++
			} else if s[i] == s[0] {
				return i + 1
			}
		}
		return len(s)
	}
	return max(1, len(s)-len(strings.TrimLeftFunc(s, func(r rune) bool { return r == '_' || r == '.' || unicode.IsLetter(r) || unicode.IsDigit(r) })))
}
