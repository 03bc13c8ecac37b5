package infer

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// delimitedTable collects the columns and the values of files, as the scan will read them. The caller first unites the
// columns of the files, and then reads the values of each.
//
// Invariants:
//   - A file is split by the form that detector gives it, as in a scan, and not by what was found in that file alone.
//     Otherwise types would be inferred from fields that queries never see.
//   - After newDelimitedTable, only the Columns of detector change, and only by appending. A field without a name
//     therefore keeps its column, and the number of columns is enough to tell whether a cached form is still valid.
//   - The rows in the cache are shared, so nothing changes them or the slices that hold them.
//   - No column gets a part from a file without rows.
type delimitedTable struct {
	Guess
	options   Options
	detector  csvform.Detector
	parts     map[string][]part           // by column
	rows      map[reading][][]csvform.Row // results of rowsOf
	forms     map[detection]csvform.Form  // results of form
	multiline bool
	totals    bool   // the table skips a footer
	alone     bool   // there is one file
	nulls     bool   // a field is \N
	doubt     string // a note on numbers such as 1.234
	// Counts of rows that are not ordinary data.
	repeated int
	filled   int   // number of files with rows
	longer   bool  // some have more fields than the header, or than most
	widths   []int // the usual number of fields in each file with rows, or 0 if many rows differ from it
}

// reading identifies a file together with the dialect and the number of skipped rows with which it is parsed. It is the key for cached rows.
type reading struct {
	path    string
	dialect csvform.Dialect
	skip    int
}

func newDelimitedTable(usual delimitedFile, files []delimitedFile, o Options) *delimitedTable {
	t := &delimitedTable{options: o, alone: len(files) == 1, parts: map[string][]part{}, rows: map[reading][][]csvform.Row{}}
	t.forms = map[detection]csvform.Form{}
	dialectGiven := o.Delimiter != 0 || o.Quote != nil || o.Escape != nil
	pointGivenForOneFile := o.Point != 0 && len(files) <= 1
	layoutGiven := o.Skip != nil || (o.Header != nil && !*o.Header)
	t.detector = csvform.Detector{
		Dialect: usual.found.Dialect, Skip: usual.layout.Skip(), Point: o.Point, Comment: cmp.Or(o.Comment, usual.comment()),
		Delimiter: !dialectGiven && !pointGivenForOneFile && !o.Escaped,
		Header:    !layoutGiven && !o.Escaped,
	}
	t.detector.Columns, _ = t.detector.Match(usual.layout.Header)
	if o.Comment == "" && t.detector.Comment != "" { // the reader does not count comments above the data
		above := usual.rows[:t.detector.Skip]
		t.detector.Skip = len(slices.DeleteFunc(slices.Clone(above), beginsWithHash))
	}
	var data [][]csvform.Row
	for _, f := range files {
		if f.found.Sep == usual.found.Sep {
			data = append(data, t.rowsOf(f, f.found.Dialect, f.layout.Skip())...)
		}
	}
	if o.Point == 0 {
		t.detector.Point = csvform.DecimalMark(slices.Concat(data...), usual.found.Sep)
	}
	if usual.layout.Header == nil {
		t.extend(0, usual.rows[min(len(usual.rows), usual.layout.Skip()):])
	}
	return t
}

// comment returns the comment prefix of the file. It is "#" if some lines among the data begin with # and none of those lines has the fields of a data
// row. Otherwise it is "".
func (f delimitedFile) comment() string {
	if !bytes.Contains(f.Text, []byte("\n#")) {
		return ""
	}
	rows := f.found.Rows(csvform.Text{Bytes: f.Text, Whole: f.Whole}, 20*layoutRows)
	data := rows[min(len(rows), f.layout.Skip()):]
	if f.found.Width < 2 || !slices.ContainsFunc(data, beginsWithHash) {
		return ""
	}
	wouldHideHeader := f.layout.Header != nil && beginsWithHash(rows[f.layout.Titles])
	wouldHideData := slices.ContainsFunc(data, func(r csvform.Row) bool {
		looksLikeData := len(r.Fields) >= max(2, f.found.Width-1) || r.Fields[0] == "#N/A"
		return beginsWithHash(r) && looksLikeData
	})
	if wouldHideHeader || wouldHideData {
		return ""
	}
	return "#"
}

func beginsWithHash(r csvform.Row) bool { return strings.HasPrefix(r.Fields[0], "#") }

