// Package window computes window functions over partitions of sorted rows, or over partitions found by hash if the order does not matter. A
// partition that does not fit in memory is computed in chunks if no function needs all of its rows at once. The files match*.go
// search partitions for row patterns.
//
// Read New first.
package window

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/sorting"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// window is the sort-based window operator. It sorts its input by the PARTITION BY and ORDER BY keys, and computes its calls over blocks of whole
// partitions. A block holds at least one batch of rows, so that many small partitions cost no more than one large partition.
type window struct {
	op.Unary
	partBy []expr.Expr
	order  sorting.Keys
	calls  []*boundCall
	sorted *replay
	whole  bool // partitions are never computed in chunks

	block  []arrow.Record  // the next rows to compute
	rows   int             // number of rows in block
	starts []int32         // where the partitions of block begin
	key    []byte          // key of the last partition
	chunk  *partitionChunk // the state of a partition that is computed in chunks; nil: none
	memory op.Reservation
	work   op.Reservation // for computing the calls for block
	ended  bool           // the input is at its end

	current *block       // the block whose rows are being returned; nil: none
	batch   op.BatchSize // of the rows returned
}

// boundCall is a call of a window or aggregate function.
type boundCall struct {
	name        string
	args        []expr.Expr
	filter      expr.Expr
	ignoreNulls bool
	distinct    bool
	nth         int64 // which row of its frame a call picks, from 1
	nthVaries   bool  // the second argument has it for each row instead
	frame       *winnowpb.Frame
	function    *funcs.WindowBound
	agg         *funcs.AggBound
	out         arrow.DataType
	needs       frameNeeds
}

// OnlyFilters reports whether a Window node has neither calls nor a pattern.
func OnlyFilters(pb *winnowpb.Window) bool { return len(pb.GetCalls()) == 0 && pb.GetPattern() == nil }

// New returns the operator of a Window node. If the node has neither calls nor a pattern, the operator only filters for the top rows of each partition; see
// sorting.NewPrefilter.
func New(env *op.Env, n *winnowpb.Node, in op.Operator) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	pb := n.GetWindow()
	w := &window{Unary: op.Unary{Env: env, Input: in, OutSchema: schema}, memory: op.NewReservation(env.Budget), batch: op.NewBatchSize(env, nil)}
	w.work = op.NewReservation(env.Budget)
	if w.partBy, err = expr.AllFromProto(pb.PartitionBy); err != nil {
		return nil, err
	}
	if w.order, err = sorting.NewKeys(pb.OrderBy); err != nil {
		return nil, err
	}
	base := len(in.Schema().Fields())
	for i, c := range pb.Calls {
		call, err := bindWindow(env, c)
		if err != nil {
			return nil, err
		}
		if base+i >= len(schema.Fields()) {
			return nil, diag.Errorf(diag.Internal, "plan: a window of %d calls has a schema of %d columns", len(pb.Calls), len(schema.Fields()))
		}
		call.out = schema.Field(base + i).Type
		if call.needs, err = call.findNeeds(env, len(pb.OrderBy) > 0); err != nil {
			return nil, err
		}
		w.calls = append(w.calls, call)
	}
	var all sorting.Keys
	for _, e := range w.partBy {
		all.Exprs, all.Orders = append(all.Exprs, e), append(all.Orders, vec.Order{NullsFirst: true})
	}
	all.Exprs, all.Orders = append(all.Exprs, w.order.Exprs...), append(all.Orders, w.order.Orders...)
	first := vec.First{Count: pb.First, By: vec.Ranking(pb.FirstBy), Per: len(w.partBy)}
	if env.Plain {
		first = vec.First{}
	}
	if OnlyFilters(pb) {
		return sorting.NewPrefilter(env, in, all, first), nil
	}
	rows := &replay{in: in}
	if w.sorted = rows; len(all.Exprs) > 0 {
		w.sorted = &replay{in: sorting.Open(env, rows, all, first)}
	}
	if pb.Pattern != nil {
		return newRecognizer(w, pb.Pattern)
	}
	if w.needsNoOrder() {
		return &unordered{w: w, rows: rows, memory: op.NewReservation(env.Budget)}, nil
	}
	return w, nil
}

