package infer

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

const (
	csvSerDe   = "org.apache.hadoop.hive.serde2.OpenCSVSerde"
	jsonSerDe  = "org.apache.hadoop.hive.serde2.JsonSerDe"
	regexSerDe = "org.apache.hadoop.hive.serde2.RegexSerDe"
)

// separators are tried in this order; an earlier one wins if both divide all records alike.
var separators = []struct {
	sep  rune
	name string
}{{'\x01', "^A"}, {'\t', "tabs"}, {'|', "bars"}, {';', "semicolons"}, {',', "commas"}, {' ', "blanks"}}

// row is a record cut at separators.
type row struct {
	fields []string
	line   int
}

// division is a text cut by one separator.
type division struct {
	sep   rune
	name  string
	rows  []row // without blank ones
	blank bool  // there are lines with only blanks and separators
	width int   // fields of most rows
	above int   // rows above the table: titles and notes
	share int   // percent of the other rows that have them
}

// mostAbove is the largest number of titles above a table.
const mostAbove = 20

// table reads delimited text and CSV.
func table(s Sample) *Guess {
	var best division
	for _, c := range separators {
		if d := divide(s.Text, c.sep); d.width > 1 && d.share > best.share {
			d.sep, d.name = c.sep, c.name
			best = d
		}
	}
	if best.share < 80 || best.sep == ' ' && best.share < 95 || looksLikeLog(best) {
		return nil
	}
	if best.sep == ' ' && bytes.ContainsAny(s.Text, `"[{`) {
		if g := fieldsLog(s); g != nil {
			return g
		}
	}
	return best.guess(s.Text)
}

// divide cuts text as CSV with this separator.
func divide(text []byte, sep rune) division {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma, r.LazyQuotes, r.FieldsPerRecord = sep, true, -1
	d, widths := division{}, map[int]int{}
	ignored := textfile.Ignored{Separator: byte(sep)}
	for l := range bytes.Lines(text) {
		d.blank = d.blank || ignored.IsBlank(l)
	}
	for {
		from := r.InputOffset()
		fields, err := r.Read()
		if errors.Is(err, io.EOF) || len(fields) == 0 {
			break
		}
		if ignored.IsBlank(text[from:r.InputOffset()]) {
			continue
		}
		no, _ := r.FieldPos(0)
		d.rows = append(d.rows, row{fields, no})
		widths[len(fields)]++
	}
	for w, n := range widths {
		if n > widths[d.width] || n == widths[d.width] && w > d.width {
			d.width = w
		}
	}
	for len(d.rows) > d.above && d.above < mostAbove && len(d.rows[d.above].fields) < max(2, d.width-1) {
		d.above++
	}
	if rows := len(d.rows) - d.above; rows > 0 {
		d.share = widths[d.width] * 100 / rows
	}
	return d
}

// entryStart is how lines of a log begin whose time has a comma in it, or is followed by other text than a separator.
var entryStart = lazyregexp.New(`^\[?\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d,\d{3}[\] :]`)

// looksLikeLog reports whether the separator is only the comma in the times of a log.
func looksLikeLog(d division) bool {
	if len(d.rows) == 0 || d.sep != ',' {
		return false
	}
	n := 0
	for _, r := range d.rows {
		if entryStart().MatchString(strings.Join(r.fields, ",")) {
			n++
		}
	}
	return n*2 > len(d.rows)
}

func (d *division) guess(text []byte) *Guess {
	g := &Guess{}
	l := d.layout()
	rows, names := l.data, slices.Clone(l.header)
	width := d.width
	if emptyEnd(rows, width) && len(names) < width { // a separator ends each line
		width--
	}
	for len(names) < width {
		names = append(names, "")
	}
	values := make([][]cell, width)
	for _, r := range rows {
		if len(r.fields) != d.width && len(g.misfits) < maxMisfits {
			g.misfits = append(g.misfits, Misfit{r.line, fmt.Sprintf("%d fields, not %d", len(r.fields), d.width)})
		}
		for i := range min(width, len(r.fields)) {
			values[i] = append(values[i], cell{r.fields[i], r.line})
		}
	}
	g.Records = len(rows)
	quoted, across := quotes(text, d.rows)
	g.What = "text separated by " + d.name
	g.serde(d.sep, quoted || slices.ContainsFunc(values, padded), across, text)
	names = columnNames(names[:width])
	g.delimited = true
	g.typeColumns(names, values)
	if l.header != nil {
		g.What += ", with a header"
		if !l.sure {
			g.Notes = append(g.Notes, "unsure: the first line might be data, not a header")
		}
	}
	if l.units {
		g.Notes = append(g.Notes, fmt.Sprintf("line %d has no values and is left out with the header", d.rows[l.skip-1].line))
	}
	if l.skip > 0 {
		g.setTable("skip.header.line.count", fmt.Sprint(l.skip))
	}
	if d.blank {
		g.setTable("skip.blank.lines", "true")
	}
	return g
}

// padded reports whether a column has numbers, times or booleans with blanks around them. Only the SerDe of CSV reads these.
func padded(cells []cell) bool {
	return slices.ContainsFunc(cells, func(c cell) bool { return strings.TrimSpace(c.text) != c.text }) && hasValues(cells)
}

// serde sets the SerDe and its properties. If the separator is a comma or semicolon, future files can have quotes.
func (g *Guess) serde(sep rune, quoted, across bool, text []byte) {
	if sep != ',' && sep != ';' && !quoted {
		g.set("field.delim", string(sep))
		return
	}
	g.SerDe = csvSerDe
	g.set("separatorChar", string(sep))
	g.set("quoteChar", `"`)
	if !bytes.Contains(text, []byte(`\"`)) {
		g.set("escapeChar", `\u0000`) // a backslash is one
	}
	g.set("typed", "true")
	if across {
		g.set("multiline", "true")
	}
}

// quotes reports whether fields are in quotes, and whether some of them have several lines.
func quotes(text []byte, rows []row) (quoted, across bool) {
	if !bytes.Contains(text, []byte{'"'}) {
		return false, false
	}
	for _, r := range rows {
		for _, f := range r.fields {
			across = across || strings.Contains(f, "\n")
		}
	}
	return regexp.MustCompile(`(?m)(^|[,;|\t\x01 ])"[^"]*"([,;|\t\x01 \r]|$)`).Match(text), across
}

func emptyEnd(rows []row, width int) bool {
	for _, r := range rows {
		if len(r.fields) == width && r.fields[width-1] != "" {
			return false
		}
	}
	return len(rows) > 0
}
