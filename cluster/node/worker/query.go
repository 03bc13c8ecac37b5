package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/cache/fragmentstore"
	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/azurename"
	"github.com/winnowdb/winnow/connectors/client/backoff"
	"github.com/winnowdb/winnow/connectors/stores/s3route"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/progress"
	"github.com/winnowdb/winnow/proto/servicepb"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// query holds all the state that a worker has for one query. It lives as long as the coordinator's stream.
type query struct {
	server  *Server
	opening *winnowpb.Opening
	ctx     context.Context
	cancel  context.CancelCauseFunc
	shared  *op.Shared
	memory  *budget.Budget // of the statement
	budget  *budget.Budget // the part of memory that --memory limits
	store   *exchange.Store
	meter   meter.Meter // has the requests that the coordinator has not yet been told of
	remove  func()      // removes store from the node's exchange

	downloads  *downloads
	mayRestart atomic.Bool // a task whose files are kept has failed or was cancelled

	// Only the goroutine of Work uses these.
	stages map[uint32]*winnowpb.Stage
	inputs []*winnowpb.Input // replaced, never changed, because running tasks read it
	tooNew error             // a message had something that this version does not know

	tasks     sync.WaitGroup
	heartbeat sync.WaitGroup
	mu        sync.Mutex
	running   map[uint32]*attempt
	fragments map[uint32]*fragmentstore.Store // by stage
	logged    sync.Once

	sending sync.Mutex
	stream  servicepb.WorkerService_WorkServer
}

// attempt is one execution of a task, which is running or waiting for a slot.
type attempt struct {
	cancel   context.CancelFunc
	counters *op.Counters
	requests backoff.Watch
}

// Limits for a task. Plans of a coordinator stay far below them.
const (
	maxPartitions = 1 << 16
	maxBatchRows  = 1 << 20
)

// open begins a query. The caller closes it.
func (s *Server) open(stream servicepb.WorkerService_WorkServer, o *winnowpb.Opening) (*query, error) {
	switch t := o.GetTask(); {
	case t.GetSession() == nil:
		return nil, diag.Errorf(diag.Protocol, "the coordinator sent a query without a session")
	case !Compatible(int(o.Protocol), Protocol):
		return nil, diag.Errorf(diag.Protocol, "the coordinator uses protocol %d, but this worker uses %d", o.Protocol, Protocol)
	case t.BatchRows < 0 || t.BatchRows > maxBatchRows:
		return nil, diag.Errorf(diag.Protocol, "the task has batches of %d rows; the limit is %d", t.BatchRows, maxBatchRows)
	}
	q := &query{
		server: s, opening: o, stream: stream, shared: op.NewShared(),
		stages: map[uint32]*winnowpb.Stage{}, running: map[uint32]*attempt{}, fragments: map[uint32]*fragmentstore.Store{},
	}
	q.ctx, q.cancel = context.WithCancelCause(s3route.WithCoordinator(stream.Context(), o.S3Buckets))
	q.ctx = azurename.WithCoordinator(q.ctx, o.AzureAccount)
	q.memory = s.base.Memory.Statement(q.cancel)
	q.ctx = progress.NewContext(budget.NewContext(q.ctx, q.memory), new(progress.Counters))
	q.ctx = meter.NewContext(q.ctx, &q.meter)
	q.budget = q.memory.Part(budget.Lower(o.Task.MemoryBytes, s.QueryBytes))
	q.store = exchange.NewStore(s.base.Machine, q.budget)
	var err error
	if q.remove, err = s.peers.Exchange.Register(o.Store, holder{q}); err != nil {
		q.cancel(nil)
		q.memory.Close()
		return nil, err
	}
	q.downloads = s.joinDownloads(o)
	q.heartbeat.Go(q.beat)
	return q, nil
}

// close stops the tasks, and frees their remaining resources.
func (q *query) close() {
	q.cancel(nil)
	q.remove()
	q.tasks.Wait()
	q.heartbeat.Wait()
	q.server.leaveDownloads(q.downloads, q.mayRestart.Load())
	if err := errors.Join(q.store.Close(), q.shared.Close()); err != nil {
		q.server.Log.Warn("cannot remove the spill files of a query", "query", q.opening.Task.QueryId, "err", err)
	}
	q.memory.Close()
	for _, store := range q.fragments {
		store.Close()
	}
}

// holder serves the stored task outputs of a query, and logs disk failures.
type holder struct{ *query }

func (h holder) Fetch(ctx context.Context, req *winnowpb.FetchRequest, send func(*winnowpb.Batch) error) error {
	err := h.store.Fetch(ctx, req, send)
	if op.IsSpillError(err) {
		h.logFailure(err)
	}
	return err
}

