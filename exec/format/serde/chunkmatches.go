package serde

import (
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// matchRun collects the groups of consecutive records that match a pattern, for a columnDecoder. It is a shortcut for
// textRow.add, which defines the result.
type matchRun struct {
	columnDecoder
	row     *textRow
	needed  []int      // the needed columns of the table
	groups  []spanList // per column of the table: its values in text, with room for mostMatches if it is needed
	text    []byte     // the chunk, up to the end of the last collected record
	start   int        // the position in text of the first collected record, which groups are relative to
	records int        // the number of collected records
	streak  int        // the number of records since the last call of end
}

const (
	// fewestMatches is the number of records at the start of a run that are decoded singly. Decoding by columns does not
	// pay if runs are short.
	fewestMatches = 4
	mostMatches   = 512 // the number of records that are decoded at a time
)

func newMatchRun(row *textRow) *matchRun {
	r := &matchRun{row: row, needed: colbuf.Unconditional(row.place, nil), groups: make([]spanList, len(row.place))}
	r.columnDecoder = newColumnDecoder(r, &row.texts, row.place, row.where)
	for _, col := range r.needed {
		r.groups[col].reset(mostMatches)
	}
	return r
}

// add takes the record text[from:], whose groups have the offsets m. Its row may not be in out until end is called.
func (r *matchRun) add(text []byte, from int, m []int, out *colbuf.Columns) {
	r.streak++
	if r.streak <= fewestMatches {
		r.row.add(text[from:], m, out)
		return
	}
	if r.records == 0 {
		r.start = from
	}
	offset := from - r.start
	for _, col := range r.needed {
		begin, end := missing, uint32(0)
		if g := r.row.groupOf(col, m); 2*g < len(m) && m[2*g] >= 0 {
			begin, end = uint32(offset+m[2*g]), uint32(offset+m[2*g+1])
		}
		values := &r.groups[col]
		values.from[r.records], values.to[r.records] = begin, end
	}
	r.text = text
	r.records++
	if r.records == mostMatches {
		r.end(out)
	}
}

// addRun is like add for all records of run, in which column i is group i+1. They make up text[from:].
func (r *matchRun) addRun(text []byte, from int, run javaregex.Run, out *colbuf.Columns) {
	if r.records+run.Len >= mostMatches {
		r.end(out)
	}
	if r.records == 0 {
		r.start = from
	}
	start := int32(r.start)
	for _, col := range r.needed {
		begins, ends := run.Group(col + 1)
		from, to := r.groups[col].from[r.records:][:run.Len], r.groups[col].to[r.records:][:run.Len]
		for i := range from {
			if i < len(begins) && begins[i] >= 0 {
				from[i], to[i] = uint32(begins[i]-start), uint32(ends[i]-start)
			} else {
				from[i], to[i] = missing, 0
			}
		}
	}
	r.text, r.records, r.streak = text, r.records+run.Len, fewestMatches
}

// end adds the rows of the collected records to out.
func (r *matchRun) end(out *colbuf.Columns) {
	if r.records > 0 {
		r.selectAll(r.records)
		r.addRows(out)
	}
	r.records, r.streak = 0, 0
}

// spans implements fieldSource.
func (r *matchRun) spans(col int) []byte {
	values, from, to := r.groups[col], r.from[:len(r.sel)], r.to[:len(r.sel)]
	for i, record := range r.sel {
		from[i], to[i] = values.from[record], values.to[record]
	}
	return r.text[r.start:]
}

// appendField implements fieldSource.
func (r *matchRun) appendField(c *colbuf.Column, field []byte) { r.row.value(c, field) }
