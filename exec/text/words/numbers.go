package words

import (
	"bytes"
	"math"
	"math/bits"
	"strconv"
)

// This file finds the terms for integers. The term is the word of its decimal digits, which 7000, -7000 and 7000.9 have
// anyway. It is added for the other spellings that decoders accept: 007000, and in JSON also 7e3, 7000d, 0x1b58 and
// 0x1.b58p12. Thousands separators are not covered.

// leastNumber is the least magnitude that is looked up. Smaller numbers are in nearly every file.
const leastNumber = 1000

// OfInteger returns the pattern for a value of an integer column.
func OfInteger(n int64) Pattern {
	magnitude := max(n, -n) // negative for the least integer, to which longer numbers are rounded
	if magnitude < leastNumber {
		return nil
	}
	return Equal(strconv.FormatInt(magnitude, 10))
}

// isNumberLetter reports whether c can be the first letter in a number.
func isNumberLetter(c byte) bool { return c|0x20 == 'e' || c|0x20 == 'x' || isTypeSuffix(c) }

func isTypeSuffix(c byte) bool { return c|0x20 == 'd' || c|0x20 == 'f' }

func isMantissa(c byte) bool { return isDigit(c) || c == '.' }

// appendNumbers appends the terms for the unusual spellings in the last text.
func (w *Hasher) appendNumbers(dst []uint64) []uint64 {
	var lastInWord, lastMantissa, carry uint64
	for i := range len(w.blocks) - 1 {
		block := &w.blocks[i]
		digits, next := block[digitClass], w.blocks[i+1][digitClass]
		inWords, mantissas := ^(block[gapClass] | block[foreignClass]), digits|block[dotClass]
		afterGap, afterMantissa := ^(inWords<<1 | lastInWord), mantissas<<1|lastMantissa
		lastInWord, lastMantissa = inWords>>63, mantissas>>63

		beforeFour := ahead(digits, next, 1) & ahead(digits, next, 2) & ahead(digits, next, 3) & ahead(digits, next, 4)
		for zeros := block[zeroClass] & afterGap & beforeFour; zeros != 0; zeros &= zeros - 1 {
			dst = appendUnpadded(dst, w.padded[position(i, zeros):])
		}
		var ends uint64 // of the mantissas; see numberStep.over
		ends, carry = bits.Add64(mantissas&afterGap&^afterMantissa, mantissas, carry)
		for letters := ends & block[numberLetterClass]; letters != 0; letters &= letters - 1 {
			dst = w.appendLettered(dst, position(i, letters))
		}
	}
	return dst
}

// appendUnpadded appends the word with which a padded text begins without its leading zeros, if it is a number.
func appendUnpadded(dst []uint64, text []byte) []uint64 {
	end := endOfDigits(text, 0)
	digits := bytes.TrimLeft(text[:end], "0")
	if len(digits) == 0 || asciiInWord(text[end]) {
		return dst
	}
	return appendRun(dst, digits)
}

func endOfDigits(padded []byte, at int) int {
	for isDigit(padded[at]) {
		at++
	}
	return at
}

// appendLettered appends the integer part of the number, if there is one, whose first letter has the given position.
func (w *Hasher) appendLettered(dst []uint64, letter int) []uint64 {
	text, end := w.padded, letter
	isHex := text[letter]|0x20 == 'x'
	if isHex {
		for end++; isMantissa(text[end]) || (text[end]|0x20)-'a' < 6; {
			end++
		}
	}
	if c := text[end] | 0x20; c == 'e' || c == 'p' {
		end++
		if text[end] == '+' || text[end] == '-' {
			end++
		}
		end = endOfDigits(text, end)
	}
	next := text[end]
	if isTypeSuffix(next) {
		next = text[end+1]
	}
	if goesOn := asciiInWord(next) || next == '-'; goesOn { // as in hashes and UUIDs
		return dst
	}
	start := letter
	for start > 0 && isMantissa(text[start-1]) {
		start--
	}
	value := integerPart(text[start:end], isHex)
	if value < leastNumber {
		return dst
	}
	var digits [24]byte // whole chunks
	return appendRun(dst, strconv.AppendUint(digits[:0], value, 10))
}

// integerPart returns 0 or any other value if number is malformed or too large.
func integerPart(number []byte, isHex bool) (value uint64) {
	if isHex && !bytes.ContainsAny(number, "pP") {
		digits := bytes.TrimLeft(number[len("0x"):], "0")
		if len(digits) > 16 {
			return 0
		}
		for _, c := range digits {
			value = value<<4 | uint64(c&15+9*(c>>6))
		}
		return value
	}
	if isHopeless(number) {
		return 0
	}
	if v, err := strconv.ParseFloat(string(number), 64); err == nil && v < math.MaxInt64 {
		return uint64(v)
	}
	return 0
}

// isHopeless recognizes the usual words for which strconv would allocate an error, such as 12e and 12e456.
func isHopeless(number []byte) bool {
	head := bytes.TrimRight(number, "0123456789")
	exponent := bytes.TrimLeft(number[len(head):], "0")
	hasExponent := len(head) > 0 && head[len(head)-1]|0x20 == 'e'
	isOutOfRange := len(exponent) > 2 && len(head) < 80
	return string(number) == "." || (hasExponent && (len(head) == len(number) || isOutOfRange))
}
