package funcs

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// textSearch lists the functions that search a string for a literal substring.
var textSearch = []Scalar{
	strict("instr", "instr(s, sub[, pos[, nth]]): the position of the nth occurrence of sub in s, searching from pos (backwards if pos is negative), or 0 if there is none; instr('aXbXc', 'X', 3) is 4",
		datatype.Int, instrKernel, anyText, anyText, textPlace, textPlace).
		with(Traits{NeverFails: withConstants, Cost: TextCost, Implies: firstHasSecond}),
	strict("locate", "locate(sub, s[, pos]): the position of the first sub in s at or after pos, or 0 if there is none; locate('b', 'abcb', 3) is 4", datatype.Int, locateKernel, anyText, anyText, textPlace).
		with(Traits{NeverFails: always, Cost: TextCost, Implies: implies(Substring{Text: 1})}),
	strict("position", "position(sub, s[, pos]): the same as locate, also written position(sub IN s [FROM pos]); position('b', 'abc') is 2", datatype.Int, locateKernel, anyText, anyText, textPlace).
		with(Traits{Implies: implies(Substring{Text: 1})}),
	strict("strpos", "strpos(s, sub[, nth]): the position of the nth occurrence of sub in s (counted from the end if nth is negative), or 0 if there is none; strpos('abc', 'c') is 3", datatype.Int,
		strposKernel[int32](datatype.Int), anyText, anyText, whole.optional()).
		with(Traits{NeverFails: withConstants, Cost: TextCost, Implies: firstHasSecond}),
	strict("starts_with startswith", "starts_with(s, prefix): whether s begins with prefix; starts_with('abc', 'ab') is true", datatype.Bool, textTest(bytes.HasPrefix), anyText, anyText).
		with(Traits{NeverFails: always, Cost: TextCost, Implies: firstHasSecond}),
	strict("ends_with endswith", "ends_with(s, suffix): whether s ends with suffix; ends_with('abc', 'bc') is true", datatype.Bool, textTest(bytes.HasSuffix), anyText, anyText).
		with(Traits{NeverFails: always, Implies: firstHasSecond}),
	{Name: "contains", Uses: Equated.inContainer, Doc: "contains(s, sub): whether the string s contains sub, or the array s contains the element sub; contains('abc', 'b') is true", Bind: bindContains,
		Traits: Traits{Implies: firstHasSecond}},
	{Name: "search", Doc: "search(text, words): whether text contains all the words, in any order and ignoring case. A word is a sequence of letters, digits and _. Returns true if there are no words; search('GET /Shop/cart', 'cart shop') is true", Bind: bindSearch,
		Traits: Traits{NeverFails: withConstants}},
	strict("find_in_set", "find_in_set(s, list): the position of s in a comma-separated list, or 0 if it is not found; find_in_set('b', 'a,b,c') is 2", datatype.Int, findInSet, anyText, anyText).
		with(Traits{Implies: implies(Element{List: 1, Split: splitAtCommas})}),
	{Name: "field", Uses: equatedWithoutCasts, Doc: "field(v, a, …): the position of v among the remaining arguments, or 0 if it is not found; field('b', 'a', 'b') is 2", Bind: bindField},
	{Name: "elt", Doc: "elt(n, a, …): the nth of the remaining arguments, or NULL if there is none; elt(2, 'a', 'b') is 'b'", Bind: bindElt},
}

// textPlace is an optional parameter for a position in a string. As in Hive, other numbers and strings are converted to an integer.
var textPlace = param{what: "an integer", opt: true, cast: func(t arrow.DataType) arrow.DataType {
	if numeric.cast(t) == nil {
		return nil
	}
	return datatype.BigInt
}}

// strposKernel computes strpos(s, sub[, nth]) as a value of type t.
func strposKernel[T int32 | int64](t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[T](c, t, n, args...)
		s, sub := bytesOf(args[0]), bytesOf(args[1])
		for i := range o.vals {
			if c.everyFewRows(i); o.null(i) {
				continue
			}
			pos, nth := int64(1), int64(1)
			if len(args) > 2 {
				nth = fixedAt[int64](args[2], i)
			}
			if nth < 0 {
				pos, nth = -1, -nth
			}
			if nth == 0 {
				o.discard()
				return nil, diag.Errorf(diag.BadValue, "the occurrence of strpos cannot be 0: it counts from 1, or back from -1")
			}
			if o.vals[i] = 1; len(sub.at(i)) > 0 {
				o.vals[i] = T(instr(s.at(i), sub.at(i), pos, nth))
			}
		}
		return o.finish(), nil
	}
}

func textTest(f func(s, t []byte) bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		a, b := bytesOf(args[0]), bytesOf(args[1])
		return boolRows(c, args, n, func(i int) bool { return f(a.at(i), b.at(i)) })
	}
}

// rowsWith calls f for each row of v that may contain one of the literals, or for every row if literals is nil. It searches the values of all rows as
// one string, which is faster than searching each separately. The second argument of f is true if the row is known to contain a literal.
func rowsWith(literals *textsearch.Set, v Vec, n int, f func(i int, has bool)) {
	if literals == nil || v.Const || n == 0 {
		for i := range n {
			f(i, false)
		}
		return
	}
	view := bytesOf(v)
	data, ends := view.data[:view.offsets[n]], view.offsets[1:n+1]
	for i := 0; i < n; i++ {
		start, end := literals.Index(data, int(view.offsets[i]))
		if start < 0 {
			return
		}
		for int(ends[i]) <= start {
			i++
		}
		f(i, end <= int(ends[i]))
	}
}

