package words

import (
	"bytes"
	"math/bits"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// This file finds the terms of a text, which are what the filter of a file records: its words, its IPv4 addresses, and
// those of both that JSON's escapes hide. Shared indexes store their hashes, so a change needs a new
// sharedindex.Format.

// AppendTerms appends the hash of each term of text to dst, with repetitions.
func (w *Hasher) AppendTerms(dst []uint64, text []byte) []uint64 {
	dst = w.appendAddresses(w.AppendWords(dst, text))
	for {
		at := bytes.IndexByte(text, '\\')
		if at < 0 || at+1 == len(text) {
			return dst
		}
		if next := text[at+1]; next == '\\' || !inRun(next) { // it separates words, whether decoded or not
			text = text[at+2:]
			continue
		}
		start, end := at, EndOfRun(text, at)
		for start > 0 && inRun(text[start-1]) {
			start--
		}
		w.unescaped = appendUnescaped(w.unescaped[:0], text[start:end])
		dst = w.appendAddresses(w.AppendWords(dst, w.unescaped))
		text = text[end:]
	}
}

// inRun reports whether c can be in a term or an escape.
func inRun(c byte) bool { return c >= utf8.RuneSelf || asciiInWord(c) || c == '.' || c == '\\' }

// EndOfRun returns the first position from at on where text can be cut without changing its terms.
func EndOfRun(text []byte, at int) int {
	for at < len(text) && inRun(text[at]) {
		at++
	}
	return min(at, len(text))
}

// appendUnescaped decodes escapes as lenient parsers of JSON do, which drop a backslash before any character.
func appendUnescaped(dst, text []byte) []byte {
	for len(text) > 0 {
		r, size := textscan.UnicodeEscape(text)
		switch {
		case size > 0:
			dst = utf8.AppendRune(dst, r)
		case text[0] != '\\' || len(text) == 1:
			dst, size = append(dst, text[0]), 1
		case textscan.Unescaped(text[1]) != 0:
			dst, size = append(dst, textscan.Unescaped(text[1])), 2
		default:
			dst, size = append(dst, text[1]), 2
		}
		text = text[size:]
	}
	return dst
}

// appendAddresses appends a hash for each four numbers of the last text that are joined by dots, also within a longer
// such chain. Their words alone are in nearly every file.
func (w *Hasher) appendAddresses(dst []uint64) []uint64 {
	var steps [3]numberStep
	var lastDigit uint64
	for i := range w.blocks {
		digits, dots := w.blocks[i][digitClass], w.blocks[i][dotClass]
		ends := digits<<1 | lastDigit // of the first numbers, then of the second and so on
		lastDigit = digits >> 63
		for k := range steps {
			ends = steps[k].over(ends&dots, digits)
		}
		for ; ends != 0; ends &= ends - 1 {
			end := i*textscan.BlockSize + bits.TrailingZeros64(ends)
			dst = append(dst, xxh3.Hash(lastAddress(w.padded[:end])))
		}
	}
	return dst
}

// numberStep moves positions over a dot and a number, from block to block.
type numberStep struct{ lastDot, carry uint64 }

// over returns the ends of the numbers that follow the given dots. Adding its first bit to a run of bits clears it
// and sets the next.
func (s *numberStep) over(dots, digits uint64) (ends uint64) {
	ends, s.carry = bits.Add64((dots<<1|s.lastDot)&digits, digits, s.carry)
	s.lastDot = dots >> 63
	return ends &^ digits
}

// lastAddress returns the four numbers with which text ends.
func lastAddress(text []byte) []byte {
	start := len(text)
	for dots := 0; dots < 3; dots += int(^text[start] >> 4 & 1) { // unlike a digit, a dot lacks this bit
		start--
	}
	for start > 0 && isDigit(text[start-1]) {
		start--
	}
	return text[start:]
}

func addressesOf(text string) []uint64 {
	var w Hasher
	w.AppendWords(nil, []byte(text))
	return w.appendAddresses(nil)
}

// HasAddress reports whether text has an IPv4 address.
func HasAddress(text string) bool { return len(addressesOf(text)) > 0 }
