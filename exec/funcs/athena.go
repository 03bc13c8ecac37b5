package funcs

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// athenas lists the functions and operators that behave differently in the Athena dialect. The binder finds them by the dialect's function name prefix;
// testdata/athena/functions.tsv accounts for the others. A value that cannot be computed is an error, not NULL.
var athenas = slices.Concat(athenaWidths, athenaNumbers, athenaRounding, athenaEqual, athenaCasts, athenaTimes, athenaZoned, athenaJSON, sqlJSON, athenaTexts, athenaURLs, athenaMaps, []Scalar{
	{Name: "split", Bind: strictBind(datatype.Array(datatype.String), splitByText, onlyText, onlyText, whole.optional()),
		Traits: Traits{NeverFails: withConstants, Keeps: delimitedText}},
	{Name: "element_at", Bind: bindElementOrNull,
		Traits: Traits{NeverFails: withConstants, Cost: TextCost, Keeps: anElement}},
	{Name: "cardinality", Bind: func(args []Arg) (Bound, error) {
		b, err := hiveScalar("size").Bind(args)
		if err == nil && !isHyperLogLog(args[0].Type) {
			b.Type, b.Kernel = datatype.BigInt, then(b.Kernel, tryFixed(datatype.BigInt, func(v int32) (int64, bool) { return int64(v), v >= 0 }))
		}
		return b, err
	}, Traits: Traits{NeverFails: always, Cost: CheapCost}},
	{Name: "regexp_extract", Bind: withRegex(regexpFind, onlyText, onlyText, whole.optional()),
		Traits: Traits{NeverFails: withConstants, Cost: PatternCost, Keeps: aSubstring}},
	{Name: "replace", Bind: defaulting(3, datatype.String, "", hiveBind("replace")),
		Traits: Traits{NeverFails: always, Cost: TextCost, Order: replaceOrder}},
	{Name: "substr", Bind: bindAthenaSubstr,
		Traits: Traits{NeverFails: always, Cost: TextCost, Order: prefixOrder(1), Keeps: aSubstring}},
	{Name: "substring", Bind: bindAthenaSubstr,
		Traits: Traits{NeverFails: always, Cost: TextCost, Order: prefixOrder(1), Keeps: aSubstring}},
	{Name: "strpos", Bind: strict("strpos", "", datatype.BigInt, strposKernel[int64](datatype.BigInt), onlyText, onlyText, whole.optional()).Bind,
		Traits: Traits{NeverFails: withConstants, Cost: TextCost, Implies: firstHasSecond}},
	{Name: "map", Bind: bindMapOfArrays},
	{Name: "repeat", Bind: bindRepeatArray},
	{Name: "array_min", Bind: nullWhere(hiveBind("array_min"), hasNullElement)},
	{Name: "ngrams", Bind: bindArrayNgrams},
	{Name: "xxhash64", Bind: xxhash64},
	{Name: "concat", Bind: bindConcatArrays, Traits: Traits{Cost: TextCost}},
	{Name: "reverse", Bind: bindReverseArray},
	{Name: "contains", Bind: bindContainsOrNull, Traits: Traits{Implies: firstHasSecond}},
	{Name: "array_position", Bind: bindPositionOfEqual, Traits: Traits{Implies: firstHasSecond}},
	{Name: "array_remove", Bind: bindRemoveEqual},
	{Name: "arrays_overlap", Bind: bindOverlapOrNull},
	{Name: "array_intersect", Bind: bindArraySet("array_intersect", 2, keepPresent, true)},
	{Name: "array_join", Bind: bindJoinAsCast},
	{Name: "index", Bind: bindSubscript, Traits: Traits{Cost: TextCost, Keeps: anElement}},
	{Name: "md5", Bind: digestOf("md5")},
	{Name: "sha1", Bind: digestOf("sha1")},
	{Name: "try", Guards: true, Params: func([]Arg, int, int) ([]arrow.DataType, error) { return nil, nil }, Bind: bindTry,
		Traits: Traits{NeverFails: always, Order: castOrder}},
})

// named returns a copy of list in which each function name has the Athena dialect's prefix. The binder looks the functions up by these names.
func named(list []Scalar) []Scalar {
	out := slices.Clone(list)
	for i := range out {
		out[i].Name = dialect.Athena.Functions + out[i].Name
	}
	return out
}

type bindFunc = func(args []Arg) (Bound, error)

// hiveBind returns the bind function of the named scalar function in the Hive dialect.
func hiveBind(name string) bindFunc {
	return func(args []Arg) (Bound, error) { return hiveScalar(name).Bind(args) }
}

// hiveScalar returns the named scalar function of the Hive dialect.
func hiveScalar(name string) *Scalar { return hives()[name] }

// strictBind binds a function with fixed parameters whose result has type t.
func strictBind(t arrow.DataType, k Kernel, params ...param) bindFunc {
	return strict("function", "", t, k, params...).Bind
}

