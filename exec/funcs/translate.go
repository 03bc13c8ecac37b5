package funcs

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

func translateKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, from, to := bytesOf(args[0]), bytesOf(args[1]), bytesOf(args[2])
	var lastFrom, lastTo []byte
	var table *characterMapping
	return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
		f, t := from.at(i), to.at(i)
		if table == nil || !bytes.Equal(f, lastFrom) || !bytes.Equal(t, lastTo) {
			c.Quota.Workspace(4 * int64(len(f)+len(t)))
			table, lastFrom, lastTo = newCharacterMapping(f, t), f, t
		}
		return table.append(dst, s.at(i)), true
	})
}

// characterMapping is the character mapping of translate.
type characterMapping struct {
	byRune map[rune]rune // -1: the character is removed
	// byByte has the same for the ASCII characters that are removed or stay ASCII.
	byByte [256]byteTranslation
}

type byteTranslation struct {
	known    bool
	to, size byte // size is 0 if the character is removed, and 1 otherwise
	_        byte // the table is faster to index with entries of four bytes
}

// newCharacterMapping maps each character of from to the one at the same position in to, and removes it if to is too short.
// If a character occurs twice in from, its first occurrence is used.
func newCharacterMapping(from, to []byte) *characterMapping {
	t := &characterMapping{byRune: map[rune]rune{}}
	for c := range byte(utf8.RuneSelf) {
		t.byByte[c] = byteTranslation{known: true, to: c, size: 1}
	}
	out := []rune(string(to))
	for k, r := range []rune(string(from)) {
		if _, ok := t.byRune[r]; ok {
			continue
		}
		mapped, size := rune(-1), byte(0)
		if k < len(out) {
			mapped, size = out[k], 1
		}
		if t.byRune[r] = mapped; r < utf8.RuneSelf {
			t.byByte[r] = byteTranslation{known: mapped < utf8.RuneSelf, to: byte(mapped), size: size}
		}
	}
	return t
}

// append appends the translation of text to dst.
func (t *characterMapping) append(dst, text []byte) []byte {
	for len(text) > 0 {
		dst = slices.Grow(dst, len(text))
		read, written := t.mapKnown(dst[len(dst):cap(dst)], text)
		dst, text = dst[:len(dst)+written], text[read:]
		for len(text) > 0 && !t.byByte[text[0]].known {
			r, size := utf8.DecodeRune(text)
			if mapped, ok := t.byRune[r]; ok {
				r = mapped
			}
			if text = text[size:]; r >= 0 {
				dst = utf8.AppendRune(dst, r)
			}
		}
	}
	return dst
}

// mapKnown translates text into room up to the first byte that is not in byByte. Inlined, its loop runs out of registers.
//
//go:noinline
func (t *characterMapping) mapKnown(room, text []byte) (read, written int) {
	for i, c := range text {
		e := &t.byByte[c]
		if !e.known {
			return i, written
		}
		room[written] = e.to
		written += int(e.size)
	}
	return len(text), written
}
