package funcs

import (
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/text/cases"
	"golang.org/x/text/language"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/textsearch"
)

// caseKernel converts to upper or lower case by Unicode's full mapping.
func caseKernel(up bool) Kernel {
	ascii, simple, caser := textsearch.Lower, unicode.ToLower, cases.Lower
	if up {
		ascii, simple, caser = textsearch.Upper, unicode.ToUpper, cases.Upper
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		full := caser(language.Und)
		return changeCase(c, args[0], n, ascii, func(dst, v []byte) []byte {
			start := len(dst)
			for rest := v; ; {
				k := textsearch.ASCIIPrefix(rest)
				if dst = append(dst, rest[:k]...); k == len(rest) {
					return dst
				}
				r, size := utf8.DecodeRune(rest[k:])
				if !hasSimpleCase(r) {
					return append(dst[:start], full.Bytes(v)...)
				}
				dst, rest = utf8.AppendRune(dst, simple(r)), rest[k+size:]
			}
		})
	}
}

// hasSimpleCase reports whether r is in one of the common Unicode ranges where case conversion maps one character to one character, regardless of
// context. These ranges cover most of Latin-1, Cyrillic, punctuation and symbols, the East Asian scripts, and emoji.
func hasSimpleCase(r rune) bool {
	return r < 0x130 && r != 'ß' || 0x400 <= r && r < 0x530 || 0x2000 <= r && r < 0xFB00 || r >= 0x1F000
}

// appendFolded appends v with each character outside ASCII replaced by its case-folded form.
func appendFolded(dst, v []byte) []byte {
	for _, r := range string(v) {
		least := r
		if r >= utf8.RuneSelf {
			for f := unicode.SimpleFold(r); f != r; f = unicode.SimpleFold(f) {
				least = min(least, f)
			}
		}
		dst = utf8.AppendRune(dst, least)
	}
	return dst
}

// changeCase returns a copy of the strings in v with their letter case converted. The first callback is called once and converts the ASCII letters of
// all strings. The second is called for each string that contains non-ASCII characters, and appends the string with those characters converted.
func changeCase(c *Ctx, v Vec, n int, ascii func([]byte), other func(dst, v []byte) []byte) (arrow.Array, error) {
	o, in := newText(c, datatype.String, n, v), bytesOf(v)
	for o.row < n {
		if v.Const {
			o.data = other(o.data, in.at(0))
			o.end()
			continue
		}
		from, ends := in.offsets[o.row], in.offsets[o.row+1:n+1]
		plain := from + int32(textsearch.ASCIIPrefix(in.data[from:in.offsets[n]]))
		rows := 0
		for rows < len(ends) && ends[rows] <= plain {
			rows++
		}
		if rows > 0 {
			o.addAll(in.data[from:ends[rows-1]], from, ends[:rows])
		}
		if rows < len(ends) {
			c.everyFewRows(o.row)
			o.data = other(o.data, in.at(o.row))
			o.end()
		}
	}
	ascii(o.data)
	return o.finish()
}
