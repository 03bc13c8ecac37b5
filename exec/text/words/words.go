// Package words splits text into words, for the SQL function search and for the Bloom filters that record which files contain a word. A word is a run of
// Unicode letters, digits and _. Everything else separates words, including bytes that are not valid UTF-8. Words are compared in case-folded form. The
// package does not deal with Arrow arrays or files.
//
// Read Of first.
package words

import (
	"unicode"
	"unicode/utf8"
)

// Of returns the case-folded words of text in order, including duplicates.
func Of(text string) []string {
	var out []string
	b := []byte(text)
	for start, end := next(b, 0); start < end; start, end = next(b, end) {
		var word []byte
		for _, r := range text[start:end] {
			word = utf8.AppendRune(word, fold(r))
		}
		out = append(out, string(word))
	}
	return out
}

// next returns the start and end offsets of the first word at or after the offset from. If there is no word, both are len(text).
func next(text []byte, from int) (start, end int) {
	start = skip(text, from, false)
	return start, skip(text, start, true)
}

// skip returns the end of the run of characters that starts at the given position. The run consists of word characters if word is true, and of non-word
// characters otherwise.
func skip(text []byte, at int, word bool) int {
	for at < len(text) {
		if c := text[at]; c < utf8.RuneSelf {
			if asciiInWord(c) != word {
				break
			}
			at++
			continue
		}
		r, size := utf8.DecodeRune(text[at:])
		if inWord(r) != word {
			break
		}
		at += size
	}
	return at
}

func asciiInWord(c byte) bool {
	const low, high = 0x03ff000000000000, 0x07fffffe87fffffe // a bit for each character
	return (uint64(low)>>c|uint64(high)>>(c-64))&1 != 0
}

func inWord(r rune) bool {
	if unicode.IsLetter(r) || unicode.IsDigit(r) {
		return isKnown(r)
	}
	return r == '_'
}

// fold returns the case-folded form of r, which is the same for the upper-case and lower-case variants of a letter.
func fold(r rune) rune {
	if r < utf8.RuneSelf {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}
	return unicode.ToLower(unicode.ToUpper(r))
}

// decode returns the first character of b, folded, and its size in b.
func decode(b []byte) (rune, int) {
	r, size := utf8.DecodeRune(b)
	return fold(r), size
}
