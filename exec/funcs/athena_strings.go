package funcs

import (
	"bytes"
	"math"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// athenaStrings lists the functions on characters that differ between Athena and Hive.
var athenaStrings = []Scalar{
	strict("chr", "", datatype.String, orFail(codePointKernel, "%[1]s is not a Unicode code point"), anyWhole),
	strict("codepoint", "", datatype.Int,
		orFail(textToFixed(datatype.Int, firstCodePoint), "codepoint takes one character, not %[1]q"), onlyText),
	strict("lower", "", datatype.String, simpleLowerCase.kernel, anyText).
		with(Traits{NeverFails: always, Cost: TextCost, Keeps: otherCase}),
	strict("upper", "", datatype.String, simpleUpperCase.kernel, anyText).
		with(Traits{NeverFails: always, Cost: TextCost, Keeps: otherCase}),
	athenaTrim("trim", bytes.TrimFunc).with(Traits{NeverFails: always, Cost: TextCost, Keeps: trimmedText}),
	athenaTrim("ltrim", bytes.TrimLeftFunc).with(Traits{NeverFails: always, Cost: TextCost, Keeps: trimmedText}),
	athenaTrim("rtrim", bytes.TrimRightFunc).with(Traits{NeverFails: always, Cost: TextCost, Keeps: trimmedText}),
	athenaPad("lpad", true),
	athenaPad("rpad", false),
	strict("split_part", "", datatype.String, splitPartOrNull, onlyText, onlyText, whole).
		with(Traits{NeverFails: withConstants, Order: splitPartOrder, Keeps: delimitedText}),
	{Name: "concat_ws", Bind: bindAthenaConcatWS, Traits: Traits{NeverFails: always}},
	{Name: "format", Bind: bindFormat(true)},
	strict("luhn_check", "", datatype.Bool,
		orFail(textToBool(luhnOfDigits), "luhn_check takes digits, not %[1]q"), anyText),
	strict("soundex", "", datatype.String,
		orFail(tryText(datatype.String, appendSoundexOfLetters), "soundex takes the letters A to Z, not %[1]q"), anyText),
	strict("plain_like", "", datatype.Bool, likeKernel(noEscape), anyText, anyText).
		with(Traits{NeverFails: always, Cost: TextCost,
			Implies: implies(Substring{Part: 1, OfPart: longestLiteral(noEscape)})}),
}

// anyWhole accepts what numeric does, as bigint.
var anyWhole = param{what: "an integer", cast: textPlace.cast}

func isCodePoint(v int64) bool { return 0 <= v && v <= unicode.MaxRune && utf8.ValidRune(rune(v)) }

func codePointKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	code := fixedOf[int64](args[0])
	return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
		return utf8.AppendRune(dst, rune(code.at(i))), isCodePoint(code.at(i))
	})
}

func firstCodePoint(v []byte) (int32, bool) {
	r, size := utf8.DecodeRune(v)
	return r, size > 0
}

// athenaTrim declares a function that removes white space, unless it is given the characters to remove.
func athenaTrim(name string, trim func([]byte, func(rune) bool) []byte) Scalar {
	return Scalar{Name: name, Bind: func(args []Arg) (Bound, error) {
		b, err := hiveScalar(name).Bind(args)
		if len(args) == 1 {
			b.Kernel = mapText(datatype.String, func(dst, v []byte) []byte {
				return append(dst, trim(v, isJavaWhitespace)...)
			})
		}
		return b, err
	}}
}

// isJavaWhitespace is Java's Character.isWhitespace, which leaves out the spaces that do not break.
func isJavaWhitespace(r rune) bool {
	if r < '\u1680' {
		return '\t' <= r && r <= '\r' || '\x1c' <= r && r <= ' '
	}
	return r != '\u2007' && r != '\u202f' && unicode.IsSpace(r)
}

// athenaPad declares lpad or rpad, of strings or bytes.
func athenaPad(name string, left bool) Scalar {
	f := bytesLike(name, "", func(t arrow.DataType) Kernel {
		if t.ID() == arrow.BINARY {
			return padBytes(left)
		}
		return padKernel(left)
	}, textOrBinary, whole, textOrBinary.optional())
	isNegative := func(args []Vec) func(i int) bool {
		length := fixedOf[int64](args[1])
		return func(i int) bool { return length.at(i) < 0 }
	}
	f.Bind = failingBind(name+" takes a length of at least 0 and a padding that is not empty",
		nullWhere(f.Bind, isNegative))
	return f
}

// splitPartOrNull returns NULL for a field that does not exist. With an empty delimiter, each character is a field.
func splitPartOrNull(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, delimiters, index := bytesOf(args[0]), bytesOf(args[1]), fixedOf[int64](args[2])
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		rest, delimiter, k := s.at(i), delimiters.at(i), index.at(i)
		if k < 1 {
			return nil, false, diag.Errorf(diag.BadValue, "the index of split_part must be at least 1, not %d", k)
		}
		if len(delimiter) == 0 {
			rest = rest[textsearch.RuneOffset(rest, int(min(k-1, math.MaxInt32))):]
			_, size := utf8.DecodeRune(rest)
			return append(dst, rest[:size]...), size > 0, nil
		}
		var field []byte
		for more := true; more && k > 0; k-- {
			field, rest, more = bytes.Cut(rest, delimiter)
		}
		return append(dst, field...), k == 0, nil
	})
}

// bindAthenaConcatWS binds concat_ws, which is NULL if its only array is.
func bindAthenaConcatWS(args []Arg) (Bound, error) {
	b, err := bindConcatWS(args)
	if len(args) == 2 && args[1].Type.ID() == arrow.LIST {
		b.Kernel = func(c *Ctx, args []Vec, n int) (arrow.Array, error) { return joinTexts(c, args, args, n) }
	}
	return b, err
}

func luhnOfDigits(v []byte) (passes, ok bool) { return luhn(v), len(bytes.Trim(v, "0123456789")) == 0 }

func appendSoundexOfLetters(dst, v []byte) ([]byte, bool) {
	if !isASCIIBytes(v) {
		v = bytes.Join(bytes.FieldsFunc(v, func(r rune) bool { return !unicode.IsLetter(r) }), nil)
	}
	return appendSoundex(dst, v)
}

// paddedCharTo returns the cast of a char value with its trailing spaces, which are not stored. It returns nil for
// other casts.
func paddedCharTo(from, to arrow.DataType) Kernel {
	char, isChar := from.(*datatype.Char)
	_, toChar := to.(*datatype.Char)
	keepsText := datatype.IsText(to) && !isJSON(to) || datatype.Equal(to, datatype.Binary)
	if !isChar || toChar || !keepsText {
		return nil
	}
	return then(mapText(datatype.String, func(dst, v []byte) []byte {
		return (&formatSpec{width: char.N, minus: true}).pad(dst, v)
	}), castKernel(datatype.String, to))
}
