package infer

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/winnowdb/winnow/exec/textvalue"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// layout says which rows of a delimited text are data. Spreadsheets have titles above the header, units below it, and totals at the end.
type layout struct {
	header []string // nil: there is none
	sure   bool     // the header cannot be data
	skip   int      // rows above the data
	units  bool     // the last of them is below the header
	totals bool     // a row of totals follows the data
	data   []row
}

// layout finds the data among the rows of d.
func (d *division) layout() layout {
	rows := d.rows
	totals := isTotals(rows[len(rows)-1], rows[d.above:len(rows)-1])
	if totals {
		rows = rows[:len(rows)-1]
	}
	l := layoutAt(rows, d.above)
	// A spreadsheet fills its titles up with separators. Then the header is the first row that has a text for each column.
	first := rows[:min(len(rows), d.above+mostAbove)]
	fullest := slices.MaxFunc(first, func(a, b row) int { return min(a.filled(), d.width) - min(b.filled(), d.width) })
	if at := slices.IndexFunc(first, func(r row) bool { return r.line == fullest.line }); at > d.above {
		titles := d.width > 2 && !slices.ContainsFunc(rows[:at], func(r row) bool { return r.filled() > 1 })
		if below := layoutAt(rows, at); below.sure || below.header != nil && titles {
			l = below
		}
	}
	l.totals = totals
	return l
}

// layoutAt returns the layout of a table that begins with rows[at].
func layoutAt(rows []row, at int) layout {
	first, data := rows[at], rows[at+1:]
	units := len(data) > 2 && isUnits(data[0], data[1:])
	if units {
		data = data[1:]
	}
	header, sure := isHeader(first, data)
	if !header {
		return layout{skip: at, data: rows[at:]}
	}
	return layout{header: first.fields, sure: sure, skip: len(rows) - len(data), units: units, data: data}
}

// filled returns the number of fields with text.
func (r row) filled() (n int) {
	for _, f := range r.fields {
		if strings.TrimSpace(f) != "" {
			n++
		}
	}
	return n
}

// columnOf returns field i of the rows that have it.
func columnOf(rows []row, i int) []cell {
	cells := make([]cell, 0, len(rows))
	for _, r := range rows {
		if i < len(r.fields) {
			cells = append(cells, cell{r.fields[i], r.line})
		}
	}
	return cells
}

// hasValues reports whether a column has numbers, times or booleans, in whatever notation.
func hasValues(cells []cell) bool {
	if typed("", cells).Type != "string" {
		return true
	}
	cells = present(cells)
	return len(cells) > 1 && most(cells, writtenNumber().MatchString)
}

var year = lazyregexp.New(`^(19|20)\d\d$`)

// isHeader reports whether first has the names of the columns of data. sure: a column has a word there, and numbers, times or booleans below it.
func isHeader(first row, data []row) (header, sure bool) {
	named, years, seen := len(data) > 0, 0, map[string]bool{}
	for i, f := range first.fields {
		name, below := strings.TrimSpace(f), columnOf(data, i)
		switch {
		case name == "":
			named = named && (i == 0 || i == len(first.fields)-1)
			continue
		case year().MatchString(name) && !seen[name] && !most(below, year().MatchString): // a column for each year
			years++
		case isValue(name), slices.ContainsFunc(below, func(c cell) bool { return c.text == f }):
			return false, false
		}
		sure = sure || !textvalue.IsMissing([]byte(name)) && hasValues(below)
		named = named && !seen[name] && len(f) < 64 && !strings.ContainsAny(f, `/\:@`)
		seen[name] = true
	}
	if years == 1 { // more likely a number that happens to look so
		return false, false
	}
	return sure || named, sure
}

// isValue reports whether a text is a number, a time or a boolean, which is not a name.
func isValue(s string) bool {
	return typed("", []cell{{s, 0}}).Type != "string"
}

// isUnits reports whether r, the row below a header, has units or dashes: it has no value, and texts above columns of values. A single such text
// beside other words can be a mistake in a row of data.
func isUnits(r row, data []row) bool {
	if slices.ContainsFunc(r.fields, func(f string) bool { return isValue(strings.TrimSpace(f)) }) {
		return false
	}
	words := 0
	for i, f := range r.fields {
		if !textvalue.IsMissing([]byte(strings.TrimSpace(f))) && hasValues(columnOf(data, i)) {
			words++
		}
	}
	return words > 1 || words == 1 && (r.filled() == 1 || !strings.ContainsFunc(strings.Join(r.fields, ""), unicode.IsLetter))
}

var totalsLabel = lazyregexp.New(`(?i)^\s*(grand )?(totals?|totale|totaal|sum|summe|somme|suma|gesamt\w*)\s*:?\s*$`)

// isTotals reports whether r is called a total, and has the sum of a column of the rows above.
func isTotals(r row, above []row) bool {
	if len(above) < 2 || !slices.ContainsFunc(r.fields, totalsLabel().MatchString) {
		return false
	}
	for _, point := range []byte(".,") {
		var p textvalue.Parser
		number := func(s string) float64 {
			v, _ := strconv.ParseFloat(string(p.PlainNumber([]byte(s), point)), 64) // a word counts as 0
			return v
		}
		for i, f := range r.fields {
			sum := 0.0
			for _, c := range columnOf(above, i) {
				sum += number(c.text)
			}
			if sum != 0 && math.Abs(sum-number(f)) <= 1e-4*math.Abs(sum) { // the summands may be rounded
				return true
			}
		}
	}
	return false
}
