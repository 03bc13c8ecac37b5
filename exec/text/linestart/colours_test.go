package linestart

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/text/ansi"
)

// TestSkipsColours: a line matches, or resembles a match, only if it does so without its codes.
func TestSkipsColours(t *testing.T) {
	parts := []string{"\x1b[2m", "\x1b[31m", "\x1b[0m", "\x1b(B", "\x1b", "[", "m", "1", "10:00", "INFO", " ", "a"}
	for _, expr := range []string{`\d\d:\d\d`, `INFO\b`, `[^ ]{4} \d`, `\[?.m`} {
		p, err := Compile(expr)
		if err != nil {
			t.Fatal(err)
		}
		p.SkipsColours = true
		peer, random := regexp.MustCompile(`^(?:`+expr+`)`), rand.New(rand.NewPCG(1, 2))
		resembled := 0
		for range 20_000 {
			var line []byte
			for range 4 {
				line = append(line, parts[random.IntN(len(parts))]...)
			}
			line = append(line, strings.Repeat(" ", shapeBytes)...)
			want := peer.Match(ansi.Strip(line))
			if p.Resembles(line) {
				if resembled++; !want {
					t.Fatalf("%s: %q resembles a match", expr, line)
				}
			}
			if got := p.Match(line); got != want {
				t.Fatalf("%s: %q gives %t", expr, line, got)
			}
		}
		if resembled == 0 {
			t.Errorf("%s: no line resembled an earlier one", expr)
		}
	}
}
