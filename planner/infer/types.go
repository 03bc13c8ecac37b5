package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/textvalue"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// cell is a value with its line number.
type cell struct {
	text string
	line int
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
	var values []cell
	word := ""
	for i, p := range parts {
		parts[i].cells = present(p.cells)
		values = append(values, parts[i].cells...)
		if word == "" && len(parts[i].cells) < len(p.cells) {
			word = missingWord(p.cells)
		}
	}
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
		c = Column{Type: "string", Note: textNote(parts, values)}
	}
	if c.Name, c.Sure = name, 100; c.Type != "string" && word != "" {
		c.Note, c.Tell = joinNotes(fmt.Sprintf("unsure: %q is read as NULL", word), c.Note), true
	}
	c.Tell = c.Tell || c.Type == "string" && c.Note != "" // sums and comparisons would treat its values as strings
	if c.values = values; c.Type == "string" {
		c.mostly = mostlyTyped(name, parts, values)
	}
	if c.mostly != nil {
		c.Note, c.Tell = mostlyNote(c), true
	}
	return c
}

func joinNotes(a, b string) string {
	if b == "" {
		return a
	}
	return a + "; " + b
}

// present returns the cells that are not missing-value markers, with surrounding spaces trimmed.
func present(cells []cell) []cell {
	values := make([]cell, 0, len(cells))
	for _, v := range cells {
		if text := datatype.TrimBlanks([]byte(v.text)); !textvalue.IsMissing(text) {
			if len(text) < len(v.text) {
				v.text = string(text)
			}
			values = append(values, v)
		}
	}
	return values
}

// missingWord returns a word in cells that is read as a missing value but could also be real data, or "" if there is none. It ignores markers that can
// have no other meaning, such as \N.
func missingWord(cells []cell) string {
	for _, v := range cells {
		if w := strings.TrimSpace(v.text); w != "" && w != "-" && w != `\N` && textvalue.IsMissing([]byte(w)) {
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
		if i := slices.IndexFunc(p.cells, func(v cell) bool { return !r.reads(v.text) }); i >= 0 {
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

func all(values []cell, fits func(string) bool) bool {
	return !slices.ContainsFunc(values, func(v cell) bool { return !fits(v.text) })
}

func isYesNo(s string) bool {
	return slices.Contains([]string{"y", "n", "yes", "no", "t", "f", "on", "off"}, strings.ToLower(s))
}

// notedValues is the number of values that textNote examines.
const notedValues = 200

// textNote returns a note that suggests another possible type for a string column, or "" if there is none.
func textNote(parts []part, values []cell) string {
	some := values[:min(len(values), notedValues)]
	switch {
	case all(values, isYesNo):
		return "unsure: might be a boolean; compare it as a string, as in x = '" + values[0].text + "'"
	case most(some, yearlessTime().MatchString):
		return "unsure: a time without a year"
	}
	return numberNote(parts, some)
}

// typeColumns adds a column to g for each name, typed by its values.
func (g *Guess) typeColumns(names []string, values [][]cell) {
	for i, name := range names {
		g.Columns = append(g.Columns, typed(name, values[i]))
	}
}
