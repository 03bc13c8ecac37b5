//go:build !purego

package snappy

import "golang.org/x/sys/cpu"

// HasKernel reports whether this processor can run the package's assembly.
func HasKernel() bool { return cpu.X86.HasAVX2 }

// decodeShort decodes from src[s] to dst[d], and returns the new d and s. It stops before the end of either, and before
// a long literal, a copy with an offset of four bytes or an invalid one.
//
// Columns compress to short literals and copies in an order that a processor cannot predict. Unlike the s2 library, the
// loop therefore branches neither on the kind of an element nor on its length.
func decodeShort(dst []byte, d int, src []byte, s int) (newD, newS int) {
	const slack = 96 // bytes that one step of the loop may touch
	if d >= len(dst)-slack || s >= len(src)-slack || !HasKernel() {
		return d, s
	}
	return unsnapShort(&dst[0], d, len(dst)-slack, &src[0], s, len(src)-slack, &lookup)
}

// tables are the constants of unsnapShort.
type tables struct {
	// By tag. The offset of an element is high + mask & the two bytes after the tag. A literal gets an offset that
	// passes the checks of copies, and an element that the loop cannot decode gets 0.
	size, mask, high [256]uint32
	// By offset: the shuffle that repeats so many bytes.
	patterns [16][LongestCopy]byte
}

var lookup = func() (t tables) {
	for tag := range uint32(256) {
		t.size[tag] = tag>>2 + 1
		switch kind := tag & 3; {
		case kind == 0 && t.size[tag] <= 60:
			t.high[tag] = t.size[tag]
		case kind == 1:
			t.size[tag], t.mask[tag], t.high[tag] = 4+tag>>2&7, 0xff, tag>>5<<8
		case kind == 2:
			t.mask[tag] = 0xffff
		}
	}
	for offset := 1; offset < len(t.patterns); offset++ {
		for i := range LongestCopy {
			t.patterns[offset][i] = byte(i % offset)
		}
	}
	return t
}()

//go:noescape
func unsnapShort(dst *byte, d, dEnd int, src *byte, s, sEnd int, t *tables) (newD, newS int)
