package textscan

import "bytes"

// Newlines returns the index of every newline in b, and whether b has a carriage return that no newline follows. It
// overwrites buffer. b is shorter than 4 GiB.
func Newlines(buffer []uint32, b []byte) (places []uint32, loneCR bool) {
	places, cr := newlines(buffer[:0], b)
	return places, cr && HasLoneCR(b)
}

// HasLoneCR reports whether b has a carriage return that no newline follows.
func HasLoneCR(b []byte) bool {
	const longLine = 256 // below this mean length, two counts cost less than a search for each line
	at := 0
	for lines := 0; at >= lines*longLine; lines++ {
		n := bytes.IndexByte(b[at:], '\r')
		if n < 0 {
			return false
		}
		if at += n + 1; at == len(b) || b[at] != '\n' {
			return true
		}
	}
	return CountPairs(b[at:], '\r', '\n') != Count(b[at:], '\r')
}

func newlinesAsFields(dst []uint32, b []byte) (places []uint32, cr bool) {
	places, marks := Fields(dst, b, '\n', '\n', '\n')
	return places, marks.CR
}