func bindWindow(env *op.Env, pb *winnowpb.WindowCall) (*boundCall, error) {
	args, err := expr.AllFromProto(pb.Args)
	if err != nil {
		return nil, err
	}
	c := &boundCall{name: pb.Name, args: args, ignoreNulls: pb.IgnoreNulls, distinct: pb.Distinct, frame: pb.Frame, nth: 1}
	if pb.Filter != nil {
		if c.filter, err = expr.FromProto(pb.Filter); err != nil {
			return nil, err
		}
	}
	var casts []arrow.DataType
	switch {
	case isPick(pb.Name):
		c.nthVaries = len(args) > 1 && varies(args[1])
		if len(args) > 1 && !c.nthVaries {
			if c.nth, err = rowOffset(env, args[1]); err != nil {
				return nil, err
			}
		}
	case funcs.FindWindow(pb.Name) != nil:
		b, err := funcs.FindWindow(pb.Name).Bind(expr.Args(args))
		if err != nil {
			return nil, err
		}
		c.function, c.ignoreNulls, casts = &b, b.Part.NotNull, b.Casts
	case funcs.FindAggregate(pb.Name) != nil:
		b, err := funcs.FindAggregate(pb.Name).Bind(expr.NamedArgs(args))
		if err != nil {
			return nil, err
		}
		c.agg, casts = &b, b.Casts
		c.distinct = c.distinct && !funcs.FindAggregate(pb.Name).IgnoresDistinct
	default:
		return nil, diag.Errorf(diag.Internal, "plan: no window function %q", pb.Name)
	}
	c.args, err = expr.CastArgs(args, casts, diag.Span{})
	return c, err
}

// isPick reports whether a function returns the value of one row in the frame.
func isPick(name string) bool {
	return name == "first_value" || name == "last_value" || name == "nth_value"
}

func (w *window) Next(ctx context.Context) (arrow.Record, error) {
	for {
		p := w.current
		switch {
		case p == nil:
			if err := w.step(ctx); err != nil {
				return nil, err
			}
		case p.at < p.to:
			return w.nextBatch(&p.at, p.to, func(from, to int32) (arrow.Record, error) { return w.rowsOf(p, from, to) })
		default:
			w.current = nil
			if err := w.finish(p); err != nil {
				return nil, err
			}
		}
	}
}

// step reads rows and computes the next block, or the next chunk of a partition that does not fit in memory.
func (w *window) step(ctx context.Context) error {
	for {
		whole := len(w.starts) - 1 // complete partitions in the block
		if w.ended {
			whole = len(w.starts)
		}
		switch {
		case w.ended && w.rows == 0:
			return io.EOF
		case w.chunk != nil && whole > 0:
			return w.computeChunk(ctx, w.endOf(0), true)
		case whole > 0 && (w.ended || w.rows >= w.Env.BatchRows || w.isFull()):
			return w.compute(ctx, w.endOf(whole-1))
		case whole == 0 && (w.isFull() && w.chunkable() || w.rows >= streamBatches*w.Env.BatchRows && w.streams()):
			if w.chunk == nil {
				return w.startChunks(ctx)
			}
			if w.rows >= w.chunk.minRows {
				return w.computeChunk(ctx, w.rows, false)
			}
		}
		if err := w.memory.LimitError("a window function's partition"); err != nil {
			return err
		}
		rec, err := w.sorted.Next(ctx)
		if errors.Is(err, io.EOF) {
			w.ended = true
			continue
		}
		if err != nil {
			return err
		}
		w.block = append(w.block, rec)
		if err := w.findStarts(rec); err != nil {
			return err
		}
		w.rows += int(rec.NumRows())
		w.memory.Add(2 * vec.Size(rec))
		w.work.Set(w.workBytes(w.rows))
	}
}

// streamBatches is the size, in batches, above which a partition is computed in chunks even though it fits in memory. This applies only if chunking adds
// no cost; see window.streams.
const streamBatches = 4

