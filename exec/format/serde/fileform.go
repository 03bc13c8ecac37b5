package serde

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file lets a delimited text table adapt to the form (the layout of fields) of each file, as set by the property winnow.detect.

// fileForm describes the layout of one file: its CSV dialect and the mapping from its fields to the columns of the table.
type fileForm struct {
	csvform.Dialect
	columns  []int // the column of the table for each field; -1: it has none
	trailing bool  // a separator follows the last field
	lines    bool  // fields contain line breaks
	point    byte
}

func (f *fileForm) equal(o *fileForm) bool {
	return f.Dialect == o.Dialect && slices.Equal(f.columns, o.columns) && f.trailing == o.trailing && f.lines == o.lines && f.point == o.point
}

// detects reports whether the table detects the given setting, such as the delimiter or the header, separately for each file.
func (p props) detects(what string) bool { return slices.Contains(property.Detect.Get(p), what) }

func (p props) detectsFields() bool {
	return p.detects(property.DetectDelimiter) || p.readsHeaders()
}

// readsHeaders reports whether the header of each file says which fields belong to the columns.
func (p props) readsHeaders() bool {
	return p.detects(property.DetectHeader) || p.detects(property.DetectColumns)
}

// hasForms reports whether the table uses a fileForm, which means that package csvform splits its records into fields.
func (p props) hasForms(format string) bool {
	return format == "csv" && property.Exact.Get(p) || p.detectsFields()
}

// checkDetect returns an error if a table requests per-file detection of fields but its definition does not allow it.
func checkDetect(f *Format, s *spec) error {
	if s.props.detects(property.DetectEvents) && f.Name != "regex" && f.Name != EnvelopeName {
		return diag.Errorf(diag.Config, "property %q: only RegexSerDe detects events", property.Detect.Key)
	}
	if s.props.detects(property.DetectFormat) && !f.DetectsFormats() {
		return diag.Errorf(diag.Config, "property %q: only tables of JSON and logs detect the format", property.Detect.Key)
	}
	if s.props.detects(property.DetectPayload) && (f.Name != "json" || !s.props.detects(property.DetectFormat)) {
		return diag.Errorf(diag.Config, "property %q: payload requires format, and a JSON table", property.Detect.Key)
	}
	if !s.props.detectsFields() {
		return nil
	}
	_, ownEnds := s.props.first(property.RecordStart.Key, property.RecordDelimiter.Key)
	end, _ := s.props.first(property.LineDelimiter.Key)
	why := ""
	switch {
	case f.Name != "csv" && f.Name != "delimited":
		why = "the format " + f.Name
	case slices.ContainsFunc(s.types[:s.fields()], datatype.IsNested):
		why = "arrays, maps or structs"
	case s.props[property.Escape.Key] != "", property.TakesRest.Get(s.props):
		why = "ESCAPED BY, or a last column that takes the rest"
	case ownEnds || end != "" && unescapeDelimiter(end) != "\n":
		why = "records that are not lines"
	default:
		return nil
	}
	return diag.Errorf(diag.Config, "property %q: the delimiter and the header cannot be detected for a table with %s", property.Detect.Key, why).
		WithHint("'%s'='%s' works for all text tables", property.Detect.Key, property.DetectEncoding)
}

// declaredForm returns the file layout that the table definition declares.
func declaredForm(f *Format, s *spec) (*fileForm, error) {
	form := &fileForm{columns: make([]int, s.fields()), lines: property.Multiline.Get(s.props)}
	for i := range form.columns {
		form.columns[i] = i
	}
	if mark := s.props[property.DecimalSeparator.Key]; mark != "" {
		form.point = mark[0]
	}
	if form.Padded = property.Padded.Get(s.props); f.Name == "delimited" {
		form.Sep = delimitedSeparator(s.props)
		return form, nil
	}
	c, err := newCSVChars(s.props)
	if form.Sep, form.Quote = c.sep, c.quote; c.escape != c.quote {
		form.Escape = c.escape
	}
	return form, err
}

