package words

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	textcases "golang.org/x/text/cases"
	"golang.org/x/text/language"

	"github.com/winnowdb/winnow/proto/scaletest"
)

const someID, someUUID = "9f86d081884c7d659a2feaa0c55ad015", "0c1d77aa-12e4-4b1e-9c07-d2a4e8f61b35"

// TestTextHasTheTermsOfItsSubstrings is why a word filter never excludes a match.
func TestTextHasTheTermsOfItsSubstrings(t *testing.T) {
	pieces := []string{
		"1", "23", ".", ".4", ".56.7", "10.0.0.1", "a", "É", "_", " ", " ", `\n`, `\u0031`, `\u002e`, `\\`, `\"`, "–", "-",
		strings.Repeat("8", 70), someID, someID[1:], someID[9:], someUUID, someUUID[1:], "ß", "İ", `\ufb00`, `\\n`,
		`\\u0041`, `\u000c`, `\u0009`, "\x11", "0x", "e", `\\`, `\t`, "bob", "ẞ", "ᾳ", "ŉ", "ǰ", "և", "\u0345", "я", `\u00f6`,
		`\ud801\udc00`, `\ud800`, `\n\r\t\b`,
	}
	decoded := func(text string) string { return string(appendUnescaped(nil, []byte(text))) }
	rnd := rand.New(rand.NewPCG(1, 2))
	for range scaletest.Count(t, 10000) {
		stored := strings.Repeat(" ", rnd.IntN(64))
		start := len(stored)
		for range rnd.IntN(12) {
			stored += pieces[rnd.IntN(len(pieces))]
		}
		cut := EndOfRun([]byte(stored), rnd.IntN(len(stored)+1))
		terms := hasher.AppendTerms(hasher.AppendTerms(nil, []byte(stored[:cut])), []byte(stored[cut:]))
		value := decoded(stored[start:])
		printed, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			text   string
			steps  Steps
			change Change
		}{
			{stored[start:], 0, Unchanged}, {value, 0, Unchanged}, {string(printed), 0, Decoded},
			{decoded(value), Parsed, Decoded}, {textcases.Upper(language.Und).String(value), Cased, Unchanged},
			{textcases.Lower(language.Und).String(value), Cased, Unchanged},
			{strings.ToUpper(string(printed)), Cased, Decoded},
		} {
			part := randomPart(rnd, []rune(c.text))
			sought := Sought{AnyOf: []Pattern{{part}}, Steps: c.steps}
			if !matches(terms, sought.Terms(Source{Edition: Newest, Change: c.change})) {
				t.Fatalf("%q lacks a term of %#v in %#v", stored, part, c)
			}
		}
	}
}

func randomPart(rnd *rand.Rand, text []rune) Part {
	from := rnd.IntN(len(text)/2 + 1)
	to := min(len(text), from+[]int{idLength, uuidLength, rnd.IntN(12), rnd.IntN(120)}[rnd.IntN(4)])
	edge := func(neighbour int) Edge {
		switch {
		case neighbour < 0 || neighbour == len(text):
			return Edge(rnd.IntN(3))
		case inWord(text[neighbour]):
			return Open
		}
		return Edge(rnd.IntN(2))
	}
	return Part{string(text[from:to]), edge(from - 1), edge(to)}
}

func TestEditionsAreAskedForTheirTerms(t *testing.T) {
	for _, c := range []struct {
		pattern    Pattern
		steps      Steps
		old, newer int // the number of terms
	}{
		{Equal(someID), 0, 1, 1}, {Pattern{{Text: someID}}, 0, 0, 2}, {Pattern{{Text: someID[1:]}}, 0, 0, 0},
		{Equal(someUUID), 0, 5, 1}, {Pattern{{Text: someUUID}}, 0, 3, 1}, {Pattern{{Text: "10.1.2.99"}}, 0, 2, 4},
		{OfInteger(-7000), Numeric, 0, 1}, {OfInteger(1), Numeric, 0, 0}, {Equal("a"), Cased, 0, 1},
		{Equal("josé garcía"), Cased, 0, 2}, {Equal("a ΑΙ b"), Cased, 0, 2}, {Equal(`C:\bob\1`), Parsed, 0, 4},
	} {
		sought := Sought{AnyOf: []Pattern{c.pattern}, Steps: c.steps}
		count := func(e Edition) int { return len(slices.Concat(sought.Terms(Source{Edition: e})...)) }
		if count(OnlyWords) != c.old || count(WithIDs) != c.newer {
			t.Errorf("%v: got %d and %d terms", c, count(OnlyWords), count(WithIDs))
		}
	}
}

