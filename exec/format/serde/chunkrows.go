package serde

import (
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// fieldSource is a format that has located the fields of many records, and embeds a columnDecoder to decode them.
type fieldSource interface {
	// spans fills from and to of the columnDecoder with the fields of a column in the selected records, and returns the
	// text that they refer to. The fields ascend in it. addRows asks for each column at most once.
	spans(col int) []byte
	// column appends the current fields of b to c. A format without nested values inherits it from columnDecoder.
	column(c *colbuf.Column, b []byte)
	// appendField appends one value to c. It defines the result: the loops of columnDecoder are shortcuts for the
	// notations on which all formats agree.
	appendField(c *colbuf.Column, field []byte)
}

// missing is the start of a field that is NULL, as when its record is too short. The end of such a field is 0.
const missing = textscan.Missing

// columnDecoder turns the fields of many records into rows. It first checks the conditions, and then decodes the
// remaining records column by column; see chunkcolumn.go.
type columnDecoder struct {
	source     fieldSource
	parser     *textvalue.Parser
	outputs    []int // per column of the table: its index in the output
	conditions []colbuf.Condition
	untested   []int // the needed columns without a condition
	hasNull    bool  // a field that equals parser.Null is NULL
	escapes    bool  // the current fields may contain parser.Escape

	spanList                // the current fields, one for each selected record
	sel      []uint32       // the indexes of the selected records
	all      bool           // all records are selected
	tested   []testedFields // per condition on a string column: the fields that have passed so far
	keep     []uint32       // buffer
	sequence []uint32       // 0, 1, 2 and so on
}

// spanList holds the starts and ends of values in a chunk.
type spanList struct{ from, to []uint32 }

func (s *spanList) reset(n int) { s.from, s.to = grow(s.from[:0], n)[:n], grow(s.to[:0], n)[:n] }

// testedFields holds strings that were tested in place, so that only those of the final rows have to be copied.
type testedFields struct {
	spanList
	text []byte
}

func newColumnDecoder(source fieldSource, p *textvalue.Parser, place []int, where []colbuf.Condition) columnDecoder {
	return columnDecoder{
		source: source, parser: p, outputs: place, conditions: where,
		untested: colbuf.Unconditional(place, where), tested: make([]testedFields, len(where)),
	}
}

// selectAll selects the first n records of the source.
func (d *columnDecoder) selectAll(n int) {
	for len(d.sequence) < n {
		d.sequence = append(d.sequence, uint32(len(d.sequence)))
	}
	d.sel, d.all = append(d.sel[:0], d.sequence[:n]...), true
}

// addRows adds the selected records that meet the conditions to out. It does not count bad UTF-8.
func (d *columnDecoder) addRows(out *colbuf.Columns) {
	for i := range d.conditions {
		d.filter(i, out)
		if len(d.sel) == 0 {
			return
		}
	}
	for i, cond := range d.conditions {
		if c, tested := out.Cols[cond.Output], &d.tested[i]; c.Kind == colbuf.KindString {
			d.spanList, tested.spanList = tested.spanList, d.spanList
			d.column(c, tested.text)
		}
	}
	for _, col := range d.untested {
		d.reset(len(d.sel))
		d.source.column(out.Cols[d.outputs[col]], d.source.spans(col))
	}
	out.AddRows(len(d.sel))
}

// filter narrows the selection to the records that meet condition i. It leaves their values in d.tested if they are
// strings, and otherwise in out.
func (d *columnDecoder) filter(i int, out *colbuf.Columns) {
	cond := &d.conditions[i]
	d.reset(len(d.sel))
	text := d.source.spans(cond.Column)
	d.keep = append(d.keep[:0], d.sequence[:len(d.sel)]...)
	var keep []uint32
	if c, tested := out.Cols[cond.Output], &d.tested[i]; c.Kind == colbuf.KindString {
		keep = d.keepTexts(cond, text, d.keep)
		d.spanList, tested.spanList = tested.spanList, d.spanList
		tested.text = text
	} else {
		d.source.column(c, text)
		keep = cond.Keep(c, out.Rows(), d.keep)
	}
	if len(keep) == len(d.sel) {
		return
	}
	for j, earlier := range d.conditions[:i+1] {
		if c, tested := out.Cols[earlier.Output], &d.tested[j]; c.Kind == colbuf.KindString {
			tested.from, tested.to = keepAt(tested.from, keep), keepAt(tested.to, keep)
		} else {
			c.Compact(out.Rows(), keep)
		}
	}
	out.Counts.LeftOut += int64(len(d.sel) - len(keep))
	d.sel, d.all = keepAt(d.sel, keep), false
}

// keepAt reduces values, in place, to those with the given ascending indexes.
func keepAt(values, indexes []uint32) []uint32 {
	for i, at := range indexes {
		values[i] = values[at]
	}
	return values[:len(indexes)]
}

func (d *columnDecoder) isNull(field []byte) bool { return d.hasNull && d.parser.IsNull(field) }

// keepTexts filters keep, a list of indexes into d.from and d.to, and returns the indexes of the fields that meet cond.
func (d *columnDecoder) keepTexts(cond *colbuf.Condition, b []byte, keep []uint32) []uint32 {
	for i := range cond.Tests {
		t, n := &cond.Tests[i], 0
		if t.Idle {
			continue
		}
		if t.Op == colbuf.Contains && !d.escapes {
			keep = d.keepContaining(t, b, keep)
			continue
		}
		for _, k := range keep {
			from, ok := d.from[k], false
			if from == missing || d.isNull(b[from:d.to[k]]) {
				ok = t.Op == colbuf.IsNull
			} else if d.escapes {
				ok = t.Op == colbuf.IsNotNull || t.MatchText(d.parser.Unescape(b[from:d.to[k]]))
			} else {
				ok = t.Op == colbuf.IsNotNull || t.MatchText(b[from:d.to[k]])
			}
			if ok {
				keep[n] = k
				n++
			}
		}
		t.Note(len(keep), n)
		keep = keep[:n]
	}
	return keep
}

// keepContaining is like keepTexts for a Contains test. It searches the whole chunk in one pass, since most fields do not match.
func (d *columnDecoder) keepContaining(t *colbuf.Test, b []byte, keep []uint32) []uint32 {
	n, hit, size := 0, t.Pattern.Index(b, 0), len(t.Texts[0])
	for _, k := range keep {
		from := d.from[k]
		if from == missing {
			continue
		}
		if hit >= 0 && hit < int(from) {
			hit = t.Pattern.Index(b, int(from))
		}
		if hit < 0 {
			break
		}
		if to := d.to[k]; hit+size <= int(to) && !d.isNull(b[from:to]) {
			keep[n] = k
			n++
		}
	}
	return keep[:n]
}