// defaulting wraps bind, a function of n arguments, so that the last argument is optional. The default is a constant of type t, whose value is given as
// text.
func defaulting(n int, t arrow.DataType, text string, bind bindFunc) bindFunc {
	return func(args []Arg) (Bound, error) {
		if len(args) != n-1 {
			return bind(args)
		}
		b, err := bind(append(slices.Clone(args), Arg{Type: t}))
		if err != nil {
			return b, err
		}
		k := b.Kernel
		if len(b.Casts) == n {
			b.Casts = b.Casts[:n-1]
		}
		b.Kernel = func(c *Ctx, args []Vec, rows int) (arrow.Array, error) {
			one := array.NewStringBuilder(c.Mem)
			defer one.Release()
			one.Append(text)
			last := one.NewArray()
			defer last.Release()
			return k(c, append(slices.Clone(args), Vec{Array: last, Const: true}), rows)
		}
		return b, nil
	}
}

// failingBind wraps bind so that a NULL result for non-NULL arguments is an error; see orFail.
func failingBind(problem string, bind bindFunc) bindFunc {
	return func(args []Arg) (Bound, error) {
		b, err := bind(args)
		if err == nil {
			b.Kernel = orFail(b.Kernel, problem)
		}
		return b, err
	}
}

// orFail wraps k so that it returns an error if a result is NULL although the row's arguments are not. problem is a format string that receives the
// arguments as strings.
func orFail(k Kernel, problem string) Kernel {
	return orFailWith(k, problem, func([]any) diag.Reason { return "" })
}

// orFailWith is like orFail, for an error with a reason, which can depend on the same strings.
func orFailWith(k Kernel, problem string, reason func(texts []any) diag.Reason) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := k(c, args, n)
		if err != nil || out.NullN() == 0 {
			return out, err
		}
		for i := range n {
			if out.IsValid(i) || slices.ContainsFunc(args, func(a Vec) bool { return a.DataType().ID() == arrow.NULL || a.Null(i) }) {
				continue
			}
			out.Release()
			texts := make([]any, len(args))
			for j, a := range args {
				texts[j] = datatype.Text(a.Array, a.At(i))
			}
			return nil, diag.Errorf(diag.BadValue, "%s", formatSome(problem, texts)).WithReason(reason(texts)).
				WithHint("TRY(…) returns NULL instead")
		}
		return out, nil
	}
}

// formatSome is a minimal Sprintf for string arguments and the verbs %[n]s and %[n]q. Unlike Sprintf, it allows the format to leave arguments unused.
func formatSome(format string, texts []any) string {
	for i, t := range texts {
		mark := "%[" + itoa(i+1) + "]"
		format = strings.ReplaceAll(format, mark+"s", t.(string))
		format = strings.ReplaceAll(format, mark+"q", `"`+t.(string)+`"`)
	}
	return format
}

// checkedArg wraps bind so that the integer argument i is validated by check first.
func checkedArg(i int, check func(v int64) error, bind bindFunc) bindFunc {
	return func(args []Arg) (Bound, error) {
		b, err := bind(args)
		if err != nil {
			return b, err
		}
		k := b.Kernel
		b.Kernel = func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			v := fixedOf[int64](args[i])
			for row := range args[i].Len() {
				if args[i].IsNull(row) {
					continue
				}
				if err := check(v.at(row)); err != nil {
					return nil, err
				}
			}
			return k(c, args, n)
		}
		return b, nil
	}
}

// nullWhere wraps bind so that the result is NULL in the rows that match the predicate returned by f.
func nullWhere(bind bindFunc, f func(args []Vec) func(i int) bool) bindFunc {
	return func(args []Arg) (Bound, error) {
		b, err := bind(args)
		if err != nil {
			return b, err
		}
		k := b.Kernel
		b.Kernel = func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			out, err := k(c, args, n)
			if err != nil {
				return nil, err
			}
			defer out.Release()
			valid, null, take := strictValidity(c.Mem, n, args...), f(args), make([]int32, n)
			defer valid.release()
			for i := range take {
				if take[i] = int32(i); !valid.null(i) && null(i) {
					take[i] = -1
				}
			}
			return vec.Take(c.Mem, out, take), nil
		}
		return b, nil
	}
}

// bindTry binds TRY(x): the value of x, or NULL in rows in which x fails.
func bindTry(args []Arg) (Bound, error) {
	if err := wantArgs("try", args, 1, 1); err != nil {
		return Bound{}, err
	}
	if args[0].Lambda == nil {
		return Bound{Type: args[0].Type, Kernel: sameKernel}, nil
	}
	return Bound{Type: args[0].Type, Kernel: Guarded(args[0].Type, args[0].Lambda.Body)}, nil
}

