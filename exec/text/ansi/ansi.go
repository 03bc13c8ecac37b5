// Package ansi removes the colour codes, and other control sequences of terminals, that programs leave in their logs.
//
// Read Strip first.
package ansi

import "bytes"

// Escape is the byte with which every code begins.
const Escape = "\x1b"

// Has reports whether b may contain a code.
func Has(b []byte) bool { return bytes.IndexByte(b, Escape[0]) >= 0 }

// Strip returns b without its codes. The result may be b itself.
func Strip(b []byte) []byte {
	if !Has(b) {
		return b
	}
	return AppendStripped(make([]byte, 0, len(b)), b)
}

// AppendStripped appends b to dst without its codes.
func AppendStripped(dst, b []byte) []byte {
	for len(b) > 0 {
		text, code := nextCode(b)
		dst, b = append(dst, b[:text]...), b[text+code:]
	}
	return dst
}

// Locate returns the place in written of a part of the text without codes. It includes the codes around the part.
func Locate(written []byte, from, to int) (int, int) {
	before, removed := 0, 0
	for at := 0; at < len(written); {
		text, code := nextCode(written[at:])
		offset := at + text - removed // of the code, in the text without codes
		if offset > to {
			break
		}
		at, removed = at+text+code, removed+code
		if offset < from {
			before = removed
		}
	}
	return from + before, to + removed
}

// nextCode returns the length of some text with which b begins, and that of the code after it, which can be 0.
func nextCode(b []byte) (text, code int) {
	if b[0] != Escape[0] {
		if text = bytes.IndexByte(b, Escape[0]); text < 0 {
			return len(b), 0
		}
	}
	if code = CodeLength(b[text:]); code == 0 {
		return text + 1, 0
	}
	return text, code
}

// CodeLength returns the length of the code with which b begins, or 0.
func CodeLength(b []byte) int {
	const usualCharset = Escape + "(B" // terminfo resets the colours with it and with a control sequence
	switch {
	case len(b) < len(usualCharset) || b[0] != Escape[0]:
		return 0
	case b[1] == '[':
	case string(b[:len(usualCharset)]) == usualCharset:
		return len(usualCharset)
	default:
		return 0
	}
	end := 2
	for end < len(b) && IsParameter(b[end]) {
		end++
	}
	if end == len(b) || b[end]|0x20-'a' >= 26 {
		return 0
	}
	return end + 1
}

// The bytes of the parameters of a code, such as 1;31, lie in this range.
const FirstParameter, LastParameter = '0', '?'

// IsParameter reports whether c is in that range.
func IsParameter(c byte) bool { return c >= FirstParameter && c <= LastParameter }
