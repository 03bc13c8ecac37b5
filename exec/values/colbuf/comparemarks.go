package colbuf

import "encoding/binary"

// This file rules out most strings before they are compared with constants that are too long or too many for codes.

const markBits = 12

// textMarks has one bit for the length and the first bytes of each constant.
type textMarks [1 << markBits / 64]uint64

// markOf returns the bit of a string, given as its length and the word at its start.
func markOf(word uint64, size uint) uint64 {
	head := word & (1<<(8*min(size, codeBytes)%64) - 1)
	return (head | uint64(size)<<56) * 0x9e3779b97f4a7c15 >> (64 - markBits)
}

func marksOf(texts [][]byte) *textMarks {
	marks := new(textMarks)
	for _, text := range texts {
		var word [8]byte
		copy(word[:], text)
		mark := markOf(binary.LittleEndian.Uint64(word[:]), uint(len(text)))
		marks[mark/64] |= 1 << (mark % 64)
	}
	return marks
}

// keep filters sel in place, and returns the strings that may equal a constant.
func (m *textMarks) keep(data []byte, offsets []int32, sel []uint32) []uint32 {
	n := 0
	for at, i := range sel {
		from := int(offsets[i])
		if from+8 > len(data) {
			return append(sel[:n], sel[at:]...)
		}
		mark := markOf(binary.LittleEndian.Uint64(data[from:from+8]), uint(int(offsets[i+1])-from))
		sel[n] = i
		n += int(m[mark/64] >> (mark % 64) & 1)
	}
	return sel[:n]
}
