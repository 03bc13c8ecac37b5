// Package worker runs tasks: in the same process for the coordinator, and as a gRPC service for coordinators on other nodes. It uses neither
// planner nor catalog: the coordinator's messages contain everything that a task needs.
//
// Read Run first.
package worker

import (
	"context"
	"fmt"
	"io"
	"runtime/debug"
	"runtime/pprof"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Emit is a callback that receives one batch of a task's output for a partition. It must call Retain on the batch if it keeps it.
type Emit func(partition uint32, rec arrow.Record) error

// Run runs env.Task to its end and hands its output to emit. It first waits for env.Slot, and counts the time for which it held the slot as
// CPU time. A panic becomes an INTERNAL error. cache may be nil.
func Run(ctx context.Context, env *op.Env, cache Fragments, emit Emit) (err error) {
	defer pprof.SetGoroutineLabels(ctx)
	label := pprof.Labels("task", fmt.Sprintf("%d.%d", env.Task.Stage.Id, env.Task.Index))
	pprof.SetGoroutineLabels(pprof.WithLabels(ctx, label))
	start := time.Now()
	defer func() {
		took := env.Slot.Release()
		if env.Slot == nil {
			took = time.Since(start)
		}
		env.Counters.Add(&winnowpb.Stats{PeakMemory: env.Budget.Peak(), CpuNanos: int64(took), Splits: int64(len(env.Task.Splits))})
		if r := recover(); r != nil {
			err = diag.Errorf(diag.Internal, "task %d of stage %d: %v\n%s", env.Task.Index, env.Task.Stage.Id, r, debug.Stack())
		}
	}()
	if err := env.Machine.Fault("task.start"); err != nil {
		return err
	}
	if err := env.Slot.Acquire(ctx); err != nil {
		return err
	}
	ctx = meter.For(settings.NewContext(ctx, env.Task.Session.GetSettings()), meter.Scan)
	root, err := buildRoot(env, cache)
	if err != nil {
		return err
	}
	defer func() {
		if cerr := root.Close(); err == nil {
			err = cerr
		}
	}()
	out, err := op.NewPartitioner(env, emit)
	if err != nil {
		return err
	}
	defer out.Close()
	if err := op.Drain(ctx, root, func(rec arrow.Record) error { return out.Add(rec, op.PartitionOf(root)) }); err != nil {
		return err
	}
	return out.Flush()
}

// NewEnv returns the environment in which task runs in this process. The argument base holds the parts that all tasks of the process share. The
// arguments inputs and shared belong to the task's query.
func NewEnv(ctx context.Context, base op.Env, task *winnowpb.Task, inputs op.Inputs, shared *op.Shared, budget *budget.Budget, counters *op.Counters) (*op.Env, error) {
	session, err := wire.Session(task.Session)
	if err != nil {
		return nil, err
	}
	env := base
	env.Task, env.Inputs, env.Shared, env.Budget = task, inputs, shared, budget
	env.Counters = counters
	env.Slot = base.Slots.Slot(task.Session.User, task.QueryId)
	if in, ok := inputs.(*exchange.Inputs); ok {
		in.Slot = env.Slot
	}
	if task.BatchRows > 0 {
		env.BatchRows = int(task.BatchRows)
	}
	if !task.AllowTransform {
		env.AllowTransform = nil
	}
	env.Mem = shared.Allocator(base.Mem, budget)
	quota := op.Quota(budget, env.Mem)
	env.Funcs = &funcs.Ctx{
		Context: ctx, Mem: quota, Quota: quota, Session: session, Task: int(task.Index), Slot: env.Slot,
		Open: func(ctx context.Context, path string) (r io.ReadCloser, size int64, err error) {
			r, err = env.Slot.Open(func() (io.ReadCloser, error) {
				r, size, err = env.Set.Open(ctx, path)
				return r, err
			})
			return r, size, err
		},
		Warn: func(w warning.Warning) { env.Counters.Warn(w) },
	}
	env.Funcs.Doubt = env.Funcs.Warn
	return &env, nil
}

// NewTask builds the task for the given assignment. The argument common holds the fields that all tasks of the query share.
func NewTask(common *winnowpb.Task, stage *winnowpb.Stage, a *winnowpb.Assignment) *winnowpb.Task {
	index := a.Index
	if a.Partition != nil {
		index = *a.Partition
	}
	return &winnowpb.Task{
		QueryId: common.QueryId, Session: common.Session, MemoryBytes: common.MemoryBytes, BatchRows: common.BatchRows,
		AllowTransform: common.AllowTransform, Stage: stage, Index: index, Attempt: a.Attempt, Splits: a.Splits,
		AttemptId: fmt.Sprintf("%s-%d-%d-%d", common.QueryId, stage.Id, a.Index, a.Attempt),
	}
}

// Name identifies a task in messages and logs.
func Name(t *winnowpb.Task) string {
	return fmt.Sprintf("%s.%d.%d.%d", t.QueryId, t.Stage.Id, t.Index, t.Attempt)
}

// Width returns the most columns that n or an operator below it returns.
func Width(n *winnowpb.Node) int {
	most := len(n.GetSchema())
	for _, in := range n.GetInputs() {
		most = max(most, Width(in))
	}
	return most
}