// Guarded wraps k so that it returns NULL for the rows on which k fails. It finds those rows by bisection.
func Guarded(t arrow.DataType, k Kernel) Kernel {
	var part func(c *Ctx, args []Vec, from, to int) (arrow.Array, error)
	part = func(c *Ctx, args []Vec, from, to int) (arrow.Array, error) {
		some := make([]Vec, len(args))
		for i, a := range args {
			if some[i] = a; !a.Const {
				some[i].Array = array.NewSlice(a.Array, int64(from), int64(to))
				defer some[i].Release()
			}
		}
		out, err := k(c, some, to-from)
		if err == nil || diag.KindOf(err) != diag.BadValue {
			return out, err
		}
		if to-from <= 1 {
			return datatype.Nulls(c.Mem, t, to-from), nil
		}
		middle := (from + to) / 2
		left, err := part(c, args, from, middle)
		if err != nil {
			return nil, err
		}
		defer left.Release()
		right, err := part(c, args, middle, to)
		if err != nil {
			return nil, err
		}
		defer right.Release()
		return vec.Concat(c.Mem, []arrow.Array{left, right}), nil
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) { return part(c, args, 0, n) }
}

// splitByText is the kernel of Athena's split, whose delimiter is a literal string rather than a regular expression. The optional third argument is the
// maximum number of parts.
func splitByText(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, d := stringsOf(args[0]), stringsOf(args[1])
	if len(args) == 2 && !args[0].Const && args[1].Const && !args[1].Null(0) && len(d.at(0)) == 1 {
		return splitAtByte(c, args[0], n, d.at(0)[0]), nil
	}
	return textListRows(c, args, n, func(items *textItems, i int) (bool, error) {
		most := int64(-1)
		if len(args) > 2 {
			if most = fixedAt[int64](args[2], i); most < 1 {
				return false, diag.Errorf(diag.BadValue, "the limit of split must be at least 1, not %d", most)
			}
		}
		for _, piece := range strings.SplitN(s.at(i), d.at(i), int(most)) {
			items.add(piece)
		}
		return true, nil
	})
}

// withRegex binds a string function whose second argument is a regular expression.
func withRegex(k regexKernel, params ...param) bindFunc {
	return regexFunc("regexp_extract", "", datatype.String, k, params...).Bind
}

// regexpFind is the kernel of Athena's regexp_extract. It returns the whole match, or the group given by the third argument, and NULL if there is no
// match.
func regexpFind(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
	s, pattern, find := stringsOf(args[0]), stringsOf(args[1]), re.findExtracted(c, args, n, 0)
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		r, g := re.at(c, pattern.at(i)), int64(0)
		if r == nil {
			return dst, false, nil
		}
		if len(args) > 2 {
			g = fixedAt[int64](args[2], i)
		}
		if err := groupInRange("regexp_extract", r.Regexp, g); err != nil {
			return nil, false, err
		}
		m, err := find(r, i)
		if m == nil || m[2*g] < 0 {
			return dst, false, err
		}
		return append(dst, s.at(i)[m[2*g]:m[2*g+1]]...), true, nil
	})
}

// bindAthenaSubstr binds substr, which returns an empty string for position 0.
func bindAthenaSubstr(args []Arg) (Bound, error) {
	b, err := hiveScalar("substr").Bind(args)
	if err != nil {
		return b, err
	}
	k := b.Kernel
	b.Kernel = func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := k(c, args, n)
		if err != nil {
			return out, err
		}
		from := fixedOf[int64](args[1])
		if !slices.Contains(from.vals, 0) {
			return out, nil
		}
		defer out.Release()
		text := bytesOf(Vec{Array: out})
		return textRows(c, b.Type, append(slices.Clone(args), Vec{Array: out}), n, func(dst []byte, i int) ([]byte, bool) {
			if from.at(i) == 0 {
				return dst, true
			}
			return append(dst, text.at(i)...), true
		})
	}
	return b, nil
}

// digestOf binds the named hash function so that it returns binary. Hive's function of the same name returns hexadecimal digits.
func digestOf(name string) bindFunc {
	return func(args []Arg) (Bound, error) {
		b, err := hiveScalar(name).Bind(args)
		if err != nil {
			return b, err
		}
		k := b.Kernel
		b.Type, b.Kernel = datatype.Binary, bytesOfHex(k)
		return b, nil
	}
}

func bytesOfHex(k Kernel) Kernel {
	unhex := mapText(datatype.Binary, func(dst, v []byte) []byte {
		for i := 0; i+1 < len(v); i += 2 {
			dst = append(dst, hexValue(v[i])<<4|hexValue(v[i+1]))
		}
		return dst
	})
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := k(c, args, n)
		if err != nil {
			return nil, err
		}
		defer out.Release()
		return unhex(c, []Vec{{Array: out}}, n)
	}
}

func hexValue(b byte) byte {
	return b&15 + 9*(b>>6) // letters have bit 6; a branch would be mispredicted
}
