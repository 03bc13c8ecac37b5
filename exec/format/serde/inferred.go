package serde

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file matches the columns of another format to those of a table, by name. A table with property.DetectFormat
// needs that for whole files (see filereader.go), and for single lines (see strays.go).

// Inferred is the definition that some text would have as a table of its own.
type Inferred struct {
	Spec
	Format string
	What   string // the format in words
	// Layout says that it is no known format. Its pattern may also match other logs, and miss their fields.
	Layout bool
}

// Inference tells the format of text. Each result is nil if the text has none that names its fields.
type Inference interface {
	// OfFile judges a file by its start.
	OfFile(path string, start []byte, whole bool) *Inferred
	// OfLines returns a function that judges a line by itself, and returns the same pointer for the same format.
	OfLines() func(line []byte) *Inferred
	// LinesWith returns patterns for the starts of the lines in which OfLines finds a column by its place.
	LinesWith(column string) []string
}

var inference Inference

// RegisterInference is called by package infer, which is built on this package.
func RegisterInference(i Inference) { inference = i }

// ofOwnFormat lists the properties of a table that say nothing about text in another format.
var ofOwnFormat = settings.ListOf(property.Header, property.RecordStart, property.CommentPrefix, property.SkipBlank,
	property.LineDelimiter, property.Regex, property.RegexFurther, property.RegexOthers, property.Envelope,
	property.Payload, property.JSONRecords, property.JSONRest, property.Detect)

// matched is an inferred definition that fills the columns of a table. Its own columns come first. The other columns of
// the table follow, since any record may have a key for them.
type matched struct {
	*spec
	format  *Format
	places  []int    // of each column of the table
	own     int      // the number of its own columns
	unknown []string // those of them that the table lacks
}

// match returns the definition that reads text of the format in for s. names has the name that each column of s has
// in such text.
func (s *spec) match(in *Inferred, names []string) (*matched, error) {
	f, err := Lookup(in.Format)
	if err != nil {
		return nil, err
	}
	p := maps.Clone(s.props)
	maps.DeleteFunc(p, func(key, _ string) bool { return ofOwnFormat.Find(key) != nil })
	maps.Copy(p, newProps(in.Props))
	if ReadsObjects(s.props) && in.Format == "regex" && takesRest(property.Regex.Get(p)) {
		p[property.Payload.Key] = "json"
	}
	m := &matched{format: f, own: len(in.Columns)}
	if m.spec, err = f.spec(Spec{Columns: slices.Clone(in.Columns), Props: p}); err != nil {
		return nil, err
	}
	m.logTimes, m.skipped, m.skippedFrom = true, s.skipped, s.skippedFrom
	m.origins = slices.Repeat([]int{-1}, m.own)
	for i, name := range names {
		at := in.columnFor(name, s, names)
		if at < 0 || m.origins[at] >= 0 {
			at = m.addColumn(name)
		}
		m.Columns[at].Type, m.types[at], m.origins[at] = s.types[i], s.types[i], s.origin(i)
		m.places = append(m.places, at)
	}
	for i, c := range in.Columns {
		if c.Name != "" && !slices.Contains(m.places, i) {
			m.unknown = append(m.unknown, c.Name)
		}
	}
	return m, m.joinNotations(s)
}

// columnFor returns the index of the column of in that fills the named column of s, or -1. A time that is only text,
// such as one without a year, goes into TimeText if the column time cannot hold it.
func (in *Inferred) columnFor(name string, s *spec, names []string) int {
	at := slices.Index(names, "time")
	needsInstant := at >= 0 && datatype.IsTimestamp(s.types[at])
	return slices.IndexFunc(in.Columns, func(c Column) bool {
		if needsInstant && in.HasTextTime() && c.Name == "time" {
			return name == TimeText
		}
		return c.Name == name
	})
}

