package serde

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Input is the text of one file of a table.
type Input struct {
	*textfile.Input
	Odd     bool     // the table's definition does not seem to fit the file; a warning said so
	Unknown []string // names in its header that are no columns, if the table matches them by name
	Origin  Origin
}

// Origin says how the text of an Input derives from the decompressed text of its file.
type Origin int

// Values of Origin.
const (
	AsStored   Origin = iota
	FromLines         // each line is made of a stored line, or of several if a container runtime has divided it
	FromValues        // each line is a stored JSON value
	Unwrapped         // the records are taken out of documents or batches
)

// OpenInput returns the text of a file; see textfile.Opener. raw must read the file from its first byte, and path is used in errors and warnings. The
// caller must close each Input before opening the next. A table with winnow.detect adapts to the layout of the file; see Forms.
func (t *Table) OpenInput(path string, raw io.Reader, warn warning.Func) (*Input, error) {
	text, err := t.files.Open(path, raw, warn)
	if err != nil {
		return nil, err
	}
	if err := t.chooseReader(path, text); err != nil {
		text.Close()
		return nil, err
	}
	in := &Input{Input: text, Odd: t.detector == nil && t.checkHead(path, text.Head, warn)}
	switch {
	case t.detector != nil:
		var notes fileNotes
		if in.Reader, notes = t.readForm(path, in.Reader); notes.warning.Code != "" {
			warn(notes.warning)
		}
		in.Head, in.Unknown, in.Undivided = nil, notes.unknown, in.Undivided || notes.undivided
		if other := t.logAmongTables(path); other != nil {
			in.Unknown = other.names()
		}
	case t.Format.unwrap != nil:
		in.Reader, in.Verbatim = t.Format.unwrap(t.spec.props, path, in.Reader), false
		in.Origin = Unwrapped
	case t.Envelope.Rewrites():
		if t.events == nil {
			t.events = t.Envelope.NewReader(t.MaxLine)
		}
		t.events.ChargeTo(t.files.Memory)
		t.events.Reset(path, in.Reader, warn)
		in.Reader, in.Verbatim, in.Origin = t.events, false, FromLines
		if t.Envelope.HasBatches() {
			in.Origin = Unwrapped
		}
	case t.Format.reorders(t.spec.props):
		if t.reorderer == nil {
			t.reorderer = logfields.NewReorderer(t.fieldOrder())
		}
		in.Reader, in.Verbatim, in.Origin = t.reorderer.Reader(path, in.Reader, warn), false, FromLines
	case t.needsLines(text.Head):
		in.Reader, in.Undivided, in.Verbatim, in.Origin = t.asLines(in.Reader), true, false, FromValues
	}
	if t.matched != nil {
		in.Unknown, in.Undivided = t.matched.unknown, in.Undivided || t.needsWholeFile()
	}
	return in, nil
}

// SkipsHoles reports whether a table ignores the NUL bytes at the start of a file. For those that Hive could read, they
// are data.
func SkipsHoles(format string, properties map[string]string) bool {
	return property.Exact.Get(properties) || format == "lines" || format == EnvelopeName
}

// Cut says whether the text of a file can be split between records, so that the parts after its start can be read separately.
type Cut int

// Values of Cut.
const (
	Cuttable  Cut = iota
	Uncut         // it is a document, has a footer, or is in a charset whose bytes the framing does not know
	Undecided     // it may be a document, but its first line has not ended
)

// OpenText is like OpenInput, but does not apply the text transformations of the table's format. It sets t.Framing for the file and also reports whether
// the text can be split.
func (t *Table) OpenText(path string, raw io.Reader, warn warning.Func) (*textfile.Input, Cut, error) {
	t.files.SkipsHole = true // a follower must recognize a log in its copies, whatever the table
	text, err := t.files.Open(path, raw, warn)
	if err != nil {
		return nil, Uncut, err
	}
	if err := t.chooseReader(path, text); err != nil {
		text.Close()
		return nil, Uncut, err
	}
	cut, lines := Cuttable, text.Head
	end := bytes.LastIndexByte(lines, '\n')
	if end >= 0 {
		lines = lines[:end+1]
	}
	switch {
	case t.Format.unwrap != nil || t.Footer > 0 || t.files.Charset.IsUTF16():
		cut = Uncut
	case t.Envelope == envelope.CloudWatch: // no line breaks separate its batches
		cut = Uncut
	case t.detector != nil:
		text.Reader, _ = t.readForm(path, text.Reader)
	case !t.needsLines(lines):
	case end < 0 && len(lines) < textfile.HeadBytes:
		cut = Undecided
	default:
		cut = Uncut
	}
	return text, cut, nil
}

