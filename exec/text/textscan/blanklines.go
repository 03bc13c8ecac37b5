package textscan

import "bytes"

// HasBlankOrComment reports whether a line of b begins with the byte comment, or has only spaces, control characters
// and the byte separator. Lines end with LF, CRLF or CR.
func HasBlankOrComment(b []byte, separator, comment byte) bool {
	if beginsBlankOrComment(b, separator, comment) {
		return true
	}
	if !LineBeginsWith(b, separator, comment) {
		return false
	}
	// Some lines are indented, or have an empty first field. Only the pieces that have such lines are split.
	const pieceSize = 2 << 10
	for ; len(b) > 0; b = b[min(pieceSize, len(b)):] {
		piece := b[:min(pieceSize+1, len(b))]
		if !LineBeginsWith(piece, separator, comment) {
			continue
		}
		for _, end := range []byte("\n\r") {
			for at := 0; ; {
				n := bytes.IndexByte(piece[at:len(piece)-1], end)
				if n < 0 {
					break
				}
				at += n + 1
				withinCRLF := end == '\r' && b[at] == '\n'
				if !withinCRLF && beginsBlankOrComment(b[at:], separator, comment) {
					return true
				}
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
