// Package ansi removes the colour codes, and other control sequences of terminals, that programs leave in their logs.
//
// Read Text first.
package ansi

import "bytes"

// Escape is the byte with which every code begins.
const Escape = "\x1b"

// Has reports whether b may contain a code.
func Has(b []byte) bool { return bytes.IndexByte(b, Escape[0]) >= 0 }

// Strip returns b without its codes. The result is b itself if it has none.
func Strip(b []byte) []byte { return new(Text).Strip(b) }

// Text removes the codes from one text after another, and finds the parts of the result in the text as it is written.
// It reuses its buffers. The zero value is ready for use.
type Text struct {
	// Written is the text of the last call of Strip if that had codes, and otherwise nil.
	Written []byte
	plain   []byte
	codes   []removedCode
}

// removedCode is the place of a code that Strip has removed.
type removedCode struct {
	offset  int // the position in the text without codes
	removed int // the bytes of this code and of all earlier ones
}

// Strip returns b without its codes. The result is valid until the next call.
func (t *Text) Strip(b []byte) []byte {
	t.Written, t.plain, t.codes = nil, t.plain[:0], t.codes[:0]
	copied := 0
	for at := 0; ; {
		next := bytes.IndexByte(b[at:], Escape[0])
		if next < 0 {
			break
		}
		at += next
		n := codeLength(b[at:])
		if n == 0 {
			at++
			continue
		}
		t.plain = append(t.plain, b[copied:at]...)
		at += n
		copied = at
		t.codes = append(t.codes, removedCode{offset: len(t.plain), removed: at - len(t.plain)})
	}
	if copied == 0 {
		return b
	}
	t.Written, t.plain = b, append(t.plain, b[copied:]...)
	return t.plain
}

// Locate returns the place in Written of a part of the text without codes. It includes the codes around the part.
func (t *Text) Locate(from, to int) (int, int) {
	before, upToEnd := 0, 0
	for _, c := range t.codes {
		if c.offset > to {
			break
		}
		if upToEnd = c.removed; c.offset < from {
			before = c.removed
		}
	}
	return from + before, to + upToEnd
}

// Len returns the length of the text without its codes, if it had any.
func (t *Text) Len() int { return len(t.plain) }

// codeLength returns the length of the code with which b begins, or 0 if its escape byte begins none.
func codeLength(b []byte) int {
	const usualCharset = Escape + "(B" // terminfo resets the colours with it and with a control sequence
	if bytes.HasPrefix(b, []byte(usualCharset)) {
		return len(usualCharset)
	}
	if len(b) < 2 || b[1] != '[' {
		return 0
	}
	end := 2
	for end < len(b) && b[end] >= '0' && b[end] <= '?' { // parameters, such as 1;31
		end++
	}
	if end == len(b) || b[end]|0x20-'a' >= 26 {
		return 0
	}
	return end + 1
}
