package funcs

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// stringFuncs lists the basic string functions. Positions and lengths are measured in characters (code points), and positions start at 1.
var stringFuncs = []Scalar{
	{Name: "concat", Aliases: []string{"||"}, Doc: "concat(a, …): the arguments concatenated, or NULL if any argument is NULL; concat('a', 1, true) is 'a1TRUE'", Bind: bindConcat,
		Traits: Traits{NeverFails: always, Cost: TextCost}},
	{Name: "concat_ws", Doc: "concat_ws(sep, s, …): joins strings and the elements of string arrays with sep, skipping NULLs; concat_ws(',', 'a', NULL, 'b') is 'a,b'", Bind: bindConcatWS,
		Traits: Traits{NeverFails: always}},
	strict("length char_length character_length len", "length(s): the number of characters, or of bytes if s is binary; length('héllo') is 5", datatype.Int, lengthKernel, onlyBytes).
		with(Traits{NeverFails: always, Cost: TextCost}),
	strict("octet_length", "octet_length(s): the number of bytes; octet_length('é') is 2", datatype.Int,
		textToFixed(datatype.Int, func(v []byte) (int32, bool) { return int32(len(v)), true }), textOrBinary).
		with(Traits{NeverFails: always, Cost: CheapCost}),
	bytesLike("substr substring mid", "substr(s, pos[, len]): the substring of s that starts at pos (counted from the end if negative) and is at most len long; substr('Facebook', -3, 2) is 'oo'", substrKernel, textOrBinary, whole, whole.optional()).
		with(Traits{NeverFails: always, Cost: TextCost, Order: prefixOrder(0), Keeps: aSubstring}),
	strict("substring_index", "substring_index(s, delim, n): the part of s before the nth delim, or after the nth delim from the end if n is negative; substring_index('a.b.c', '.', 2) is 'a.b'",
		datatype.String, substringIndex, anyText, anyText, whole).with(Traits{NeverFails: always, Keeps: delimitedText}),
	strict("upper ucase", "upper(s): s in upper case; upper('get') is 'GET'", datatype.String, upperCase.kernel, anyText).
		with(Traits{NeverFails: always, Cost: TextCost, Keeps: otherCase}),
	strict("lower lcase", "lower(s): s in lower case; lower('GET') is 'get'", datatype.String, lowerCase.kernel, anyText).
		with(Traits{NeverFails: always, Cost: TextCost, Keeps: otherCase}),
	strict("initcap", "initcap(s): capitalizes the first letter of each space-separated word and converts the rest to lower case; initcap('foo-bar x') is 'Foo-bar X'", datatype.String,
		mapText(datatype.String, appendInitcap), anyText),
	strict("trim", "trim(s[, chars]): removes spaces, or the characters in chars, from both ends of s; trim('  a ') is 'a'", datatype.String, trimKernel(true, true), anyText, anyText.optional()).
		with(Traits{NeverFails: always, Cost: TextCost, Keeps: trimmedText}).using(Returned.sole),
	strict("ltrim", "ltrim(s[, chars]): removes spaces, or the characters in chars, from the start of s; ltrim('xxabc', 'x') is 'abc'", datatype.String, trimKernel(true, false), anyText, anyText.optional()).
		with(Traits{NeverFails: always, Cost: TextCost, Keeps: trimmedText}),
	strict("rtrim", "rtrim(s[, chars]): removes spaces, or the characters in chars, from the end of s; rtrim('aba', 'a') is 'ab'", datatype.String, trimKernel(false, true), anyText, anyText.optional()).
		with(Traits{NeverFails: always, Cost: TextCost, Keeps: trimmedText}),
	strict("lpad", "lpad(s, n[, pad]): s padded with pad on the left to n characters, or truncated to n; lpad('hi', 5, 'xy') is 'xyxhi'", datatype.String, padKernel(true), anyText, whole, anyText.optional()),
	strict("rpad", "rpad(s, n[, pad]): s padded with pad on the right to n characters, or truncated to n; rpad('hi', 4, '-') is 'hi--'", datatype.String, padKernel(false), anyText, whole, anyText.optional()),
	strict("repeat", "repeat(s, n): s repeated n times; repeat('ab', 2) is 'abab'", datatype.String, repeatKernel, anyText, whole),
	strict("space", "space(n): a string of n spaces; space(2) is '  '", datatype.String, spaceKernel, whole),
	strict("reverse", "reverse(s): the characters of s from last to first; reverse('abc') is 'cba'", datatype.String, mapText(datatype.String, appendReverse), anyText),
	strict("replace", "replace(s, from, to): s with every from replaced by to; replace('aaa', 'aa', 'b') is 'ba'", datatype.String, replaceKernel, anyText, anyText, anyText).
		with(Traits{NeverFails: always, Order: replaceOrder}),
	strict("translate", "translate(s, from, to): replaces each character of s that occurs in from with the character at the same position in to, or removes it if there is none; translate('abcab', 'ab', 'x') is 'xcx'",
		datatype.String, translateKernel, anyText, anyText, anyText),
	strict("split_part", "split_part(s, delim, n): field n of s split at delim (counted from the end if n is negative), or '' if there is none; split_part('a,b,c', ',', 2) is 'b'",
		datatype.String, splitPart, anyText, anyText, whole).with(Traits{Order: splitPartOrder, Keeps: delimitedText}),
}

