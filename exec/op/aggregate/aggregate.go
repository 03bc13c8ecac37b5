// Package aggregate groups rows by keys and computes the aggregates of each group. It does so in one phase, or returns partial states that
// other tasks merge. Groups that do not fit in memory are spilled.
//
// Read New first.
package aggregate

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// aggregate is the hash aggregation operator. What it does when its group table exceeds the memory budget depends on the phase. If another task will
// merge the output anyway, it emits the groups so far and starts an empty table. Otherwise it spills the partial states, partitioned by the hash of
// their keys, and merges one partition at a time at the end.
type aggregate struct {
	op.Unary
	aggSpec
	depth int // how often the rows have been split by the hash of their keys

	table        *groupTable // nil: returned, and no row has come since
	memory       op.Reservation
	workspace    op.Reservation     // for computing the results of table
	firstSize    int64              // of table when it was first measured
	unmeasured   int                // rows since the last check of the memory
	reader       *groupReader       // returns the current table; nil: none
	spilled      *op.SpilledParts   // spilled partial states; nil: none
	distinctArgs []*op.SpilledParts // per DISTINCT call: its spilled arguments
	topKey       *topKeyFilter      // the groups that a sort above still wants; nil: all
	rec          arrow.Record       // the input's current batch; nil: none
	at           int64              // its next row
	keyBatch     op.BatchSize       // of the rows whose keys are computed together
	tableRows    int                // rows that were added to the table
	passRows     int                // rows that are still to become a group each
	staleGroups  int                // groups at which isStale next examines the table
	sieve        *sieve             // the input of a final phase with keys; otherwise nil
	ended        bool               // the input is at its end
	hasRows      bool               // there was at least one row
}

// aggSpec describes an aggregation.
type aggSpec struct {
	keys          []expr.Expr
	calls         []*boundCall
	partialInput  bool          // the input has partial states, not rows
	partialOutput bool          // the output has partial states, not results
	partial       *arrow.Schema // schema of the keys and partial states
	emptyGroup    []expr.Expr   // keys of the group that exists even without rows; nil: there is none
	partitions    uint32        // one for each task; the one with the hash of emptyGroup returns that group. 0: there is one task
	common        expr.Common   // evaluates the keys and the arguments of all calls, shared parts once
	outputParts   int           // partitions of the output if the keys decide them, otherwise 0
	groupBytes    int64         // of the states of a new group
}

// boundCall is a call of an aggregate function.
type boundCall struct {
	bound          funcs.AggBound
	args           []expr.Expr
	filter         expr.Expr
	distinct       bool
	ignoresRepeats bool         // a value counts only the first time that its group has it
	onlyCounts     bool         // the state needs to know only which arguments are NULL
	batch          op.BatchSize // of the rows whose arguments are computed together
	sharedState    int          // the first call with the same state; its own index if it has a state
}

// New returns the operator of an Aggregate node.
func New(env *op.Env, n *winnowpb.Node, in op.Operator) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	spec, err := newSpec(env, n.GetAggregate(), schema)
	if err != nil {
		return nil, err
	}
	if spec.partialOutput {
		spec.outputParts = partitionsByKeys(env.Task.GetStage().GetOutput(), len(spec.keys))
	}
	spec.pushOutline(n.GetAggregate(), in)
	a := open(env, schema, spec, in, 0)
	if isFinal := spec.partialInput && !spec.partialOutput; isFinal && len(spec.keys) > 0 && !env.Plain {
		a.sieve = newSieve(a)
		a.Input = a.sieve
	}
	return a, nil
}

