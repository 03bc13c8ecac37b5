package funcs

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"unicode/utf16"
	"unicode/utf8"
)

// maxJSONDepth is the maximum nesting depth of JSON values. Deeper values count as malformed.
const maxJSONDepth = 1000

// span is the byte range [from, to) of one complete value in a JSON document.
type span struct{ from, to int }

// jsonScanner reads a JSON text in place. It accepts the same texts as Hive's parser: RFC 8259, and also raw control characters in strings, and a
// backslash before any character. Package serde has a scanner for tables, with other rules.
type jsonScanner struct {
	b     []byte
	i     int
	depth int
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
		if at += 2; at > len(s.b) || s.b[at-1] == 'u' && !hex4(s.b[at:]) {
			return nil, false, false
		}
	}
}

// quoteOrBackslash returns the index of the first quote or backslash at or after i, or -1. It examines eight bytes at a time with the usual zero-byte
// trick: after subtracting 1 from each byte of x and masking with ^x, the first byte whose top bit is set is a zero byte of x.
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

func hex4(b []byte) bool {
	if len(b) < 4 {
		return false
	}
	for _, c := range b[:4] {
		if unhexDigit(c) < 0 {
			return false
		}
	}
	return true
}

func unhexDigit(c byte) rune {
	switch {
	case '0' <= c && c <= '9':
		return rune(c - '0')
	case 'a' <= c|0x20 && c|0x20 <= 'f':
		return rune(c | 0x20 - 'a' + 10)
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

func (s *jsonScanner) digits() bool {
	from := s.i
	for s.i < len(s.b) && '0' <= s.b[s.i] && s.b[s.i] <= '9' {
		s.i++
	}
	return s.i > from
}

func (s *jsonScanner) accept(c byte) bool {
	if s.i < len(s.b) && s.b[s.i] == c {
		s.i++
		return true
	}
	return false
}

func (s *jsonScanner) number() bool {
	s.accept('-')
	zero := s.i < len(s.b) && s.b[s.i] == '0'
	from := s.i
	if !s.digits() || zero && s.i > from+1 {
		return false
	}
	if s.accept('.') && !s.digits() {
		return false
	}
	if s.accept('e') || s.accept('E') {
		if !s.accept('+') {
			s.accept('-')
		}
		if !s.digits() {
			return false
		}
	}
	return s.atEnd()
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
		raw = raw[back+2:]
		switch c {
		case 'n':
			dst = append(dst, '\n')
		case 't':
			dst = append(dst, '\t')
		case 'r':
			dst = append(dst, '\r')
		case 'b':
			dst = append(dst, '\b')
		case 'f':
			dst = append(dst, '\f')
		case 'u':
			r := unhex4(raw)
			raw = raw[4:]
			if utf16.IsSurrogate(r) && len(raw) >= 6 && raw[0] == '\\' && raw[1] == 'u' && hex4(raw[2:]) {
				if pair := utf16.DecodeRune(r, unhex4(raw[2:])); pair != utf8.RuneError {
					r = pair
					raw = raw[6:]
				}
			}
			dst = utf8.AppendRune(dst, r)
		default:
			dst = append(dst, c)
		}
	}
}

func unhex4(b []byte) rune {
	return unhexDigit(b[0])<<12 | unhexDigit(b[1])<<8 | unhexDigit(b[2])<<4 | unhexDigit(b[3])
}

// keyIs reports whether a key of an object is name.
func keyIs(key []byte, escaped bool, name string) bool {
	if !escaped {
		return string(key) == name
	}
	var buf [64]byte
	return string(appendUnescaped(buf[:0], key)) == name
}
