package textscan

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestNewlines(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	parts := []string{"\n", "x", "some longer text, \x8a\x8d", "\r\n", strings.Repeat("x", 250)}
	for range 2000 {
		var b []byte
		kinds := 1 + r.IntN(len(parts))
		for range r.IntN(1 << r.IntN(14)) {
			b = append(b, parts[r.IntN(kinds)]...)
		}
		if r.IntN(2) == 0 {
			b = slices.Insert(b, r.IntN(len(b)+1), '\r')
		}
		want, _ := newlinesAsFields(nil, b)
		wantCR := bytes.Count(b, []byte("\r")) > bytes.Count(b, []byte("\r\n"))
		if got, cr := Newlines(nil, b); !slices.Equal(got, want) || cr != wantCR {
			t.Fatalf("%q: %v %v, want %v %v", b, got, cr, want, wantCR)
		}
	}
}
