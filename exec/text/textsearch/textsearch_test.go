package textsearch

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

func randomBytes(r *rand.Rand, n int) []byte {
	const alphabet = "abABzZ@[`{\x00\xc1\xe1"
	b := make([]byte, n)
	for i := range b {
		b[i] = alphabet[r.IntN(len(alphabet))]
	}
	return b
}

func TestSet(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	found := 0
	for range 3000 {
		b := randomBytes(r, r.IntN(200))
		literals := make([]Literal, 1+r.IntN(1+r.IntN(MaxLiterals)))
		shortest := 1 + r.IntN(20)
		for i := range literals {
			text := randomBytes(r, shortest+r.IntN(4))
			if r.IntN(len(literals)) == 0 && len(text) <= len(b) {
				copy(text, b[r.IntN(len(b)-len(text)+1):])
			}
			if literals[i] = Exact(string(text)); r.IntN(2) == 0 {
				literals[i].Ignore = string(bytes.Repeat([]byte{0x20}, len(text)))
			}
		}
		s, from := NewSet(literals), r.IntN(len(b)+1)
		want := -1
		for at := len(b) - 1; at >= from; at-- {
			if slices.ContainsFunc(literals, func(l Literal) bool { return l.begins(b[at:]) }) {
				want = at
			}
		}
		start, end := s.Index(b, from)
		if start != want || start >= 0 && !slices.ContainsFunc(literals, func(l Literal) bool { return len(l.Text) == end-start && l.begins(b[start:]) }) {
			t.Fatalf("%v in %q from %d: %d to %d, want %d", literals, b, from, start, end, want)
		}
		if want < 0 {
			continue
		}
		found++
		if len(b)-want >= blockSize+maxReach {
			if skipped, candidates := s.scanGo(b[want:], 1); skipped != 0 || candidates&1 == 0 {
				t.Fatalf("the portable kernel misses %v in %q at %d", literals, b, want)
			}
		}
	}
	if found < 500 {
		t.Errorf("only %d searches found a literal", found)
	}
}

func TestASCII(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 1000 {
		b := randomBytes(r, r.IntN(150))
		lower, upper := slices.Clone(b), slices.Clone(b)
		Lower(lower)
		Upper(upper)
		for i, c := range b {
			wantLower, wantUpper := c, c
			if c < 0x80 {
				wantLower, wantUpper = bytes.ToLower([]byte{c})[0], bytes.ToUpper([]byte{c})[0]
			}
			if lower[i] != wantLower || upper[i] != wantUpper {
				t.Fatalf("%q: %q and %q", b, lower, upper)
			}
		}
		n := r.IntN(400)
		if got := ASCIIPrefix(slices.Concat(bytes.Repeat([]byte{'a'}, n), []byte{0x80}, b)); got != n {
			t.Fatalf("%d ASCII bytes, want %d", got, n)
		}
	}
}