// HasDocuments reports whether each file is one document that encloses its records.
func (f *Format) HasDocuments() bool { return f.unwrap != nil }

// HasDirectives reports whether a file may contain, at any position, directive lines that assign fields to columns; see logfields.Directive.
func (t *Table) HasDirectives() bool { return t.Format.reorders(t.spec.props) }

// reorders reports whether the files of a table with properties p have directive lines that assign fields to columns.
func (f *Format) reorders(p props) bool {
	return p[property.LogFields.Key] != "" && f.heeds(property.LogFields.Key)
}

// fieldOrder returns the field order of a table whose files can reorder their fields with directive lines.
func (t *Table) fieldOrder() logfields.Order {
	p := t.spec.props
	o := logfields.Order{Fields: strings.Fields(p[property.LogFields.Key]), Separator: t.sep, Null: `\N`, MaxLine: t.MaxLine}
	if p.has(property.NullFormat.Key) {
		o.Null = p[property.NullFormat.Key]
	}
	return o
}

// ChargeTo sets what is charged for the inputs and readers that are created from now on.
func (t *Table) ChargeTo(memory *budget.Buffers) { t.files.Memory = memory }

// DecompressOn lets idle cores help to decompress long files.
func (t *Table) DecompressOn(cores textfile.Cores) { t.files.Cores = cores }

// needsLines reports whether a file that begins with head contains JSON records that are not laid out one per line.
func (t *Table) needsLines(head []byte) bool {
	if t.Envelope.HasBatches() {
		return textfile.NeedsValueLines(head)
	}
	if !t.Format.JSON {
		return false
	}
	switch t.Framing.(type) {
	case textfile.AnyLine, textfile.Newline:
	default:
		return false
	}
	if t.jsonRecords != "" {
		return t.jsonRecords == property.RecordsAreValues
	}
	if property.Exact.Get(t.spec.props) {
		return textfile.NeedsValueLines(head)
	}
	if items, isArray := bytes.CutPrefix(bytes.TrimSpace(head), []byte("[")); isArray {
		if isEmpty := string(bytes.TrimSpace(items)) == "]"; isEmpty {
			return true
		}
	}
	if len(t.Types) > 0 && datatype.IsNested(t.Types[0]) && bytes.HasPrefix(bytes.TrimSpace(head), []byte("[")) {
		return false // a record may be an array of the columns' values, the first of them an object
	}
	return textfile.NeedsObjectLines(head)
}

// asLines rewrites text so that each JSON record is on its own line. It is used for files for which needsLines is true.
func (t *Table) asLines(text io.Reader) io.Reader {
	if p := t.spec.props; property.Exact.Get(p) || property.JSONRecords.Get(p) != "" {
		return textfile.ValueLines(text)
	}
	return textfile.ObjectLines(text)
}

// JoinFile prepares the table to read a range that does not start at the beginning of its file. The reader start must be positioned at the first byte of
// the file; about HeadBytes bytes are consumed from it. undivided is true if those bytes show that the file cannot be split into ranges, regardless of
// its name.
func (t *Table) JoinFile(path string, start io.Reader) (undivided bool, err error) {
	head := make([]byte, min(t.HeadBytes(), textfile.HeadBytes))
	n, err := io.ReadFull(start, head)
	if head = head[:n]; err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return false, err
	}
	if t.files.IsUndivided(head) {
		return true, nil
	}
	text := &textfile.Input{
		Reader: io.MultiReader(bytes.NewReader(head), start), Head: bytes.TrimPrefix(head, []byte("\xef\xbb\xbf")),
	}
	if err := t.chooseReader(path, text); err != nil {
		return false, err
	}
	if t.needsLines(text.Head) || t.needsWholeFile() {
		return true, nil
	}
	if t.detector == nil {
		return false, nil
	}
	_, notes := t.readForm(path, text)
	return notes.undivided, notes.err
}

// HeadBytes returns how many bytes of a file's start JoinFile usually reads.
func (t *Table) HeadBytes() int64 {
	switch {
	case t.detector != nil:
		return csvform.HeadBytes
	case t.Format.JSON || t.files.Guess || t.choice != nil:
		return textfile.HeadBytes
	}
	return textfile.MagicBytes
}

