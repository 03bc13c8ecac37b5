package schedule

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/winnowdb/winnow/connectors"
)

// identity is the same in all copies of a catalog. It changes if the query is dropped and created again.
func (q *Query) identity() string { return fmt.Sprint(q.Name, " ", q.ID, " ", q.Created.UnixNano()) }

// runID returns the Execution.Run of the regular run at a scheduled time.
func (q *Query) runID(planned time.Time) string {
	sum := sha256.Sum256([]byte(q.identity()))
	return fmt.Sprintf("%x-%d", sum[:4], planned.Unix())
}

// keyOf returns the Execution.Key of e, a run of q that is about to start.
func keyOf(s State, q *Query, e *Execution) (string, error) {
	if !e.Started.IsZero() { // by an earlier version, which gave this ID to the targets
		return e.Run, nil
	}
	when, err := q.Schedule()
	if err != nil {
		return "", err
	}
	p := spanOf(q, when, e)
	covered, err := s.Covered(q.ID, p.After)
	if err != nil {
		return "", err
	}
	if deliberate := slices.ContainsFunc(covered, p.repeats); deliberate {
		return e.Run, nil
	}
	if p.single() {
		return connectors.SpanID(q.identity()+" once", p.Until.Add(-time.Second), p.Until), nil
	}
	return connectors.SpanID(q.identity()+" "+p.When+" "+p.Zone, p.After, p.Until), nil
}

// repeats reports whether p has a time of an earlier span of the same kind.
func (p Span) repeats(earlier Span) bool {
	overlaps := !earlier.single() && earlier.After.Before(p.Until) && p.After.Before(earlier.Until)
	return p.When == earlier.When && p.Zone == earlier.Zone && (overlaps || earlier.contains(p.Until))
}

// MarkUnrecorded sets Query.Unrecorded for all queries, and returns the names of the enabled ones that were due in
// that time. If skip is set, they continue with the first scheduled time after it.
func MarkUnrecorded(s State, after, until time.Time, skip bool) (names []string, err error) {
	queries, err := s.Queries()
	if err != nil {
		return nil, err
	}
	for _, q := range queries {
		when, err := q.Schedule()
		if err != nil {
			return nil, err
		}
		q.Unrecorded = Span{After: after, Until: until}
		isDue := func(t Time) bool { return !q.Disabled && !t.At.IsZero() && !t.At.After(until) }
		next := when.Next(q.Entered)
		if isDue(next) {
			names = append(names, q.Name)
		}
		for ; skip && isDue(next); next = when.Next(next.At) {
			q.Entered, q.Previous = next.At, next.Clock
		}
		if err := errors.Join(s.PutQuery(q), keepRunIDs(s, q)); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// keepRunIDs gives the open executions of q the keys with which an earlier version may have completed them.
func keepRunIDs(s State, q *Query) error {
	open, err := s.Open(q.ID)
	for _, e := range open {
		e.Key = e.Run
		err = errors.Join(err, s.Put(e))
	}
	return err
}
