//go:build !purego

package inflate

import (
	"github.com/klauspost/cpuid/v2"
	"golang.org/x/sys/cpu"
)

// foldAVX2 reduces steps*foldBytes bytes of text, after an inverted checksum, to bytes with the same remainder.
//
//go:noescape
func foldAVX2(folded *[foldBytes]byte, inverted uint32, text *byte, steps int)

// fold reduces crc and the first n bytes of text to c.folded. n is 0 if hash/crc32 is as fast.
func (c *checksum) fold(crc uint32, text []byte) (n int) {
	isFaster := cpu.X86.HasAVX2 && cpuid.CPU.Has(cpuid.VPCLMULQDQ) && !cpu.X86.HasAVX512
	steps := len(text) / foldBytes
	if !isFaster || steps < 2 {
		return 0
	}
	foldAVX2(&c.folded, ^crc, &text[0], steps)
	return steps * foldBytes
}
