package infer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/proto/warning"
)

// SheetRow is a non-empty row of a worksheet.
type SheetRow struct {
	Number int // from 1
	Cells  []SheetCell
}

// filled returns the columns in which r has a value or an error.
func (r SheetRow) filled() (columns []int) {
	for i, c := range r.Cells {
		if c.filled() {
			columns = append(columns, i)
		}
	}
	return columns
}

func (r SheetRow) texts() []string {
	texts := make([]string, len(r.Cells))
	for i, c := range r.Cells {
		texts[i] = c.Text
	}
	return texts
}

// SheetCell is a cell of a worksheet.
type SheetCell struct {
	Text     string // of its value: numbers as Go writes them, and times in ISO's form
	Numeric  bool   // it is stored as a number, and not as text
	Failed   bool   // it shows an error instead of a value
	Computed bool   // by a formula
}

func (c SheetCell) filled() bool { return c.Failed || strings.TrimSpace(c.Text) != "" }

// Sheet infers the table definition for a worksheet. It examines all rows, but retains only the leading rows and the last two.
type Sheet struct {
	first   []SheetRow
	last    SheetRow      // the newest row, which is not yet counted in columns, as it may have totals
	columns []sheetColumn // by the column of the worksheet
	rows    int           // that are counted in columns
	above   SheetRow      // the last of these
	inner   int           // the number of the first of them that has totals; 0: none
}

// Add processes the next row of the worksheet.
func (s *Sheet) Add(r SheetRow) {
	if !slices.ContainsFunc(r.Cells, SheetCell.filled) {
		return
	}
	switch {
	case s.last.Cells == nil:
	case len(s.first) < layoutRows:
		s.first = append(s.first, s.last)
	default:
		s.countBefore(s.last, r)
	}
	s.last = r
}

// Empty reports whether no row has a value.
func (s *Sheet) Empty() bool { return s.last.Cells == nil }

// SheetPlace is the position of the data in a worksheet.
type SheetPlace struct {
	Column, Row int  // of the first cell, from 0 and from 1
	Totals      bool // the last row holds totals, not data
}

// Guess returns the table definition, without a storage format, and the position of the data in the worksheet. The worksheet must not be empty. Guess is
// called once, after the last Add.
func (s *Sheet) Guess(o Options) (*Guess, SheetPlace) {
	top := append(slices.Clip(s.first), s.last)
	l := sheetLayout(top, o)
	skip := l.Skip()
	g, place := &Guess{}, SheetPlace{Row: top[0].Number}
	if skip > 0 {
		place.Row = top[skip-1].Number + 1
	}
	for i := skip; i < len(s.first); i++ {
		s.countBefore(top[i], top[i+1])
	}
	if place.Totals = skip < len(top) && s.hasTotals(s.last); place.Totals {
		g.Notes = append(g.Notes, warning.SkippedTotal.Newf("row %d has totals and is skipped", s.last.Number))
	} else if skip < len(top) {
		s.count(s.last)
	}
	if s.inner > 0 {
		g.Notes = append(g.Notes, warning.TotalRow.Newf("row %d has totals, but is read as data, since rows follow it: leave it out with WHERE", s.inner))
	}
	// The table has the columns from the first to the last that has a name or a value.
	used := func(i int) bool {
		return i < len(l.Header) && strings.TrimSpace(l.Header[i]) != "" || i < len(s.columns) && s.columns[i].filled ||
			place.Totals && i < len(s.last.Cells) && s.last.Cells[i].filled()
	}
	end := max(len(l.Header), len(s.columns), len(s.last.Cells))
	for end > 1 && !used(end-1) {
		end--
	}
	for place.Column < end-1 && !used(place.Column) {
		place.Column++
	}
	header := make([]string, end)
	copy(header, l.Header)
	s.columns = append(s.columns, make([]sheetColumn, max(0, end-len(s.columns)))...)
	point := s.decimalMark(g, o)
	header = header[place.Column:]
	names := csvform.Names(header)
	for i, name := range names {
		c := s.columns[place.Column+i].column(name, point)
		if heading := strings.TrimSpace(header[i]); needsMapping(heading, name, names) {
			c.Header = heading
		}
		g.Columns = append(g.Columns, c)
	}
	if g.Records = s.rows; l.Header != nil {
		g.What = ", with a header"
	}
	switch {
	case l.Sure || o.Header != nil:
	case l.Header != nil:
		g.Notes = append(g.Notes, warning.Unsure.New("unsure: the first row might be data, not a header: read_xlsx(…, header => false) reads it"))
	default:
		g.Notes = append(g.Notes, warning.Unsure.New("unsure: the first row might be a header: read_xlsx(…, header => true) reads it as one"))
	}
	if l.Units {
		g.Notes = append(g.Notes, warning.SkippedLines.Newf("row %d has no values and is left out with the header", place.Row-1))
	}
	if l.Titles > 0 {
		g.Notes = append(g.Notes, warning.SkippedLines.Newf("the rows above row %d are treated as titles and skipped", top[l.Titles].Number))
	}
	return g, place
}

