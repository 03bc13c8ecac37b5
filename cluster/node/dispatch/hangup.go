package dispatch

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/servicepb"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// lastReplyWait is how long a query that needs no more tasks, as after a LIMIT, waits for a worker to stop its attempts
// and report their requests. A healthy worker needs one round trip, and a hung one must not delay the query for long.
const lastReplyWait = 250 * time.Millisecond

// streamContext returns the context of the link's stream. It ends with the link, or a little later if replies are due.
func (l *link) streamContext() (context.Context, context.CancelFunc) {
	ctx, hangUp := context.WithCancel(context.WithoutCancel(l.ctx))
	context.AfterFunc(l.ctx, func() {
		if l.awaitsLastReplies() {
			time.AfterFunc(lastReplyWait, hangUp)
		} else {
			hangUp()
		}
	})
	return ctx, hangUp
}

// awaitsLastReplies reports whether the query has ended while the worker may have requests to report: those of running
// attempts, or those that attempts have sent ahead before their LIMIT ended them.
func (l *link) awaitsLastReplies() bool {
	if l.q.tasks.Err() == nil { // the link has ended by itself, as after a failure of the worker
		return false
	}
	if !l.connected.Load() { // the worker has got no task
		return false
	}
	return l.working() || slices.ContainsFunc(l.q.plan.Stages, (*winnowpb.Stage).GetLimited)
}

// cancelAttempts stops the attempts that are still running. The worker ends the stream once it has replied for each.
func (l *link) cancelAttempts(stream servicepb.WorkerService_WorkClient) error {
	l.mu.Lock()
	running := slices.Collect(maps.Keys(l.attempts))
	l.mu.Unlock()
	for _, id := range running {
		if err := stream.Send(&winnowpb.WorkRequest{Cancel: &id}); err != nil {
			return err
		}
	}
	return stream.CloseSend()
}

// countRequests adds the requests that a worker has reported to the meter of the statement.
func (l *link) countRequests(reported []*winnowpb.Requests) {
	for _, r := range reported {
		meter.FromContext(l.ctx).Add(meter.Purpose(r.Purpose), meter.Count{Requests: r.Count, Bytes: r.Bytes})
	}
}
