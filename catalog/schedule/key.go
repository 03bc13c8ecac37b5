package schedule

import (
	"crypto/sha256"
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