// logFailure logs a task failure that is this worker's fault. It logs only the first such failure of the query.
func (q *query) logFailure(err error) {
	q.logged.Do(func() {
		q.server.Log.Warn("a task has failed on this node, and may run on another one", "query", q.opening.Task.QueryId, "why", Trouble(err))
	})
}

// Trouble describes a failure that is the worker's fault, for logs and the list of nodes. It includes the error message only for disk errors, because
// other messages may quote the query.
func Trouble(err error) string {
	if kind := diag.KindOf(err); kind != diag.Limit {
		return fmt.Sprintf("it has refused a task with %s, probably because its version is older than the coordinator's", kind)
	}
	return "a task has failed there: " + wire.Fault(err).Message
}

// handle processes a message from the coordinator. It does not wait for tasks.
func (q *query) handle(req *winnowpb.WorkRequest) error {
	if q.tooNew == nil && q.opening.Protocol > Protocol {
		q.tooNew = unknownPart(req)
	}
	switch s := req.Stage; {
	case s == nil:
	case s.Root == nil || s.Output == nil:
		return diag.Errorf(diag.Protocol, "the coordinator sent a stage without a root operator or an output")
	case s.Output.Partitions > maxPartitions:
		return diag.Errorf(diag.Protocol, "the task has %d output partitions; the limit is %d", s.Output.Partitions, maxPartitions)
	default:
		q.stages[s.Id] = s
		MergeOutputs(q.store, q.opening.Task, s, q.budget)
	}
	if len(req.Inputs) > 0 {
		older := slices.DeleteFunc(slices.Clone(q.inputs), func(old *winnowpb.Input) bool {
			return slices.ContainsFunc(req.Inputs, func(in *winnowpb.Input) bool { return in.Stage == old.Stage })
		})
		q.inputs = append(older, req.Inputs...)
	}
	if req.Run != nil {
		if err := q.start(req.Run); err != nil {
			return err
		}
	}
	if req.Cancel != nil {
		q.mu.Lock()
		defer q.mu.Unlock()
		if a := q.running[*req.Cancel]; a != nil {
			a.cancel()
		}
		q.store.Drop(*req.Cancel)
	}
	return nil
}

// start starts a task attempt in the background. When the attempt ends, it sends a reply to the coordinator.
func (q *query) start(a *winnowpb.Assignment) error {
	stage := q.stages[a.Stage]
	if stage == nil {
		return diag.Errorf(diag.Protocol, "received a task of stage %d, but not the stage itself", a.Stage)
	}
	ctx, cancel := context.WithCancel(q.ctx)
	ctx, isKept := q.downloads.keep(ctx, stage, a.Splits)
	uploads := &heldUploads{q: q, attempt: a.Id}
	if a.HoldUploads {
		ctx = connectors.HoldUploads(ctx, uploads.report)
	}
	running := &attempt{cancel: cancel, counters: op.NewCounters()}
	ctx = running.requests.Context(ctx)
	q.mu.Lock()
	q.running[a.Id] = running
	q.mu.Unlock()
	inputs := &exchange.Inputs{
		Stages: q.inputs, Store: q.store, StoreName: q.opening.Store,
		Service: q.server.peers.Exchange, Coordinator: q.opening.Coordinator, Node: q.server.name,
	}
	err := q.tooNew
	q.tasks.Go(func() {
		defer cancel()
		reply := &winnowpb.WorkReply{Attempt: a.Id, Done: &winnowpb.Done{}}
		if err == nil {
			err = q.run(ctx, NewTask(q.opening.Task, stage, a), a, inputs, running.counters, reply)
		}
		if err != nil {
			err = cmp.Or(q.outOfMemory(), err)
		}
		if err != nil && isKept {
			q.mayRestart.Store(true)
		}
		reply.Done.Stats, reply.Done.Fault = running.counters.Snapshot(), wire.Fault(err)
		reply.Done.Stats.AddWarningTexts()
		if reply.Done.Elsewhere = ctx.Err() == nil && q.isOwn(err); reply.Done.Elsewhere {
			q.logFailure(err)
		}
		q.mu.Lock()
		delete(q.running, a.Id)
		q.mu.Unlock()
		if q.send(reply) != nil { // the stream ends
			uploads.abort()
		}
	})
	return nil
}

// outOfMemory returns the error with which this worker has cancelled the query to free its memory, or nil.
func (q *query) outOfMemory() error {
	cause := context.Cause(q.ctx)
	if diag.KindOf(cause) != diag.Limit {
		return nil
	}
	return wire.OnWorker(q.server.name, cause)
}

