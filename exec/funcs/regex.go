package funcs

import (
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// regexes lists the functions that match Java regular expressions; see package javaregex.
var regexes = []Scalar{
	regexFunc("rlike regexp regexp_like", "s RLIKE re: whether re matches a part of s; the empty pattern matches nothing; 'aab' rlike '(a)\\\\1b' is true", datatype.Bool, rlikeKernel, anyText, anyText).
		with(Traits{NeverFails: withConstants, Cost: PatternCost}),
	regexFunc("regexp_extract", "regexp_extract(s, re[, group = 1]): the given capturing group of the first match, or '' if there is no match; regexp_extract('key=value', '(\\\\w+)=(\\\\w+)', 2) is 'value'",
		datatype.String, regexpExtract, anyText, anyText, whole.optional()).
		with(Traits{NeverFails: hasGroup, Cost: PatternCost, Keeps: aSubstring}),
	regexFunc("regexp_extract_all", "regexp_extract_all(s, re[, group]): an array of the given capturing group (default 0, the whole match) of every match; size(regexp_extract_all('a1b22', '\\\\d+')) is 2",
		datatype.Array(datatype.String), regexpExtractAll, anyText, anyText, whole.optional()).
		with(Traits{Cost: PatternCost}),
	regexFunc("regexp_replace", "regexp_replace(s, re, text): every match replaced by text, in which $1 and ${name} refer to groups; regexp_replace('100-200', '(\\\\d+)', '<$1>') is '<100>-<200>'",
		datatype.String, regexpReplace, anyText, anyText, anyText).
		with(Traits{NeverFails: hasValidReplacement, Cost: PatternCost, Order: replaceOrder}),
	regexFunc("regexp_count", "regexp_count(s, re): the number of matches; regexp_count('a1b22', '\\\\d+') is 2", datatype.Int, regexpCount, anyText, anyText).
		with(Traits{Cost: PatternCost}),
	regexFunc("regexp_position", "regexp_position(s, re[, from[, nth]]): the position of the nth match at or after position from, or -1 if there is none; regexp_position('a1b2', '\\\\d', 3) is 4", datatype.Int, regexpPosition, anyText, anyText, whole.optional(), whole.optional()).
		with(Traits{Cost: PatternCost}),
	regexFunc("split regexp_split", "split(s, re): splits s around the matches of re; split('a1b22c', '[0-9]+')[1] is 'b'", datatype.Array(datatype.String), splitKernel, anyText, anyText).
		with(Traits{NeverFails: withConstants, Keeps: aSubstring}),
	{Name: "ilike", Doc: "s ILIKE p: case-insensitive LIKE; ilike('ABC', 'a%') is true", Bind: bindLike("ilike", true),
		Traits: Traits{NeverFails: withConstants, Implies: ilikeImplication}},
	{Name: "str_to_map", Doc: "str_to_map(s[, d1 = ',', d2 = ':']): parses s into a map. The regular expression d1 separates the entries, and d2 separates each key from its value; str_to_map('a:1,b:2')['b'] is '2'", Bind: bindStrToMap},
}

// Engine returns the name of the regular expression engine that the named function uses for pattern: literal, linear, list or backtracking. The backtracking
// engine has a step limit. The result is "" if the function has no pattern argument or the pattern is invalid.
func Engine(name, pattern string) string {
	for _, f := range regexes {
		if f.Name == name || slices.Contains(f.Aliases, name) {
			if re, err := javaregex.Compile(pattern, 0); err == nil {
				return re.Engine()
			}
		}
	}
	return ""
}

// regexFunc declares a function whose second argument is a pattern.
func regexFunc(names, doc string, t arrow.DataType, k regexKernel, params ...param) Scalar {
	f := strict(names, doc, t, nil, params...)
	bind := f.Bind
	f.Bind = func(args []Arg) (Bound, error) {
		b, err := bind(args)
		if err != nil {
			return b, err
		}
		re, err := newRegexArg(args, 1)
		if len(args) > 2 && args[2].Const != nil && datatype.IsInteger(args[2].Type) {
			re.group, _ = strconv.Atoi(datatype.Text(args[2].Const, 0))
		}
		b.Kernel = re.kernel(k)
		return b, err
	}
	return f
}

func rlikeKernel(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern := stringsOf(args[0]), stringsOf(args[1])
	o := newBools(c, n, args...)
	var literals *textsearch.Set
	sufficient := false
	var failure error
	if re.fixed != nil {
		literals, sufficient = re.fixed.Required()
	}
	rowsWith(literals, args[0], n, func(i int, has bool) {
		switch {
		case failure != nil || o.null(i) || pattern.at(i) == "":
		case has && sufficient:
			o.set(i)
		default:
			r := re.at(c, pattern.at(i))
			if r == nil {
				o.setNull(i)
			} else if ok, err := r.Match(s.at(i)); err != nil {
				failure = err
			} else if ok {
				o.set(i)
			}
		}
	})
	if failure != nil {
		o.finish().Release()
		return nil, failure
	}
	return o.finish(), nil
}

func regexpExtract(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern := stringsOf(args[0]), stringsOf(args[1])
	group := func(int) int64 { return 1 }
	if len(args) > 2 {
		group = fixedReader[int64](args[2])
	}
	find := re.findExtracted(c, args, n, 1)
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		r := re.at(c, pattern.at(i))
		if r == nil {
			return dst, false, nil
		}
		m, err := find(r, i)
		if m == nil {
			return dst, true, err
		}
		g := group(i)
		if err := groupInRange("regexp_extract", r.Regexp, g); err != nil {
			return nil, false, err
		}
		if m[2*g] < 0 {
			return dst, false, nil
		}
		return append(dst, s.at(i)[m[2*g]:m[2*g+1]]...), true, nil
	})
}

