package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// guess returns the table definition for the collected columns and values. usual is the file on which the definition is based.
func (t *delimitedTable) guess(usual delimitedFile) *Guess {
	g, d := &t.Guess, &t.detector
	if len(d.Columns) == 0 { // all rows are left out
		t.extend(0, usual.rows)
	}
	if len(d.Columns) == 0 {
		return nil
	}
	g.delimited, g.What = true, "text separated by "+separatorName(d.Dialect.Sep)
	if len(d.Columns) == 1 {
		g.What = "text of one column"
	}
	if usual.layout.Header != nil {
		g.What += ", with a header"
	}
	g.spaced = d.Dialect.Sep == ' ' && len(d.Columns) > 1 && usual.layout.Header == nil
	keys, alike := map[string]int{}, map[string]int{}
	var numbered []string
	for _, header := range d.Columns {
		keys[csvform.Key(header)]++
		alike[csvform.Name(header)]++
	}
	names, columns := csvform.Names(d.Columns), make([]Column, len(d.Columns))
	slots.Parallel(len(names), func(i int) { columns[i] = typedParts(names[i], slices.Clone(t.parts[d.Columns[i]])) })
	for i, name := range names {
		header, c := d.Columns[i], columns[i]
		if key := csvform.Key(header); d.Header && header != name && (key != name || keys[key] > 1) {
			c.Header = header
		}
		if alike[csvform.Name(header)] > 1 {
			numbered = append(numbered, fmt.Sprintf("%s is %q", name, header))
		}
		c.Partial = len(t.parts[header]) < t.filled
		g.Columns = append(g.Columns, c)
	}
	t.setProperties()
	t.addNotes(usual)
	if len(numbered) > 0 {
		t.Notes = append(t.Notes, warning.Inferred.New("of similar names in the header, "+someOfList(numbered)))
	}
	t.Notes = append(t.Notes, g.PartialNotes()...)
	return g
}

// PartialNotes returns the doubt about the columns that some files lack, if there are any.
func (g *Guess) PartialNotes() warning.List {
	var names []string
	for _, c := range g.Columns {
		if c.Partial {
			names = append(names, c.Name)
		}
	}
	if names == nil {
		return nil
	}
	const text = "not all files have these columns, which are NULL in the others: "
	return warning.List{warning.Unsure.New(text + someOfList(names))}
}

// threePlaces matches the numbers whose mark may also separate thousands.
var threePlaces = lazyregexp.New(`\d[.,]\d{3}\b`)

// columnsWith returns the names of the columns that have a value that fits, with commas between them.
func (t *delimitedTable) columnsWith(fits func(string) bool) string {
	var names []string
	for i, header := range t.detector.Columns {
		if slices.ContainsFunc(cellsOfParts(t.parts[header]), func(c cell) bool { return fits(c.text) }) {
			names = append(names, t.Columns[i].Name)
		}
	}
	return strings.Join(names, ",")
}

// Concerns reports whether a note of a Guess is about one of the columns, or about none in particular.
func Concerns(note warning.Warning, columns []string) bool {
	isAmong := func(name string) bool { return slices.Contains(columns, name) }
	return note.Column == "" || slices.ContainsFunc(strings.Split(note.Column, ","), isAmong)
}

// someOfList joins the first few items with commas, for use in a note.
func someOfList(items []string) string {
	const shown = 6
	if len(items) > shown {
		items = append(items[:shown:shown], "…")
	}
	return strings.Join(items, ", ")
}

func separatorName(sep byte) string {
	if name, ok := map[byte]string{'\t': "tabs", '|': "bars", ';': "semicolons", ',': "commas", ' ': "blanks"}[sep]; ok {
		return name
	}
	if sep < ' ' {
		return "^" + string(rune('@'+sep))
	}
	return fmt.Sprintf("%q", sep)
}

