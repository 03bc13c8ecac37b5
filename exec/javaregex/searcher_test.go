package javaregex

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// anyPattern writes a random pattern with all kinds of parts.
func anyPattern(r *rand.Rand, depth int) string {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	var b strings.Builder
	for range 1 + r.IntN(3) {
		times := pick("", "", "", "", "*", "+", "?", "*?", "+?", "??", "{2}", "{1,3}", "{0,2}?", "{0}", "{2,}", "*+", "?+")
		switch n := r.IntN(16); {
		case n < 4:
			b.WriteString(pick(`\S`, `\s`, `\d`, `\w`, `.`, `[^"]`, `[a-c]`, `[aé]`, `[^é]`, `\p{L}`, `a`, `é`, `\x{fffd}`, `\R`) + times)
		case n < 8:
			b.WriteString(pick("a", "b", "ab", "aba", "12", `12\.5`, "é", `" `, "x", "(?i:AB)", "(?iu:É)", "[ab]", "(?:a|x|é)"))
		case n < 11 && depth > 0:
			b.WriteString(pick("(", "(", "(?:", "(?>") + anyPattern(r, depth-1) + ")" + times)
		case n < 13 && depth > 0:
			b.WriteString("(" + anyPattern(r, depth-1) + "|" + anyPattern(r, depth-1) + ")" + times)
		case n < 14 && depth > 0:
			b.WriteString(pick("(?=", "(?!", "(?<=", "(?<!") + anyPattern(r, depth-1) + ")")
		default:
			b.WriteString(pick(`\b`, `\B`, "^", "$", `\z`, "(?m:^)", "(?m:$)", "(?d:$)", "(?dm:^)", `\1`))
		}
	}
	return b.String()
}

func allMatches(each func(string, func([]int) bool) error, text string) string {
	var out []string
	err := each(text, func(m []int) bool {
		out = append(out, ranges(m))
		return true
	})
	return fmt.Sprint(out, err)
}

// TestSearcherProperty compares a Searcher, and its literals and DFA alone, with the plain engines.
func TestSearcherProperty(t *testing.T) {
	var matched, missed int
	for seed := range uint64(600) {
		r := rand.New(rand.NewPCG(seed, 2))
		re, err := Compile(anyPattern(r, 2), 0)
		if err != nil {
			t.Fatal(err)
		}
		if re.looping && seed%8 != 0 { // regexp2 is slow on many of them
			continue
		}
		s := re.Searcher()
		for range 12 {
			text := randomText(r)
			text = text[:min(len(text), 16)] + []string{"", "", "", "\r\n", "\rAB", "É"}[r.IntN(6)]
			want, err := re.plainMatch(text)
			if err != nil {
				continue
			}
			check := func(what string, got, want any) {
				if want := fmt.Sprint(want); fmt.Sprint(got) != want && !strings.Contains(want, ErrTooHard.Error()) {
					t.Fatalf("seed %d: %s of %q in %q: %v, want %v", seed, what, re, text, got, want)
				}
			}
			if want {
				matched++
				check("lack of literals", s.lacksLiterals(text), false)
			} else {
				missed++
			}
			if d := s.decider(text); d != nil && (want || d.exact) {
				d.limit = r.IntN(4000)
				check("DFA", !s.refutes(text, 0), want)
			}
			s.dfaFirst = r.IntN(2) == 0
			check("Match", fmt.Sprint(s.Match(text)), fmt.Sprint(want, nil))
			check("Find", fmt.Sprint(s.Find(text)), fmt.Sprint(re.plainFind(nil, text)))
			check("FullMatch", fmt.Sprint(s.FullMatch(text)), fmt.Sprint(re.plainFullMatch(nil, text)))
			check("Each", allMatches(s.Each, text), allMatches(re.plainEach, text))
		}
	}
	if matched < 1000 || missed < 1000 {
		t.Errorf("%d matched and %d did not: the patterns are no test", matched, missed)
	}
}

// TestExplodingDFA runs a pattern with 2^20 states on a text that reaches a new one at nearly every byte.
func TestExplodingDFA(t *testing.T) {
	re, err := Compile(`[ab]*a[ab]{20}[^ab]`, 0)
	if err != nil {
		t.Fatal(err)
	}
	r, text := rand.New(rand.NewPCG(1, 1)), make([]byte, 100_000)
	for i := range text {
		text[i] = "ab"[r.IntN(2)]
	}
	s := re.Searcher()
	for tail, want := range map[string]bool{"": false, "a" + strings.Repeat("b", 20) + "c": true} {
		if got, err := s.Match(string(text) + tail); got != want || err != nil {
			t.Errorf("with %q: %v, %v", tail, got, err)
		}
	}
	if d := s.dfa; d.bytes > maxDFABytes+1000 || len(d.keys) > len(text)/2 {
		t.Errorf("%d states of %d bytes", len(d.keys), d.bytes)
	}
}

// TestBudgetEnds has a first match that the matcher finds, and a second one on which it gives up.
func TestBudgetEnds(t *testing.T) {
	re, err := Compile(`(a*)(a*)(a*)(a*)b|a+c`, 0)
	if err != nil {
		t.Fatal(err)
	}
	s, text := re.Searcher(), "ab "+strings.Repeat("a", 300)+"c ab"
	if got, want := allMatches(s.Each, text), allMatches(re.plainEach, text); got != want || s.part.budget >= 0 {
		t.Errorf("%s with a budget of %d left, want %s", got, s.part.budget, want)
	}
}

func TestRequired(t *testing.T) {
	for _, c := range []struct {
		pattern, has, lacks string
		sufficient          bool
	}{
		{`(?i)bot|crawl`, "a CRAWLer", "bo craw", true},
		{`\w+@example\.(com|org)`, "@example.org", "me@example.net", false},
		{`^(?!.*Chrome).*Safari/\d+`, "Safari/", "Safari", false},
		{`(\d+)ms|took \d+`, "ms", "12 s", false},
	} {
		re, err := Compile(c.pattern, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, sufficient := re.Required(); sufficient != c.sufficient || re.Searcher().lacksLiterals(c.has) || !re.Searcher().lacksLiterals(c.lacks) {
			t.Errorf("%s has other literals", c.pattern)
		}
	}
}
