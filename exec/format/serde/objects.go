package serde

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file reads records that have a JSON object after a prefix. The pattern of RegexSerDe is their envelope, whichever
// tool wrote it: the object is in its last group, and the keys fill the columns after those of the groups.

// ReadsObjects reports whether the properties are those of such a table.
func ReadsObjects(p map[string]string) bool {
	return property.Payload.Get(p) == "json" && property.Envelope.Get(p) == "" && property.Regex.Get(p) != ""
}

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
	last         *javaregex.Extractor // finds the last group
	colours      *colourFilter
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
	if !slices.ContainsFunc(need.Columns, func(column int) bool { return column >= n }) {
		return newRegex(s, need)
	}
	filter := newRowFilter(need)
	need.Where = nil
	d := &objectDecoder{last: re.Extractor(true, func(group int) bool { return group == n }), colours: newColourFilter(s.props)}
	d.filler.spare = s.spareColumns(need)
	if d.framing, err = lineFraming(s.props); err != nil {
		return nil, err
	}
	if d.groups, err = newRegex(s, need); err != nil {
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
	var text []byte
	plain := d.colours.strip(rec)
	if m := d.last.Match(plain); m != nil && m[len(m)-2] >= 0 {
		text = plain[m[len(m)-2]:m[len(m)-1]]
	}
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
	out.CountBadUTF8(row)
	return d.filler.Err()
}

// DecodeChunk implements ChunkDecoder.
func (d *objectDecoder) DecodeChunk(b []byte, out *colbuf.Columns) error {
	return decodeEach(d, d.framing, b, out)
}
