package coord

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// A running plan buffers up to buffered batches for a slow client. If a batch waits for longer than patience, the statement passes its slot on,
// because it is idle anyway.
const (
	buffered = 4
	patience = time.Second
)

// runningResult runs a plan in its own goroutine and returns the rows as they arrive. The goroutine ends when all rows have been read, or when
// Close is called.
type runningResult struct {
	s      *statement
	plan   *planner.Planned
	schema *arrow.Schema
	query  atomic.Pointer[dispatch.Query] // replaced if the files have to be listed again
	cancel context.CancelCauseFunc
	rows   chan arrow.Record // closed at the end of the plan
	begun  bool              // a batch has been sent
	ended  chan error        // has the error of the plan once rows is closed
	held   []arrow.Record    // batches that holdBack has taken from rows
	waited bool              // err is set
	err    error
	// proposals are the time columns that the user is told about if they would have saved reading.
	proposals []timeProposal
}

// start runs p. listed has the scans whose files are already listed.
func (s *statement) start(ctx context.Context, p *planner.Planned, listed map[uint32]*splits.Listing) *Result {
	r := &runningResult{s: s, plan: p, schema: schemaOf(p.Logical), rows: make(chan arrow.Record, buffered), ended: make(chan error, 1)}
	r.proposals = s.timeProposals(p)
	r.query.Store(s.newQuery(p, s.stores, listed))
	ctx, r.cancel = context.WithCancelCause(ctx)
	go r.run(ctx)
	out := &Result{Schema: r.schema, ID: s.run.ID, asked: s.asked, now: s.c.cfg.Machine.Now, source: r, hide: s.run.hide, summary: Summary{started: s.run.Started}}
	out.summary.count(p)
	return out
}

func (r *runningResult) run(ctx context.Context) {
	emit := func(_ uint32, rec arrow.Record) error { return r.send(ctx, rec) }
	err := r.query.Load().Run(ctx, emit)
	// Files were replaced after they were listed: list them again, once, if no row has been sent. A statement that writes is not repeated.
	if diag.KindOf(err) == diag.Changed && !r.begun && !r.s.more {
		r.query.Store(r.s.newQuery(r.plan, listing.Once(ctx, r.s.c.cfg.Set), nil))
		err = r.query.Load().Run(ctx, emit)
	}
	if r.s.asked != nil { // what another engine has read counts for the next query: its error says nothing of this one
		r.s.c.read(r.s.run, r.s.asked.Count(r.query.Load().Progress()).Stats.BytesRead)
	}
	if !r.s.more && !isMisfit(err) { // after a misfit the statement runs again, or ends at once
		r.s.c.giveWay(r.s.run)
	}
	close(r.rows)
	r.ended <- r.s.c.cfg.Engines.WithOffloadHint(err)
}

