//go:build !purego

package textscan

import "golang.org/x/sys/cpu"

// These functions read 32*blocks+1 bytes.

//go:noescape
func countPairsAVX2(b *byte, blocks int, first, second uint64) int

//go:noescape
func lineBeginsAVX2(b *byte, blocks int, one, other uint64) bool

// lineBeginsAVX512 reads 256*blocks+1 bytes.
//
//go:noescape
func lineBeginsAVX512(b *byte, blocks int, one, other uint64) bool

const pairBlock, widePairBlock = 32, 256

// countPairsWide is the vectorized part of CountPairs. It counts only the pairs that begin before the returned offset done.
func countPairsWide(b []byte, first, second byte) (n, done int) {
	blocks := (len(b) - 1) / pairBlock
	if blocks <= 0 || !cpu.X86.HasAVX2 {
		return countPairsPortable(b, first, second)
	}
	return countPairsAVX2(&b[0], blocks, uint64(first), uint64(second)), blocks * pairBlock
}

// lineBeginsWide is the vectorized part of LineBeginsWith. It checks only the line breaks before the returned offset done.
func lineBeginsWide(b []byte, one, other byte) (found bool, done int) {
	if !cpu.X86.HasAVX2 {
		return lineBeginsPortable(b, one, other)
	}
	if blocks := (len(b) - 1) / widePairBlock; blocks > 0 && hasFastAVX512() {
		found, done = lineBeginsAVX512(&b[0], blocks, uint64(one), uint64(other)), blocks*widePairBlock
	}
	if blocks := (len(b) - 1 - done) / pairBlock; blocks > 0 && !found {
		found, done = lineBeginsAVX2(&b[done], blocks, uint64(one), uint64(other)), done+blocks*pairBlock
	}
	return found, done
}
