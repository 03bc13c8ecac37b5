package schedule

import (
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// Change sets the cron expression and the time zone of q. If both the old and the new schedule run at most once a day, the change neither repeats nor
// skips today's run.
func (q *Query) Change(when, zone string, now time.Time) error {
	old, err := q.Schedule()
	if err != nil {
		return err
	}
	q.When, q.Zone = when, zone
	next, err := q.Schedule()
	if err != nil {
		return err
	}
	ran := q.Entered
	q.Entered = now
	if !old.Daily() || !next.Daily() {
		return nil
	}
	today := func(t time.Time) bool {
		return !t.IsZero() && next.Clock(t).Format(time.DateOnly) == next.Clock(now).Format(time.DateOnly)
	}
	first := next.Next(now)
	switch start := next.instant(next.Clock(now).Truncate(24 * time.Hour)); {
	case today(ran) && today(first.At):
		q.Entered = first.At // today's run is done
	case !today(ran) && today(old.Next(now).At) && !today(first.At):
		q.Entered = start.Add(-time.Second) // its new time has passed, so it runs now
	}
	return nil
}

// Order checks the dependencies of q on other scheduled queries. It returns an error if a dependency does not exist, or if a query depends on itself,
// directly or indirectly.
func Order(s State, q *Query) error {
	all, err := s.Queries()
	if err != nil {
		return err
	}
	names := make([]string, len(all))
	after := map[string][]string{}
	for i, o := range all {
		names[i] = o.Name
		after[o.Name] = o.After()
	}
	after[q.Name] = q.After()
	for _, name := range q.After() {
		if after[name] == nil && !slices.Contains(names, name) && name != q.Name {
			return diag.Errorf(diag.Unknown, "no scheduled query %q to run after", name).WithHint("%s", diag.DidYouMean(name, names))
		}
	}
	var path []string
	var visit func(name string) bool
	visit = func(name string) bool {
		path = append(path, name)
		for _, next := range after[name] {
			if next == q.Name || !slices.Contains(path, next) && visit(next) {
				return true
			}
		}
		path = path[:len(path)-1]
		return false
	}
	if visit(q.Name) {
		return diag.Errorf(diag.Conflict, "%s would depend on itself: %s", q.Name, strings.Join(append(path, q.Name), " after "))
	}
	return nil
}

// SetDisabled disables or enables q. Disabling skips the executions that have not begun; an enabled query resumes from now. The caller stores q.
func SetDisabled(s State, q *Query, disabled bool, now time.Time) error {
	if q.Disabled && !disabled {
		q.Entered = now
	}
	if q.Disabled = disabled; !disabled {
		return nil
	}
	open, err := s.Open(q.ID)
	if err != nil {
		return err
	}
	for _, e := range slices.Backward(open) {
		if e.Status != Waiting || e.Owner != 0 {
			continue
		}
		e.Status, e.Ended, e.Reason = Skipped, now, "the scheduled query was disabled"
		if err := s.Put(e); err != nil {
			return err
		}
		if e.Extends && e.Clock.Equal(q.Previous) { // the next run takes over its range
			q.Previous = e.Previous
		}
	}
	return nil
}

// Now creates an execution of q for the current time, as EXECUTE does. The execution is queued after the runs that are already due. The time range of
// the next scheduled run starts where this execution's range ends.
func Now(s State, q *Query, now time.Time) (*Execution, error) {
	when, err := q.Schedule()
	if err != nil {
		return nil, err
	}
	if err := Enter(s, q, now); err != nil {
		return nil, err
	}
	now = now.Truncate(time.Second).UTC()
	t, previous := Time{At: now, Clock: when.Clock(now)}, q.Previous
	if previous.IsZero() {
		previous = when.Before(t).Clock
	}
	return Again(s, q, t, previous)
}

// Again creates a new execution that reruns q for the scheduled time t. The argument previous is the start of the time range that the execution covers.
func Again(s State, q *Query, t Time, previous time.Time) (*Execution, error) {
	e := &Execution{Query: q.ID, Name: q.Name, Planned: t.At, Clock: t.Clock, Previous: previous, Status: Waiting, Repeat: 1}
	if e.Extends = t.Clock.After(q.Previous); e.Extends {
		q.Previous = t.Clock
		if err := s.PutQuery(q); err != nil {
			return nil, err
		}
	}
	for {
		have, err := s.Find(q.ID, e.Planned, e.Repeat)
		if err != nil {
			return nil, err
		}
		if have == nil {
			return e, s.Put(e)
		}
		e.Repeat++
	}
}