// send hands a batch to the reader of the rows.
func (r *runningResult) send(ctx context.Context, rec arrow.Record) error {
	r.begun = true
	n := rec.NumRows()
	rec.Retain()
	var slow <-chan time.Time
	if !r.s.more {
		slow = time.After(patience)
	}
	for {
		var err error
		select {
		case r.rows <- rec:
			r.s.run.rows.Add(n)
			return nil
		case <-slow: // once
			err = r.yieldSlot()
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
		if err != nil {
			rec.Release()
			return err
		}
	}
}

// yieldSlot passes the statement's slot and its memory on to others.
func (r *runningResult) yieldSlot() error {
	r.s.c.giveWay(r.s.run)
	return r.query.Load().Slow()
}

// The first rows of a query by path are held back, until they are that many bytes or the first has waited that long.
const (
	heldBytes = 64 << 20
	heldTime  = 2 * time.Second
)

// holdBack waits until the plan has ended or has enough rows to send. If it has ended because an inferred table does not fit its files, holdBack
// drops the rows and returns that error, so that the statement can begin again.
func (r *runningResult) holdBack(ctx context.Context) error {
	var late <-chan time.Time
	for size := int64(0); size < heldBytes; {
		select {
		case rec, ok := <-r.rows:
			if !ok {
				return r.takeMisfit()
			}
			if r.held, size = append(r.held, rec), size+vec.Size(rec); late == nil && rec.NumRows() > 0 {
				late = time.After(heldTime)
			}
		case <-late:
			return nil
		case <-ctx.Done():
			return nil // Next reports it
		}
	}
	return nil
}

// takeMisfit returns the error of a plan that has ended if it is a misfit, and otherwise leaves it for wait.
func (r *runningResult) takeMisfit() error {
	err := <-r.ended
	if !isMisfit(err) {
		r.ended <- err
		return nil
	}
	r.cancel(err)
	r.dropHeld()
	return err
}

func isMisfit(err error) bool {
	var d *diag.Error
	return errors.As(err, &d) && d.Misfit != nil
}

func (r *runningResult) dropHeld() {
	for _, rec := range r.held {
		rec.Release()
	}
	r.held = nil
}

// Next implements rowSource.
func (r *runningResult) Next(ctx context.Context) (arrow.Record, error) {
	if len(r.held) > 0 {
		rec := r.held[0]
		r.held = r.held[1:]
		defer rec.Release()
		return dispatch.Relabel(rec, r.schema), nil
	}
	select {
	case rec, ok := <-r.rows:
		if ok {
			defer rec.Release()
			return dispatch.Relabel(rec, r.schema), nil
		}
		if err := r.wait(); err != nil {
			return nil, err
		}
		return nil, io.EOF
	case <-ctx.Done():
		r.cancel(context.Cause(ctx))
		return nil, context.Cause(ctx)
	}
}

// Close implements rowSource.
func (r *runningResult) Close() error {
	r.cancel(errClosed)
	r.dropHeld()
	for rec := range r.rows {
		rec.Release()
	}
	if err := r.wait(); err != nil && !errors.Is(err, errClosed) && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// wait returns the error of the plan after its end, and ends the statement.
func (r *runningResult) wait() error {
	if !r.waited {
		r.err, r.waited = <-r.ended, true
		if !r.s.more {
			r.s.c.leave(r.s.run, outcome(r.err))
		}
	}
	return r.err
}

// Progress implements rowSource. The planner's warnings come before those of the run.
func (r *runningResult) Progress() dispatch.Progress {
	p := withParts(r.plan, r.s.asked.Count(r.query.Load().Progress()))
	p.Stats.Warnings = append(p.Stats.Warnings, timeHints(r.proposals, p)...)
	if len(r.s.warned)+len(p.Stats.Warnings) > 0 {
		p.Stats.Warnings = r.s.run.hideAll(append(append([]string{}, r.s.warned...), p.Stats.Warnings...)...)
	}
	return p
}

// errClosed ends a query whose reader needs no more rows.
var errClosed = errors.New("the result was closed")

// outcome returns the error that the history shows: a query whose reader had enough has not failed.
func outcome(err error) error {
	if errors.Is(err, errClosed) {
		return nil
	}
	return err
}

// Running describes the running statements that the user may see, the latest first. It is called again and again while somebody watches, so it
// reads no history.
func (n *Conn) Running(ctx context.Context) ([]*history.Statement, error) {
	who, err := n.watcher(ctx)
	if err != nil {
		return nil, err
	}
	out := []*history.Statement{}
	for _, r := range own(who, n.coord.Queries(), func(r *Running) string { return r.User }) {
		out = append(out, shown(who, n.coord.describe(r, n.coord.cfg.Machine.Now())))
	}
	slices.Reverse(out)
	return out, nil
}

// Progress returns how far the statement is that the connection runs, also before Query has returned; nothing if no plan has started.
func (n *Conn) Progress() dispatch.Progress {
	c := n.coord
	c.mu.Lock()
	var progress func() dispatch.Progress
	for _, r := range c.queries {
		if r.conn == n && r.planned != nil && !r.closed.Load() {
			progress = r.Progress
		}
	}
	c.mu.Unlock()
	if progress == nil {
		return dispatch.Progress{}
	}
	return progress()
}

// Statement describes a statement that is running or has ended. The error is of kind NOT_FOUND if there is none that the user may see.
func (n *Conn) Statement(ctx context.Context, id string) (*history.Statement, error) {
	running, err := n.Running(ctx)
	if err != nil {
		return nil, err
	}
	with := func(q *history.Statement) bool { return q.ID == id }
	if i := slices.IndexFunc(running, with); i >= 0 {
		return running[i], nil
	}
	past, err := n.coord.cfg.History.All()
	if err != nil {
		return nil, err
	}
	who, err := n.watcher(ctx)
	if err != nil {
		return nil, err
	}
	past = own(who, past, func(q *history.Statement) string { return q.User })
	if i := slices.IndexFunc(past, with); i >= 0 {
		return shown(who, past[i]), nil
	}
	return nil, diag.Errorf(diag.NotFound, "no query %q runs or is in the history", id)
}

// watcher returns what the user may see; nil: everything.
func (n *Conn) watcher(ctx context.Context) (*privileges.Set, error) {
	snap, err := n.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return n.rights(snap), nil
}

// shown returns what who may know of q: of a closed plan no figures, no plan and no error.
func shown(who *privileges.Set, q *history.Statement) *history.Statement {
	if !q.Closed || who == nil || who.Admin() {
		return q
	}
	return &history.Statement{ID: q.ID, User: q.User, Client: q.Client, State: q.State, SQL: q.SQL, Started: q.Started, Wall: q.Wall, Rows: q.Rows, Kind: q.Kind}
}