// rowsOf returns the rows of data in each part of a file.
func (t *delimitedTable) rowsOf(f delimitedFile, d csvform.Dialect, skip int) [][]csvform.Row {
	key := reading{f.Path, d, skip}
	if parts, ok := t.rows[key]; ok {
		return parts
	}
	start := d.Rows(csvform.Text{Bytes: f.Text, Whole: f.Whole, Comment: t.detector.Comment}, math.MaxInt)
	parts := [][]csvform.Row{start[min(skip, len(start)):]}
	for _, text := range f.More {
		parts = append(parts, d.RowsWithin(text, t.detector.Comment, csvform.UsualWidth(parts[0])))
	}
	t.rows[key] = parts
	return parts
}

// form returns the dialect and header layout that a scan will detect for the file f.
func (t *delimitedTable) form(f delimitedFile) csvform.Form {
	key := detection{f.Path, len(t.detector.Columns)}
	if _, ok := t.forms[key]; !ok {
		head, err := csvform.ReadHead(bytes.NewReader(f.Text), nil)
		t.forms[key] = t.detector.Form(f.Path, head, f.Whole && err != nil)
	}
	return t.forms[key]
}

// detection holds what the form of a file depends on. Columns are only ever added, so their number identifies them.
type detection struct {
	path    string
	columns int
}

// unite adds the columns of the file f to the table, except for those that the table already has.
func (t *delimitedTable) unite(f delimitedFile) {
	form := t.form(f)
	_, known := t.detector.Match(form.Header)
	isNotice := form.Empty && known == 0 && len(t.detector.Columns) > 0 // such as: No data
	if isNotice {
		return
	}
	t.addColumns(form.Names)
	have := len(form.Names)
	if form.Names == nil {
		have = len(t.detector.Columns)
	}
	for _, rows := range t.rowsOf(f, form.Dialect, form.Skip()) {
		have = t.extend(have, rows)
	}
}

// addColumns adds the names that are not columns yet.
func (t *delimitedTable) addColumns(names []string) {
	known := make(map[string]bool, len(t.detector.Columns))
	for _, name := range t.detector.Columns {
		known[name] = true
	}
	for _, name := range names {
		if !known[name] {
			known[name] = true
			t.detector.Columns = append(t.detector.Columns, name)
		}
	}
}

// extend adds unnamed columns for rows that have more fields than have, and returns the new number of fields. Under a
// header, a few longer rows add nothing: they are errors, of which the scan warns.
func (t *delimitedTable) extend(have int, rows []csvform.Row) int {
	width, longer := have, 0
	for _, r := range rows {
		if len(r.Fields) > have {
			width = max(width, len(r.Fields))
			longer++
		}
	}
	usual := csvform.UsualWidth(rows)
	separatorEndsLines := usual == width && usual > 1 && csvform.EndsEmpty(rows, width)
	lastFieldIsExtra := have == 0 || width == have+1
	if separatorEndsLines && lastFieldIsExtra {
		return t.addUnnamed(have, width-1)
	}
	headed := t.detector.Skip > 0 && have > 0
	fewAreLonger := longer*5 < len(rows)
	if headed && fewAreLonger {
		return have
	}
	exceedsKnown := have > 0 && longer > 0
	if exceedsKnown || width > usual {
		t.longer = true
	}
	return t.addUnnamed(have, width)
}

// addUnnamed adds columns with generated names for the field indexes in the range [from, to). It returns to.
func (t *delimitedTable) addUnnamed(from, to int) int {
	var names []string
	for i := from; i < to; i++ {
		names = append(names, csvform.Unnamed(i))
	}
	t.addColumns(names)
	return to
}

// read adds the values of a file to their columns.
func (t *delimitedTable) read(f delimitedFile) {
	form := t.form(f)
	names := form.Names
	if names == nil {
		names = t.detector.Columns
	}
	parts := slices.Clone(t.rowsOf(f, form.Dialect, form.Skip()))
	t.dropTotals(f, parts)
	rows := slices.Concat(parts...)
	t.Records += len(rows)
	if t.doubt == "" && t.options.Point == 0 {
		t.doubt = markNote(form.Doubtful(rows), form.Point)
	}
	if form.Multiline {
		t.multiline = true
	}
	if len(rows) == 0 {
		return
	}
	t.filled++
	t.widths = append(t.widths, prevailingWidth(rows, form.Header))
	for _, r := range rows {
		t.noteRow(r, form, len(names))
	}
	for i, cells := range t.cellsOf(rows, len(names)) {
		t.parts[names[i]] = append(t.parts[names[i]], part{cells: cells, point: form.Point})
	}
}

