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

// The kernels look up bytes by their halves, so each byte is tried as a token and at each place of an escape.
func TestJSONKernelsOnEachByte(t *testing.T) {
	const record = `[1 ,"\u08aF"]` + "\n"
	for at := range len(record) {
		var b []byte
		for c := range 256 {
			b = append(append(append(b, record[:at]...), byte(c)), record[at+1:]...)
		}
		for _, k := range kernels() {
			checkJSON(t, b, k, nil)
			checkJSON(t, b[len(record):], k, nil) // at other places of the blocks
		}
	}
}
