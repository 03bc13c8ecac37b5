package textscan

import "bytes"

// HasBlankOrComment reports whether a line of b begins with the byte comment, or has only spaces, control characters
// and the byte separator. Lines end with LF, CRLF or CR.
func HasBlankOrComment(b []byte, separator, comment byte) bool {
	if beginsBlankOrComment(b, separator, comment) {
		return true
	}
	found, done := blankOrCommentWide(b, separator, comment)
	if found {
		return true
	}
	for _, end := range []byte("\n\r") {
		for at := done; ; {
			n := bytes.IndexByte(b[at:], end)
			if at += n + 1; n < 0 || at == len(b) {
				break
			}
			withinCRLF := end == '\r' && b[at] == '\n'
			if !withinCRLF && beginsBlankOrComment(b[at:], separator, comment) {
				return true
			}
		}
	}
	return false
}

// beginsBlankOrComment is HasBlankOrComment for the first line of b.
func beginsBlankOrComment(b []byte, separator, comment byte) bool {
	for _, c := range b {
		if c > ' ' && c != separator {
			return b[0] == comment
		}
		if isBreak(c) {
			break
		}
	}
	return len(b) > 0
}
