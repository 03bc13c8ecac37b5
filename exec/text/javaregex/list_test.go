package javaregex

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/diag"
)

func searcherOf(t testing.TB, pattern string) *Searcher {
	t.Helper()
	re, err := Compile(pattern, 0)
	if err != nil {
		t.Fatal(err)
	}
	return re.Searcher()
}

// TestListsMatchLikeAlternations compares lists with the same items in groups, which are no list.
func TestListsMatchLikeAlternations(t *testing.T) {
	frames := []string{
		"@", "@", "@|x+1", "b1|(?:@)", `\b(@)\b`, "(?m)^(?:@)$", "a(@)", "(@)1", "(@)+b", "(?<=@)a", "(?<!a)(?:@)(?!a)",
		".*(@)", "(?>@)b", "(@)?(@)", `(@)\1`, `\Qa|\E|@|\Q)\E`, "(?:@)|(?i:@)", "[ab1]+(@)", "(?x)@",
	}
	found := 0
	for seed := range 6 * len(frames) {
		r := rand.New(rand.NewPCG(uint64(seed), 3))
		pick := func(from ...string) string { return from[r.IntN(len(from))] }
		letters := []string{"a", "b", "1", "K", "s", `\.`, "é", "р", "Š", pick(".", "(?s:.)")}[:3+r.IntN(8)]
		items, least := make([]string, LeastItems+r.IntN(3)/2*400), 1+r.IntN(3)*r.IntN(8)
		for i := range items {
			items[i] = pick(letters[:min(len(letters), 9)]...)
			for range least - 1 + r.IntN(8) {
				items[i] += pick(letters...)
			}
		}
		frame := pick("", "", "(?i)", "(?iu)", "(?d)") + frames[seed%len(frames)]
		s := searcherOf(t, strings.ReplaceAll(frame, "@", strings.Join(items, "|")))
		plain := searcherOf(t, strings.ReplaceAll(frame, "@", "(?:"+strings.Join(items, ")|(?:")+")"))
		if plain.HasList() || s.HasList() == strings.Contains(frame, "(?x)") {
			t.Fatalf("%s: the wrong pattern has a list", frame)
		}
		for range 10 {
			text := strings.Repeat("-", r.IntN(2)*r.IntN(140))
			for range r.IntN(4) {
				wild := pick("a", "\n", "\r", "é", "\xff")
				item := strings.NewReplacer(`\.`, ".", "(?s:.)", wild, ".", wild).Replace(pick(items...))
				text += pick("", "a", " ", "\n", "x1")
				text += pick(item, item, item[1:], strings.ToUpper(item), strings.ReplaceAll(item, "s", "ſ"))
			}
			if agree(t, s, text) {
				found++
			}
			if got, want := allMatches(s, text), allMatches(plain, text); !slices.Equal(got, want) {
				t.Fatalf("%q in %q: %v, want %v", s, text, got, want)
			}
		}
	}
	if found < 300 {
		t.Errorf("only %d texts have a match", found)
	}
}

func allMatches(s *Searcher, text string) (all []string) {
	err := s.Each(text, func(m []int) bool {
		all = append(all, ranges(m))
		return true
	})
	return append(all, fmt.Sprint(err), fmt.Sprint(s.Longest(text, 0)))
}

func TestLongListsTakeFewSteps(t *testing.T) {
	var items []string
	for i := range 20_000 {
		items = append(items, fmt.Sprintf(`10\.%d\.%d\.7`, i/200, i%200))
	}
	pattern := `\b(?:` + strings.Join(items, "|") + `)\b`
	s := searcherOf(t, pattern)
	const text = "from 10.99.199.77 to 10.99.199.7"
	allocations := testing.AllocsPerRun(3, func() {
		if m, err := s.Find(text); m == nil || text[m[0]:] != "10.99.199.7" {
			t.Fatal(m, err)
		}
	})
	left := s.part.budget
	s.begin(text)
	if steps := s.part.budget - left; steps > 3*len(text) || allocations > 0 || s.dfa != nil {
		t.Errorf("%d steps, %v allocations, DFA %t", steps, allocations, s.dfa != nil)
	}
	if searcherOf(t, pattern).root != s.root {
		t.Error("a list that is in use was compiled again")
	}
	for tail, want := range map[string]diag.Kind{strings.Repeat("a*", maxPattern/2): diag.Limit, "(": diag.Syntax} {
		if _, err := Compile(pattern+tail, 0); diag.KindOf(err) != want {
			t.Errorf("%.9s after the list: %v", tail, err)
		}
	}
}
