package coord

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/statement/access"
	"github.com/winnowdb/winnow/cluster/statement/execution"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/warning"
)

// Result holds the rows of a statement, and metrics of the run. It must be closed.
type Result struct {
	// Schema describes the result's columns, with the types of exec/values/datatype. It has no fields for a statement without rows.
	Schema *arrow.Schema
	// Header describes them in Trino's terms.
	Header bind.Header
	// ID is the ID of the statement while it runs; "" if it has ended.
	ID string
	// Permit must be checked by front ends that store rows, before they send them. It is nil for a write, whose outcome
	// the client must learn.
	Permit *access.Permit
	// Written describes what a statement without rows has committed.
	Written Written
	// Waited is how long the statement was queued.
	Waited time.Duration

	out     atomic.Pointer[execution.Output] // replaced by restart
	restart restart                          // nil unless the statement is a query
	redact  func(error) error                // takes the secrets out of an error; nil: there are none
	summary Summary
	meter   *meter.Meter // nil if the user may not see the metrics
	now     func() time.Time
	once    sync.Once
	reading sync.Mutex // held by Next and Close

	report *execution.Statement // set in the run of a report, whose statement may start again; see Evidence

	strict   bool
	mistake  string                                         // see withMistake
	lossesOf func(arrow.Record, *arrow.Schema) warning.List // see ReportLosses
	losses   warning.List
}

// Written is the output of a write.
type Written struct {
	Rows  int64 // unlike Summary.Changed, it also counts the rows of an export
	Files []string
}

// newResult returns a Result that contains the rows of out. tracked may be nil if the rows were not computed by a plan.
func (c *Coordinator) newResult(out *execution.Output, tracked *tracker.Statement) *Result {
	r := &Result{Schema: out.Schema, Header: bind.HeaderOf(out.Schema.Fields()...), now: c.cfg.Machine.Now}
	r.out.Store(out)
	if out.Plan != nil {
		r.summary.started = tracked.Started
	} else {
		r.summary.started = r.now()
	}
	if out.Running {
		r.ID, r.redact = tracked.ID, tracked.Redact
	}
	return r
}

func (s *statement) result(out *execution.Output) *Result {
	r := s.conn.coord.newResult(out, s.Tracked)
	r.strict, r.Waited = s.Session.Strict(), s.Tracked.Waited()
	r.meter = &s.Tracked.Meter
	if s.Report != nil {
		r.report = s.Statement
	}
	if s.writes == nil || !s.writes.Changed {
		r.Permit = s.permit
	}
	return r
}

// lines returns a result with one column and a row per line.
func (s *statement) lines(column string, lines []string) *Result {
	return s.result(execution.Lines(column, lines))
}

// noRows returns err if it is not nil, and otherwise an empty result.
func (s *statement) noRows(err error) (*Result, error) {
	if err != nil {
		return nil, err
	}
	return s.result(execution.NoRows()), nil
}

// Next returns the next batch, which has at least one row; the caller releases it. It returns io.EOF after the last batch.
func (r *Result) Next(ctx context.Context) (arrow.Record, error) {
	r.reading.Lock()
	defer r.reading.Unlock()
	if err := r.Permit.Revoked(); err != nil {
		r.stop()
		return nil, err
	}
	for {
		rec, err := r.out.Load().Next(ctx)
		if err != nil && r.restart != nil {
			if err = r.restart(ctx, r, err); err == nil {
				continue
			}
		}
		if err == nil && r.lossesOf != nil {
			err = r.noteLosses(rec)
		}
		if err != nil {
			r.stop()
			err = withMistake(r.clean(err), r.mistake)
			return nil, cmp.Or(r.Permit.Revoked(), err) // restricted users may know that reason too
		}
		if rec.NumRows() > 0 {
			r.summary.Rows += rec.NumRows()
			return rec, nil
		}
		rec.Release()
	}
}

// ReportLosses is for callers that convert the batches. What f returns for a batch becomes warnings of the result.
func (r *Result) ReportLosses(f func(arrow.Record, *arrow.Schema) warning.List) { r.lossesOf = f }

// noteLosses adds the warnings about the conversion of rec. It releases rec if strict mode refuses them.
func (r *Result) noteLosses(rec arrow.Record) error {
	r.losses.AddNew(r.lossesOf(rec, r.Schema)...)
	if !r.strict || len(r.losses) == 0 {
		return nil
	}
	rec.Release()
	return warning.Refusal(r.losses)
}

func (r *Result) stop() {
	if r.summary.stopped.IsZero() {
		r.summary.stopped = r.now()
	}
}

// Close ends the statement, and returns when all its work has stopped. It may be called twice.
func (r *Result) Close() error {
	var err error
	r.once.Do(func() {
		r.reading.Lock()
		defer r.reading.Unlock()
		r.stop()
		err = r.clean(r.out.Load().Close())
	})
	return err
}

func (r *Result) clean(err error) error {
	if r.redact == nil {
		return err
	}
	return r.redact(err)
}

// Progress returns the progress of the statement.
func (r *Result) Progress() dispatch.Progress { return r.out.Load().Progress() }

// Summary returns the metrics so far.
func (r *Result) Summary() Summary {
	s := r.summary
	end := s.stopped
	if end.IsZero() {
		end = r.now()
	}
	s.Elapsed, s.Requests = end.Sub(s.started), r.meter.Usage()
	out := r.out.Load()
	s.Stats = out.Progress().Stats
	if len(s.Stats.GetCodedWarnings())+len(r.losses) > 0 {
		s.Stats = dispatch.CopyStats(s.Stats) // those of a result in memory are shared
		s.Stats.Warn(r.losses...)
		s.Stats.AddWarningTexts()
	}
	s.Engine, s.EngineID = out.Remote.Identity()
	if s.Cached = out.Cached; out.Plan != nil {
		s.Scans, s.PartitionsKept, s.PartitionsTotal = out.Plan.Count()
		s.PrunedByTime = out.Plan.PrunesByTime()
	}
	return s
}
