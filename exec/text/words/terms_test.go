package words

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestTextHasTheTermsOfItsSubstrings is why a word filter never excludes a match.
func TestTextHasTheTermsOfItsSubstrings(t *testing.T) {
	pieces := []string{
		"1", "23", ".", ".4", ".56.7", "10.0.0.1", "a", "É", "_", " ", `\n`, `\u0031`, `\u002e`, `\\`, `\"`, "–",
		strings.Repeat("8", 70),
	}
	rnd := rand.New(rand.NewPCG(1, 2))
	var w Hasher
	for range 5000 {
		var stored, decoded string
		for range rnd.IntN(60) {
			stored += pieces[rnd.IntN(len(pieces))]
		}
		if err := json.Unmarshal([]byte(`"`+stored+`"`), &decoded); err != nil {
			t.Fatal(err)
		}
		cut := EndOfRun([]byte(stored), rnd.IntN(len(stored)+1))
		terms := w.AppendTerms(w.AppendTerms(nil, []byte(stored[:cut])), []byte(stored[cut:]))
		for _, text := range [][]rune{[]rune(stored), []rune(decoded)} {
			from := rnd.IntN(len(text) + 1)
			to := min(len(text), from+rnd.IntN(120))
			part := string(text[from:to])
			isAbsent := func(term uint64) bool { return !slices.Contains(terms, term) }
			if slices.ContainsFunc(InPieces(Whole(part, from > 0, to < len(text))).Terms[Unchanged], isAbsent) {
				t.Fatalf("%q lacks a term of %q", stored, part)
			}
		}
	}
}

func TestAddresses(t *testing.T) {
	for text, want := range map[string]int{
		"10.1.2.3": 1, "ip=10.1.2.3:80": 1, "10.1.2.3.443": 2, "1.2.3": 0, "1.2..3.4": 0, ".1.2.3.": 0, "1.2a.3.4": 0,
	} {
		for before := range 70 {
			if got := len(addressesOf(strings.Repeat(" ", before) + text)); got != want {
				t.Errorf("%q after %d spaces has %d addresses, want %d", text, before, got, want)
			}
		}
	}
}