// streams reports whether every call needs only a row's peers and a fixed number of rows around it.
func (w *window) streams() bool {
	return !w.whole && !slices.ContainsFunc(w.calls, func(c *boundCall) bool {
		return c.needs.partition || c.needs.partialState() || c.needs.count || c.needs.reach
	})
}

// endOf returns the end of partition k of the block.
func (w *window) endOf(k int) int {
	if k+1 < len(w.starts) {
		return int(w.starts[k+1])
	}
	return w.rows
}

// findStarts appends to w.starts the position of each row of rec that begins a new partition. rec must directly follow the rows in w.block.
func (w *window) findStarts(rec arrow.Record) error {
	if len(w.partBy) == 0 {
		if w.rows == 0 {
			w.starts = append(w.starts[:0], 0)
		}
		return nil
	}
	cols, err := op.EvalAll(w.Env, w.partBy, rec)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(cols)
	changed := make([]bool, rec.NumRows())
	vec.MarkChanges(cols, changed)
	changed[0] = len(w.starts) == 0 || !bytes.Equal(keyOf(cols, 0), w.key)
	for i, starts := range changed {
		if starts {
			w.starts = append(w.starts, int32(w.rows+i))
		}
	}
	w.key = keyOf(cols, len(changed)-1)
	return nil
}

// keyOf returns a byte encoding of the given row of cols. Equal rows have equal encodings.
func keyOf(cols []arrow.Array, row int) (key []byte) {
	for _, a := range cols {
		key = vec.AppendSortKey(key, a, row, false, true)
	}
	return key
}

// takeRows removes the first n rows from w.block and returns them. The second result holds the start of each partition in those rows, followed by n. The
// rows must consist of whole partitions, except when a partition is computed in chunks.
func (w *window) takeRows(n int) (arrow.Record, []int32) {
	var mine, rest []arrow.Record
	left := n
	for _, rec := range w.block {
		rows := int(rec.NumRows())
		switch {
		case rows <= left:
			mine = append(mine, rec)
		case left == 0:
			rest = append(rest, rec)
		default:
			mine = append(mine, rec.NewSlice(0, int64(left)))
			rest = append(rest, rec.NewSlice(int64(left), int64(rows)))
			rec.Release()
		}
		left -= min(left, rows)
	}
	cut, _ := slices.BinarySearch(w.starts, int32(n))
	starts := slices.Clone(w.starts[:cut])
	w.block, w.rows, w.starts = rest, w.rows-n, w.starts[cut:]
	for i := range w.starts {
		w.starts[i] -= int32(n)
	}
	w.setMemory()
	whole := vec.ConcatRecords(w.Env.Mem, mine)
	vec.ReleaseRecords(mine)
	return whole, append(starts, int32(n))
}

// putBack undoes takeRows by inserting rec before the rows in w.block. starts holds the start of each partition in rec, followed by the end of the last
// partition.
func (w *window) putBack(rec arrow.Record, starts []int32) {
	n := int32(rec.NumRows())
	for i := range w.starts {
		w.starts[i] += n
	}
	w.starts = append(slices.Clone(starts[:len(starts)-1]), w.starts...)
	w.block, w.rows = append([]arrow.Record{rec}, w.block...), w.rows+int(n)
	w.setMemory()
}

// setMemory updates the memory accounting for the rows of the block and the rows before the next chunk.
func (w *window) setMemory() {
	held := int64(0)
	for _, rec := range w.block {
		held += 2 * vec.Size(rec)
	}
	if w.chunk != nil && w.chunk.before != nil {
		held += vec.Size(w.chunk.before)
	}
	w.memory.Set(held)
	w.work.Set(w.workBytes(w.rows))
}

// workBytes estimates the memory for the peers, frames and results of some rows.
func (w *window) workBytes(rows int) int64 {
	const perRow, perResult = 32, 8
	if len(w.calls) == 0 {
		return 0
	}
	return int64(rows) * int64(perRow+perResult*len(w.calls))
}