// newDetector returns a detector of file layouts for a table whose declared layout is form.
func newDetector(s *spec, form *fileForm) *csvform.Detector {
	d := &csvform.Detector{
		Dialect: form.Dialect, Skip: int(property.Header.Get(s.props)), Point: form.point, Comment: s.props[property.CommentPrefix.Key],
		Delimiter: s.props.detects(property.DetectDelimiter), Header: s.props.readsHeaders(),
	}
	for _, c := range s.Columns[:s.fields()] {
		name, ok := property.Mapping.For(c.Name).Text(s.props)
		if !ok {
			name = c.Name
		}
		d.Columns = append(d.Columns, strings.TrimSpace(name))
	}
	return d
}

// fileNotes describes how a file differs from the definition of its table.
type fileNotes struct {
	undivided bool     // its records are found only by reading it from its start
	unknown   []string // names in its header that are no columns
	warning   warning.Warning
	err       error // of reading its start; the reader of the text returns it too
}

// readForm reads the start of a file's text and adapts the table to the layout that it detects there. It returns a reader of the entire text, including
// the part already read.
func (t *Table) readForm(path string, text io.Reader) (all io.Reader, notes fileNotes) {
	var err error
	t.head, err = csvform.ReadHead(text, t.head)
	if err != nil {
		text = failedReader{err}
	}
	head := bytes.TrimPrefix(t.head, []byte("\xef\xbb\xbf"))
	if c := t.NewConverter(); c != nil {
		head, _ = c.UTF8(head)
	}
	found := t.detector.Form(path, head, errors.Is(err, io.EOF))
	form := &fileForm{Dialect: found.Dialect, trailing: found.Trailing, lines: t.declared.lines || found.Multiline, point: found.Point}
	if t.followsOpenCSV() && form.Sep != t.declared.Sep { // another delimiter is no evidence against the other rules
		form.Quote, form.Escape = cmp.Or(form.Quote, t.declared.Quote), cmp.Or(form.Escape, t.declared.Escape)
	}
	form.columns, notes = t.match(path, found)
	if !errors.Is(err, io.EOF) {
		notes.err = err
	}
	t.Header = found.Skip()
	if onlyColumns := t.detector.Header && !t.spec.props.detects(property.DetectHeader); onlyColumns {
		t.Header = t.detector.Skip
		notes.warning = warning.Warning{} // it would be about skipped lines
	}
	if !form.equal(t.form) {
		t.setForm(form)
	}
	notes.undivided = form.lines || t.Header > 1 || t.Header == 1 && t.ignored().Has(firstLineOf(head))
	return io.MultiReader(bytes.NewReader(t.head), text), notes
}

// followsOpenCSV reports whether the table has the rules of Hive's OpenCSVSerde, which detection must not change.
func (t *Table) followsOpenCSV() bool {
	return t.spec.props.isOpenCSV(t.Format) && compat.Of(t.spec.props).Has(compat.DetectionKeepsEscapes)
}

func (p props) isOpenCSV(f *Format) bool {
	return f.Name == "csv" && !property.Exact.Get(p) && !csvSpark(p)
}

// NeedsLevel reports whether the rows of a table depend on a compatibility level that its properties do not state.
func NeedsLevel(format string, properties map[string]string) bool {
	f, err := Lookup(format)
	p := props(properties)
	return err == nil && p.isOpenCSV(f) && p.detectsFields() && property.Compatibility.Get(p) == ""
}

func firstLineOf(text []byte) []byte {
	line, _ := textfile.AnyLine{}.Next(text, true)
	return line
}

// failedReader is a reader that always returns err.
type failedReader struct{ err error }

// Read implements io.Reader.
func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

