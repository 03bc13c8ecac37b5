package funcs

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/text/cases"
	"golang.org/x/text/language"
)

func applyToTexts(t *testing.T, k Kernel, values []string) arrow.Array {
	t.Helper()
	b := array.NewStringBuilder(memory.DefaultAllocator)
	b.AppendValues(values, nil)
	out, err := k(&Ctx{Mem: memory.DefaultAllocator}, []Vec{{Array: b.NewArray()}}, len(values))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func checkCaseAndLength(t *testing.T, values []string) {
	t.Helper()
	lower, upper := cases.Lower(language.Und), cases.Upper(language.Und)
	lowers, uppers := applyToTexts(t, lowerCase.kernel, values), applyToTexts(t, upperCase.kernel, values)
	lengths := applyToTexts(t, lengthKernel, values).(*array.Int32)
	for i, v := range values {
		l, u, n := lowers.ValueStr(i), uppers.ValueStr(i), int(lengths.Value(i))
		if l != string(lower.Bytes([]byte(v))) || u != string(upper.Bytes([]byte(v))) || n != utf8.RuneCountInString(v) {
			t.Fatalf("%q: lower %q, upper %q, length %d", v, l, u, n)
		}
	}
}

func TestCaseOfEveryCharacter(t *testing.T) {
	values := make([]string, 0x20100)
	for r := range values {
		values[r] = "a" + string(rune(r))
	}
	checkCaseAndLength(t, values)
	folded := applyToTexts(t, foldedCase.kernel, values)
	for r, v := range values {
		if f := folded.ValueStr(r); !strings.EqualFold(f, v) || f != folded.ValueStr(int(unicode.SimpleFold(rune(r)))) {
			t.Errorf("%U is folded to %q", r, f)
		}
	}
}

func TestCaseOfRandomText(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	parts := strings.Split("a|Some Text |Я|р|É|ß|Ế|ế|東|😀|𐐀|ı|İ|Σ|ﬁ|\xd0|\xe1\xba|\xff|\xaf", "|")
	for range 200 {
		values, some := make([]string, r.IntN(600)), 1+r.IntN(len(parts))
		for i := range values {
			for range r.IntN(20) {
				values[i] += parts[r.IntN(some)]
			}
			values[i] += " end"[:r.IntN(2)*4]
		}
		checkCaseAndLength(t, values)
	}
}
