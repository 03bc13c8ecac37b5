package execution

import (
	"context"
	"iter"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/follow"
	"github.com/winnowdb/winnow/planner/fragment"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file lets TAIL list only the newest folders of a table whose paths have dates.

// archive describes the dates in the paths of a followed table.
type archive struct {
	order *timecolumn.Column // nil: there are none
	large bool               // it has too many files to list them all in each round
}

// findArchives surveys the tables of n. This happens once, so that all rounds agree on which files are old.
func (t *tail) findArchives(ctx context.Context, n logical.Node) error {
	t.s.archives = map[string]archive{}
	if infers, ok := settings.InferTime.Lookup(t.s.Session.Settings); ok && !infers {
		return nil
	}
	for _, scan := range optimize.Partitions(n) {
		// After an error all files are listed, which reports it if it concerns them.
		dates, _ := doctor.SurveyDates(ctx, t.s.Set, scan.Table, scan.Recursive)
		if dates == nil || (dates.Complete && dates.Undated > 0) { // rotated files beside the current one
			continue
		}
		order, err := timecolumn.Of(scan.Table)
		if err != nil {
			return err
		}
		if order == nil && t.s.hidden { // this user would not get the warning
			continue
		}
		watchesAll := t.Follow && order == nil && !t.s.mayGuess(scan)
		if order == nil {
			order = dates.Order()
		}
		t.s.archives[archiveKey(scan.Table)] = archive{order, !dates.Complete && !watchesAll}
	}
	return context.Cause(ctx)
}

func archiveKey(t *catalog.Table) string { return t.FullName() + " " + t.Location }

// newestFirst yields the files of a scan whose rows can be later than since, which may be zero.
func (t *tail) newestFirst(ctx context.Context, scan *tailScan, since time.Time) iter.Seq2[logical.File, error] {
	ordered := *scan.plan
	ordered.Pruned = new(*ordered.Pruned)
	ordered.Pruned.Filter.Time = scan.Order
	ordered.Pruned.Filter.Times = func(_ context.Context, rows []timecolumn.Range) ([]bool, error) {
		keep := make([]bool, len(rows))
		for i, r := range rows {
			keep[i] = !r.Known() || r.To.After(since)
		}
		return keep, nil
	}
	return lazyFiles{s: t.s, following: true}.ByTime(ctx, &ordered, true)
}

// recentFiles returns the files in the folders that can still receive some: those whose rows can be as late as rows
// of the newest file. The horizon follows the files and not the clock, so a delivery that catches up loses nothing.
func (t *tail) recentFiles(ctx context.Context, scan *tailScan) (files []logical.File, err error) {
	begins := scan.horizon.IsZero()
	horizon := scan.horizon
	// A writer with a wrong clock must not move the horizon past the folders of the others.
	latest := t.s.executor.Machine.Now().Add(-scan.Order.Slack)
	for f, err := range t.newestFirst(ctx, scan, scan.horizon) {
		if err != nil {
			return nil, err
		}
		if f.Rows.Known() && f.Rows.From.Before(latest) {
			if begins && t.Rows >= 0 && !f.Rows.To.After(horizon) {
				break
			}
			if from := f.Rows.From.Add(min(0, scan.Order.Slack-time.Hour)); from.After(horizon) {
				horizon = from
			}
		}
		files = append(files, f)
	}
	scan.horizon = horizon
	if begins && t.Follow {
		lag := scan.Order.Slack + max(scan.Order.Slack, time.Hour)
		t.metrics.warn(warning.Following.Newf("only the newest folders of %s are watched, "+
			"so a late file whose path is dated more than %.0fh before the newest one is missed: set %s=false to watch all",
			scan.plan.Table.Name, lag.Hours(), settings.InferTime.Key))
	}
	return files, nil
}

// listFiles starts a round of table with the given files of a scan.
func (t *tail) listFiles(ctx context.Context, table *follow.Table, scan *tailScan, files []logical.File) error {
	over := scan.plan.Over(files)
	return table.List(ctx, fragment.Source(over), scan.spec, t.s.Splits().For(over))
}

// older continues the search for the last records behind the horizon, one period at a time.
func (t *tail) older(ctx context.Context, scan *tailScan, emit follow.Emit, enough func() bool) error {
	table := scan.Behind()
	defer table.Close()
	var period []logical.File
	search := func() (done bool, err error) {
		if err = t.listFiles(ctx, table, scan, period); err == nil {
			done, err = table.Old(ctx, emit, enough)
		}
		period = nil
		return done || err != nil, err
	}
	for f, err := range t.newestFirst(ctx, scan, time.Time{}) {
		if err != nil {
			return err
		}
		if len(period) > 0 && f.Rows != period[0].Rows {
			if done, err := search(); done {
				return err
			}
		}
		if f.Rows.Known() && !f.Rows.To.After(scan.horizon) {
			period = append(period, f)
		}
	}
	_, err := search()
	return err
}
