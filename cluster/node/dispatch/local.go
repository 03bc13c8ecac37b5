package dispatch

import (
	"context"

	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Runner runs one attempt of a task in this process, and passes its output to emit. It returns when the attempt has ended.
type Runner interface {
	Run(ctx context.Context, t *winnowpb.Task, l *Local, emit worker.Emit) error
}

// Local holds the resources that an attempt in this process needs besides its task.
type Local struct {
	Inputs   op.Inputs
	Shared   *op.Shared
	Budget   *budget.Budget
	Counters *op.Counters
	Top      *op.BoundShare
	Cache    worker.Fragments // may be nil
	// Root marks the root task, which takes no slot because it waits for all other tasks.
	Root    bool
	Refusal func() error // see op.Env
}

// InProcess is the Runner that an engine uses for tasks in its own process. The tasks read the messages of the plan
// itself, and must not change them.
type InProcess struct{ Base op.Env }

// Run implements Runner.
func (r InProcess) Run(ctx context.Context, task *winnowpb.Task, l *Local, emit worker.Emit) error {
	pool := r.Base.Slots
	if l.Root {
		r.Base.Slots = nil
	}
	env, err := worker.NewEnv(ctx, r.Base, task, l.Inputs, l.Shared, l.Budget, l.Counters)
	if err != nil {
		return err
	}
	env.Top = l.Top
	if l.Root {
		env.Slot = pool.Exempt(task.Session.User, task.QueryId)
		env.Funcs.Slot = env.Slot
		env.Refusal = l.Refusal
	}
	return worker.Run(ctx, env, l.Cache, emit)
}
