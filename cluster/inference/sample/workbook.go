package sample

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/connectors/sheet/xlsx"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Magic numbers at the start of spreadsheet files.
const (
	zipMagic = "PK\x03\x04"
	xlsMagic = "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"
	odsMark  = "mimetypeapplication/vnd.oasis.opendocument.spreadsheet" // the name and the content of the first entry of the zip file
)

// namedAsWorkbook reports whether a file has the extension of a workbook that is a zip file.
func namedAsWorkbook(o connectors.Object) bool {
	return slices.Contains([]string{".xlsx", ".xlsm", ".xlsb", ".ods"}, strings.ToLower(path.Ext(o.Path)))
}

// isWorkbook reports whether a file that begins with head is a workbook. It returns an error for workbooks that cannot be read.
func isWorkbook(ctx context.Context, store connectors.Store, o connectors.Object, head []byte) (bool, error) {
	const hint = "save it as .xlsx or .csv without a password, in a spreadsheet program or with: soffice --convert-to xlsx FILE"
	switch {
	case bytes.HasPrefix(head, []byte(xlsMagic)):
		return false, diag.Errorf(diag.Unsupported, "%s is an old .xls workbook or has a password, which is not supported", o.Path).WithHint(hint)
	case !bytes.HasPrefix(head, []byte(zipMagic)):
		return false, nil
	case bytes.Contains(head, []byte(odsMark)) || strings.EqualFold(path.Ext(o.Path), ".ods"):
		return false, diag.Errorf(diag.Unsupported, "%s is an .ods workbook, which is not supported", o.Path).WithHint(hint)
	case namedAsWorkbook(o):
		return true, nil
	}
	z, err := zip.NewReader(&objectAt{ctx, store, o}, o.Size)
	if errors.Is(err, zip.ErrFormat) { // the text reader reports what is wrong with it
		return false, nil
	} else if err != nil {
		return false, fmt.Errorf("read %s: %w", o.Path, err)
	}
	return slices.ContainsFunc(z.File, func(f *zip.File) bool { return strings.HasPrefix(strings.ToLower(f.Name), "xl/workbook") }), nil
}

// objectAt reads an object at offsets. It stores the context because ReadAt has no parameter for it.
type objectAt struct {
	ctx    context.Context
	store  connectors.Store
	object connectors.Object
}

// ReadAt implements io.ReaderAt.
func (o *objectAt) ReadAt(p []byte, off int64) (int, error) {
	size := min(int64(len(p)), o.object.Size-off)
	if size <= 0 {
		return 0, io.EOF
	}
	r, err := o.store.OpenRange(meter.For(o.ctx, meter.Sample), o.object, off, size)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	n, err := io.ReadFull(r, p[:size])
	if err == nil && n < len(p) {
		err = io.EOF
	}
	return n, err
}

// workbookAmong returns the workbook if it is the only element of files, or nil if none of the files is a workbook. The last argument holds the first
// bytes of the first file.
func workbookAmong(ctx context.Context, store connectors.Store, files []connectors.Object, head []byte) (*connectors.Object, error) {
	if len(files) == 0 {
		return nil, nil
	}
	first := filesource.ToSample(files)[0]
	is, err := isWorkbook(ctx, store, first, head)
	if err != nil || !is && len(files) == 1 {
		return nil, err
	}
	owner := func(o connectors.Object) bool { return o != first && strings.HasPrefix(path.Base(o.Path), "~$") } // a lock file that records who has a workbook open
	files = slices.DeleteFunc(slices.Clone(files), owner)
	book := slices.IndexFunc(files, func(o connectors.Object) bool { return is || namedAsWorkbook(o) })
	switch {
	case book < 0:
		return nil, nil
	case len(files) == 1:
		return &first, nil
	}
	return nil, diag.Errorf(diag.Unsupported, "%s is a workbook among %d files, but a workbook must be read on its own", files[book].Path, len(files)).
		WithHint("specify one workbook, and combine several with UNION ALL; or select the other files with a pattern such as '*.csv'")
}

// workbookTable returns the table of a workbook.
func workbookTable(ctx context.Context, set *connectors.Set, store connectors.Store, file connectors.Object, o infer.Options) (*Table, error) {
	g, err := guessWorkbook(ctx, set, store, file, o)
	if err != nil {
		return nil, err
	}
	t := &Table{Guess: g, Name: TableName(file.Path)}
	t.Location = file.Path
	return t, g.State(o, file.Path)
}

