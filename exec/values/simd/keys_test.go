package simd

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func checkKeyLoops[T Signed](t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	edges := []int64{0, 1 << 32, math.MaxInt32, math.MinInt32, math.MaxInt64}
	for range 500 {
		n := r.IntN(100)
		v, wide, marks, numbers := make([]T, n+1), make([]int64, n), make([]uint8, n), make([]uint32, n)
		for i := range n {
			wide[i] = edges[r.IntN(len(edges))] + r.Int64N(3) - 1
			v[i], marks[i], numbers[i] = T(wide[i]), uint8(r.IntN(5)/4), r.Uint32N(100)
		}
		wrapped, upper := Sum(wide)
		if a, b := sum(wide); wrapped != a || upper != b {
			t.Fatalf("the sums of %v are %d and %d", wide, wrapped, upper)
		}
		wantMarks := slices.Clone(marks)
		markChanges(wantMarks, v)
		if MarkChanges(marks, v); !slices.Equal(marks, wantMarks) {
			t.Fatalf("%v has the marks %v, want %v", v, marks, wantMarks)
		}
		want, base, limit := slices.Clone(numbers), edges[r.IntN(len(edges))]-r.Int64N(9), r.Uint32N(12)
		if AddDigits(numbers, 7, v, base, limit) != addDigits(want, 7, v, base, limit) || !slices.Equal(numbers, want) {
			t.Fatalf("%v from %d gives %v, want %v", v, base, numbers, want)
		}
	}
}

func TestKeyLoops(t *testing.T) {
	checkKeyLoops[int16](t)
	checkKeyLoops[int32](t)
	checkKeyLoops[int64](t)
}
