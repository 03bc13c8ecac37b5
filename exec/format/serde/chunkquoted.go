package serde

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// quotedChunk locates the fields of many CSV records for a columnDecoder.
//
// It is a shortcut for csv.decode, which defines the result: both must give the same rows and counts. The shortcut takes
// only runs of regular records (see textscan.QuotedScanner), because all dialects agree on their fields. The records
// between the runs, such as those with stray or unclosed quotes, go to csv.decode.
type quotedChunk struct {
	*csv
	columnDecoder
	runs    *textscan.QuotedScanner // scans the chunk
	lfRuns  *textscan.QuotedScanner // replaces runs for a chunk in which all CRs are data; nil until it is needed
	single  *textscan.QuotedScanner // scans line; nil until it is needed
	scanner *textscan.QuotedScanner // the one of these that has the current run
	line    []byte                  // a copy of a record that runs could not scan, followed by a newline
	framing textfile.Framing
	dropped int // the escapes that the values of the current run have lost
}

// newQuotedChunk wraps d in a ChunkDecoder if records are lines or end with one byte, and all special characters are
// ASCII. Otherwise it returns d.
func newQuotedChunk(framing textfile.Framing, d *csv) Decoder {
	lines, areLines := newCutter(framing)
	_, multiline := framing.(textfile.Quoted)
	if !areLines && !multiline {
		return d
	}
	ends := textscan.LineBreaks(multiline)
	if !lines.crEnds {
		ends = textscan.Terminators{One: lines.end, Other: lines.end}
	}
	scanner := d.newScanner(ends)
	if scanner == nil {
		return d
	}
	c := &quotedChunk{csv: d, runs: scanner, framing: framing}
	c.columnDecoder = newColumnDecoder(c, &d.texts, d.place, d.where)
	return c
}

// newScanner returns a scanner with the rules by which decode reads a regular record, or nil.
func (d *csv) newScanner(ends textscan.Terminators) *textscan.QuotedScanner {
	escapesAsOpenCSV := !d.spark && (d.cutter == nil || d.opencsv)
	q := textscan.Quoting{
		Sep:          d.sep,
		Quote:        d.quote,
		Escape:       d.escape,
		Doubled:      !d.spark,
		FoldsBreaks:  !d.spark,
		DropsEscapes: escapesAsOpenCSV,
	}
	if d.escape == d.quote { // a quote that escapes a quote is a doubled one
		q.Escape = 0
		q.Doubled = true
	}
	return textscan.NewQuotedScanner(q, ends, colbuf.Unconditional(d.place[:d.width], nil))
}

// DecodeChunk implements ChunkDecoder.
func (d *quotedChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	firstRow := out.Rows()
	d.texts.Counts = &out.Counts
	runs, limit := d.scannerFor(b)
	for from := 0; from < len(b); {
		if limit <= from {
			limit = from + d.firstLoneCR(b[from:])
		}
		records, size, full := runs.Scan(b[from:limit])
		if records > 0 {
			d.addRun(runs, b[from:], records, out)
		}
		from += size
		if !full && from < len(b) {
			rec, n := d.framing.Next(b[from:], true)
			hasLoneCR, lacksTerminator := limit < from+len(rec), n == len(rec)
			if mayBeRegular := hasLoneCR || lacksTerminator; !mayBeRegular || !d.addSingle(rec, out) {
				d.decode(rec, out)
			}
			from += n
		}
	}
	out.CountBadUTF8(firstRow)
	return nil
}

// scannerFor returns the scanner for a chunk, and the position up to which it may scan it at first.
func (d *quotedChunk) scannerFor(b []byte) (runs *textscan.QuotedScanner, limit int) {
	limit = d.firstLoneCR(b)
	if limit == len(b) || textscan.CountPairs(b, '\r', '\n') > 0 {
		return d.runs, limit
	}
	if d.lfRuns == nil {
		d.lfRuns = d.newScanner(textscan.Terminators{One: '\n', Other: '\n'})
	}
	return d.lfRuns, len(b)
}

