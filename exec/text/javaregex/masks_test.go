package javaregex

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/scaletest"
)

// textOfRuns returns a text whose runs often cross the borders of the words of a mask.
func textOfRuns(r *rand.Rand) (text string) {
	pieces := []string{"a", "a", "b", "_", "1", "1", ".", ".", " ", "é", "ж", "€", "𝐀", "😀", "\xff", "\xc3", "\xa9", "\n", "\r\n"}
	for range r.IntN(1 << r.IntN(8)) {
		text += strings.Repeat(pieces[r.IntN(len(pieces))], max(1, r.IntN(1500)-1420))
	}
	return text
}

// TestMasksOnRandomPatterns covers classRuns, startFilter and the literals of look-behinds.
func TestMasksOnRandomPatterns(t *testing.T) {
	for seed := range scaletest.Count(t, 600) {
		r := rand.New(rand.NewPCG(uint64(seed), 13))
		pick := func(list string) string { all := strings.Split(list, ";"); return all[r.IntN(len(all))] }
		run := func() string {
			return pick(`\d;\w;\S;[^.];[a-f1];\.;\p{L};\P{L};[aé];.;\x{fffd};[\s.]`) + pick(";;+;+;*;?;{2};{1,3};{2,};{2,9};+?;++;{30}")
		}
		pattern := run()
		switch seed % 3 {
		case 0:
			pattern = strings.Replace(pick(`%;%;(%);((%));\b%\b;\b(%)\b;(\b%\b)`), "%", pattern, 1)
		case 1:
			pattern = pick(`;\b;\B;(?<!a)`) + pattern + "(" + run() + run() + ")" + pick(";;{2};?;+") + pick(`;;$;\z;\b;a|b;$\n`)
		default:
			pattern = pick(`(?<=a);(?<=a1);(?<=\.\d);(?<=a|b);(?<=a|b1);(?<=^a);(?<=é);(?i)(?<=A\.)`) + pick(";a;1") + pattern
		}
		re, err := Compile(pattern, 0)
		if err != nil {
			t.Fatal(err)
		}
		s := re.Searcher()
		for range 6 {
			text := textOfRuns(r)
			agree(t, s, text)
			replacesEachMatch(t, s, text, pick(";_;é;sixteen bytes ok;seventeen bytes !"))
		}
	}
}

func replacesEachMatch(t *testing.T, s *Searcher, text, with string) {
	t.Helper()
	want, from := "before", 0
	if err := s.Each(text, func(m []int) bool { want, from = want+text[from:m[0]]+with, m[1]; return true }); err != nil {
		t.Fatal(err)
	}
	want += text[from:]
	replacement, _ := s.Replacement(with)
	exactly := func(dst []byte, n int) []byte { return slices.Grow(dst, n)[: len(dst) : len(dst)+n] }
	if got, err := s.AppendReplaceAll([]byte("before"), text, replacement, exactly); string(got) != want || err != nil {
		t.Fatalf("%s in %q by %q: %q, %v; want %q", s, text, with, got, err, want)
	}
}

// TestFewAttempts checks that a search tries only the positions at which these patterns match.
func TestFewAttempts(t *testing.T) {
	text := strings.Repeat("12 3.4 a/b ", 20) + "id=7 10.0.0.1 c/end"
	for pattern, want := range map[string]string{
		`\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b`: "10.0.0.1", `[^/]+$`: "end", `(?<=id=)\d+`: "7",
	} {
		re, _ := Compile(pattern, 0)
		s := re.Searcher()
		s.begin(text)
		s.starts = s.markStarts(text)
		if at := s.candidate(bytesIn(text), 0); at != strings.Index(text, want) {
			t.Errorf("%s: the first candidate is at %d", pattern, at)
		}
	}
}

func TestWordsFromAnOffset(t *testing.T) {
	re, _ := Compile(`\b\d+\b`, 0)
	var starts []int
	err := re.Searcher().EachFrom("123 45", 1, func(m []int) bool { starts = append(starts, m[0]); return true })
	if !slices.Equal(starts, []int{4}) || err != nil {
		t.Errorf("matches at %v, %v; want one at 4", starts, err)
	}
}

func TestUnrolledLoop(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 14))
	for _, pattern := range []string{`((?:[^.a]|a.)*)(\.|1)`, `(?:(\.)|\w)*(1)`, `((?:\.(\d)?|\w)*)a`, `(?:\w|a1)*1`} {
		re, _ := Compile(pattern, 0)
		for range 200 {
			agree(t, re.Searcher(), textOfRuns(r))
		}
	}
}
