package textscan

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestHasBlankOrComment(t *testing.T) {
	parts := []string{"\n", "\r\n", "\r", "\n,", "\r\n, ", ",,", "#", " ", "é"}
	toNewlines := strings.NewReplacer("\r\n", "\n", "\r", "\n")
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var b []byte
		for range r.IntN(4) {
			b = append(b, bytes.Repeat([]byte("a"), r.IntN(3)*(1020+r.IntN(6)))...) // up to the borders of groups
			for range r.IntN(4) {
				b = append(b, parts[r.IntN(len(parts))]...)
			}
		}
		want := false
		for line := range strings.Lines(toNewlines.Replace(string(b))) {
			want = want || line[0] == '#' || strings.Trim(line, ", \n") == ""
		}
		if got := HasBlankOrComment(b, ',', '#'); got != want {
			t.Fatalf("%q: got %t", b, got)
		}
	}
}