// isFull reports whether the buffered rows should be computed now to free memory.
func (w *window) isFull() bool {
	if w.chunk != nil { // each chunk copies the carried states, so it should not be much smaller
		least := min(w.chunk.memory.Bytes(), w.Env.Budget.Limit()/2)
		if w.memory.Bytes()+w.work.Bytes() < least {
			return false
		}
	}
	return w.memory.ShouldSpill() || w.work.ShouldSpill()
}

// newBlock returns a block with the rows of rec. It takes ownership of rec.
func (w *window) newBlock(ctx context.Context, rec arrow.Record, starts []int32) *block {
	n := int(rec.NumRows())
	p := &block{ctx: ctx, env: w.Env, rec: rec, n: n, to: int32(n), starts: starts, memory: op.NewReservation(w.Env.Budget)}
	p.memory.Set(vec.Size(rec) + w.workBytes(n))
	return p
}

// compute computes all calls for the first n rows of w.block, which must be whole partitions. If that needs too much memory, it retries with fewer
// partitions, and finally with chunks of a single partition.
func (w *window) compute(ctx context.Context, n int) error {
	rec, starts := w.takeRows(n)
	p := w.newBlock(ctx, rec, starts)
	if len(w.calls) == 0 {
		w.current = p
		return nil
	}
	err := p.findPeers(w.order)
	if err == nil {
		err = p.prepare(w.calls)
	}
	if err == nil {
		w.current = p
		return nil
	}
	several := len(starts) > 2
	if !p.outgrew(err) || !several && (n == 1 || !w.chunkable()) {
		p.release()
		return err
	}
	rec.Retain()
	p.release()
	w.putBack(rec, starts)
	if several {
		return w.compute(ctx, int(starts[(len(starts)-1)/2]))
	}
	if err := w.startChunks(ctx); err != nil {
		return err
	}
	w.chunk.maxRows = n / 2
	return nil
}

// rowRange returns the output rows [from, to).
type rowRange func(from, to int32) (arrow.Record, error)

// nextBatch returns as many of the rows from *at up to end as fit in a batch, and advances *at.
func (w *window) nextBatch(at *int32, end int32, rows rowRange) (out arrow.Record, err error) {
	for {
		to := min(*at+int32(w.batch.Rows), end)
		n := int(to - *at)
		err := w.Env.Funcs.Quota.Within(n, func() (err error) {
			out, err = rows(*at, to)
			return err
		})
		if w.batch.Shrink(int64(n), err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		w.batch.Adapt(int64(n), 0, vec.Size(out))
		*at = to
		return out, nil
	}
}

// rowsOf returns the rows [from, to) of p with the values of all calls.
func (w *window) rowsOf(p *block, from, to int32) (arrow.Record, error) {
	some := p.rec.NewSlice(int64(from), int64(to))
	defer some.Release()
	cols := vec.RetainAll(some.Columns())
	for i, c := range w.calls {
		a, err := p.values[i].rows(from, to)
		if err == nil && !op.StoredAlike(a.DataType(), c.out) {
			err = diag.Errorf(diag.Internal, "%s returned values of type %s, want %s", c.name, datatype.Name(a.DataType()), datatype.Name(c.out))
			a.Release()
		}
		if err != nil {
			vec.ReleaseAll(cols)
			return nil, err
		}
		cols = append(cols, a)
	}
	return op.NewRecord(w.OutSchema, cols, int(to-from))
}

// finish frees p, whose rows have all been returned.
func (w *window) finish(p *block) error {
	defer p.release()
	if p.chunk == nil {
		return nil
	}
	if !p.last {
		return w.startNextChunk(p)
	}
	p.chunk.release()
	w.chunk = nil
	return nil
}

func (w *window) Close() error {
	vec.ReleaseRecords(w.block)
	w.block, w.rows, w.ended = nil, 0, true
	if w.current != nil {
		w.current.release()
		w.current = nil
	}
	w.chunk.release()
	w.chunk = nil
	w.memory.Free()
	w.work.Free()
	return w.sorted.Close()
}
