package optimize_test

import (
	"context"
	"fmt"
	"iter"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// endless is a table with ever more partitions, of which the first has 10 rows. cluster/files/filesource tests real ones.
type endless struct{ optimize.Files }

func (endless) Partitions(context.Context, *logical.Scan) iter.Seq2[*catalog.PartitionSpec, error] {
	return func(yield func(*catalog.PartitionSpec, error) bool) {
		for year := 2011; ; year++ {
			if !yield(&catalog.PartitionSpec{Values: []catalog.Value{{Text: fmt.Sprint(year)}, {Text: "1"}}}, nil) {
				return
			}
		}
	}
}

func (endless) InferTime(context.Context, *logical.Scan, bool) (*timecolumn.Column, error) {
	return nil, nil
}

func (endless) Known(context.Context, *logical.Scan, timecolumn.Wanted) ([]timecolumn.File, error) {
	return nil, nil
}

func (endless) Explores(*logical.Scan) bool { return true }

func (endless) Deferred(*catalog.Table) bool { return false }

func (endless) KeepsStatistics(*catalog.Table) bool { return false }

func (endless) HasIndex(*catalog.Table) bool { return false }

func (endless) Peek(context.Context, *logical.Scan) optimize.Peek { return optimize.Peek{} }

func (endless) Measure(context.Context, []*logical.Scan, int) {}

func useEndless(env *optimize.Env) {
	env.Source.(source).snap.Table("default", "logs").Found = true
	env.Files = endless{}
	env.Rows = func(_ context.Context, n logical.Node, _ optimize.Allowance) ([][]expr.Expr, bool, error) {
		var b expr.Builder
		origins := expr.Fold(b.Call("array", expr.String("year=2011/month=1")), env.Session)
		return [][]expr.Expr{{expr.BigInt(10), origins}}, true, logical.Check(n)
	}
}
