package dispatch

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors/client/azurename"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/progress"
	"github.com/winnowdb/winnow/proto/servicepb"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// link is the gRPC stream between a query and one worker. When the stream ends, the worker drops all its state for the query.
type link struct {
	q       *Query
	taker   *taker
	release member.Release // of the worker when the link began
	store   string         // the name under which the worker serves the outputs that it stores
	ctx     context.Context
	end     context.CancelCauseFunc
	ended   chan struct{} // closed when the queue knows that the link has ended

	// These are guarded by the queue's mutex.
	holds      []*taskState // tasks whose outputs the worker stores
	sentStages map[*winnowpb.Stage]bool
	sentInputs map[uint32]*winnowpb.Input

	mu       sync.Mutex
	outbox   []*winnowpb.WorkRequest
	posted   chan struct{} // has a value if outbox may have messages
	attempts map[uint32]*arrival

	// Only tick uses these.
	quiet int   // ticks since the last sign of life of the worker
	signs int64 // the number of those at the last tick

	connected   atomic.Bool // the stream has been opened
	handling    atomic.Bool // a message is being handled, so the next one may have arrived
	gone        atomic.Bool // gossip says that the worker has left
	draining    atomic.Bool
	handingOver atomic.Bool
}

// arrival is a remote attempt together with the batches received from it so far.
type arrival struct {
	*attempt
	out     *exchange.Output
	batches int64
}

// Thresholds for detecting an unresponsive worker, in ticks since its last message.
//
// After probeTicks the worker is probed, since it may just be sending a large message. After silentTicks it gets no more tasks, and its running tasks
// are also started elsewhere. After lostTicks it counts as lost. It counts as lost after only silentTicks if the gossip protocol also reports it as
// gone. Gossip alone is not trusted: it can be wrong about a busy worker, and all the worker's outputs would be discarded.
const (
	probeTicks  = 2
	silentTicks = 4
	lostTicks   = 24
)

// newLink starts to connect to the worker t. Messages can be posted immediately.
func (q *Query) newLink(t *taker) *link {
	l := &link{
		q: q, taker: t, store: q.cfg.Remote.storeName(q.cfg.QueryID), ended: make(chan struct{}), posted: make(chan struct{}, 1),
		sentStages: map[*winnowpb.Stage]bool{}, sentInputs: map[uint32]*winnowpb.Input{}, attempts: map[uint32]*arrival{},
		release: t.release,
	}
	l.ctx, l.end = context.WithCancelCause(q.tasks)
	q.mu.Lock()
	q.links[l.store] = l
	q.mu.Unlock()
	q.attempts.Go(l.work)
	return l
}

// run sends an attempt to the worker, together with any information that the worker does not have yet.
func (l *link) run(a *attempt) {
	req := &winnowpb.WorkRequest{Run: a.Assignment}
	if len(l.sentStages) == 0 {
		req.Opening = &winnowpb.Opening{
			Protocol: protocolFor(l.release), Task: l.q.common, Store: l.store, Coordinator: l.q.holder(),
			S3Buckets: l.q.cfg.Remote.S3Buckets,
		}
		if l.release.Has(feature.Clouds.Protocol) { // an older worker would refuse the field
			req.Opening.AzureAccount = azurename.DefaultName()
		}
	}
	if !l.sentStages[a.plan] {
		req.Stage, l.sentStages[a.plan] = a.plan, true
	}
	for _, in := range a.inputs {
		if l.sentInputs[in.Stage] != in {
			req.Inputs, l.sentInputs[in.Stage] = append(req.Inputs, in), in
		}
	}
	l.mu.Lock()
	l.attempts[a.Id] = &arrival{attempt: a, out: l.q.store.NewOutput()}
	l.mu.Unlock()
	l.post(req)
}

// stop asks the worker to end an attempt.
func (l *link) stop(a *attempt) { l.post(&winnowpb.WorkRequest{Cancel: &a.Id}) }

func (l *link) post(req *winnowpb.WorkRequest) {
	l.mu.Lock()
	l.outbox = append(l.outbox, req)
	l.mu.Unlock()
	select {
	case l.posted <- struct{}{}:
	default:
	}
}

// working reports whether task attempts are running on the worker.
func (l *link) working() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.attempts) > 0
}

// tick is called periodically. It detects a worker that has stopped responding, and copies the outputs of a draining worker to this process.
func (l *link) tick() {
	remote, h := l.q.cfg.Remote, l.taker.health
	if signs := h.signs.Load(); signs != l.signs || l.handling.Load() {
		l.quiet, l.signs = 0, signs
	} else {
		l.quiet++
	}
	switch {
	case l.quiet >= lostTicks, l.quiet >= silentTicks && l.gone.Load():
		l.end(diag.Errorf(diag.Lost, "worker %s has not responded for %s", l.taker.Name, time.Duration(l.quiet)*tickEvery))
	case l.quiet >= silentTicks:
		remote.fellSilent(h)
	case l.quiet >= probeTicks:
		remote.probe(h)
	}
	if l.draining.Load() && l.handingOver.CompareAndSwap(false, true) {
		l.q.attempts.Go(l.handOver)
	}
}

