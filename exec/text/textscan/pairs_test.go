package textscan

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestPairs(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		b := bytes.Repeat([]byte("a"), r.IntN(700))
		for range min(len(b), r.IntN(12)) {
			copy(b[r.IntN(len(b)):], []string{"\n", "\r\n", "\r", ",", "#", " ", "é", ",\n", "\n\t"}[r.IntN(9)])
		}
		if got, want := CountPairs(b, ',', '\n'), bytes.Count(b, []byte(",\n")); got != want {
			t.Fatalf("%q has %d pairs, not %d", b, want, got)
		}
	}
}
