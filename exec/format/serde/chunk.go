package serde

import (
	"slices"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// delimitedChunk decodes many records at once. It lists the positions of the delimiters around the needed fields, or of
// all delimiters if records differ in their number of fields, and leaves the rest to a columnDecoder. Chunks with lone
// CRs, or with an escape at the end of a record, are decoded record by record.
type delimitedChunk struct {
	*delimited
	columnDecoder
	framing textfile.Framing
	end     byte // the last byte of each record
	lines   lineKind
	text    []byte // the current chunk
	pos     []uint32
	even    bool                    // pos has the delimiters of picks; else all delimiters
	picks   *textscan.DelimiterMask // the delimiters around needed fields; nil if the last records differed in their number of fields
	first   []uint32                // per record, if not even: index in pos of the delimiter after its first field
	crlf    bool                    // some records end with CRLF
	inner   nestedSpans
}

type lineKind uint8

const (
	lineAny     lineKind = iota // CR, LF or CRLF
	lineNewline                 // LF or CRLF
	lineExact                   // one byte
)

// newDelimitedChunk wraps d in a ChunkDecoder if the framing ends records with a single byte. Otherwise it returns d.
func newDelimitedChunk(d *delimited, framing textfile.Framing) Decoder {
	c := &delimitedChunk{delimited: d, framing: framing, end: '\n'}
	switch f := framing.(type) {
	case textfile.AnyLine:
		c.lines = lineAny
	case textfile.Newline:
		c.lines = lineNewline
	case textfile.ExactEnd:
		end := f.End()
		if len(end) != 1 {
			return d
		}
		c.lines, c.end = lineExact, end[0]
	default:
		return d
	}
	c.columnDecoder = newColumnDecoder(c, &d.Parser, d.place, d.where)
	c.hasNull = true
	c.expect(len(c.place))
	return c
}

// DecodeChunk implements ChunkDecoder.
func (d *delimitedChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	if len(b) == 0 {
		return nil
	}
	if b[len(b)-1] != d.end || d.seps[0] == d.end {
		return decodeEach(d, d.framing, b, out)
	}
	rows, marks := d.delimiters(b)
	ok := false
	if d.crlf, ok = d.lineEnds(b, marks); !ok {
		return decodeEach(d, d.framing, b, out)
	}
	if d.escapes = d.Escaped && marks.Extra; d.escapes {
		escaped := func(c byte) bool { return textscan.CountPairs(b, d.Escape, c) > 0 }
		if d.Escape == d.seps[0] || d.Escape == d.end || escaped(d.end) || d.crlf && escaped('\r') {
			return decodeEach(d, d.framing, b, out)
		}
		if escaped(d.seps[0]) {
			d.dropEscaped(b)
		}
	}
	d.Counts = &out.Counts
	d.countFields(rows, out)
	row := out.Rows()
	d.text = b
	d.selectAll(rows)
	d.addRows(out)
	if !marks.ASCII {
		out.CountBadUTF8(row)
	}
	return nil
}

// delimiters stores the positions of the needed delimiters of b in d.pos and returns the number of records in b.
func (d *delimitedChunk) delimiters(b []byte) (rows int, marks textscan.Marks) {
	extra := d.end
	if d.Escaped {
		extra = d.Escape
	}
	if d.even = false; d.picks != nil {
		if d.pos, marks, d.even = d.picks.List(d.pos[:0], b, d.seps[0], d.end, extra); d.even {
			return len(d.pos) / d.picks.Each(), marks
		}
	}
	d.pos, marks = textscan.Fields(d.pos[:0], b, d.seps[0], d.end, extra)
	d.ragged(b)
	d.expect(d.stride())
	return len(d.first) - 1, marks
}

// dropEscaped stores the positions of all delimiters of b in d.pos, except for the escaped ones.
func (d *delimitedChunk) dropEscaped(b []byte) {
	if d.even {
		d.pos, _ = textscan.Fields(d.pos[:0], b, d.seps[0], d.end, d.end)
		d.even = false
	}
	kept := d.pos[:0]
	for _, at := range d.pos {
		run := at
		for run > 0 && b[run-1] == d.Escape {
			run--
		}
		if (at-run)%2 == 0 {
			kept = append(kept, at)
		}
	}
	d.pos = kept
	d.ragged(b)
}

// expect prepares the decoder for records with the given number of fields, or 0 if that is unknown.
func (d *delimitedChunk) expect(fields int) {
	if d.picks = nil; fields == 0 {
		return
	}
	list, last := make([]bool, fields), fields-1
	for col, place := range d.place[:min(fields, len(d.place))] {
		if place < 0 {
			continue
		}
		before, after := col-1, col
		if col == 0 {
			before = last
		}
		if d.takesRest(col) {
			after = last
		}
		list[before], list[after] = true, true
	}
	// At least one delimiter per record is listed, so that records can be counted.
	list[last] = list[last] || !slices.Contains(list, true)
	d.picks = textscan.NewDelimiterMask(fields, func(i int) bool { return list[i] })
}

// takesRest reports whether the field for column col extends to the end of the record, including any delimiters.
func (d *delimitedChunk) takesRest(col int) bool { return d.rest && col == len(d.place)-1 }

// lineEnds inspects the record terminators in b. ok reports whether every record ends with the byte d.end. crlf reports whether some terminators include
// a CR before that byte.
func (d *delimitedChunk) lineEnds(b []byte, marks textscan.Marks) (crlf, ok bool) {
	if d.lines == lineExact || !marks.CR {
		return false, true
	}
	pairs := textscan.CountPairs(b, '\r', '\n')
	return pairs > 0, d.lines == lineNewline || pairs == textscan.Count(b, '\r')
}

// ragged stores in d.first the index in d.pos of each record's first delimiter, for records with varying numbers of fields. d.first has one more entry
// than there are records.
func (d *delimitedChunk) ragged(b []byte) {
	d.first = append(d.first[:0], 0)
	for i, p := range d.pos {
		if b[p] == d.end {
			d.first = append(d.first, uint32(i+1))
		}
	}
}

// stride returns the number of fields per record, or 0 if records differ.
func (d *delimitedChunk) stride() int {
	fields := d.first[1]
	for r, i := range d.first {
		if i != uint32(r)*fields {
			return 0
		}
	}
	return int(fields)
}

// countFields counts the records with more or fewer fields than the table has columns, and those with one field.
func (d *delimitedChunk) countFields(rows int, out *colbuf.Columns) {
	columns, extra, single, few := len(d.place)-d.surplus, 0, 0, 0
	switch {
	case !d.even:
		for r := range rows {
			if n := int(d.first[r+1] - d.first[r]); n > columns {
				extra++
			} else if n == 1 {
				single++
			} else if n < columns {
				few++
			}
		}
	case d.picks.Fields() > columns:
		extra = rows
	case d.picks.Fields() == 1:
		single = rows
	case d.picks.Fields() < columns:
		few = rows
	}
	out.Counts.FewFields += int64(few)
	if !d.rest {
		out.Counts.ExtraFields += int64(extra)
	}
	if columns > 1 {
		out.Counts.NoDelimiter += int64(single)
	}
}

// column implements fieldSource.
func (d *delimitedChunk) column(c *colbuf.Column, b []byte) {
	switch {
	case c.Kind == colbuf.KindStruct && d.entryKeysPlain(c):
		d.entries(c, b)
	case d.splitsAtOnce(c, b):
		d.nested(c, b)
	default:
		d.columnDecoder.column(c, b)
	}
}

// appendField implements fieldSource.
func (d *delimitedChunk) appendField(c *colbuf.Column, b []byte) { d.value(c, b, 1) }

// spans implements fieldSource.
func (d *delimitedChunk) spans(col int) []byte {
	if d.even {
		d.spansEven(col)
	} else {
		d.spansRagged(col)
	}
	if d.crlf && (!d.even || col >= d.picks.Fields()-1 || d.takesRest(col)) {
		d.trimCR(d.text)
	}
	return d.text
}

func (d *delimitedChunk) spansEven(col int) {
	from, to, picks := d.from, d.to[:len(d.from)], d.picks
	last, step := picks.Fields()-1, picks.Each()
	if col > last {
		for r := range from {
			from[r], to[r] = missing, 0
		}
		return
	}
	// before and after are the indexes in pos of the delimiters around the field, relative to the start of the record. The delimiter before the
	// first field is the end of the previous record.
	before, after := picks.Slot(last)-step, picks.Slot(last)
	if col > 0 {
		before = picks.Slot(col - 1)
	}
	if !d.takesRest(col) {
		after = picks.Slot(col)
	}
	if d.all {
		if before < 0 && len(from) > 0 {
			from[0], to[0] = 0, d.pos[after]
			from, to, before, after = from[1:], to[1:], before+step, after+step
		}
		pos, to := d.pos, to[:len(from)]
		for r := range from {
			from[r], to[r] = pos[before]+1, pos[after]
			before, after = before+step, after+step
		}
		return
	}
	for k, r := range d.sel[:len(from)] {
		i := int(r) * step
		begin := uint32(0)
		if i+before >= 0 {
			begin = d.pos[i+before] + 1
		}
		from[k], to[k] = begin, d.pos[i+after]
	}
}

func (d *delimitedChunk) spansRagged(col int) {
	rest := d.takesRest(col)
	for k, r := range d.sel {
		i := d.first[r] + uint32(col)
		if i >= d.first[r+1] {
			d.from[k], d.to[k] = missing, 0
			continue
		}
		d.from[k] = 0
		if i > 0 {
			d.from[k] = d.pos[i-1] + 1
		}
		if rest {
			i = d.first[r+1] - 1
		}
		d.to[k] = d.pos[i]
	}
}

// trimCR removes the CR of a CRLF from the fields that end a record.
func (d *delimitedChunk) trimCR(b []byte) {
	for r, to := range d.to {
		if d.from[r] != missing && b[to] == d.end && to > d.from[r] && b[to-1] == '\r' {
			d.to[r] = to - 1
		}
	}
}
