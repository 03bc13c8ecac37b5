package serde

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/datatype"
)

// maxJSONDepth is the maximum nesting depth of a JSON value.
const maxJSONDepth = 1000

// jsonScanner reads a JSON text from its start to its end. Its methods return false if the text is malformed.
//
// Package funcs has another scanner, because Hive has two parsers. The parser of its SerDes, which this scanner follows, rejects control characters in
// strings, and accepts NaN and 01. The parser of get_json_object does the reverse, and its callers need the position of each value.
type jsonScanner struct {
	b       []byte
	i       int
	depth   int
	counts  *colbuf.Counts
	buf     []byte // an unescaped string
	keyBuf  []byte // an unescaped key, valid while the value after it is read
	compact []byte // see copyValue
	openx   bool   // the rules are those of OpenX's JsonSerDe
	exact   bool   // values are read only if they keep their meaning
	lower   bool   // keys are returned in lower case
}

func (s *jsonScanner) reset(b []byte) { s.b, s.i, s.depth = b, 0, 0 }

func (s *jsonScanner) blanks() {
	for s.i < len(s.b) {
		switch s.b[s.i] {
		case ' ', '\t', '\n', '\r':
			s.i++
		default:
			return
		}
	}
}

func (s *jsonScanner) accept(c byte) bool {
	if s.i < len(s.b) && s.b[s.i] == c {
		s.i++
		return true
	}
	return false
}

// enter reads the bracket that opens an object or array. It returns false if the text is nested too deep.
func (s *jsonScanner) enter() bool {
	s.i++
	s.depth++
	return s.depth <= maxJSONDepth
}

func (s *jsonScanner) word(w string) bool {
	if len(s.b)-s.i < len(w) || string(s.b[s.i:s.i+len(w)]) != w {
		return false
	}
	s.i += len(w)
	return s.i == len(s.b) || !wordByte(s.b[s.i])
}

func wordByte(c byte) bool {
	return c|0x20 >= 'a' && c|0x20 <= 'z' || c >= '0' && c <= '9' || c == '_'
}

// key reads "key": and returns the key.
func (s *jsonScanner) key() ([]byte, bool) {
	if s.i == len(s.b) || s.b[s.i] != '"' {
		return nil, false
	}
	s.buf, s.keyBuf = s.keyBuf, s.buf
	k, ok := s.str()
	s.buf, s.keyBuf = s.keyBuf, s.buf
	if s.blanks(); !ok || !s.accept(':') {
		return nil, false
	}
	return k, true
}

// str reads a JSON string. The result aliases either the input or s.buf.
func (s *jsonScanner) str() ([]byte, bool) {
	start := s.i + 1
	i := start + plainText(s.b[start:])
	if i == len(s.b) {
		return nil, false
	}
	switch c := s.b[i]; c {
	case '"':
		s.i = i + 1
		return s.b[start:i], true
	case '\\':
		return s.escapedString(start)
	}
	return nil, false
}

// plainText returns the number of bytes before the first quote, backslash or control character of b.
func plainText(b []byte) int {
	i := 0
	for ; i+8 <= len(b); i += 8 {
		if m := notPlain(binary.LittleEndian.Uint64(b[i:])); m != 0 {
			return i + bits.TrailingZeros64(m)/8
		}
	}
	for i < len(b) && b[i] != '"' && b[i] != '\\' && b[i] >= ' ' {
		i++
	}
	return i
}

// notPlain finds quotes, backslashes and control characters in the eight bytes of x. The lowest set bit of the result is the highest bit of
// the first such byte. Bits above it can be wrong.
func notPlain(x uint64) uint64 {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	quote, backslash := x^ones*'"', x^ones*'\\'
	return ((quote-ones)&^quote | (backslash-ones)&^backslash | (x-ones*' ')&^x) & highs
}

// appendQuoted is a fast path that appends a short string to c. b starts after the opening quote. It returns false and appends nothing if the closing
// quote is not within the first eight bytes or if the string has escapes.
func appendQuoted(c *colbuf.Column, b []byte) bool {
	if len(b) < 8 {
		return false
	}
	x := binary.LittleEndian.Uint64(b)
	m := notPlain(x)
	size := bits.TrailingZeros64(m) / 8
	if m == 0 || b[size] != '"' {
		return false
	}
	n := len(c.Data)
	c.Data = colbuf.Grow(c, c.Data, 8)[:n+8]
	binary.LittleEndian.PutUint64(c.Data[n:], x)
	c.Data = c.Data[:n+size]
	c.EndBytes()
	return true
}

