package dispatch

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/worker"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// InProcess is a Runner that runs every task in this process. It encodes and decodes messages too, so that a single node runs the same code as a
// cluster.
type InProcess struct{ Base op.Env }

// Run runs the task. The root task, for which w is the zero value, takes no slot, since it waits for all others.
func (r InProcess) Run(ctx context.Context, w member.Worker, t *winnowpb.Task, q *Local, emit worker.Emit) (*winnowpb.Stats, error) {
	b, err := proto.Marshal(t)
	if err != nil {
		return nil, diag.Errorf(diag.Internal, "encode task: %w", err)
	}
	task := &winnowpb.Task{}
	if err := proto.Unmarshal(b, task); err != nil {
		return nil, diag.Errorf(diag.Internal, "decode task: %w", err)
	}
	if w == (member.Worker{}) {
		r.Base.Slots = nil
	}
	env, err := worker.NewEnv(ctx, r.Base, task, q.Inputs, q.Shared, q.Budget)
	if err != nil {
		return nil, err
	}
	err = worker.Run(ctx, env, emit)
	return env.Counters.Snapshot(), err
}