// HasTextTime reports whether in is a log with a fixed place for a time that is not a timestamp.
func (in *Inferred) HasTextTime() bool {
	isText := func(c Column) bool { return c.Name == "time" && datatype.IsText(c.Type) }
	return in.Props[property.Regex.Key] != "" && slices.ContainsFunc(in.Columns, isText)
}

func (m *matched) addColumn(name string) int {
	m.Columns = append(m.Columns, Column{Name: name})
	m.types = append(m.types, nil)
	m.origins = append(m.origins, -1)
	if m.format.reorders(m.props) {
		m.props[property.LogFields.Key] += " " + strings.ReplaceAll(name, " ", "_")
	}
	return len(m.Columns) - 1
}

// joinNotations gives each column of the table its notation in s, with the time patterns of m before its own.
func (m *matched) joinNotations(s *spec) error {
	general, err := textvalue.TimePatterns(m.props[property.TimestampFormats.Key])
	all := make([]textvalue.Notation, slices.Max(append([]int{0}, m.origins...))+1)
	copy(all, s.notations)
	for i, origin := range m.origins[:m.own] {
		if origin < 0 {
			continue
		}
		var own textvalue.Notation
		if m.notations != nil {
			own = m.notations[i]
		}
		n := &all[origin]
		n.Formats, n.Currency = slices.Concat(own.Formats, general, n.Formats), cmp.Or(n.Currency, own.Currency)
	}
	m.notations = all
	return err
}

// origin returns the index that a column of s has in the table, or -1.
func (s *spec) origin(column int) int {
	if s.origins == nil {
		return column
	}
	return s.origins[column]
}

// need converts a Need of the table's columns.
func (m *matched) need(n Need) Need {
	n.Columns, n.Where = slices.Clone(n.Columns), slices.Clone(n.Where)
	for i, c := range n.Columns {
		n.Columns[i] = m.places[c]
	}
	for i, p := range n.Where {
		n.Where[i].Column = m.places[p.Column]
	}
	return n
}

// rowFilter checks conditions on rows that were decoded without them.
type rowFilter struct {
	where       []colbuf.Condition
	rows        []uint32
	start       int
	rejectNulls bool
}

func newRowFilter(need Need) rowFilter {
	return rowFilter{where: colbuf.NewConditions(need.Columns, need.Where)}
}

// begin lets out take any row.
func (f *rowFilter) begin(out *colbuf.Columns) {
	f.start, f.rejectNulls = out.Rows(), out.RejectNulls
	out.RejectNulls = false
}

// end removes the rows since begin that do not meet the conditions.
func (f *rowFilter) end(out *colbuf.Columns) {
	out.RejectNulls = f.rejectNulls
	if len(f.where) == 0 {
		return
	}
	f.rows = f.rows[:0]
	for i := range out.Rows() - f.start {
		f.rows = append(f.rows, uint32(i))
	}
	kept := f.rows
	for i := 0; i < len(f.where) && len(kept) > 0; i++ {
		kept = f.where[i].Keep(out.Cols[f.where[i].Output], f.start, kept)
	}
	for _, c := range out.Cols {
		c.Compact(f.start, kept)
	}
	out.Counts.LeftOut += int64(len(f.rows) - len(kept))
	out.Truncate(f.start + len(kept))
}

// postFiltered is a decoder that obeys Need.Where, around one that does not.
type postFiltered struct {
	all    ChunkDecoder
	filter rowFilter
}

// Decode implements Decoder.
func (d *postFiltered) Decode(rec []byte, out *colbuf.Columns) error {
	return d.apply(d.all.Decode, rec, out)
}

// DecodeChunk implements ChunkDecoder.
func (d *postFiltered) DecodeChunk(b []byte, out *colbuf.Columns) error {
	return d.apply(d.all.DecodeChunk, b, out)
}

func (d *postFiltered) apply(decode func([]byte, *colbuf.Columns) error, b []byte, out *colbuf.Columns) error {
	d.filter.begin(out)
	if err := decode(b, out); err != nil {
		return err
	}
	d.filter.end(out)
	return nil
}
