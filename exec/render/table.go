package render

import (
	"bufio"
	"fmt"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/rivo/uniseg"

	"github.com/winnowdb/winnow/exec/datatype"
)

// tableSample is the number of rows that determine the column widths. Later rows are streamed.
const tableSample = 1000

// tableWriter draws aligned columns, truncated to the terminal's width.
type tableWriter struct {
	w      *bufio.Writer
	schema *arrow.Schema
	opts   Options
	sample [][]string
	layout
	drawn bool
	n     int
}

func newTable(w *bufio.Writer, schema *arrow.Schema, o Options) Writer {
	return &tableWriter{w: w, schema: schema, opts: o}
}

// Width returns the number of terminal cells for s.
func Width(s string) int { return uniseg.StringWidth(s) }

// OneLine replaces the control characters that would break a table by visible ones.
func OneLine(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		return s
	}
	return strings.NewReplacer("\n", "⏎", "\r", "␍", "\t", " ").Replace(strings.Map(func(r rune) rune {
		if r < ' ' && r != '\n' && r != '\r' && r != '\t' {
			return '␀' + r
		}
		return r
	}, s))
}

func (t *tableWriter) Write(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		if t.n++; t.opts.MaxRows > 0 && t.n > t.opts.MaxRows {
			if !t.drawn {
				t.head()
			}
			continue
		}
		row := make([]string, rec.NumCols())
		for j, col := range rec.Columns() {
			row[j] = OneLine(t.opts.Text(col, i))
		}
		if !t.drawn {
			t.sample = append(t.sample, row)
			if len(t.sample) < tableSample {
				continue
			}
			t.head()
			continue
		}
		if err := t.line(row); err != nil {
			return err
		}
	}
	return nil
}

// head fixes the column widths, then draws the column names and the sampled rows.
func (t *tableWriter) head() {
	t.drawn = true
	t.layout = layOut(t.schema, t.sample, t.opts.Width)
	var names, rule []string
	for _, f := range t.schema.Fields() {
		names = append(names, f.Name)
	}
	for _, j := range t.shown {
		rule = append(rule, strings.Repeat("─", t.widths[j]))
	}
	if t.opts.Header {
		t.line(names)
		t.w.WriteString("─" + strings.Join(rule, "─┼─") + "─\n")
	}
	for _, row := range t.sample {
		t.line(row)
	}
	t.sample = nil
}

func (t *tableWriter) line(row []string) error {
	for n, j := range t.shown {
		if n > 0 {
			t.w.WriteString(" │")
		}
		text := Truncate(row[j], t.widths[j])
		pad := strings.Repeat(" ", max(0, t.widths[j]-Width(text)))
		if datatype.IsNumeric(t.schema.Field(j).Type) {
			text = pad + text
		} else if n < len(t.shown)-1 {
			text += pad
		}
		t.w.WriteString(" " + text)
	}
	return t.w.WriteByte('\n')
}

// Truncate shortens s to at most w terminal cells. If it removes anything, the result ends with an ellipsis.
func Truncate(s string, w int) string {
	if Width(s) <= w {
		return s
	}
	var b strings.Builder
	used := 0
	g := uniseg.NewGraphemes(s)
	for g.Next() {
		if used+g.Width() > w-1 {
			break
		}
		b.WriteString(g.Str())
		used += g.Width()
	}
	return b.String() + "…"
}

func (t *tableWriter) Close() error {
	if !t.drawn {
		t.head()
	}
	text := fmt.Sprintf("(%d rows)\n", t.n)
	if t.n == 1 {
		text = "(1 row)\n"
	} else if t.opts.MaxRows > 0 && t.n > t.opts.MaxRows {
		text = TruncationNote(t.n, t.opts.MaxRows)
	}
	_, err := t.w.WriteString(text)
	if hidden := len(t.widths) - len(t.shown); hidden > 0 {
		_, err = fmt.Fprintf(t.w, "%d columns are hidden: \\x shows a line per value\n", hidden)
	}
	return err
}

// TruncationNote returns the line that says that only some of n rows are shown.
func TruncationNote(n, shown int) string {
	return fmt.Sprintf("(%s rows, %d shown; \\g | pages through all, \\rows all shows them from now on)\n", Thousands(int64(n)), shown)
}

// Thousands formats n with commas: 23,061.
func Thousands(n int64) string {
	text := strconv.FormatInt(n, 10)
	for i := len(text) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
