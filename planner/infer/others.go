package infer

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds the files and lines of a sample that have another format than the table. It reads the sample as a
// scan would, so that the two cannot disagree. merge.go adds their columns.

// DetectsFormats reports whether the options leave the format of each file open.
func (o Options) DetectsFormats() bool {
	return !o.Plain && o.Log == "" && (o.Format == "" || o.Format == FormatLog)
}

// CanDetectFormats reports whether a table with the format of g can also read files of other formats.
func (g *Guess) CanDetectFormats() bool {
	f, _ := g.serDe()
	return !g.isVague() && !g.fixed && f.DetectsFormats()
}

// NamesFields reports whether files with the format of g can fill the columns of another table by name.
func (g *Guess) NamesFields() bool { return !g.isColumnar() && !g.isVague() && g.Records > 0 }

// HasPayloads reports whether the records of g hold the lines of other programs.
func (g *Guess) HasPayloads() bool {
	e := envelope.Find(propOf(g.Props, property.Envelope.Key))
	return (e != nil && e.Payload != "") || slices.Contains(g.detect, property.DetectPayload)
}

// detectFormats sets the property by which scans read other formats, if g can have it.
func (g *Guess) detectFormats(samples []Sample) bool {
	if !g.CanDetectFormats() {
		return false
	}
	g.detect = append(g.detect, property.DetectFormat)
	holdsLines := func(s Sample) bool { return serde.HoldLines(s.Text) }
	if g.SerDe == jsonSerDe && slices.ContainsFunc(samples, holdsLines) {
		g.detect = append(g.detect, property.DetectPayload)
	}
	g.replaceTable(property.Detect.Key, strings.Join(g.detect, ","))
	return true
}

func (g *Guess) replaceTable(key, value string) {
	g.Table = slices.DeleteFunc(g.Table, func(p Prop) bool { return p.Key == key })
	g.setTable(key, value)
}

// otherFormat is the sampled text of one format other than that of the table.
type otherFormat struct {
	*serde.Inferred
	files []Sample // whole files, or else
	lines []byte
	// kept says that a column has the text of the lines, so that nothing is lost without their fields.
	kept    bool
	shipped bool     // the lines are in records of the declared JSON
	outer   []string // the columns of the envelope around the lines
}

// OpenWith opens the table of g with one more string column, for text in the given encoding.
func (g *Guess) OpenWith(column, encoding string) (*serde.Table, error) {
	f, _ := g.serDe()
	spec := g.inferred().Spec
	spec.Columns = append(spec.Columns, serde.Column{Name: column, Type: datatype.String})
	spec.Props[property.Encoding.Key] = encoding
	return f.Open(spec)
}

// otherFormats returns the other formats in samples, those of files first.
func (g *Guess) otherFormats(samples []Sample) ([]*otherFormat, error) {
	t, err := g.OpenWith("$stray", "UTF-8")
	if err != nil {
		return nil, err
	}
	var files, lines formatList
	for _, s := range samples {
		text, err := recordsIn(t, s)
		if err != nil {
			continue // the scan reports the file
		}
		if in := t.Inferred(); in != nil {
			other := files.of(otherFormat{Inferred: in})
			other.files = append(other.files, s)
		}
		outer, isOwnJSON := t.EnvelopeColumns(), t.Inferred() == nil && t.Format.JSON
		err = t.EachStray(text, func(in *serde.Inferred, line []byte, kept bool) {
			other := lines.of(otherFormat{Inferred: in, kept: kept, shipped: kept && isOwnJSON, outer: outer})
			other.lines = append(other.lines, payloadLines([]cell{{text: string(line)}})...)
		})
		if err != nil {
			return nil, err
		}
	}
	return append(files, lines...), nil
}

// recordsIn opens s as a file of t, and returns its text.
func recordsIn(t *serde.Table, s Sample) ([]byte, error) {
	in, err := t.OpenInput(textfile.UncompressedName(s.Path), bytes.NewReader(joined([]Sample{s}).Text), warning.Discard)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	text, _ := io.ReadAll(in) // a sample may end within a record
	return text, nil
}

type formatList []*otherFormat

// of returns the entry that is like f, and adds it if necessary.
func (l *formatList) of(f otherFormat) *otherFormat {
	for _, old := range *l {
		isAlike := old.What == f.What && old.Props[property.Regex.Key] == f.Props[property.Regex.Key]
		if isAlike && old.kept == f.kept && old.shipped == f.shipped && slices.Equal(old.outer, f.outer) {
			return old
		}
	}
	*l = append(*l, &f)
	return &f
}

// table returns the columns of f with the types that all of its text shows.
func (f *otherFormat) table() *Guess {
	s := Sample{Text: ansi.Strip(f.lines), Whole: true}
	var g *Guess
	switch {
	case f.files != nil:
		g = fileTable(f.files)
	case f.Inferred == objectLine:
		g = objectTable([]Sample{s})
	case f.Inferred == pairsLine:
		g = pairsTable(s, linesOf(s.Text))
	case f.Layout:
		return entriesTable(f.Inferred, linesOf(s.Text))
	default:
		at := slices.IndexFunc(lineLogs(), func(l lineLog) bool { return l.inferred() == f.Inferred })
		g = lineLogs()[at].table(linesOf(s.Text))
	}
	g = cmp.Or(g, &Guess{})
	for _, c := range f.Columns { // more text may suggest other names than the start, by which scans go
		if g.index(c.Name) < 0 {
			g.Columns = append(g.Columns, Column{Name: c.Name, Type: datatype.Name(c.Type), Sure: 100})
		}
	}
	return g
}
