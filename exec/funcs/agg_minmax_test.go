package funcs

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// TestExtremesAtTheEdges: no value is mistaken for the start of a group, also in memory that another state has used.
func TestExtremesAtTheEdges(t *testing.T) {
	checkExtremes(t, datatype.BigInt, []int64{math.MinInt64, -1, 0, math.MaxInt64})
	checkExtremes(t, arrow.PrimitiveTypes.Int8, []int8{math.MinInt8, 0, math.MaxInt8})
	checkExtremes(t, datatype.Double, []float64{math.Inf(-1), 0, 1, math.Inf(1), math.NaN()})
}

func checkExtremes[T ordered](t *testing.T, typ arrow.DataType, ascending []T) {
	r := rand.New(rand.NewPCG(1, 2))
	var old State
	for round := range 300 {
		greatest, groups := round%2 == 0, 1+r.IntN(3)
		bound, err := bindExtreme("extreme", []Arg{{Type: typ}}, greatest)
		if err != nil {
			t.Fatal(err)
		}
		state, ranks := bound.New(nil), map[int]int{}
		state.(Reuser).Reuse(old)
		state.Grow(groups)
		for range r.IntN(6) {
			g, rank := r.IntN(groups), r.IntN(len(ascending))
			value := fixedArray(heap, typ, ascending[rank:rank+1], nil)
			if err := state.Update([]uint32{uint32(g)}, []Vec{{Array: value}}); err != nil {
				t.Fatal(err)
			}
			if best, seen := ranks[g]; !seen || rank > best == greatest {
				ranks[g] = rank
			}
		}
		got, err := state.Final(heap)
		if err != nil {
			t.Fatal(err)
		}
		for g := range groups {
			rank, seen := ranks[g]
			if want := fixedArray(heap, typ, ascending[rank:rank+1], []bool{seen}); got.ValueStr(g) != want.ValueStr(0) {
				t.Fatalf("greatest %v: group %d of %v, want %v", greatest, g, got, want)
			}
		}
		old = state
	}
}
