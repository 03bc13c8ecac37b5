package textscan

import "math/bits"

// JSONNumbers finds the numbers whose syntax must be checked, because the JSON scanner accepts any sequence of digits, signs, points and e as a number.
type JSONNumbers struct {
	classes *Classes
	blocks  []Block
	odd     []uint32
}

// NewJSONNumbers returns a JSONNumbers, which reuses its buffers.
func NewJSONNumbers() *JSONNumbers {
	return &JSONNumbers{classes: NewClasses(among("0123456789"), among("0"), among("+-.eE"))}
}

// Odd finds the numbers in b[from:to] that contain a non-digit or have a leading zero. It returns a position within each
// of them, in ascending order. The part of the number before that position consists only of digits. j must have scanned
// b, and no number may cross from or to. The result is valid until the next call.
func (n *JSONNumbers) Odd(j *JSON, b []byte, from, to int) []uint32 {
	if hasPlainNumbers(j, b, from, to) {
		return nil
	}
	first := from / BlockSize
	n.blocks, n.odd = n.classes.Classify(n.blocks, b[first*BlockSize:to]), n.odd[:0]
	var carry uint64
	inRange := ^uint64(0) << (from % BlockSize)
	for i, block := range j.blocks[first:][:len(n.blocks)-1] {
		tokens, digits, zeros, others := block.tokens&inRange, n.blocks[i][0], n.blocks[i][1], n.blocks[i][2]
		inRange = ^uint64(0)
		var after uint64 // adding its first bit to a run of digits carries to the byte after it
		after, carry = bits.Add64(digits, tokens&digits, carry)
		odd := (tokens|after)&others | tokens&zeros&(digits>>1|n.blocks[i+1][0]<<63)
		for ; odd != 0; odd &= odd - 1 {
			n.odd = append(n.odd, uint32((first+i)*BlockSize+bits.TrailingZeros64(odd)))
		}
	}
	return n.odd
}
