package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// cell is a value with its line number.
type cell struct {
	text string
	line int
}

// withCell appends c to a column of at most about total cells. A column that is not rare gets room for all at once.
func withCell(column []cell, c cell, total int) []cell {
	if len(column) == cap(column) && 32*len(column) >= total {
		column = slices.Grow(column, max(1, total-len(column)))
	}
	if n := len(column); n > 0 && column[n-1].text == c.text {
		c.text = column[n-1].text // the passes over the column then compare addresses, and touch less of the sample
	}
	return append(column, c)
}

// part holds the cells of a column in one file.
type part struct {
	cells    []cell
	point    byte   // the decimal mark of the file, as in textvalue.Parser
	currency string // of the column
}

// Patterns that recognize particular kinds of values.
var (
	wholeNumber  = lazyregexp.New(`^[+-]?\d+$`)
	yearlessTime = lazyregexp.New(`^[A-Z][a-z]{2} [ \d]?\d \d\d:\d\d:\d\d$`)
)

// typed infers a column from cells. The column gets a type only if the table reader parses every value exactly; otherwise it is a string.
func typed(name string, cells []cell) Column { return typedParts(name, []part{{cells: cells}}) }

// typedParts is like typed, but for the cells of several files.
func typedParts(name string, parts []part) Column {
	word := ""
	for i, p := range parts {
		parts[i].cells = present(p.cells)
		if word == "" && len(parts[i].cells) < len(p.cells) {
			word = missingWord(p.cells)
		}
	}
	values := cellsOfParts(parts)
	if len(values) == 0 {
		return Column{Name: name, Type: "string", Note: "unsure: the sample has no value"}
	}
	c, ok := Column{Type: "boolean"}, firstUnread(datatype.Bool, nil, parts) == nil
	if !ok {
		c, ok = numberColumn(name, parts, values)
	}
	if !ok {
		c, ok = timeColumn(name, values)
	}
	if !ok {
		c = textColumn(parts, values)
	}
	if c.Name, c.Sure = name, 100; c.Type != "string" && word != "" {
		c.Harmless = !c.Tell // unless there is another doubt
		c.Note, c.Tell = joinNotes(fmt.Sprintf("unsure: %q is read as NULL", word), c.Note), true
	}
	c.Tell = c.Tell || c.Type == "string" && c.Note != "" // sums and comparisons would treat its values as strings
	if c.values = values; c.Type == "string" {
		c.mostly = mostlyTyped(name, parts, values)
	}
	if c.mostly != nil {
		c.setMostly(mostlyName(c.mostly), firstOdd(c))
	}
	return c
}

func cellsOfParts(parts []part) []cell {
	if len(parts) == 1 {
		return slices.Clip(parts[0].cells)
	}
	lists := make([][]cell, len(parts))
	for i, p := range parts {
		lists[i] = p.cells
	}
	return slices.Concat(lists...)
}

func joinNotes(a, b string) string {
	if b == "" {
		return a
	}
	return a + "; " + b
}

// present returns the cells that are not missing-value markers, with surrounding spaces trimmed.
func present(cells []cell) []cell {
	first := slices.IndexFunc(cells, func(v cell) bool {
		if v.text == "" || v.text[0] <= ' ' || v.text[len(v.text)-1] <= ' ' {
			return true
		}
		return v.text[0]-'0' > 9 && textvalue.IsMissing([]byte(v.text))
	})
	if first < 0 {
		return cells
	}
	values := slices.Clip(cells[:first])
	for i, v := range cells[first:] {
		if text := datatype.TrimBlanks([]byte(v.text)); !textvalue.IsMissing(text) {
			if len(text) < len(v.text) {
				v.text = string(text)
			}
			values = append(slices.Grow(values, len(cells)-first-i), v)
		}
	}
	return values
}

