package scheduler

import (
	"fmt"
	"strings"

	"github.com/rivo/uniseg"
)

// Table holds the rows of a notice as strings.
type Table struct {
	Columns []string
	Numbers []bool // which columns are numbers: they are aligned to the right
	Rows    [][]string
	More    int64 // rows that are not shown
	File    *File // an attachment with all rows, if the report has one
}

// maxShown is how many rows a notice shows.
const maxShown = 50

// Text formats the table for the plain-text part of a mail.
func (t *Table) Text() string {
	width := make([]int, len(t.Columns))
	for _, row := range append([][]string{t.Columns}, t.Rows...) {
		for i, v := range row {
			width[i] = max(width[i], uniseg.StringWidth(oneLine(v)))
		}
	}
	var b strings.Builder
	line := func(row []string) {
		for i, v := range row {
			v = oneLine(v)
			pad := strings.Repeat(" ", width[i]-uniseg.StringWidth(v))
			if i > 0 {
				b.WriteString("  ")
			}
			switch {
			case t.Numbers[i]:
				b.WriteString(pad + v)
			case i == len(row)-1:
				b.WriteString(v)
			default:
				b.WriteString(v + pad)
			}
		}
		b.WriteByte('\n')
	}
	line(t.Columns)
	for i, w := range width {
		if i > 0 {
			b.WriteString("  ")
		}
		b.WriteString(strings.Repeat("-", w))
	}
	b.WriteByte('\n')
	for _, row := range t.Rows {
		line(row)
	}
	if t.More > 0 {
		fmt.Fprintf(&b, "and %d more rows\n", t.More)
	}
	return b.String()
}

func oneLine(v string) string { return strings.Join(strings.FieldsFunc(v, isBreak), " ") }

func isBreak(c rune) bool { return c == '\n' || c == '\r' || c == '\t' }
