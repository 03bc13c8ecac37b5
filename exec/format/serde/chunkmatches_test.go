package serde

import (
	"math/rand/v2"
	"testing"

	"github.com/winnowdb/winnow/proto/scaletest"
)

func TestRegexChunksEqualRecords(t *testing.T) {
	patterns := []string{`([^|]*)\|([^|]*)\|([^|]*)`, `(([^|]+)?\|[^|]*)(?:\|(.*))?`, `(?=(.*))(.??)\|?(.*)\2`}
	for seed := range scaletest.Count(t, 100) {
		r := rand.New(rand.NewPCG(uint64(seed), 2))
		props := map[string]string{"input.regex": oneOf(r, patterns...)}
		f := randomForms(t, r, randomTable(t, r, "regex", props, 3))
		for range 2 {
			var text []byte
			flawEvery := oneOf(r, 3, 20, 1000)
			for range r.IntN(2 * mostMatches >> r.IntN(8)) {
				for _, delimiter := range []string{"|", "|", "\n"} {
					if r.IntN(flawEvery) > 0 {
						text = append(text, randomValue(r)+delimiter...)
					}
				}
			}
			f.same(t, text)
		}
	}
}