// needsMapping reports whether a query could not tell from name alone that heading means this column among names.
func needsMapping(heading, name string, names []string) bool {
	hasTwin := slices.Contains(names, name+"_2")
	return heading != "" && !slices.Contains(names, strings.ToLower(heading)) && (csvform.Key(heading) != name || hasTwin)
}

// countBefore is like count, but first checks whether r is a row of totals. It checks only where the table may end: before an empty row, or if the
// following row, next, has fewer values.
func (s *Sheet) countBefore(r, next SheetRow) {
	if s.inner == 0 && (next.Number > r.Number+1 || len(next.filled()) < len(r.filled())) && s.hasTotals(r) {
		s.inner = r.Number
	}
	s.count(r)
}

// count adds the values of the data row r to the statistics of the columns.
func (s *Sheet) count(r SheetRow) {
	s.rows, s.above = s.rows+1, r
	for i, c := range r.Cells {
		if !c.filled() {
			continue
		}
		for len(s.columns) <= i {
			s.columns = append(s.columns, sheetColumn{})
		}
		s.columns[i].add(c, r.Number)
	}
}

// hasTotals reports whether r is a row of totals for the rows counted so far. Such a row is labelled as a total, and contains either the sum of a column
// or a formula below a plain value.
func (s *Sheet) hasTotals(r SheetRow) bool {
	return s.rows > 1 && (s.hasSums(r, 0) || s.hasSums(r, 1))
}

// hasSums is hasTotals if text cells have the decimal mark decimalMarks[mark].
func (s *Sheet) hasSums(r SheetRow, mark int) bool {
	sums, last := make([]string, len(s.columns)), r.texts()
	for i, c := range s.columns {
		sums[i] = strconv.FormatFloat(c.sums[mark], 'f', -1, 64)
		if i < min(len(last), len(s.above.Cells)) && r.Cells[i].Computed && !s.above.Cells[i].Computed {
			last[i] = sums[i] // the file need not have its result
		}
	}
	return csvform.EndsWithTotals([]csvform.Row{{Fields: sums}, {}, {Fields: last}})
}

// cellKinds is a set of the value types that worksheet cells can have.
type cellKinds uint8

const (
	wholeCells cellKinds = 1 << iota // that a double holds too
	longCells                        // that only a bigint holds
	hugeCells                        // that only a decimal holds
	realCells
	dateCells
	timeCells
	boolCells
	textCells
)

// kindOfCell returns the kind of a value. A string is a number only if it is that number's canonical form, so that codes and versions do not lose zeros.
func kindOfCell(text string) (kind cellKinds, number float64) {
	if strings.EqualFold(text, "true") || strings.EqualFold(text, "false") {
		return boolCells, 0
	}
	digits := strings.TrimPrefix(text, "-")
	if digits == "" || digits[0] < '0' || digits[0] > '9' {
		return textCells, 0
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		_, beyond := strconv.ParseInt(text, 10, 64)
		switch whole := strings.Trim(digits, "0123456789") == "" && (digits[0] != '0' || len(digits) == 1); {
		case whole && strconv.FormatFloat(number, 'f', -1, 64) == text && beyond == nil:
			return wholeCells, number
		case whole && beyond == nil:
			return longCells, number
		case whole && len(digits) <= 38:
			return hugeCells, number
		case strconv.FormatFloat(number, 'f', -1, 64) == text || strconv.FormatFloat(number, 'g', -1, 64) == text:
			return realCells, number
		}
		return textCells, 0
	}
	for _, layout := range []string{time.DateOnly, time.DateTime, "2006-01-02T15:04:05", time.RFC3339} {
		if t, err := time.Parse(layout, text); err != nil || t.Year() < 1 || t.Nanosecond()%1000 != 0 {
			continue
		}
		if layout == time.DateOnly {
			return dateCells, 0
		}
		return timeCells, 0
	}
	return textCells, 0
}

