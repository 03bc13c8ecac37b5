package javaregex

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

const nginxPattern = `^(\S+) (\S+) (\S+) \[([^\]]+)\] "([^"]*)" (\d{3}) (\d+|-) "([^"]*)" "([^"]*)"$`

func TestMatcher(t *testing.T) {
	long := strings.Repeat("0123456789", 30)
	for _, c := range []struct {
		pattern, text string
		full          bool
		want          Verdict
	}{
		{nginxPattern, `1.2.3.4 - - [05/Mar/2024:00:00:01 +0000] "GET / HTTP/1.1" 200 16816 "https://x/é" "Mozilla/5.0"`, true, Matched},
		{nginxPattern, `1.2.3.4 - - [05/Mar/2024:00:00:01 +0000] "GET /` + long + ` HTTP/1.1" 200 - "-" "` + long + `"`, true, Matched},
		{nginxPattern, `1.2.3.4 - - [05/Mar/2024:00:00:01 +0000] "GET / HTTP/1.1" 2000 16816 "-" "-"`, true, NotMatched},
		{`(.*?)"(\d+)"(.*)`, `a"b"12"c"d`, true, Matched},
		{`(.*)"(\d+)"(.*)`, `a"1"b"12"c"3d`, true, Matched},
		{`(\S+)(?: (.*))?`, `a`, true, Matched},
		{`(\S+)(?: (.*))?`, `a b é c`, true, Matched},
		{`(a|ab)(c|bcd)(d*)`, `abcd`, true, Matched},
		{`([^"]*+)"(x)`, `é"x`, true, Matched},
		{`(?:(\d+)\.){3}(\d+)`, `10.20.30.40`, true, Matched},
		{`(?:(a)|b)*(c)`, `abbac`, true, Matched},
		{`\b(\w+)\b (\d)`, `héllo 1`, true, NotMatched},
		{`\b(\w+)\b (\d)`, `hallo 1`, true, Matched},
		{`(\d+) (\w+)`, `12 ab, more`, false, Matched},
		{`(\d+) (\w+)`, `x 12 ab`, false, NotMatched},
		{`(é)(.*)(.)`, `éaböc`, true, Matched},
		{`(.*)(.)`, `aö`, true, Matched},
		{`a$`, "a\n", false, Matched},
		{`(?i)get (\S+)`, "GeT /x", true, Matched},
		{`(\d{1,3})(\d*)`, "12345", true, Matched},
		{`(\d{1,3}?)(\d*)`, "12345", true, Matched},
		{``, "", true, Matched},
		{``, "x", true, NotMatched},
	} {
		re, err := Compile(c.pattern, DotAll)
		if err != nil {
			t.Fatal(err)
		}
		m := re.Searcher().matcher(re.compile(c.full, everyGroup))
		m.begin(c.text)
		if got := m.attempt(0); got != c.want {
			t.Errorf("%q on %q: %v, want %v", c.pattern, c.text, got, c.want)
		}
		agree(t, re.Searcher(), c.text)
	}
}

// randomPattern writes a pattern of what logs are matched with.
func randomPattern(r *rand.Rand, depth int) string {
	sets := []string{`\S`, `\s`, `\d`, `\w`, `.`, `[^"]`, `[^\]]`, `[a-c]`, `[0-9.]`, `a`, `"`, ` `, `é`, `[^ ]`}
	times := []string{"", "", "*", "+", "?", "*?", "+?", "??", "{2}", "{1,3}", "*+", "++"}
	var b strings.Builder
	for range 1 + r.IntN(4) {
		switch n := r.IntN(12); {
		case n < 6:
			b.WriteString(sets[r.IntN(len(sets))] + times[r.IntN(len(times))])
		case n < 8 && depth > 0:
			b.WriteString("(" + randomPattern(r, depth-1) + ")" + times[r.IntN(10)])
		case n < 9 && depth > 0:
			b.WriteString("(?:" + randomPattern(r, depth-1) + "|" + randomPattern(r, depth-1) + ")" + times[r.IntN(10)])
		case n < 10:
			b.WriteString([]string{`\b`, `\B`, "^", "$", `\z`}[r.IntN(5)])
		default:
			b.WriteString([]string{`" `, ` "`, `\[`, `-`, `: `, "ab"}[r.IntN(6)])
		}
	}
	return b.String()
}

func randomText(r *rand.Rand) string {
	parts := []string{"a", "b", "ab", "1", "12.5", " ", "\"", "\" ", "[", "]", "-", "é", "\xff", "\xa9", "_", "\n", "\u2028", "x"}
	var b strings.Builder
	for range r.IntN(14) {
		b.WriteString(parts[r.IntN(len(parts))])
	}
	if r.IntN(8) == 0 {
		b.WriteString(strings.Repeat(parts[r.IntN(5)], 70))
	}
	return b.String()
}

func FuzzMatcher(f *testing.F) {
	f.Add(`(\S+) "([^"]*)"$`, `a "b c"`)
	f.Add(`(.*?)-(.*)`, "é-é")
	f.Fuzz(func(t *testing.T, pattern, text string) {
		if re, err := Compile(pattern, DotAll); err == nil && len(pattern) <= 60 && len(text) <= 200 {
			agree(t, re.Searcher(), text)
		}
	})
}

func TestMatcherAllocates(t *testing.T) {
	for pattern, text := range map[string]string{
		nginxPattern: `1.2.3.4 - - [05/Mar/2024:00:00:01 +0000] "GET / HTTP/1.1" 200 16816 "-" "Mozilla/5.0"`,
		`(a+)+b|a+`:  strings.Repeat("a", 70),
	} {
		re, _ := Compile(pattern, DotAll)
		s := re.Searcher()
		if n := testing.AllocsPerRun(100, func() {
			if m, err := s.FullMatch(text); m == nil {
				t.Fatal("no match", err)
			}
		}); n > 0 {
			t.Errorf("%s: %v allocations", pattern, n)
		}
	}
}

func BenchmarkAssembly(b *testing.B) {
	re, _ := Compile(nginxPattern, DotAll)
	x := re.Extractor(true, func(g int) bool { return g == 1 || g == 6 })
	line := `63.74.111.199 - - [05/Mar/2024:00:00:01 +0000] "GET /news/old-summer-269?utm_source=mail&utm_medium=social&utm_campaign=newsletter HTTP/1.1" 200 16816 "https://shop.example.com/products/3876" "Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)"`
	text := []byte(strings.Repeat(line+"\n", 64))
	spans := make([]Span, 64)
	for i := range spans {
		spans[i] = Span{i * (len(line) + 1), i*(len(line)+1) + len(line)}
	}
	run := func(portable bool) {
		x.tracer.portable = portable
		x.Each(text, spans, func(_ int, m []int) {
			if m == nil {
				b.Error("no match")
			}
		})
	}
	kerneltest.Compare(b, "turns", len(text), func() { run(!hasVectors()) }, func() { run(true) })
}
