package postings

import (
	"encoding/binary"
	"math/bits"
)

// This file has the codes of numbers. Shift counts are masked, which spares the compiler a test for large ones.

// wordBits is the number of bits that one load or store handles at any position.
const wordBits = 56

func lowBits(v uint64, n uint) uint64 { return v & (1<<(n&63) - 1) }

// shortCodes returns the length of the shorter codes for numbers below limit, and how many numbers have one.
func shortCodes(limit uint64) (length uint, count uint64) {
	length = log2(limit)
	return length, 2<<(length&63) - limit
}

type bitWriter struct {
	out     []byte
	pending uint64 // fewer than eight bits
	count   uint   // of those
}

// put writes the n bits of v, which are at most wordBits.
func (w *bitWriter) put(v uint64, n uint) {
	word, count := w.pending|v<<(w.count&63), w.count+n
	w.out = binary.LittleEndian.AppendUint64(w.out, word)
	w.out = w.out[:len(w.out)-8+int(count/8)]
	w.pending, w.count = word>>(count&56), count%8
}

// prefixed writes so many zeros, a one, and the lowest n bits of v.
func (w *bitWriter) prefixed(zeros uint, v uint64, n uint) {
	for ; zeros+n >= wordBits; zeros -= 8 {
		w.put(0, 8)
	}
	w.put((lowBits(v, n)<<1|1)<<(zeros&63), zeros+1+n)
}

func (w *bitWriter) rice(v uint64, n uint) { w.prefixed(uint(v>>(n&63)), v, n) }

func (w *bitWriter) gamma(v uint64) { w.prefixed(log2(v), v, log2(v)) }

// below writes a number below limit. A long code ends with a bit that tells two numbers apart.
func (w *bitWriter) below(v, limit uint64) {
	length, short := shortCodes(limit)
	if v>>(length&63) != 0 {
		v += short
	}
	if v >= short {
		length++
	}
	w.put(v, length)
}

func (w *bitWriter) finish() []byte {
	w.put(0, 7)
	return w.out
}

// bitReader reads ones beyond the end of its input, so that every code ends.
type bitReader struct {
	in []byte
	at uint
}

func (r *bitReader) isBeyondEnd() bool { return r.at > 8*uint(len(r.in)) }

// peek returns at least the next wordBits.
func (r *bitReader) peek() uint64 {
	rest := r.in[min(r.at/8, uint(len(r.in))):]
	if len(rest) < 8 {
		last := [8]byte{255, 255, 255, 255, 255, 255, 255, 255}
		copy(last[:], rest)
		rest = last[:]
	}
	return binary.LittleEndian.Uint64(rest) >> (r.at % 8)
}

// zeros counts the zeros before the next one, and skips both.
func (r *bitReader) zeros() uint {
	start, word := r.at, r.peek()
	for ; word == 0; word = r.peek() {
		r.at += wordBits
	}
	r.at += uint(bits.TrailingZeros64(word)) + 1
	return r.at - start - 1
}

func (r *bitReader) rice(n uint) uint64 {
	high := uint64(r.zeros())
	low := lowBits(r.peek(), n)
	r.at += n
	return high<<(n&63) | low
}

func (r *bitReader) gamma() uint64 {
	n := min(r.zeros(), wordBits)
	low := lowBits(r.peek(), n)
	r.at += n
	return 1<<n | low
}

func (r *bitReader) below(limit uint64) uint64 {
	length, short := shortCodes(limit)
	word, long := r.peek(), uint(0)
	if lowBits(word, length) >= short {
		long = 1
	}
	r.at += length + long
	v := lowBits(word, length+long)
	return v - v>>(length&63)*short
}
