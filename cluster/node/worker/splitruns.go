package worker

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/cache/fragmentstore"
	"github.com/winnowdb/winnow/exec"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/aggregate"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Fragments connects a task to the fragment cache. A split is named by its index in the task.
type Fragments interface {
	// Get returns the fragment of a split, or nil if the split has to be read.
	Get(split int) *fragmentstore.Fragment
	// Room returns the size of the largest fragment that Put may take.
	Room(split int) int64
	// Put is called after a split has been read. m is nil if the output is not worth caching.
	Put(split int, stats *winnowpb.Stats, m *fragmentstore.Encoded) error
}

// buildRoot returns the operator that produces the output of env.Task. cache may be nil.
func buildRoot(env *op.Env, cache Fragments) (op.Operator, error) {
	root := env.Task.Stage.Root
	if cache == nil {
		return exec.Build(env, root)
	}
	schema, err := op.SchemaOf(root.Schema)
	if err != nil {
		return nil, err
	}
	runs := &splitRuns{env: env, cache: cache, schema: schema, split: -1}
	plan := combination(env.Task)
	if plan == nil {
		return runs, nil
	}
	outer := withCounters(env, op.NewCounters()) // the runs have counted the same rows and warnings
	outer.Inputs, outer.Top = runs, nil
	return exec.Build(outer, plan)
}

// combination returns a plan that makes one output from those of the splits, or nil if they can follow each other. A
// single reader needs sorted rows from each task, and should not get a partial aggregate for each split.
func combination(t *winnowpb.Task) *winnowpb.Node {
	switch root := t.Stage.Root; {
	case len(t.Splits) == 1:
	case root.GetSort() != nil:
		in := &winnowpb.Node{Schema: root.Schema, Op: &winnowpb.Node_Exchange{Exchange: &winnowpb.Exchange{}}}
		return &winnowpb.Node{Schema: root.Schema, Op: root.Op, Inputs: []*winnowpb.Node{in}}
	case t.Stage.Output.Kind == winnowpb.Output_GATHER:
		return aggregate.MergePlan(root)
	}
	return nil
}

func withCounters(env *op.Env, counters *op.Counters) *op.Env {
	own, funcs := *env, *env.Funcs
	funcs.Warn = func(w warning.Warning) { counters.Warn(w) }
	funcs.Doubt = funcs.Warn
	own.Funcs, own.Counters = &funcs, counters
	return &own
}

// Replay hands a fragment to emit as the output of env.Task.
func Replay(env *op.Env, f *fragmentstore.Fragment, emit Emit) error {
	env.Counters.Add(f.Stats)
	schema, err := op.SchemaOf(env.Task.Stage.Root.Schema)
	if err != nil {
		return err
	}
	out, err := op.NewPartitioner(env, emit)
	if err != nil {
		return err
	}
	defer out.Close()
	for _, b := range f.Batches {
		rec := datatype.RelabelRecord(b.Rows, schema)
		defer rec.Release()
		if err := out.Add(rec, b.Partition); err != nil {
			return err
		}
	}
	return out.Flush()
}

// splitRuns returns the output of the stage for each split in turn, so that fragments do not depend on how splits are
// joined into tasks.
type splitRuns struct {
	env       *op.Env
	cache     Fragments
	schema    *arrow.Schema
	split     int // the current one
	partition int // of the last batch

	// fragment has the remaining batches of a reused split, or those so far of one that is read.
	fragment fragmentstore.Fragment

	// These are for a split that is read.
	root     op.Operator
	counters *op.Counters
	bytes    int64 // of fragment, which are charged to the budget
	room     int64 // for fragment; 0: it is given up
}

func (r *splitRuns) Schema() *arrow.Schema { return r.schema }

// Open implements op.Inputs, for the plan of combination.
func (r *splitRuns) Open(context.Context, uint32, uint32, *arrow.Schema, bool) ([]op.Operator, error) {
	return []op.Operator{r}, nil
}

// OutputPartition serves op.PartitionOf.
func (r *splitRuns) OutputPartition() int { return r.partition }

func (r *splitRuns) Next(ctx context.Context) (rec arrow.Record, err error) {
	for rec == nil && err == nil {
		switch {
		case r.root != nil:
			rec, err = r.read(ctx)
		case len(r.fragment.Batches) > 0:
			rec = r.replay()
		case r.split+1 == len(r.env.Task.Splits):
			err = io.EOF
		default:
			err = r.beginSplit(ctx)
		}
	}
	return rec, err
}

func (r *splitRuns) beginSplit(ctx context.Context) (err error) {
	r.env.Slot.Yield()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	r.split++
	if f := r.cache.Get(r.split); f != nil {
		r.fragment = *f
		r.env.Counters.Add(f.Stats)
		r.env.Counters.RangeDone(f.Stats.BytesReused)
		return nil
	}
	r.counters = r.env.Counters.Part()
	env := withCounters(r.env, r.counters)
	env.Task = taskOfSplit(r.env.Task, r.split)
	r.room = min(r.cache.Room(r.split), fragmentstore.Ceiling(env.Task.Splits[0]))
	r.root, err = exec.Build(env, env.Task.Stage.Root)
	return err
}

// taskOfSplit returns the part of t that reads one split.
func taskOfSplit(t *winnowpb.Task, i int) *winnowpb.Task {
	return NewTask(t, t.Stage, &winnowpb.Assignment{Index: t.Index, Attempt: t.Attempt, Splits: t.Splits[i : i+1]})
}

func (r *splitRuns) replay() arrow.Record {
	b := r.fragment.Batches[0]
	defer b.Rows.Release()
	r.fragment.Batches, r.partition = r.fragment.Batches[1:], b.Partition
	return datatype.RelabelRecord(b.Rows, r.schema)
}

// read returns the next batch of the current split, or nil at its end.
func (r *splitRuns) read(ctx context.Context) (arrow.Record, error) {
	rec, err := r.root.Next(ctx)
	if errors.Is(err, io.EOF) {
		return nil, r.endSplit()
	}
	if err != nil {
		return nil, err
	}
	r.partition = op.PartitionOf(r.root)
	if r.room > 0 {
		r.collect(rec)
	}
	return rec, nil
}

func (r *splitRuns) collect(rec arrow.Record) {
	bytes := vec.Size(rec)
	if r.bytes+bytes > r.room || !r.env.Budget.TakeSpare(bytes) {
		r.dropFragment()
		return
	}
	r.bytes += bytes
	rec.Retain()
	r.fragment.Batches = append(r.fragment.Batches, fragmentstore.Batch{Partition: r.partition, Rows: rec})
}

func (r *splitRuns) endSplit() error {
	defer r.dropFragment()
	if err := r.closeRoot(); err != nil {
		return err
	}
	split, stats := r.env.Task.Splits[r.split], r.counters.Snapshot()
	r.fragment.Stats = stats
	if r.room <= 0 || !r.fragment.IsWorthCaching(split) {
		return r.cache.Put(r.split, stats, nil)
	}
	m, err := r.fragment.Encode(r.env.Task.Stage, split)
	if err != nil {
		return err
	}
	return r.cache.Put(r.split, stats, m)
}

func (r *splitRuns) dropFragment() {
	r.fragment.Release()
	r.env.Budget.Grow(-r.bytes)
	r.bytes, r.room = 0, 0
}

func (r *splitRuns) closeRoot() error {
	root := r.root
	if root == nil {
		return nil
	}
	r.root = nil
	return root.Close()
}

func (r *splitRuns) Close() error {
	r.dropFragment()
	return r.closeRoot()
}
