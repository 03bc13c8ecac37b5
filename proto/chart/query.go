package chart

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// outline is the information that a chart extracts from the text of a query. It is only a hint, and is extracted without the SQL parser because
// connectors are not allowed to import the parser.
type outline struct {
	items     []string // the outermost select list
	unordered bool     // there is a query, and it has no ORDER BY
	filtered  bool     // groups may be left out for their values, as by HAVING
	limit     int      // of the outermost LIMIT; 0 if there is none

	branches  [][]string // the select lists after each outermost UNION; nil for one in parentheses
	union     bool       // at any depth
	subtotals bool       // ROLLUP, CUBE or GROUPING SETS
	renamed   bool       // there are subtotals, and their NULL keys may have been replaced
}

// outlineOf returns the outline of a query. If the query is a UNION, the outline covers all its branches.
func outlineOf(query string) outline {
	o, rest := firstOutline(query)
	for rest != "" {
		var branch outline
		branch, rest = firstOutline(rest)
		o.branches = append(o.branches, branch.items)
	}
	return o
}

// firstOutline returns the outline of the first branch of query, and the text after the first outermost UNION.
func firstOutline(query string) (o outline, rest string) {
	previous := "" // token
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
		case "union":
			if o.union = true; depth == 0 && rest == "" {
				rest = query[i+n:]
			}
		case "rollup", "cube":
			o.subtotals = o.subtotals || previous == "with" || strings.HasPrefix(strings.TrimSpace(query[i+n:]), "(")
		case "sets":
			o.subtotals = o.subtotals || previous == "grouping"
		case "coalesce", "nvl", "ifnull", "grouping__id", "null":
			o.renamed = true
		case "(":
			o.renamed = o.renamed || previous == "grouping"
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
		if i += n; strings.TrimSpace(token) != "" {
			previous = token
		}
	}
	endItem(len(query))
	o.renamed = o.renamed && o.subtotals
	if slices.ContainsFunc(o.items, func(item string) bool { return strings.HasSuffix(item, "*") }) {
		o.items = nil
	}
	return o, rest
}

// measure returns how the values of select item i may be combined, taking all UNION branches into account. known is false if that cannot be inferred.
// The rows of one branch may be totals of the rows of another, so counts from a UNION are not added up.
func (o *outline) measure(i int) (m measure, known bool) {
	m, known = measureOf(o.items[i])
	for _, items := range o.branches {
		if len(items) != len(o.items) {
			return gauge, known
		}
		if other, _ := measureOf(items[i]); other == gauge {
			return gauge, known
		}
	}
	if m == count && (o.branches != nil || o.renamed) {
		m = unique
	}
	return m, known
}

// quotient reports whether select item i divides one amount by another without scaling the result, as errors / requests does.
func (o *outline) quotient(i int) bool {
	item := strings.NewReplacer("(*)", "()", "*1.0/", "/").Replace(strings.ReplaceAll(o.items[i], " ", ""))
	item = strings.TrimPrefix(item, "1.0*")
	_, divisor, _ := strings.Cut(item, "/")
	alias := strings.LastIndexAny(o.items[i], " )")
	words := wordsOf(o.items[i][:max(0, alias)])
	return o.branches == nil && divisor != "" && !strings.Contains(divisor, "/") && !strings.Contains(item, "*") &&
		strings.IndexAny(strings.TrimLeft(divisor, "("), "0123456789.") != 0 && !hasAny(words, "100 1000 rate ratio pct percent percentage")
}

// SketchKey is the name of the property that passes the result of Sketch to a spreadsheet's storage handler during an INSERT.
const SketchKey = "insert.sketch"

// Sketch reduces the query of an INSERT to a skeleton without the query's names and values. The skeleton retains enough information to serve as
// Options.Query for a chart of the target table. The second argument holds the position of each table column in the select list, or -1.
func Sketch(query string, from []int) string {
	o := outlineOf(query)
	items := make([]string, len(from))
	for i, at := range from {
		if items[i] = "x"; at >= 0 && at < len(o.items) {
			if m, known := o.measure(at); known {
				items[i] = [...]string{gauge: "max(x)", unique: "count(distinct x)", count: "sum(x)"}[m]
			}
			if o.quotient(at) {
				items[i] += " / y as z"
			}
		}
	}
	sketch := "select " + strings.Join(items, ", ") + " from t"
	if o.union {
		sketch += ", (t union t)"
	}
	if o.renamed {
		sketch += " group by rollup(coalesce(x))"
	} else if o.subtotals {
		sketch += " group by rollup(x)"
	}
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
