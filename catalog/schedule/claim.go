package schedule

import (
	"slices"
	"time"

	"github.com/winnowdb/winnow/proto/settings/property"
)

const (
	// maxMissed is the maximum number of missed runs of a query that are caught up. The latest runs are chosen.
	maxMissed = 1000
	// Patience is how long an execution waits for other executions, for files, or for a target that cannot accept its rows.
	Patience = 24 * time.Hour
	maxLost  = 10
)

// Enter creates an Execution for each run of q that has become due since the previous call, up to and including now.
func Enter(s State, q *Query, now time.Time) error {
	if q.Disabled {
		return nil
	}
	when, err := q.Schedule()
	if err != nil {
		return err
	}
	if q.Entered.After(now) && when.Next(now).At.Before(q.Entered) {
		q.Entered = now // the clock was wrong before; the executions created then are kept
	}
	var due []Time
	for next := when.Next(q.Entered); !next.At.IsZero() && !next.At.After(now); next = when.Next(next.At) {
		due = append(due, next)
	}
	if len(due) == 0 {
		return nil
	}
	covered, err := s.Covered(q.ID, due[0].At)
	if err != nil {
		return err
	}
	if q.Previous.IsZero() {
		q.Previous = when.Before(due[0]).Clock
	}
	wanted := q.wanted(due, now)
	for i, t := range due {
		have, err := s.Find(q.ID, t.At, 0)
		if err != nil {
			return err
		}
		ran, err := covers(covered, t, when)
		if err != nil {
			return err
		}
		if have != nil || ran {
			continue
		}
		e := &Execution{Query: q.ID, Name: q.Name, Planned: t.At, Clock: t.Clock, Previous: q.Previous, Status: Waiting}
		e.Run = q.runID(t.At)
		if i < wanted {
			if i < len(due)-maxMissed {
				continue
			}
			e.Status, e.Ended, e.Reason = Skipped, now, "the scheduled time was missed, and the property catch.up does not allow a late run"
		} else {
			q.Previous, e.Extends = t.Clock, true
		}
		if err := s.Put(e); err != nil {
			return err
		}
	}
	q.Entered = due[len(due)-1].At
	return s.PutQuery(q)
}

// grace is the delay after which a run counts as missed. Processes look for due runs every 30 seconds.
const grace = 5 * time.Minute

// wanted applies the catch-up policy of q to the due runs. It returns the index of the first run to execute; earlier runs are skipped.
func (q *Query) wanted(due []Time, now time.Time) int {
	mode := property.CatchUp.Get(q.Props)
	if mode == "" && HasVariables(q.Statement) {
		mode = "all" // each run returns different rows
	}
	switch mode {
	case "all":
		return max(0, len(due)-maxMissed)
	case "none":
		if i := slices.IndexFunc(due, func(t Time) bool { return now.Sub(t.At) <= grace }); i >= 0 {
			return i
		}
		return len(due)
	}
	return len(due) - 1
}

// Owners reports whether the process that owns an execution is still alive.
type Owners interface {
	Alive(owner uint64) (bool, error)
}

// Claim creates the due executions of all queries, and assigns the oldest ready execution to the process identified by owner. It returns nil if none is
// ready.
//
// A query has at most one running execution. An execution whose owner has died becomes ready again. The argument logins must be true if the process
// authenticates users and therefore knows their privileges.
func Claim(s State, now time.Time, owner uint64, owners Owners, logins bool) (*Query, *Execution, error) {
	queries, err := s.Queries()
	if err == nil && logins {
		err = s.SetLogins()
	}
	if err != nil {
		return nil, nil, err
	}
	allowed := slices.DeleteFunc(slices.Clone(queries), func(q *Query) bool { return !logins && q.NeedsLogins(s) })
	for _, q := range allowed {
		if err := Enter(s, q, now); err != nil {
			return nil, nil, err
		}
	}
	var mine *Execution
	var of *Query
	for _, q := range allowed {
		e, err := ready(s, queries, q, now, owners)
		if err != nil {
			return nil, nil, err
		}
		if e != nil && (mine == nil || e.Planned.Before(mine.Planned)) {
			mine, of = e, q
		}
	}
	if mine == nil {
		return nil, nil, nil
	}
	mine.Owner = owner
	if mine.Key == "" {
		if mine.Key, err = keyOf(s, of, mine); err != nil {
			return nil, nil, err
		}
	}
	if mine.Status == Waiting {
		mine.Status, mine.Started = Running, now
		mine.Attempts++
	}
	return of, mine, s.Put(mine)
}

