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

func (s *jsonScanner) blanks() { s.i = afterBlanks(s.b, s.i) }

// afterBlanks returns the offset of the first byte from b[i] on that is not whitespace.
func afterBlanks(b []byte, i int) int {
	for i < len(b) && b[i] <= ' ' && 1<<b[i]&uint64(1<<' '|1<<'\t'|1<<'\n'|1<<'\r') != 0 {
		i++
	}
	return i
}

// isAll reports whether only whitespace is left.
func (s *jsonScanner) isAll() bool { return s.i == len(s.b) || len(bytes.TrimSpace(s.b[s.i:])) == 0 }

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

// quoteOrBackslash returns the index of the first quote or backslash at or after i, or -1.
func quoteOrBackslash(b []byte, i int) int {
	for i = nearQuote(b, i); i < len(b); i++ {
		if b[i] == '"' || b[i] == '\\' {
			return i
		}
	}
	return -1
}

// nearQuote is quoteOrBackslash, but stops at the last seven bytes of b. It examines eight bytes at a time with the
// usual zero-byte trick: after subtracting 1 from each byte of x and masking with ^x, the first byte whose top bit is
// set is a zero byte of x. textscan.EndOfPlain would also test for control characters, which this scanner allows.
func nearQuote(b []byte, i int) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; i+8 <= len(b); i += 8 {
		x := binary.LittleEndian.Uint64(b[i:])
		if m := ((x ^ ones*'"' - ones) | (x ^ ones*'\\' - ones)) &^ x & highs; m != 0 {
			return i + bits.TrailingZeros64(m)/8
		}
	}
	return i
}

// skip consumes one JSON value of any kind, and reports whether it is valid.
func (s *jsonScanner) skip() bool {
	end := s.endOfValue(s.b, s.i, s.depth)
	s.i = max(s.i, end)
	return end > 0
}

// endOfValue returns the offset after the value that begins at b[i] within depth brackets, or 0 if it is malformed.
// Each turn of its loop reads a key, a scalar or an opening bracket. Brackets and plain strings need no call.
func (s *jsonScanner) endOfValue(b []byte, i, depth int) int {
	const outside = 1
	open := uint64(outside) // below this bit, one for each open bracket: 1 for an object, and the innermost is lowest
	for isKey := false; ; {
		if i = afterBlanks(b, i); i == len(b) {
			return 0
		}
		switch c := b[i]; {
		case c == '"':
			if end := nearQuote(b, i+1); end < len(b) && b[end] == '"' {
				i = end + 1
			} else if i = s.endOfScalar(i); i == 0 {
				return 0
			}
			if isKey {
				if i = afterBlanks(b, i); i == len(b) || b[i] != ':' {
					return 0
				}
				i, isKey = i+1, false
				continue
			}
		case isKey:
			return 0
		case c != '{' && c != '[':
			i = s.endOfScalar(i)
		case depth+bits.Len64(open) > maxJSONDepth:
			return 0
		case open >= 1<<63:
			i = s.endOfValue(b, i, depth+63)
		default:
			if i = afterBlanks(b, i+1); i == len(b) || b[i] != c+']'-'[' {
				open, isKey = open<<1|uint64(c>>5&1), c == '{'
				continue
			}
			i++
		}
		for ; i > 0 && open != outside; i, open = i+1, open>>1 { // close the brackets up to the next comma
			if i = afterBlanks(b, i); i < len(b) && b[i] == ',' {
				break
			}
			if i == len(b) || b[i] != ']'+byte(open&1)*('}'-']') {
				return 0
			}
		}
		if i == 0 || open == outside {
			return i
		}
		i, isKey = i+1, open&1 == 1
	}
}

// endOfScalar is endOfValue for a string, keyword or number.
func (s *jsonScanner) endOfScalar(i int) int {
	var ok bool
	switch s.i = i; s.b[i] {
	case '"':
		_, _, ok = s.str()
	case 't':
		ok = s.word("true")
	case 'f':
		ok = s.word("false")
	case 'n':
		ok = s.word("null")
	default:
		ok = s.number()
	}
	if !ok {
		return 0
	}
	return s.i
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

// members reads an object. It calls f for each member. If f returns false, members stops and returns false.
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
		if !s.skip() || !f(key, escaped, span{from, s.i}) {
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

// elements reads a JSON array. It calls f for each element. If f returns false, elements stops and returns false.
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
		if !s.skip() || !f(span{from, s.i}) {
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
