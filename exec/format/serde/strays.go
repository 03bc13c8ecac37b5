package serde

import (
	"slices"

	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file reads strays: lines that the reader of their file does not explain, but that have a format of their own.
// They are common where a program's format has changed within a file, and among the payloads of containers. The values
// of a stray depend only on the line, never on the other records that a scan decodes.

// strayRules is what all decoders of a table with property.DetectFormat share.
type strayRules struct {
	found func(in *Inferred, line []byte, kept bool) // see Table.EachStray; usually nil
}

// strays decodes strays for another decoder. A nil *strays decodes none.
type strays struct {
	spec     *spec
	need     Need // without conditions
	filter   rowFilter
	formatOf func(line []byte) *Inferred
	formats  map[*Inferred]*strayFormat
	// newOwn makes the decoder of the declared format, if that keeps the text of strays in a column.
	newOwn  func(*spec, Need) (Decoder, error)
	own     Decoder
	spare   *colbuf.Columns // take the values for the columns that have one already
	skipped []int           // the columns whose values always go there
	view    colbuf.Columns
	walker  JSONWalker
	colours *colourFilter
	err     error
}

type strayFormat struct {
	Decoder
	fills bool // it may have a value for a needed column
	hides bool // the scan reads all columns, and this format has more
}

// newStrays returns nil unless the table detects formats.
func newStrays(s *spec, need Need, newOwn func(*spec, Need) (Decoder, error)) *strays {
	if s.strays == nil || len(need.Columns) == 0 {
		return nil
	}
	d := &strays{spec: s, need: need, filter: newRowFilter(need), newOwn: newOwn, colours: newColourFilter(s.props)}
	for place, column := range need.Columns {
		isSkipped := s.inPayload && slices.Contains(s.skipped, s.origin(column))
		if isInMessage := newOwn != nil && s.skips(0, column); isSkipped || isInMessage {
			d.skipped = append(d.skipped, place)
		}
	}
	d.need.Where, d.need.Mem = nil, nil
	d.need.Named = need.Named || d.keepsText() || len(need.Columns) < len(s.Columns)
	return d
}

func (d *strays) keepsText() bool { return d.spec.inPayload || d.newOwn != nil }

// Err returns the first error of a decoder.
func (d *strays) Err() error {
	if d == nil {
		return nil
	}
	return d.err
}

func (d *strays) check(err error) bool {
	if d.err == nil {
		d.err = err
	}
	return err == nil
}

// add is like Decoder.Decode for a stray. It does nothing and returns false if rec is none.
func (d *strays) add(rec []byte, out *colbuf.Columns) bool {
	f := d.find(rec)
	if f != nil {
		d.addAs(f, rec, out, !d.spec.inPayload) // outside a payload, only the declared format keeps the text
	}
	return f != nil
}

// complete is like add for a record that the declared format reads, but for some columns.
func (d *strays) complete(rec []byte, out *colbuf.Columns) bool {
	f := d.find(rec)
	if f == nil || d.own == nil {
		return false
	}
	d.addAs(f, rec, out, true)
	return true
}

// addAs adds the row of rec. ownFirst says that the values of the declared format take precedence.
func (d *strays) addAs(f *strayFormat, rec []byte, out *colbuf.Columns, ownFirst bool) {
	out.Truncate(out.Rows())
	d.filter.begin(out)
	out.AddNullRow()
	if f.hides {
		out.Counts.UnknownKeys++
	}
	switch {
	case d.own == nil:
		d.fill(f, rec, out)
	case !ownFirst:
		d.fill(f, rec, out)
		d.fill(d.own, rec, out)
	default:
		d.fill(d.own, rec, out)
		d.fill(f, rec, out)
	}
	d.filter.end(out)
}

// fill decodes line into the NULL values of the last row of out.
func (d *strays) fill(decoder Decoder, line []byte, out *colbuf.Columns) {
	row := out.Rows() - 1
	d.view = colbuf.Columns{Cols: d.view.Cols[:0]}
	d.view.Counts.Unread = "-" // so that no example is copied
	d.view.AddRows(row)
	for i, c := range out.Cols {
		if !c.IsNull(row) || decoder != d.own && slices.Contains(d.skipped, i) {
			c = d.spare.Cols[i]
		}
		for c.N < row { // decoders expect columns of equal length
			c.AppendNull()
		}
		c.Truncate(row)
		d.view.Cols = append(d.view.Cols, c)
	}
	d.check(decoder.Decode(line, &d.view))
	out.Counts.UnknownKeys += d.view.Counts.UnknownKeys
	for _, c := range d.spare.Cols {
		c.Truncate(min(c.N, row))
	}
}

// find returns the format of line, or nil if it is not a stray.
func (d *strays) find(line []byte) *strayFormat {
	if d == nil {
		return nil
	}
	if plain := d.colours.strip(line); !MayBeObject(plain) { // the decoder of JSON knows no colour codes
		line = plain
	}
	if len(line) == 0 || line[0] == ' ' || line[0] == '\t' {
		return nil
	}
	if d.formats == nil {
		d.prepare()
	}
	in := d.formatOf(line)
	if in == nil || (!d.spec.inPayload && !d.standsAlone(in, line)) {
		return nil
	}
	if found := d.spec.strays.found; found != nil {
		found(in, line, d.keepsText())
	}
	f := d.format(in)
	if f != nil && !f.fills && d.keepsText() { // the declared format gives the same row
		return nil
	}
	return f
}

// standsAlone reports whether a line outside an envelope is a stray. Without a time, an entry may continue another.
// A record that holds a line needs the reader of a file.
func (d *strays) standsAlone(in *Inferred, line []byte) bool {
	if in.Layout {
		return logtime.BeginsEvent(firstLineOf(line))
	}
	return d.keepsText() || !d.walker.HoldsLine(line)
}

// prepare waits for the first line that may be a stray, since most scans meet none.
func (d *strays) prepare() {
	d.formatOf, d.formats = inference.OfLines(), map[*Inferred]*strayFormat{}
	d.spare = d.spec.spareColumns(d.need)
	if d.newOwn == nil {
		return
	}
	alone := *d.spec
	alone.strays = nil
	if own, err := d.newOwn(&alone, d.need); d.check(err) {
		d.own = own
	}
}

func (s *spec) spareColumns(need Need) *colbuf.Columns {
	need.Mem = nil
	spare := newColumns(s.types, need, true)
	for i, c := range spare.Cols {
		c.Number = s.origin(need.Columns[i]) + 1
	}
	return spare
}

// format returns the decoder for a definition, or nil after an error.
func (d *strays) format(in *Inferred) *strayFormat {
	f, ok := d.formats[in]
	if ok {
		return f
	}
	f, err := d.newFormat(in)
	d.check(err)
	d.formats[in] = f
	return f
}

func (d *strays) newFormat(in *Inferred) (*strayFormat, error) {
	names := d.spec.names()
	if in.Format != "json" { // only JSON follows mappings
		for i, name := range names {
			names[i] = writtenKey(d.spec.props, name)
		}
	}
	m, err := d.spec.match(in, names)
	if err != nil {
		return nil, err
	}
	m.inPayload = d.spec.inPayload
	lacks := len(m.unknown) > 0
	if in.Layout { // an entry need not have its other fields
		lacks = slices.Contains(m.unknown, "message")
	}
	f := &strayFormat{hides: !d.need.Named && lacks}
	isOwn := func(column int) bool { return m.places[column] < m.own }
	f.fills = m.format.ByName || m.props.has(property.RegexFurther.Key) || slices.ContainsFunc(d.need.Columns, isOwn)
	if f.Decoder, err = m.format.decoder(m.spec, m.need(d.need)); err != nil {
		return nil, err
	}
	return f, nil
}
