package datatype

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestDoublesWithFewPlaces(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 50_000 {
		v := float64(r.Int64N(int64(math.Pow10(1+r.IntN(15))))) / math.Pow10(r.IntN(12)) * float64(1-2*r.IntN(2))
		if r.IntN(4) == 0 {
			v = math.Nextafter(v, 0)
		}
		want := strconv.FormatFloat(v, 'f', -1, 64)
		if !strings.Contains(want, ".") {
			want += ".0"
		}
		if got := string(AppendDouble(nil, v)); math.Abs(v) >= 1e-3 && math.Abs(v) < 1e7 && got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
}
