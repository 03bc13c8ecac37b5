package textvalue

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

// A plus sign keeps a number from the fast path of ExactDouble.
func TestExactDoubleEqualsItsGeneralPath(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 100_000 {
		text := []byte(strconv.FormatFloat(r.Float64()*math.Pow10(r.IntN(26)-8), 'f', max(-1, r.IntN(30)-8), 64))
		switch last := len(text) - 1; r.IntN(4) {
		case 0:
			text[last] = byte('0' + r.IntN(10))
		case 1:
			text = append(text, "000"[:r.IntN(4)]...)
		}
		if n, _ := ScanNumber(text); n.Whole { // with a plus sign it could be a telephone number
			continue
		}
		got, ok := ExactDouble(text)
		if want, wantOK := ExactDouble(append([]byte("+"), text...)); ok != wantOK || (ok && got != want) {
			t.Fatalf("%s is %v, %t, want %v, %t", text, got, ok, want, wantOK)
		}
	}
}
