package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// textRow builds rows whose values are substrings of a record. A Decoder embeds it and calls begin, then set for each value that it finds in the record,
// then end. Columns without a value are NULL. textRow parses the values and evaluates the conditions.
type textRow struct {
	texts textvalue.Parser
	place []int // per column of the table: its index in the output; -1: not needed
	where []colbuf.Condition
	late  []int // the needed columns without a condition
	group []int // buffer: the start and the end of each group, -1 for one without a value; column i has group i+1
	row0  int   // index of the row since begin
	// columns holds the groups of each column. The first group with a value is used. If columns is nil, column i uses group i+1.
	columns [][]int
	colours *colourFilter // set by the decoders of logs
}

func newTextRow(s *spec, need Need) (*textRow, error) {
	t, err := newTexts(s, textvalue.Parser{})
	if err != nil {
		return nil, err
	}
	r := &textRow{texts: t, place: places(len(s.types), need), where: colbuf.NewConditions(need.Columns, need.Where)}
	r.late = colbuf.Unconditional(r.place, r.where)
	r.group = make([]int, 2*(len(s.types)+1))
	return r, nil
}

// begin starts a new row in which no column has a value yet.
func (r *textRow) begin(out *colbuf.Columns) {
	r.texts.Counts, r.row0 = &out.Counts, out.Rows()
	for i := range r.group {
		r.group[i] = -1
	}
}

// set records that the value of a table column is b[from:to], where b is the text later passed to end.
func (r *textRow) set(column, from, to int) { r.group[2*column+2], r.group[2*column+3] = from, to }

// end appends the current row to out, taking its values from b. If ok is false, the record is malformed, and end appends a row of NULLs and counts it as
// bad.
func (r *textRow) end(b []byte, ok bool, out *colbuf.Columns) {
	if ok {
		r.add(b, r.group, out)
	} else {
		out.AddBadRow()
	}
	out.CountBadUTF8(r.row0)
}

// add appends a row to out, unless a condition rejects it. m holds the start and end offsets in b of each capture group.
func (r *textRow) add(b []byte, m []int, out *colbuf.Columns) {
	if r.colours.areStripped() {
		b, m = r.colours.withCodes(b, m)
	}
	for i := range r.where {
		cond := &r.where[i]
		c, g := out.Cols[cond.Output], r.groupOf(cond.Column, m)
		hasText := c.Kind == colbuf.KindString && 2*g < len(m) && m[2*g] >= 0
		if i == 0 && hasText && refutes(&cond.Tests[0], b[m[2*g]:m[2*g+1]]) { // nothing was added yet
			out.Counts.LeftOut++
			return
		}
		r.field(c, b, m, g)
		if !cond.Holds(c) {
			out.LeaveOut()
			return
		}
	}
	for _, col := range r.late {
		r.field(out.Cols[r.place[col]], b, m, r.groupOf(col, m))
	}
	out.AddRows(1)
}

// refutes reports whether a comparison with constants rejects text.
func refutes(t *colbuf.Test, text []byte) bool {
	return t.Op != colbuf.IsNotNull && t.Op != colbuf.InKeySet && !t.MatchText(text)
}

// field adds the text of group g, or NULL if the pattern has no such group.
func (r *textRow) field(c *colbuf.Column, b []byte, m []int, g int) {
	if 2*g >= len(m) {
		c.AppendNull()
		return
	}
	from, to := m[2*g], m[2*g+1]
	switch {
	case from < 0:
		c.AppendNull()
	case c.Kind == colbuf.KindString:
		c.AppendBytes(b[from:to])
	default:
		r.value(c, b[from:to])
	}
}

// groupOf returns the group that holds the value of a column in match m.
func (r *textRow) groupOf(col int, m []int) int {
	if r.columns == nil {
		return col + 1
	}
	of := r.columns[col]
	for _, g := range of {
		if m[2*g] >= 0 {
			return g
		}
	}
	return of[0]
}

// value parses b and appends it to c. As in Java's valueOf, which RegexSerDe uses, an integer must not have a fraction,
// and any text other than true is the boolean false. A table with winnow.exact uses the rules of textvalue.Parser instead.
func (r *textRow) value(c *colbuf.Column, b []byte) {
	if r.texts.Exact {
		r.texts.Append(c, b)
		return
	}
	switch c.Kind {
	case colbuf.KindInt8, colbuf.KindInt16, colbuf.KindInt32, colbuf.KindInt64:
		if bytes.IndexByte(b, '.') >= 0 {
			c.AppendUnparsed(b)
			return
		}
	case colbuf.KindBool:
		v, ok := datatype.ParseBool(b, false)
		c.AppendBool(v && ok)
		return
	}
	r.texts.Append(c, b)
}
