package funcs

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// checkAggTraits checks the claims of an aggregate on some rows.
func checkAggTraits(t *testing.T, r *rand.Rand, name string, b AggBound, args []Vec, rows int) {
	traits := AggregateTraits(name)
	if traits == (AggTraits{}) {
		return
	}
	run := func(b AggBound, groups []uint32, args []Vec, groupCount int) arrow.Array {
		out, err := onePass(t, b, newTestCtx(), groups, args, rows, groupCount).Final(heap)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	oneGroup := make([]uint32, rows)
	want := run(b, oneGroup, args, 1)
	check := func(claim string, got arrow.Array) {
		if !sameResults(name, texts(got), texts(want)) {
			t.Errorf("%s: %v instead of %v", claim, texts(got), texts(want))
		}
	}
	const parts = 4 // the last has no rows
	order, partOf := make([]int32, rows), make([]uint32, rows)
	for i, row := range r.Perm(rows) {
		order[i], partOf[i] = int32(row), uint32(row%(parts-1))
	}
	if traits.IgnoresOrder {
		shuffled := slices.Clone(args)
		for i, a := range args {
			if !a.Const {
				shuffled[i].Array = vec.Take(heap, a.Array, order)
			}
		}
		if got := run(b, oneGroup, shuffled, 1); datatype.IsFloating(b.Type) {
			check("IgnoresOrder", got)
		} else if !vec.Equal(got, 0, want, 0) {
			t.Errorf("IgnoresOrder: %v instead of %v", texts(got), texts(want))
		}
	}
	if traits.MergedBy != "" {
		results := run(b, partOf, args, parts)
		merger := bindAgg(t, traits.MergedBy, []Arg{{Type: b.Type}})
		check("MergedBy", run(merger, oneGroup[:parts], []Vec{{Array: results}}, 1))
		if empty := datatype.Text(results, parts-1); traits.Counts != (empty == "0") {
			t.Errorf("Counts: the result without rows is %s", empty)
		}
	}
	if traits.Extreme != 0 {
		values := args[0].Array
		order = slices.DeleteFunc(order, func(i int32) bool { return values.IsNull(int(i)) })
		slices.SortFunc(order, func(i, j int32) int { return vec.Compare(values, int(i), values, int(j)) })
		if traits.Extreme == Largest {
			slices.Reverse(order)
		}
		check("Extreme", vec.Take(heap, values, order[:1]))
	}
}
