package textsearch

import (
	"encoding/binary"
	"math/bits"
	"unicode/utf8"
)

const (
	eachByte = 0x0101010101010101
	highBits = 0x80 * eachByte
)

// ASCIIPrefix returns the number of bytes before the first one that is not ASCII.
func ASCIIPrefix(b []byte) int { return asciiPrefixGo(b, asciiBlocks(b)) }

// asciiPrefixGo is ASCIIPrefix, given that b[:known] is ASCII.
func asciiPrefixGo(b []byte, known int) int {
	rest, word := b[known:], binary.LittleEndian.Uint64
	for len(rest) >= 32 && (word(rest)|word(rest[8:])|word(rest[16:])|word(rest[24:]))&highBits == 0 {
		rest = rest[32:]
	}
	for len(rest) >= 8 && word(rest)&highBits == 0 {
		rest = rest[8:]
	}
	for len(rest) > 0 && rest[0] < 0x80 {
		rest = rest[1:]
	}
	return len(b) - len(rest)
}

// RuneCount is utf8.RuneCount, but processes eight bytes at a time where characters have one or two bytes.
func RuneCount(b []byte) int {
	n := 0
	for len(b) >= 8 {
		w := binary.LittleEndian.Uint64(b)
		leads := w & (w << 1) & highBits
		if leads&(w<<2) != 0 { // a longer character
			for rest := len(b) - 8; len(b) > rest; n++ {
				_, size := utf8.DecodeRune(b)
				b = b[size:]
			}
			continue
		}
		step := 8
		if leads>>63 != 0 { // the next word has that character
			step = 7
		}
		leads &= w&0x1e1e1e1e1e1e1e1e + 0x7e7e7e7e7e7e7e7e // 0xc0 and 0xc1 begin no character
		n += step - bits.OnesCount64(leads<<8&w&^(w<<1))
		b = b[step:]
	}
	for ; len(b) > 0; n++ {
		_, size := utf8.DecodeRune(b)
		b = b[size:]
	}
	return n
}

// Lower converts the ASCII letters of b to lower case, in place.
func Lower(b []byte) { flipCase(b, 'A') }

// Upper converts the ASCII letters of b to upper case, in place.
func Upper(b []byte) { flipCase(b, 'a') }

// flipCaseGo changes the case of the 26 letters starting at first.
func flipCaseGo(b []byte, first byte) {
	// Adding these to the low seven bits of a byte sets its high bit if it is at least the first letter, or after the last one.
	fromFirst, afterLast := uint64(0x80-first)*eachByte, uint64(0x80-first-26)*eachByte
	for ; len(b) >= 8; b = b[8:] {
		w := binary.LittleEndian.Uint64(b)
		low := w &^ highBits
		binary.LittleEndian.PutUint64(b, w^(low+fromFirst)&^(low+afterLast)&^w&highBits>>2)
	}
	for i, c := range b {
		if c-first < 26 {
			b[i] = c ^ 0x20
		}
	}
}