// guessWorkbook infers a table from one worksheet. It uses the sheet named in the options, or else the first visible sheet that has data.
func guessWorkbook(ctx context.Context, set *connectors.Set, store connectors.Store, file connectors.Object, o infer.Options) (*infer.Guess, error) {
	handler, ok := set.Handlers[infer.FormatXLSX].(*xlsx.Handler)
	if !ok {
		return nil, diag.Errorf(diag.Unsupported, "%s is a workbook, which cannot be read here", file.Path)
	}
	book, err := handler.Open(ctx, store, file)
	if err != nil {
		return nil, err
	}
	defer book.Close()
	visible, hidden := book.Sheets()
	candidates := visible
	if o.Sheet != "" {
		name, err := book.Find(o.Sheet)
		if err != nil {
			return nil, err
		}
		candidates = []string{name}
	}
	for _, name := range candidates {
		g, err := guessSheet(ctx, book, name, o)
		if err != nil {
			return nil, err
		}
		if g == nil {
			continue
		}
		others := slices.DeleteFunc(slices.Concat(visible, hidden), func(other string) bool { return other == name })
		if len(others) > 0 && o.Sheet == "" {
			g.Notes = slices.Insert(g.Notes, 0, warning.Inferred.New("it also has the sheets "+quoted(others)+", which read_xlsx(…, sheet => 'name') reads"))
		}
		return g, nil
	}
	empty := diag.Errorf(diag.NotFound, "%s has no data on the sheets %s", file.Path, quoted(candidates))
	if len(hidden) > 0 && o.Sheet == "" {
		return nil, empty.WithHint("read_xlsx(…, sheet => %s) reads a hidden sheet", ast.Quote(hidden[0]))
	}
	return nil, empty
}

func quoted(names []string) string {
	list := make([]string, len(names))
	for i, name := range names {
		list[i] = ast.Quote(name)
	}
	return strings.Join(list, ", ")
}

// guessSheet infers a table from all cells of a worksheet. It returns nil if the sheet has no data.
func guessSheet(ctx context.Context, book *xlsx.Workbook, name string, o infer.Options) (*infer.Guess, error) {
	var rows infer.Sheet
	var failed, zero, computed cellCount
	var unsaved sheet.Area // around the formulas without results
	var totals, remarks []int
	var notes []warning.Warning
	for r, err := range book.Rows(ctx, name) {
		switch {
		case err != nil:
			return nil, err
		case o.Skip != nil && r.Number <= *o.Skip:
			continue
		case r.Totals:
			notes = append(notes, warning.Inferred.Newf("row %d contains the totals of a table and is skipped", r.Number))
			continue
		case r.Role == sheet.TotalRow:
			totals = append(totals, r.Number)
			continue
		case r.Role == sheet.NoteRow:
			remarks = append(remarks, r.Number)
			continue
		}
		row := infer.SheetRow{Number: r.Number, Cells: make([]infer.SheetCell, len(r.Cells))}
		for i, c := range r.Cells {
			row.Cells[i] = infer.SheetCell{Text: c.Text, Numeric: c.Numeric, Failed: c.Error != "", Computed: c.Computed}
			failed.add(c.Error != "", i, r.Number)
			if c.Unsaved {
				unsaved = unsaved.With(sheet.Area{Left: i, Top: r.Number, Right: i, Bottom: r.Number})
			}
			computed.add(c.Computed, i, r.Number)
			zero.add(c.Computed && c.Text == "0", i, r.Number)
		}
		rows.Add(row)
	}
	if rows.Empty() {
		return nil, nil
	}
	if len(totals) == 1 {
		notes = append(notes, warning.SkippedTotal.Newf("row %d has totals and is skipped", totals[0]))
	} else if totals != nil {
		notes = append(notes, warning.SkippedTotal.Newf("row %d and %d more have totals and are skipped", totals[0], len(totals)-1))
	}
	if remarks != nil {
		const text = "the rows from row %d on are treated as notes and skipped" // the reader warns if they may be data
		notes = append(notes, warning.Inferred.Newf(text, remarks[0]))
	}
	if zero.n > 0 && zero.n == computed.n {
		notes = append(notes, warning.Unsure.Newf("unsure: all formulas have the result 0 (%s), so they may not have been calculated: %s", zero, xlsx.CalculateHint))
	}
	if failed.n > 0 {
		notes = append(notes, warning.BadValues.Newf("cells that show an error are NULL (%s)", failed))
	}
	g, place := rows.Guess(o)
	// The reader reports the formulas within the table, to the queries that use their columns.
	table := sheet.Area{Left: place.Column, Top: place.Row, Right: place.Column + len(g.Columns) - 1, Bottom: sheet.MaxRows}
	if unsaved.With(table) != table {
		const text = "unsure: formulas above or beside the table have no results in the file, and may belong to it: "
		notes = append(notes, warning.Unsure.New(text+xlsx.CalculateHint))
	}
	g.Handler, g.What, g.Notes = infer.FormatXLSX, "the sheet "+ast.Quote(name)+" of a workbook"+g.What, append(notes, g.Notes...)
	g.Table = []infer.Prop{{Key: property.XLSXSheet.Key, Value: name}, {Key: property.XLSXStart.Key, Value: sheet.CellName(place.Column, place.Row)}}
	if place.Totals {
		g.Table = append(g.Table, infer.Prop{Key: property.XLSXTotals.Key, Value: "true"})
	}
	return g, nil
}

// cellCount counts the cells that meet some condition, and remembers the position of the first one.
type cellCount struct {
	n     int
	first string
}

func (c *cellCount) add(is bool, column, row int) {
	if !is {
		return
	}
	if c.n++; c.n == 1 {
		c.first = sheet.CellName(column, row)
	}
}

// String returns the position of the first cell and the number of other cells.
func (c cellCount) String() string {
	if c.n == 1 {
		return c.first
	}
	return c.first + " and " + strconv.Itoa(c.n-1) + " more"
}
