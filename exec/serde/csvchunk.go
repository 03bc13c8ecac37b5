package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/csvform"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/textscan"
)

// csvChunk decodes many CSV records at once, and touches only the needed fields. Records with stray or unclosed quotes
// are decoded one by one.
type csvChunk struct {
	*csv
	scanner   *textscan.QuotedScanner
	records   cutter
	multiline bool      // line breaks within quotes are data
	late      []int     // the needed columns without a condition
	rewritten [256]bool // the bytes that unescape may drop or change
}

// newCSVChunk wraps d in a ChunkDecoder if records are lines and all special characters are ASCII. Otherwise it returns d.
func newCSVChunk(framing textfile.Framing, d *csv) Decoder {
	records, lines := newCutter(framing)
	c := &csvChunk{csv: d, records: records, late: colbuf.Unconditional(d.place, d.where)}
	switch framing.(type) {
	case textfile.QuotedLines, csvform.Lines:
		c.multiline = true
	}
	q := textscan.Quoting{Sep: d.sep, Quote: d.quote, Escape: d.escape, Doubled: !d.spark}
	if d.escape == d.quote {
		q.Escape, q.Doubled = 0, true
	}
	c.scanner = textscan.NewQuotedScanner(q, colbuf.Unconditional(d.place, nil))
	if c.scanner == nil || !lines && !c.multiline {
		return d
	}
	c.rewritten[d.quote], c.rewritten[d.escape], c.rewritten['\r'] = true, true, !d.spark
	return c
}

// DecodeChunk implements ChunkDecoder.
func (d *csvChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.texts.Counts = &out.Counts
	d.records.begin(b)
	d.scanner.Reset(b)
	for from := 0; from < len(b); {
		to, next, n := d.split(b, from)
		mayBeBlank := to == from || d.spark && b[from] <= ' '
		switch {
		case n == 0 || mayBeBlank:
			d.decode(b[from:to], out)
		case d.trailing && n == d.width+1 && b[to-1] == d.sep:
			d.row(n-1, out)
		default:
			d.row(n, out)
		}
		from = next
	}
	out.CountBadUTF8(row)
	return nil
}

// split scans the record of b that begins at from. It returns its end, the start of the next record, and the number of
// its fields, which is 0 if it needs the record-at-a-time decoder.
func (d *csvChunk) split(b []byte, from int) (to, next, fields int) {
	if d.multiline {
		return textfile.NextQuoted(d.records.framing, d.scanner, b, from, true)
	}
	to, next = d.records.next(b, from)
	if to > from {
		if end, n := d.scanner.Record(from, to); end == to {
			fields = n
		}
	}
	return to, next, fields
}

// row adds the row of a record of n fields, unless a condition rejects it.
func (d *csvChunk) row(n int, out *colbuf.Columns) {
	d.countFields(n, out)
	n = min(n, d.width)
	for i := range d.where {
		cond := &d.where[i]
		c := out.Cols[cond.Output]
		d.column(c, cond.Column, n)
		if !cond.Holds(c) {
			out.LeaveOut()
			return
		}
	}
	for _, col := range d.late {
		d.column(out.Cols[d.place[col]], col, n)
	}
	out.AddRows(1)
}

// column appends field col of the current record to c. n is the number of fields in the record; a missing field is NULL.
func (d *csvChunk) column(c *colbuf.Column, col, n int) {
	if col >= n {
		c.AppendNull()
		return
	}
	b := d.scanner.Field(col)
	quoted := len(b) > 0 && b[0] == d.quote
	if quoted {
		b = b[1 : len(b)-1]
	}
	switch {
	case !d.scanner.Special:
	case quoted:
		b = d.unescape(b)
	case d.dropsEscapes() && bytes.IndexByte(b, d.escape) >= 0:
		for len(b) > 0 && b[0] == d.escape { // opencsv heeds no escape before the text of a field
			b = b[1:]
		}
		b = d.unescape(b)
	}
	d.value(c, b)
}

// dropsEscapes reports whether an escape that escapes nothing is removed, as by opencsv.
func (d *csvChunk) dropsEscapes() bool { return d.cutter == nil && !d.spark }

// unescape returns the value of a field of a regular record. b is the field without its enclosing quotes.
func (d *csvChunk) unescape(b []byte) []byte {
	value := d.field[:0]
	for i := 0; i < len(b); i++ {
		c := b[i]
		if d.rewritten[c] {
			more := i+1 < len(b)
			switch {
			case c == '\r' && more && b[i+1] == '\n':
				continue
			case c == '\r':
				c = '\n'
			case more && (b[i+1] == d.quote || b[i+1] == c):
				i++
				c = b[i]
			case d.dropsEscapes():
				continue
			}
		}
		value = append(value, c)
	}
	d.field = value
	return value
}
