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
