package serde

import (
	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/textscan"
)

// Classes of bytes in the blocks of a csvChunk.
const (
	csvSpecial = iota // separators, quotes, escapes and line ends
	csvInside         // quotes, escapes and line ends, which matter within quotes
)

// csvChunk decodes many records at once. It finds fields without quotes, and fields in quotes without escapes, by the classes of their
// bytes. Records with other fields are decoded one by one.
type csvChunk struct {
	*csv
	classes *textscan.Classes
	blocks  []textscan.Block
	cutter  cutter
	late    []int // the needed columns without a condition
	from    []int // per column of the table: start of its field in the current record
	to      []int // per column of the table: end of its field
}

// newCSVChunk returns a ChunkDecoder of d if records are lines and all special characters are ASCII, else d.
func newCSVChunk(s *spec, d *csv) (Decoder, error) {
	framing, err := csvFraming(s)
	if err != nil {
		return nil, err
	}
	c, ok := newCutter(framing)
	if !ok || d.sep >= 0x80 || d.quote >= 0x80 || d.escape >= 0x80 {
		return d, nil
	}
	inside := func(b byte) bool { return b == d.quote || b == d.escape || b == '\n' || b == '\r' }
	special := func(b byte) bool { return b == d.sep || inside(b) }
	columns := len(d.place)
	return &csvChunk{csv: d, cutter: c, classes: textscan.NewClasses(special, inside), late: colbuf.Unconditional(d.place, d.where),
		from: make([]int, columns), to: make([]int, columns)}, nil
}

// DecodeChunk implements ChunkDecoder.
func (d *csvChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.texts.Counts = &out.Counts
	d.cutter.begin(b)
	for len(b) > 0 {
		n := d.cutter.piece(b)
		d.piece(b[:n], out)
		b = b[n:]
	}
	out.CountBadUTF8(row)
	return nil
}

func (d *csvChunk) piece(b []byte, out *colbuf.Columns) {
	d.blocks = d.classes.Classify(d.blocks, b)
	for from := 0; from < len(b); {
		to, next := d.cutter.next(b, from)
		if n := d.split(b, from, to); n >= 0 {
			d.row(b, n, out)
		} else {
			d.decode(b[from:to], out)
		}
		from = next
	}
}

// split finds the fields of the record from p to end and returns their number, or -1 if the record must be decoded alone.
func (d *csvChunk) split(b []byte, p, end int) int {
	if d.spark && (p == end || b[p] <= ' ') { // it may be blank
		return -1
	}
	if p == end {
		return 0
	}
	for n := 0; ; n++ {
		from, to := p, textscan.Find(d.blocks, csvSpecial, p, end)
		if next := to; next < end && b[next] != d.sep {
			if next > p || b[next] != d.quote {
				return -1
			}
			from = p + 1
			to = textscan.Find(d.blocks, csvInside, from, end)
			if to == end || b[to] != d.quote || (to+1 < end && b[to+1] != d.sep) {
				return -1
			}
			p = to + 1
		} else {
			p = to
		}
		if n < len(d.from) {
			d.from[n], d.to[n] = from, to
		}
		if p == end {
			return n + 1
		}
		p++
	}
}

// row adds the row of a record of n fields, unless a condition rejects it.
func (d *csvChunk) row(b []byte, n int, out *colbuf.Columns) {
	d.countFields(n, out)
	for i := range d.where {
		cond := &d.where[i]
		c := out.Cols[cond.Output]
		d.column(c, b, cond.Column, n)
		if !cond.Holds(c) {
			out.LeaveOut()
			return
		}
	}
	for _, col := range d.late {
		d.column(out.Cols[d.place[col]], b, col, n)
	}
	out.AddRows(1)
}

// column adds the field of a column; the record has n fields.
func (d *csvChunk) column(c *colbuf.Column, b []byte, col, n int) {
	if col >= n {
		c.AppendNull()
		return
	}
	d.value(c, b[d.from[col]:d.to[col]])
}
