package serde

import (
	"bytes"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// csvChars holds the separator, quote and escape characters of OpenCSVSerde.
type csvChars struct{ sep, quote, escape byte }

func newCSVChars(p props) (csvChars, error) {
	c := csvChars{',', '"', '\\'}
	if property.Exact.Get(p) {
		c.escape = 0
	}
	for _, prop := range []struct {
		key  string
		byte *byte
	}{{property.SeparatorChar.Key, &c.sep}, {property.QuoteChar.Key, &c.quote}, {property.EscapeChar.Key, &c.escape}} {
		text, ok := p.first(prop.key)
		if !ok {
			continue
		}
		if b, ok := escapedByte(text); ok {
			*prop.byte = b
			continue
		}
		if text[0] >= 0x80 {
			return c, diag.Errorf(diag.Config, "property %q is %q; it must be an ASCII character", prop.key, text)
		}
		*prop.byte = text[0]
	}
	if (csvSpark(p) || property.Exact.Get(p)) && c.escape == c.quote && c.sep != c.quote { // quotes are doubled
		return c, nil
	}
	// Hive's reader interprets an escape character of '"' as "use the default", which is the backslash.
	if c.escape == '"' {
		c.escape = '\\'
	}
	if c.sep == c.quote || c.sep == c.escape || c.quote == c.escape {
		return c, diag.Errorf(diag.Config, "separatorChar %q, quoteChar %q and escapeChar %q must be different",
			string([]byte{c.sep}), string([]byte{c.quote}), string([]byte{c.escape}))
	}
	return c, nil
}

func checkCSV(s *spec) error {
	if _, err := newCSVChars(s.props); err != nil {
		return err
	}
	if property.Padded.Get(s.props) && !s.props.hasForms("csv") {
		return diag.Errorf(diag.Config, "property %q needs '%s'='true'", property.Padded.Key, property.Exact.Key)
	}
	if !csvTyped(s.props) {
		return nil
	}
	for i, t := range s.types {
		if datatype.IsNested(t) {
			return diag.Errorf(diag.Type, "column %q: typed CSV does not support the type %s", s.Columns[i].Name, datatype.Name(t))
		}
	}
	_, err := newTexts(s, textvalue.Parser{})
	return err
}

// csvTyped reports whether CSV columns are read with their declared types instead of as strings. This is the case with the winnow-specific property
// 'typed'='true', and for tables created in Athena's dialect. A field that does not parse is then NULL.
func csvTyped(p props) bool { return property.Typed.Get(p) == "true" || csvEpoch(p) || csvSpark(p) }

// csvEpoch reports whether a date can be written as days since 1970, and a timestamp as milliseconds since 1970. This is the case for tables created in
// Athena's dialect or with Athena's property 'use.null.for.invalid.data'.
func csvEpoch(p props) bool {
	return property.Typed.Get(p) == "athena" || property.NullForInvalid.Get(p)
}

// csvTypes returns the effective column types of a CSV table. Unless csvTyped is true, every column is a string regardless of its declared type, as in
// Hive.
func csvTypes(s *spec) []arrow.DataType {
	out := make([]arrow.DataType, len(s.Columns))
	for i, c := range s.Columns {
		if out[i] = datatype.String; csvTyped(s.props) {
			out[i] = c.Type
		}
	}
	return out
}

// csvFraming ends records at line breaks, even within quotes, as Hive does. With 'multiline'='true', a winnow extension, line breaks within quotes are
// data.
func csvFraming(s *spec) (textfile.Framing, error) {
	if !property.Multiline.Get(s.props) {
		return lineFraming(s.props)
	}
	c, err := newCSVChars(s.props)
	if c.escape == c.quote {
		c.escape = 0
	}
	return textfile.QuotedLines{Sep: c.sep, Quote: c.quote, Escape: c.escape}, err
}

// csv is a Decoder that follows opencsv 2.3, the library behind Hive's OpenCSVSerde. In that library, the meaning of a quote inside a field depends on
// its position in the line (see "OpenCSV" in testdata/serde/hive.txt).
type csv struct {
	csvChars
	texts    textvalue.Parser
	typed    bool
	epoch    bool            // see csvEpoch
	spark    bool            // see csvSpark
	null     string          // with spark: the text of NULL
	cutter   *csvform.Cutter // cuts the records of a fileForm; nil: opencsv's or Spark's rules do
	opencsv  bool            // with cutter: escapes, and spaces before quotes, follow the rules of opencsv
	lost     []int           // the fields of the current record, once for each escape that they have lost
	width    int             // fields of a record; the columns after them are NULL
	surplus  int             // the number of last columns that usual records lack
	trailing bool            // see fileForm
	place    []int
	where    []colbuf.Condition
	saved    colbuf.SavedCounts
	field    []byte // the current field, without quotes
	inField  bool   // opencsv's flag of this name: escapes count

	isSpecial [256]bool // the result of specialBytes
}

// specialBytes marks the separator, the quote, the escape and the line breaks.
func (c csvChars) specialBytes() (isSpecial [256]bool) {
	for _, b := range []byte{c.sep, c.quote, c.escape, '\n', '\r'} {
		isSpecial[b] = true
	}
	return isSpecial
}

func newCSV(s *spec, need Need) (Decoder, error) {
	chars, err := newCSVChars(s.props)
	if err != nil {
		return nil, err
	}
	t, err := newTexts(s, textvalue.Parser{})
	if err != nil {
		return nil, err
	}
	framing, err := csvFraming(s)
	if err != nil {
		return nil, err
	}
	return newQuotedChunk(framing, &csv{
		csvChars: chars, isSpecial: chars.specialBytes(), width: len(s.types), texts: t,
		surplus: s.surplus(len(s.types)),
		typed:   csvTyped(s.props), epoch: csvEpoch(s.props), spark: csvSpark(s.props), null: s.props[property.NullFormat.Key],
		place: places(len(s.types), need), where: colbuf.NewConditions(need.Columns, need.Where),
	}), nil
}

// Decode implements Decoder. An empty record is a row of NULLs. A field with an unclosed quote and all fields after it are NULL.
func (d *csv) Decode(rec []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.decode(rec, out)
	out.CountBadUTF8(row)
	return nil
}

// decode is Decode without counting bad UTF-8.
func (d *csv) decode(rec []byte, out *colbuf.Columns) {
	d.texts.Counts = &out.Counts
	if len(d.where) > 0 {
		d.saved.Save(out)
	}
	col, unclosed := 0, out.Counts.Unclosed
	d.lost = d.lost[:0]
	switch {
	case d.opencsv && d.differsInOpenCSV(rec):
		if d.trailing {
			rec = bytes.TrimSuffix(rec, []byte{d.sep})
		}
		col = d.fields(rec, out)
	case d.cutter != nil:
		col = d.cutFields(rec, out)
	case d.spark && isBlankInSpark(rec):
		return
	case d.spark:
		col = d.sparkFields(rec, out)
	case len(rec) > 0:
		col = d.fields(rec, out)
	}
	if quoteHidesFields := out.Counts.Unclosed > unclosed && col < 2 && d.cutter == nil; !quoteHidesFields {
		d.countFields(col, out)
	}
	for col = min(col, d.width); col < len(d.place); col++ {
		if o := d.place[col]; o >= 0 {
			out.Cols[o].AppendNull()
		}
	}
	if len(d.lost) > 0 {
		d.countLost(d.lostInValues(out), out)
	}
	if d.saved.Meets(d.where, out) {
		out.AddRows(1)
	}
}

// lostInValues counts the lost escapes in the values that matter, as quotedChunk does: in all that are needed, or in those
// that are tested until a condition rejects the row.
func (d *csv) lostInValues(out *colbuf.Columns) (n int) {
	rejects := slices.IndexFunc(d.where, func(c colbuf.Condition) bool { return !c.Holds(out.Cols[c.Output]) })
	for _, field := range d.lost {
		needed := field < d.width && d.place[field] >= 0
		tested := slices.ContainsFunc(d.where[:rejects+1], func(c colbuf.Condition) bool { return c.Column == field })
		if needed && (rejects < 0 || tested) {
			n++
		}
	}
	return n
}

// differsInOpenCSV reports whether rec has an escape, or a quote after a separator and a space.
func (d *csv) differsInOpenCSV(rec []byte) bool {
	return bytes.IndexByte(rec, d.escape) >= 0 || bytes.Contains(rec, []byte{d.sep, ' ', d.quote})
}

// countLost counts n escapes that escaped nothing.
func (d *csv) countLost(n int, out *colbuf.Columns) {
	if d.escape != 0 {
		out.Counts.LostEscapes += int64(n)
		out.Counts.InValues += int64(n)
	}
}

// countFields updates the counters of irregular records in out if n, the number of fields in a record, differs from the number of columns.
func (d *csv) countFields(n int, out *colbuf.Columns) {
	switch usual := d.width - d.surplus; {
	case n > usual:
		out.Counts.ExtraFields++
	case n > 1 && n < usual:
		out.Counts.FewFields++
	case n < usual && (usual > 1 || d.cutter != nil):
		out.Counts.NoDelimiter++
	}
}

// fields splits rec into fields, appends their values to the columns of out, and returns the number of fields.
func (d *csv) fields(rec []byte, out *colbuf.Columns) (col int) {
	d.inField = false
	quoted := false
	d.field = d.field[:0]
	for i, line := 0, 0; i < len(rec); i++ {
		if !quoted && !d.inField && len(d.field) == 0 {
			// A field without quotes and escapes needs no copy.
			n := d.plain(rec[i:])
			if i+n == len(rec) || rec[i+n] == d.sep {
				d.add(rec[i:i+n], col, out)
				col++
				if i += n; i == len(rec) {
					return col
				}
				if i+1 == len(rec) {
					break
				}
				continue
			}
			d.field, d.inField = append(d.field, rec[i:i+n]...), n > 0
			i += n
		}
		switch c := rec[i]; {
		case c == d.escape:
			if (quoted || d.inField) && i+1 < len(rec) && (rec[i+1] == d.quote || rec[i+1] == d.escape) {
				i++
				d.field = append(d.field, rec[i])
			} else {
				d.lost = append(d.lost, col)
			}
		case c == d.quote:
			if (quoted || d.inField) && i+1 < len(rec) && rec[i+1] == d.quote {
				i++
				d.field = append(d.field, c)
			} else {
				d.keepQuote(rec, i, line)
				quoted = !quoted
			}
			d.inField = !d.inField
		case c == d.sep && !quoted:
			d.add(d.field, col, out)
			col++
			d.field, d.inField = d.field[:0], false
		case c == '\n' || c == '\r':
			// In a multiline record, a line break is data only within quotes, where it becomes a newline.
			if !quoted {
				d.add(d.field, col, out)
				return col + 1
			}
			if c == '\r' && i+1 < len(rec) && rec[i+1] == '\n' {
				i++
			}
			d.field = append(d.field, '\n')
			line = i + 1
		default:
			more := d.plain(rec[i+1:])
			d.field, d.inField = append(d.field, rec[i:i+1+more]...), true
			i += more
		}
	}
	if quoted {
		out.Counts.Unclosed++
		return col
	}
	d.add(d.field, col, out)
	return col + 1
}

// keepQuote appends the quote at rec[i] to the current field if the quote is data, that is, if it comes after the third character of its line and is not
// next to a separator. If the field contains only whitespace so far, keepQuote removes that whitespace instead.
func (d *csv) keepQuote(rec []byte, i, line int) {
	if i-line <= 2 || rec[i-1] == d.sep || i+1 == len(rec) || rec[i+1] == d.sep || rec[i+1] == '\n' || rec[i+1] == '\r' {
		return
	}
	isText := func(c byte) bool { return c != ' ' && c != '\t' }
	if len(d.field) > 0 && !slices.ContainsFunc(d.field, isText) {
		d.field = d.field[:0]
		return
	}
	d.field = append(d.field, rec[i])
}

// plain returns the number of bytes of b before the first separator, quote, escape or line break.
func (d *csv) plain(b []byte) int {
	for i, c := range b {
		if d.isSpecial[c] {
			return i
		}
	}
	return len(b)
}

func (d *csv) add(b []byte, col int, out *colbuf.Columns) {
	if col >= d.width || d.place[col] < 0 {
		return
	}
	d.appendField(out.Cols[d.place[col]], b)
}

// meansNull reports whether the field text b is NULL in a column of any type.
func (d *csv) meansNull(b []byte) bool {
	if d.spark {
		return len(b) == 0 || string(b) == d.null
	}
	return d.cutter != nil && d.texts.IsNull(b)
}

// appendField parses the field text b and appends the value to c.
func (d *csv) appendField(c *colbuf.Column, b []byte) {
	switch {
	case d.meansNull(b):
		c.AppendNull()
	case !d.typed:
		c.AppendBytes(b)
	case d.epoch && appendEpoch(c, b):
	case c.Kind == colbuf.KindString:
		d.texts.Append(c, b)
	case len(b) == 0:
		c.AppendNull()
	case c.Kind == colbuf.KindVarchar || c.Kind == colbuf.KindChar || c.Kind == colbuf.KindBinary:
		d.texts.Append(c, b)
	default:
		d.texts.Append(c, datatype.TrimBlanks(b)) // as in 1, 2, true
	}
}

// appendEpoch adds a date written as days, or a timestamp written as milliseconds, since 1970. It returns false if b is neither.
func appendEpoch(c *colbuf.Column, b []byte) bool {
	if c.Kind != colbuf.KindDate && c.Kind != colbuf.KindTimestamp {
		return false
	}
	const (
		firstDay, lastDay = -719162, 2932896 // of the years 1 to 9999
		dayMillis         = 24 * 60 * 60 * 1000
	)
	v, ok := textscan.Int(b)
	switch {
	case !ok:
		return false
	case c.Kind == colbuf.KindTimestamp:
		if v < firstDay*dayMillis || v >= (lastDay+1)*dayMillis {
			return false
		}
		c.AppendDecimal(decimal128.FromI64(v).Mul(decimal128.FromI64(1e6)))
	case v < firstDay || v > lastDay:
		return false
	default:
		c.AppendInt32(int32(v))
	}
	return true
}
