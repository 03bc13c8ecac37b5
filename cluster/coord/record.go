package coord

import (
	"context"
	"strings"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/profile"
)

// The most bytes of a statement, its plan and its error in the history.
const (
	longestSQL   = 64 << 10
	longestPlan  = 256 << 10
	longestError = 4 << 10
)

// record writes r, which has ended with err, to the history.
func (c *Coordinator) record(r *Running, err error) {
	if r.quiet {
		return
	}
	end := c.cfg.Machine.Now()
	c.cfg.History.Add(func() *history.Statement {
		h := c.describe(r, end)
		h.State, h.Kind, h.Error = dispatch.Outcome(err)
		h.Error = cut(r.hideAll(h.Error)[0], longestError)
		if c.cfg.Ended != nil {
			c.cfg.Ended(h)
		}
		return h
	})
}

// describe returns the state of r at the time now.
func (c *Coordinator) describe(r *Running, now time.Time) *history.Statement {
	c.mu.Lock()
	planned, query, waits, progress, asked := r.planned, r.query, r.waits, r.Progress, r.asked
	c.mu.Unlock()
	h := &history.Statement{
		ID: r.ID, User: r.User, Client: r.Client, SQL: cut(r.SQL(), longestSQL), State: history.Running, Started: r.Started,
		Wall: now.Sub(r.Started), Rows: r.rows.Load(), Trace: r.trace, Closed: r.closed.Load(),
	}
	if waits {
		h.State = history.Queued
	}
	if planned == nil {
		return h
	}
	h.Engine, h.EngineID = asked.Identity()
	p := progress()
	st := p.Stats
	h.Splits, h.Done = p.SplitsTotal, p.SplitsDone
	h.CPU, h.RowsRead, h.Bytes, h.Files = time.Duration(st.CpuNanos), st.RowsRead, st.BytesRead, st.Files
	h.Spilled, h.Peak, h.Avoided = st.SpilledBytes, st.PeakMemory, history.AvoidedOf(st)
	h.BadRows, h.BadValues, h.BadTexts, h.Warnings = st.BadRows, st.BadValues, st.BadUtf8, st.Warnings
	var sum Summary
	sum.count(planned)
	h.Partitions, h.Of = sum.PartitionsKept, sum.PartitionsTotal
	h.Plan = cut(profile.Stages(planned.Plan, st), longestPlan)
	h.Tasks, h.ReadBy = query.Tasks(), query.ReadBy()
	h.Warnings = r.hideAll(h.Warnings...)
	for i := range h.Tasks {
		h.Tasks[i].Error = r.hideAll(h.Tasks[i].Error)[0]
	}
	return h
}

func cut(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + " …"
}

// await waits for a slot for r.
func (c *Coordinator) await(ctx context.Context, r *Running) error {
	c.setWaits(r, true)
	defer c.setWaits(r, false)
	return c.admission.Enter(ctx, r.User)
}

func (c *Coordinator) setWaits(r *Running, waits bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r.waits = waits
}

// Load is the current work of a coordinator.
type Load struct {
	Running, Queued int // number of statements
	Tasks           int // number of tasks that run or wait
}

// Load returns the load.
func (c *Coordinator) Load() (l Load) {
	for _, r := range c.Queries() {
		c.mu.Lock()
		waits, progress := r.waits, r.Progress
		c.mu.Unlock()
		if waits {
			l.Queued++
			continue
		}
		l.Running++
		p := progress()
		l.Tasks += p.SplitsTotal - p.SplitsDone
	}
	return l
}

// WithTrace returns a context whose statements belong to the client's trace, a traceparent of W3C Trace Context; "" is none. Calls by gRPC
// bring theirs along.
func WithTrace(ctx context.Context, parent string) context.Context {
	if parent == "" {
		return ctx
	}
	return metadata.NewIncomingContext(ctx, metadata.Pairs("traceparent", parent))
}

// traceparent returns the trace of the client's call, or "".
func traceparent(ctx context.Context) string {
	md, _ := metadata.FromIncomingContext(ctx) // nil has no values
	if v := md.Get("traceparent"); len(v) > 0 {
		return v[0]
	}
	return ""
}
