package textfile

import (
	"bytes"
	"regexp"
)

// startBytes is the number of leading bytes of a line that are examined to decide whether the line starts a record.
const startBytes = 512

// Entries is the framing of logs whose entries may have several lines, such as a message with a stack trace. A record begins at
// each line that a pattern matches, and ends before the next such line.
type Entries struct{ start *regexp.Regexp }

// NewEntries returns the framing of records whose first line begins with a match of pattern.
func NewEntries(pattern string) (Entries, error) {
	start, err := regexp.Compile("^(?:" + pattern + ")")
	return Entries{start}, err
}

// begins reports whether a record begins with the line at the start of b. known is false if b does not have enough of the line to decide.
func (f Entries) begins(b []byte, final bool) (yes, known bool) {
	line := b[:min(len(b), startBytes)]
	if nl := bytes.IndexByte(line, '\n'); nl >= 0 {
		line = line[:nl]
	} else if len(line) < startBytes && !final {
		return false, false
	}
	return f.start.Match(line), true
}

// Begins reports whether the pattern matches the first line of rec. It can be false only for the first record of a file.
func (f Entries) Begins(rec []byte) bool {
	yes, _ := f.begins(rec, true)
	return yes
}

// Next implements Framing.
func (f Entries) Next(b []byte, final bool) ([]byte, int) {
	for at := 0; ; {
		nl := bytes.IndexByte(b[at:], '\n')
		if nl < 0 {
			return unended(b, final)
		}
		if at += nl + 1; at == len(b) {
			if !final {
				return nil, 0
			}
			return withoutEnd(b), at
		}
		switch yes, known := f.begins(b[at:], final); {
		case !known:
			return nil, 0
		case yes:
			return withoutEnd(b[:at]), at
		}
	}
}

// withoutEnd returns b without its trailing LF or CRLF. b must end with a newline.
func withoutEnd(b []byte) []byte {
	return bytes.TrimSuffix(b[:len(b)-1], []byte{'\r'})
}

// Last implements Framing.
func (f Entries) Last(b []byte) int {
	for end := len(b); ; {
		at := bytes.LastIndexByte(b[:end], '\n') + 1
		if at == 0 {
			return 0
		}
		if yes, known := f.begins(b[at:], false); yes && known {
			return at
		}
		end = at - 1
	}
}

// Count implements Framing.
func (f Entries) Count(b []byte) int { return CountRecords(f, b) }

// Overlap implements Framing. It returns -1 because a line break alone does not end a record.
func (f Entries) Overlap() int { return -1 }

// End implements Framing.
func (f Entries) End() []byte { return nil }
