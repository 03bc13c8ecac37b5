package words

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode"
)

func TestOf(t *testing.T) {
	for text, want := range map[string]string{
		"":                          "",
		" -- ":                      "",
		"GET /a_b/Index.html?x=1 x": "get a_b index html x 1 x",
		"Größe ΟΔΟΣ οδος 東京 ٣":      "größe οδοσ οδοσ 東京 ٣",
		"a\xffb\xc3 c\x00d€e":       "a b c d e",
		"İSTANBUL \u212a ſ":         "istanbul k s",
	} {
		if got := strings.Join(Of(text), " "); got != want {
			t.Errorf("Of(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestEveryLetter(t *testing.T) {
	for r := range rune(0x20000) { // no character after these has a case
		if r < 0x80 && asciiInWord(byte(r)) != inWord(r) {
			t.Errorf("asciiInWord(%q) is wrong", r)
		}
		if f := fold(r); inWord(r) && (!inWord(f) || fold(f) != f || f != r && !slices.Contains(cases(f), r)) {
			t.Errorf("%q is folded to %q, whose cases are %q", r, f, cases(f))
		}
	}
}

func randomText(r *rand.Rand, pieces int) string {
	from := []string{"a", "B", "k", "S", "i", "_", "0", "9", "z", "Z", " ", " ", "-", "@", "[", "`", "{", "/", ":", "\x7f", "\x00", "error",
		strings.Repeat("Long", 9), "é", "É", "\u212a", "ſ", "İ", "ı", "Σ", "ς", "Я", "я", "東", "€", "\xff", "\xc3", "\xa9", "Ⱥ", "ⱥ", "×", "𐐀"}
	if r.IntN(2) == 0 {
		from = from[:slices.Index(from, "é")]
	}
	var b strings.Builder
	for range r.IntN(pieces) {
		b.WriteString(from[r.IntN(len(from))])
	}
	return b.String()
}

func TestRandomTexts(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	wordOf := map[uint64]string{}
	for range 2000 {
		text := randomText(r, 120)
		all := strings.FieldsFunc(text, func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		var hashes []uint64
		for i, w := range all {
			all[i] = strings.ToLower(strings.ToUpper(w))
			h := Hash(all[i])
			if other, ok := wordOf[h]; ok && other != all[i] {
				t.Fatalf("%q and %q have the same hash", other, all[i])
			}
			wordOf[h], hashes = all[i], append(hashes, h)
		}
		if got := Of(text); !slices.Equal(got, all) {
			t.Fatalf("Of(%q) = %q, want %q", text, got, all)
		}
		slices.Sort(hashes)
		if got := slices.Sorted(slices.Values(hasher.AppendWords(nil, []byte(text)))); !slices.Equal(got, hashes) {
			t.Fatalf("AppendWords(%q) = %x, want %x", text, got, hashes)
		}
		query := randomText(r, 3)
		if len(all) > 0 {
			query += " " + strings.ToUpper(all[r.IntN(len(all))])
		}
		want := !slices.ContainsFunc(Of(query), func(w string) bool { return !slices.Contains(all, w) })
		q := NewQuery(query)
		if Contains([]byte(text), []byte(query)) != want || q.Matches([]byte(text)) != want {
			t.Fatalf("the search for %q in %q is not %v", query, text, want)
		}
		if literal := q.Rarest([]byte(text), !strings.ContainsFunc(text, func(r rune) bool { return r > 0x7f })); want && literal != nil {
			if start, _ := literal.Index([]byte(text), 0); start < 0 {
				t.Fatalf("%q lacks the literal of %q", text, query)
			}
		}
	}
}

const line = `10.1.22.3 - - [30/Dec/2011:23:00:01 +0000] "GET /shop/item/4711?ref=mail HTTP/1.1" 200 5120 "Mozilla/5.0 (X11; Linux x86_64)" 9f86d081884c7d659a2feaa0c55ad015` + "\n"

func TestNoAllocations(t *testing.T) {
	text, query := []byte(line+`Größe 12e456 1.5e9 a\nb`), []byte("linux größe")
	q, dst := NewQuery("linux größe"), make([]uint64, 0, 100)
	all := func() { hasher.AppendTerms(dst, text); Contains(text, query); q.Matches(text) }
	if n := testing.AllocsPerRun(5, all); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkAppendTerms(b *testing.B) {
	text := []byte(strings.Repeat(line, 100))
	b.SetBytes(int64(len(text)))
	var dst []uint64
	for b.Loop() {
		dst = hasher.AppendTerms(dst[:0], text)
	}
}

var hasher Hasher
