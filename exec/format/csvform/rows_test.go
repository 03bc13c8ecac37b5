package csvform

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestFieldsOfRowsAreThoseOfNext(t *testing.T) {
	const alphabet = "ab,,\"\" \\\r\x00"
	rnd := rand.New(rand.NewPCG(1, 2))
	for range 50_000 {
		c := Cutter{Dialect: Dialect{", "[rnd.IntN(2)], "\"\x00"[rnd.IntN(2)], "\\\x00"[rnd.IntN(2)], rnd.IntN(3) == 0}}
		rec := make([]byte, rnd.IntN(14))
		for i := range rec {
			rec[i] = alphabet[rnd.IntN(len(alphabet))]
		}
		var want []string
		c.Reset(rec)
		for field, ok := c.Next(); ok; field, ok = c.Next() {
			want = append(want, string(field))
		}
		counts := [3]int{c.Quoted, c.Stray, c.Unclosed}
		if got := c.appendFields(nil, rec); !slices.Equal(got, want) || counts != [3]int{c.Quoted, c.Stray, c.Unclosed} {
			t.Fatalf("%q by %v: got %q, want %q", rec, c.Dialect, got, want)
		}
	}
}