func bindConcat(args []Arg) (Bound, error) {
	casts := make([]arrow.DataType, len(args))
	for i, a := range args {
		if casts[i] = bytesType(a.Type); casts[i] == nil {
			return Bound{}, badArg("concat", i, "a string or binary", a.Type)
		}
	}
	return Bound{Casts: casts, Type: datatype.String, Kernel: concatKernel(datatype.String)}, nil
}

func concatKernel(t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		views := viewsOf(args)
		return textRows(c, t, args, n, func(dst []byte, i int) ([]byte, bool) {
			for k := range views {
				dst = append(dst, views[k].at(i)...)
			}
			return dst, true
		})
	}
}

// textOr returns a reader of the optional argument k, or of its default.
func textOr(args []Vec, k int, otherwise string) func(i int) []byte {
	if k < len(args) {
		return bytesReader(args[k])
	}
	text := []byte(otherwise)
	return func(int) []byte { return text }
}

func viewsOf(args []Vec) []byteView {
	views := make([]byteView, len(args))
	for k, a := range args {
		if a.DataType().ID() != arrow.LIST {
			views[k] = bytesOf(a)
		}
	}
	return views
}

func bindConcatWS(args []Arg) (Bound, error) {
	if err := wantArgs("concat_ws", args, 2, -1); err != nil {
		return Bound{}, err
	}
	casts := make([]arrow.DataType, len(args))
	for i, a := range args {
		list, isList := a.Type.(*arrow.ListType)
		switch {
		case isList && i > 0 && datatype.IsText(list.Elem()):
			casts[i] = a.Type
		case isList && i > 0 && isVoid(list.Elem()):
			casts[i] = datatype.Array(datatype.String)
		default:
			if casts[i] = onlyText.cast(a.Type); casts[i] == nil {
				return Bound{}, badArg("concat_ws", i, "a string or an array of strings", a.Type)
			}
		}
	}
	return Bound{Casts: casts, Type: datatype.String, Kernel: concatWS}, nil
}

func concatWS(c *Ctx, args []Vec, n int) (arrow.Array, error) { return joinTexts(c, args, args[:1], n) }

// joinTexts computes concat_ws. The result is NULL if one of the required arguments is.
func joinTexts(c *Ctx, args, required []Vec, n int) (arrow.Array, error) {
	views := viewsOf(args)
	lists := make([]textLists, len(args))
	nulls := make([]nullView, len(args))
	for k, a := range args {
		nulls[k] = nullsOf(a)
		if a.DataType().ID() == arrow.LIST {
			lists[k] = textListsOf(a)
		}
	}
	return textRows(c, datatype.String, required, n, func(dst []byte, i int) ([]byte, bool) {
		sep := views[0].at(i)
		first := true
		put := func(s []byte) {
			if !first {
				dst = append(c.room(dst, len(sep)), sep...)
			}
			dst, first = append(dst, s...), false
		}
		for k := 1; k < len(args); k++ {
			switch {
			case nulls[k].at(i):
			case lists[k].offset == nil:
				put(views[k].at(i))
			default:
				from, to := lists[k].offset(args[k].At(i))
				for j := from; j < to; j++ {
					if !lists[k].nulls.at(j) { // Hive writes null here; left out as elsewhere
						put(lists[k].items.at(j))
					}
				}
			}
		}
		return dst, true
	})
}

// textLists is a view of an array<string> argument.
type textLists struct {
	items  byteView
	nulls  nullView
	offset func(i int) (from, to int)
}

func textListsOf(v Vec) textLists {
	values, offset := listOf(v.Array)
	items := Vec{Array: values}
	return textLists{items: bytesOf(items), nulls: nullsOf(items), offset: offset}
}

