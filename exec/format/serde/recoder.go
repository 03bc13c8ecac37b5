package serde

import (
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

func (s *spec) charset() (textfile.Charset, error) {
	c, ok := textfile.LookupCharset(s.props[property.Encoding.Key])
	if !ok {
		return c, diag.Errorf(diag.Config, "property %q names the unknown charset %q", property.Encoding.Key, s.props[property.Encoding.Key])
	}
	return c, nil
}

// NewConverter returns a converter from the table's charset to UTF-8. It returns nil if the records are already UTF-8 by the time they are read.
func (t *Table) NewConverter() *textfile.Converter {
	switch c := t.files.Charset; {
	case t.files.Guess:
		return textfile.NewConverter(textfile.Guessed)
	case !c.IsUTF8() && !c.IsUTF16():
		return textfile.NewConverter(c)
	}
	return nil
}

// recoded wraps d in a decoder that first converts each record to UTF-8. It returns d itself if the table needs no conversion.
func (t *Table) recoded(d Decoder) Decoder {
	c := t.NewConverter()
	if c == nil {
		return d
	}
	if chunks, ok := d.(ChunkDecoder); ok && t.files.Guess {
		return chunkRecoder{recoder{c, d}, chunks, t.Framing}
	}
	return recoder{c, d}
}

// recoder converts each record to UTF-8 and passes it to another decoder. As in Hive 4, delimiters are searched for in the converted text.
type recoder struct {
	converter *textfile.Converter
	next      Decoder
}

// Decode implements Decoder.
func (r recoder) Decode(rec []byte, out *colbuf.Columns) error {
	return r.next.Decode(r.convert(rec, out), out)
}

func (r recoder) convert(b []byte, out *colbuf.Columns) []byte {
	text, bad := r.converter.UTF8(b)
	out.Counts.BadUTF8 += int64(bad)
	out.Counts.Recoded += r.converter.Recoded
	r.converter.Recoded = 0
	return text
}

// chunkRecoder is a recoder that converts whole chunks. It requires a charset in which ASCII bytes are unchanged by the conversion.
type chunkRecoder struct {
	recoder
	chunks  ChunkDecoder
	framing textfile.Framing
}

// DecodeChunk implements ChunkDecoder.
func (r chunkRecoder) DecodeChunk(b []byte, out *colbuf.Columns) error {
	entries, ok := r.framing.(textfile.Entries)
	if !ok {
		return r.chunks.DecodeChunk(r.convert(b, out), out)
	}
	if textscan.ValidUTF8(b) {
		return r.chunks.DecodeChunk(b, out)
	}
	return decodeEach(r, entries, b, out) // in the converted text, other lines might begin entries
}
