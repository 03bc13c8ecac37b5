package textscan

import "bytes"

// This file looks at neighbouring bytes.

// CountPairs returns the number of times that the two given bytes occur in b next to each other, in the given order.
func CountPairs(b []byte, first, second byte) int {
	n, done := countPairsWide(b, first, second)
	for i := done; i+1 < len(b); i++ {
		if b[i] == first && b[i+1] == second {
			n++
		}
	}
	return n
}

// LineBeginsWith reports whether a line of b, other than the first, begins with one of the two given bytes, a space or a control character. Lines end
// with LF, CRLF or CR.
func LineBeginsWith(b []byte, one, other byte) bool {
	found, done := lineBeginsWide(b, one, other)
	for i := done; i+1 < len(b) && !found; i++ {
		if c := b[i]; c <= '\r' && (c == '\n' || c == '\r' && b[i+1] != '\n') {
			found = b[i+1] <= ' ' || b[i+1] == one || b[i+1] == other
		}
	}
	return found
}

// countPairsPortable is the fast part of CountPairs. It counts only the pairs that begin before the returned offset done.
func countPairsPortable(b []byte, first, second byte) (n, done int) {
	for done+1 < len(b) {
		i := bytes.IndexByte(b[done+1:], second)
		if i < 0 {
			return n, len(b)
		}
		if done += i + 1; b[done-1] == first {
			n++
		}
	}
	return n, done
}

// lineBeginsPortable is the fast part of LineBeginsWith. It checks only the line breaks before the returned offset done.
func lineBeginsPortable(b []byte, one, other byte) (found bool, done int) {
	for _, end := range [...]byte{'\n', '\r'} {
		for at := 0; ; {
			i := bytes.IndexByte(b[at:], end)
			if at += i + 1; i < 0 || at == len(b) {
				break
			}
			if c := b[at]; (c <= ' ' || c == one || c == other) && (end == '\n' || c != '\n') {
				return true, len(b)
			}
		}
	}
	return false, len(b)
}
