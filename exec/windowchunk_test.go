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

// TestWindowInPartsLaw compares partitions computed in parts, since they do not fit in memory, with whole ones.
func TestWindowInPartsLaw(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 7))
	var rows []string
	for i := range 160 {
		v := "NULL"
		if rnd.IntN(5) > 0 {
			v = fmt.Sprint(rnd.IntN(100))
		}
		rows = append(rows, fmt.Sprintf("%c|%d|%d|%s", "aaaab"[rnd.IntN(5)], rnd.IntN(120), i, v))
	}
	v, k := col(3, "int"), col(1, "int")
	inRows, inRange, inGroups := winnowpb.Frame_ROWS, winnowpb.Frame_RANGE, winnowpb.Frame_GROUPS
	var calls, ranged []*winnowpb.WindowCall // ranged need a single ORDER BY value
	for _, f := range []*winnowpb.Frame{
		nil, frameOf(inRows, "-", "0"), frameOf(inRows, "-", "2"), frameOf(inRows, "-3", "2"), frameOf(inRows, "1", "3"), frameOf(inRows, "-4", "-2"),
		frameOf(inRows, "-", "+"), frameOf(inRange, "-", "+"), frameOf(inRange, "0", "0"), frameOf(inRows, "0", "0"),
		frameOf(inRows, "-", "-2"), frameOf(inGroups, "-2", "1"), frameOf(inRange, "-9", "-3"), frameOf(inRange, "-5", "7"),
	} {
		filtered := wcall("sum", "bigint", f, v)
		filtered.Filter = pb(call(">", v, expr.Int(50)))
		if f.GetUnit() == inRange && f.GetStart().GetOffset() != nil {
			ranged = append(ranged, wcall("sum", "bigint", f, v), wcall("first_value", "int", f, v), filtered)
			continue
		}
		calls = append(calls, wcall("sum", "bigint", f, v), wcall("count", "bigint", f), wcall("max", "int", f, k), filtered, wcall("first_value", "int", f, v))
		distinct, filled := wcall("count", "bigint", f, v), wcall("last_value", "int", f, v)
		distinct.Distinct, filled.IgnoreNulls = true, true
		calls = append(calls, distinct, filled, wcall("last_value", "int", f, v), wcall("nth_value", "int", f, v, expr.Int(4)))
	}
	calls = append(calls, wcall("row_number", "int", nil), wcall("rank", "int", nil), wcall("dense_rank", "int", nil),
		wcall("percent_rank", "double", nil), wcall("cume_dist", "double", nil), wcall("ntile", "int", nil, expr.Int(7)),
		wcall("lag not null", "int", nil, v, expr.Int(2)), wcall("lead not null", "int", nil, v), wcall("lead not null", "int", nil, v, expr.Int(3), expr.Int(-1)),
		wcall("lag", "int", nil, v, expr.Int(2)), wcall("lead", "int", nil, v, expr.Int(3), expr.Int(-1)), wcall("collect_list", "array<int>", nil, v))
	ask := func(budget int64, batch int, parts []expr.Expr, order []*winnowpb.SortKey, calls ...*winnowpb.WindowCall) ([]string, *rig) {
		r := newRig(t, table{"p string, k int, i int, v int", rows})
		r.batch, r.budget = batch, budget
		schema := ""
		for i, c := range calls {
			schema += fmt.Sprintf(", c%d %s", i, c.Type)
		}
		got, err := r.rows(windowNode(r, schema[2:], parts, order, calls...))
		if err != nil {
			t.Fatalf("%s: %v", calls[0].Name, err)
		}
		return got, r
	}
	p := []expr.Expr{col(0, "string")}
	for i, c := range slices.Concat(calls, ranged, []*winnowpb.WindowCall{nil}) {
		mine, partitions, batches := []*winnowpb.WindowCall{c}, [][]expr.Expr{p}, []int{20}
		if c == nil { // all at once
			mine, partitions, batches = calls, [][]expr.Expr{nil, p}, []int{4, 50}
		}
		for _, parts := range partitions {
			for _, batch := range batches {
				for _, keys := range [][]*winnowpb.SortKey{sortKeys(k), sortKeys(k, col(2, "int"))} {
					if len(keys) > 1 && slices.Contains(ranged, c) {
						continue
					}
					want, _ := ask(0, batch, parts, keys, mine...)
					if got, _ := ask(2000, batch, parts, keys, mine...); !slices.Equal(got, want) {
						t.Errorf("call %d, %d keys, partitions %d, batch %d: got\n%.600q, want\n%.600q", i, len(keys), len(parts), batch, got, want)
					}
				}
			}
		}
	}
	if want, _ := ask(0, 50, p, nil, calls[:3]...); len(want) != len(rows) {
		t.Fatal(len(want))
	} else if got, _ := ask(2000, 50, p, nil, calls[:3]...); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("without ORDER BY: got\n%.600q, want\n%.600q", got, want)
	}
}

