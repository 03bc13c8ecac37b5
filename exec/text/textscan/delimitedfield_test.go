package textscan

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestDelimitedFieldEqualsPortable(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 9))
	const alphabet = "ab \"\x00\x7f\x80\xff"
	for range 2000 {
		var class [256]bool
		high := r.IntN(2) == 0
		for c := range class {
			class[c] = (c >= 0x80 && high) || (c < 0x80 && r.IntN(4) > 0)
		}
		delimiter := []string{"", " ", "\" ", "\xff", "\x00", "aaaaaaaa"}[r.IntN(6)]
		f := NewDelimitedField(&class, r.IntN(3), []int{0, 1, 3, 32, 40, 1<<30 - 1}[r.IntN(6)], delimiter)
		var text []byte
		var at, ends []int32
		for range r.IntN(20) {
			start := len(text)
			for range r.IntN(5) {
				text = append(text, strings.Repeat(alphabet[r.IntN(len(alphabet)):][:1], 1+r.IntN(1<<r.IntN(8)))...)
			}
			at, ends = append(at, int32(start+r.IntN(len(text)-start+2))), append(ends, int32(len(text)))
		}
		text = slices.Grow(text, FieldSlack)
		got, want := slices.Clone(at), slices.Clone(at)
		f.Skip(got, ends, text)
		f.skipPortable(want, ends, text[:cap(text)])
		if !slices.Equal(got, want) {
			t.Fatalf("%+v in %q from %v to %v: %v, want %v", f, text, at, ends, got, want)
		}
	}
}
