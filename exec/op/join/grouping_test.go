package join

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
)

// TestIndexInParallel compares large indexes with a map.
func TestIndexInParallel(t *testing.T) {
	env := &op.Env{Slot: slots.NewPool(4).Slot("user", "query")}
	if err := env.Slot.Acquire(t.Context()); err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	const n = 2*pieceRows + 5
	for name, c := range map[string]struct {
		typ      arrow.DataType
		rows     int
		nullSafe bool
		key      func(i int) string // "": NULL
	}{
		"ascending":   {datatype.Int, n, false, func(i int) string { return strconv.Itoa(2 * i) }},
		"one repeat":  {datatype.Int, n, false, func(i int) string { return strconv.Itoa(i - i/pieceRows) }},
		"unique":      {datatype.Int, n, false, func(i int) string { return strconv.Itoa(i ^ 0x5555) }},
		"repeats":     {datatype.Int, n, false, func(i int) string { return strconv.Itoa(10_000 + r.IntN(n))[:min(i%99, 5)] }},
		"gaps":        {datatype.Int, n, false, func(int) string { return strconv.Itoa(r.IntN(50 * n)) }},
		"sparse":      {datatype.BigInt, n, false, func(int) string { return strconv.Itoa(r.IntN(9*n) << 30) }},
		"tags repeat": {datatype.String, 3 * n, true, func(i int) string { return fmt.Sprintf("%0*d", i%2*20, r.IntN(9*n)) }},
		"NULL is a key": {datatype.String, n, true, func(i int) string {
			return []string{"", fmt.Sprintf("%0*d", i%2*20, i)}[min(i%20_000, 1)]
		}},
	} {
		texts, values, want := make([]string, c.rows), make([]*string, c.rows), map[string][]int32{}
		for i := range texts {
			if texts[i] = c.key(i); texts[i] != "" {
				values[i] = &texts[i]
			}
			if texts[i] != "" || c.nullSafe {
				want[texts[i]] = append(want[texts[i]], int32(i))
			}
		}
		keys, ids, longest := []arrow.Array{textvalue.Values(c.typ, values)}, make([]int32, c.rows), 0
		x := newKeyIndex(env, keys, []bool{c.nullSafe}, c.rows)
		x.find(keys, []bool{c.nullSafe}, new(hashtable.Keys), ids)
		for i, id := range ids {
			from, to := x.group(id)
			if got := x.order[from:to]; !slices.Equal(got, want[texts[i]]) {
				t.Fatalf("%s: %q has the rows %v, want %v", name, texts[i], got, want[texts[i]])
			}
			longest = max(longest, int(to-from))
		}
		if x.longest != longest {
			t.Errorf("%s: the largest group has %d rows, want %d", name, x.longest, longest)
		}
	}
}
