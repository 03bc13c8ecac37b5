package textscan

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/scaletest"
)

// TestJSONKernelsOnRandomText is FuzzJSON for emulators, in which fuzzing is too slow.
func TestJSONKernelsOnRandomText(t *testing.T) {
	pieces := []string{
		`"`, `"a":`, `"":`, `\`, `\"`, `\n`, `\u00e9`, ":", ",", "{", "}", "[", "]", " ", "\t", "\r", "\n", "true", "null",
		"-1.5e3", "é", "some longer text without any marks", strings.Repeat(`\`, 43), strings.Repeat("x", 200),
	}
	r := rand.New(rand.NewPCG(3, 4))
	for round := range scaletest.Count(t, 600) {
		r.Shuffle(len(pieces), func(i, j int) { pieces[i], pieces[j] = pieces[j], pieces[i] })
		some, size := pieces[:1+r.IntN(len(pieces))], r.IntN(2000)
		if round%25 == 0 {
			size += blocksAtOnce * BlockSize
		}
		var b []byte
		for len(b) < size {
			b = append(b, some[r.IntN(len(some))]...)
			if r.IntN(20) == 0 {
				b = append(b, byte(r.Uint32()))
			}
		}
		for _, k := range kernels() {
			checkJSON(t, b, k, [][]int{{3}, {2, 3, 63}, nil}[round%3])
		}
	}
}
