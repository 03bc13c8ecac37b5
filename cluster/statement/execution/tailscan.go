package execution

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/follow"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// scan runs the plan over the given file ranges of one table scan. It uses a single task, so that the rows keep their order. The statement holds an
// admission slot only during this run.
func (t *tail) scan(ctx context.Context, scan *tailScan, ranges []*winnowpb.FileRange, each func(arrow.Record) error) error {
	if len(ranges) == 0 {
		return nil
	}
	if err := t.s.Tracked.WaitForSlot(ctx); err != nil {
		return err
	}
	defer t.s.Tracked.Pause()
	listed := map[uint32]*splits.Listing{}
	for _, other := range t.scans {
		listed[other.id] = &splits.Listing{}
	}
	listed[scan.id].Splits = []*winnowpb.Split{{ScanId: scan.id, Files: ranges}}
	if scan.plan.Divides != nil && !scan.zoneChecked && !t.s.hidden {
		scan.zoneChecked = true
		doctor.CheckZone(ctx, t.s.Set, scan.plan, listed[scan.id].Splits, t.s.Session.Zone, t.metrics.warn)
	}
	cfg := t.s.queryConfig(t.planned, t.s.Set, listed)
	cfg.Cache, cfg.Fragments = nil, false
	cfg.MayRunHere = ranges[0].Excerpt == nil
	q := dispatch.New(t.planned.Plan, cfg)
	t.publish(q)
	err := q.Run(ctx, func(_ uint32, rec arrow.Record) error { return each(rec) })
	t.metrics.add(q.Progress().Stats)
	kind := diag.KindOf(err)
	damaged := kind == diag.BadFile || kind == diag.Changed
	unreachable := kind == diag.Denied || kind == diag.NotFound || kind == diag.Unavailable
	switch {
	case scan.HasFallback() && (damaged || unreachable):
		err = follow.ErrUnread
	case ranges[0].Excerpt == nil && damaged:
		t.metrics.warn(warning.DamagedFile.New(err.Error()))
		err = follow.ErrUnread
	}
	return cmp.Or(t.s.RefusalWith(t.metrics.copy()), err)
}

// publish makes the plan and its last run visible to observers of the statement.
func (t *tail) publish(q *dispatch.Query) {
	t.query.Store(q)
	t.s.Tracked.SetPlan(&tracker.Plan{Planned: t.planned, Query: q, Engine: t.s.remote.Identity, Progress: t.Progress})
}

// Progress implements Rows. The result includes the newest warnings, for a client that follows the statement.
func (t *tail) Progress() dispatch.Progress {
	stats := t.metrics.copy()
	stats.SetWarnings(t.s.Tracked.RedactWarnings(stats.WarningList()))
	return dispatch.Progress{Stats: stats}
}

// tailMetrics are the metrics of all runs of a TAIL, with its newest warnings.
type tailMetrics struct {
	mu       sync.Mutex
	stats    winnowpb.Stats
	warnings warning.List
	closed   warning.List // each round repeats these, so they would displace the others
}

func (m *tailMetrics) add(run *winnowpb.Stats) {
	for _, w := range run.WarningList() {
		m.warn(w)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	run.SetWarnings(nil)
	op.MergeStats(&m.stats, run)
}

func (m *tailMetrics) warn(w warning.Warning) {
	const most, mostClosed = 50, 100
	m.mu.Lock()
	defer m.mu.Unlock()
	if w.Code == warning.ClosedFiles {
		if len(m.closed) < mostClosed {
			m.closed.AddNew(w)
		}
	} else if !slices.Contains(m.warnings, w) {
		m.warnings = append(m.warnings[max(0, len(m.warnings)+1-most):], w)
	}
}

func (m *tailMetrics) copy() *winnowpb.Stats {
	m.mu.Lock()
	defer m.mu.Unlock()
	stats := &winnowpb.Stats{}
	op.MergeStats(stats, &m.stats)
	stats.SetWarnings(slices.Concat(m.closed, m.warnings))
	return stats
}

// lastRows collects the last N rows of its input. The input arrives in parts, from the newest part to the oldest.
type lastRows struct {
	most  int64
	parts *spool       // a list for each part
	part  int          // the current one
	first arrow.Record // precedes the spool once there have been too many rows
	rows  int64
}

// add adds the next rows of the current part.
func (l *lastRows) add(rec arrow.Record) (err error) {
	if err := l.parts.add(l.part, rec); err != nil {
		return err
	}
	l.rows += rec.NumRows()
	for l.rows > l.most {
		first := l.first
		if first == nil {
			if first, err = l.parts.pop(l.part); err != nil {
				return err
			}
		}
		surplus := min(first.NumRows(), l.rows-l.most)
		l.rows -= surplus
		l.first = nil
		if surplus < first.NumRows() {
			l.first = first.NewSlice(surplus, first.NumRows())
		}
		first.Release()
	}
	return nil
}

// endPart ends a part, and reports whether there are enough rows. No part may follow then.
func (l *lastRows) endPart() bool {
	l.part++
	return l.rows == l.most
}

// drain passes the batches to the callback in the order of their rows.
func (l *lastRows) drain(each func(arrow.Record) error) (err error) {
	if l.first != nil {
		err = each(l.first)
	}
	for l.part >= 0 && err == nil {
		var rec arrow.Record
		if rec, err = l.parts.pop(l.part); rec == nil {
			l.part--
			continue
		}
		err = each(rec)
		rec.Release()
	}
	return err
}

func (l *lastRows) release() {
	if l.first != nil {
		l.first.Release()
	}
	l.parts.close()
}