// Stored filters have these hashes. A change needs a new Edition.
func TestTermsArePinned(t *testing.T) {
	text := line + someUUID + " dump_" + someID + ` 1.2.3.400 7e3 Maß a\\nb \f1`
	var sum uint64
	for _, term := range slices.Compact(slices.Sorted(slices.Values(hasher.AppendTerms(nil, []byte(text))))) {
		sum += term
	}
	if sum != 0xc99f3c2242f8bd5 {
		t.Errorf("the sum of the terms is %#x", sum)
	}
}

func TestSpellingsOfIntegers(t *testing.T) {
	for text := range strings.FieldsSeq(`007000 -07000.9 7e3 7.E+3 .7e4 70001e-1f 7000d 6999.99999999999999999D 0x1B58
		0x00000000000000001b58 0x1.b58p12 0x36b0P-1d 7e0003 7\u0065+3 §07000§`) {
		for before := range 70 {
			if !slices.Contains(hasher.AppendTerms(nil, []byte(strings.Repeat(" ", before)+text)), Hash("7000")) {
				t.Fatalf("%s after %d spaces lacks its value", text, before)
			}
		}
	}
}

func TestDeepEscapesAreMarked(t *testing.T) {
	sought := Sought{AnyOf: []Pattern{Equal("abc")}, Steps: Parsed}
	for level := range 8 {
		terms := hasher.AppendTerms(nil, []byte(strings.Repeat(`\`, 1<<level)+"u0061bc"))
		if !matches(terms, sought.Terms(Source{Edition: Newest})) {
			t.Errorf("level %d hides the word", level+1)
		}
	}
}

func TestASCIICaseIsComplete(t *testing.T) {
	upper, lower := textcases.Upper(language.Und), textcases.Lower(language.Und)
	for r := rune(utf8.RuneSelf); r <= 0x1ffff; r++ {
		if !unicode.In(r, unicode.Upper, unicode.Lower, unicode.Title) {
			continue
		}
		want := strings.TrimFunc(upper.String(lower.String(string(r))), func(r rune) bool { return r >= utf8.RuneSelf })
		if !strings.EqualFold(asciiCase(r), want) {
			t.Errorf("%c gives %q, want %q", r, asciiCase(r), want)
		}
		text := "a" + string(r) + "ß"
		for _, other := range []string{upper.String(text), lower.String(text), lower.String(upper.String(text))} {
			if sought := (Sought{AnyOf: []Pattern{Equal(other)}, Steps: Cased}); !sought.MayComeFrom(text) {
				t.Errorf("%s lacks a term of %s", text, other)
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

func TestOddTextsDoNotMatchEverything(t *testing.T) {
	terms := new(Hasher).AppendTerms(nil, []byte(`Chrome/52.0.4625.1375 a%2010.1.2.3 "C:\\x\t`+someUUID+`"`))
	hasAll := func(hashes []uint64) bool {
		return !slices.ContainsFunc(hashes, func(h uint64) bool { return !slices.Contains(terms, h) })
	}
	for text, want := range map[string]bool{
		"10.1.2.3": true, "52.0.4625.13": true, "10.1.9.3": false,
		"C:\\x\t" + someUUID: true, "C:\\x\t11111111-2222-3333-4444-555555555555": false,
	} {
		sought := Sought{AnyOf: []Pattern{{{Text: text}}}}
		anyOf := sought.Terms(Source{Edition: Newest, Change: Decoded})
		if anyOf == nil || slices.ContainsFunc(anyOf, hasAll) != want {
			t.Errorf("%q has %d alternatives; want a match: %t", text, len(anyOf), want)
		}
	}
}
