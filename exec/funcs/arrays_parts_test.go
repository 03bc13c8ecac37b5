package funcs

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestFirstSorted compares the selection with a stable sort of all elements.
func TestFirstSorted(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 3))
	for range 2000 {
		values, different := make([]int, 5+rnd.IntN(80)), 1+rnd.IntN(40)
		for i := range values {
			values[i] = rnd.IntN(different)
		}
		from, to := rnd.IntN(3), len(values)
		n := 1 + rnd.IntN(to-from-1)
		compare := func(a, b int32) int { return cmp.Compare(values[a], values[b]) }
		want := sortedBy([]int32{-1}, func(int) (int, int) { return from, to }, 0, compare)[:1+n]
		if got := firstSorted([]int32{-1}, from, to, n, compare); !slices.Equal(got, want) {
			t.Fatalf("the first %d of %v from %d on: got %v, want %v", n, values, from, got, want)
		}
	}
}
