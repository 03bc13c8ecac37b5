package textfile

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestLastIndexByte(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for size := range 2000 {
		b := make([]byte, size)
		for range min(size, r.IntN(4)) {
			b[r.IntN(size)] = '\n'
		}
		if got, want := lastIndexByte(b, '\n'), bytes.LastIndexByte(b, '\n'); got != want {
			t.Fatalf("%d bytes: got %d, want %d", size, got, want)
		}
	}
}