// setProperties sets the SerDe and the properties. Text without quotes is read as Hive reads it.
func (t *delimitedTable) setProperties() {
	d, o := t.detector, t.options
	if d.Dialect.Quote == 0 && !d.Dialect.Padded || o.Escaped {
		t.set(property.FieldDelimiter.Key, string(rune(d.Dialect.Sep)))
	} else {
		t.SerDe = csvSerDe
		t.set("separatorChar", string(rune(d.Dialect.Sep)))
		if d.Dialect.Quote != '"' {
			t.set("quoteChar", propertyByte(d.Dialect.Quote))
		}
		if d.Dialect.Escape != 0 {
			t.set("escapeChar", propertyByte(d.Dialect.Escape))
		}
		t.set(property.Typed.Key, "true")
		if t.multiline {
			t.set(property.Multiline.Key, "true")
		}
		if d.Dialect.Padded {
			t.set(property.Padded.Key, "true")
		}
	}
	if o.Null != nil {
		t.set(property.NullFormat.Key, *o.Null)
	} else if t.SerDe == csvSerDe && d.Dialect.Sep == '\t' && t.nulls {
		t.set(property.NullFormat.Key, `\N`)
	}
	if d.Point != 0 {
		t.set(property.DecimalSeparator.Key, string(rune(d.Point)))
	}
	if d.Skip > 0 {
		t.setTable(property.Header.Key, fmt.Sprint(d.Skip))
	}
	if usual := t.usualFields(); usual > 0 {
		t.setTable(property.UsualFields.Key, fmt.Sprint(usual))
	}
	if t.totals {
		t.setTable(property.Footer.Key, "1")
	}
	if d.Comment != "" {
		t.setTable(property.CommentPrefix.Key, d.Comment)
	}
	if o.Escaped {
		t.setTable(property.Escape.Key, `\`)
	}
	if d.Delimiter {
		t.detect = append(t.detect, property.DetectDelimiter)
	}
	if d.Header {
		t.detect = append(t.detect, property.DetectHeader)
	} else if !o.Escaped {
		t.setTable(property.SkipBlank.Key, "true")
	}
}

// propertyByte returns c as the value of a property.
func propertyByte(c byte) string {
	if c == 0 {
		return `\u0000`
	}
	return string(rune(c))
}

// addNotes adds notes on which lines are skipped, and on which interpretation was chosen in ambiguous cases.
func (t *delimitedTable) addNotes(usual delimitedFile) {
	note := func(when bool, code warning.Code, format string, args ...any) {
		if when {
			t.Notes = append(t.Notes, code.Newf(format, args...))
		}
	}
	l, rows := usual.layout, usual.rows
	line := func(row int) int { return rows[min(row, len(rows)-1)].Line }
	if len(rows) == 0 {
		return
	}
	note(!l.Sure && l.Header != nil, warning.Unsure,
		"unsure: line %d might be data, not a header: header => false in read_csv reads it as a row", line(l.Titles))
	note(!l.Sure && l.Header == nil, warning.Unsure,
		"unsure: line %d might be a header: header => true in read_csv reads it as one", line(l.Titles))
	titles := warning.Inferred
	if slices.ContainsFunc(rows[:min(l.Titles, len(rows))], csvform.Row.MayBeData) {
		titles = warning.SkippedLines
	}
	note(l.Titles > 0 && t.options.Skip == nil, titles,
		"the lines above line %d are skipped as titles or comments: skip => 0 in read_csv keeps them", line(l.Titles))
	note(l.Units, warning.SkippedLines,
		"line %d looks like units and is left out with the header: skip => %d in read_csv keeps it", line(l.Titles+1), line(l.Titles)-1)
	note(l.Header != nil && len(l.Header) > len(rows[l.Titles%len(rows)].Fields), warning.Inferred,
		"the rows have one more field than the header, so the first field is treated as a row name")
	note(t.longer && t.usualFields() == 0, warning.Unsure, // otherwise the scan counts those rows
		"unsure: some rows have more fields than others or than the header; these get columns of their own, but the values may be shifted")
	if t.doubt != "" {
		t.Notes = append(t.Notes, warning.Unsure.New(t.doubt).OfColumn(t.columnsWith(threePlaces().MatchString)))
	}
	if last := len(l.Header) - 1; last > 0 && l.Header[last] == "" && csvform.EndsEmpty(rows[min(l.Skip(), len(rows)):], last+1) {
		note(true, warning.Inferred,
			"the header and the first rows end with a separator, which adds the column %s", csvform.Unnamed(last))
	}
	note(t.repeated > 0, warning.HeaderAsData,
		"unsure: %d rows repeat the header", t.repeated)
	note(t.detector.Comment != t.options.Comment, warning.Inferred,
		"lines that begin with # are skipped")
	note(t.totals, warning.SkippedTotal,
		"the last line has totals and is skipped")
}
