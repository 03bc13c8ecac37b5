package row

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// generate implements LATERAL VIEW by calling a table function for each input row.
type generate struct {
	op.BatchMapper
	fn    funcs.TableBound
	args  []expr.Expr
	outer bool
	kept  []int // the columns of the input: all
	cycle []int32

	made arrow.Record // the rows of which Next has returned those before at; nil if there are none
	at   int64
	step int64 // how many of them it returns at a time

	madeBytes int64          // of the last result of fn, which stays in memory until all its rows are consumed
	memory    *budget.Budget // for madeBytes; nil if they are few
}

// NewGenerate returns the operator of a Generate node: LATERAL VIEW.
func NewGenerate(env *op.Env, n *winnowpb.Node, in op.Operator) (op.Operator, error) {
	schema, err := env.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	pb := n.GetGenerate()
	f := funcs.FindTable(pb.Function)
	if f == nil {
		return nil, diag.Errorf(diag.Internal, "plan: no table function %q", pb.Function)
	}
	args, err := env.ExprsOf(pb.Args)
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

// Next returns the next batch. The input columns in it are row selections (vec.Selection), so their values are copied for each generated row only if
// they are read.
func (g *generate) Next(ctx context.Context) (arrow.Record, error) {
	if g.made == nil {
		g.charge(ctx, 0)
		rec, err := g.Map(ctx, g.expand)
		if err == nil {
			g.charge(ctx, g.madeBytes)
		}
		if err != nil || rec.NumRows() <= g.step {
			return rec, err
		}
		g.made, g.at = rec, 0
	}
	if g.Env.Slot.Yield(); ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	to := min(g.at+g.step, g.made.NumRows())
	some := g.made.NewSlice(g.at, to)
	if g.at = to; to == g.made.NumRows() {
		g.drop()
	}
	return some, nil
}

// charge sets the bytes that g holds. They cannot spill, so they count for the statement and not against --memory.
func (g *generate) charge(ctx context.Context, bytes int64) {
	const few = 2 << 20
	g.memory.Close()
	g.memory = nil
	if bytes > few {
		g.memory = budget.FromContext(ctx).Part(0)
		g.memory.Grow(bytes)
	}
}

func (g *generate) drop() {
	if g.made != nil {
		g.made.Release()
		g.made = nil
	}
}

func (g *generate) Close() error {
	g.drop()
	g.memory.Close()
	return g.BatchMapper.Close()
}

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
		if rows, idx = withEmpty(rows, n); slices.Contains(idx, -1) { // then no column is a cycle
			for i, a := range made {
				made[i] = vec.Take(g.Env.Funcs.Mem, a, idx)
				a.Release()
			}
		}
	}
	// A selection is copied later, outside of the quota, when it is too late to retry with fewer rows.
	g.step = int64(len(rows))
	if most := op.BatchBytes(g.Env.Budget); mostRepeats(rows)*vec.Size(rec) > most {
		g.step = max(1, most/vec.LongestRow(rec))
	}
	g.madeBytes = int64(arrow.Int32SizeBytes * len(rows))
	for _, a := range made {
		g.madeBytes += vec.ArraySize(a)
		if a.Len() < len(rows) {
			g.step = min(g.step, max(1, op.BatchBytes(g.Env.Budget)/max(1, vec.Longest(a))))
		}
	}
	out := vec.NewSelection(g.Env.Mem, g.OutSchema, len(rows))
	out.Add(rec, g.kept, rows)
	for _, a := range made {
		if a.Len() == len(rows) {
			out.AddArray(a)
		} else {
			g.addCycle(out, a)
		}
	}
	return out, nil
}

// addCycle appends a column to out that repeats the values of the Arrow array a cyclically. It takes ownership of a.
func (g *generate) addCycle(out *vec.Selection, a arrow.Array) {
	defer a.Release()
	g.cycle = vec.Sized(g.cycle, int(out.NumRows()))
	for i := range a.Len() {
		g.cycle[i] = int32(i)
	}
	for done := a.Len(); done < len(g.cycle); done *= 2 {
		copy(g.cycle[done:], g.cycle[:done])
	}
	out.AddRows(a, g.cycle)
}

// mostRepeats returns the number of occurrences of the most frequent value in rows, which is sorted.
func mostRepeats(rows []int32) int64 {
	most := 0
	for i, r := range rows {
		if rows[i-most] == r {
			most++
		}
	}
	return int64(most)
}

// withEmpty implements LATERAL VIEW OUTER by adding an output row for each of the n input rows that generated none. rows holds the input row of each
// generated row. For each output row, out holds its input row, and idx holds the index of the generated row, or -1 for a row of NULLs.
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
