package javaregex

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// joined returns a buffer that has the texts, and their places in it.
func joined(texts []string) (b []byte, spans []Span) {
	for _, s := range texts {
		spans = append(spans, Span{len(b), len(b) + len(s)})
		b = append(b, s...)
	}
	return slices.Grow(b, textscan.FieldSlack), spans
}

// damaged returns text with up to two pieces inserted, removed or replaced.
func damaged(r *rand.Rand, text string, pieces []string) string {
	for range 1 + r.IntN(2) {
		at, piece := r.IntN(len(text)+1), pieces[r.IntN(len(pieces))]
		text = text[:at] + strings.Repeat(piece, max(1, r.IntN(1000)-900)) + text[min(at+r.IntN(2), len(text)):]
	}
	return text
}

// fitLayout compares the layout of the first text with a Searcher, and returns the number of texts that fit it.
func fitLayout(t *testing.T, re *Regexp, full bool, texts []string) (fitted int) {
	t.Helper()
	var s layoutSet
	s.init(re.compile(full, everyGroup), everyGroup)
	l := newLayout(s.program, s.slots, texts[0])
	if l == nil {
		return 0
	}
	b, spans := joined(texts)
	s.layouts, s.untilSample = []*layout{l}, maxPause
	s.match(b, spans)
	search := re.Searcher().Find
	if full {
		search = re.Searcher().FullMatch
	}
	got := make([]int, 2*re.groups+2)
	for i, text := range texts {
		if slices.Contains(s.open, int32(i)) {
			if i == 0 {
				t.Fatalf("%s (full %t): %q does not fit its own layout", re, full, text)
			}
			continue
		}
		fitted++
		s.locate(got, i, spans[i].From)
		if want, _ := search(text); want == nil || want[0] != 0 || !slices.Equal(got[2:], want[2:]) {
			t.Fatalf("%s (full %t) on %q with the layout of %q: %v, want %v", re, full, text, texts[0], got, want)
		}
	}
	return fitted
}

func TestLayoutsOnRandomPatterns(t *testing.T) {
	pieces := []string{"", "a", "a", "b", "1", " ", " ", ":", "é", "ж", "\xc3", "\xa9", "\n", "\r"}
	fitted, seeds := 0, scaletest.Count(t, 1500)
	for seed := range seeds {
		r := rand.New(rand.NewPCG(uint64(seed), 11))
		pick := func(list string) string { all := strings.Split(list, ";"); return all[r.IntN(len(all))] }
		var pattern func(depth int) string
		pattern = func(depth int) (s string) {
			for range 1 + r.IntN(3) {
				switch n := r.IntN(20); {
				case n < 5 && depth > 0:
					s += pick("(;(?:") + pattern(depth-1) + pick(";|") + pattern(0) + ")" + pick(";;;?;??;*;+;+?;{2}")
				case n < 10:
					s += pick(`a;ab;a1; ; ;:;é;[: ];(?i:B)`)
				case n < 11:
					s += pick(`^;$;\z`)
				default:
					s += "(" + pick(`.;(?s:.);\S;\w;\d;[^a];[^ :];a; ;é;\pL`) + pick(";*;*;+;+;?;*?;+?;??;{2};{1,2};*+") + ")"
				}
			}
			return s
		}
		re, err := Compile(pattern(2), 0)
		if err != nil {
			t.Fatal(err)
		}
		texts := make([]string, batchTexts/2)
		for range 30 {
			texts[0] = ""
			for range r.IntN(7) {
				texts[0] += pieces[r.IntN(len(pieces))]
			}
			if m, _ := re.Searcher().Find(texts[0]); m == nil {
				continue
			}
			for i := 1; i < len(texts); i++ {
				texts[i] = damaged(r, texts[0], pieces)
			}
			fitted += fitLayout(t, re, r.IntN(2) == 0, texts)
		}
	}
	if fitted < 10*seeds {
		t.Errorf("only %d texts have fitted", fitted)
	}
}

const (
	quotedField  = `"([^"\\]*(?:\\.[^"\\]*)*)"`
	combinedLine = `10.0.0.1 - bob [02/Mar/2026:00:00:00 +0000] "GET /a?b=c HTTP/1.1" 200 512 "-" "Mozilla/5.0 (X11; Linux)"`
)

var logLayouts = []struct{ pattern, line string }{
	{`([^\s,]+(?:, ?[^\s,]*)*) (\S+) (\S+|.*?) \[([^\]]*)\] "([A-Z]*) ?([^ "\\]*|[^"\\]*?(?:\\.[^"\\]*?)*?)(?: (HTTP/[0-9.]+))?" ` +
		`(\d{3}|-) (\S+)(?: ` + quotedField + ` ` + quotedField + `)?(?:[ \t](.*))?`, combinedLine},
	{`^(\S+) \S+ (.*?) \[(.*?)\] "(.*?)" (\d+) (\S+) "((?:[^"\\]|\\.)*)" "((?:\\.|[^"\\])*)"$`, combinedLine},
	{`(?i)(https?|h2) (\S+):(\d+) (\S+?)(?::(\d+))? (-?[\d.]+) (.*)`, `http 10.0.0.1:443 10.0.0.2:80 0.001 the rest`},
	{`(https?|h2) ([^ ]*)[:-]([0-9]*) (\S{4})`, `h2 10.0.0.1:443 ----`},
	{`(\w{3} [ \d]?\d [\d:]{8}) (\S+) ([^\s:\[]+)(?:\[(\d+)\])?: ?(.*)`, `Mar  3 10:00:00 web sshd[7]: Accepted key`},
}

func TestLayoutsOnDamagedLines(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 12))
	pieces := []string{"", "x", "7", " ", `"`, `\"`, `\`, ",", ":", "-", "[", "]", "é", "\u2028", "\xff", "\r", "\t"}
	for _, c := range logLayouts {
		for _, flags := range []Flags{0, DotAll} {
			re, _ := Compile(c.pattern, flags)
			texts := []string{c.line, ""}
			for len(texts) < 8*batchTexts {
				texts = append(texts, damaged(r, c.line, pieces))
			}
			if n := fitLayout(t, re, true, texts[:batchTexts]); n < 2 {
				t.Errorf("%s: %d lines fit the layout", c.pattern, n)
			}
			for i := range len(texts) - batchTexts {
				fitLayout(t, re, i%2 == 0, texts[i:][:leastTexts])
			}
			extract(t, re, true, r.Uint64(), texts)
		}
	}
}

// TestLayoutsTakeUsualLines has a log with two kinds of lines, of which nearly none should need the tracer.
func TestLayoutsTakeUsualLines(t *testing.T) {
	re, _ := Compile(logLayouts[0].pattern, DotAll)
	short, _, _ := strings.Cut(combinedLine, ` "-"`)
	b, spans := joined(slices.Repeat([]string{combinedLine, combinedLine, short}, 2000))
	x, traced := re.Extractor(true, everyGroup), 0
	x.layouts.untilSample = 0 // on every processor
	x.Begin(b, spans)
	for i := range spans {
		if x.RunAt(i).Len == 0 {
			traced++
		}
	}
	if traced > 2*batchTexts {
		t.Errorf("%d of %d lines fit no layout", traced, len(spans))
	}
}
