package exec

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// LATERAL VIEW over the selections of a filter and of another LATERAL VIEW gives the rows of nested loops, also if a long row repeats so often that
// the result comes in pieces.
func TestGenerateOverSelections(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 6 {
		outer := round%2 == 0
		var rows, want []string
		for id := range 60 {
			items := make([]string, 1+random.IntN(5))
			if round < 2 && id == 40 {
				items = make([]string, 200)
			}
			for i := range items {
				items[i] = []string{"", "é", "abc"}[random.IntN(3)]
			}
			if len(items) == 200 {
				items[0] = strings.Repeat("x", 400_000)
			}
			s, kept := strings.Join(items, ","), random.IntN(3) > 0 || id == 40
			if random.IntN(6) == 0 && id != 40 {
				if s, items = "NULL", nil; outer {
					items = []string{"NULL"}
				}
			}
			rows = append(rows, fmt.Sprintf("%d|%s|%v", id, s, kept))
			for _, item := range items {
				if kept {
					want = append(want, fmt.Sprintf("%d|%d|a|true", id, len(item)), fmt.Sprintf("%d|%d|b|NULL", id, len(item)))
				}
			}
		}
		r := newRig(t, table{"id int, s string, kept boolean", rows})
		generate := func(schema string, in *winnowpb.Node, function string, args ...expr.Expr) *winnowpb.Node {
			return over("id int, s string, kept boolean, "+schema, &winnowpb.Node{Op: &winnowpb.Node_Generate{Generate: &winnowpb.Generate{
				Function: function, Args: pbs(args...), Outer: outer}}}, in)
		}
		n := over("id int, s string, kept boolean", &winnowpb.Node{Op: &winnowpb.Node_Filter{Filter: &winnowpb.Filter{Predicate: pb(col(2, "boolean"))}}}, r.read(0))
		n = generate("x string", n, "explode", call("split", col(1, "string"), expr.String(",")))
		n = generate("x string, k string, v boolean", n, "stack", expr.Int(2), expr.String("a"), col(2, "boolean"), expr.String("b"))
		size := call("coalesce", call("octet_length", col(3, "string")), expr.Int(int32(len("NULL"))))
		r.want(over("id int, size int, k string, v boolean", &winnowpb.Node{Op: &winnowpb.Node_Project{Project: &winnowpb.Project{
			Exprs: pbs(col(0, "int"), size, col(4, "string"), col(5, "boolean"))}}}, n), true, want...)
	}
}

func TestGeneratedRowsAreCharged(t *testing.T) {
	const rows = 500_000
	r := newRig(t, table{"n int", []string{fmt.Sprint(rows)}})
	explode := &winnowpb.Generate{Function: "explode", Args: pbs(call("sequence", expr.Int(1), col(0, "int")))}
	o, err := Build(r.open(), over("n int, x int", &winnowpb.Node{Op: &winnowpb.Node_Generate{Generate: explode}}, r.read(0)))
	if err != nil {
		t.Fatal(err)
	}
	statement := budget.New(0)
	rec, err := o.Next(budget.NewContext(t.Context(), statement))
	if err != nil {
		t.Fatal(err)
	}
	rec.Release()
	held := statement.Used()
	if err := o.Close(); err != nil || held < 4*rows || statement.Used() != 0 {
		t.Errorf("%d bytes were charged and %d are left; error %v", held, statement.Used(), err)
	}
}
