package calltest

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/text/cases"
	"golang.org/x/text/language"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// TestWholeBatchKernels compares the kernels that read all values as one text with models of one value.
func TestWholeBatchKernels(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	random := func(most int, parts ...string) (s string) {
		for range r.IntN(most) {
			s += parts[r.IntN(len(parts))]
		}
		return s
	}
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	call := func(name string, s arrow.Array, other ...funcs.Vec) arrow.Array {
		args := append([]funcs.Vec{{Array: s}}, other...)
		types := make([]funcs.Arg, len(args))
		for k, a := range args {
			if types[k].Type = datatype.String; a.Const {
				types[k].Const = a.Array
			}
		}
		b, err := funcs.FindScalar(name).Bind(types)
		if err != nil {
			t.Fatal(err)
		}
		out, err := b.Kernel(&funcs.Ctx{Mem: mem}, args, s.Len())
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	constant := func(s string) funcs.Vec { return funcs.Vec{Array: column(1, s), Const: true} }
	for round := range 60 {
		b := array.NewStringBuilder(memory.DefaultAllocator)
		for range 100 + 6000*(round%20/19) {
			v := random(9, "a", "b", "A", ",", "ab") + random(3, "", "", "a", "é", "É", "Я", "ß", "Σ", "\u212a", "k", "\xff", "😀")
			b.AppendValues([]string{v}, []bool{r.IntN(9) > 0})
		}
		s := array.NewSlice(b.NewArray(), 3, int64(100+6000*(round%20/19))).(*array.String)
		pattern := random(2, "%") + random(5, "a", "b", "%", "_", "é", "K") + random(2, "%")
		model := "(?s)^" + strings.NewReplacer("%", ".*", "_", ".").Replace(pattern) + "$"
		exact, anyCase := regexp.MustCompile(model), regexp.MustCompile("(?i)"+model)
		outs := []arrow.Array{call("like", s, constant(pattern)), call("like", s, funcs.Vec{Array: column(s.Len(), pattern)}),
			call("rlike", s, constant(funcs.LikeRegex(pattern, funcs.HiveEscape))), call("ilike", s, constant(pattern)),
			call("lower", s), call("upper", s), call("split", s, constant(","))}
		for i := range s.Len() {
			if slices.ContainsFunc(outs, func(o arrow.Array) bool { return o.IsNull(i) != s.IsNull(i) }) {
				t.Fatalf("row %d has the wrong NULLs", i)
			}
			if s.IsNull(i) {
				continue
			}
			v := s.Value(i)
			for k, re := range []*regexp.Regexp{exact, exact, exact, anyCase} {
				if got := outs[k].(*array.Boolean).Value(i); got != re.MatchString(v) {
					t.Fatalf("test %d of %q by %q: %v", k, v, pattern, got)
				}
			}
			lower, upper := outs[4].(*array.String).Value(i), outs[5].(*array.String).Value(i)
			if lower != string(cases.Lower(language.Und).Bytes([]byte(v))) || upper != cases.Upper(language.Und).String(v) {
				t.Fatalf("%q: %q and %q", v, lower, upper)
			}
			var pieces []string
			list := outs[6].(*array.List)
			for j, to := list.ValueOffsets(i); j < to; j++ {
				pieces = append(pieces, list.ListValues().(*array.String).Value(int(j)))
			}
			if !slices.Equal(pieces, strings.Split(v, ",")) {
				t.Fatalf("%q: %q", v, pieces)
			}
		}
		for _, o := range outs {
			o.Release()
		}
	}
}
