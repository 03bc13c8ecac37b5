package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/planner/timecolumn"
)

// This file lets what is known about a file overrule the date in its path.
//
// If a file has wanted rows although its path suggests otherwise, the times that the path suggests count as wanted
// too. So the listing reaches the file like any other, and finds out whether it still exists. It also reaches the
// files of the same period, which often belong to the same backlog.

// keepFunc reports for each range whether a row with such a time can be wanted.
type keepFunc = func(context.Context, []timecolumn.Range) ([]bool, error)

// detours are the times in the paths of such files, sorted by their starts.
type detours []timecolumn.Range

// findDetours returns the detours for the rows that keep wants, and for those without a time if timeless is set.
func (k *keyFilter) findDetours(ctx context.Context, keep keepFunc, timeless bool) (detours, error) {
	if k.env.Files == nil {
		return nil, nil
	}
	wanted := func(extents []timecolumn.Extent) ([]bool, error) { return k.wantsRows(ctx, keep, timeless, extents) }
	files, err := k.env.Files.Known(ctx, k.scan, wanted)
	if err != nil {
		return nil, err
	}
	if k.time.Guess != nil {
		files = append(files, k.time.Guess.BesideGaps...)
	}
	var named detours
	var extents []timecolumn.Extent
	for _, f := range files {
		r := k.time.Named(f)
		if r.Known() && (f.Timeless || !r.Contains(f.Rows)) {
			named, extents = append(named, r), append(extents, f.Extent)
		}
	}
	verdicts, err := wanted(extents)
	var found detours
	for i, isWanted := range verdicts {
		if isWanted {
			found = append(found, named[i])
		}
	}
	slices.SortFunc(found, byStart)
	return slices.Compact(found), err
}

func (k *keyFilter) wantsRows(ctx context.Context, keep keepFunc, timeless bool, extents []timecolumn.Extent) ([]bool, error) {
	wanted := make([]bool, len(extents))
	var values []timecolumn.Range
	var owners []int
	for i, e := range extents {
		wanted[i] = timeless && e.Timeless
		for _, r := range k.time.Values(e) {
			values, owners = append(values, r), append(owners, i)
		}
	}
	verdicts, err := keep(ctx, values)
	for i, isKept := range verdicts {
		wanted[owners[i]] = wanted[owners[i]] || isKept
	}
	return wanted, err
}

func byStart(a, b timecolumn.Range) int { return a.From.Compare(b.From) }

// through reports whether a folder or file whose path allows the times r is on the way to one of the files.
func (d detours) through(r timecolumn.Range) bool {
	if !r.Known() {
		return true
	}
	i, _ := slices.BinarySearchFunc(d, r, byStart)
	for ; i < len(d) && d[i].From.Before(r.To); i++ {
		if r.Contains(d[i]) {
			return true
		}
	}
	return false
}

// keep is the keepFunc that wants only the detours.
func (d detours) keep(_ context.Context, rows []timecolumn.Range) ([]bool, error) {
	keep := make([]bool, len(rows))
	for i, r := range rows {
		keep[i] = d.through(r)
	}
	return keep, nil
}

// keepAny returns the keepFunc or catalog.Pruner that wants what any of the given ones wants. A nil one wants all.
func keepAny[F ~func(context.Context, T) ([]bool, error), T any](list ...F) F {
	if slices.ContainsFunc(list, func(one F) bool { return one == nil }) {
		return nil
	}
	return func(ctx context.Context, items T) (keep []bool, _ error) {
		for _, one := range list {
			verdicts, err := one(ctx, items)
			if err != nil {
				return nil, err
			}
			if keep == nil {
				keep = make([]bool, len(verdicts))
			}
			for i := range keep {
				keep[i] = keep[i] || verdicts[i]
			}
		}
		return keep, nil
	}
}
