package javaregex

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/scaletest"
)

func wordPatternsOf(t *testing.T, pattern string) []words.Pattern {
	re, err := Compile(pattern, 0)
	if err != nil {
		t.Fatal(err)
	}
	return re.WordPatterns()
}

func TestWordPatterns(t *testing.T) {
	const nothing, number = "[[{ 0 0}]]", "[[{ took  0 0} { ms 0 0}]]"
	for pattern, want := range map[string]string{
		` took \d+ ms`: number, ` took [0-9]+ ms`: number, ` took (\d+) ms`: number, ` took (?<n>\d{1,3}|\w) ms`: number,
		`(?dmiu)a\.b|c\|d\$`:                               "[[{a.b 0 0}] [{c|d$ 0 0}]]",
		words.Before + "(?:a|b.c)" + words.After:           "[[{a 1 1}] [{b 1 0} {c 0 1}]]",
		"(?iu)" + words.LookBefore + "K" + words.LookAfter: "[[{k 1 1}]]",
		words.Before + `(?:a\S*)`:                          "[[{a 1 0}]]",
		`\b(a|b)\b`:                                        "[[{a 1 1}] [{b 1 1}]]",
		`(?:\b(?=[_\p{L}]))a`:                              "[[{a 1 0}]]",
		`a\b.\bc\\b`:                                       `[[{a 0 1} {c\b 1 0}]]`,
		`^a|b$`:                                            "[[{a 1 0}] [{b 0 1}]]",
		`^(?:a)\r?$`:                                       "[[{a 1 1}]]",
		`(?:(?i)a)|b(?s:.*)c|`:                             "[[{a 0 0}] [{b 0 0} {c 0 0}] [{ 0 0}]]",
		`(a|b)(c|d)`:                                       "[[{ac 0 0}] [{ad 0 0}] [{bc 0 0}] [{bd 0 0}]]",
		`a\s+b\s*c[:=]`:                                    "[[{a 0 1} {b 1 0} {c 0 1}]]",
		`\bab?\b`:                                          "[[{a 1 0}]]",
		`\b(ab)+\b`:                                        "[[{ab 1 0}]]",
		`\b?a\b*`:                                          "[[{a 0 0}]]",
		`(?<!\w)a\W`:                                       "[[{a 0 0}]]", // é is a letter, but not in \w
		`\Ba(?!b)c`:                                        "[[{ac 0 0}]]",
		`(?x)a b`:                                          "[[{ab 0 0}]]",
		`\Qa|b\E\x41`:                                      "[[{a|bA 0 0}]]",
		`(?iu)^αι$`:                                        "[[{α 1 0}]]",
		`a[\x{D800}-\x{D801}]\x{FFFD}\x{D800}`:             "[[{a 0 1}]]",
		`(a)\1`:                                            "[[{a 0 0}]]",
		`(a)?`:                                             nothing, `a{0}`: nothing, `(?!a)`: nothing, `[a|b]`: nothing,
	} {
		if got := fmt.Sprint(wordPatternsOf(t, pattern)); got != want {
			t.Errorf("%s: got %s, want %s", pattern, got, want)
		}
	}
}

func TestWordPatternsOfLongPatterns(t *testing.T) {
	items := make([]string, 50_000)
	for i := range items {
		items[i] = fmt.Sprint("id", i)
	}
	list := "(?:" + strings.Join(items, "|") + ")"
	for pattern, want := range map[string]int{
		"(?dmiu)" + words.LookBefore + list + words.LookAfter: len(items),
		strings.Repeat("x", 60_000) + list:                    1,
		strings.Repeat("(a|b)", 100):                          maxProduct,
	} {
		if got := len(wordPatternsOf(t, pattern)); got != want {
			t.Errorf("%.40s: got %d patterns, want %d", pattern, got, want)
		}
	}
}

var wordPieces = []string{
	"a", "B", "ab", "k", "\u212a", "ſ", "s", "é", "ι", "\u0345", "İ", "ß", "ΐ", "\u1fd3", "7", "_", " ", " ", " ", "-", "\n",
	"\r", "\u0301", "Ⓐ", "\ufffd",
}

// wordPattern returns a random pattern, and a text that is likely to match it.
func wordPattern(r *rand.Rand, depth int) (pattern, text string) {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	for range 1 + r.IntN(4) {
		piece := pick(wordPieces...)
		atom, sample := piece, piece
		switch kind := r.IntN(10); {
		case kind < 2:
			atom, sample = pick(`\b`, `\b`, `\B`, "^", "$", `\z`, `\G`, `(?<!\w)`, `(?!\S)`, words.LookBefore, words.LookAfter), ""
		case kind < 4:
			atom = pick(".", `\s`, `\W`, `\w`, `\X`, `\R`, "[^a]", "[aA]", "[ab]", "[ -]", `\P{L}`, words.Before, words.After)
		case kind < 7 && depth > 0:
			atom, sample = wordPattern(r, depth-1)
			if r.IntN(2) == 0 {
				other, otherText := wordPattern(r, depth-1)
				atom, sample = atom+"|"+other, pick(sample, otherText)
			}
			if r.IntN(20) == 0 {
				atom = strings.Repeat("zz|", LeastItems) + piece + "|" + atom
			}
			atom = pick("(", "(", "(?:", "(?i:", "(?iu:", "(?>", "(?=", "(?!") + atom + ")"
		}
		if r.IntN(5) == 0 {
			atom, sample = atom+pick("?", "*", "+", "{2}", "{0}", "+?", "*+"), strings.Repeat(sample, r.IntN(3))
		}
		pattern += atom
		text += pick(sample, sample, sample, sample, sample, strings.ToUpper(sample), pick(wordPieces...), sample+"\xff")
	}
	return pattern, text
}

// TestMatchesHaveTheWords checks that a word filter never rules out a text with a match.
func TestMatchesHaveTheWords(t *testing.T) {
	tested := 0
	for seed := range scaletest.Count(t, 4000) {
		r := rand.New(rand.NewPCG(uint64(seed), 7))
		pattern, text := wordPattern(r, 2)
		if r.IntN(3) > 0 {
			pattern, text = " "+pattern+" ", " "+text+" "
		}
		pattern = []string{"", "(?i)", "(?iu)", "(?dm)", "(?U)", "(?duT)", "(?x)"}[r.IntN(7)] + pattern
		re, err := Compile(pattern, 0)
		if err != nil {
			continue
		}
		sought, searcher := words.Sought{AnyOf: re.WordPatterns()}, searcherOf(t, pattern)
		if sought.Words() == nil {
			continue
		}
		for _, before := range append([]string{""}, wordPieces...) {
			text := before + text + []string{"", wordPieces[r.IntN(len(wordPieces))]}[r.IntN(2)]
			matches := false
			if err := searcher.Each(text, func([]int) bool { matches = true; return false }); err != nil || !matches {
				continue
			}
			tested++
			have := new(words.Hasher).AppendWords(nil, []byte(text))
			lacks := func(word uint64) bool { return !slices.Contains(have, word) }
			hasAll := func(all []uint64) bool { return !slices.ContainsFunc(all, lacks) }
			if !slices.ContainsFunc(sought.Words(), hasAll) || !sought.MayComeFrom(text) {
				t.Fatalf("seed %d: %+q matches %+q, which lacks the words of %+q", seed, pattern, text, sought.AnyOf)
			}
		}
	}
	if t.Log(tested, "matches"); tested == 0 {
		t.Error("no pattern with words has matched")
	}
}
