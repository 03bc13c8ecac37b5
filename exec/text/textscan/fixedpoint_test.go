package textscan

import (
	"math"
	"math/big"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var fixedPointForm = regexp.MustCompile(`^-?\d*\.?\d*$`)

func checkFixedPoint(t *testing.T, text string) {
	t.Helper()
	want, err := strconv.ParseFloat(text, 64)
	isNumber := err == nil && fixedPointForm.MatchString(text)
	n, ok := FixedPointOf([]byte(text))
	switch {
	case ok && !isNumber:
		t.Fatalf("%q is taken for %v", text, n)
	case ok && math.Float64bits(n.Double()) != math.Float64bits(want):
		t.Fatalf("%q is %v, want %v", text, n.Double(), want)
	case !ok && isNumber && len(text) <= maxFixedDigits:
		t.Fatalf("%q is refused", text)
	}
}

func TestFixedPoint(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 50_000 {
		digits := strconv.FormatUint(r.Uint64()>>r.IntN(64), 10)
		if r.IntN(3) == 0 {
			digits = strings.Repeat("0", r.IntN(14)) + digits
		}
		point := r.IntN(len(digits)+1) >> (4 * r.IntN(2))
		text := []byte("-"[:r.IntN(2)] + digits[:point] + "."[:min(1, r.IntN(9))] + digits[point:])
		if r.IntN(8) == 0 {
			text[r.IntN(len(text))] = ".-+e/: \x00\xb0\xff"[r.IntN(10)]
		}
		checkFixedPoint(t, string(text))
	}
}

// The midpoint of two doubles, and the numbers next to it, are those that are the hardest to round.
func TestFixedPointOnRoundingBorders(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 3000 {
		midpoint := new(big.Float).SetUint64(1<<53 | r.Uint64N(1<<53) | 1)
		exponent := 10 - r.IntN(14) // 19 digits hold these exactly
		if r.IntN(2) == 0 {
			exponent = -r.IntN(80)
		}
		text := []byte(midpoint.SetMantExp(midpoint, exponent).Text('f', maxFixedPlaces))
		for end := 16; end <= len(text); end++ {
			checkFixedPoint(t, string(text[:end]))
			checkFixedPoint(t, string(text[:end-1])+string(min('9', text[end-1]+1)))
		}
	}
}

func FuzzFixedPoint(f *testing.F) {
	for _, text := range []string{"", "-", ".", "-0", "5.", "-.5", "9007199254740993", "0.00012345678901234567"} {
		f.Add(text)
	}
	f.Fuzz(checkFixedPoint)
}