// constantRegex returns the pattern of a call, or nil unless that is constant and valid.
func constantRegex(c Call) *javaregex.Regexp {
	re, err := newRegexArg([]Arg{c.Arg(1)}, 0)
	if err != nil {
		return nil
	}
	return re.fixed
}

// hasGroup holds if the group of regexp_extract exists. Otherwise the rows that match fail.
func hasGroup(c Call) bool {
	group, known := 1.0, true
	if c.NumArgs() > 2 {
		group, known = constantNumber(c, 2)
	}
	re := constantRegex(c)
	return known && re != nil && 0 <= group && group <= float64(re.NumGroups())
}

// hasValidReplacement is like hasGroup for regexp_replace.
func hasValidReplacement(c Call) bool {
	text, known := constantText(c, 2)
	re := constantRegex(c)
	if !known || re == nil {
		return false
	}
	_, err := re.Replacement(text)
	return err == nil
}

func groupInRange(name string, re *javaregex.Regexp, group int64) error {
	if group >= 0 && group <= int64(re.NumGroups()) {
		return nil
	}
	return diag.Errorf(diag.BadValue, "%s: no group %d in %q, which has %d", name, group, re.Written, re.NumGroups()).
		WithHint("group 0 is the whole match")
}

func regexpExtractAll(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern := stringsOf(args[0]), stringsOf(args[1])
	group := func(int) int64 { return 0 }
	if len(args) > 2 {
		group = fixedReader[int64](args[2])
	}
	return textListRows(c, args, n, func(items *textItems, i int) (bool, error) {
		r := re.at(c, pattern.at(i))
		if r == nil {
			return false, nil
		}
		g := group(i)
		if err := groupInRange("regexp_extract_all", r.Regexp, g); err != nil {
			return false, err
		}
		err := r.Each(s.at(i), func(m []int) bool {
			if m[2*g] >= 0 {
				items.data = append(items.data, s.at(i)[m[2*g]:m[2*g+1]]...)
			}
			items.end(m[2*g] >= 0)
			return true
		})
		return true, err
	})
}

func regexpReplace(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern, text := stringsOf(args[0]), stringsOf(args[1]), stringsOf(args[2])
	var last *javaregex.Searcher
	var lastText string
	var rep *javaregex.Replacement
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		r := re.at(c, pattern.at(i))
		if r == nil {
			return dst, false, nil
		}
		if rep == nil || r != last || text.at(i) != lastText {
			// Java reads the replacement at the first match only.
			if ok, err := r.Match(s.at(i)); !ok {
				return append(dst, s.at(i)...), true, err
			}
			var err error
			if rep, err = r.Replacement(text.at(i)); err != nil {
				if c.Session.Athena() {
					err = badPattern(err)
				}
				return nil, false, err
			}
			last, lastText = r, text.at(i)
		}
		dst, err := r.AppendReplaceAll(dst, s.at(i), rep, c.room)
		return dst, true, err
	})
}