// addSingle adds the row of a record that is not empty. It does nothing and returns false unless the record is regular,
// with any line breaks within quotes.
func (d *quotedChunk) addSingle(rec []byte, out *colbuf.Columns) bool {
	if isBreak := d.sep == '\n' || d.sep == '\r'; isBreak || rec[len(rec)-1] == '\r' {
		return false
	}
	if d.single == nil {
		d.single = d.newScanner(textscan.LineBreaks(true))
	}
	d.line = append(append(d.line[:0], rec...), '\n')
	if records, size, _ := d.single.Scan(d.line); records != 1 || size != len(d.line) {
		return false
	}
	d.addRun(d.single, d.line, 1, out)
	return true
}

// firstLoneCR returns the position of the first CR of b that d.runs would wrongly take for a terminator, or len(b).
func (d *quotedChunk) firstLoneCR(b []byte) int {
	if _, needsLF := d.framing.(textfile.Newline); !needsLF {
		return len(b)
	}
	at := indexOrLen(b, '\r')
	for at+1 < len(b) && b[at+1] == '\n' {
		at += 2 + indexOrLen(b[at+2:], '\r')
	}
	return at
}

// indexOrLen returns the index of the first c in b, or len(b).
func indexOrLen(b []byte, c byte) int {
	if i := bytes.IndexByte(b, c); i >= 0 {
		return i
	}
	return len(b)
}

// leastForColumns is the number of records from which on the loops of columnDecoder repay the cost of starting them.
const leastForColumns = 4

// addRun adds the rows of the records that s has found at the start of text.
func (d *quotedChunk) addRun(s *textscan.QuotedScanner, text []byte, records int, out *colbuf.Columns) {
	d.scanner = s
	if records < leastForColumns {
		for r := range records {
			d.addRecord(text, r, out)
		}
		return
	}
	d.selectAll(records)
	if d.spark {
		d.sel = slices.DeleteFunc(d.sel, func(r uint32) bool {
			from, to := d.scanner.Record(int(r))
			return isBlankInSpark(text[from:to])
		})
		d.all = len(d.sel) == records
	}
	if isUsual := d.width > 1 && d.surplus == 0 && s.AllHave(d.width); !isUsual {
		for _, r := range d.sel {
			d.countFields(d.correctFields(text, int(r)), out)
		}
	}
	d.dropped = 0
	d.addRows(out)
	d.countLost(d.dropped, out)
}

// addRecord adds the row of record r of the run, unless a condition rejects it.
func (d *quotedChunk) addRecord(text []byte, r int, out *colbuf.Columns) {
	if from, to := d.scanner.Record(r); d.spark && isBlankInSpark(text[from:to]) {
		return
	}
	fields := d.correctFields(text, r)
	d.countFields(fields, out)
	add := func(col int) {
		c := out.Cols[d.place[col]]
		if col >= min(fields, d.width) {
			c.AppendNull()
			return
		}
		value, dropped := d.scanner.Value(col, r)
		d.countLost(dropped, out)
		d.appendField(c, value)
	}
	for i := range d.where {
		cond := &d.where[i]
		add(cond.Column)
		if !cond.Holds(out.Cols[cond.Output]) {
			out.LeaveOut()
			return
		}
	}
	for _, col := range d.untested {
		add(col)
	}
	out.AddRows(1)
}

// correctFields applies the rules for empty records and trailing separators to record r of the run, and returns the
// number of its fields.
func (d *quotedChunk) correctFields(text []byte, r int) int {
	from, to := d.scanner.Record(r)
	fields := d.scanner.Fields(r)
	switch {
	case from == to && d.cutter == nil: // opencsv finds no field in it, not even an empty one
		d.scanner.DropFields(r)
		return 0
	case d.trailing && fields == d.width+1 && (from == to || text[to-1] == d.sep):
		return d.width
	}
	return fields
}

// spans implements fieldSource.
func (d *quotedChunk) spans(col int) []byte {
	if col >= d.width {
		for i := range d.from {
			d.from[i], d.to[i] = missing, 0
		}
		return nil
	}
	text, dropped := d.scanner.Values(col, d.sel, d.from, d.to)
	d.dropped += dropped
	if mayBeNull := d.spark || (d.cutter != nil && d.texts.Null != noNull); mayBeNull {
		for i, from := range d.from {
			if from != missing && d.meansNull(text[from:d.to[i]]) {
				d.from[i], d.to[i] = missing, 0
			}
		}
	}
	return text
}
