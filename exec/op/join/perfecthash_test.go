package join

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/op"
)

// TestPerfectHash looks up all values in and around the range of some keys, also where that wraps around.
func TestPerfectHash(t *testing.T) {
	const n = 500
	r := rand.New(rand.NewPCG(1, 2))
	for gap, hasRanks := range map[int64]bool{1: false, 3: false, 100: true} {
		for _, first := range []int64{-77, math.MinInt64, math.MaxInt64 - n*gap} {
			b, rowOf := array.NewInt64Builder(memory.DefaultAllocator), map[int64]int32{}
			b.AppendNulls(r.IntN(2))
			for i := range int64(n) {
				key := first + i*gap + r.Int64N(gap)
				rowOf[key] = int32(b.Len())
				b.Append(key)
			}
			keys := b.NewArray()
			x := newKeyIndex(&op.Env{}, []arrow.Array{keys}, []bool{false}, keys.Len())
			if (x.perfect.ranks != nil) != hasRanks {
				t.Errorf("gap %d: ranks are used: %t", gap, !hasRanks)
			}
			for i := range n*gap + 80 {
				b.AppendValues([]int64{first + i - 40, first + i + 1<<32}, nil)
			}
			asked := b.NewInt64Array()
			rows := make([]int32, asked.Len())
			x.find([]arrow.Array{asked}, []bool{false}, nil, rows)
			x.onlyRows(rows)
			for i, key := range asked.Int64Values() {
				if want, ok := rowOf[key]; ok != (rows[i] >= 0) || (ok && rows[i] != want) {
					t.Fatalf("gap %d: key %d has row %d", gap, key, rows[i])
				}
			}
		}
	}
}
