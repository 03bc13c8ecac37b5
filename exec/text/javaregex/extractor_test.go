package javaregex

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// extract compares an Extractor for the groups in a mask with a Searcher. It returns the number of texts in which the
// DFA found a match.
func extract(t *testing.T, re *Regexp, full bool, mask uint64, texts []string) (matched int) {
	t.Helper()
	wanted := func(g int) bool { return mask>>(g%64)&1 == 1 }
	x, search := re.Extractor(full, wanted), re.Searcher().Find
	if full {
		search = re.Searcher().FullMatch
	}
	if x.tracer == nil {
		return 0
	}
	b, spans := joined(texts)
	check := func(i int, got []int) {
		want, err := search(texts[i])
		same := (got == nil) == (want == nil)
		for g := 1; same && 2*g < len(want); g++ {
			same = !wanted(g) || slices.Equal(got[2*g:2*g+2], want[2*g:2*g+2])
		}
		if err == nil && !same {
			t.Fatalf("%s (full %t, groups %b) on %q: %v, want %v", re, full, mask, texts[i], got, want)
		}
	}
	x.Each(b, spans, check)
	x.Each(b, spans, check) // now the states are built
	x.tracer.portable = true
	x.Each(b, spans, check)
	for i, s := range texts {
		m := x.Match([]byte(s))
		if check(i, m); m != nil && m[0] < 0 {
			matched++
		}
	}
	return matched
}

func TestExtractorOnRandomPatterns(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	pick := func(list string) string { all := strings.Split(list, ","); return all[r.IntN(len(all))] }
	var pattern func(depth int) string
	pattern = func(depth int) (s string) {
		for range 1 + r.IntN(3) {
			switch n := r.IntN(10); {
			case n < 3 && depth > 0:
				s += "(" + pattern(depth-1) + pick(",,|") + pattern(0) + ")" + pick(",,,?,??,*,+,+?,{2}")
			case n < 4 && depth > 0:
				s += pick("(?=,(?!") + pattern(0) + ")"
			case n < 5:
				s += pick(`\b,\B,^,$,\z,(?m:^),(?m:$),(?<=a),(?<!\S),(?<!é)`)
			default:
				s += pick(`.,.,(?-s:.),\S,\w,\d,[^a],a, ,é,\pL`) + pick(",,*,*,*,+,?,?,*?,+?,??,{2},*+")
			}
		}
		return s
	}
	matched := 0
	for range 600 {
		re, err := Compile(pattern(2)+pick(",,(.*),.*$,(?: (.+))?"), DotAll)
		if err != nil {
			t.Fatal(err)
		}
		texts := make([]string, lanes+2)
		for i := range texts {
			for range r.IntN(2 + i) {
				letter := pick("a,a,a,b,1, , ,-,é,ж,€,\xff,\xc3,\xa9,\n,\r,\u2028")
				texts[i] += strings.Repeat(letter, max(1, r.IntN(400)-385))
			}
		}
		matched += extract(t, re, r.IntN(3) > 0, r.Uint64()|r.Uint64(), texts)
	}
	if matched < 1200 {
		t.Errorf("the DFA found only %d matches", matched)
	}
}

const (
	balancerPattern = `([^ ]*) ([^ ]*):([0-9]*) ([^ ]*)[:-]([0-9]*) (|[-0-9]*) "([^ ]*) (.*) (- |[^ ]*)" "([^"]*)" ` +
		`([A-Z0-9-_]+) "([^\s]+?)" ?([^ ]*)?`
	balancerLine = `h2 1.2.3.4:5 10.0.0.1:80 200 "GET https://example.com:443/a?b=c HTTP/2.0" "a b (c; d)" E-F "-" T_1`
)

func TestExtractorOnDamagedLines(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	re, _ := Compile(balancerPattern, DotAll)
	var texts []string
	for range 500 {
		cut := func() int { return r.IntN(len(balancerLine)) }
		texts = append(texts, balancerLine[:cut()]+balancerLine[cut():])
	}
	for n := 0; n < 2*maxEvents; n += 7 {
		texts = append(texts, strings.Replace(balancerLine, "c; d", strings.Repeat("€ ", n), 1))
		texts = append(texts, strings.Replace(balancerLine, "b=c", strings.Repeat("€", n%40), 1))
	}
	for range 5 {
		if n := extract(t, re, true, r.Uint64(), texts); n < 50 {
			t.Errorf("the DFA found only %d matches", n)
		}
	}
}

func TestExtractorWithTooManyStates(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	texts := make([]string, 400)
	for i := range texts {
		for range 60 {
			texts[i] += string("ab"[r.IntN(2)])
		}
	}
	for _, pattern := range []string{`(.*)a(.{20})(.*)`, `(?:(?!.*a.{20}c)(.))*`} {
		re, _ := Compile(pattern, DotAll)
		if n := extract(t, re, true, 0xff, texts); n > len(texts)/2 {
			t.Errorf("%s: the DFA had room for %d texts", pattern, n)
		}
	}
}

func TestExtractorAllocates(t *testing.T) {
	re, _ := Compile(balancerPattern, DotAll)
	x, b := re.Extractor(true, everyGroup), []byte(balancerLine)
	spans := slices.Repeat([]Span{{0, len(b)}}, 9)
	if n := testing.AllocsPerRun(500, func() { x.Each(b, spans, func(int, []int) {}) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
