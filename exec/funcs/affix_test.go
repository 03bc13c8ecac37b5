package funcs

import (
	"math/rand"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
)

func TestAffixesEqualOtherPatterns(t *testing.T) {
	r := rand.New(rand.NewSource(1))
	text := func(most int) (s string) {
		for range r.Intn(most + 1) {
			s += []string{"a", "b", "é", "\xc3", `\%`, "_"}[r.Intn(6)]
		}
		return s
	}
	for range 1000 {
		pattern, values := []string{"%" + text(2), text(2) + "%"}[r.Intn(2)], []string{"hidden", "NULL"}
		for range 30 {
			values = append(values, text(4))
		}
		n := len(values) - 1
		column := Vec{Array: array.NewSlice(typed(t, "string", values...), 1, int64(len(values)))}
		constant := Vec{Array: typed(t, "string", pattern), Const: true}
		repeated := Vec{Array: columnsOfArgs([]Vec{constant}, n)[0]}
		got, want := callKernel(t, "like", n, column, constant), callKernel(t, "like", n, column, repeated)
		if !array.Equal(got, want) {
			t.Fatalf("%q like %q: %v, want %v", values[1:], pattern, got, want)
		}
	}
}
