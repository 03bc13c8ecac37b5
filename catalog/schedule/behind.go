package schedule

import "time"

// Behind counts the scheduled queries that need attention. failed is the number of queries whose last run failed. late is the number of queries with a
// run that is overdue by more than the grace period. Disabled queries are not counted.
func Behind(s State, now time.Time) (failed, late int, err error) {
	all, err := s.Queries()
	if err != nil {
		return 0, 0, err
	}
	for _, q := range all {
		if q.Disabled {
			continue
		}
		last, err := s.History(q.ID, time.Time{}, now.AddDate(1, 0, 0), 1)
		if err != nil {
			return 0, 0, err
		}
		if len(last) == 1 && last[0].Status == Failed {
			failed++
		}
		due, err := oldestDue(s, q)
		if err != nil {
			return 0, 0, err
		}
		if !due.IsZero() && now.Sub(due) > grace {
			late++
		}
	}
	return failed, late, nil
}

// Left returns the names of the scheduled queries that are due but can only be run by a server with authentication. A process without authentication
// must skip them.
func Left(s State, now time.Time) (names []string, err error) {
	all, err := s.Queries()
	for _, q := range all {
		if !q.NeedsLogins(s) {
			continue
		}
		due, err := oldestDue(s, q)
		if err != nil {
			return nil, err
		}
		if !due.IsZero() && !due.After(now) {
			names = append(names, q.Name)
		}
	}
	return names, err
}

// oldestDue returns the planned time of the first run of q that has not begun. It can be in the future.
func oldestDue(s State, q *Query) (time.Time, error) {
	open, err := s.Open(q.ID)
	if err != nil {
		return time.Time{}, err
	}
	for _, e := range open {
		if e.Status == Waiting {
			return e.Planned, nil
		}
	}
	when, err := q.Schedule()
	if err != nil || q.Disabled {
		return time.Time{}, err
	}
	return when.Next(q.Entered).At, nil // no process has entered it yet
}
