package row

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// generate calls a table function for each row: LATERAL VIEW.
type generate struct {
	op.BatchMapper
	fn    funcs.TableBound
	args  []expr.Expr
	outer bool
	kept  []int // the columns of the input: all
}

// NewGenerate returns the operator of a Generate node: LATERAL VIEW.
func NewGenerate(env *op.Env, n *winnowpb.Node, in op.Operator) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	pb := n.GetGenerate()
	f := funcs.FindTable(pb.Function)
	if f == nil {
		return nil, diag.Errorf(diag.Internal, "plan: no table function %q", pb.Function)
	}
	args, err := expr.AllFromProto(pb.Args)
	if err != nil {
		return nil, err
	}
	g := &generate{BatchMapper: op.BatchMapper{Unary: op.Unary{Env: env, Input: in, OutSchema: schema}, BatchSize: op.NewBatchSize(env, nil)}, outer: pb.Outer}
	if g.fn, err = f.Bind(expr.Args(args)); err != nil {
		return nil, err
	}
	for i := range in.Schema().NumFields() {
		g.kept = append(g.kept, i)
	}
	g.args, err = expr.CastArgs(args, g.fn.Casts, diag.Span{})
	return g, err
}

func (g *generate) Next(ctx context.Context) (arrow.Record, error) { return g.Map(ctx, g.expand) }

func (g *generate) expand(rec arrow.Record) (arrow.Record, error) {
	n := int(rec.NumRows())
	args := make([]funcs.Vec, 0, len(g.args))
	defer func() {
		for _, v := range args {
			v.Release()
		}
	}()
	var common expr.Common
	defer common.Done()
	for _, e := range g.args {
		v, err := common.Eval(g.Env.Funcs, e, rec)
		if err != nil {
			return nil, err
		}
		args = append(args, v)
	}
	rows, made, err := g.fn.Eval(g.Env.Funcs, args, n)
	if err != nil {
		return nil, err
	}
	if rows == nil { // to a selection, nil means all rows
		rows = []int32{}
	}
	if g.outer {
		var idx []int32
		rows, idx = withEmpty(rows, n)
		for i, a := range made {
			made[i] = vec.Take(g.Env.Funcs.Mem, a, idx)
			a.Release()
		}
	}
	// A selection copies outside of the quota, when it is too late to try fewer rows.
	if mostRepeats(rows)*vec.Size(rec) > g.Env.Budget.BatchBytes() {
		return op.NewRecord(g.OutSchema, append(vec.TakeAll(g.Env.Funcs.Mem, rec.Columns(), rows), made...), len(rows))
	}
	out := vec.NewSelection(g.Env.Mem, g.OutSchema, len(rows))
	out.Add(rec, g.kept, rows)
	for _, a := range made {
		out.AddArray(a)
	}
	return out, nil
}

// mostRepeats returns how often the most frequent of rows, which are in order, occurs.
func mostRepeats(rows []int32) int64 {
	most := 0
	for i, r := range rows {
		if rows[i-most] == r {
			most++
		}
	}
	return int64(most)
}

// withEmpty adds a row of NULLs for each input row without results. idx has the index of each result, -1 for NULLs.
func withEmpty(rows []int32, n int) (out, idx []int32) {
	next := 0
	for i := range int32(n) {
		before := next
		for next < len(rows) && rows[next] == i {
			out, idx = append(out, i), append(idx, int32(next))
			next++
		}
		if next == before {
			out, idx = append(out, i), append(idx, -1)
		}
	}
	return out, idx
}
