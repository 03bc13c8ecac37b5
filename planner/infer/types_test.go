package infer

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/text/textvalue"
)

func TestIsExactDoubleAgreesWithParsing(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for range 50_000 {
		digits := strconv.FormatInt(rnd.Int64N(12e15), 10) + strings.Repeat("0", rnd.IntN(3))
		point := rnd.IntN(len(digits) + 1)
		number := []byte(strings.TrimSuffix(digits[:point]+"."+digits[point:], "."))
		n, _ := textvalue.ScanNumber(number)
		if _, want := textvalue.ExactDouble(number); isExactDouble(number, n) != want {
			t.Fatalf("%s: want %t", number, want)
		}
	}
}
