package aggregate

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// TestCachedTextsHaveOneKeyEach: the packed form of a string does not depend on the other strings of its batch.
func TestCachedTextsHaveOneKeyEach(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	keys, texts := map[string][2]uint64{}, map[[2]uint64]string{}
	var cache groupCache
	for range 3000 {
		if r.IntN(2) == 0 {
			cache.clear()
		}
		b, bound, fits := array.NewStringBuilder(memory.DefaultAllocator), 1+r.IntN(18), true
		b.Append("sliced off")
		for range 1 + r.IntN(20) {
			text := make([]byte, r.IntN(bound))
			if len(text) > 0 {
				text[r.IntN(len(text))] = "\x00a\xff"[r.IntN(3)]
			}
			b.AppendValues([]string{string(text)}, []bool{r.IntN(9) > 0})
			fits = fits && len(text) <= maxLoneText
		}
		all := b.NewArray()
		col := array.NewSlice(all, 1, int64(all.Len()))
		if cache.encode([]arrow.Array{col}, col.Len()) != fits {
			t.Fatalf("%v: want %v", col, fits)
		}
		for i := 0; fits && i < col.Len(); i++ {
			text, key := col.ValueStr(i), [2]uint64{cache.words[0][i], cache.words[1][i]}
			if _, seen := keys[text]; !seen {
				keys[text] = key
			}
			if _, seen := texts[key]; !seen {
				texts[key] = text
			}
			if keys[text] != key || texts[key] != text {
				t.Fatalf("%q had the key %x and has %x, like %q", text, keys[text], key, texts[key])
			}
		}
	}
}
