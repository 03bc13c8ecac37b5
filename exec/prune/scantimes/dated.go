package scantimes

import "github.com/winnowdb/winnow/proto/winnowpb"

// MayBeDated reports whether a query could skip f by a date in its path or partition, and so miss its late rows unless
// its times have been recorded.
func MayBeDated(f *winnowpb.FileRange) bool { return len(f.Values) > 0 || YearIn(f.Path) >= 0 }

// YearIn returns the offset of the first digits in a path that can be a year, or -1.
func YearIn(path string) int {
	isDigit := func(c byte) bool { return '0' <= c && c <= '9' }
	for i := 0; i+len("2006") <= len(path); i++ {
		isCentury := path[i:i+2] == "19" || path[i:i+2] == "20"
		if isCentury && isDigit(path[i+2]) && isDigit(path[i+3]) {
			return i
		}
	}
	return -1
}
