package textscan

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

// TestOddNumbers puts numbers at all offsets of blocks, and asks for random ranges of them.
func TestOddNumbers(t *testing.T) {
	plain := []string{"0", "7", "10", "1234567890", "true", "false", `"-0.5 01"`, `"e"`, strings.Repeat("9", 70)}
	odd := map[string][]uint32{ // the positions in each
		"01": {0}, "-1": {0}, "+1": {0}, ".5": {0}, "e": {0}, "0.5": {1}, "12e3": {2}, "1E3": {1}, "1-": {1},
		"007.5": {0, 3}, strings.Repeat("9", 70) + ".": {70},
	}
	scanner, numbers := NewJSON('\n', nil), NewJSONNumbers()
	for number, within := range odd {
		random := rand.New(rand.NewPCG(1, 2))
		for range 1000 {
			text, starts, place := []byte("["), []int{1}, random.IntN(20)
			for i := range 20 {
				item := plain[random.IntN(len(plain))]
				if i == place {
					item = number
				}
				text = append(append(text, item...), ',')
				starts = append(starts, len(text))
			}
			text = append(text, "0]\n"...)
			first := random.IntN(20)
			last := first + random.IntN(20-first)
			var want []uint32
			for _, at := range within {
				if first <= place && place <= last {
					want = append(want, uint32(starts[place])+at)
				}
			}
			from, to := starts[first], starts[last+1]-1
			scanner.Scan(text)
			if got := numbers.Odd(scanner, text, from, to); !slices.Equal(got, want) {
				t.Fatalf("%s from %d to %d: got %v, want %v", text, from, to, got, want)
			}
		}
	}
}

func BenchmarkOddNumbersAssembly(b *testing.B) {
	text := []byte(strings.Repeat(`{"id":20731,"login":"someone","admin":false,"followers":  1042}`+"\n", 256))
	scanner, numbers := NewJSON('\n', nil), NewJSONNumbers()
	scanner.Scan(text)
	kerneltest.CompareAVX2(b, "numbers", len(text), func() { numbers.Odd(scanner, text, 0, len(text)) })
}