// sheetColumn describes the values in a column of a worksheet.
type sheetColumn struct {
	filled        bool
	counts        bool // it has a value other than 0 and 1
	kinds         cellKinds
	values, texts int
	odd           Misfit // the first string
	some          []cell // the first strings
	sums          [len(decimalMarks)]float64
	sheetTexts
}

func (c *sheetColumn) add(v SheetCell, row int) {
	c.filled = true
	text := strings.TrimSpace(v.Text)
	if textvalue.IsMissing([]byte(text)) {
		return
	}
	kind, number := kindOfCell(text)
	isWritten := !v.Numeric && kind&(textCells|realCells) != 0
	c.keep(cell{text, row}, isWritten, c.kinds&kind == 0)
	for i := range c.sums {
		if isWritten {
			number = c.number(text, decimalMarks[i])
		}
		c.sums[i] += number
	}
	c.kinds, c.values = c.kinds|kind, c.values+1
	c.counts = c.counts || text != "0" && text != "1"
	if kind == textCells {
		if len(c.some) < notedValues {
			c.some = append(c.some, cell{text, row})
		}
		if c.texts++; c.texts == 1 || row < c.odd.Line {
			c.odd = Misfit{row, text}
		}
	}
}

// storedColumn returns a column whose type holds all the values as the workbook stores them.
func (c *sheetColumn) storedColumn(name string) Column {
	out := Column{Name: name, Type: "string", Sure: 100}
	switch only := func(kinds cellKinds) bool { return c.kinds&^kinds == 0 }; {
	case c.kinds == 0:
		out.Sure, out.Note = 0, "unsure: it has no value"
	case !c.counts:
		out.Type, out.Note = "int", "unsure: might be a boolean"
	case only(boolCells):
		out.Type = "boolean"
	case only(wholeCells | longCells):
		out.Type = "bigint"
	case only(wholeCells | longCells | hugeCells):
		out.Type = "decimal(38,0)"
	case only(wholeCells | realCells):
		out.Type = "double"
	case only(dateCells):
		out.Type = "date"
	case only(dateCells | timeCells):
		out.Type = "timestamp"
	case c.texts == 0:
		out.Note, out.Tell = "is a string, since no other type can hold all of its values", true
	case 2*c.texts <= c.values:
		out.Note, out.Tell = fmt.Sprintf("is a string, since row %d has %q", c.odd.Line, shorten(c.odd.Text)), true
		if only(wholeCells|realCells|textCells) && areQuantities([]part{{cells: c.some}}, c.values) {
			out.Mostly = []Prop{{Value: "double"}}
		}
	}
	return out
}

// sheetLayout finds titles, header and units in the first rows of a worksheet.
func sheetLayout(top []SheetRow, o Options) csvform.Layout {
	if o.Header != nil && !*o.Header {
		return csvform.Layout{}
	}
	var l csvform.Layout
	if o.Skip == nil {
		l = csvform.FindSheetLayout(packed(top))
	} else {
		l = csvform.LayoutAt(packed(top), 0, true)
	}
	if l.Header != nil || o.Header != nil {
		l.Header = top[l.Titles].texts()
	}
	return l
}

// packed converts worksheet rows to the rows that a delimited text file would have, without the worksheet's margins. It omits the columns that are
// filled only in rows with a single value, such as titles.
func packed(top []SheetRow) []csvform.Row {
	var columns []int
	for _, r := range top {
		if filled := r.filled(); len(filled) > 1 {
			columns = append(columns, filled...)
		}
	}
	slices.Sort(columns)
	columns = slices.Compact(columns)
	rows := make([]csvform.Row, len(top))
	for i, r := range top {
		rows[i].Fields = make([]string, max(1, len(columns)))
		for _, column := range r.filled() {
			rows[i].Fields[max(0, slices.Index(columns, column))] = r.Cells[column].Text
		}
	}
	return rows
}
