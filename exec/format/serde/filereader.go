package serde

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file chooses the reader for each file of a table with property.DetectFormat. Nearly all files have the declared
// format, and their first record shows it. Only for the others is a definition inferred, and kept for the next files.

// StartBytes is the length of the text from which the format of a file is inferred.
const StartBytes = 16 << 10

// mostReaders limits the inferred readers that a table keeps for later files.
const mostReaders = 64

// fileChoice is the state of a table that chooses readers.
type fileChoice struct {
	inferred []*reader
	start    []byte // of the file opened last, if it was needed
}

// DetectsFormats reports whether tables of f can have property.DetectFormat. Any line resembles delimited text, so
// its tables could not tell their own files from others.
func (f *Format) DetectsFormats() bool {
	return inference != nil && slices.Contains([]string{"json", "logfmt", "regex", EnvelopeName}, f.Name)
}

// chooseReader sets the reader for a file, and may read the start of its text for that. in.Head must be valid.
func (t *Table) chooseReader(path string, in *textfile.Input) (err error) {
	if t.choice == nil {
		return nil
	}
	r := t.knownReader(path, in.Head)
	if r == nil {
		if r, err = t.inferReader(path, in); err != nil {
			return err
		}
	}
	if r != t.reader {
		t.reader = r
		t.Forms++
	}
	return nil
}

// knownReader returns a reader that fits the head of a file, or nil.
func (t *Table) knownReader(path string, head []byte) *reader {
	if len(head) == 0 || t.own.fits(head) {
		return t.own
	}
	inJSON := envelope.OfJSON(head)
	for _, r := range t.choice.inferred {
		// One record does not tell these envelopes from other JSON, and no earlier file may decide that.
		isOfJSON := inJSON != nil || r.Envelope == envelope.Docker || r.Envelope.HasBatches()
		if isOfJSON && r.Envelope != inJSON {
			continue
		}
		if mayServe := !r.inferred.Layout || r.series == seriesOf(path); mayServe && r.fits(head) {
			return r
		}
	}
	return nil
}

// readStart sets c.start without consuming the text, and reports whether that is all of it.
func (c *fileChoice) readStart(in *textfile.Input) (whole bool, _ error) {
	b := bytes.NewBuffer(slices.Grow(c.start[:0], StartBytes+bytes.MinRead))
	_, err := io.CopyN(b, in.Reader, StartBytes)
	if mayBeDocker := bytes.HasPrefix(b.Bytes(), []byte(`{"log":`)); err == nil && mayBeDocker {
		_, err = io.CopyN(b, in.Reader, 16*StartBytes) // one part of a long line is longer than StartBytes
	}
	if err != nil {
		// The records before damage may be salvaged, so the reader of the text reports it.
		if _, damaged := errors.AsType[*textfile.DamagedError](err); !damaged && err != io.EOF {
			return false, err
		}
		in.Reader = failedReader{err}
	}
	in.Reader = io.MultiReader(bytes.NewReader(b.Bytes()), in.Reader)
	c.start = bytes.TrimPrefix(b.Bytes(), []byte("\xef\xbb\xbf"))
	in.Head = c.start[:min(len(c.start), len(in.Head))]
	return err == io.EOF, nil
}

// inferReader returns the reader for the start of a file. That is the declared one unless another is better, so that
// it reports the records of a damaged file.
func (t *Table) inferReader(path string, text *textfile.Input) (*reader, error) {
	whole, err := t.choice.readStart(text)
	if err != nil {
		return nil, err
	}
	start := t.choice.start
	in := inference.OfFile(path, bytes.Clone(start), whole)
	if in == nil {
		return t.own, nil
	}
	r, err := t.readerFor(in)
	if err != nil {
		return nil, fmt.Errorf("read %s as %s: %w", path, in.What, err)
	}
	if t.own.isAsGoodAs(r, start) {
		return t.own, nil
	}
	r.series = seriesOf(path)
	return r, nil
}

// seriesOf returns a path without its numbers. Files that differ in more may be those of different programs.
func seriesOf(path string) string {
	return strings.Join(strings.FieldsFunc(textfile.UncompressedName(path), unicode.IsDigit), "")
}

