package javaregex

import (
	"sync"
	"unicode/utf8"
)

// noRune stands for the character before the start of a string or after its end.
const noRune rune = -1

// boundWords are the characters that \b treats as word characters.
var boundWords = sync.OnceValue(boundWord)

// wordBytes holds the word characters of ASCII.
var wordBytes, _, _ = bytesOf(wordSet)

func isBoundWord(r rune) bool {
	if r < utf8.RuneSelf {
		return r == '_' || r != noRune && isWordByte(r)
	}
	return boundWords().has(r)
}

// holds reports whether assertion n is true at a position in the text. The parameters before and after are the characters on either side of that
// position. For $ without the m flag, holds returns true at the end of any line, so the caller must check that the line is the last one.
func (n *node) holds(before, after rune) bool {
	endsLine := func(r rune) bool { return r == '\n' || !n.unix && terminators.has(r) }
	insideCRLF := !n.unix && before == '\r' && after == '\n'
	switch n.assert {
	case textStart:
		return before == noRune
	case textEnd:
		return after == noRune
	case lineStart: // Java has no line start at the end of the text
		return after != noRune && (before == noRune || endsLine(before) && !insideCRLF)
	case lineEnd, finalEnd:
		return after == noRune || endsLine(after) && !insideCRLF
	}
	return (isBoundWord(before) != isBoundWord(after)) == (n.assert == wordEdge)
}

// holdsAt reports whether assertion n is true at position p of text.
func (n *node) holdsAt(text []byte, p int) bool {
	inASCII := 0 < p && p < len(text) && text[p-1]|text[p] < utf8.RuneSelf
	if inASCII && n.assert == wordEdge {
		return wordBytes[text[p-1]] != wordBytes[text[p]]
	}
	after, size := noRune, 0
	if p < len(text) {
		after, size = utf8.DecodeRune(text[p:])
	}
	if n.assert == finalEnd && p+size < len(text) && (n.unix || string(text[p:]) != "\r\n") {
		return false
	}
	return n.holds(runeBefore(text, p), after)
}

func runeBefore(text []byte, p int) rune {
	if p == 0 {
		return noRune
	}
	r, _ := utf8.DecodeLastRune(text[:p])
	return r
}

// insideRune reports whether position p is between the bytes of a character. A byte that is not valid UTF-8 is a character of its own.
func insideRune(text []byte, p int) bool {
	if p == len(text) || utf8.RuneStart(text[p]) {
		return false
	}
	for start := p - 1; start >= max(p-utf8.UTFMax+1, 0); start-- {
		if utf8.RuneStart(text[start]) {
			_, size := utf8.DecodeRune(text[start:])
			return start+size > p
		}
	}
	return false
}

// nextRune returns the position after the character at p, or p+1 at the end of the text.
func nextRune(text []byte, p int) int {
	if p == len(text) || text[p] < utf8.RuneSelf {
		return p + 1
	}
	_, size := utf8.DecodeRune(text[p:])
	return p + size
}

// anchored reports whether n can match only at the start of a string.
func anchored(n *node) bool {
	switch n.op {
	case opAssert:
		return n.assert == textStart
	case opConcat, opCapture, opAtomic:
		return anchored(n.subs[0])
	case opAlternate:
		for _, s := range n.subs {
			if !anchored(s) {
				return false
			}
		}
		return true
	}
	return false
}

// endsLine reports whether s ends with one of Java's line terminators.
func endsLine(s string) bool {
	last, _ := utf8.DecodeLastRuneInString(s)
	return last == '\n' || last == '\r' || last >= utf8.RuneSelf && terminators.has(last)
}
