package exec

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// windowRig returns a table whose doubles have exact sums in any order.
func windowRig(t *testing.T) *rig {
	rnd := rand.New(rand.NewPCG(9, 9))
	one := func(values ...any) any { return values[rnd.IntN(len(values))] }
	var rows []string
	for i := range 400 {
		rows = append(rows, fmt.Sprintf("%v|%d|%v|%v|%v|%v|%v", one("a", "a", "é", "NULL", rnd.IntN(40)), i*7%401/2, one("NULL", rnd.IntN(9)-4, rnd.IntN(900)),
			one("NULL", rnd.IntN(9), rnd.IntN(90), one(0.5, -2.25, 3, 4, "NaN")), one("NULL", "x", rnd.IntN(50)), one("NULL", -1.25, rnd.IntN(50)), one("NULL", 7, rnd.IntN(1000))))
	}
	r := newRig(t, table{"p string, k int, v bigint, d double, s string, m decimal(7,2), y double", rows})
	r.batch = 30
	return r
}

func sortedRowsOf(r *rig, n *winnowpb.Node) []string {
	rows, err := r.rows(n)
	if err != nil {
		r.t.Fatal(err)
	}
	slices.Sort(rows)
	return rows
}

// fastAndPlain returns the rows of n without and with Env.Plain.
func fastAndPlain(r *rig, n *winnowpb.Node) (fast, plain []string) {
	fast, r.plain = sortedRowsOf(r, n), true
	plain, r.plain = sortedRowsOf(r, n), false
	return fast, plain
}

// nearlyEqualRows allows for variances, whose last digits depend on the order of the additions.
func nearlyEqualRows(a, b string) bool {
	return slices.EqualFunc(strings.Split(a, "|"), strings.Split(b, "|"), func(a, b string) bool {
		x, errX := strconv.ParseFloat(a, 64)
		y, errY := strconv.ParseFloat(b, 64)
		return a == b || errX == nil && errY == nil && math.Abs(x-y) < 1e-9*max(1, math.Abs(y))
	})
}

// TestSlidingFrames compares aggregates that follow a moving frame with those that are computed from partial states.
func TestSlidingFrames(t *testing.T) {
	r := windowRig(t)
	v, d, s, m := col(2, "bigint"), col(3, "double"), col(4, "string"), col(5, "decimal(7,2)")
	asDouble := col(6, "double")
	for _, unit := range []winnowpb.Frame_Unit{winnowpb.Frame_ROWS, winnowpb.Frame_RANGE} {
		for _, e := range [][2]string{{"-", "-1"}, {"-9", "-1"}, {"2", "30"}, {"1", "+"}, {"5", "3"}, {"-3", "3"}, {"-", "+"}} {
			for _, parts := range [][]expr.Expr{nil, {col(0, "string")}} {
				f := frameOf(unit, e[0], e[1])
				distinct, filtered := wcall("count", "bigint", f, s), wcall("avg", "double", f, d)
				distinct.Distinct, filtered.Filter = true, pb(call("isnotnull", s))
				spread := wcall("var_pop", "double", f, asDouble)
				spread.Filter = filtered.Filter
				n := windowNode(r, "a bigint, b double, c decimal(17,2), e double, f string, g double, h double, i bigint, j double, l bigint, n decimal(38,2), o double, q double, u double, w double", parts, sortKeys(col(1, "int")),
					wcall("sum", "bigint", f, v), wcall("sum", "double", f, d), wcall("sum", "decimal(17,2)", f, m), wcall("max", "double", f, d),
					wcall("min", "string", f, s), wcall("median", "double", f, v), wcall("median", "double", f, d), distinct, filtered,
					wcall("athena:sum", "bigint", f, v), wcall("athena:sum", "decimal(38,2)", f, m), wcall("athena:avg", "double", f, d),
					wcall("athena:stddev", "double", f, d), spread, wcall("covar_samp", "double", f, d, asDouble))
				if got, want := fastAndPlain(r, n); !slices.EqualFunc(got, want, nearlyEqualRows) {
					t.Errorf("%s %v, %d keys: got\n%.900q, want\n%.900q", unit, e, len(parts), got, want)
				}
			}
		}
	}
}

// TestWindowWithoutOrder compares partitions found by hash with sorted ones.
func TestWindowWithoutOrder(t *testing.T) {
	r, f := windowRig(t), frameOf(winnowpb.Frame_ROWS, "-", "+")
	distinct, filtered := wcall("count", "bigint", f, col(4, "string")), wcall("sum", "bigint", f, col(2, "bigint"))
	distinct.Distinct, filtered.Filter = true, pb(call("isnotnull", col(4, "string")))
	for _, parts := range [][]expr.Expr{nil, {col(0, "string")}, {col(3, "double"), col(0, "string")}} {
		n := windowNode(r, "a bigint, b bigint, c bigint", parts, nil, distinct, filtered, wcall("count", "bigint", f))
		for _, r.budget = range []int64{0, 2000, 60_000} {
			if !slices.Equal(fastAndPlain(r, n)) {
				t.Errorf("%d keys, budget %d: rows differ", len(parts), r.budget)
			}
		}
	}
}

// TestFirstRowsByRank: a window over the first rows of each partition returns them with the numbers that they have among all rows.
func TestFirstRowsByRank(t *testing.T) {
	r := windowRig(t)
	keys := []expr.Expr{col(3, "double"), col(4, "string"), call("isnull", col(6, "double")), col(2, "bigint")}
	for by, name := range []string{"row_number", "rank", "dense_rank"} {
		for variant := range 8 * len(keys) {
			r.budget = int64(variant & 1 * 2000)
			order := sortKeys(keys[variant/8:]...)
			order[0].Descending, order[0].NullsFirst = variant&2 > 0, variant&4 > 0
			n := windowNode(r, "n int", []expr.Expr{col(0, "string")}, order, wcall(name, "int", nil))
			first := over(r.tables[0].cols+", n int", &winnowpb.Node{Op: &winnowpb.Node_Filter{Filter: &winnowpb.Filter{
				Predicate: pb(call("<=", col(7, "int"), expr.Int(3))),
			}}}, n)
			w := n.GetWindow()
			w.First, w.FirstBy = 3, winnowpb.Window_Ranking(by)
			n.Inputs[0] = firstRowsNode(r, 3, []expr.Expr{col(0, "string")}, w.OrderBy)
			n.Inputs[0].GetWindow().FirstBy = w.FirstBy
			if got, want := fastAndPlain(r, first); len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("%s, variant %d: got %q, want %q", name, variant, got, want)
			}
		}
	}
}