func regexpCount(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern := stringsOf(args[0]), stringsOf(args[1])
	o := newFixed[int32](c, datatype.Int, n, args...)
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		r, count := re.at(c, pattern.at(i)), int32(0)
		if r == nil {
			o.setNull(i)
		} else if err := r.Each(s.at(i), func([]int) bool { count++; return true }); err != nil {
			o.discard()
			return nil, err
		}
		o.vals[i] = count
	}
	return o.finish(), nil
}

func regexpPosition(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern := stringsOf(args[0]), stringsOf(args[1])
	numbers := [2]func(int) int64{func(int) int64 { return 1 }, func(int) int64 { return 1 }}
	for k := 2; k < len(args); k++ {
		numbers[k-2] = fixedReader[int64](args[k])
	}
	o := newFixed[int32](c, datatype.Int, n, args...)
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		text, from, nth := s.at(i), numbers[0](i), numbers[1](i)
		if from < 1 || nth < 1 {
			o.discard()
			return nil, diag.Errorf(diag.BadValue, "the start position and the occurrence of regexp_position must be at least 1")
		}
		o.vals[i] = -1
		r := re.at(c, pattern.at(i))
		if r == nil {
			o.setNull(i)
			continue
		}
		if from > int64(utf8.RuneCountInString(text)) {
			continue
		}
		start := textsearch.RuneOffset([]byte(text), int(from-1))
		err := r.EachFrom(text, start, func(m []int) bool {
			if nth--; nth == 0 {
				o.vals[i] = int32(utf8.RuneCountInString(text[:m[0]])) + 1
			}
			return nth > 0
		})
		if err != nil {
			o.discard()
			return nil, err
		}
	}
	return o.finish(), nil
}

func splitKernel(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern := stringsOf(args[0]), stringsOf(args[1])
	if re.fixed != nil && len(re.fixed.Literal()) == 1 && !args[0].Const {
		return splitAtByte(c, args[0], n, re.fixed.Literal()[0]), nil
	}
	return textListRows(c, args, n, func(items *textItems, i int) (bool, error) {
		r := re.at(c, pattern.at(i))
		if r == nil {
			return false, nil
		}
		return true, r.Split(s.at(i), items.add)
	})
}

func bindStrToMap(args []Arg) (Bound, error) {
	casts, err := takes("str_to_map", args, []param{onlyText, onlyText.optional(), onlyText.optional()})
	if err != nil {
		return Bound{}, err
	}
	var delims [2]*regexArg
	for k, text := range []string{",", ":"} {
		if len(args) > k+1 {
			delims[k], err = newRegexArg(args, k+1)
		} else {
			delims[k] = &regexArg{}
			delims[k].fixed, err = javaregex.Compile(text, 0)
		}
		if err != nil {
			return Bound{}, err
		}
	}
	return Bound{Casts: casts, Type: datatype.Map(datatype.String, datatype.String), Kernel: strToMap(delims[0], delims[1])}, nil
}

func strToMap(pairs, keyEnds *regexArg) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		d1, d2 := pairs.borrow(), keyEnds.borrow()
		defer d1.release()
		defer d2.release()
		s := stringsOf(args[0])
		delim := func(k, i int) string {
			if len(args) > k {
				return stringsOf(args[k]).at(i)
			}
			return ""
		}
		var pieces, vals []string
		var found []bool
		var places keyPlaces
		return textMapRows(c, args, n, func(keys, values *textItems, i int) (bool, error) {
			outer, inner := d1.at(c, delim(1, i)), d2.at(c, delim(2, i))
			if outer == nil || inner == nil {
				return false, nil
			}
			pieces = pieces[:0]
			err := outer.Split(s.at(i), func(p string) { pieces = appendPart(c, pieces, p) })
			if err != nil {
				return false, err
			}
			for len(pieces) > 1 && pieces[len(pieces)-1] == "" || len(pieces) == 1 && pieces[0] == "" && s.at(i) != "" {
				pieces = pieces[:len(pieces)-1]
			}
			places.reset()
			vals, found = vals[:0], found[:0]
			for _, p := range pieces {
				m, err := inner.Find(p)
				if err != nil {
					return false, err
				}
				key, value, has := p, "", m != nil && m[1] > 0
				if has {
					key, value = p[:m[0]], p[m[1]:]
				}
				at, isNew := places.add(key)
				if isNew {
					keys.add(key)
					vals, found = append(vals, ""), append(found, false)
				}
				vals[at], found[at] = value, has // the last of the same keys
			}
			for k, v := range vals {
				values.data = append(values.data, v...)
				values.end(found[k])
			}
			return true, nil
		})
	}
}
