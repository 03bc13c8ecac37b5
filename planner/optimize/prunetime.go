package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file is the part of prunePartitions that relates conditions on times to the dates of partitions and paths.

// rowsOn returns the conditions of the scan and those above it as a filter on one time column, which may be nil. It
// also reports whether they restrict that column or a partition column.
func (k *keyFilter) rowsOn(time *timecolumn.Column) (r *rowFilter, restricts bool) {
	r = &rowFilter{keys: k, time: time}
	for _, f := range k.scan.Filters {
		if !k.takes(f) && r.add(f) {
			restricts = true
		}
	}
	for _, f := range k.outer {
		if r.addOuter(f) {
			restricts = true
		}
	}
	return r, restricts
}

// useTime lets conditions prune by time, which may be nil. It reports whether they restrict the time.
func (k *keyFilter) useTime(time *timecolumn.Column) (restricted bool) {
	if k.time = time; time == nil {
		return false
	}
	for _, column := range time.Related(k.scan.Table, k.env.Session.Zone) {
		if r, restricts := k.rowsOn(column); r.timeID != 0 {
			k.timed = append(k.timed, r)
			restricted = restricted || restricts
		}
	}
	return restricted
}

// eventColumns returns stand-ins for the columns that hold the event time. They serve to recognize uses of that time
// before anything is spent on inferring how it relates to the paths.
func eventColumns(s *logical.Scan) []*timecolumn.Column {
	e := eventtime.Of(s.Table)
	if e == nil {
		return nil
	}
	columns := []*timecolumn.Column{{Name: eventtime.Name, Index: -1}, {Name: eventtime.UTCName, Index: -1}}
	first := e.Sources[0][0]
	for i, c := range s.Table.Columns {
		if c.Name == first.Column {
			columns = append(columns, &timecolumn.Column{Name: first.Name(), Index: i, Path: first.Path})
		}
	}
	return columns
}

// inferTime looks for a time column that the table does not declare, if the conditions restrict the event time or if
// the rows are wanted in its order. key is the expression of that order, or nil.
func (k *keyFilter) inferTime(ctx context.Context, key expr.Expr) error {
	unconditional := key == nil && len(k.scan.Filters)+len(k.outer) == 0
	if k.time != nil || k.env.Files == nil || unconditional {
		return nil
	}
	used := slices.ContainsFunc(eventColumns(k.scan), func(c *timecolumn.Column) bool {
		r, restricts := k.rowsOn(c)
		return (restricts && r.timeID != 0) || r.readsTime(key, c.Path)
	})
	if !used || k.choosesDays() {
		return nil
	}
	time, err := k.env.Files.InferTime(ctx, k.scan)
	k.useTime(time)
	return err
}

// choosesDays reports whether the query selects days by partition columns. Its author then knows the folders, and may
// include some on purpose, for their late rows.
func (k *keyFilter) choosesDays() bool {
	days := timecolumn.DayColumns(k.scan.Table)
	return slices.ContainsFunc(k.conds, func(cond expr.Expr) bool {
		return slices.ContainsFunc(expr.Columns(cond), func(id uint32) bool { return slices.Contains(days, k.key(id)) })
	})
}

// keepTimes implements logical.FileFilter.Times.
func (k *keyFilter) keepTimes(ctx context.Context, rows []timecolumn.Range) ([]bool, error) {
	keep := slices.Repeat([]bool{true}, len(rows))
	for _, r := range k.timed {
		if err := r.test(ctx, nil, rows, keep); err != nil {
			return nil, err
		}
	}
	return keep, nil
}

// byLocation removes the partitions that the dates in their locations rule out.
func (k *keyFilter) byLocation(ctx context.Context, parts []logical.Partition) ([]logical.Partition, error) {
	if k.timed == nil || k.time.Layout == nil || len(parts) == 0 {
		return parts, nil
	}
	rows := make([]timecolumn.Range, len(parts))
	for i, p := range parts {
		rows[i] = k.time.RowsAt(p.Values, p.Location, len(p.Location))
	}
	keep, err := k.keepTimes(ctx, rows)
	var kept []logical.Partition
	for i, wanted := range keep {
		if wanted {
			kept = append(kept, parts[i])
		}
	}
	if len(kept) < len(parts) {
		k.relied()
	}
	return kept, err
}

// relied tells the user that files were skipped by their dates, unless the table declares that this is safe.
func (k *keyFilter) relied() {
	if k.time.Notice != "" {
		k.env.Warn(warning.PrunedByPath.New(k.time.Notice))
	}
}
