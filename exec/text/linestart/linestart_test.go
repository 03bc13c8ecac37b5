package linestart

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

func TestAgreesWithRegexp(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	some := func(most int, of []string) (s string) {
		for range r.IntN(most + 1) {
			s += of[r.IntN(len(of))]
		}
		return s
	}
	parts := strings.Fields(`a \d \d+ \w{2} \S* . .{9} (?s:.) \b \B $ ^ (?m:$) (?i:k) (?i:é) [^a] \pL (a|1-)* -? | \s
		\x{fffd} (?:.*a.{20})`)
	letters := []string{"a", "a", "1", "9", ":", "-", " ", "K", "\u212a", "É", "\xff", "\r", "\n", "\x00", "\x7f"}
	resembled := 0
	var expr string
	for range 400 {
		if isRepeated := r.IntN(4) == 0; !isRepeated { // Compile remembers the last pattern
			expr = some(4, parts)
		}
		plain := regexp.MustCompile("^(?:" + expr + ")")
		p, err := Compile(expr)
		if err != nil {
			t.Fatal(err)
		}
		for range 200 {
			text := []byte(some(50, letters[:2+r.IntN(len(letters)-1)]))
			want := plain.Match(text)
			if p.Match(text) != want || want && len(text) > 0 && p.Excludes(text[0]) {
				t.Fatalf("%s on %q: want %t", expr, text, want)
			}
			if p.Resembles(text) {
				resembled++
				if line := text[:strings.IndexAny(string(text)+"\n", "\r\n")]; !plain.Match(line) {
					t.Fatalf("%s: %q resembles a match", expr, text)
				}
			}
		}
	}
	if resembled < 1000 {
		t.Errorf("only %d lines resembled a match", resembled)
	}
}
