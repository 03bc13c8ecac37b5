//go:build !purego

package textsearch

import "golang.org/x/sys/cpu"

//go:noescape
func scanAVX2(nibbles *[probes][2][16]byte, offsets *[probes]int, b *byte, blocks int) (skipped int, candidates uint32)

//go:noescape
func flipCaseAVX2(b *byte, blocks int, first uint64)

//go:noescape
func asciiAVX2(b *byte, groups int) int

// scan is like scanGo, but may report additional false candidates.
func (s *Set) scan(b []byte, blocks int) (skipped int, candidates uint32) {
	if !cpu.X86.HasAVX2 {
		return s.scanGo(b, blocks)
	}
	_ = b[blocks*blockSize+s.offsets[probes-1]-1]
	return scanAVX2(&s.nibbles, &s.offsets, &b[0], blocks)
}

func flipCase(b []byte, first byte) {
	if blocks := len(b) / blockSize; blocks > 0 && cpu.X86.HasAVX2 {
		flipCaseAVX2(&b[0], blocks, uint64(first))
		b = b[blocks*blockSize:]
	}
	flipCaseGo(b, first)
}

// asciiBlocks returns the length of a prefix of b that is all ASCII. The prefix is not necessarily the longest one.
func asciiBlocks(b []byte) int {
	if len(b) < 4*blockSize || !cpu.X86.HasAVX2 {
		return 0
	}
	return asciiAVX2(&b[0], len(b)/(4*blockSize))
}
