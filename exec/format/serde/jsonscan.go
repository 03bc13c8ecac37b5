package serde

import (
	"bytes"
	"encoding/binary"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// maxJSONDepth is the maximum nesting depth of a JSON value.
const maxJSONDepth = 1000

// jsonScanner reads a JSON text from its start to its end. Its methods return false if the text is malformed.
//
// Package funcs has another scanner, because Hive has two parsers. The parser of its SerDes, which this scanner
// follows, rejects control characters in strings, and accepts NaN and 01. The parser of get_json_object does the
// reverse. This scanner also decodes strings as it reads them, while the other only finds their positions. One scanner
// with options would test them for each token, so the two share only the syntax of tokens, in textscan.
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
	lowered []byte // see keyText
	skipped int    // the number of bytes that walk has read
	sawOdd  bool   // walk has read a number that JSON does not allow

	checked *jsonRecords // has checked the syntax of the text and knows its tokens; or nil
}

func (s *jsonScanner) reset(b []byte) { s.b, s.i, s.depth, s.checked = b, 0, 0, nil }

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
	b, digits := s.b[s.i:], 0
	for digits < len(b) && b[digits]-'0' <= 9 {
		digits++
	}
	n := digits
	for n < len(b) && (wordByte(b[n]) || b[n] == '-' || b[n] == '+' || b[n] == '.') {
		n++
	}
	t := b[:n]
	s.i += n
	if n > 0 && n == digits && t[0] != '0' {
		return t, wholeNumber
	}
	return t, formOf(t)
}

func formOf(t []byte) numberForm {
	if end, whole := textscan.EndOfNumber(t, 0); end > 0 && end == len(t) {
		if whole {
			return wholeNumber
		}
		return floatNumber
	}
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
	return oddNumber
}

// skip checks the syntax of a value and skips it.
func (s *jsonScanner) skip() bool {
	if s.checked == nil {
		return s.walk(false)
	}
	s.blanks()
	s.i = s.checked.afterValue(s.i)
	return true
}

// copyValue appends the next value to s.compact. It drops whitespace and formats strings and numbers as Jackson does.
func (s *jsonScanner) copyValue() bool {
	if s.checked == nil {
		return s.walk(true)
	}
	s.copyChecked()
	return true
}

// walk skips or copies a value without recursion. The kinds of the open brackets are stored as bits.
func (s *jsonScanner) walk(copied bool) bool {
	var object [maxJSONDepth/64 + 1]uint64 // bit set: the level is an object
	base, start := s.depth, s.i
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
				s.skipped += s.i - start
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
	if !s.lower || !mayHaveUpper(k) {
		return k
	}
	s.lowered = append(s.lowered[:0], k...)
	for i, c := range k {
		if c >= utf8.RuneSelf {
			return bytes.ToLower(k)
		}
		if c >= 'A' && c <= 'Z' {
			s.lowered[i] |= 0x20
		}
	}
	return s.lowered
}

// mayHaveUpper reports whether b has a capital letter or a byte beyond ASCII.
func mayHaveUpper(b []byte) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; len(b) >= 8; b = b[8:] {
		x := binary.LittleEndian.Uint64(b)
		fromA, afterZ := x+ones*(0x80-'A'), x+ones*(0x7f-'Z')
		if (x|fromA&^afterZ)&highs != 0 {
			return true
		}
	}
	for _, c := range b {
		if c-'A' <= 'Z'-'A' || c >= utf8.RuneSelf {
			return true
		}
	}
	return false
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
	s.sawOdd = s.sawOdd || form == oddNumber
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
