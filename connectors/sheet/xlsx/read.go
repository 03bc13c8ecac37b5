package xlsx

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// days1904 is the spreadsheet serial date of 1904-01-01, which some workbooks use as their epoch.
const days1904 = 1462

// day converts a serial date in the workbook's date system to days since 1899-12-30. Workbooks that count from 1900 wrongly treat that year as a leap
// year.
func (s *scanner) day(n float64) float64 {
	switch {
	case s.date1904:
		return n + days1904
	case n >= 1 && n < 60:
		return n + 1
	}
	return n
}

// reader returns the rows of a worksheet as records. The context is stored because Next has no parameter for it.
type reader struct {
	ctx      context.Context
	refs     atomic.Int64
	book     *book
	part     io.ReadCloser
	name     string // of the part
	sheet    string
	scan     *scanner
	rest     []sheetRef // worksheets of the table that were not begun
	limit    int        // rows of a worksheet
	columns  []sheet.Column
	schema   *arrow.Schema
	head     *head // nil if the worksheet is empty
	build    *array.RecordBuilder
	row      []sheet.Cell        // by the column of the table
	bad      []connectors.Misfit // by the column of the table
	warnings warning.List        // about pending rows and the worksheets so far
	region   *regionScanner      // nil if the worksheet is empty or finished
	start    *start              // nil if the table has a header
	held     line                // the last row read; it holds the totals if no other row follows
	record   arrow.Record
	err      error

	unsaved   []unsavedCells // for each column of the table
	lacksRows bool           // skipUnsaved has warned
}

// head is the header of a worksheet.
type head struct {
	*sheet.Head
	end   line   // its last row
	below []line // the rows that were read to find it
}

// pick sets values to the cells that l has in the table's columns.
func (s *scanner) pick(values []sheet.Cell, l line, h *head) {
	for i, column := range h.Positions {
		values[i] = l.cell(column).value
		id := h.Columns[i].Type.ID()
		if isTime := id == arrow.DATE32 || id == arrow.TIMESTAMP; isTime && values[i].Kind == sheet.Number {
			values[i].Number = s.day(values[i].Number)
		}
	}
}

// openSheet returns a scanner of a worksheet's rows. The caller closes the part.
func (b *book) openSheet(ref *sheetRef) (*scanner, io.ReadCloser, error) {
	f := b.part(ref.part)
	if f == nil {
		return nil, nil, diag.Errorf(diag.BadFile, "%s is damaged: it lacks %s", b.path, ref.part)
	}
	if err := b.loadStyles(); err != nil {
		return nil, nil, err
	}
	if !b.hasStrings {
		var err error
		if b.strings, err = b.readStrings(); err != nil {
			return nil, nil, err
		}
		b.hasStrings = true
	}
	part, err := f.Open()
	if err != nil {
		return nil, nil, b.damaged(f.Name, err)
	}
	s := newScanner(part, b.memory)
	s.strings, s.dates, s.date1904 = b.strings, b.styles.kinds, b.date1904
	return s, part, nil
}

// loadStyles reads the styles, once.
func (b *book) loadStyles() error {
	if b.styles != nil {
		return nil
	}
	f, err := b.related("/styles")
	if err != nil {
		return err
	}
	data, err := b.bytes(f)
	if err != nil {
		return err
	}
	if b.styles, err = readStyles(data); err != nil {
		return b.damaged(f.Name, err)
	}
	if f != nil {
		b.stylesPart = f.Name
	}
	return nil
}

// head finds the header, as sheet.FindHead does; nil if the worksheet is empty.
func (s *scanner) head(columns []sheet.Column, where string, reading bool) (*head, error) {
	var texts [][]string
	var rows []line
	for len(rows) < sheet.HeadRows {
		more, err := s.next()
		if err != nil {
			return nil, err
		}
		if !more {
			break
		}
		var row []string
		for _, c := range s.cells {
			if c.value.Kind == sheet.Empty {
				continue
			}
			for len(row) <= c.column {
				row = append(row, "")
			}
			row[c.column] = c.value.String()
		}
		if row != nil || rows != nil && slices.ContainsFunc(s.cells, cell.isFilled) {
			l := s.line()
			l.cells = slices.Clone(l.cells)
			texts, rows = append(texts, row), append(rows, l)
		}
	}
	found, err := sheet.FindHead(columns, texts, where, reading)
	err = sheet.WithSheetHint(err, property.XLSXSheet.Key)
	if err != nil || found == nil {
		return nil, err
	}
	return &head{Head: found, end: rows[found.Rows-1], below: rows[found.Rows:]}, nil
}

