package sheet

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// mostNotes limits the rows that a reader must hold back. A longer list is data.
const mostNotes = 1000

// Finder finds the region in one pass over the rows below the header. It judges a row by the data above it and not by
// the table's types, so that a query by path finds the same rows as a table.
//
// Every row with a value is data, except for totals (totals.go) and the notes at the end (isNote). What these rules
// leave in doubt is reported by Warnings to a reader, and by Err to a writer.
type Finder struct {
	Region
	where   string
	head    *Head // nil if the columns are taken by position
	results bool  // the results of formulas make a row data
	columns []columnSoFar
	rows    int    // of data
	width   int    // the table's columns, or the most values in a row of data
	stray   string // describes data after a border
	end     ending
}

// ending describes the last row of data so far, and what follows it. Its strings are names of cells, or empty.
type ending struct {
	typedTotal string // labels that row as a total, although it has no formula
	loose      string // labels that row, which may be a remark such as "Target 500"
	border     string // the first total or other header
	remark     string // the first note or typed total
	doubtful   string // the first skipped row that may be data
	figure     string // the first of those that has a typed or labelled number
	notes      int
	closed     bool // by a row that is certainly a total
}

// NewFinder returns a Finder for the table whose header ends in the row headRow. where names the sheet in messages.
func NewFinder(h *Head, headRow int, where string) *Finder {
	f := &Finder{Region: Region{Left: len(h.Texts), First: headRow + 1, Last: headRow}, head: h, where: where}
	f.width = len(h.Positions)
	for _, p := range h.Positions {
		if p != Lacking {
			f.Left, f.Right = min(f.Left, p), max(f.Right, p)
		}
	}
	for f.Left > 0 && h.Texts[f.Left-1] != "" {
		f.Left--
	}
	for f.Right+1 < len(h.Texts) && h.Texts[f.Right+1] != "" {
		f.Right++
	}
	return f
}

// NewFinderAt returns a Finder for the columns from left to right, whose header is unknown and counts as data.
func NewFinderAt(left, right int, where string) *Finder {
	return &Finder{Region: Region{Left: left, Right: right, First: 1}, where: where, results: true}
}

// OwnsPartOf reports whether a has one of the table's own columns.
func (f *Finder) OwnsPartOf(a Area) bool {
	return f.Overlaps(a) && (f.head == nil || slices.ContainsFunc(f.head.Positions, a.HasColumn))
}

// Add returns the role of the next row. Empty rows may be left out. It does not retain r.Cells.
func (f *Finder) Add(r Row) Role {
	s := f.shapeOf(r)
	t, isTotal := f.totalIn(r, s)
	role := BlankRow
	switch {
	case isTotal:
		role = TotalRow
		f.addTotal(r, s, t)
	case f.isBlank(s):
	case f.isNote(s):
		role = NoteRow
		f.addNote(r, s)
	default:
		role = DataRow
		f.addData(r, s)
	}
	isObstacle := r.Number > f.Last && (role != BlankRow || s.inTheWay || f.summarizesAll(r))
	if isObstacle && f.Next == 0 {
		f.Next = r.Number
	}
	return role
}

// IsDataOnceCalculated reports whether the blank row or note that was just added would be data if all its formulas had
// results.
func (f *Finder) IsDataOnceCalculated(r Row) bool {
	r.Cells = slices.Clone(r.Cells)
	for i, c := range r.Cells {
		if c.Formula != "" && c.Value.Kind == Empty {
			r.Cells[i].Value.Kind = Number
		}
	}
	s := f.shapeOf(r)
	return !f.end.closed && !f.isBlank(s) && !f.isNote(s)
}

// isBlank reports whether a row has no values, apart from those of formulas that wait for data.
func (f *Finder) isBlank(s shape) bool {
	isComplete := f.head != nil && s.replaced >= max(2, len(f.head.Positions))
	isPrefilled := f.rows > 0 && !f.results && !isComplete
	return s.typed == 0 && (s.results == 0 || isPrefilled)
}

// isNote reports whether a row has no value in the table's columns, or two of three signs: it is apart from the data,
// it is a lone text, and it does not fit its columns. Data often has one of them.
func (f *Finder) isNote(s shape) bool {
	if s.isOurs || f.end.notes >= mostNotes {
		return false
	}
	isLone := s.typed <= 1 && s.numbers == 0 && s.repeated == 0 && f.width > 1
	isBareResult := s.typed == 0 && s.results == 1 && s.inTheWay
	isMisfit := s.hasCaption || s.misfits > 0 && s.numbers == 0 || isBareResult
	return s.own == 0 || s.isApart && (isLone || isMisfit) || isLone && isMisfit
}

// mayBeData reports whether the table could hold a row that is skipped.
func (f *Finder) mayBeData(s shape) bool {
	if f.end.closed || s.own == 0 {
		return false
	}
	if f.head == nil || s.typed == 0 || s.numbers > 0 {
		return true
	}
	i := slices.Index(f.head.Positions, s.first.Column)
	return i < 0 || f.head.Columns[i].Type.ID() == arrow.STRING
}

// skip records a note or total for Skipped.
func (f *Finder) skip(s shape, cell string) {
	if !f.mayBeData(s) {
		return
	}
	f.end.doubtful = cmp.Or(f.end.doubtful, cell)
	if isLabelledResult := s.typed > 0 && s.results > 0; s.numbers > 0 || isLabelledResult {
		f.end.figure = cmp.Or(f.end.figure, cell)
	}
}

