package serde

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file reads records that have a JSON object after a prefix. The pattern of RegexSerDe is their envelope, whichever
// tool wrote it: the object is in its last group, and the keys fill the columns after those of the groups. In delimited
// text without a header, the object is in the last field, and the keys fill the columns after the numbered ones.

// ReadsObjects reports whether the properties are those of such a table.
func ReadsObjects(p map[string]string) bool {
	hasColumns := property.Regex.Get(p) != "" || props(p).detectsFields()
	return property.Payload.Get(p) == "json" && property.Envelope.Get(p) == "" && hasColumns
}

// fields returns the number of columns that the fields of delimited text fill.
func (s *spec) fields() int {
	if !ReadsObjects(s.props) || !s.props.detectsFields() {
		return len(s.Columns)
	}
	n := 1
	for n < len(s.Columns) && s.Columns[n].Name == "column"+strconv.Itoa(n+1) {
		n++
	}
	return n
}

// objectField returns the column of delimited text that has the objects.
func (s *spec) objectField() int { return s.fields() - s.surplus(s.fields()) - 1 }

// ObjectStart returns the offset of the first text in the first line that begins like a JSON object with keys, or -1.
func ObjectStart(text []byte) int {
	for i, c := range firstLineOf(text) {
		if c != '{' {
			continue
		}
		if rest := bytes.TrimLeft(text[i+1:], " \r\n\t"); len(rest) == 0 || rest[0] == '"' {
			return i
		}
	}
	return -1
}

// LeadingObject returns the JSON value with which text begins, or nil if it is broken.
func (w *JSONWalker) LeadingObject(text []byte) []byte {
	if w.Reset(text); !w.Skip() {
		return nil
	}
	return text[:w.Offset()]
}

// objectDecoder is the decoder of such a table. It ignores Need.Where.
type objectDecoder struct {
	groups, keys Decoder
	textIn       func(rec []byte) []byte // returns the text that has the object
	filler       strays
	framing      textfile.Framing
	walker       JSONWalker
}

// newRegexWithObjects returns the decoder for a table of RegexSerDe.
func newRegexWithObjects(s *spec, need Need) (Decoder, error) {
	if !ReadsObjects(s.props) {
		return newRegex(s, need)
	}
	re, err := compileRegex(s, "")
	if err != nil {
		return nil, err
	}
	n := re.NumGroups()
	last, colours := re.Extractor(true, func(group int) bool { return group == n }), newColourFilter(s.props)
	d := &objectDecoder{textIn: func(rec []byte) []byte {
		plain := colours.strip(rec)
		if m := last.Match(plain); m != nil && m[len(m)-2] >= 0 {
			return plain[m[len(m)-2]:m[len(m)-1]]
		}
		return nil
	}}
	if d.framing, err = lineFraming(s.props); err != nil {
		return nil, err
	}
	return d.open(s, n, need, func(need Need) (Decoder, error) { return newRegex(s, need) })
}

// newFormWithObjects returns the decoder for the form of the file opened last.
func (t *Table) newFormWithObjects(need Need) (Decoder, error) {
	cutter, place := &csvform.Cutter{Dialect: t.form.Dialect}, slices.Index(t.form.columns, t.spec.objectField())
	d := &objectDecoder{framing: t.Framing, textIn: func(rec []byte) (field []byte) {
		cutter.Reset(rec)
		for i, ok := 0, true; i <= place; i++ {
			if field, ok = cutter.Next(); !ok {
				return nil
			}
		}
		return field
	}}
	return d.open(t.spec, t.spec.fields(), need, t.newFormDecoder)
}

// open returns the decoder for need. newGroups returns the one for the first n columns, which are not keys.
func (d *objectDecoder) open(s *spec, n int, need Need, newGroups func(Need) (Decoder, error)) (_ Decoder, err error) {
	if !slices.ContainsFunc(need.Columns, func(column int) bool { return column >= n }) {
		return newGroups(need)
	}
	filter := newRowFilter(need)
	need.Where = nil
	d.filler.spare = s.spareColumns(need)
	if d.groups, err = newGroups(need); err != nil {
		return nil, err
	}
	need.Named = need.Named || len(need.Columns) < len(s.Columns)
	d.keys, err = newJSON(s.ofKeys(n), need)
	return &postFiltered{d, filter}, err
}

// ofKeys returns s for the decoder of objects. No key fills the column of a group, a column whose name is mapped to
// another, or a skipped one.
func (s *spec) ofKeys(groups int) *spec {
	keys := *s
	keys.Columns, keys.strays = slices.Clone(s.Columns), nil
	for i, c := range s.Columns {
		takesName := func(other Column) bool { return other.Name != c.Name && writtenKey(s.props, other.Name) == c.Name }
		if i < groups || s.skips(groups, i) || slices.ContainsFunc(s.Columns, takesName) {
			keys.Columns[i].Name = "\x00" + c.Name
		}
	}
	return &keys
}

// Decode implements Decoder. A record with a broken object counts as a bad row, but keeps the values of its groups.
func (d *objectDecoder) Decode(rec []byte, out *colbuf.Columns) error {
	text := d.textIn(rec)
	from := ObjectStart(text)
	if from < 0 {
		return d.groups.Decode(rec, out)
	}
	row := out.Rows()
	if object := d.walker.LeadingObject(text[from:]); object == nil {
		out.AddUnread(rec)
	} else {
		out.AddNullRow()
		d.filler.fill(d.keys, object, out)
		if ObjectStart(text[from+len(object):]) >= 0 { // two records may have been joined
			out.Counts.TrailingText++
		}
	}
	d.filler.fill(d.groups, rec, out)
	all, found := &out.Counts, &d.filler.view.Counts
	all.ExtraFields += found.ExtraFields
	all.FewFields += found.FewFields
	all.NoDelimiter += found.NoDelimiter
	all.Unclosed += found.Unclosed
	all.StrayQuotes += found.StrayQuotes
	out.CountBadUTF8(row)
	return d.filler.Err()
}

// DecodeChunk implements ChunkDecoder.
func (d *objectDecoder) DecodeChunk(b []byte, out *colbuf.Columns) error {
	return decodeEach(d, d.framing, b, out)
}
