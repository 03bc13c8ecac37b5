package exec

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// searchValues has, by type, values that are hard to order or to find.
var searchValues = map[string][]string{
	"int":           {"-3", "0", "1", "2", "3", "5", "8", "2147483647"},
	"bigint":        {"-9223372036854775808", "-1", "0", "1", "2", "7", "9223372036854775806", "9223372036854775807"},
	"double":        {"-Infinity", "-1.5", "-0.0", "0.0", "1.5", "2", "Infinity", "NaN"},
	"decimal(38,2)": {"-99999999999999999999999.5", "-1", "0", "0.01", "3", "92233720368547758.07", "99999999999999999999999.5"},
	"timestamp":     {"1970-01-01 00:00:00", "2024-03-01 10:00:00", "2024-03-01 10:00:00.001", "2024-03-02 00:00:00", "2200-01-01 00:00:00"},
	"string":        {"", "a", "ab", "%abc%", "abcd", "xxabcabc", "%c_b%", "%bcd", "same prefix 1", "same prefix 2", `%a\%bc%`, "a%bc", "żółw", "%ółw"},
}

// searchTable returns n rows of a key and two values of a type, each sometimes NULL.
func searchTable(rnd *rand.Rand, typ string, n int) table {
	pick := func(values []string) string {
		if rnd.IntN(8) == 0 {
			return "NULL"
		}
		return values[rnd.IntN(len(values))]
	}
	t := table{cols: fmt.Sprintf("k int, a %s, b %s", typ, typ)}
	for range n {
		t.rows = append(t.rows, strings.Join([]string{pick([]string{"1", "1", "2"}), pick(searchValues[typ]), pick(searchValues[typ])}, "|"))
	}
	return t
}

// searchCondition returns a random condition over pairs of such rows, of the forms that indexes use.
func searchCondition(rnd *rand.Rand, typ string, depth int) expr.Expr {
	left, right := col(1+rnd.IntN(2), typ), col(4+rnd.IntN(2), typ)
	switch form := rnd.IntN(12); {
	case depth < 2 && form < 4:
		return call("and", searchCondition(rnd, typ, depth+1), searchCondition(rnd, typ, depth+1))
	case depth < 2 && form < 6:
		return call("or", searchCondition(rnd, typ, depth+1), searchCondition(rnd, typ, depth+1))
	case form == 6:
		return call("isnotfalse", call("and", call("=", col(1, typ), col(4, typ)), call("=", col(2, typ), col(5, typ))))
	case form == 7:
		return call("isnull", []expr.Expr{left, right}[rnd.IntN(2)])
	case form == 8 && typ == "string":
		return call("like", left, right)
	case form == 9 && typ == "string":
		return call(">", call("instr", left, right), expr.Int(0))
	}
	if rnd.IntN(2) == 0 {
		left, right = right, left
	}
	return call([]string{"<", "<=", ">", ">=", "<", ">=", "=", "<=>"}[rnd.IntN(8)], left, right)
}

// TestJoinSearch compares joins that search their candidates with joins that test all pairs, in memory and in chunks.
func TestJoinSearch(t *testing.T) {
	types := []string{"int", "bigint", "double", "decimal(38,2)", "timestamp", "string", "string"}
	for seed := range scaletest.Count(t, uint64(500)) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		typ, kind := types[rnd.IntN(len(types))], winnowpb.Join_Kind(rnd.IntN(int(winnowpb.Join_RIGHT_ANTI)+1))
		r := newRig(t, searchTable(rnd, typ, 25), searchTable(rnd, typ, 50))
		cond := searchCondition(rnd, typ, 0)
		j := &winnowpb.Join{Residual: pb(cond), AllPairs: true}
		if rnd.IntN(3) == 0 {
			j.LeftKeys, j.RightKeys = pbs(col(0, "int")), pbs(col(0, "int"))
		}
		want, err := r.rows(joinNode(r, kind, j))
		if err != nil {
			t.Fatal(err)
		}
		if j.AllPairs, r.batch = false, []int{7, 1024}[rnd.IntN(2)]; seed%8 == 0 {
			r.batch, r.budget = 15, 3000
		}
		got, err := r.rows(joinNode(r, kind, j))
		slices.Sort(got)
		if slices.Sort(want); err != nil || !slices.Equal(got, want) {
			t.Fatalf("seed %d, %s of %s on %s: %d rows, want %d (%v)", seed, kind, typ, expr.Print(cond), len(got), len(want), err)
		}
	}
}

// TestJoinSearchGrowth: joins of 400 million pairs with one key, with overlapping, reversed and open ranges.
func TestJoinSearchGrowth(t *testing.T) {
	const n = 20_000
	left, right := table{cols: "k int, a bigint, b bigint"}, table{cols: "k int, a bigint, b bigint"}
	for i := range n {
		left.rows = append(left.rows, fmt.Sprintf("1|%d|%d", 10*i+1, 10*i))
		right.rows = append(right.rows, fmt.Sprintf("1|%d|%d", 10*i, 10*i+5))
	}
	right.rows = append(right.rows, "1|0|999999999", "1|50|-50", "1|NULL|7") // one that overlaps all, a reversed one, an open one
	a, b, lo, hi := col(1, "bigint"), col(2, "bigint"), col(4, "bigint"), col(5, "bigint")
	for _, c := range []struct {
		kind winnowpb.Join_Kind
		cond expr.Expr
		rows int
	}{
		{winnowpb.Join_INNER, call("and", call(">=", a, lo), call("<=", a, hi)), 2 * n},
		{winnowpb.Join_INNER, call("or", call("=", a, hi), call("=", b, lo)), n + 2},
		{winnowpb.Join_SEMI, call("<>", a, lo), n},
		{winnowpb.Join_RIGHT_SEMI, call(">", a, lo), n + 2},
		{winnowpb.Join_ANTI, call("isnotfalse", call("and", call("=", a, lo), call("=", b, hi))), n},
	} {
		r := newRig(t, left, right)
		got, err := r.rows(joinNode(r, c.kind, &winnowpb.Join{LeftKeys: pbs(col(0, "int")), RightKeys: pbs(col(0, "int")), Residual: pb(c.cond)}))
		if err != nil || len(got) != c.rows {
			t.Errorf("%s on %s: %d rows, want %d (%v)", c.kind, expr.Print(c.cond), len(got), c.rows, err)
		}
	}
}
