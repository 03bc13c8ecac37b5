package shell

import (
	"bufio"
	"fmt"
	"html"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/timezone"
)

// writer writes the rows of one result.
type writer interface {
	rows(rec arrow.Record) error
	end() error
}

// formats are the output formats by name.
var formats = map[string]func(*bufio.Writer, *arrow.Schema, Options, cells) writer{
	"table":    newTable,
	"vertical": newVertical,
	"csv":      separated(','),
	"tsv":      separated('\t'),
	"csv2":     separated(','),
	"tsv2":     separated('\t'),
	"json":     newJSON,
	"jsonl":    newJSONLines,
	"markdown": newMarkdown,
	"html":     newHTML,
	"null":     func(*bufio.Writer, *arrow.Schema, Options, cells) writer { return nullWriter{} },
}

// Write writes rows in a format of the shell for people and their programs, with a header if the format has one. null is the text of NULL, and points
// in time are written as local times of zone. Text stays text in spreadsheet programs.
func Write(w io.Writer, format string, schema *arrow.Schema, zone *time.Location, null string, rows iter.Seq2[arrow.Record, error]) error {
	begin, ok := formats[format]
	if !ok {
		return unknownFormat(format)
	}
	out := bufio.NewWriterSize(w, 64<<10)
	to := begin(out, schema, Options{Header: true, Guard: true}, cells{null: null, zone: zone})
	for rec, err := range rows {
		if err == nil {
			err = to.rows(rec)
		}
		if err != nil {
			return err
		}
	}
	if err := to.end(); err != nil {
		return err
	}
	return out.Flush()
}

func unknownFormat(name string) error {
	names := slices.Sorted(maps.Keys(formats))
	hint := diag.DidYouMean(name, names)
	if hint == "" {
		hint = "known are " + strings.Join(names, " ")
	}
	return fmt.Errorf("no format %q: %s", name, hint)
}

// isNull reports whether value i of a is NULL. All values of an array of the type void are, although Arrow has no bitmap for them.
func isNull(a arrow.Array, i int) bool { return a.DataType().ID() == arrow.NULL || a.IsNull(i) }

// cells writes values as text.
type cells struct {
	null string         // what stands for NULL
	zone *time.Location // whose clock shows points in time
}

func (c cells) text(a arrow.Array, i int) string {
	if isNull(a, i) {
		return c.null
	}
	return string(datatype.AppendTextIn(nil, a, i, c.zone))
}

// zoneOf returns the time zone in which a result's timestamps are shown: the session's. A client must request it from its server, so zoneOf does
// that only if the result has such timestamps.
func zoneOf(c client.Client, schema *arrow.Schema) *time.Location {
	for _, f := range schema.Fields() {
		if datatype.IsZoned(f.Type) {
			if zone, err := timezone.Load(c.State().Zone); err == nil {
				return zone
			}
		}
	}
	return time.UTC
}

// planWriter writes the result of EXPLAIN as plain text if it is a plan in JSON, or if it goes to a terminal.
type planWriter struct {
	w      *bufio.Writer
	cells  cells
	plain  bool
	format func() writer
	other  writer // the format's, if the text is not written as it is
	price  price
	cost   func(price) string // nil: nobody is there to read it
}

func (p *planWriter) rows(rec arrow.Record) error {
	if p.other == nil && !p.plain {
		if p.plain = p.cells.text(rec.Column(0), 0) == "{"; !p.plain {
			p.other = p.format()
		}
	}
	if p.other != nil {
		return p.other.rows(rec)
	}
	for i := range int(rec.NumRows()) {
		text := p.cells.text(rec.Column(0), i)
		p.price.add(text)
		if _, err := p.w.WriteString(text + "\n"); err != nil {
			return err
		}
	}
	return nil
}

func (p *planWriter) end() error {
	if p.other != nil {
		return p.other.end()
	}
	if p.price.scans > 0 && p.cost != nil {
		_, err := p.w.WriteString("in all " + p.cost(p.price) + "\n")
		return err
	}
	return nil
}

type nullWriter struct{}

func (nullWriter) rows(arrow.Record) error { return nil }
func (nullWriter) end() error              { return nil }