// LongRecord returns the error to report when the file at path has a record longer than MaxLine. It returns nil if such a record is read as a row of
// NULLs. A single JSON record can hold all the data of a file, so a JSON table with winnow.exact fails instead of skipping the record.
func (t *Table) LongRecord(path string) error {
	if !t.Format.JSON || !property.Exact.Get(t.spec.props) {
		return nil
	}
	return diag.Errorf(diag.Limit, "%s has a JSON record of more than %d bytes", path, t.MaxLine).
		WithHint("raise the property '%s' on a table for these files (winnow infer generates one), or write one record per line", property.MaxLine.Key)
}

// NewReader returns a reader of the records of the table's files.
func (t *Table) NewReader() *textfile.Reader {
	r := textfile.NewReader(t.Framing, t.MaxLine)
	r.Ignored, r.Memory = t.ignored(), t.files.Memory
	return r
}

// ignored returns the rules for skipping records that hold no data, such as comments and blank lines. The rules come from winnow-specific table
// properties.
func (r *reader) ignored() textfile.Ignored {
	p := r.spec.props
	return textfile.Ignored{Comment: []byte(p[property.CommentPrefix.Key]), Blank: r.skipsBlank, Separator: r.sep}
}

// Splittable reports whether the files of a table can be split into byte ranges that are read independently. It is false for a file whose name has a
// compression extension, and for tables whose format or properties need a file to be read from its start.
// format is a result of TaskFormat.
func Splittable(format string, properties map[string]string, path string) bool {
	return !textfile.HasCompressedName(path) && SplitsText(format, properties)
}

// SplitsText is like Splittable for the text of files, whether or not they are compressed.
func SplitsText(format string, properties map[string]string) bool {
	f, err := Lookup(format)
	if err != nil {
		return false
	}
	s := &spec{props: newProps(properties)}
	if s.props.has(property.RecordStart.Key) && !strings.HasSuffix(format, entriesSuffix) {
		return false
	}
	return s.isSplittable(f)
}

func (s *spec) isSplittable(f *Format) bool {
	framing, err := s.framing(f)
	rewrites := f.unwrap != nil || f.reorders(s.props) || f.envelopeOf(s.props).Rewrites()
	if err != nil || framing.Overlap() < 0 || rewrites {
		return false
	}
	if c, err := s.charset(); err != nil || c.IsUTF16() {
		return false
	}
	header, err1 := property.Header.Read(s.props)
	footer, err2 := property.Footer.Read(s.props)
	return err1 == nil && err2 == nil && header <= 1 && footer == 0
}

// lineFraming returns the record framing that the table's properties specify for a line-based format.
func lineFraming(p props) (textfile.Framing, error) {
	if pattern, ok := p.first(property.RecordStart.Key); ok {
		f, err := textfile.NewEntries(pattern)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "property %q: %w", property.RecordStart.Key, err).
				WithHint(`it is a regular expression that matches how an entry begins, such as '\\d{4}-\\d\\d-\\d\\d '`)
		}
		f.Events = p.detects(property.DetectEvents) && property.Envelope.Get(p) == "" // an envelope marks its events
		if property.IgnoreColors.Get(p) {
			f.IgnoreColours()
		}
		return f, nil
	}
	// Hive's reader looks at the record delimiter only; then a CR is data even before a newline.
	if text, ok := p.first(property.RecordDelimiter.Key); ok {
		return delimiterFraming(property.RecordDelimiter.Key, unescapeDelimiter(text))
	}
	// Hive's reader ignores LINES TERMINATED BY '\n'. Here it makes a lone CR data, while CRLF still ends a line.
	text, ok := p.first(property.LineDelimiter.Key)
	if !ok {
		return textfile.AnyLine{}, nil
	}
	if end := unescapeDelimiter(text); end != "\n" {
		return delimiterFraming(property.LineDelimiter.Key, end)
	}
	return textfile.Newline{}, nil
}

func delimiterFraming(key, end string) (textfile.Framing, error) {
	if end == "\r\n" && key == property.LineDelimiter.Key {
		return textfile.Newline{}, nil
	}
	if len(end) > 1024 {
		return nil, diag.Errorf(diag.Config, "property %q is longer than 1024 bytes", key)
	}
	return textfile.NewExactEnd(end), nil
}

func unescapeDelimiter(text string) string {
	if c, ok := escapedByte(text); ok {
		return string([]byte{c})
	}
	switch text {
	case "10": // Hive's form of a byte's number
		return "\n"
	case `\r\n`:
		return "\r\n"
	}
	return text
}

// Advise returns warnings about the values of a file that did not parse; see textvalue.Advise.
func (t *Table) Advise(path string, columns []textvalue.Unread) warning.List {
	return textvalue.Advise(t.spec.props, path, columns)
}