func (f *Finder) addNote(r Row, s shape) {
	cell := CellName(s.first.Column, r.Number)
	f.end.notes++
	f.end.remark = cmp.Or(f.end.remark, cell)
	f.skip(s, cell)
	if isHeader := s.typed > 1 && s.numbers == 0; isHeader {
		f.end.border = cmp.Or(f.end.border, cell)
	}
}

func (f *Finder) addTotal(r Row, s shape, t total) {
	if f.rows == 0 && t.inputs.Top > r.Number { // between the header and the rows
		f.First, f.Last = r.Number+1, r.Number
		return
	}
	cell, coversAll := CellName(s.first.Column, r.Number), f.Covers(t.inputs)
	f.end.border = cmp.Or(f.end.border, CellName(t.column, r.Number))
	f.end.closed = f.end.closed || coversAll || t.inputs == Area{} || IsTotalLabel(s.first.Value)
	f.skip(s, cell)
	if t.isTyped {
		f.end.remark = cmp.Or(f.end.remark, cell)
	}
	if coversAll {
		f.end.loose = ""
	}
	if t.inputs.Top < f.Group && t.inputs.Bottom >= f.Last { // so the earlier totals are subtotals
		f.stray = ""
	}
}

func (f *Finder) addData(r Row, s shape) {
	cell := func() string { return CellName(s.first.Column, r.Number) }
	gap := r.Number - f.Last - f.end.notes - 1
	f.Gaps += gap
	isNumeric := func(c columnSoFar) bool { return c.numeric }
	belowUnits := f.rows == 1 && s.numbers > 0 && !slices.ContainsFunc(f.columns, isNumeric)
	if f.rows == 0 || belowUnits {
		f.First, f.Gaps = r.Number, 0
	}
	if f.rows == 0 && s.typed == 0 { // as in a sheet that mirrors another one
		f.results = true
	}
	if f.end.border != "" {
		f.Group = r.Number
		f.stray = fmt.Sprintf("%s looks like data, but is below the total or heading in %s", cell(), f.end.border)
	}
	f.Last, f.Next, f.end = r.Number, 0, ending{}
	if isFirstGap := gap > 0 && gap == f.Gaps && f.rows > 1; isFirstGap && !s.isOurs && isWord(s.first.Value) {
		f.end.loose = cell()
	}
	if r.Origin == OtherProgram && s.isTypedTotal() { // a query can write such a row too, with ROLLUP
		f.end.typedTotal = cell()
	}
	f.rows++
	f.width = max(f.width, s.typed+s.results)
	f.remember(r)
}

// Confirm records that a new row has the key of a row, which is therefore data, whatever it looks like.
func (f *Finder) Confirm(row int) {
	if row == f.Last {
		f.end.typedTotal, f.end.loose = "", ""
	}
}

const unclear = "cannot tell where the rows of %s end: "

// Err returns an error if it is ambiguous where new rows belong. Call it after the last row.
func (f *Finder) Err() error {
	switch {
	case f.stray != "":
		return diag.Errorf(diag.Config, unclear+"%s", f.where, f.stray).
			WithHint("move the rows up to the others if they are data, or else to other columns or another sheet")
	case f.end.loose != "":
		return diag.Errorf(diag.Config, unclear+"%s is below an empty row, and may be data or a remark", f.where, f.end.loose).
			WithHint("delete the empty row if it is data, or else move it to other columns or another sheet")
	}
	return nil
}

// TypedTotal is like Err, for a last row that another program has saved and that looks like a total.
func (f *Finder) TypedTotal() error {
	if f.end.typedTotal == "" {
		return nil
	}
	return diag.Errorf(diag.Config, unclear+"%s looks like a total, but has no formula", f.where, f.end.typedTotal).
		WithHint("use a formula such as SUM, or insert an empty row above it; if it is data, change its label")
}

// Skipped returns a warning if a row that was skipped may be data. Call it after the last row.
func (f *Finder) Skipped() warning.List {
	if f.end.doubtful == "" {
		return nil
	}
	const text = "in %s, the row of %s is skipped as a note or total, but may be data: " +
		"if it is, fill in its values directly below the other rows; if not, move it to other columns"
	w := warning.SkippedLines.Newf(text, f.where, cmp.Or(f.end.figure, f.end.doubtful))
	if f.end.figure == "" { // a footer such as "Source: finance" is too common to fail strict mode or to mark a report
		w.Class = warning.Advice
	}
	return warning.List{w}
}

// Warnings is Err for a reader, which returns the ambiguous rows so that none is lost. It includes Skipped.
func (f *Finder) Warnings() warning.List {
	all := f.Skipped()
	if all == nil && f.end.remark != "" {
		const text = "in %s, the rows from %s on are treated as notes and skipped"
		all.Add(warning.SkippedLines.Newf(text, f.where, f.end.remark).AsNote())
	}
	switch {
	case f.stray != "":
		all.Add(warning.Unsure.Newf("unsure: in %s, %s; it is read as data", f.where, f.stray))
	case f.end.typedTotal != "":
		const text = "in %s, %s looks like a total, but has no formula and is read as data"
		all.Add(warning.TotalRow.Newf(text, f.where, f.end.typedTotal))
	}
	return all
}
