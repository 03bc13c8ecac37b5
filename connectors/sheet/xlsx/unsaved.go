package xlsx

import (
	"slices"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file reports formulas whose results are not in the file: winnow and most libraries do not calculate them.

// CalculateHint tells users how to get the results of formulas into a file.
const CalculateHint = "open the workbook in a spreadsheet program, and save it"

// unsavedCells counts the cells of a column that lack their results.
type unsavedCells struct {
	count int64
	first string
}

func (c cell) hasValue() bool  { return c.failure != "" || c.value.Kind != sheet.Empty }
func (c cell) isUnsaved() bool { return c.computed && !c.hasValue() }

// countUnsaved counts the missing results in a row that is data, or would be with them.
func (r *reader) countUnsaved(l line) {
	r.scan.arrays = slices.DeleteFunc(r.scan.arrays, func(a sheet.Area) bool { return a.Bottom < l.row })
	for i, column := range r.head.Positions {
		c := l.cell(column)
		// Only the first cell of an array has its formula.
		inArray := func(a sheet.Area) bool { return a.HasRow(l.row) && a.HasColumn(column) }
		if c.hasValue() || (!c.computed && !slices.ContainsFunc(r.scan.arrays, inArray)) {
			continue
		}
		if r.unsaved[i].count == 0 {
			r.unsaved[i].first = r.sheet + "!" + sheet.CellName(column, l.row)
		}
		r.unsaved[i].count++
	}
}

// skipUnsaved reports a row that is skipped only for lack of results. If its first column is typed and empty, its
// formulas are waiting for data, and matter only to their columns. Otherwise every query lacks a row.
func (r *reader) skipUnsaved(l line) {
	r.countUnsaved(l)
	lacksRow := l.role == sheet.NoteRow || l.cell(r.region.Left).isUnsaved()
	if lacksRow && !r.lacksRows {
		const text = "in sheet %q of %s, rows such as row %d are skipped, because the results of their formulas " +
			"are not in the file: " + CalculateHint
		r.warnings.Add(warning.EmptyRows.Newf(text, r.sheet, r.book.path, l.row).InFile(r.book.path))
		r.lacksRows = true
	}
}

// ColumnWarnings implements connectors.ColumnWarner.
func (r *reader) ColumnWarnings(column int) warning.List {
	cells, name := r.unsaved[column], r.columns[column].Name
	if cells.count == 0 {
		return nil
	}
	const text = "in column %s of %s, formulas whose results are not in the file are NULL (%d, from %s on): " + CalculateHint
	w := warning.BadValues.Newf(text, name, r.book.path, cells.count, cells.first)
	return warning.List{w.InFile(r.book.path).OfColumn(name).Counting(cells.count)}
}

// checkKeys warns if INSERT cannot know the key of a data row.
func (t *target) checkKeys(l line, positions []int, where string) {
	for _, i := range t.upsert.KeyColumns() {
		if l.cell(positions[i]).isUnsaved() {
			const text = "in %s, the key column %s has formulas whose results are not in the file, " +
				"so their rows are not updated and may be added again: " + CalculateHint
			t.warnings.AddNew(warning.Workbook.Newf(text, where, t.columns[i].Name))
		}
	}
}
