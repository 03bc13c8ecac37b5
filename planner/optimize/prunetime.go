package optimize

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// This file is the part of prunePartitions that relates conditions on times to the dates of partitions and paths.

// rowsOn returns the conditions of the scan and those above it as a filter on one time column, which may be nil. It
// also reports whether they restrict that column or a partition column.
func (k *keyFilter) rowsOn(time *timecolumn.Column) (r *rowFilter, restricts bool) {
	r = &rowFilter{keys: k, time: time}
	conds := logical.Conditions{Own: k.scan.Filters, Outer: k.outer}
	if time != nil {
		conds = k.stated()
	}
	for _, f := range conds.Own {
		if !k.takes(f) && r.add(f) {
			restricts = true
		}
	}
	for _, f := range conds.Outer {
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

// overrule finds the files whose rows meet the conditions although their paths do not.
func (k *keyFilter) overrule(ctx context.Context) (err error) {
	if k.timed != nil {
		k.detours, err = k.findDetours(ctx, k.meetConditions, false)
	}
	return err
}

// keepTimes implements logical.FileFilter.Times.
func (k *keyFilter) keepTimes(ctx context.Context, rows []timecolumn.Range) ([]bool, error) {
	return keepAny(k.meetConditions, k.detours.keep)(ctx, rows)
}

// relyOnConditions is relyOn for a scan that is pruned by its conditions alone.
func (k *keyFilter) relyOnConditions(ctx context.Context) error {
	if k.timed == nil {
		return nil
	}
	saves, err := k.relyOn(ctx, k.keepTimes)
	if !saves {
		k.timed = nil
	}
	return err
}

// narrowByTime sets keep[i] to false for each partition i that its time rules out. keys is the record that is
// passed to a catalog.Pruner, and typed holds its partition columns cast to their declared types.
func (k *keyFilter) narrowByTime(ctx context.Context, keys, typed arrow.Record, keep []bool) error {
	if k.timed == nil {
		return nil
	}
	rows, inTime := k.timed[0].times(keys, int(typed.NumCols())), slices.Clone(keep)
	for _, r := range k.timed {
		if err := r.test(ctx, typed.Columns(), rows, inTime); err != nil {
			return err
		}
	}
	for i := range keep {
		keep[i] = inTime[i] || (keep[i] && k.detours.through(rows[i]))
	}
	return nil
}

// meetConditions is the keepFunc of the conditions.
func (k *keyFilter) meetConditions(ctx context.Context, rows []timecolumn.Range) ([]bool, error) {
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
	return kept, err
}