// readerFor returns a reader of the table's columns from files with the given definition.
func (t *Table) readerFor(in *Inferred) (*reader, error) {
	c, s := t.choice, t.own.spec
	if property.ShowsEveryLine(s.props) {
		in.Props = property.ForEveryLine(in.Props)
	}
	sameName := func(a, b Column) bool { return a.Name == b.Name }
	for _, r := range c.inferred {
		old := r.inferred
		if old.Format == in.Format && maps.Equal(old.Props, in.Props) && slices.EqualFunc(old.Columns, in.Columns, sameName) {
			return r, nil
		}
	}
	names := s.names()
	m, err := s.match(in, s.namesIn(in))
	if err != nil {
		return nil, err
	}
	hasPayloads := in.Format == EnvelopeName || ReadsObjects(m.props)
	for _, name := range names {
		if ofPayload := slices.Contains(names, writtenKey(s.props, name)); ofPayload && !hasPayloads {
			delete(m.props, property.Mapping.For(name).Key)
		}
	}
	m.strays = s.strays
	r, err := newReader(m.format, m.spec)
	if err != nil {
		return nil, err
	}
	r.inferred, r.matched, r.splittable = in, m, m.isSplittable(m.format)
	if len(c.inferred) < mostReaders {
		c.inferred = append(c.inferred, r)
	}
	return r, nil
}

// namesIn returns the names that the columns have in files of another format. A renamed column keeps its former one.
func (s *spec) namesIn(in *Inferred) []string {
	names, own := s.names(), in.names()
	for i, name := range names {
		if key := writtenKey(s.props, name); slices.Contains(own, key) && !slices.Contains(names, key) {
			names[i] = key
		}
	}
	return names
}

// logAmongTables returns the definition of the file opened last, if it is a log in an inferred table whose files have
// headers. That table cannot read it, but a query by path can be corrected.
func (t *Table) logAmongTables(path string) *Inferred {
	lacksHeader := t.detector.Header && t.detector.Skip > 0 && !t.byName && property.Exact.Get(t.spec.props)
	if inference == nil || !lacksHeader || csvform.HintsOf(path).Tabular || !isEvent(firstLineOf(t.head)) {
		return nil
	}
	return inference.OfFile(path, bytes.Clone(t.head[:min(len(t.head), StartBytes)]), false)
}

func (s Spec) names() (names []string) {
	for _, c := range s.Columns {
		names = append(names, c.Name)
	}
	return names
}

// Inferred returns the definition by which the file opened last is read, or nil if that is the declared one.
func (t *Table) Inferred() *Inferred { return t.inferred }

// EnvelopeColumns returns the names of the columns that the envelope of the file opened last fills.
func (t *Table) EnvelopeColumns() []string {
	if t.Envelope == nil {
		return nil
	}
	return t.spec.names()[:t.spec.outerColumns(t.Envelope)]
}

// needsWholeFile reports whether r cannot read the ranges into which files of the declared format are split.
func (r *reader) needsWholeFile() bool { return r.matched != nil && !r.splittable }

// hasPayloads reports whether the records of r hold lines that another program wrote.
func (r *reader) hasPayloads() bool {
	wrapsPayloads := r.Envelope != nil && r.Envelope.Payload != ""
	return wrapsPayloads || r.shipped || ReadsObjects(r.spec.props)
}

// EachStray calls found for each line that a scan of text would read in a format other than that of its file. The text
// consists of whole records of the file opened last. kept says that a column has the text of the line.
func (t *Table) EachStray(text []byte, found func(in *Inferred, line []byte, kept bool)) error {
	t.spec.strays.found = found
	defer func() { t.spec.strays.found = nil }()
	_, err := t.LastColumn(text)
	return err
}

// LastColumn returns the last column of text, which consists of whole records of the file opened last. It is valid
// until the next call.
func (t *Table) LastColumn(text []byte) (*colbuf.Column, error) {
	if t.last == nil || t.form != nil { // each file may have another form
		need := Need{Columns: []int{len(t.Types) - 1}, Named: true}
		d, err := t.NewDecoder(need)
		if err != nil {
			return nil, err
		}
		t.last = &probe{decoder: d, out: t.NewColumns(need)}
	}
	t.last.out.Truncate(0)
	return t.last.out.Cols[0], decodeEach(t.last.decoder, t.Framing, text, t.last.out)
}

// DecodeAll lets d, a decoder of t, decode text, which consists of whole records of the file opened last.
func (t *Table) DecodeAll(d Decoder, text []byte, out *colbuf.Columns) error {
	if chunks, ok := d.(ChunkDecoder); ok {
		return chunks.DecodeChunk(text, out)
	}
	return decodeEach(d, t.Framing, text, out)
}

// decodeEach decodes the whole records of b one by one.
func decodeEach(d Decoder, framing textfile.Framing, b []byte, out *colbuf.Columns) error {
	for len(b) > 0 {
		rec, n := framing.Next(b, true)
		if err := d.Decode(rec, out); err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}
