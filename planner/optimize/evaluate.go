package optimize

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file runs parts of a plan while the plan is made.

// Allowance limits the rows that Env.Rows returns.
type Allowance struct {
	Rows  int
	Bytes int64 // of their values, unless Rows is 1
}

// mostCells and mostCellBytes limit the values of an evaluated input, which become part of the plan's message.
const (
	mostCells     = 50_000
	mostCellBytes = 1 << 20
)

// cellLimit is like mostCells and mostCellBytes.
type cellLimit struct{ count, bytes int }

func usualCells() cellLimit { return cellLimit{count: mostCells, bytes: mostCellBytes} }

// evaluate returns the rows of a subtree of plan, or nil if it has more than most or must stay in the plan for another
// reason. Columns that the plan does not use are not computed and become NULL. takesNested says which nested types the
// others may have.
func evaluate(
	ctx context.Context, env *Env, plan, in logical.Node, most int, limit cellLimit,
	takesNested func(arrow.DataType) bool,
) (*logical.Values, error) {
	if env.Rows == nil || !mayRunApart(plan, in) {
		return nil, nil
	}
	used := set{}
	logical.Walk((&pruner{}).plan(plan), func(n logical.Node) bool {
		for _, f := range n.Fields() {
			used[f.ID] = true
		}
		return true
	})
	out := used.keep(in.Fields())
	isRefused := func(f logical.Field) bool { return datatype.IsNested(f.T) && !takesNested(f.T) }
	if len(out) == 0 || slices.ContainsFunc(out, isRefused) {
		return nil, nil
	}
	cells := min(limit.count, env.Meter.Spare())
	allowed := Allowance{Rows: max(1, min(most, cells/len(out))), Bytes: int64(min(limit.bytes, cells*effort.TermBytes))}
	var query logical.Node = &logical.Project{Input: in, Exprs: logical.Columns(out), Out: out}
	if plainTable(in) != nil { // its scan can stop by itself
		query = &logical.Limit{Input: query, Count: int64(allowed.Rows) + 1}
	}
	rows, ok, err := env.Rows(ctx, query, allowed)
	if !ok || err != nil {
		return nil, err
	}
	values, unused := &logical.Values{Out: in.Fields()}, nulls(in.Fields())
	for _, computed := range rows {
		row := slices.Clone(unused)
		for i, f := range values.Out {
			if used[f.ID] {
				row[i], computed = computed[0], computed[1:]
			}
		}
		values.Rows = append(values.Rows, row)
	}
	return values, nil
}

// isEvaluated reports whether n is a list of literals.
func isEvaluated(n logical.Node) bool {
	v, ok := n.(*logical.Values)
	return ok && !slices.ContainsFunc(v.Rows, func(row []expr.Expr) bool { return !allOf(row, isLiteral) })
}

// LiteralAt returns a copy of one value of a, which does not keep the memory of a.
func LiteralAt(a arrow.Array, row int) expr.Expr {
	at := []vec.Ref{{Row: int32(row)}}
	return &expr.Literal{Value: vec.Interleave(memory.DefaultAllocator, a.DataType(), []arrow.Array{a}, at)}
}

// peek is Files.Peek for a scan that is listed, or whose table has no partitions.
func (env *Env) peek(ctx context.Context, s *logical.Scan) Peek {
	if env.Files == nil || s.Table.Handler != "" {
		return Peek{}
	}
	return env.Files.Peek(ctx, s)
}

// mayRunApart reports whether the given subtree can run separately, before the rest of plan. If it has a shared subtree in common with the rest, that
// shared subtree would run twice and must return the same rows each time. The subtree must not contain a TRANSFORM, because its command would run a
// second time after a failure.
func mayRunApart(plan, part logical.Node) bool {
	outside := set{}
	logical.Walk(plan, func(n logical.Node) bool {
		if n == part {
			return false
		}
		if s, ok := n.(*logical.Shared); ok {
			outside[s.ID] = true
		}
		return true
	})
	may := true
	logical.Walk(part, func(n logical.Node) bool {
		switch n := n.(type) {
		case *logical.Transform:
			may = false
		case *logical.Shared:
			may = may && (!outside[n.ID] || repeatable(n))
		}
		return may
	})
	return may
}

// repeatable reports whether n is sure to return the same rows from the same files.
func repeatable(n logical.Node) bool {
	same := true
	logical.Walk(n, func(n logical.Node) bool {
		switch n := n.(type) {
		case *logical.Scan:
			same = same && n.Sample == nil && n.Table.Handler == ""
		case *logical.Aggregate:
			same = same && !slices.ContainsFunc(n.Calls, func(c logical.AggCall) bool { return !c.Traits().MergesInAnyOrder() })
		case *logical.Limit, *logical.Window, *logical.SampleRows, *logical.Transform:
			same = false
		}
		same = same && !volatileIn(n)
		return same
	})
	return same
}

// volatileIn reports whether an expression of n itself is volatile.
func volatileIn(n logical.Node) (found bool) {
	logical.MapExprs(n, func(e expr.Expr) expr.Expr {
		found = found || expr.IsVolatile(e)
		return e
	})
	return found
}
