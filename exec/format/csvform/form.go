package csvform

import (
	"bytes"
	"slices"
	"strings"
)

// Form describes the format of one delimited file: its dialect, layout, column names and decimal mark.
type Form struct {
	Dialect
	Layout
	// Names has the name of each field, as Match returns it. It is nil without a header: then the fields are the columns of the table in their order.
	Names     []string
	Width     int  // fields of most rows, or of the header
	Empty     bool // no row follows the header
	Trailing  bool // a separator follows the last field of the rows
	Multiline bool // fields contain line breaks
	Point     byte // the decimal mark, as in textvalue.Parser
}

// Detector detects the Form of each file of one table. It first tries the table's declared format, which is cheap to check, and uses it for any file
// that matches.
type Detector struct {
	Dialect   Dialect
	Skip      int // rows above the data
	Point     byte
	Comment   string
	Columns   []string // as headers name them
	Delimiter bool     // the dialect and the decimal mark of a file can differ from those of the table
	Header    bool     // the rows above the data and the order of the fields can

	index index       // of Columns
	last  headerMatch // the last call of Match, since most files of a table have the same header
}

// fittedRows is the number of data rows that are checked to decide whether a file matches the table's declared format.
const fittedRows = 6

// Form detects the format of a file from its name and its first bytes, head. whole reports whether head is the entire file.
func (d *Detector) Form(file string, head []byte, whole bool) Form {
	t := Text{Bytes: head, Whole: whole, Comment: d.Comment}
	f := Form{Dialect: d.Dialect, Point: d.Point}
	rows := f.Rows(t, d.Skip+fittedRows)
	if len(rows) == 0 {
		return f
	}
	if l, ok := d.fits(rows, head); ok {
		return d.complete(f, l, rows)
	}
	hints := HintsOf(file)
	if hints.Tabular = hints.Tabular || d.Skip > 0; d.Delimiter {
		hints.Likely = d.Dialect.Sep
		if found := Sniff(t, hints); found.Dialect != d.Dialect && d.prefers(found, t) {
			f.Dialect = found.Dialect
		}
	}
	rows = f.Rows(t, sniffedRows)
	if len(rows) == 0 {
		return f
	}
	l := d.layout(rows, hints.Tabular)
	if f.Sep != d.Dialect.Sep {
		f.Point = DecimalMark(rows[min(l.Skip(), len(rows)):], f.Sep)
	}
	return d.complete(f, l, rows)
}

// prefers reports whether the detected dialect parses t better than the table's dialect does.
func (d *Detector) prefers(found Found, t Text) bool {
	if len(d.Columns) == 1 { // its values may have any character
		return found.Width > 1 && d.named(found.rows[0]) > 0
	}
	usual := try(t, d.Dialect)
	quoted, flaws := found.quotes()
	usualQuoted, usualFlaws := usual.quotes()
	if found.Sep != d.Dialect.Sep {
		return found.Width > 1
	}
	return try(t, found.Dialect).score > usual.score || flaws < usualFlaws && d.Dialect.Escape == 0 && found.Quote != 0 || usualQuoted == 0 && quoted > 0 && flaws == 0 ||
		found.Padded && !usual.Padded
}

// fits reports whether rows match the table's dialect and have nothing unusual above the data. If so, it also returns their layout.
func (d *Detector) fits(rows []Row, head []byte) (Layout, bool) {
	data := rows[min(d.Skip, len(rows)):]
	if d.Header && d.Skip > 1 || len(data) == 0 {
		return Layout{}, false
	}
	width := len(data[0].Fields)
	if slices.ContainsFunc(data, func(r Row) bool { return len(r.Fields) != width || r.Flaws > 0 }) || width == 1 && len(d.Columns) > 1 ||
		d.Delimiter && d.hasOtherQuotes(rows, head) {
		return Layout{}, false
	}
	fields := width
	if width > 1 && EndsEmpty(data, width) && (width == len(d.Columns)+1 || d.Skip == 1 && width == len(rows[0].Fields)+1) {
		fields--
	}
	switch {
	case !d.Header:
		return Layout{Titles: d.Skip, Sure: true}, fields == len(d.Columns) || !d.Delimiter
	case d.Skip == 1:
		units := len(data) > 1 && !slices.ContainsFunc(data[0].Fields, isValue) && slices.ContainsFunc(data[1].Fields, isValue)
		return Layout{Header: rows[0].Fields, Sure: true}, len(rows[0].Fields) == fields && d.named(rows[0]) == fields && !units
	}
	alike := len(data) > 1 && slices.ContainsFunc(data[0].Fields, isValue) &&
		slices.EqualFunc(data[0].Fields, data[1].Fields, func(a, b string) bool { return kindOf(a) != word || !isValue(b) })
	return Layout{Sure: true}, fields == len(d.Columns) && alike && d.named(rows[0]) == 0
}