// isPlaceholder reports whether text stands for a missing value and can have no other meaning. It has no effect on the
// inferred column, so it needs no cell.
func isPlaceholder(text string) bool { return text == "" || text == "-" || text == `\N` }

// missingWord returns a word in cells that is read as a missing value but could also be real data, or "" if there is none. It ignores markers that can
// have no other meaning, such as \N.
func missingWord(cells []cell) string {
	for _, v := range cells {
		if w := strings.TrimSpace(v.text); !isPlaceholder(w) && textvalue.IsMissing([]byte(w)) {
			return w
		}
	}
	return ""
}

// reader reads values as the scan of an inferred table does.
type reader struct {
	parser textvalue.Parser
	column *colbuf.Column
	text   []byte
}

func newReader(t arrow.DataType, formats []textvalue.TimePattern) *reader {
	return &reader{parser: textvalue.Parser{Exact: true, Formats: formats, Counts: &colbuf.Counts{}}, column: colbuf.NewColumn(t, memory.DefaultAllocator)}
}

// reads reports whether text, which is not a missing-value marker, parses successfully.
func (r *reader) reads(text string) bool {
	r.text = append(r.text[:0], text...)
	r.column.Truncate(0)
	r.parser.Append(r.column, r.text)
	return !r.column.IsNull(0)
}

// firstUnread returns the first value that a column of type t cannot parse, or nil.
func firstUnread(t arrow.DataType, formats []textvalue.TimePattern, parts []part) *cell {
	r := newReader(t, formats)
	for _, p := range parts {
		r.parser.Point, r.parser.Columns, r.column.Number = p.point, []textvalue.Notation{{Currency: p.currency}}, 1
		if i := firstMisfit(p.cells, r.reads); i >= 0 {
			return &p.cells[i]
		}
	}
	return nil
}

// most reports whether at least 95% of values satisfy the given predicate. It is used only to choose names and notes; choosing a type requires all
// values to match.
func most(values []cell, fits func(string) bool) bool {
	bad := 0
	for _, v := range values {
		if !fits(v.text) {
			if bad++; bad*20 > len(values) {
				return false
			}
		}
	}
	return true
}

func all(values []cell, fits func(string) bool) bool { return firstMisfit(values, fits) < 0 }

// firstMisfit returns the index of the first value that does not fit, or -1.
func firstMisfit(values []cell, fits func(string) bool) int {
	for i, v := range values {
		if !repeats(values, i) && !fits(v.text) {
			return i
		}
	}
	return -1
}

// repeats reports whether value i equals the one before it, as many values of logs do.
func repeats(values []cell, i int) bool { return i > 0 && values[i].text == values[i-1].text }

func isYesNo(s string) bool {
	if len(s) == 1 {
		return strings.IndexByte("yntf", s[0]|0x20) >= 0
	}
	return slices.Contains([]string{"yes", "no", "on", "off"}, strings.ToLower(s))
}

// notedValues is the number of values that textColumn examines.
const notedValues = 200

// textColumn returns a string column, with a note if its values suggest another type.
func textColumn(parts []part, values []cell) Column {
	c := Column{Type: "string", Harmless: true}
	some := values[:min(len(values), notedValues)]
	switch {
	case all(values, isYesNo):
		c.Note = "unsure: might be a boolean; compare it as a string, as in x = '" + values[0].text + "'"
		return c
	case most(some, yearlessTime().MatchString):
		c.Note = "unsure: a time without a year"
	default:
		c.Note = numberNote(parts, some)
	}
	c.Harmless = yearlessTime().MatchString(values[0].text) || (c.Note != "" && all(values, isLabelled))
	return c
}

// typeColumns adds a column to g for each name, typed by its values.
func (g *Guess) typeColumns(names []string, values [][]cell) {
	columns := make([]Column, len(names))
	slots.Parallel(len(names), func(i int) { columns[i] = typed(names[i], values[i]) })
	g.Columns = append(g.Columns, columns...)
}
