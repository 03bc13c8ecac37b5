package funcs

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// maxJSONDepth is the maximum nesting depth of JSON values. Deeper values count as malformed.
const maxJSONDepth = 1000

// span is the byte range [from, to) of one complete value in a JSON document.
type span struct{ from, to int }

// jsonScanner reads a JSON text in place. It accepts the same texts as Hive's parser: RFC 8259, and also raw control characters in strings, and a
// backslash before any character. The jsonScanner of package serde, which reads tables, explains why there are two.
type jsonScanner struct {
	b     []byte
	i     int
	depth int

	allowsNaN bool // NaN and the infinities are numbers, as they are for the decoders of tables
}

func (s *jsonScanner) blanks() {
	for s.i < len(s.b) && s.b[s.i] <= ' ' {
		switch s.b[s.i] {
		case ' ', '\t', '\n', '\r':
			s.i++
		default:
			return
		}
	}
}

// next returns the next non-whitespace byte without consuming it, or 0 at the end of the text.
func (s *jsonScanner) next() byte {
	s.blanks()
	if s.i < len(s.b) {
		return s.b[s.i]
	}
	return 0
}

// str reads a string and returns the text between its quotes.
func (s *jsonScanner) str() (raw []byte, escaped, ok bool) {
	if s.next() != '"' {
		return nil, false, false
	}
	from := s.i + 1
	for at := from; ; {
		if at = quoteOrBackslash(s.b, at); at < 0 {
			return nil, false, false
		}
		if s.b[at] == '"' {
			s.i = at + 1
			return s.b[from:at], escaped, true
		}
		escaped = true
		at += 2
		if at > len(s.b) || (s.b[at-1] == 'u' && textscan.Hex4(s.b[at:]) < 0) {
			return nil, false, false
		}
	}
}

// quoteOrBackslash returns the index of the first quote or backslash at or after i, or -1. It examines eight bytes at a time with the usual zero-byte
// trick: after subtracting 1 from each byte of x and masking with ^x, the first byte whose top bit is set is a zero byte of x.
// textscan.EndOfPlain would also test each word for control characters, which this scanner allows.
func quoteOrBackslash(b []byte, i int) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; i+8 <= len(b); i += 8 {
		x := binary.LittleEndian.Uint64(b[i:])
		q, e := x^ones*'"', x^ones*'\\'
		if m := ((q-ones)&^q | (e-ones)&^e) & highs; m != 0 {
			return i + bits.TrailingZeros64(m)/8
		}
	}
	for ; i < len(b); i++ {
		if b[i] == '"' || b[i] == '\\' {
			return i
		}
	}
	return -1
}

// skip consumes one JSON value of any kind, and reports whether it is valid.
func (s *jsonScanner) skip() bool {
	switch s.next() {
	case '"':
		_, _, ok := s.str()
		return ok
	case '{':
		return s.members(nil)
	case '[':
		return s.elements(nil)
	case 't':
		return s.word("true")
	case 'f':
		return s.word("false")
	case 'n':
		return s.word("null")
	}
	return s.number()
}

func (s *jsonScanner) word(w string) bool {
	if len(s.b)-s.i < len(w) || string(s.b[s.i:s.i+len(w)]) != w {
		return false
	}
	s.i += len(w)
	return s.atEnd()
}

// atEnd reports whether the scanner is at the end of the input or at a byte that may follow a number or keyword.
func (s *jsonScanner) atEnd() bool {
	if s.i == len(s.b) {
		return true
	}
	switch s.b[s.i] {
	case ' ', '\t', '\n', '\r', ',', ']', '}', ':':
		return true
	}
	return false
}

func (s *jsonScanner) number() bool {
	from := s.i
	s.i, _ = textscan.EndOfNumber(s.b, from)
	if s.i > from {
		return s.atEnd()
	}
	return s.allowsNaN && (s.word("NaN") || s.word("Infinity") || s.word("-Infinity"))
}

// members reads an object. It calls f, if not nil, for each member. If f returns false, members stops and returns false.
func (s *jsonScanner) members(f func(key []byte, escaped bool, v span) bool) bool {
	if s.next() != '{' || s.depth >= maxJSONDepth {
		return false
	}
	s.depth++
	s.i++
	if s.next() == '}' {
		s.i++
		s.depth--
		return true
	}
	for {
		key, escaped, ok := s.str()
		if !ok || s.next() != ':' {
			return false
		}
		s.i++
		s.blanks()
		from := s.i
		if !s.skip() || f != nil && !f(key, escaped, span{from, s.i}) {
			return false
		}
		switch s.next() {
		case ',':
			s.i++
		case '}':
			s.i++
			s.depth--
			return true
		default:
			return false
		}
	}
}

// elements reads a JSON array. It calls f, if not nil, for each element. If f returns false, elements stops and returns false.
func (s *jsonScanner) elements(f func(v span) bool) bool {
	if s.next() != '[' || s.depth >= maxJSONDepth {
		return false
	}
	s.depth++
	s.i++
	if s.next() == ']' {
		s.i++
		s.depth--
		return true
	}
	for {
		s.blanks()
		from := s.i
		if !s.skip() || f != nil && !f(span{from, s.i}) {
			return false
		}
		switch s.next() {
		case ',':
			s.i++
		case ']':
			s.i++
			s.depth--
			return true
		default:
			return false
		}
	}
}

// appendUnescaped decodes the escapes in raw, the text between the quotes of a JSON string, and appends the result to dst.
func appendUnescaped(dst, raw []byte) []byte {
	for {
		back := bytes.IndexByte(raw, '\\')
		if back < 0 || back+1 >= len(raw) {
			return append(dst, raw...)
		}
		dst = append(dst, raw[:back]...)
		c := raw[back+1]
		if c == 'u' {
			if r, size := textscan.UnicodeEscape(raw[back:]); size > 0 {
				dst = utf8.AppendRune(dst, r)
				raw = raw[back+size:]
				continue
			}
		}
		dst = append(dst, cmp.Or(textscan.Unescaped(c), c))
		raw = raw[back+2:]
	}
}

// keyIs reports whether a key of an object is name.
func keyIs(key []byte, escaped bool, name string) bool {
	if !escaped {
		return string(key) == name
	}
	var buf [64]byte
	return string(appendUnescaped(buf[:0], key)) == name
}