func (s *jsonScanner) escapedString(i int) ([]byte, bool) {
	out := s.buf[:0]
	defer func() { s.buf = out }()
	for i < len(s.b) {
		switch c := s.b[i]; {
		case c == '"':
			s.i = i + 1
			return out, true
		case c < 0x20:
			return nil, false
		case c != '\\':
			out = append(out, c)
			i++
		case i+1 == len(s.b):
			return nil, false
		case s.b[i+1] == 'u':
			r, n := s.unicode(s.b[i:])
			if n == 0 {
				return nil, false
			}
			out = utf8.AppendRune(out, r)
			i += n
		default:
			x, ok := unescaped(s.b[i+1])
			if !ok {
				return nil, false
			}
			out = append(out, x)
			i += 2
		}
	}
	return nil, false
}

func unescaped(c byte) (byte, bool) {
	switch c {
	case '"', '\\', '/':
		return c, true
	case 'b':
		return '\b', true
	case 'f':
		return '\f', true
	case 'n':
		return '\n', true
	case 'r':
		return '\r', true
	case 't':
		return '\t', true
	}
	return 0, false
}

// unicode decodes a \uXXXX escape, or two such escapes that form a surrogate pair, and returns the rune and the number of bytes read. An unpaired
// surrogate decodes as U+FFFD.
func (s *jsonScanner) unicode(b []byte) (rune, int) {
	r, ok := hex4(b)
	if !ok {
		return 0, 0
	}
	if !utf16.IsSurrogate(r) {
		return r, 6
	}
	if low, ok := hex4(b[6:]); ok {
		if joined := utf16.DecodeRune(r, low); joined != utf8.RuneError {
			return joined, 12
		}
	}
	s.counts.BadUTF8++
	s.counts.InValues++
	return utf8.RuneError, 6
}

func hex4(b []byte) (r rune, ok bool) {
	if len(b) < 6 || b[0] != '\\' || b[1] != 'u' {
		return 0, false
	}
	for _, c := range b[2:6] {
		switch {
		case c >= '0' && c <= '9':
			c -= '0'
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			c = c | 0x20 - 'a' + 10
		default:
			return 0, false
		}
		r = r<<4 | rune(c)
	}
	return r, true
}

// numberForm is the notation of a number.
type numberForm uint8

const (
	noNumber    numberForm = iota // the token is not a number
	oddNumber                     // NaN, 01, +1, .5: not allowed in JSON, but the rest of the record can be read
	wholeNumber                   // digits only
	floatNumber                   // with a fraction or exponent
)

// number reads a number.
func (s *jsonScanner) number() ([]byte, numberForm) {
	start := s.i
	for s.i < len(s.b) && (wordByte(s.b[s.i]) || s.b[s.i] == '-' || s.b[s.i] == '+' || s.b[s.i] == '.') {
		s.i++
	}
	t := s.b[start:s.i]
	return t, formOf(t)
}

func formOf(t []byte) numberForm {
	switch string(t) {
	case "":
		return noNumber
	case "NaN", "Infinity", "-Infinity":
		return oddNumber
	}
	for _, c := range t {
		if (c < '0' || c > '9') && c != '-' && c != '+' && c != '.' && c|0x20 != 'e' {
			return noNumber
		}
	}
	i := 0
	if t[0] == '-' {
		i = 1
	}
	digits := func() int {
		from := i
		for i < len(t) && t[i] >= '0' && t[i] <= '9' {
			i++
		}
		return i - from
	}
	first := i
	n, form := digits(), wholeNumber
	if n == 0 || (n > 1 && t[first] == '0') {
		return oddNumber
	}
	if i < len(t) && t[i] == '.' {
		i++
		if form = floatNumber; digits() == 0 {
			return oddNumber
		}
	}
	if i < len(t) && t[i]|0x20 == 'e' {
		i++
		if i < len(t) && (t[i] == '+' || t[i] == '-') {
			i++
		}
		if form = floatNumber; digits() == 0 {
			return oddNumber
		}
	}
	if i < len(t) {
		return oddNumber
	}
	return form
}

// skip checks the syntax of a value and skips it.
func (s *jsonScanner) skip() bool { return s.walk(false) }

// copyValue appends the next value to s.compact. It drops whitespace and formats strings and numbers as Jackson does.
func (s *jsonScanner) copyValue() bool { return s.walk(true) }

