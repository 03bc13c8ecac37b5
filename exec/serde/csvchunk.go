package serde

import (
	"math/bits"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/textscan"
)

// Classes of bytes in the blocks of a csvChunk.
const (
	csvSeparator = iota
	csvQuote
	csvOther // escapes and line breaks
)

// csvChunk decodes many CSV records at once. It uses bitmaps of byte classes to locate unquoted fields and quoted fields without escapes. Records with
// any other kind of field are decoded one by one.
type csvChunk struct {
	*csv
	classes *textscan.Classes
	blocks  []textscan.Block
	records cutter
	late    []int // the needed columns without a condition
	start   int   // of the current record
	ends    []int // of the fields of the current record, with their quotes; room for the columns of the table and one more block
}

// newCSVChunk wraps d in a ChunkDecoder if records are lines and all special characters are ASCII. Otherwise it returns d.
func newCSVChunk(framing textfile.Framing, d *csv) Decoder {
	c, ok := newCutter(framing)
	if !ok || d.sep >= 0x80 || d.quote >= 0x80 || d.escape >= 0x80 {
		return d
	}
	classes := textscan.NewClasses(func(b byte) bool { return b == d.sep }, func(b byte) bool { return b == d.quote },
		func(b byte) bool { return b == d.escape || b == '\n' || b == '\r' })
	return &csvChunk{csv: d, records: c, classes: classes, late: colbuf.Unconditional(d.place, d.where), ends: make([]int, len(d.place)+textscan.BlockSize+1)}
}

// DecodeChunk implements ChunkDecoder.
func (d *csvChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.texts.Counts = &out.Counts
	d.records.begin(b)
	for len(b) > 0 {
		n := d.records.piece(b)
		d.piece(b[:n], out)
		b = b[n:]
	}
	out.CountBadUTF8(row)
	return nil
}

func (d *csvChunk) piece(b []byte, out *colbuf.Columns) {
	d.blocks = d.classes.Classify(d.blocks, b)
	for from := 0; from < len(b); {
		to, next := d.records.next(b, from)
		if n := d.split(b, from, to); n >= 0 {
			if d.trailing && n == d.width+1 && b[to-1] == d.sep {
				n--
			}
			d.row(b, n, out)
		} else {
			d.decode(b[from:to], out)
		}
		from = next
	}
}

// split locates the fields of the record b[p:end] and returns their number. It returns -1 if the record needs the record-at-a-time decoder.
func (d *csvChunk) split(b []byte, p, end int) int {
	if d.spark && (p == end || b[p] <= ' ') { // it may be blank
		return -1
	}
	if p == end && d.cutter != nil {
		return -1
	}
	if p == end {
		return 0
	}
	n, last := 0, uint(end-1)/textscan.BlockSize
	wanted, ends := ^uint64(0)<<(uint(p)%textscan.BlockSize), d.ends
	begins := wanted & -wanted       // bytes with which a field begins
	var quoted, closed, wrong uint64 // quoted and closed describe the last byte of the previous block
	for i := uint(p) / textscan.BlockSize; i <= last; i++ {
		if i == last {
			wanted &= ^uint64(0) >> (63 - uint(end-1)%textscan.BlockSize)
		}
		block := &d.blocks[i]
		quotes := block[csvQuote] & wanted
		inside := oddBefore(quotes) ^ quoted
		separators, closing := block[csvSeparator]&wanted&^inside, quotes&^inside
		wrong |= (block[csvOther] | quotes&inside&^(separators<<1|begins) | (closing<<1|closed)&^separators) & wanted
		quoted, closed, begins, wanted = uint64(int64(inside)>>63), closing>>63, separators>>63, ^uint64(0)
		at, base := min(n, len(d.place)), int(i*textscan.BlockSize)
		for n += bits.OnesCount64(separators); ; at += 4 { // four at a time whatever their number, which a branch would guess wrong
			four := ends[at : at+4]
			four[0], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
			four[1], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
			four[2], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
			four[3], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
			if separators == 0 {
				break
			}
		}
	}
	if wrong|quoted != 0 {
		return -1
	}
	d.start, ends[min(n, len(d.place))] = p, end
	return n + 1
}

// oddBefore returns the prefix XOR of x: bit i is set if an odd number of the bits 0 to i are set in x.
func oddBefore(x uint64) uint64 {
	x ^= x << 1
	x ^= x << 2
	x ^= x << 4
	x ^= x << 8
	x ^= x << 16
	return x ^ x<<32
}

// row adds the row of a record of n fields, unless a condition rejects it.
func (d *csvChunk) row(b []byte, n int, out *colbuf.Columns) {
	d.countFields(n, out)
	n = min(n, d.width)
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

// column appends field col of the current record to c. n is the number of fields in the record; a missing field is NULL.
func (d *csvChunk) column(c *colbuf.Column, b []byte, col, n int) {
	if col >= n {
		c.AppendNull()
		return
	}
	from, to := d.start, d.ends[col]
	if col > 0 {
		from = d.ends[col-1] + 1
	}
	if from < to && b[from] == d.quote {
		from, to = from+1, to-1
	}
	d.value(c, b[from:to])
}