func bindContains(args []Arg) (Bound, error) {
	if len(args) == 2 && args[0].Type.ID() == arrow.LIST {
		return bindArrayContains("contains", args)
	}
	casts, err := takes("contains", args, []param{anyText, anyText})
	return Bound{Casts: casts, Type: datatype.Bool, Kernel: textTest(bytes.Contains)}, err
}

func instrKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, sub := bytesOf(args[0]), bytesOf(args[1])
	pos, nth := func(int) int64 { return 1 }, func(int) int64 { return 1 }
	if len(args) > 2 {
		pos = fixedReader[int64](args[2])
	}
	if len(args) > 3 {
		nth = fixedReader[int64](args[3])
		for i := range args[3].Len() {
			if args[3].IsValid(i) && fixedAt[int64](args[3], i) < 1 {
				return nil, diag.Errorf(diag.BadValue, "instr takes an occurrence of at least 1, not %s", datatype.Text(args[3].Array, i))
			}
		}
	}
	return intRows(c, args, n, func(i int) int32 { return int32(instr(s.at(i), sub.at(i), pos(i), nth(i))) })
}

// instr returns the 1-based position of the nth occurrence of sub in s that begins at or after character pos. If pos is not positive, it searches
// backwards from character length+1+pos. Occurrences can overlap.
func instr(s, sub []byte, pos, nth int64) int {
	if pos == 1 && nth == 1 && len(s) > 0 {
		if at := bytes.Index(s, sub); at >= 0 {
			return 1 + textsearch.RuneCount(s[:at])
		}
		return 0
	}
	length := int64(textsearch.RuneCount(s))
	if pos > length || length+pos < 0 {
		return 0
	}
	at := -1
	if pos > 0 {
		at = textsearch.RuneOffset(s, int(pos-1))
		for ; ; at++ {
			next := bytes.Index(s[at:], sub)
			if next < 0 {
				return 0
			}
			if at += next; nth == 1 {
				break
			}
			if nth--; at >= len(s) {
				return 0
			}
		}
	} else {
		at = textsearch.RuneOffset(s, int(length+pos))
		for ; ; at-- {
			if at = bytes.LastIndex(s[:min(len(s), at+len(sub))], sub); at < 0 {
				return 0
			}
			if nth == 1 {
				break
			}
			if nth--; at == 0 {
				return 0
			}
		}
	}
	return 1 + textsearch.RuneCount(s[:at])
}

// locateKernel computes locate. As in Hive, the result is 0 if the start position is NULL.
func locateKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	sub, s := bytesOf(args[0]), bytesOf(args[1])
	pos := func(int) int64 { return 1 }
	if len(args) > 2 {
		given := fixedOf[int64](args[2])
		pos = func(i int) int64 {
			if given.nulls.at(i) {
				return 0
			}
			return given.at(i)
		}
	}
	return intRows(c, args[:2], n, func(i int) int32 {
		v, p := s.at(i), pos(i)
		if p < 1 || p > int64(len(v))+1 {
			return 0
		}
		from := textsearch.RuneOffset(v, int(p-1))
		if len(sub.at(i)) == 0 {
			return 1
		}
		at := bytes.Index(v[from:], sub.at(i))
		if at < 0 {
			return 0
		}
		return int32(1 + textsearch.RuneCount(v[:from+at]))
	})
}

func findInSet(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, list := bytesOf(args[0]), bytesOf(args[1])
	return intRows(c, args, n, func(i int) int32 {
		v, rest := s.at(i), list.at(i)
		if bytes.IndexByte(v, ',') >= 0 {
			return 0
		}
		for k := int32(1); ; k++ {
			item, more, found := bytes.Cut(rest, []byte(","))
			if bytes.Equal(item, v) {
				return k
			}
			if !found {
				return 0
			}
			rest = more
		}
	})
}

// bindField binds field, which compares only values of one type, as Hive does: field(1, '1') is 0.
func bindField(args []Arg) (Bound, error) {
	if err := wantArgs("field", args, 2, -1); err != nil {
		return Bound{}, err
	}
	for i, a := range args {
		if datatype.IsNested(a.Type) {
			return Bound{}, badArg("field", i, "a primitive value", a.Type)
		}
	}
	return Bound{Type: datatype.Int, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		v := args[0]
		return intRows(c, nil, n, func(i int) int32 {
			if vec.IsNull(v.Array, v.At(i)) {
				return 0
			}
			for k, a := range args[1:] {
				same := datatype.Equal(a.DataType(), v.DataType()) || datatype.IsText(a.DataType()) && datatype.IsText(v.DataType())
				if same && !a.Null(i) && vec.Equal(v.Array, v.At(i), a.Array, a.At(i)) {
					return int32(k + 1)
				}
			}
			return 0
		})
	}}, nil
}

func bindElt(args []Arg) (Bound, error) {
	if err := wantArgs("elt", args, 2, -1); err != nil {
		return Bound{}, err
	}
	casts := castsTo(datatype.String, len(args))
	casts[0] = datatype.Int
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		which := fixedOf[int32](args[0])
		return choose(c, datatype.String, args[1:], n, func(i int) int {
			if which.nulls.at(i) || which.at(i) < 1 || int(which.at(i)) >= len(args) {
				return -1
			}
			return int(which.at(i)) - 1
		}), nil
	}}, nil
}
