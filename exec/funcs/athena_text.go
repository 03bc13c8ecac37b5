package funcs

import (
	"math"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// athenaTexts are the string and URL functions that differ between Athena and Hive.
var athenaTexts = slices.Concat(athenaStrings, athenaBytes, []Scalar{
	{Name: "format_number", Bind: func(args []Arg) (Bound, error) {
		if len(args) != 1 {
			return hiveScalar("format_number").Bind(args)
		}
		return strictBind(datatype.String, fixedToText(datatype.String, appendShortNumber), numeric)(args)
	}},
	{Name: "regexp_replace", Params: func(args []Arg, i, _ int) ([]arrow.DataType, error) {
		if i != 2 {
			return nil, diag.Errorf(diag.Type, "regexp_replace takes a string, a pattern and one lambda, regexp_replace(s, p, x -> …)")
		}
		return []arrow.DataType{datatype.Array(datatype.String)}, nil
	}, Bind: bindReplaceByLambda, Traits: Traits{Cost: PatternCost, Order: replaceOrder}},
	{Name: JavaPattern, Bind: bindJavaPattern},
	regexFunc("regexp_split", "", datatype.Array(datatype.String), splitAtEveryMatch, anyText, anyText).
		with(Traits{Cost: PatternCost}),
	{Name: "regexp_groups", Bind: bindRegexGroups(false), Traits: Traits{Cost: PatternCost}},
	{Name: "regexp_like", Bind: func(args []Arg) (Bound, error) { // the empty pattern is in every text
		if p, ok := constText(args, 1); ok && p == "" && len(args) == 2 {
			return strictBind(datatype.Bool, textToBool(func([]byte) (bool, bool) { return true, true }), onlyText, onlyText)(args)
		}
		return hiveScalar("regexp_like").Bind(args)
	}, Traits: Traits{Cost: PatternCost}},
	{Name: "parse_duration", Bind: failingBind(`"%[1]s" is not a duration such as '1.5 s'`, func(args []Arg) (Bound, error) {
		b, err := hiveScalar("parse_duration").Bind(args)
		if err == nil {
			b.Type, b.Kernel = datatype.DayTime, then(b.Kernel, tryFixed(datatype.DayTime, func(v float64) (decimal128.Num, bool) {
				return decimal128.FromI64(int64(math.Round(v*1e3)) * 1e6), true
			}))
		}
		return b, err
	})},
	{Name: "length", Bind: func(args []Arg) (Bound, error) {
		if len(args) != 1 {
			return hiveScalar("length").Bind(args)
		}
		char, ok := args[0].Type.(*datatype.Char)
		if !ok {
			return hiveScalar("length").Bind(args)
		}
		return Bound{Type: datatype.BigInt, Kernel: textToFixed(datatype.BigInt, func([]byte) (int64, bool) { return int64(char.N), true })}, nil
	}, Traits: Traits{Cost: TextCost}},
})

// appendShortNumber appends v with three significant digits and a magnitude suffix, such as 123K or 1.23M.
func appendShortNumber(dst []byte, v float64) []byte {
	units := []string{"", "K", "M", "B", "T", "Q"}
	if isFiniteDouble(v) {
		v = float64(saturate(v, 64))
	}
	unit := 0
	for ; math.Abs(v) >= 1000 && unit < len(units)-1; unit++ {
		v /= 1000
	}
	places := 2
	switch {
	case v >= 100:
		places = 0
	case v >= 10:
		places = 1
	}
	scale := math.Pow10(places)
	return append(strconv.AppendFloat(dst, math.Round(v*scale)/scale, 'f', -1, 64), units[unit]...)
}

// bindReplaceByLambda binds regexp_replace(s, p, x -> …). The lambda receives the capture groups of each match as an array.
func bindReplaceByLambda(args []Arg) (Bound, error) {
	if len(args) != 3 || args[2].Lambda == nil {
		return defaulting(3, datatype.String, "", hiveBind("regexp_replace"))(args)
	}
	casts, err := takes("regexp_replace", args[:2], []param{onlyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	if !datatype.IsText(args[2].Type) {
		return Bound{}, badArg("regexp_replace", 2, "a lambda that returns a string", args[2].Type)
	}
	re, err := newRegexArg(args, 1)
	l := args[2].Lambda
	return Bound{Casts: casts, Type: datatype.String, Kernel: re.kernel(func(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
		s, pattern := stringsOf(args[0]), stringsOf(args[1])
		b := array.NewListBuilder(c.Mem, datatype.String)
		defer b.Release()
		groups := b.ValueBuilder().(*array.StringBuilder)
		valid := strictValidity(c.Mem, n, args[:2]...)
		defer valid.release()
		var rows []int32  // of each match
		var places []span // of each match in its text
		for i := range n {
			if valid.null(i) {
				continue
			}
			r, text := re.at(c, pattern.at(i)), s.at(i)
			if r == nil {
				continue
			}
			err := r.Each(text, func(m []int) bool {
				b.Append(true)
				for g := 2; g+1 < len(m); g += 2 {
					if m[g] < 0 {
						groups.AppendNull()
					} else {
						groups.Append(text[m[g]:m[g+1]])
					}
				}
				rows, places = append(rows, int32(i)), append(places, span{m[0], m[1]})
				return true
			})
			if err != nil {
				return nil, err
			}
		}
		made, err := l.eval(c, []Vec{{Array: b.NewArray()}}, args[2:], rows)
		if err != nil {
			return nil, err
		}
		defer made.Release()
		by, at := bytesOf(Vec{Array: made}), 0
		return textRows(c, datatype.String, args[:2], n, func(dst []byte, i int) ([]byte, bool) {
			text, from := s.at(i), 0
			for at < len(rows) && int(rows[at]) < i {
				at++
			}
			for ; at < len(rows) && int(rows[at]) == i; at++ {
				dst = append(dst, text[from:places[at].from]...)
				if made.IsNull(at) {
					return dst, false
				}
				dst = append(dst, by.at(at)...)
				from = places[at].to
			}
			return append(dst, text[from:]...), true
		})
	})}, err
}
