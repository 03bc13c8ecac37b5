package filesource

import (
	"context"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// timeFilter applies the conditions of a query to the dates in paths. A nil timeFilter keeps everything.
type timeFilter struct {
	logical.FileFilter

	mu       sync.Mutex
	verdicts map[layout.Period]bool
}

func newTimeFilter(f logical.FileFilter) *timeFilter {
	if f.Times == nil || f.Time.Layout == nil {
		return nil
	}
	return &timeFilter{FileFilter: f, verdicts: map[layout.Period]bool{{}: true}}
}

// keeps reports for each period whether the files that are named after it can have wanted rows.
func (f *timeFilter) keeps(ctx context.Context, periods ...layout.Period) ([]bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var fresh []layout.Period
	var rows []timecolumn.Range
	for _, p := range periods {
		if _, ok := f.verdicts[p]; !ok {
			f.verdicts[p] = true
			fresh, rows = append(fresh, p), append(rows, f.Time.RowsIn(p))
		}
	}
	if len(fresh) > 0 {
		verdicts, err := f.Times(ctx, rows)
		if err != nil {
			return nil, err
		}
		for i, p := range fresh {
			f.verdicts[p] = verdicts[i]
		}
	}
	keep := make([]bool, len(periods))
	for i, p := range periods {
		keep[i] = f.verdicts[p]
	}
	return keep, nil
}

// keepInTime removes the items that f rules out. dated returns a path, of which the first n bytes date an item.
func keepInTime[T any](ctx context.Context, f *timeFilter, items []T, dated func(T) (path string, n int)) ([]T, error) {
	if f == nil {
		return items, nil
	}
	periods := make([]layout.Period, len(items))
	for i, item := range items {
		periods[i] = f.Time.Period(dated(item))
	}
	keep, err := f.keeps(ctx, periods...)
	if err != nil {
		return nil, err
	}
	kept := items[:0]
	for i, item := range items {
		if keep[i] {
			kept = append(kept, item)
		}
	}
	return kept, nil
}

// divides reports whether the names below folder are likely to rule out some of it. They are not if both its first
// and its last hour are wanted.
func (f *timeFilter) divides(ctx context.Context, folder string) (bool, error) {
	if f == nil || !f.Time.DatedBelow(folder) {
		return false, nil
	}
	p := f.Time.Period(folder, len(folder))
	if !p.Known() {
		return true, nil
	}
	keep, err := f.keeps(ctx, hourFrom(p.From), hourFrom(p.To.Add(-time.Hour)))
	return slices.Contains(keep, false), err
}

func hourFrom(t time.Time) layout.Period { return layout.Period{From: t, To: t.Add(time.Hour)} }

// seek is for a sorted listing that has reached the path at. If the date in its name is ruled out, seek returns the
// start that the name would have with the next wanted date. It returns "" if there is nothing to jump to.
func (f *timeFilter) seek(ctx context.Context, at string) (string, error) {
	if f == nil {
		return "", nil
	}
	folder, name := path.Split(at)
	stamp, p := layout.FindStamp(name), f.Time.Period(at, len(at))
	if !p.Known() || p != stamp.Period() {
		return "", nil
	}
	// Bisection finds the longest time from p on in which nothing is wanted.
	const farthest = 1 << 17 // hours
	free := p.From
	for step := farthest * time.Hour; step >= time.Hour; step /= 2 {
		keep, err := f.keeps(ctx, layout.Period{From: p.From, To: free.Add(step)})
		if err != nil {
			return "", err
		}
		if !keep[0] {
			free = free.Add(step)
		}
	}
	// The last digit is left out, so that a name that ends with the date is not missed.
	to := folder + stamp.With(name, free)
	to = to[:len(to)-1]
	if free.Sub(p.From) > farthest*time.Hour || to <= at {
		return "", nil
	}
	return to, nil
}
