package serde

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// formDecoder decodes the records of a file whose layout is given by a fileForm. For each chunk, it chooses the fastest decoder that yields the same
// fields as csvform.Cutter.
type formDecoder struct {
	*csv
	framing textfile.Framing
	anyLine bool         // records without quotes end at any line break
	plain   ChunkDecoder // for chunks without quotes; nil: there is none
	quoted  ChunkDecoder // for chunks of lines; nil: there is none
}

// newFormDecoder returns a decoder for the table's current file layout.
func (t *Table) newFormDecoder(need Need) (Decoder, error) {
	form := t.form
	s, need := form.inFileOrder(t.spec, need)
	texts, err := newTexts(s, textvalue.Parser{})
	if err != nil {
		return nil, err
	}
	delimited := t.Format.Name == "delimited"
	if texts.Point = form.point; !delimited && !s.props.has(property.NullFormat.Key) {
		texts.Null = noNull
	}
	d := &formDecoder{framing: t.Framing, anyLine: t.lineFraming == textfile.AnyLine{}, csv: &csv{
		csvChars: csvChars{form.Sep, form.Quote, form.Escape}, cutter: &csvform.Cutter{Dialect: form.Dialect}, width: len(form.columns), trailing: form.trailing,
		texts: texts, typed: delimited || csvTyped(s.props), epoch: csvEpoch(s.props),
		place: places(len(s.types), need), where: colbuf.NewConditions(need.Columns, need.Where),
		surplus: s.surplus(len(form.columns)),
	}}
	d.isSpecial = d.specialBytes()
	d.opencsv = t.followsOpenCSV() && form.Escape != 0 && !form.Padded
	if form.Quote != 0 && !form.Padded {
		d.quoted, _ = newQuotedChunk(t.Framing, d.csv).(ChunkDecoder)
	}
	if form.point != ',' && !form.Padded && (texts.Exact || delimited) && !slices.ContainsFunc(need.Columns, func(c int) bool { return c >= d.width }) {
		l := &lazyOptions{Parser: texts, seps: []byte{form.Sep}, types: s.types[:d.width:d.width], surplus: d.surplus}
		if form.trailing {
			l.types = append(l.types, datatype.String)
		}
		fields := delimitedOf(l, need)
		d.plain, _ = newDelimitedChunk(&fields, t.lineFraming).(ChunkDecoder)
	}
	if len(need.Columns) == 0 {
		return &formCounter{formDecoder: d}, nil
	}
	return d, nil
}

// noNull is a placeholder NULL marker for tables that do not define one. No field can equal it, because it contains CRs and line breaks within quotes
// are converted to newlines. Its length is unusual, so most comparisons with it fail quickly.
const noNull = "\r no field of a record has this text, which begins with a CR \r"

// inFileOrder returns a table spec whose columns are the file's fields in file order, followed by the needed columns that the file lacks. It also
// returns need, translated to the column indexes of that spec.
func (f *fileForm) inFileOrder(table *spec, need Need) (*spec, Need) {
	columns := slices.Clone(f.columns)
	for _, c := range need.Columns {
		if !slices.Contains(f.columns, c) {
			columns = append(columns, c)
		}
	}
	s := &spec{props: table.props, notations: table.notations}
	for _, c := range columns {
		if c < 0 {
			s.types = append(s.types, datatype.String)
		} else {
			s.types = append(s.types, table.types[c])
		}
	}
	need.Columns, need.Where = slices.Clone(need.Columns), slices.Clone(need.Where)
	for i, c := range need.Columns {
		need.Columns[i] = slices.Index(columns, c)
	}
	for i, p := range need.Where {
		need.Where[i].Column = slices.Index(columns, p.Column)
	}
	return s, need
}

// DecodeChunk implements ChunkDecoder.
func (d *formDecoder) DecodeChunk(b []byte, out *colbuf.Columns) error {
	switch {
	case d.plain != nil && d.isPlain(b):
		return d.plain.DecodeChunk(b, out)
	case d.quoted != nil:
		return d.quoted.DecodeChunk(b, out)
	}
	row := out.Rows()
	for len(b) > 0 {
		rec, n := d.framing.Next(b, true)
		d.decode(rec, out)
		b = b[n:]
	}
	out.CountBadUTF8(row)
	return nil
}

// isPlain reports whether b contains no quotes and, if the file layout has trailing separators, every line of b ends with one.
func (d *formDecoder) isPlain(b []byte) bool {
	if d.quote != 0 && bytes.IndexByte(b, d.quote) >= 0 {
		return false
	}
	if !d.trailing {
		return true
	}
	lines, cr := textscan.Lines(b, '\n')
	if cr {
		return textscan.CountPairs(b, d.sep, '\r') == textfile.AnyLine{}.Count(b)
	}
	return textscan.CountPairs(b, d.sep, '\n') == lines
}

// formCounter is a formDecoder for scans that need no columns. If a chunk has no quotes and the expected number of separators, it only counts the lines.
// It copies other chunks before decoding them, since they may be memory-mapped and change.
type formCounter struct {
	*formDecoder
	copied []byte
}

// Decode implements Decoder.
func (c *formCounter) Decode(rec []byte, out *colbuf.Columns) error {
	c.copied = append(c.copied[:0], rec...)
	return c.formDecoder.Decode(c.copied, out)
}

// DecodeChunk implements ChunkDecoder.
func (c *formCounter) DecodeChunk(b []byte, out *colbuf.Columns) error {
	each := c.width - c.surplus - 1
	if c.trailing {
		each++
	}
	if lines := (textfile.AnyLine{}).Count(b); c.plain != nil && c.anyLine && textscan.Count(b, c.sep) == lines*each && c.isPlain(b) {
		out.AddRows(lines)
		return nil
	}
	c.copied = append(c.copied[:0], b...)
	return c.formDecoder.DecodeChunk(c.copied, out)
}

// cutFields splits rec into fields, appends their values to out, and returns the number of fields. The empty field after an expected trailing separator
// is not counted.
func (d *csv) cutFields(rec []byte, out *colbuf.Columns) (col int) {
	c, empty := d.cutter, false
	c.Reset(rec)
	for field, ok := c.Next(); ok; field, ok = c.Next() {
		d.add(field, col, out)
		col, empty = col+1, len(field) == 0
	}
	if c.Unclosed > 0 {
		out.Counts.Unclosed++
	} else if c.Stray > 0 {
		out.Counts.StrayQuotes++
	}
	if d.trailing && empty && col == d.width+1 {
		col--
	}
	return col
}
