package javaregex

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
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
			b.WriteString(pick(`\b`, `\B`, "^", "$", `\z`, "(?m:^)", "(?m:$)", "(?d:$)", "(?dm:^)", `\1`, `(?i:\1)`, `\G`))
		}
	}
	return b.String()
}

// attempts returns the matches that find gives, which is called for each position until it finds one.
func attempts(m *Matcher, find func(at int) Verdict) (all []string, decided bool) {
	for at := 0; at <= len(m.b); {
		v := find(at)
		if v == Matched {
			all = append(all, ranges(m.group))
			at = m.group[1]
		}
		if v == Unsure || m.full {
			return all, v != Unsure
		}
		if v == NotMatched || m.group[0] == at {
			at = nextRune(m.b, at)
		}
	}
	return all, true
}

// agree compares each way to match with plain backtracking, and reports whether text has a match.
func agree(t *testing.T, s *Searcher, text string) (found bool) {
	t.Helper()
	for _, p := range []*program{s.wholeProgram(), s.partProgram()} {
		m := s.matcher(p)
		m.begin(text)
		m.reserve = 1 << 20
		want, decided := attempts(m, m.attempt)
		if !decided {
			continue
		}
		found = want != nil
		check := func(way string, got []string, ok bool) {
			if !ok || !slices.Equal(got, want) {
				t.Fatalf("%s of %q (full %t) in %q: %v, %t; want %v", way, s, p.full, text, got, ok, want)
			}
		}
		m.begin(text)
		m.remember()
		got, decided := attempts(m, m.attempt)
		check("remembering", got, decided)
		if got, decided = attempts(m, m.simulate); decided {
			check("simulation", got, true)
		}
		got = nil
		collect := func(m []int) bool {
			if m != nil {
				got = append(got, ranges(m))
			}
			return true
		}
		if p.full {
			m, err := s.FullMatch(text)
			collect(m)
			check("FullMatch", got, err == nil)
			continue
		}
		err := s.Each(text, collect)
		check("Each", got, err == nil)
		matches, err := s.Match(text)
		check("Match", got, err == nil && matches == found)
		first, err := s.Find(text)
		check("Find", got, err == nil && (first != nil) == found && (!found || ranges(first) == want[0]))
		if d := s.decider(text); d != nil && (found || d.exact) {
			check("DFA", got, s.earliest(text, 0) >= 0 == found)
		}
	}
	return found
}

func TestSearcherProperty(t *testing.T) {
	count := map[bool]int{}
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 2))
		pattern := anyPattern(r, 2)
		if seed%3 == 0 {
			pattern = "(?s)" + randomPattern(r, 3)
		}
		re, err := Compile(pattern, 0)
		if err != nil {
			t.Fatal(err)
		}
		s := re.Searcher()
		for range 12 {
			text := randomText(r)
			text = text[:min(len(text), 24)] + []string{"", "", "", "\r\n", "\rAB", "É"}[r.IntN(6)]
			s.decider("").limit = r.IntN(4000)
			s.dfaFirst = r.IntN(2) == 0
			count[agree(t, s, text)]++
		}
	}
	if count[true] < 1000 || count[false] < 1000 {
		t.Errorf("matches %v: the patterns are no test", count)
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

// limited returns a searcher that has only the steps for the length of a text.
func limited(t *testing.T, pattern string) *Searcher {
	re, err := Compile(pattern, 0)
	if err != nil {
		t.Fatal(err)
	}
	s := re.Searcher()
	s.begin("")
	s.part.steps = 0
	return s
}

// TestLinearSteps has patterns on which plain backtracking takes exponential or quadratic time.
func TestLinearSteps(t *testing.T) {
	long := strings.Repeat("a", 20_000)
	for _, c := range []struct{ pattern, text, last string }{
		{`(a*)(a*)(a*)(a*)b|a+c`, "ab " + long + "c ab", "ab"},
		{`\b([a-z]+[.-]?)+@(?!x)\w`, long + "@x Jürgen k@m", "k@m"},
		{`(\w+\.?)+Error(?=:)`, long + "Error io.Error:", "io.Error"},
		{`(\w+\s?)+$`, long + "!b\n", "b\n"},
		{`(a*)*b(?!c)`, long + "bc ab", "ab"},
		{`(a+?)+?b(?!c)`, long + "bc ab", "ab"},
		{`(?:a|aa)+(?<!a)|z`, long + "z", "z"},
		{`(?=(a+)+b)\w+`, long + " ab", "ab"},
		{`(?>(a+)+b)(?!c)|a(?=!)`, long + "!", "a"},
		{`a?a++b(?!c)`, long + "bc ab", "ab"},
		{`(a+)+b(?!c)\1`, long + "bc aba", "aba"},
		{`(é+)+b(?!c)`, strings.Repeat("é", 9000) + "bc éb", "éb"},
		{`(?<=\w+=)a|(a+)+b`, long + "=a", "a"},
		{`a.*?a`, long, "aa"},
	} {
		s, last := limited(t, c.pattern), ""
		s.part.automaton = func() *tagNFA { return nil }
		err := s.Each(c.text, func(m []int) bool {
			last = c.text[m[0]:m[1]]
			return true
		})
		if err != nil || last != c.last || !s.part.remembers {
			t.Errorf("%s: %.20q, remembers %t, error %v", c.pattern, last, s.part.remembers, err)
		}
	}
}

func TestAutomatonTakesOver(t *testing.T) {
	s := limited(t, `(?:(?=.*z)(a))+`)
	m, err := s.Find("b" + strings.Repeat("a", 5000) + "z")
	if ranges(m) != "1:5001,5000:5001" || s.part.reserve > 0 {
		t.Errorf("%v with %d steps left, error %v", m, s.part.reserve, err)
	}
}

func TestTooHardWhateverCameBefore(t *testing.T) {
	const pattern = `(a+)+\1b`
	used, failures, pauses := limited(t, pattern), 0, 0
	used.Pause = func() { pauses++ }
	for n := range 30 {
		text := strings.Repeat("a", n) + "!b aab"
		_, want := limited(t, pattern).Find(text)
		used.dfaFirst = true
		if _, err := used.Find(text); fmt.Sprint(err) != fmt.Sprint(want) {
			t.Errorf("%s: %v, want %v", text, err, want)
		}
		if want != nil && strings.Contains(want.Error(), pattern) {
			failures++
		}
	}
	if failures == 0 || failures == 30 || pauses == 0 {
		t.Errorf("%d failures, %d pauses", failures, pauses)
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

func TestFindDirectlyDerivesNoLiterals(t *testing.T) {
	re, err := Compile(`^\W*(ERROR|WARN)\b`, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"", "[ERROR] x", "WARN", "x WARN", "WARNING", "none"} {
		s := re.Searcher()
		want, _ := re.Searcher().Find(text)
		if got, err := s.FindDirectly(text); err != nil || !slices.Equal(got, want) || s.sets != nil {
			t.Errorf("%q: %v, %v, literals %v; want %v", text, got, err, s.sets, want)
		}
	}
}
