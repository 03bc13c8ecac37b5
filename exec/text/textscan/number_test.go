package textscan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestIntsAgree(t *testing.T) {
	t.Run("int32", intsAgree[int32])
	t.Run("int64", intsAgree[int64])
}

func intsAgree[T int32 | int64](t *testing.T) {
	unusual := []string{"", "-5", "1:", "/1", "1\xb1", "007", "123456789", "99999999", "3000000000"}
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		var text []byte
		from, to := make([]uint32, r.IntN(100)), make([]uint32, 100)
		for i := range from {
			field := fmt.Sprint(r.IntN(1 << r.IntN(27)))
			if r.IntN(40) == 0 {
				field = unusual[r.IntN(len(unusual))]
			}
			from[i], to[i] = uint32(len(text)), uint32(len(text)+len(field))
			text = append(text, field...)
			if r.IntN(200) == 0 {
				from[i], to[i] = Missing, 0
			}
		}
		want := make([]T, len(from))
		want = want[:intsPortable(want, text, from, to)]
		if got := Ints(make([]T, 0, len(from)), text, from, to); !slices.Equal(got, want) {
			t.Fatalf("%q: got %v, want %v", text, got, want)
		}
	}
}