// walk skips or copies a value without recursion. The kinds of the open brackets are stored as bits.
func (s *jsonScanner) walk(copied bool) bool {
	var object [maxJSONDepth/64 + 1]uint64 // bit set: the level is an object
	base := s.depth
	for {
		s.blanks()
		if s.i == len(s.b) {
			return false
		}
		c := s.b[s.i]
		if c == '{' || c == '[' {
			if !s.enter() {
				return false
			}
			if copied {
				s.compact = append(s.compact, c)
			}
			level := s.depth - base
			object[level>>6] &^= 1 << (level & 63)
			if c == '{' {
				object[level>>6] |= 1 << (level & 63)
			}
			s.blanks()
			if !s.accept(c + 2) { // ] and } are two after [ and {
				if c == '{' && !s.copyKey(copied) {
					return false
				}
				continue
			}
			if copied {
				s.compact = append(s.compact, c+2)
			}
			s.depth--
		} else if !s.leaf(c, copied) {
			return false
		}
		// After a value, close any brackets that end here, or continue after a comma.
		for {
			level := s.depth - base
			if level == 0 {
				return true
			}
			inObject := object[level>>6]>>(level&63)&1 == 1
			s.blanks()
			if s.accept(',') {
				if copied {
					s.compact = append(s.compact, ',')
				}
				if s.blanks(); inObject && !s.copyKey(copied) {
					return false
				}
				break
			}
			end := byte(']')
			if inObject {
				end = '}'
			}
			if !s.accept(end) {
				return false
			}
			if copied {
				s.compact = append(s.compact, end)
			}
			s.depth--
		}
	}
}

func (s *jsonScanner) copyKey(copied bool) bool {
	k, ok := s.key()
	if ok && copied {
		s.compact = append(datatype.AppendQuoted(s.compact, colbuf.String(s.keyText(k))), ':')
	}
	return ok
}

// keyText returns a key, in lower case if the table requires it. It is valid until the next key.
func (s *jsonScanner) keyText(k []byte) []byte {
	if !s.lower || !slices.ContainsFunc(k, func(c byte) bool { return c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf }) {
		return k
	}
	return bytes.ToLower(k)
}

// leaf skips or copies a string, keyword or number.
func (s *jsonScanner) leaf(c byte, copied bool) bool {
	start := s.i
	switch c {
	case '"':
		t, ok := s.str()
		if ok && copied {
			s.compact = datatype.AppendQuoted(s.compact, colbuf.String(t))
		}
		return ok
	case 't', 'f', 'n':
		w := "null"
		if c == 't' {
			w = "true"
		} else if c == 'f' {
			w = "false"
		}
		if !s.word(w) {
			return false
		}
		if copied {
			s.compact = append(s.compact, s.b[start:s.i]...)
		}
		return true
	}
	t, form := s.number()
	if copied {
		s.compact = s.appendNumber(s.compact, t, form)
	}
	return form != noNumber
}

// eachEntry reads an object and calls the callback for each key. The callback must consume the entry's value. eachEntry returns false if the record is
// malformed.
func (s *jsonScanner) eachEntry(value func(key []byte) bool) bool {
	if !s.enter() {
		return false
	}
	for n := 0; ; n++ {
		s.blanks()
		if s.accept('}') {
			s.depth--
			return n == 0
		}
		key, ok := s.key()
		if !ok || !value(key) {
			return false
		}
		if s.blanks(); !s.accept(',') {
			s.depth--
			return s.accept('}')
		}
	}
}

// eachItem is eachEntry for an array.
func (s *jsonScanner) eachItem(value func() bool) bool {
	if !s.enter() {
		return false
	}
	for n := 0; ; n++ {
		s.blanks()
		if s.accept(']') {
			s.depth--
			return n == 0
		}
		if !value() {
			return false
		}
		if s.blanks(); !s.accept(',') {
			s.depth--
			return s.accept(']')
		}
	}
}

// atEnd reports whether only whitespace is left.
func (s *jsonScanner) atEnd() bool {
	s.blanks()
	return s.i == len(s.b)
}

// JSONWalker traverses a record using the syntax rules of the JSON SerDe, for callers that have no table yet. Its methods return false if the record is
// malformed or truncated.
type JSONWalker struct {
	s      jsonScanner
	counts colbuf.Counts
}

// Reset begins to read rec.
func (w *JSONWalker) Reset(rec []byte) {
	w.s.reset(rec)
	w.s.counts = &w.counts
}

// Peek returns the first byte of the next token; 0 at the end.
func (w *JSONWalker) Peek() byte {
	if w.s.atEnd() {
		return 0
	}
	return w.s.b[w.s.i]
}

// Offset returns the number of bytes that have been read.
func (w *JSONWalker) Offset() int { return w.s.i }

// Skip reads any value.
func (w *JSONWalker) Skip() bool { return w.s.skip() }

// Members reads an object and calls the callback for each key. The callback must consume the member's value. The key is valid until that value is read.
func (w *JSONWalker) Members(value func(key []byte) bool) bool { return w.s.eachEntry(value) }

// Items reads an array and calls the callback once per item. The callback must consume the item.
func (w *JSONWalker) Items(value func() bool) bool { return w.s.eachItem(value) }

// Text reads a string. The result is valid until the next string is read.
func (w *JSONWalker) Text() ([]byte, bool) { return w.s.str() }

// Number reads a number. standard is false for a number that the SerDe accepts but JSON does not allow, such as NaN or 007.
func (w *JSONWalker) Number() (text []byte, standard, ok bool) {
	text, form := w.s.number()
	return text, form > oddNumber, form != noNumber
}
