//go:build !purego

package textscan

import "golang.org/x/sys/cpu"

// plainNumbersAVX2 reports whether n blocks certainly have no position of JSONNumbers.Odd.
//
//go:noescape
func plainNumbersAVX2(b *byte, blocks *jsonBlock, n int) bool

// hasPlainNumbers reports whether the blocks around b[from:to] certainly have no position of JSONNumbers.Odd. Most
// records of logs have none, and this test is cheaper than the search.
func hasPlainNumbers(j *JSON, b []byte, from, to int) bool {
	first, end := from/BlockSize, (to+BlockSize-1)/BlockSize
	areWhole := first < end && end*BlockSize <= len(b)
	return cpu.X86.HasAVX2 && areWhole && plainNumbersAVX2(&b[first*BlockSize], &j.blocks[first:end][0], end-first)
}