// lengthKernel computes lengths in characters. It uses the length in bytes for ASCII values and counts characters only in the others.
func lengthKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	o, s := newFixed[int32](c, datatype.Int, n, args[0]), bytesOf(args[0])
	if n == 0 {
		return o.finish(), nil
	}
	subLoop(o.vals, s.offsets[1:], s.offsets[:len(s.offsets)-1])
	if args[0].DataType().ID() != arrow.BINARY {
		s.countRunes(o.vals)
	}
	return o.finish(), nil
}

// runeCounts returns the number of characters of each stored value.
func (b *byteView) runeCounts() []int32 {
	counts := make([]int32, max(len(b.offsets)-1, 0))
	for i := range counts {
		counts[i] = b.offsets[i+1] - b.offsets[i]
	}
	b.countRunes(counts)
	return counts
}

// countRunes converts the lengths of the values from bytes to characters.
func (b *byteView) countRunes(all []int32) {
	const rows = 128 // stay in the CPU cache between the passes
	for first := 0; first < len(all); first += rows {
		lengths := all[first:min(first+rows, len(all))]
		offsets := b.offsets[first:][:len(lengths)+1]
		switch text := b.data[offsets[0]:offsets[len(lengths)]]; {
		case isASCIIBytes(text):
		case textscan.ValidUTF8(text) && startWithRunes(b.data, offsets):
			textsearch.RuneCounts(lengths, b.data, offsets)
		default:
			for i := range lengths {
				lengths[i] = int32(textsearch.RuneCount(b.at(first + i)))
			}
		}
	}
}

// slice returns the range of characters that substr(s, pos, count) selects, given the length of s in characters. pos starts at 1, or counts from the end
// if it is negative.
func slice(length, pos, count int64) (from, to int64) {
	if pos > length || -pos > length || count < 1 {
		return 0, 0
	}
	switch {
	case pos > 0:
		from = pos - 1
	case pos < 0:
		from = length + pos
	}
	return from, from + min(count, length-from)
}

func substrKernel(t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s, pos := bytesOf(args[0]), fixedOf[int64](args[1])
		var count fixed[int64]
		if len(args) > 2 {
			count = fixedOf[int64](args[2])
		}
		bytewise := t.ID() == arrow.BINARY || s.isASCII()
		var lengths []int32
		return textRows(c, t, args, n, func(dst []byte, i int) ([]byte, bool) {
			v, want := s.at(i), int64(1)<<62
			if len(args) > 2 {
				want = count.at(i)
			}
			start, length := max(pos.at(i), -1<<62), len(v)
			// Unless positions count from the end, an upper bound of the length will do.
			if start < 0 && !bytewise {
				if lengths == nil {
					lengths = s.runeCounts()
				}
				length = int(lengths[args[0].At(i)])
			}
			from, to := slice(int64(length), start, want)
			if bytewise {
				return append(dst, v[from:to]...), true
			}
			v = v[textsearch.RuneOffset(v, int(from)):]
			return append(dst, v[:textsearch.RuneOffset(v, int(to-from))]...), true
		})
	}
}

// substringIndex computes substring_index. As in Hive, it counts overlapping delimiters when searching from the left, but not from the right.
func substringIndex(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, delim, count := bytesOf(args[0]), bytesOf(args[1]), fixedOf[int64](args[2])
	return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
		v, d, k := s.at(i), delim.at(i), count.at(i)
		if len(d) == 0 || k == 0 {
			return dst, true
		}
		if k > 0 {
			at := -1
			for ; k > 0; k-- {
				next := bytes.Index(v[at+1:], d)
				if next < 0 {
					return append(dst, v...), true
				}
				at += 1 + next
			}
			return append(dst, v[:at]...), true
		}
		end := len(v)
		for ; k < 0; k++ {
			if end = bytes.LastIndex(v[:end], d); end < 0 {
				return append(dst, v...), true
			}
		}
		return append(dst, v[end+len(d):]...), true
	})
}

func appendInitcap(dst, v []byte) []byte {
	start, lower := true, lowerCase.others()
	for len(v) > 0 {
		r, n := utf8.DecodeRune(v)
		v = v[n:]
		if start {
			dst = utf8.AppendRune(dst, unicode.ToTitle(r))
		} else if r >= utf8.RuneSelf && lower.Of(r) == "" {
			dst = utf8.AppendRune(dst, r)
		} else {
			dst = utf8.AppendRune(dst, unicode.ToLower(r))
		}
		mayBeSpace := r <= '\u00a0' || '\u1680' <= r && r <= '\u3000'
		start = mayBeSpace && unicode.IsSpace(r)
	}
	return dst
}

