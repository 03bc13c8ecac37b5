package infer

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

func TestLosesDigitsAgreesWithFormatting(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		digits := strconv.FormatInt(1e15+rnd.Int64N(12e15), 10)
		point := len(digits) - 1 - rnd.IntN(amountPlaces)
		number := []byte(digits[:point] + "." + digits[point:])
		n, _ := textvalue.ScanNumber(number)
		double, _ := textvalue.ExactDouble(number)
		want := n.Significant > textvalue.SafeDigits && !textvalue.IsShortest(number, double)
		if losesDigits(number, n) != want {
			t.Fatalf("%s: want %t", number, want)
		}
	}
}

func TestHasJSONKind(t *testing.T) {
	for text, want := range map[string]bool{
		`{"a":1}`: true, "[\n{\"a\":1},\n{\"a\":2}]": true, `{"Records":[{"eventName":"x"}]}`: false,
		"[info] started": false, "a,b\n1,2": false,
	} {
		s := Sample{Text: []byte(text), Whole: true}
		if got, kind := hasJSONKind(s), judge([]Sample{s}, Options{}).Kind(); got != want || got != (kind == JSONKind) {
			t.Errorf("%q: %t for the kind %s", text, got, kind)
		}
	}
}

func TestBuiltTypesEqualParsedOnes(t *testing.T) {
	const text = `{"a":{"B c":[{"x:y":1.5," z":{},"":null,"É":1,"é":2,"q` + "`" + `":12345678901234567890.5}]}}`
	c := Infer([]Sample{{Text: []byte(text), Whole: true}}, Options{}).Columns[0]
	for _, c.Type = range []string{c.Type, "string"} {
		got, _ := c.dataType()
		if want, err := datatype.Parse(c.Type); err != nil || !arrow.TypeEqual(got, want) {
			t.Errorf("got %v, want %v (%v)", got, want, err)
		}
	}
}
