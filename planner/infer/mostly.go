package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/textvalue"
)

// This file infers the type of the remaining values in a column that is a string only because of a few words. A cast from string accepts only plain
// numbers and ISO times, so a query that computes with $1,200.50 or 05/17/2024 needs the table's reader to convert them.

// mostlyTyped returns a column with the type that the majority of values have. It returns nil if there is no such type, or if the values are plain
// numbers, which a cast can parse.
func mostlyTyped(name string, parts []part, values []cell) *Column {
	for _, fits := range []func(text string, point byte) bool{isTrueOrFalse, isWrittenNumber, isOtherTime} {
		some := slices.DeleteFunc(slices.Clone(values[:min(len(values), 8)]), func(v cell) bool { return !fits(v.text, parts[0].point) })
		hasMisfit := func(p part) bool { return !all(p.cells, func(s string) bool { return fits(s, p.point) }) }
		if len(some) == 0 || !slices.ContainsFunc(parts, hasMisfit) {
			continue
		}
		kept, n := slices.Clone(parts), 0
		for i, p := range kept {
			kept[i].cells = slices.DeleteFunc(slices.Clone(p.cells), func(v cell) bool { return !fits(v.text, p.point) })
			n += len(kept[i].cells)
		}
		if 2*n <= len(values) {
			continue
		}
		c := typedParts(name, kept)
		plain := func(s string) bool {
			_, ok := textvalue.ScanNumber([]byte(s))
			return ok && (parts[0].point != ',' || !strings.Contains(s, "."))
		}
		if c.Type == "boolean" || isTime(c.Type) || c.Type != "string" && !all(c.values, plain) {
			return &c
		}
	}
	return nil
}

// mostlyNote returns the note for a column that is a string although most of its values have another type. The note gives the reason, the consequences,
// and the way to get the other type.
func mostlyNote(c Column) string {
	odd := len(c.mostly.values) // these are the values in their order, without the odd ones
	for i, v := range c.mostly.values {
		if v != c.values[i] {
			odd = i
			break
		}
	}
	return fmt.Sprintf("is a string, since one value is %q: it sorts as a string, and in a table its sums and comparisons as %[3]s are wrong; "+
		"declare it as %[3]s, in read_csv by types => '%[2]s %[3]s'", shorten(c.values[odd].text), c.Name, c.mostly.Type)
}

func isTrueOrFalse(text string, _ byte) bool {
	return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
}

func isWrittenNumber(text string, point byte) bool {
	if point == 0 {
		return false
	}
	_, ok := textvalue.ScanNumber(new(textvalue.Parser).PlainNumber([]byte(text), point))
	return ok
}

// isOtherTime reports whether text has the digits and the separators of a date. It is only a quick test; typedParts does the full check.
func isOtherTime(text string, _ byte) bool {
	if len(text) < len("1/1/24") || len(text) > longestTime {
		return false
	}
	numbers := 0
	for i := 0; i < len(text) && numbers < 2; i++ {
		if begins := text[i]-'0' <= 9 && (i == 0 || text[i-1]-'0' > 9); begins {
			numbers++
		}
	}
	return numbers == 2
}

// Convert changes the named string column to the type that most of its values have. It is called when a query computes with the column. The remaining
// values become NULL, with a warning. Convert returns false if the column has no such majority type.
func (g *Guess) Convert(name string) bool {
	i := slices.IndexFunc(g.Columns, func(c Column) bool { return c.Name == name })
	if i < 0 || g.Columns[i].mostly == nil || g.Columns[i].Stated {
		return false
	}
	was, c := g.Columns[i], *g.Columns[i].mostly
	c.Name, c.Header, c.Stated, c.Tell = was.Name, was.Header, true, true
	c.Note = fmt.Sprintf("is read as %s, since the query computes with it, though not all of its values are that", c.Type)
	g.Columns[i] = c
	return true
}