// hasOtherQuotes reports whether the text seems to have quotes or escapes that the dialect of the table does not know.
func (d *Detector) hasOtherQuotes(rows []Row, head []byte) bool {
	if d.Dialect.Quote != 0 && d.Dialect.Escape == 0 && bytes.Contains(head, []byte{'\\', d.Dialect.Quote}) {
		return true
	}
	if d.Dialect.Quote == 0 && bytes.IndexByte(head, '"') >= 0 {
		return true
	}
	return slices.ContainsFunc(rows, func(r Row) bool {
		return slices.ContainsFunc(r.Fields, func(f string) bool {
			f = strings.TrimLeft(f, " ")
			return r.Quoted == 0 && len(f) > 1 && (f[0] == '"' || f[0] == '\'') && f[len(f)-1] == f[0]
		})
	})
}

// named returns the number of fields of r that name a column of the table.
func (d *Detector) named(r Row) int {
	_, n := d.Match(r.Fields)
	return n
}

// layout returns the layout of rows. A row that names columns of the table is taken as the header, regardless of the rows below it.
func (d *Detector) layout(rows []Row, tabular bool) Layout {
	if !d.Header {
		return Layout{Titles: d.Skip, Sure: true}
	}
	matches := func(r Row) int {
		r.Fields = slices.DeleteFunc(slices.Clone(r.Fields), func(f string) bool { return Name(f) == "" })
		return d.named(r)
	}
	headerAt := func(i int) Layout {
		return Layout{Titles: i, Header: rows[i].Fields, Sure: true, Units: i+1 < len(rows) && isUnits(rows[i+1], rows[i+2:])}
	}
	width := UsualWidth(rows)
	if i := firstAfterComments(rows, width); width == len(d.Columns) && len(rows[i].Fields) == width && matches(rows[i]) == width {
		for i+1 < min(d.Skip, len(rows)) && slices.Equal(rows[i+1].Fields, rows[i].Fields) { // INSERT repeats the header for each line that the table skips
			i++
		}
		return headerAt(i)
	}
	l := FindLayout(rows, tabular)
	if n := matches(Row{Fields: l.Header}); n > 0 {
		l.Sure = l.Sure || n*2 > len(l.Header)
		return l
	}
	for i, r := range rows[:min(len(rows), l.Titles+2)] {
		if n := matches(r); n*2 > r.filled() && n*2 > min(width, len(d.Columns)) {
			return headerAt(i)
		}
	}
	if l.Header != nil && !l.Sure && len(l.Header) == len(d.Columns) {
		return Layout{Titles: l.Titles} // words as the table has them
	}
	return l
}

// complete returns f with the layout l and the properties derived from rows.
func (d *Detector) complete(f Form, l Layout, rows []Row) Form {
	data := rows[min(l.Skip(), len(rows)):]
	f.Layout, f.Width, f.Empty = l, UsualWidth(data), len(data) == 0
	f.Multiline = slices.ContainsFunc(rows, func(r Row) bool { return r.Long })
	columns := len(d.Columns)
	if l.Header != nil {
		f.Names, _ = d.Match(l.Header)
		for d.has(Unnamed(len(f.Names))) && !slices.Contains(f.Names, Unnamed(len(f.Names))) {
			f.Names = append(f.Names, Unnamed(len(f.Names)))
		}
		columns = len(f.Names)
	}
	f.Trailing = f.Width == columns+1 && EndsEmpty(data, f.Width)
	if l.Header != nil || f.Trailing {
		f.Width = columns
	}
	return f
}

// EndsEmpty reports whether the last field is empty in every row that has exactly the given number of fields.
func EndsEmpty(rows []Row, width int) bool {
	return len(rows) > 0 && !slices.ContainsFunc(rows, func(r Row) bool { return len(r.Fields) == width && strings.TrimSpace(r.Fields[width-1]) != "" })
}