// work receives messages from the worker until the link ends. It then fails the attempts that were still running on the link.
func (l *link) work() {
	defer close(l.ended)
	l.end(l.receive())
	err := context.Cause(l.ctx)
	if l.q.tasks.Err() != nil {
		l.q.q.close()
	}
	b := blameTask
	switch {
	case errors.As(err, new(workerFault)):
		b, err = l.q.blame(l.taker, result{err: err, elsewhere: true})
	case diag.KindOf(err) == diag.Lost:
		b = blameLost
	}
	l.q.q.detach(l)
	var lost []*attempt
	l.mu.Lock()
	for _, id := range slices.Sorted(maps.Keys(l.attempts)) {
		a := l.attempts[id]
		a.out.Release()
		lost = append(lost, a.attempt)
	}
	clear(l.attempts)
	l.mu.Unlock()
	for _, a := range lost {
		l.q.end(a, nil, err)
	}
	l.q.q.loseLink(l, lost, b, err)
}

// workerFault wraps an error that prevents a worker from running the tasks of this query. Such an error closes the link.
type workerFault struct{ error }

func (f workerFault) Unwrap() error { return f.error }

func (l *link) receive() error {
	client, err := l.q.cfg.Remote.client(l.taker.Address)
	if err != nil {
		return l.broken(err)
	}
	ctx, hangUp := l.streamContext()
	defer hangUp()
	stream, err := client.Work(ctx)
	if err != nil {
		return l.broken(err)
	}
	l.connected.Store(true)
	l.q.attempts.Go(func() { l.send(stream) })
	for {
		reply, err := stream.Recv()
		if err != nil {
			return l.broken(err)
		}
		l.handling.Store(true)
		l.q.cfg.Remote.answered(l.taker.health)
		if err := l.handle(reply); err != nil {
			return err
		}
		l.handling.Store(false)
	}
}

// send sends the posted messages until the link ends.
func (l *link) send(stream servicepb.WorkerService_WorkClient) {
	for {
		select {
		case <-l.posted:
		case <-l.ctx.Done():
			if l.awaitsLastReplies() {
				l.cancelAttempts(stream) // if that fails, the stream has ended, which stops them too
			}
			return
		}
		l.mu.Lock()
		outbox := l.outbox
		l.outbox = nil
		l.mu.Unlock()
		for _, req := range outbox {
			if err := stream.Send(req); errors.Is(err, io.EOF) {
				return // Recv returns the cause
			} else if err != nil {
				l.end(diag.Errorf(diag.Protocol, "cannot send a task to worker %s: %w", l.taker.Name, err))
				return
			}
		}
	}
}

// broken classifies an error from the worker's stream. The result has the code Lost if the error means that the worker is gone.
func (l *link) broken(err error) error {
	name := l.taker.Name
	switch told := wire.FromStatus(err); {
	case diag.KindOf(told) == diag.Limit: // the query was too large, which says nothing against the worker
		return told
	case told != nil:
		return workerFault{told}
	case errors.Is(err, io.EOF):
		return diag.Errorf(diag.Lost, "worker %s closed the query's stream without a response", name)
	case status.Code(err) == codes.Unimplemented:
		return workerFault{diag.Errorf(diag.Protocol, "the tasks were refused: %w", err)}
	case status.Code(err) == codes.ResourceExhausted:
		return diag.Errorf(diag.Protocol, "worker %s: %w", name, err)
	}
	return diag.Errorf(diag.Lost, "worker %s: %w", name, err)
}

// handle processes a message from the worker. An error closes the link.
func (l *link) handle(reply *winnowpb.WorkReply) error {
	if reply.Draining && l.draining.CompareAndSwap(false, true) {
		l.q.q.review()
	}
	progress.FromContext(l.ctx).Processed(reply.RowsProcessed)
	l.countRequests(reply.Requests)
	l.mu.Lock()
	for _, p := range reply.Progress {
		if a := l.attempts[p.Attempt]; a != nil {
			a.reported.Store(p)
			a.crowded.CompareAndSwap(false, p.Crowded)
		}
	}
	a := l.attempts[reply.Attempt]
	l.mu.Unlock()
	if a == nil {
		return nil
	}
	if reply.Upload != nil {
		l.q.uploads.add(a.attempt, reply.Upload)
	}
	if l.ctx.Err() != nil { // nobody needs the output any more, and work ends the attempt
		return nil
	}
	for _, b := range reply.Batches {
		a.batches++
		if err := a.out.AddEncoded(b); err != nil {
			l.q.q.close()
			l.q.fail(err)
			return err
		}
	}
	done := reply.Done
	if done == nil {
		return nil
	}
	if done.Fault == nil && done.Batches != a.batches {
		return diag.Errorf(diag.Lost, "worker %s sent %d batches, but %d arrived", l.taker.Name, done.Batches, a.batches)
	}
	l.mu.Lock()
	delete(l.attempts, a.Id)
	l.mu.Unlock()
	done.Stats.AddWarningCodes()
	if done.Stats != nil && !l.release.Has(feature.Warnings.Protocol) {
		done.Stats.Summaries = nil // later queries would take the files for flawless
	}
	l.q.ended(a.attempt, result{
		out: a.out, kept: done.KeptBytes, stats: cmp.Or(done.Stats, &winnowpb.Stats{}), err: wire.Error(done.Fault), elsewhere: done.Elsewhere,
		done: done,
	})
	return nil
}
