package tracker

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/statement/admission"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/progress"
	"github.com/winnowdb/winnow/proto/warning"
)

// Origin describes where a statement comes from.
type Origin struct {
	ID      string // "": the tracker chooses one
	Session *sessions.Session
	Login   string // who has logged in and acts as the user of Session; "" if that user has logged in
	Client  string // name that the client program gives itself
	Quiet   bool   // the statement is in no list and not in the history
}

// Statement is a statement that has not ended.
type Statement struct {
	Origin
	User    string
	Started time.Time
	Rows    atomic.Int64   // number of rows returned so far
	Memory  *budget.Budget // what it holds in this process
	Meter   meter.Meter    // the statement's requests to stores, from all nodes

	Deadlines Deadlines // its limits of run time

	tracker  *Tracker
	sql      string // with its secrets: only SQL may be shown
	trace    string // the client's trace; see history.Statement
	cancel   context.CancelCauseFunc
	pending  *history.Pending // nil if it is quiet
	hidden   atomic.Bool      // see HideStatistics
	warnings atomic.Pointer[warning.List]
	expired  atomic.Bool // see Expired
	quota    admission.Quota
	ended    sync.Once

	counters progress.Counters

	// Tracker.mu guards these.
	plan     *Plan   // the last one that was started; nil: none
	plans    int     // number of plans that were started
	admitted bool    // it has a slot
	queued   bool    // it waits for a slot
	arrived  bool    // it counts in Tracker.arrived
	paused   bool    // its plan goes on without a slot
	counted  bool    // it counts towards the quota of running queries
	release  func()  // allows the files of its snapshot to be removed; nil: it holds none
	fraction float64 // the largest Progress.Fraction that was reported

	waited time.Duration // for slots; Tracker.mu guards it too
}

// Plan is a running plan of a statement.
type Plan struct {
	Planned  *planner.Planned
	Query    *dispatch.Query
	Progress func() dispatch.Progress
	// Engine returns the name of the other engine that computes the rows, and its ID of the query; "" if there is none.
	Engine func() (name, id string)
	// Preliminary means that the plan's rows are needed to build another plan of the statement.
	Preliminary bool

	ramp ramp // guarded by Tracker.mu
}

// Begin registers a statement. The context that it returns ends when End is called or the statement is cancelled.
func (t *Tracker) Begin(ctx context.Context, from Origin, sql string) (context.Context, *Statement) {
	ctx, cancel := context.WithCancelCause(ctx)
	s := &Statement{Origin: from, User: from.Session.User(), Started: t.machine.Now(), tracker: t, sql: sql, trace: traceparent(ctx), cancel: cancel}
	s.Memory = t.opts.Memory.Statement(cancel)
	ctx = budget.NewContext(ctx, s.Memory)
	s.Meter.Outer = meter.FromContext(ctx)
	if s.ID == "" {
		s.ID = t.NewID()
	}
	if !s.Quiet {
		s.pending = t.opts.History.Begin(s.identify)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running[s.ID] = s
	return progress.NewContext(meter.NewContext(ctx, &s.Meter), &s.counters), s
}

// Audit records in the audit log that s is about to run. If it returns an error, the statement must be refused.
func (s *Statement) Audit() error {
	if s.tracker.opts.Audit == nil {
		return nil
	}
	return s.tracker.opts.Audit.Begin(s)
}

// End releases the resources of s, and writes it to the audit log and the history. err is the error of the statement, or nil. Only the first call
// counts.
func (s *Statement) End(err error) { s.ended.Do(func() { s.end(err) }) }

func (s *Statement) end(err error) {
	t := s.tracker
	s.Memory.Close()
	s.ReleaseSlot()
	if t.opts.Audit != nil {
		t.opts.Audit.End(s, s.Rows.Load(), s.Redact(err))
	}
	t.record(s, err)
	if s.ReleaseSnapshot() {
		t.cleanUp()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.running, s.ID)
	s.cancel(nil)
}

// HoldSnapshot notes that s holds a snapshot of the catalog. release is called by ReleaseSnapshot or End.
func (s *Statement) HoldSnapshot(release func()) {
	s.tracker.mu.Lock()
	defer s.tracker.mu.Unlock()
	s.release = release
}

// ReplaceHold replaces the hold of s by one on other files.
func (s *Statement) ReplaceHold(release func()) {
	s.tracker.mu.Lock()
	if s.release != nil { // otherwise s has ended
		s.release, release = release, s.release
	}
	s.tracker.mu.Unlock()
	release()
}

// ReleaseSnapshot drops the snapshot of s, if it has one.
func (s *Statement) ReleaseSnapshot() (held bool) {
	s.tracker.mu.Lock()
	release := s.release
	s.release = nil
	s.tracker.mu.Unlock()
	if release != nil {
		release()
	}
	return release != nil
}

// NextPlanID returns an ID for the next plan of s. Workers use it to distinguish the data of different plans.
func (s *Statement) NextPlanID() string {
	s.tracker.mu.Lock()
	defer s.tracker.mu.Unlock()
	s.plans++
	return fmt.Sprintf("%s.%d", s.ID, s.plans)
}

// SetPlan makes s report the progress of p.
func (s *Statement) SetPlan(p *Plan) {
	s.tracker.mu.Lock()
	defer s.tracker.mu.Unlock()
	s.plan, p.ramp = p, ramp{from: s.fraction, unlisted: math.MaxInt}
}

func (s *Statement) currentPlan() *Plan {
	s.tracker.mu.Lock()
	defer s.tracker.mu.Unlock()
	return s.plan
}

// Progress describes the progress of a statement. It covers the statement's plan, if one has started, and its work outside the plan.
type Progress struct {
	dispatch.Progress
	progress.Counts
	// Fraction is the part of the statement that is done, as all clients show it. It never falls, and is at most MaxFraction.
	Fraction float64
	// Provisional means that there is more input of unknown size, so Fraction says nothing about the time left.
	Provisional bool
}

// Progress returns the progress of s.
func (s *Statement) Progress() Progress {
	out := Progress{Counts: s.counters.Counts()}
	if p := s.currentPlan(); p != nil {
		out.Progress = p.Progress()
		out.Fraction, out.Provisional = s.advance(p, out.Progress), p.Preliminary || out.Unlisted > 0
	}
	return out
}

// HideStatistics records that s reads data that its user may see only in part. The statement's metrics, plan and error are then shown only to
// administrators.
func (s *Statement) HideStatistics() { s.hidden.Store(true) }

// VisibleProgress returns the progress of s as its user may see it. After HideStatistics, that is the zero Progress.
func (s *Statement) VisibleProgress() Progress {
	if s.hidden.Load() {
		return Progress{}
	}
	return s.Progress()
}
