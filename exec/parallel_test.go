package exec

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func (r *rig) mustRows(n *winnowpb.Node) []string {
	r.t.Helper()
	rows, err := r.rows(n)
	if err != nil {
		r.t.Fatal(err)
	}
	return rows
}

// TestParallelMerge compares with the merge in one slot, the order of ties included.
func TestParallelMerge(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 120 {
		r := newRig(t, table{cols: "a int, b string"})
		r.parts, r.batch, r.budget = 1+random.IntN(9), []int{2, 70, 300}[round%3], int64(round%2*50_000)
		last, repeats := make([]int, r.parts), 1+random.IntN(40)
		for i := range random.IntN(20 * r.batch) {
			part, key := i%r.parts, "NULL"
			if random.IntN(repeats) == 0 {
				last[part] += random.IntN(2 + part)
			}
			if round >= 60 { // the inputs follow each other, or share one key
				key = fmt.Sprint(3*((part+round)%r.parts) + min(last[part], 2+round/90))
			} else if last[part] < 200 {
				key = fmt.Sprint(last[part])
			}
			r.tables[0].rows = append(r.tables[0].rows, fmt.Sprintf("%s|%d", key, i))
		}
		n := r.read(0)
		n.GetExchange().MergeBy = []*winnowpb.SortKey{{Expr: pb(call("negative", col(0, "int"))), Descending: true}}
		if round%5 == 0 { // closes the merge early
			n = over(r.tables[0].cols, &winnowpb.Node{Op: &winnowpb.Node_Limit{Limit: &winnowpb.Limit{Count: 500}}}, n)
		}
		want := r.mustRows(n)
		r.slots = 4
		if got := r.mustRows(n); !slices.Equal(got, want) {
			t.Fatalf("round %d: got\n%v\nwant\n%v", round, got, want)
		}
	}
}

// TestDistinctInTwoPhases compares with one phase, also when states are sent early and the merge spills.
func TestDistinctInTwoPhases(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const results = "a bigint, b bigint, c bigint"
	states := []string{"array<array<struct<a0:string>>>", "array<array<struct<a0:double>>>", "bigint"}
	for _, rows := range []int{0, 5, 20_000} {
		r := newRig(t, table{cols: "s string, d double"})
		for range rows {
			k := random.IntN(rows)
			s := []string{"NULL", fmt.Sprint(k), strings.Repeat(fmt.Sprint(k), 9)}[k%3]
			d := []string{"NULL", "NaN", "0", "-0.0", fmt.Sprint(k)}[k%5]
			r.tables[0].rows = append(r.tables[0].rows, s+"|"+d)
		}
		s, d := col(0, "string"), col(1, "double")
		calls := []*winnowpb.AggCall{distinct(agg("count", s)), where(distinct(agg("count", d)), call("isnull", s)), agg("count")}
		want := r.mustRows(aggNode(results, winnowpb.Aggregate_COMPLETE, nil, r.read(0), calls...))
		schema := fmt.Sprintf("a %s, b %s, c %s", states[0], states[1], states[2])
		partial := aggNode(schema, winnowpb.Aggregate_PARTIAL, nil, r.read(0), calls...)
		var merges []*winnowpb.AggCall
		for i, types := range [][]string{{"string"}, {"double"}, nil} {
			merge := agg("count", col(i, states[i]))
			merge.ArgTypes, merge.Distinct = types, calls[i].Distinct
			merges = append(merges, merge)
		}
		r.slots = 4
		for _, r.budget = range []int64{0, 400_000} {
			if got := r.mustRows(aggNode(results, winnowpb.Aggregate_FINAL, nil, partial, merges...)); !slices.Equal(got, want) {
				t.Errorf("%d rows, budget %d: got %v, want %v", rows, r.budget, got, want)
			}
		}
		if rows > 5 && r.spills == 0 {
			t.Error("nothing was spilled")
		}
	}
}

// TestManyShortKeys has more groups than their cache starts with, and more than it can have.
func TestManyShortKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	r, rows := newRig(t, table{cols: "a int, b string"}), map[string]int{}
	for i := range 50_000 {
		row := fmt.Sprintf("%d|%x", random.IntN(1+i/100), random.IntN(100))
		r.tables[0].rows = append(r.tables[0].rows, row)
		rows[row]++
	}
	keys := []expr.Expr{col(0, "int"), col(1, "string")}
	got := r.mustRows(aggNode("a int, b string, c bigint", winnowpb.Aggregate_COMPLETE, keys, r.read(0), agg("count")))
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(counts(rows)))) {
		t.Errorf("the counts of the %d groups differ", len(rows))
	}
}
