package funcs

import (
	"slices"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/text/cases"
	"golang.org/x/text/language"

	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// letterCase is a case to which text can be converted.
type letterCase struct {
	ascii  func([]byte)
	others func() *textsearch.CaseMap
}

// Lower and upper case follow Unicode's full mapping. Characters that differ only in case have the same folded case.
var (
	lowerCase = letterCase{textsearch.Lower, sync.OnceValue(func() *textsearch.CaseMap {
		return textsearch.NewCaseMap(func(r rune) string {
			switch r {
			case 'Σ': // has another form at the end of a word
				return textsearch.ByContext
			case 'İ':
				return "i\u0307"
			}
			return string(unicode.ToLower(r))
		})
	})}
	upperCase = letterCase{textsearch.Upper, sync.OnceValue(func() *textsearch.CaseMap {
		full := cases.Upper(language.Und)
		return textsearch.NewCaseMap(func(r rune) string { return full.String(string(r)) })
	})}
	foldedCase = letterCase{textsearch.Lower, sync.OnceValue(func() *textsearch.CaseMap {
		return textsearch.NewCaseMap(func(r rune) string {
			if unicode.SimpleFold(r) == r {
				return string(r)
			}
			first := r // some spellings have no common upper case, such as the ligatures ﬅ and ﬆ
			for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
				first = min(first, other)
			}
			return string(unicode.ToLower(unicode.ToUpper(first))) // lower case leaves most text as it is
		})
	})}
)

// Athena maps each character to one character, whatever its neighbours.
var (
	simpleLowerCase = simpleCase(textsearch.Lower, unicode.ToLower)
	simpleUpperCase = simpleCase(textsearch.Upper, unicode.ToUpper)
)

func simpleCase(ascii func([]byte), convert func(rune) rune) letterCase {
	return letterCase{ascii, sync.OnceValue(func() *textsearch.CaseMap {
		return textsearch.NewCaseMap(func(r rune) string { return string(convert(r)) })
	})}
}

// kernel converts the strings of its argument. It copies many rows at a time and converts them in place. A row for
// which that fails is converted on its own.
func (to letterCase) kernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	const mostRows = 256 // are still in the CPU cache after they were copied
	o, in := newText(c, datatype.String, n, args[0]), bytesOf(args[0])
	inContext := sync.OnceValue(func() cases.Caser { return cases.Lower(language.Und) })
	for rows, checked := mostRows, 0; o.row < n; {
		if o.row >= checked+mostRows {
			c.Alive()
			checked = o.row
		}
		if !args[0].Const && to.addRows(o, in.data, in.offsets[o.row:min(o.row+rows, n)+1]) {
			rows = min(2*rows, mostRows)
			continue
		}
		start, value := len(o.data), in.at(o.row)
		data, ok := append(o.data, value...), true
		if !isASCIIBytes(value) {
			data, ok = to.others().Append(data[:start], value)
		}
		if !ok {
			data = append(data[:start], inContext().Bytes(value)...)
		}
		to.ascii(data[start:])
		o.data, rows = data, 1
		o.end()
	}
	return o.finish()
}

// addRows adds the converted values between the offsets to o, up to the first one that cannot be converted in place.
// It reports whether it has added all.
func (to letterCase) addRows(o *textOut, data []byte, offsets []int32) bool {
	start, from, ends := len(o.data), offsets[0], offsets[1:]
	o.data = append(o.data, data[from:ends[len(ends)-1]]...)
	text, rows := o.data[start:], len(ends)
	to.ascii(text)
	if !isASCIIBytes(text) {
		converted := 0
		if startWithRunes(data, offsets) {
			converted = to.others().InPlace(text)
		}
		rows, _ = slices.BinarySearch(ends, from+int32(converted)+1)
	}
	o.data = o.data[:start+int(offsets[rows]-from)]
	o.endAll(ends[:rows])
	return rows == len(ends)
}

// startWithRunes reports whether no value between the offsets begins in the middle of a character. The values then have
// the same characters as their concatenation.
func startWithRunes(data []byte, offsets []int32) bool {
	data = data[:offsets[len(offsets)-1]]
	for _, at := range offsets {
		if int(at) < len(data) && !utf8.RuneStart(data[at]) {
			return false
		}
	}
	return true
}

// foldInvalid is foldedCase.kernel, but also replaces each byte of invalid UTF-8 with U+FFFD.
func foldInvalid(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	valid, err := mapText(datatype.String, func(dst, v []byte) []byte {
		for _, r := range string(v) {
			dst = utf8.AppendRune(dst, r)
		}
		return dst
	})(c, args, n)
	if err != nil {
		return nil, err
	}
	defer valid.Release()
	return foldedCase.kernel(c, []Vec{{Array: valid}}, n)
}
