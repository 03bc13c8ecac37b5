//go:build !purego

package textscan

import "golang.org/x/sys/cpu"

// quotedAVX2 is scanPortable. It reads the first whole bytes from s.text, and then one block from tail.
//
//go:noescape
func quotedAVX2(s *QuotedScanner, whole int, tail *[BlockSize]byte, limit int) (words int)

func (s *QuotedScanner) scan(limit int) (words int) {
	if x := &cpu.X86; !x.HasAVX2 || !x.HasBMI1 || !x.HasBMI2 || !x.HasPOPCNT || !x.HasPCLMULQDQ {
		return s.scanPortable(limit)
	}
	whole, tail := len(s.text)&^(BlockSize-1), s.padding
	copy(tail[:], s.text[whole:])
	return quotedAVX2(s, whole, &tail, limit)
}