// newSpec converts an aggregation from its plan form to an aggSpec. schema supplies the names of the keys and aggregate calls.
func newSpec(env *op.Env, pb *winnowpb.Aggregate, schema *arrow.Schema) (spec aggSpec, err error) {
	spec = aggSpec{
		partialInput:  pb.Phase == winnowpb.Aggregate_FINAL || pb.Phase == winnowpb.Aggregate_MERGE,
		partialOutput: pb.Phase == winnowpb.Aggregate_PARTIAL || pb.Phase == winnowpb.Aggregate_MERGE,
	}
	if spec.keys, err = expr.AllFromProto(pb.Keys); err != nil {
		return spec, err
	}
	states := map[string]int{} // calls with the same core, first argument and rows share a state
	for i, c := range pb.Calls {
		call, err := bindCall(c, spec.partialInput)
		if err != nil {
			return spec, err
		}
		call.sharedState, call.batch = i, op.NewBatchSize(env, call.args)
		if call.batch.Rows < int64(env.BatchRows) { // states retain arguments before they are measured, so the first row is used to estimate their size
			call.batch.Rows = 1
		}
		if call.bound.Core != "" && !call.distinct && !expr.IsVolatile(call.args[0]) {
			key, err := proto.MarshalOptions{Deterministic: true}.Marshal(&winnowpb.AggCall{Name: call.bound.Core, Args: c.Args[:1], Filter: c.Filter})
			if err != nil {
				return spec, diag.Errorf(diag.Internal, "plan: %w", err)
			}
			if first, ok := states[string(key)]; ok {
				call.sharedState = first
			}
			states[string(key)] = call.sharedState
		}
		spec.calls = append(spec.calls, call)
	}
	if spec.emptyGroup, err = expr.AllFromProto(pb.Always); err != nil {
		return spec, err
	}
	spec.partitions = pb.Partitions
	if want := len(spec.keys) + len(spec.calls); want != len(schema.Fields()) {
		return spec, diag.Errorf(diag.Internal, "plan: an aggregate of %d columns has a schema of %d", want, len(schema.Fields()))
	}
	var fields []arrow.Field
	for i, k := range spec.keys {
		fields = append(fields, arrow.Field{Name: schema.Field(i).Name, Type: k.Type(), Nullable: true})
	}
	for i, c := range spec.calls {
		fields = append(fields, arrow.Field{Name: schema.Field(len(spec.keys) + i).Name, Type: c.bound.Partial, Nullable: true})
	}
	spec.partial = arrow.NewSchema(fields, nil)
	args := [][]expr.Expr{spec.keys}
	for i, c := range spec.calls {
		if c.sharedState == i {
			args = append(args, c.args)
		}
	}
	expr.Prepare(args...)
	return spec, nil
}

func open(env *op.Env, schema *arrow.Schema, spec aggSpec, in op.Operator, depth int) *aggregate {
	a := &aggregate{Unary: op.Unary{Env: env, Input: in, OutSchema: schema}, aggSpec: spec, depth: depth, keyBatch: op.NewBatchSize(env, spec.keys), memory: op.NewReservation(env.Budget)}
	a.table = newGroupTable(env, &a.aggSpec)
	a.workspace = op.NewReservation(env.Budget)
	if len(spec.keys) > 0 {
		a.groupBytes = spec.newGroupBytes(env)
		a.keyBatch.Rows = min(a.keyBatch.Rows, int64(env.RowsPerBatch(1, a.groupBytes)))
	}
	return a
}

func bindCall(c *winnowpb.AggCall, merges bool) (*boundCall, error) {
	agg := funcs.FindAggregate(c.Name)
	if agg == nil {
		return nil, diag.Errorf(diag.Internal, "plan: no aggregate %q", c.Name)
	}
	args, err := expr.AllFromProto(c.Args)
	if err != nil {
		return nil, err
	}
	call := &boundCall{args: args, distinct: c.Distinct && !agg.IgnoresDistinct}
	call.onlyCounts = agg.Name == "count"
	call.ignoresRepeats = call.distinct || agg.Traits.Extreme != 0
	if c.Filter != nil {
		if call.filter, err = expr.FromProto(c.Filter); err != nil {
			return nil, err
		}
	}
	in := expr.NamedArgs(args)
	if merges {
		if len(args) != 1 {
			return nil, diag.Errorf(diag.Internal, "plan: %s merges %d columns", c.Name, len(args))
		}
		if in, err = mergeArgs(c); err != nil {
			return nil, err
		}
	}
	if call.bound, err = agg.Bind(in); err != nil {
		return nil, err
	}
	if !merges {
		call.args, err = expr.CastArgs(args, call.bound.Casts, diag.Span{})
	}
	return call, err
}

// mergeArgs reconstructs the types and constant values of the original arguments of c, for a phase whose input is partial states rather than rows.
func mergeArgs(c *winnowpb.AggCall) ([]funcs.Arg, error) {
	out := make([]funcs.Arg, len(c.ArgTypes))
	for i, name := range c.ArgTypes {
		t, err := datatype.Parse(name)
		if err != nil {
			return nil, err
		}
		out[i].Type = t
		if i >= len(c.ConstArgs) || c.ConstArgs[i].GetLiteral() == nil {
			continue
		}
		e, err := expr.FromProto(c.ConstArgs[i])
		if err != nil {
			return nil, err
		}
		if lit, ok := e.(*expr.Literal); ok {
			out[i].Const = lit.Value
		}
	}
	return out, nil
}

