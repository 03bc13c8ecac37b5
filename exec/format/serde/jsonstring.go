package serde

import (
	"slices"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// str reads a JSON string. The result aliases either the input or s.buf.
func (s *jsonScanner) str() ([]byte, bool) {
	start := s.i + 1
	if end := textscan.EndOfPlain(s.b, start); end < len(s.b) && s.b[end] == '"' {
		s.i = end + 1
		return s.b[start:end], true
	}
	ok := s.unescape(start)
	return s.buf, ok
}

// appendString reads a JSON string into a string column. Most strings are decoded directly into its memory.
func (s *jsonScanner) appendString(c *colbuf.Column) bool {
	if cap(c.Data)-len(c.Data) < textscan.UnescapeStep {
		c.Data = colbuf.Grow(c, c.Data, textscan.UnescapeStep)
	}
	size, text := len(c.Data), s.b
	if s.checked != nil { // the string is known to end, so wide loads may reach into the next record
		text = s.checked.b
	}
	written, read := textscan.Unescape(c.Data[size:cap(c.Data)], text[s.i+1:])
	s.i += 1 + read
	if s.accept('"') {
		c.Data = c.Data[:size+written]
		c.EndBytes()
		return true
	}
	if !s.unescape(s.i) {
		return false
	}
	c.Data = c.Data[:size+written]
	c.AppendBytes(s.buf)
	return true
}

// unescape decodes the rest of a string, from offset i, into s.buf.
func (s *jsonScanner) unescape(i int) bool {
	b, out := s.b, s.buf[:0]
	for i < len(b) && b[i] >= ' ' {
		switch c := b[i]; {
		case c == '"':
			s.i, s.buf = i+1, out
			return true
		case c != '\\':
			out = slices.Grow(append(out, c), textscan.UnescapeStep)
			written, read := textscan.Unescape(out[len(out):cap(out)], b[i+1:])
			out, i = out[:len(out)+written], i+1+read
		case i+1 < len(b) && textscan.Unescaped(b[i+1]) != 0:
			out, i = append(out, textscan.Unescaped(b[i+1])), i+2
		default:
			r, n := textscan.UnicodeEscape(b[i:])
			if n == 0 {
				return false
			}
			if utf16.IsSurrogate(r) { // unpaired, so it becomes U+FFFD
				s.counts.BadUTF8++
				s.counts.InValues++
			}
			out, i = utf8.AppendRune(out, r), i+n
		}
	}
	return false
}
