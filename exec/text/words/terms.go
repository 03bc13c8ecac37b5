package words

import (
	"bytes"
	"math/bits"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// This file finds the terms of a text, which are what the filter of a file records. Caches and shared indexes store
// their hashes, so a change needs a new Edition.

// Edition says which kinds of term a filter has recorded. It must not be asked for others.
type Edition uint32

// The editions. Each has the terms of the one before.
const (
	// OnlyWords has words and IPv4 addresses, also those behind one level of JSON's escapes. Version 0.3.0 records it.
	OnlyWords Edition = iota
	// WithIDs adds UUIDs, pieces of long words, the values of numbers, oddEscapes, and the terms that further
	// levels of escapes or a change of case reveal.
	WithIDs

	Newest = WithIDs // of AppendTerms
)

// oddEscapes marks the rare texts that may yield a string without having its terms: there are more than
// mostEscapeLevels, or printing an escape such as \f may complete an ID.
const oddEscapes = 0x3c6ef372fe94f82b

// mostEscapeLevels is how deep JSON in the strings of JSON is decoded.
const mostEscapeLevels = 4

// AppendTerms appends the hash of each term of text to dst, with repetitions.
func (w *Hasher) AppendTerms(dst []uint64, text []byte) []uint64 {
	for level := 0; len(text) > 0; level++ {
		if level > mostEscapeLevels {
			return append(dst, oddEscapes)
		}
		dst = w.appendVisible(dst, text)
		if respelled := w.respell(text); len(respelled) > 0 {
			dst = w.appendVisible(dst, respelled)
		}
		text = appendEscapedRuns(w.unescaped[level%2][:0], text)
		w.unescaped[level%2] = text
	}
	return dst
}

// appendVisible appends the terms that text has as it stands.
func (w *Hasher) appendVisible(dst []uint64, text []byte) []uint64 {
	dst = w.AppendWords(dst, text)
	dst = w.appendAddresses(dst, true)
	dst = w.appendIDs(dst, text)
	dst = w.appendNumbers(dst)
	if w.hasControlBeforeID(text) {
		dst = append(dst, oddEscapes)
	}
	return dst
}

// position returns the place in the text of the lowest bit in a mask of the given block.
func position(block int, mask uint64) int {
	return block*textscan.BlockSize + bits.TrailingZeros64(mask)
}

// ahead returns the positions of a block that are n bytes before one in its mask, or in that of the next block.
func ahead(mask, next uint64, n uint) uint64 { return mask>>n | next<<(64-n) }

// isRareControl reports whether JSON prints c as an escape that ends with a hexadecimal digit.
func isRareControl(c byte) bool { return c < ' ' && c != '\n' && c != '\r' && c != '\t' }

// hasControlBeforeID reports whether such an escape could begin an ID or an address in text, the last text.
func (w *Hasher) hasControlBeforeID(text []byte) bool {
	const shortestRest = idLength - len("u001f")
	find := func(from int) int { return textscan.Find(w.blocks, controlClass, from, len(text)) }
	for at := find(0); at+1 < len(text); at = find(at + 1) {
		rest := text[at+1:]
		if isMantissa(rest[0]) || EndOfRun(rest[:min(len(rest), shortestRest)], 0) == shortestRest {
			return true
		}
	}
	return false
}

// appendEscapedRuns appends the decoded form of each run of text whose escapes may hide terms, and a space.
func appendEscapedRuns(dst, text []byte) []byte {
	for from := 0; ; {
		at := from + bytes.IndexByte(text[from:], '\\')
		if at < from || at+1 == len(text) {
			return dst
		}
		if next := text[at+1]; next == '\\' || !inRun(next) { // it separates words, whether decoded or not
			from = at + 1
			continue
		}
		from = EndOfRun(text, at)
		dst = append(appendUnescaped(dst, text[startOfRun(text, at):from]), ' ')
	}
}

// inRun reports whether c can be in a term or an escape.
func inRun(c byte) bool {
	return c >= utf8.RuneSelf || asciiInWord(c) || c == '.' || c == '\\' || c == '-' || c == '+' || isRareControl(c)
}

func startOfRun(text []byte, at int) int {
	for at > 0 && inRun(text[at-1]) {
		at--
	}
	return at
}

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
