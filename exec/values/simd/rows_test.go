package simd

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func checkInBitmap[U Narrow](t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		v, offset, end := make([]U, r.IntN(1200)), r.Uint32N(400)-200, r.Uint32N(256)
		words := []uint64{r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64()}
		rows := make([]uint32, len(v))
		Enumerate(rows)
		gap := r.IntN(2*len(v)+1) * r.IntN(2)
		rows = slices.DeleteFunc(rows, func(row uint32) bool { return int(row) == gap })
		var want []uint32
		for i := range v {
			v[i] = U(r.IntN(400) - 20)
			if at := min(uint32(v[i])+offset, end); i != gap && words[at/64]&(1<<(at%64)) != 0 {
				want = append(want, uint32(i))
			}
		}
		if got := InBitmap(rows, v, words, offset, end); !slices.Equal(got, want) {
			t.Fatalf("offset %d, end %d: got %v, want %v", offset, end, got, want)
		}
	}
}

func TestInBitmap(t *testing.T) {
	checkInBitmap[uint8](t)
	checkInBitmap[uint16](t)
	checkInBitmap[uint32](t)
}

func BenchmarkAssemblyInBitmap(b *testing.B) {
	const n = 1 << 14
	v, words, rows := random[uint16](1, n), random[uint64](2, 1024), make([]uint32, n)
	run := func(name string, filter func()) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Enumerate(rows)
				filter()
			}
		})
	}
	run("vector", func() { InBitmap(rows, v, words, 5, 50_000) })
	run("portable", func() { inBitmap(rows, rows, v, words, 5, 50_000) })
}