// isOwn reports whether err may be this worker's fault, so that the task could succeed elsewhere. For example, a newer coordinator may plan something
// that this version rejects, such as a new function.
func (q *query) isOwn(err error) bool {
	switch diag.KindOf(err) {
	case diag.Unknown, diag.Type, diag.Unsupported, diag.Config, diag.Protocol:
		return q.opening.Protocol > Protocol
	}
	return op.IsSpillError(err)
}

// run runs a task. It either stores the output on this worker or sends it to the coordinator. When sending, it puts the final batches into the reply
// argument, which the caller then sends.
func (q *query) run(ctx context.Context, task *winnowpb.Task, a *winnowpb.Assignment, inputs *exchange.Inputs, counters *op.Counters, reply *winnowpb.WorkReply) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = diag.Errorf(diag.Internal, "task %s: %v\n%s", Name(task), r, debug.Stack())
		}
	}()
	end, err := q.budget.StartTask(ctx, Width(task.Stage.Root))
	if err != nil {
		return err
	}
	defer end()
	env, err := NewEnv(ctx, q.server.base, task, inputs, q.shared, q.budget, counters)
	if err != nil {
		return err
	}
	if err := checkMount(env.Set, task.Stage.Root.GetWrite()); err != nil {
		return err
	}
	cache, err := q.fragmentsOf(task, a.Fragments, reply.Done)
	if err != nil {
		return err
	}
	returned := exchange.Packer{Send: func(batches []*winnowpb.Batch) (err error) {
		env.Slot.Without(func() { err = q.send(&winnowpb.WorkReply{Attempt: a.Id, Batches: batches}) })
		return err
	}}
	giveBack := func(b *winnowpb.Batch) error {
		reply.Done.Batches++
		return returned.Add(b)
	}
	out, add := q.store.NewOutput(), giveBack
	if a.ReturnBytes != nil {
		add = out.AddEncoded
	}
	err = Run(ctx, env, cache, func(partition uint32, rec arrow.Record) error {
		if err := op.CheckSent(env.Budget, rec); err != nil {
			return err
		}
		return wire.Encode(rec, partition, add)
	})
	counters.Add(&winnowpb.Stats{SpilledBytes: out.Spilled()})
	if err == nil && out.Bytes() > max(a.GetReturnBytes(), 0) {
		reply.Done.KeptBytes = out.Bytes()
		reply.Done.PartitionBytes = out.PartitionBytes()
		q.store.Publish(a.Id, out)
		return q.addDigest(a, reply.Done)
	}
	defer out.Release()
	if err == nil {
		err = out.Send(nil, giveBack)
	}
	if err == nil {
		reply.Batches = returned.Rest()
	}
	return err
}

// send sends a message. If that fails, it ends the query, because the coordinator would wait for the message.
func (q *query) send(reply *winnowpb.WorkReply) error {
	reply.Draining = q.server.isDraining()
	for purpose, c := range q.downloads.meter.Take() {
		q.meter.Add(purpose, c)
	}
	for purpose, c := range q.meter.Take() {
		reply.Requests = append(reply.Requests, &winnowpb.Requests{Purpose: string(purpose), Count: c.Requests, Bytes: c.Bytes})
	}
	q.sending.Lock()
	defer q.sending.Unlock()
	if err := q.stream.Send(reply); err != nil {
		q.cancel(nil)
		return fmt.Errorf("cannot send to the coordinator: %w", err)
	}
	return nil
}

// heartbeatEvery is the time between two messages about progress.
const heartbeatEvery = 400 * time.Millisecond

// beat sends the progress of the running tasks until the query ends.
func (q *query) beat() {
	tick := time.NewTicker(heartbeatEvery)
	defer tick.Stop()
	var reported int64
	for draining := q.server.draining; ; {
		select {
		case <-tick.C:
		case <-draining:
			draining = nil
		case <-q.ctx.Done():
			return
		}
		processed := progress.FromContext(q.ctx).Counts().Processed
		reply := &winnowpb.WorkReply{RowsProcessed: processed - reported}
		reported = processed
		busy, waiting := q.server.base.Slots.Load()
		q.mu.Lock()
		for id, a := range q.running {
			p := a.counters.Progress()
			reply.Progress = append(reply.Progress, &winnowpb.Progress{
				Attempt: id, BytesRead: p.BytesRead, RowsRead: p.RowsRead, BytesDone: p.BytesDone,
				Retrying: Retrying(&a.requests), Crowded: waiting > 0 && busy >= q.server.slots,
			})
		}
		q.mu.Unlock()
		if q.send(reply) != nil {
			return
		}
	}
}