func trimKernel(left, right bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s := bytesOf(args[0])
		cut := textOr(args, 1, " ")
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
			v, chars := s.at(i), cut(i)
			for left && len(v) > 0 {
				_, k := utf8.DecodeRune(v)
				if !bytes.Contains(chars, v[:k]) {
					break
				}
				v = v[k:]
			}
			for right && len(v) > 0 {
				_, k := utf8.DecodeLastRune(v)
				if !bytes.Contains(chars, v[len(v)-k:]) {
					break
				}
				v = v[:len(v)-k]
			}
			return append(dst, v...), true
		})
	}
}

func padKernel(left bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s, length := bytesOf(args[0]), fixedOf[int64](args[1])
		pad := textOr(args, 2, " ")
		lengths := s.runeCounts()
		return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			v, want, fill := s.at(i), length.at(i), pad(i)
			if len(fill) == 0 {
				return dst, false, nil
			}
			if want > maxCell {
				return nil, false, tooLong("pad")
			}
			dst = c.room(dst, max(len(v), int(want)))
			have := int(lengths[args[0].At(i)])
			if int(want) <= have {
				return append(dst, v[:textsearch.RuneOffset(v, int(max(want, 0)))]...), true, nil
			}
			if !left {
				dst = append(dst, v...)
			}
			more := int(want) - have
			for width := textsearch.RuneCount(fill); more >= width; more -= width {
				dst = append(dst, fill...)
			}
			dst = append(dst, fill[:textsearch.RuneOffset(fill, more)]...)
			if left {
				dst = append(dst, v...)
			}
			return dst, true, nil
		})
	}
}

func repeatKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, times := bytesOf(args[0]), fixedOf[int64](args[1])
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		v, k := s.at(i), max(times.at(i), 0)
		if len(v) > 0 && k > int64(maxCell/len(v)) {
			return nil, false, tooLong("repeat")
		}
		from, to := len(dst), len(dst)+int(k)*len(v)
		if to == from {
			return dst, true, nil
		}
		dst = append(c.room(dst, to-from), v...)
		for len(dst) < to { // the bytes already written are repeated too
			dst = append(dst, dst[from:min(len(dst), from+to-len(dst))]...)
		}
		return dst, true, nil
	})
}

func spaceKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	times := fixedOf[int64](args[0])
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		k := times.at(i)
		if k > maxCell {
			return nil, false, tooLong("space")
		}
		dst = c.room(dst, int(max(k, 0)))
		for ; k > 0; k-- {
			dst = append(dst, ' ')
		}
		return dst, true, nil
	})
}

func appendReverse(dst, v []byte) []byte {
	for len(v) > 0 {
		_, n := utf8.DecodeLastRune(v)
		dst = append(dst, v[len(v)-n:]...)
		v = v[:len(v)-n]
	}
	return dst
}

// replaceKernel computes replace like Java's String.replace: an empty search string matches before every character and at the end.
func replaceKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, from, to := bytesOf(args[0]), bytesOf(args[1]), bytesOf(args[2])
	return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
		v, f, t := s.at(i), from.at(i), to.at(i)
		if len(f) == 0 {
			for len(v) > 0 {
				_, k := utf8.DecodeRune(v)
				dst = append(append(c.room(dst, len(t)+k), t...), v[:k]...)
				v = v[k:]
			}
			return append(dst, t...), true
		}
		for {
			at := bytes.Index(v, f)
			if at < 0 {
				return append(dst, v...), true
			}
			dst = append(append(c.room(dst, at+len(t)), v[:at]...), t...)
			v = v[at+len(f):]
		}
	})
}

// translateKernel computes translate(s, from, to). It caches the character mapping for the most recent from and to arguments, which are usually
// constant.
func splitPart(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, delim, count := bytesOf(args[0]), bytesOf(args[1]), fixedOf[int64](args[2])
	return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
		v, d, k := s.at(i), delim.at(i), count.at(i)
		if len(d) == 0 {
			if k == 1 || k == -1 {
				dst = append(dst, v...)
			}
			return dst, true
		}
		for ; k > 1; k-- {
			at := bytes.Index(v, d)
			if at < 0 {
				return dst, true
			}
			v = v[at+len(d):]
		}
		for ; k < -1; k++ {
			at := bytes.LastIndex(v, d)
			if at < 0 {
				return dst, true
			}
			v = v[:at]
		}
		switch k {
		case 1:
			v, _, _ = bytes.Cut(v, d)
		case -1:
			if at := bytes.LastIndex(v, d); at >= 0 {
				v = v[at+len(d):]
			}
		default:
			return dst, true
		}
		return append(dst, v...), true
	})
}