func (a *aggregate) Next(ctx context.Context) (arrow.Record, error) {
	for {
		if a.reader != nil {
			rec, err := a.reader.next()
			if rec != nil || err != nil {
				return rec, err
			}
			a.reader.release()
			a.reader = nil
			a.memory.Free()
		}
		if a.ended {
			return a.spilled.Next(ctx)
		}
		if err := a.read(ctx); err != nil {
			return nil, err
		}
	}
}

// read adds input rows to the group table until there are groups ready to emit.
func (a *aggregate) read(ctx context.Context) error {
	for a.reader == nil {
		if a.Env.Slot.Yield(); ctx.Err() != nil {
			return context.Cause(ctx)
		}
		rec, err := a.nextRows(ctx)
		if errors.Is(err, io.EOF) {
			a.ended = true
			return a.finish(ctx)
		}
		if err != nil {
			return err
		}
		a.hasRows = true
		if a.table == nil {
			a.table, a.tableRows = newGroupTable(a.Env, &a.aggSpec), 0
			a.firstSize = 0
			a.table.passes = a.passRows > 0
		}
		isLone := a.sieve != nil && a.sieve.lone // such rows come first, so the table is empty
		a.table.passes = a.table.passes || isLone
		if a.sieve != nil {
			a.table.knownHashes = a.sieve.lastHashes
		}
		rows, groups := int(rec.NumRows()), a.table.n
		if err = a.table.assignGroups(rec); !a.partialInput && a.keyBatch.Shrink(int64(rows), err) {
			a.at -= int64(rows)
			rec.Release()
			continue
		}
		if err == nil {
			err = a.admitGroups(rows, a.table.n-groups)
		}
		if err == nil {
			err = a.table.updateStates(rec)
		}
		rec.Release()
		if err != nil {
			return err
		}
		if isLone {
			return a.outputResults()
		}
		if a.givesUp(rows) || a.isStale(groups) || a.table.sendsDistinct() {
			return a.output(partialOf)
		}
		if err := a.checkMemory(rows); err != nil {
			return err
		}
	}
	return nil
}

// nextRows returns the next rows of the input. It limits their number so that their evaluated keys and arguments need about the memory of one batch,
// because memory use is checked only after the rows have been processed.
func (a *aggregate) nextRows(ctx context.Context) (arrow.Record, error) {
	if a.rec != nil && a.at == a.rec.NumRows() {
		a.drop()
	}
	if a.rec == nil {
		rec, err := a.Input.Next(ctx)
		if err != nil || a.partialInput {
			return rec, err
		}
		a.rec, a.at = rec, 0
	}
	most := a.keyBatch.Rows
	for i, c := range a.calls {
		if c.sharedState == i {
			most = min(most, c.batch.Rows)
		}
	}
	from := a.at
	if a.at = min(from+most, a.rec.NumRows()); a.at-from == a.rec.NumRows() {
		a.rec.Retain()
		return a.rec, nil
	}
	return a.rec.NewSlice(from, a.at), nil
}

func (a *aggregate) drop() {
	if a.rec != nil {
		a.rec.Release()
		a.rec = nil
	}
}

// output starts emitting the groups of the current table. f produces the column of each aggregate call.
func (a *aggregate) output(f stateColumn) (err error) {
	a.reader, err = a.table.read(a.OutSchema, f)
	if err == nil {
		a.reader.topKey = a.topKey
		a.workspace.Free()
		a.memory.Set(a.reader.size())
	}
	a.table = nil
	return err
}

func (a *aggregate) finish(ctx context.Context) error {
	if a.spilled != nil || a.distinctArgs != nil {
		return a.finishSpilled(ctx)
	}
	if a.table == nil {
		return nil
	}
	if a.partialOutput {
		if len(a.keys) == 0 && !a.hasRows {
			return nil // the final phase returns the one row of an empty input
		}
		return a.output(partialOf)
	}
	if !a.hasRows && len(a.emptyGroup) > 0 {
		if err := a.table.addEmptyGroup(); err != nil {
			return err
		}
	}
	return a.outputResults()
}

func (a *aggregate) outputResults() error {
	if err := a.table.applyDistinct(); err != nil {
		return err
	}
	if err := a.reserveResults(); err != nil {
		return err
	}
	return a.output(finalOf)
}

func (a *aggregate) Close() error {
	if a.reader != nil {
		a.reader.release()
		a.reader = nil
	}
	a.ended = true
	a.drop()
	if a.table != nil {
		a.table.release()
	}
	a.workspace.Free()
	a.memory.Free()
	errs := []error{a.Input.Close(), a.spilled.Close()}
	for _, s := range a.distinctArgs {
		errs = append(errs, s.Close())
	}
	a.spilled, a.distinctArgs = nil, nil
	return errors.Join(errs...)
}
