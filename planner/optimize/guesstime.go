package optimize

import (
	"context"
	"slices"
	"time"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file is the part of prunePartitions for tables that declare no time column.

// eventColumns returns stand-ins for the columns that hold the event time. They serve to recognize uses of that time
// before anything is spent on inferring how it relates to the paths.
func eventColumns(s *logical.Scan) []*timecolumn.Column {
	e := eventtime.Of(s.Table)
	if e == nil {
		return nil
	}
	columns := []*timecolumn.Column{{Name: eventtime.Name, Index: -1}, {Name: eventtime.UTCName, Index: -1}}
	first := e.Sources[0][0]
	if i := s.Table.ColumnIndex(first.Column); i >= 0 {
		columns = append(columns, &timecolumn.Column{Name: first.Name(), Index: i, Path: first.Path})
	}
	return columns
}

// inferTime looks for a time column that the table does not declare, if the conditions restrict the event time or if
// the rows are wanted in its order. key is the expression of that order, or nil.
func (k *keyFilter) inferTime(ctx context.Context, key expr.Expr) error {
	filtered := len(k.stated().Own)+len(k.stated().Outer) > 0
	if k.scan.Exact {
		return nil
	}
	if k.time != nil || k.env.Files == nil || (key == nil && !filtered) {
		return nil
	}
	k.byEventTime = slices.ContainsFunc(eventColumns(k.scan), func(c *timecolumn.Column) bool {
		r, restricts := k.rowsOn(c)
		if key != nil {
			return r.readsTime(key, c.Path)
		}
		return restricts && r.timeID != 0
	})
	if !k.byEventTime || k.choosesDays() {
		return nil
	}
	time, err := k.env.Files.InferTime(ctx, k.scan, key == nil || !filtered)
	if time == nil || err != nil {
		return err
	}
	k.useTime(time)
	return k.overrule(ctx)
}

// choosesDays reports whether the query selects days by partition columns. Its author then knows the folders, and may
// include some on purpose, for their late rows.
func (k *keyFilter) choosesDays() bool {
	days := timecolumn.DayColumns(k.scan.Table)
	isDay := func(id uint32) bool { return slices.Contains(days, k.key(id)) }
	return slices.ContainsFunc(k.conds, func(cond expr.Expr) bool {
		return !isDerived(k.scan, cond) && slices.ContainsFunc(expr.Columns(cond), isDay)
	})
}

// ifDeclared implements logical.Scan.IfDeclared for the conditions of the scan.
func (k *keyFilter) ifDeclared(ctx context.Context, time *timecolumn.Column, rows []timecolumn.Range) ([]bool, error) {
	with := &keyFilter{env: k.env, scan: k.scan, outer: k.outer}
	with.useTime(time)
	return with.meetConditions(ctx, rows)
}

// relyOn is called before a scan reads only the files whose paths keep wants. If that rests on a guess, it tells the
// user how much is skipped unseen. It returns false if the guess would save nothing, and so should not be used.
func (k *keyFilter) relyOn(ctx context.Context, keep keepFunc) (saves bool, err error) {
	guess := k.time.Guess
	if guess == nil {
		return true, nil
	}
	skipped := func(rows []timecolumn.Range) int {
		if err != nil {
			return 0
		}
		var verdicts []bool
		verdicts, err = keep(ctx, rows)
		return len(slices.DeleteFunc(verdicts, func(isKept bool) bool { return isKept }))
	}
	seen, unseen := skipped(guess.Seen), skipped(guess.Unseen)
	if seen+unseen == 0 || (guess.Complete && unseen == 0) {
		return seen > 0, err
	}
	amount, reason := logical.Plural(unseen, "unseen file"), "the dates in their paths"
	if guess.Complete && unseen == 1 {
		reason = "the date in its path"
	}
	switch {
	case !guess.Complete: // the files were not all listed, so they cannot be counted
		amount = "the unseen files of about " + logical.Plural(max(1, skipped(daysOf(guess))), "day")
	case len(k.conds) > 0: // those exclude some of them anyway
		amount = "up to " + amount
	}
	k.env.Warn(warning.PrunedByPath.Newf("skipped %s of %s by %s: set %s=false to read all files",
		amount, k.scan.Table.Name, reason, settings.InferTime.Key))
	return true, err
}

// daysOf returns the days from the oldest file of a guess to the newest.
func daysOf(guess *timecolumn.Guess) (days []timecolumn.Range) {
	all := slices.Concat(guess.Seen, guess.Unseen)
	last := slices.MaxFunc(all, byStart).From
	for day := slices.MinFunc(all, byStart).From; !day.After(last); day = day.Add(24 * time.Hour) {
		days = append(days, timecolumn.Range{From: day, To: day.Add(24 * time.Hour)})
	}
	return days
}
