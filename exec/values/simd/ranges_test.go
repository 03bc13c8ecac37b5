package simd

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// randomRanges returns n ranges of src, and their concatenation.
func randomRanges(r *rand.Rand, src []byte, n, longest int) (offsets, starts []int32, all []byte) {
	offsets = []int32{0}
	for range n {
		start := r.IntN(len(src) + 1)
		all = append(all, src[start:min(start+r.IntN(longest), len(src))]...)
		offsets, starts = append(offsets, int32(len(all))), append(starts, int32(start))
	}
	return offsets, starts, all
}

func TestCopyRanges(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	source := random[uint8](1, 4096)
	for round := range 2000 {
		src := source[:r.IntN(2<<r.IntN(12))]
		offsets, starts, want := randomRanges(r, src, r.IntN(80), 2<<r.IntN(10))
		got := make([]byte, len(want)+copyBlock) // the end must stay zero
		CopyRanges(got[:len(want)], offsets, src, starts)
		if !bytes.Equal(got, append(want, make([]byte, copyBlock)...)) {
			t.Fatalf("round %d: got %x, want %x", round, got, want)
		}
		clear(got)
		if end := offsets[copyShort(got[:len(want)], offsets, src, starts)]; !bytes.Equal(got[:end], want[:end]) {
			t.Fatalf("round %d: the portable loop gives %x, want %x", round, got[:end], want[:end])
		}
	}
}

func BenchmarkAssemblyOfRanges(b *testing.B) {
	src := random[uint8](1, 1<<16)
	offsets, starts, dst := randomRanges(rand.New(rand.NewPCG(1, 2)), src[:len(src)-copyBlock], 2048, copyBlock)
	for name, loop := range map[string]func([]byte, []int32, []byte, []int32) int{"vector": copyVectors, "portable": copyShort} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				loop(dst, offsets, src, starts)
			}
		})
	}
}