// findSheet returns the worksheet that t names, or nil if the workbook has no worksheet of that name. If t names none, it returns the first worksheet,
// or the only one whose header matches the table's columns.
func (b *book) findSheet(t *target, reading bool) (*sheetRef, error) {
	ref := b.sheet(t.sheet)
	if t.sheet != "" || t.start != nil || len(b.sheets) == 1 || len(t.columns) == 0 {
		return ref, nil
	}
	var found []*sheetRef
	var first error
	for i := range b.sheets {
		s, part, err := b.openSheet(&b.sheets[i])
		if err != nil {
			return nil, err
		}
		h, err := s.head(t.columns, b.where(&b.sheets[i]), false)
		part.Close()
		switch {
		case err != nil && diag.KindOf(err) != diag.NotFound:
			return nil, b.damaged(b.sheets[i].part, err)
		case i == 0 && h != nil:
			return ref, nil
		case i == 0:
			first = err
		case h != nil:
			found = append(found, &b.sheets[i])
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return nil, diag.Errorf(diag.Conflict, "%s has the table's headers on the sheets %q and %q", b.path, found[0].name, found[1].name).
			WithHint("choose one of them with the table property %q", property.XLSXSheet.Key)
	}
	if reading {
		return ref, nil // it may have some of the columns
	}
	return ref, first
}

// next returns the overflow worksheet in which the rows continue once ref is full, or nil if there is none.
func (b *book) next(ref *sheetRef) *sheetRef { return b.sheet(nextName(ref.name)) }

// nextName returns the name of the overflow worksheet for the worksheet with the given name. For example, "Data" is followed by "Data (2)".
func nextName(name string) string {
	n := 1
	if base, rest, ok := strings.Cut(name, " ("); ok {
		if k, err := strconv.Atoi(strings.TrimSuffix(rest, ")")); err == nil && k > 1 && strings.HasSuffix(rest, ")") {
			name, n = base, k
		}
	}
	suffix := fmt.Sprintf(" (%d)", n+1)
	return cutName(name, maxSheetName-len(suffix)) + suffix
}

func newReader(ctx context.Context, b *book, t *target, limit int) (*reader, error) {
	r := &reader{ctx: ctx, book: b, limit: limit, start: t.start}
	r.refs.Store(1)
	if t.period.Always() {
		ref, err := b.findSheet(t, true)
		if err != nil {
			return nil, err
		}
		if ref == nil {
			return nil, b.noSheet(t.sheet)
		}
		r.rest = []sheetRef{*ref}
	}
	for _, ref := range b.sheets {
		if t.period.Has(t.sheet, ref.name) {
			r.rest = append(r.rest, ref)
		}
	}
	if len(r.rest) > 0 {
		if err := r.openSheet(&r.rest[0], t.columns); err != nil {
			return nil, err
		}
		r.rest = r.rest[1:]
	}
	columns := t.columns
	if r.head != nil {
		columns = r.head.Columns
	}
	r.columns, r.schema = columns, sheet.Schema(columns)
	r.build = array.NewRecordBuilder(memory.DefaultAllocator, r.schema)
	r.row, r.bad = make([]sheet.Cell, len(columns)), make([]connectors.Misfit, len(columns))
	r.unsaved = make([]unsavedCells, len(columns))
	return r, nil
}

// openSheet starts reading a worksheet, after the previous one is finished.
func (r *reader) openSheet(ref *sheetRef, columns []sheet.Column) error {
	s, part, err := r.book.openSheet(ref)
	if err != nil {
		return err
	}
	if r.part != nil {
		r.part.Close()
	}
	r.part, r.name, r.sheet, r.scan = part, ref.part, ref.name, s
	if r.start != nil {
		r.head = r.start.head(columns)
		cells := sheet.Area{Left: r.start.column, Top: r.start.row, Right: r.start.column + len(columns) - 1}
		r.region, err = r.book.regionAt(ref, s, cells)
		return err
	}
	if r.head, err = s.head(columns, r.book.where(ref), true); err != nil {
		part.Close()
		if diag.KindOf(err) == diag.NotFound {
			return err
		}
		return r.book.damaged(ref.part, err)
	}
	if r.head != nil {
		r.warnings = append(r.warnings, r.head.Warnings...)
		r.region, err = r.book.regionBelow(ref, s, r.head)
	}
	return err
}

func (b *book) where(ref *sheetRef) string { return "sheet \"" + ref.name + "\" of " + b.path }

func (b *book) noSheet(name string) error {
	names := make([]string, len(b.sheets))
	for i, s := range b.sheets {
		names[i] = s.name
	}
	e := diag.Errorf(diag.NotFound, "%s has no worksheet %q", b.path, name)
	if near := diag.DidYouMean(name, names); near != "" {
		return e.WithHint("%s", near)
	}
	return e.WithHint("its worksheets are %q", names)
}

// Warnings implements connectors.Warner.
func (r *reader) Warnings() warning.List { return r.warnings }

// Schema returns the columns.
func (r *reader) Schema() *arrow.Schema { return r.schema }

// Next reads the next record.
func (r *reader) Next() bool {
	if r.record != nil {
		r.record.Release()
		r.record = nil
	}
	var batch sheet.Batch
	for !batch.Full() && r.err == nil {
		if r.err = r.ctx.Err(); r.err != nil {
			break
		}
		l, more, err := r.nextRow()
		if !more {
			r.err = err
			break
		}
		r.append(l, &batch)
	}
	if batch.Rows == 0 || r.err != nil {
		return false
	}
	r.record = r.build.NewRecord()
	return true
}

// nextRow returns the next row of the table. The rows of a full worksheet continue in the next worksheet.
func (r *reader) nextRow() (l line, more bool, err error) {
	if r.start != nil {
		return r.nextFromStart()
	}
	for {
		if r.region != nil {
			if l, more, err = r.nextData(); more || err != nil {
				return l, more, err
			}
			r.warnings = append(r.warnings, r.region.Warnings()...)
			if next := r.book.next(&sheetRef{name: r.sheet}); next != nil && r.scan.row >= r.limit {
				r.rest = append([]sheetRef{*next}, r.rest...)
			}
			r.region = nil
		}
		if len(r.rest) == 0 {
			return line{}, false, nil
		}
		ref := r.rest[0]
		r.rest = r.rest[1:]
		if err := r.openSheet(&ref, r.columns); err != nil {
			return line{}, false, err
		}
	}
}

// nextData returns the next data row of the current worksheet.
func (r *reader) nextData() (line, bool, error) {
	for {
		l, more, err := r.region.next()
		if err != nil {
			return line{}, false, r.book.damaged(r.name, err)
		}
		if !more || l.role == sheet.DataRow {
			return l, more, nil
		}
		if l.needsResults {
			r.skipUnsaved(l)
		}
	}
}

// append adds a row to the record that is being built.
func (r *reader) append(l line, batch *sheet.Batch) {
	batch.Rows++
	r.countUnsaved(l)
	r.scan.pick(r.row, l, r.head)
	for i, c := range r.row {
		if r.start != nil && r.start.commas[i] && c.Kind == sheet.Number {
			c = sheet.Cell{Kind: sheet.Text, Text: strings.Replace(c.String(), ".", ",", 1)}
		}
		batch.Add(c)
		if !sheet.Append(r.build.Field(i), c) {
			r.bad[i].Add(c)
		}
	}
}

// Misfits implements connectors.Misfits.
func (r *reader) Misfits() (string, []connectors.Misfit) { return r.book.path, r.bad }

// Record returns the record that the last call of Next read. It is valid until the next call.
func (r *reader) Record() arrow.Record { return r.record }

// Err returns the error that stopped Next, or nil at the end of the rows.
func (r *reader) Err() error { return r.err }

// Retain adds a reference.
func (r *reader) Retain() { r.refs.Add(1) }

// Release drops a reference. The last one closes the file.
func (r *reader) Release() {
	if r.refs.Add(-1) != 0 {
		return
	}
	if r.record != nil {
		r.record.Release()
	}
	r.build.Release()
	if r.part != nil {
		r.part.Close()
	}
	r.book.close()
}