// prevailingWidth returns the number of fields that at least four in five rows have, or 0. Under a header, it
// is that of the header if it is the most frequent one.
func prevailingWidth(rows []csvform.Row, header []string) int {
	width, others := csvform.UsualWidth(rows), 0
	for _, r := range rows {
		if len(r.Fields) != width {
			others++
		}
	}
	prevails := others*5 <= len(rows)
	if header != nil {
		prevails = width == len(header)
	}
	if !prevails {
		return 0
	}
	return width
}

// usualFields returns the number of fields of most rows if the last columns are only for a few longer ones, or else 0.
func (t *delimitedTable) usualFields() int {
	if !t.longer || len(t.widths) == 0 {
		return 0
	}
	usual, columns := slices.Min(t.widths), t.detector.Columns
	hasSurplus := usual < len(columns) && columns[usual] == csvform.Unnamed(usual)
	if usual > 1 && usual == slices.Max(t.widths) && hasSurplus {
		return usual
	}
	return 0
}

// noteRow records what is unusual about a row of a file that has width columns.
func (t *delimitedTable) noteRow(r csvform.Row, form csvform.Form, width int) {
	if form.Quote != 0 && (r.Long || r.Flaws > 0) {
		t.multiline = true
	}
	isName := func(field, name string) bool { return strings.TrimPrefix(field, "\ufeff") == name }
	if form.Header != nil && slices.EqualFunc(r.Fields, form.Header, isName) {
		t.repeated++
	}
	n := len(r.Fields)
	if slices.Contains(r.Fields[:min(n, width)], `\N`) {
		t.nulls = true
	}
	endsWithSeparator := form.Trailing && n == width+1
	fits := n == 0 || n == width || endsWithSeparator
	if !fits && len(t.misfits) < maxMisfits {
		t.misfits = append(t.misfits, Misfit{r.Line, fmt.Sprintf("%d fields, not %d", n, width)})
	}
}

// cellsOf returns the values of rows in each of width columns, without those that can only be NULL.
func (t *delimitedTable) cellsOf(rows []csvform.Row, width int) [][]cell {
	columns := make([][]cell, width)
	for i := range columns {
		columns[i] = make([]cell, 0, len(rows))
	}
	for _, r := range rows {
		for i, text := range r.Fields[:min(len(r.Fields), width)] {
			if isNull := isPlaceholder(text) || (t.options.Null != nil && text == *t.options.Null); !isNull {
				columns[i] = append(columns[i], cell{text, r.Line})
			}
		}
	}
	return columns
}

// dropTotals removes a last row of totals from the parts of a file, so that its label does not decide a type. Scans
// decide about that row for each file. Where they cannot, a single file gets a footer.
func (t *delimitedTable) dropTotals(f delimitedFile, parts [][]csvform.Row) {
	at := max(0, len(parts)-1-f.Misfits)
	rows := parts[at]
	sums := f.Whole && csvform.EndsWithTotals(rows)
	maySum := at > 0 && len(rows) > 0 && rows[len(rows)-1].IsCalledTotal()
	scansDecide := t.detector.Delimiter || t.detector.Header
	t.totals = sums && t.alone && !scansDecide
	scansMayDrop := scansDecide && (sums || maySum)
	if t.totals || scansMayDrop {
		parts[at] = rows[:len(rows)-1]
	} else if f.Whole {
		t.noteInnerTotals(rows)
	}
}

// noteInnerTotals warns of totals above a few last lines, such as the date of an export.
func (t *delimitedTable) noteInnerTotals(rows []csvform.Row) {
	const mostBelow = 5
	for below := 1; below <= min(mostBelow, len(rows)); below++ {
		if above := rows[:len(rows)-below]; csvform.EndsWithTotals(above) {
			const text = "line %d has totals, but is read as data, since lines follow it: a table with '%s'='%d' skips them"
			t.Notes = append(t.Notes, warning.TotalRow.Newf(text, above[len(above)-1].Line, property.Footer.Key, below+1))
			return
		}
	}
}