// verticalWriter writes a line per value.
type verticalWriter struct {
	w      *bufio.Writer
	schema *arrow.Schema
	cells  cells
	n      int
	most   int // rows that are shown; 0: all
	width  int
}

func newVertical(w *bufio.Writer, schema *arrow.Schema, o Options, c cells) writer {
	v := &verticalWriter{w: w, schema: schema, cells: c, most: o.most}
	for _, f := range schema.Fields() {
		v.width = max(v.width, width(f.Name))
	}
	return v
}

func (v *verticalWriter) rows(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		if v.n++; v.most > 0 && v.n > v.most {
			continue
		}
		fmt.Fprintf(v.w, "-[ row %d ]%s\n", v.n, strings.Repeat("-", max(0, v.width-4)))
		for j, col := range rec.Columns() {
			name := v.schema.Field(j).Name
			if _, err := fmt.Fprintf(v.w, "%s%s | %s\n", name, strings.Repeat(" ", v.width-width(name)), v.cells.text(col, i)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *verticalWriter) end() error {
	if v.most > 0 && v.n > v.most {
		_, err := v.w.WriteString(shortened(v.n, v.most))
		return err
	}
	return nil
}

// shortened returns the line that says that only some of n rows are shown.
func shortened(n, shown int) string {
	return fmt.Sprintf("(%s rows, %d shown; \\g | pages through all, \\rows all shows them from now on)\n", grouped(int64(n)), shown)
}

// grouped writes n with commas: 23,061.
func grouped(n int64) string {
	text := strconv.FormatInt(n, 10)
	for i := len(text) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

type markdownWriter struct {
	w     *bufio.Writer
	cells cells
}

func newMarkdown(w *bufio.Writer, schema *arrow.Schema, _ Options, c cells) writer {
	var names, rule []string
	for _, f := range schema.Fields() {
		names = append(names, markdownText(f.Name))
		mark := "---"
		if datatype.IsNumeric(f.Type) {
			mark = "---:"
		}
		rule = append(rule, mark)
	}
	w.WriteString("| " + strings.Join(names, " | ") + " |\n|" + strings.Join(rule, "|") + "|\n")
	return &markdownWriter{w, c}
}

// markdownText writes text so that it stands for itself in a cell. A line end in it is one there.
func markdownText(s string) string {
	var b strings.Builder
	letter := func(i int) bool {
		return i >= 0 && i < len(s) && (s[i]|0x20 >= 'a' && s[i]|0x20 <= 'z' || s[i] >= '0' && s[i] <= '9' || s[i] >= utf8.RuneSelf)
	}
	s = strings.ReplaceAll(s, "\r\n", "\n")
	for i, c := range s {
		switch {
		case c == '\n' || c == '\r':
			b.WriteString("<br>")
		case c == '&' || c == '<' || c == '>':
			b.WriteString(html.EscapeString(string(c)))
		case strings.ContainsRune("|\\`*[]~$", c), c == '_' && !(letter(i-1) && letter(i+1)): // a_b is as it is
			b.WriteString(`\` + string(c))
		default:
			b.WriteRune(c)
		}
	}
	return b.String()
}

func (m *markdownWriter) rows(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		for _, col := range rec.Columns() {
			m.w.WriteString("| " + markdownText(m.cells.text(col, i)) + " ")
		}
		if _, err := m.w.WriteString("|\n"); err != nil {
			return err
		}
	}
	return nil
}

func (m *markdownWriter) end() error { return nil }

type htmlWriter struct {
	w     *bufio.Writer
	cells cells
}

func newHTML(w *bufio.Writer, schema *arrow.Schema, _ Options, c cells) writer {
	w.WriteString("<table>\n<tr>")
	for _, f := range schema.Fields() {
		w.WriteString("<th>" + html.EscapeString(f.Name) + "</th>")
	}
	w.WriteString("</tr>\n")
	return &htmlWriter{w, c}
}

func (h *htmlWriter) rows(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		h.w.WriteString("<tr>")
		for _, col := range rec.Columns() {
			h.w.WriteString("<td>" + html.EscapeString(h.cells.text(col, i)) + "</td>")
		}
		if _, err := h.w.WriteString("</tr>\n"); err != nil {
			return err
		}
	}
	return nil
}

func (h *htmlWriter) end() error {
	_, err := h.w.WriteString("</table>\n")
	return err
}