// TestWindowOverLongValues has values that need far more memory for each row than the rows themselves, and partitions larger than memory.
func TestWindowOverLongValues(t *testing.T) {
	rnd := rand.New(rand.NewPCG(5, 5))
	var rows []string
	for i := range 900 {
		v := "NULL"
		if rnd.IntN(5) > 0 {
			v = strings.Repeat(string(rune('a'+rnd.IntN(26))), 1+rnd.IntN(9)*rnd.IntN(9)*rnd.IntN(4)*100)
		}
		rows = append(rows, fmt.Sprintf("%d|%d|%d|%s", rnd.IntN(3), rnd.IntN(100), i, v))
	}
	v, inRows := col(3, "string"), winnowpb.Frame_ROWS
	filled, set := wcall("last_value", "string", nil, v), wcall("count", "bigint", frameOf(inRows, "-", "+"), v)
	filled.IgnoreNulls, set.Distinct = true, true
	calls := []*winnowpb.WindowCall{
		wcall("max", "string", nil, v), wcall("min", "string", frameOf(inRows, "-5", "5"), v), wcall("max", "string", frameOf(inRows, "-", "+"), v),
		wcall("collect_list", "array<string>", frameOf(inRows, "-3", "0"), v), filled, set, wcall("lag", "string", nil, v, expr.Int(2)),
		wcall("lead not null", "string", nil, v), wcall("nth_value", "string", nil, v, expr.Int(3)), wcall("last_value", "string", frameOf(inRows, "-", "+"), v),
	}
	schema := ""
	for i, c := range calls {
		schema += fmt.Sprintf(", c%d %s", i, c.Type)
	}
	for _, parts := range [][]expr.Expr{nil, {col(0, "int")}} {
		var want []string
		for _, budget := range []int64{0, 1 << 20} {
			r := newRig(t, table{"p int, k int, i int, v string", rows})
			r.batch, r.budget, r.outgrown = 100, budget, true
			got, err := r.rows(windowNode(r, schema[2:], parts, sortKeys(col(1, "int")), calls...))
			if err != nil {
				t.Fatal(err)
			}
			if want == nil {
				want = got
			}
			if !slices.Equal(got, want) {
				t.Errorf("partitions %d, budget %d: other rows", len(parts), budget)
			}
			if spilled := r.env.Counters.Snapshot().SpilledBytes > 0; spilled != (budget > 0) {
				t.Errorf("budget %d: spilled is %v", budget, spilled)
			}
		}
	}
}

func TestWindowOverMoreThanMemory(t *testing.T) {
	var rows []string
	for i := range 200_000 {
		rows = append(rows, fmt.Sprint(i))
	}
	k, n := col(0, "int"), len(rows)
	r := newRig(t, table{"k int", rows})
	r.batch, r.budget = 5_000, 1<<20
	got, err := r.rows(windowNode(r, "n int, s bigint, c bigint", nil, sortKeys(k),
		wcall("row_number", "int", nil), wcall("sum", "bigint", nil, k), wcall("count", "bigint", frameOf(winnowpb.Frame_ROWS, "-", "+"))))
	if err != nil || len(got) != n || got[n-1] != fmt.Sprintf("%d|%d|%d|%d", n-1, n, n*(n-1)/2, n) {
		t.Errorf("%d rows, %v", len(got), err)
	}
}