// match maps the fields of a file to the columns of the table. It returns the column index for each field, or -1 for a field without a column.
func (t *Table) match(path string, found csvform.Form) (columns []int, notes fileNotes) {
	names, usual := t.detector.Columns, t.detector.Skip
	t.byName = false
	if slices.Equal(found.Names, names) {
		columns = t.declared.columns
	}
	for _, name := range found.Names[len(columns):] {
		at := slices.Index(names, name)
		if columns = append(columns, at); at < 0 {
			notes.unknown = append(notes.unknown, name)
		}
	}
	switch {
	case !t.detector.Header:
		return t.declared.columns, notes
	case found.Names == nil:
		if found.Titles == 1 && usual != 1 {
			notes.warning = warning.SkippedLines.Newf("the first line of %s is skipped as a title", path)
		} else if found.Titles > 0 && found.Titles != usual {
			notes.warning = warning.SkippedLines.Newf("the first %d lines of %s are skipped as titles", found.Titles, path)
		} else if found.Titles != usual && found.Width > 0 {
			notes.warning = warning.GuessedHeader.Newf("%s has no header, "+
				"so its fields are read in the order of the columns: %s", path, someNames(names))
		}
		return t.declared.columns, notes
	case len(notes.unknown) == len(columns) && found.Empty:
		empty := warning.GuessedHeader.Newf("%s has no rows, only the line %s", path, someNames(notes.unknown))
		return t.declared.columns, fileNotes{warning: empty}
	case len(notes.unknown) == len(columns) && len(columns) == len(names):
		notes.warning = warning.HeaderMismatch.Newf("the header of %s names no column of the table, "+
			"so its fields are read in their order: %s", path, someNames(notes.unknown))
		return t.declared.columns, notes
	case len(notes.unknown) == len(columns):
		notes.warning = warning.HeaderMismatch.Newf("the header of %s names no column of the table, "+
			"so its rows are NULL: %s", path, someNames(notes.unknown))
		return columns, notes
	case found.Skip() > 1 && found.Skip() != usual:
		notes.warning = warning.SkippedLines.Newf("the first %d lines of %s are skipped as titles and a header",
			found.Skip(), path)
	case !found.Sure:
		notes.warning = warning.GuessedHeader.Newf("the first line of %s is skipped as a header, but might be data: %s",
			path, someNames(found.Header))
	}
	t.byName = true
	return columns, notes
}

// someNames returns the first few names, joined for a message.
func someNames(names []string) string {
	const shown = 6
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + ", …"
	}
	return strings.Join(names, ", ")
}

// setForm sets the file layout for the readers and decoders that the table creates from now on.
func (t *Table) setForm(form *fileForm) {
	t.useForm(form)
	t.Forms++
}

func (r *reader) useForm(form *fileForm) {
	r.form, r.sep, r.Framing = form, form.Sep, r.lineFraming
	if form.lines && form.Quote != 0 {
		r.Framing = csvform.Lines{Dialect: form.Dialect}
	}
}

// Retyped returns a table that reads the file opened last as t does. in differs from the Spec of t only in its types.
func (t *Table) Retyped(in Spec) (*Table, error) {
	other, err := t.own.Format.Open(in)
	if err == nil && t.inferred != nil {
		other.reader, err = other.readerFor(t.inferred)
	}
	if err == nil && t.form != nil {
		other.setForm(t.form)
	}
	return other, err
}

// MayReadBetter reports whether records with unclosed or stray quotes might be readable with a table definition that allows line breaks or escapes
// within quotes. It always returns false unless HasForms is true.
func (t *Table) MayReadBetter(records []byte, unclosed, stray bool) bool {
	f := t.form
	return f != nil && (unclosed && !f.lines || stray && f.Escape == 0 && bytes.Contains(records, []byte{'\\', f.Quote}))
}

// HasForms reports whether the table knows how many fields each record of a file should have.
func (t *Table) HasForms() bool { return t.form != nil }

// MatchesByName reports whether the header of the most recently opened file contains the name of at least one table column.
func (t *Table) MatchesByName() bool { return t.byName || t.inferred != nil }

// IsStated reports whether the user specified the type of the given column explicitly, in a table whose schema is otherwise inferred.
func (t *Table) IsStated(column int) bool {
	return column < len(t.own.spec.notations) && t.own.spec.notations[column].Stated
}

// Lacks reports whether the file that was opened last has no field for a column.
func (t *Table) Lacks(column int) bool {
	if m := t.matched; m != nil {
		return column < len(m.places) && m.places[column] >= m.own && !t.hasPayloads()
	}
	if t.form != nil && ReadsObjects(t.spec.props) && column >= len(t.declared.columns) {
		column = t.spec.objectField()
	}
	return t.form != nil && !slices.Contains(t.form.columns, column)
}
