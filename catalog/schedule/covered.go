package schedule

import (
	"math"
	"slices"
	"time"
)

// Span is a time range that is covered by successful runs of a scheduled query. Consecutive runs are merged into one span, so the spans take little
// space and are retained for as long as the query exists.
type Span struct {
	After, Until time.Time // the times in (After, Until]; if both are equal, only that time
	// When and Zone limit the span to the times of that schedule. They are empty for a statement with ${run.previous}, which has read everything
	// in between.
	When, Zone string `json:",omitempty"`
}

func (p Span) single() bool { return p.After.Equal(p.Until) }

func (p Span) contains(t time.Time) bool {
	return t.Equal(p.Until) || t.After(p.After) && t.Before(p.Until)
}

// sameDay is an upper bound on the distance between two times on the same calendar day, in any two time zones.
const sameDay = 50 * time.Hour

// has reports whether p covers the run at time t of the given schedule. Daily schedules are compared by day, so past days stay covered after a daily
// query is moved to another hour.
func (p Span) has(t Time, when *Schedule) (bool, error) {
	if p.When == "" || t.At.Before(p.After.Add(-sameDay)) || t.At.After(p.Until.Add(sameDay)) {
		return p.contains(t.At), nil
	}
	then, err := (&Query{When: p.When, Zone: p.Zone}).Schedule()
	if err != nil {
		return false, err
	}
	if !then.Daily() || !when.Daily() {
		return p.contains(t.At) && then.Includes(t.At), nil
	}
	day := t.Clock.Truncate(24 * time.Hour)
	ran := then.Next(then.instant(day).Add(-time.Second))
	return ran.Clock.Truncate(24*time.Hour).Equal(day) && p.contains(ran.At), nil
}

// spanOf returns the times that e covers if it succeeds.
func spanOf(q *Query, when *Schedule, e *Execution) Span {
	p := Span{After: e.Planned, Until: e.Planned}
	if q.ReadsRange() {
		if after := when.instant(e.Previous); after.Before(p.Until) {
			p.After = after
		}
	} else if when.Includes(e.Planned) {
		p.After, p.When, p.Zone = when.Before(Time{At: e.Planned, Clock: e.Clock}).At, q.When, q.Zone
	}
	return p
}

// join adds p to spans, which are sorted by Until, and merges it with the spans of the same kind that it touches.
func join(spans []Span, p Span) []Span {
	spans = slices.DeleteFunc(spans, func(o Span) bool {
		if o.When != p.When || o.Zone != p.Zone || o.After.After(p.Until) || p.After.After(o.Until) {
			return false
		}
		if o.single() && !p.contains(o.Until) || p.single() && !o.contains(p.Until) {
			return false
		}
		if o.After.Before(p.After) {
			p.After = o.After
		}
		if o.Until.After(p.Until) {
			p.Until = o.Until
		}
		return true
	})
	at, _ := slices.BinarySearchFunc(spans, p, func(a, b Span) int { return a.Until.Compare(b.Until) })
	return slices.Insert(spans, at, p)
}

// Cover records that e, a run of q, has succeeded.
func Cover(s State, q *Query, e *Execution) error {
	when, err := q.Schedule()
	if err != nil {
		return err
	}
	p := spanOf(q, when, e)
	spans, err := s.Covered(q.ID, p.After)
	if err != nil {
		return err
	}
	return s.PutCovered(q.ID, p.After, join(spans, p))
}

// CoverHistory builds the covered spans of q from its execution history, for a catalog that did not record spans.
func CoverHistory(s State, q *Query) error {
	ended, err := s.History(q.ID, time.Time{}, time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), math.MaxInt)
	if err != nil {
		return err
	}
	for _, e := range slices.Backward(ended) {
		if e.Status != Done {
			continue
		}
		if err := Cover(s, q, e); err != nil {
			return err
		}
		if e.Clock.After(q.Previous) {
			q.Previous = e.Clock
		}
	}
	return s.PutQuery(q)
}

// taken returns the spans that q has already covered or that its unfinished runs will cover. It omits spans that end well before the given time.
func taken(s State, q *Query, when *Schedule, since time.Time) ([]Span, error) {
	spans, err := s.Covered(q.ID, since.Add(-sameDay))
	if err != nil {
		return nil, err
	}
	open, err := s.Open(q.ID)
	for _, e := range open {
		if !e.Planned.Before(since.Add(-sameDay)) {
			spans = join(spans, spanOf(q, when, e))
		}
	}
	return spans, err
}

// covers reports whether any of spans includes the run at t.
func covers(spans []Span, t Time, when *Schedule) (bool, error) {
	for _, p := range spans {
		if has, err := p.has(t, when); has || err != nil {
			return has, err
		}
	}
	return false, nil
}

// run is the time range of an execution: it starts at the previous run's time and ends at its own scheduled time.
type run struct{ previous, time Time }

// missing returns the runs that are needed for the part of r that spans do not cover. For a statement that uses ${run.previous}, it returns one run per
// gap.
func missing(spans []Span, q *Query, when *Schedule, r run) ([]run, error) {
	var ranges, others []Span
	readsRange := q.ReadsRange()
	for _, p := range spans {
		if readsRange && p.When == "" && !p.single() {
			ranges = append(ranges, p)
		} else if !readsRange || !p.single() {
			others = append(others, p)
		}
	}
	if has, err := covers(others, r.time, when); has || err != nil {
		return nil, err
	}
	var gaps []run
	for _, p := range ranges {
		if !p.Until.After(r.previous.At) || !p.After.Before(r.time.At) {
			continue
		}
		if p.After.After(r.previous.At) {
			gaps = append(gaps, run{r.previous, Time{At: p.After, Clock: when.Clock(p.After)}})
		}
		r.previous = Time{At: p.Until, Clock: when.Clock(p.Until)}
	}
	if r.previous.At.Before(r.time.At) {
		gaps = append(gaps, r)
	}
	return gaps, nil
}

// Backfill creates executions of q for the given times, which must be sorted and in the past. It returns the number of executions created. It skips
// times that other runs cover, so that their rows are not added twice. Passing again=true disables this skipping.
func Backfill(s State, q *Query, times []Time, now time.Time, again bool) (added int, err error) {
	when, err := q.Schedule()
	if err != nil {
		return 0, err
	}
	if err := Enter(s, q, now); err != nil { // the runs that are due count as coming
		return 0, err
	}
	previous := when.Before(times[0])
	spans, err := taken(s, q, when, previous.At)
	if err != nil {
		return 0, err
	}
	for _, t := range times {
		runs := []run{{previous, t}}
		if !again {
			if runs, err = missing(spans, q, when, runs[0]); err != nil {
				return 0, err
			}
		}
		for _, r := range runs {
			e, err := Again(s, q, r.time, r.previous.Clock)
			if err == nil && again { // even if only the targets know of the first run
				e.Key = e.Run
				err = s.Put(e)
			}
			if err != nil {
				return 0, err
			}
		}
		added, previous = added+len(runs), t
	}
	return added, nil
}
