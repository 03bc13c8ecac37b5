//go:build !purego

package textscan

import "golang.org/x/sys/cpu"

// countPairsAVX2 reads pairBlock*blocks+1 bytes.
//
//go:noescape
func countPairsAVX2(b *byte, blocks int, first, second uint64) int

// usualLinesAVX2 returns the number of bytes before a line end that is followed by one of the two given bytes, a space
// or a control character. Without one, it returns lineGroup*groups, and has read one byte more.
//
//go:noescape
func usualLinesAVX2(b *byte, groups int, one, other uint64) int

const pairBlock, lineGroup = 32, 256

// countPairsWide is the vectorized part of CountPairs. It counts only the pairs that begin before the returned offset done.
func countPairsWide(b []byte, first, second byte) (n, done int) {
	blocks := (len(b) - 1) / pairBlock
	if blocks <= 0 || !cpu.X86.HasAVX2 {
		return countPairsPortable(b, first, second)
	}
	return countPairsAVX2(&b[0], blocks, uint64(first), uint64(second)), blocks * pairBlock
}

// blankOrCommentWide is the vectorized part of HasBlankOrComment. It checks only the lines after the line ends in
// b[:done].
func blankOrCommentWide(b []byte, separator, comment byte) (found bool, done int) {
	for cpu.X86.HasAVX2 && len(b)-done > lineGroup {
		groups := (len(b) - done - 1) / lineGroup
		usual := usualLinesAVX2(&b[done], groups, uint64(separator), uint64(comment))
		if done += usual; usual == groups*lineGroup {
			break
		}
		if done++; beginsBlankOrComment(b[done:], separator, comment) {
			return true, done
		}
	}
	return false, done
}
