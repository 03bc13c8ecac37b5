package lineedit

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

// maxUndo is the number of changes that can be undone.
const maxUndo = 200

// buffer is editable text with a cursor.
type buffer struct {
	text string
	at   int // byte offset, at a boundary between user-perceived characters
	undo []state
}

type state struct {
	text string
	at   int
}

// insert inserts text at the cursor.
func (b *buffer) insert(text string) { b.replace(b.at, b.at, text) }

// cut removes text[from:to].
func (b *buffer) cut(from, to int) { b.replace(from, to, "") }

// replace replaces text[from:to] by text, and moves the cursor after it.
func (b *buffer) replace(from, to int, text string) {
	if from == to && text == "" {
		return
	}
	if n := len(b.undo); n == 0 || from != to || len(text) > 1 || text == " " || b.at != b.undo[n-1].at+len(b.text)-len(b.undo[n-1].text) {
		b.undo = append(b.undo, state{b.text, b.at}) // a word that is typed is one change
		b.undo = b.undo[max(0, len(b.undo)-maxUndo):]
	}
	b.text = b.text[:from] + text + b.text[to:]
	b.at = from + len(text)
}

// move handles the key k if it only moves the cursor or changes a character. It returns false for any other key.
func (b *buffer) move(k string) bool {
	switch k {
	case "\x1b[D", "\x1bOD", "\x02":
		b.at = b.previous()
	case "\x1b[C", "\x1bOC", "\x06":
		b.at = b.next()
	case "\x1b[H", "\x1bOH", "\x1b[1~", "\x1b[7~", "\x01":
		b.at = b.lineStart()
	case "\x1b[F", "\x1bOF", "\x1b[4~", "\x1b[8~", "\x05":
		b.at = b.lineEnd()
	case "\x1bb", "\x1b[1;5D", "\x1b[1;3D":
		b.at = b.wordLeft()
	case "\x1bf", "\x1b[1;5C", "\x1b[1;3C":
		b.at = b.wordRight()
	case "\x1b<":
		b.at = 0
	case "\x1b>":
		b.at = len(b.text)
	case "\x7f", "\b":
		b.cut(b.previous(), b.at)
	case "\x1b[3~":
		b.cut(b.at, b.next())
	case "\x14":
		middle := *b
		if b.at == len(b.text) { // the last two change places
			middle.at = b.previous()
		}
		if left, right := middle.previous(), middle.next(); left < middle.at {
			b.replace(left, right, b.text[middle.at:right]+b.text[left:middle.at])
		}
	case "\x1f":
		if n := len(b.undo); n > 0 {
			b.text, b.at, b.undo = b.undo[n-1].text, b.undo[n-1].at, b.undo[:n-1]
		}
	default:
		return false
	}
	return true
}

func (b *buffer) lineStart() int { return strings.LastIndexByte(b.text[:b.at], '\n') + 1 }

func (b *buffer) lineEnd() int {
	if i := strings.IndexByte(b.text[b.at:], '\n'); i >= 0 {
		return b.at + i
	}
	return len(b.text)
}

// next returns the offset after the character at the cursor.
func (b *buffer) next() int {
	c, _, _, _ := uniseg.FirstGraphemeClusterInString(b.text[b.at:], -1)
	return b.at + len(c)
}

// previous returns the offset of the character before the cursor.
func (b *buffer) previous() int {
	from := b.lineStart()
	if from == b.at {
		return max(0, from-1)
	}
	g := uniseg.NewGraphemes(b.text[from:b.at])
	last := from
	for g.Next() {
		start, _ := g.Positions()
		last = from + start
	}
	return last
}

func inWord(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func (b *buffer) wordLeft() int {
	left := strings.TrimRightFunc(b.text[:b.at], func(r rune) bool { return !inWord(r) })
	return len(strings.TrimRightFunc(left, inWord))
}

func (b *buffer) wordRight() int {
	right := strings.TrimLeftFunc(b.text[b.at:], func(r rune) bool { return !inWord(r) })
	return len(b.text) - len(strings.TrimLeftFunc(right, inWord))
}

// up moves the cursor to the line above. It returns false if the cursor is on the first line.
func (b *buffer) up() bool {
	from := b.lineStart()
	if from == 0 {
		return false
	}
	column := utf8.RuneCountInString(b.text[from:b.at])
	b.at = from - 1
	b.at = b.column(column)
	return true
}

// down moves the cursor to the line below. It returns false if the cursor is on the last line.
func (b *buffer) down() bool {
	end := b.lineEnd()
	if end == len(b.text) {
		return false
	}
	column := utf8.RuneCountInString(b.text[b.lineStart():b.at])
	b.at = end + 1
	b.at = b.column(column)
	return true
}

// column returns the byte offset of character n in the cursor's line, or the offset of the end of the line if the line is shorter.
func (b *buffer) column(n int) int {
	for i := range b.text[b.lineStart():b.lineEnd()] {
		if n == 0 {
			return b.lineStart() + i
		}
		n--
	}
	return b.lineEnd()
}