// ready returns the next execution of q if that execution can start now, and nil otherwise.
func ready(s State, queries []*Query, q *Query, now time.Time, owners Owners) (*Execution, error) {
	open, err := s.Open(q.ID)
	if err != nil {
		return nil, err
	}
	for _, e := range open {
		if e.Owner != 0 {
			alive, err := owners.Alive(e.Owner)
			if alive || err != nil {
				return nil, err
			}
			if err := e.lose(s, now); err != nil {
				return nil, err
			}
			if e.Status.Ended() {
				continue
			}
		}
		if e.After.After(now) {
			return nil, nil // executions run in order, so later ones wait
		}
		if e.Status == Waiting {
			blocked, err := waits(s, queries, q, e)
			if err != nil {
				return nil, err
			}
			if blocked != "" {
				if now.Sub(e.Planned) > Patience {
					e.Status, e.Ended, e.Reason = Failed, now, blocked
					if err := s.Put(e); err != nil {
						return nil, err
					}
					continue
				}
				return nil, nil
			}
		}
		return e, nil
	}
	return nil, nil
}

// lose requeues an execution whose owner process has died. If that has happened more than maxLost times, the execution fails instead.
func (e *Execution) lose(s State, now time.Time) error {
	e.Owner = 0
	e.Lost++
	if e.Status == Running {
		e.Status = Waiting
	}
	if e.Lost > maxLost {
		e.Status, e.Ended, e.Reason = Failed, now, "every process that started this run stopped before completing it"
	}
	return s.Put(e)
}

// waits checks the dependencies of e, an execution of q. It returns a description of the dependency that still blocks e, or "" if there is none.
//
// The dependencies are the queries listed in the "after" property. Every run of a dependency since the previous run of q must have succeeded. If the
// dependency had no run in that period, its most recent run before it must have succeeded.
func waits(s State, queries []*Query, q *Query, e *Execution) (string, error) {
	when, err := q.Schedule()
	if err != nil {
		return "", err
	}
	previous := when.instant(e.Previous)
	for _, name := range q.After() {
		i := slices.IndexFunc(queries, func(o *Query) bool { return o.Name == name })
		if i < 0 {
			return "the scheduled query " + name + " no longer exists", nil
		}
		other := queries[i]
		open, err := s.Open(other.ID)
		if err != nil {
			return "", err
		}
		for _, o := range open {
			if !o.Planned.After(e.Planned) {
				return name + " of " + o.Clock.Format(time.DateTime) + " has not finished", nil
			}
		}
		ended, err := s.History(other.ID, previous, e.Planned, maxMissed)
		if err == nil && len(ended) == 0 {
			ended, err = s.History(other.ID, time.Time{}, e.Planned, 1)
		}
		if err != nil {
			return "", err
		}
		if len(ended) == 0 { // the history may have forgotten it
			spans, err := s.Covered(other.ID, previous)
			if err != nil {
				return "", err
			}
			if !slices.ContainsFunc(spans, func(p Span) bool { return p.After.Before(e.Planned) }) {
				return name + " has not run", nil
			}
		}
		well := map[time.Time]bool{} // a repeated run can succeed after a failure
		for _, o := range ended {
			well[o.Planned] = well[o.Planned] || o.Status != Failed
		}
		for _, o := range ended {
			if !well[o.Planned] {
				return name + " of " + o.Clock.Format(time.DateTime) + " failed", nil
			}
		}
	}
	return "", nil
}

// Fail records a failed attempt. If passing is true, the error is transient and the execution is retried, with a delay that doubles from a minute up to
// an hour.
func (e *Execution) Fail(q *Query, now time.Time, reason string, passing bool) {
	e.Owner, e.Reason = 0, reason
	retries := int(property.Retries.Get(q.Props))
	switch {
	case e.Status == Delivering && passing && now.Sub(e.Started) < Patience, e.Status == Running && passing && e.Attempts <= retries:
		if e.Status == Running {
			e.Status = Waiting
		}
		e.After = now.Add(min(time.Hour, time.Minute<<min(10, max(0, e.Attempts-1))))
	default:
		e.Status, e.Ended = Failed, now
	}
	if e.Status == Delivering {
		e.Attempts++
	}
}
