package funcs

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSelectorAgreesWithSorting(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var s selector
	for range 500 {
		words := make([]uint64, 1+r.IntN(400))
		base, span := -r.Uint64N(3), []uint64{1, 3, 50, math.MaxUint64}[r.IntN(4)]
		for i := range words {
			words[i] = base + r.Uint64N(span)
		}
		sorted := slices.Sorted(slices.Values(words))
		s.reset(words)
		for range 20 {
			rank := r.IntN(len(words))
			if got := s.at(rank); got != sorted[rank] {
				t.Fatalf("rank %d of %v is %d", rank, sorted, got)
			}
		}
	}
}
