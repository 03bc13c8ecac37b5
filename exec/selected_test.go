package exec

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// TestSelectedStrings compares operators with their plain forms, on strings that a join selects from a few rows, and on
// times that repeat in runs.
func TestSelectedStrings(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	events := table{"host int, ts timestamp, n int", nil}
	for i, n := range random.Perm(4000) {
		ts := fmt.Sprintf("2024-01-01 00:%02d:00", i/150%20)
		if i/150 == 7 {
			ts = "NULL"
		}
		events.rows = append(events.rows, fmt.Sprintf("%d|%s|%d", random.IntN(3+i/700), ts, n))
	}
	hosts := table{"id int, name string", []string{"0|b", "1|NULL", "2|", "3|b", "4|a name that is long", "6|c", "99|unused"}}
	unique := table{"other string", []string{"c", "NULL", "b", "x"}}
	repeated := table{"other string", []string{"b", "", "NULL", "b"}}
	r := newRig(t, events, hosts, unique, repeated)
	r.batch = 512
	host, ts, n, name := col(0, "int"), col(1, "timestamp"), col(2, "int"), col(4, "string")
	named := joinNode(r, winnowpb.Join_INNER, &winnowpb.Join{LeftKeys: pbs(host), RightKeys: pbs(host)})
	columns, complete := events.cols+", "+hosts.cols, winnowpb.Aggregate_COMPLETE
	joined := func(table int, nullSafe bool) *winnowpb.Node {
		j := &winnowpb.Join{Kind: winnowpb.Join_FULL, LeftKeys: pbs(name), RightKeys: pbs(col(0, "string")), NullSafe: []bool{nullSafe}}
		return over(columns+", other string", &winnowpb.Node{Op: &winnowpb.Node_Join{Join: j}}, named, r.read(table))
	}
	firstRows := &winnowpb.Window{PartitionBy: pbs(name), OrderBy: sortKeys(n), First: 1}
	prefiltered := over(columns, &winnowpb.Node{Op: &winnowpb.Node_Window{Window: firstRows}}, named)
	for what, plan := range map[string]*winnowpb.Node{
		"unique keys": joined(2, false), "repeated keys": joined(3, false), "NULL is a key": joined(3, true),
		"periods":             aggNode("t timestamp, h string, s bigint", complete, []expr.Expr{ts, name}, named, agg("sum", n)),
		"periods and numbers": aggNode("h int, t timestamp, s bigint", complete, []expr.Expr{host, ts}, r.read(0), agg("sum", n)),
		"repeats": aggNode("t timestamp, hi string, d bigint, c bigint", complete, []expr.Expr{ts}, named,
			agg("max", name), distinct(agg("count", name)), agg("count", name)),
		"first rows": aggNode("h string, lo int", complete, []expr.Expr{name}, prefiltered, agg("min", n)),
	} {
		var results [2][]string
		for i := range results {
			r.plain = i == 1
			rows, err := r.rows(plan)
			if err != nil {
				t.Fatalf("%s: %v", what, err)
			}
			results[i] = slices.Sorted(slices.Values(rows))
		}
		if !slices.Equal(results[0], results[1]) {
			t.Errorf("%s: the %d rows differ from the %d of plain operators", what, len(results[0]), len(results[1]))
		}
	}
}
