package coord

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/systables"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
)

// Again adds one more run of a scheduled query, for the time of the run id and with other settings.
func (n *Conn) Again(ctx context.Context, id string, settings map[string]string) error {
	if err := n.needsAdmin(ctx); err != nil {
		return err
	}
	return n.coord.cfg.Schedules.ChangeSchedules(ctx, func(state schedule.State) error {
		q, e, err := findRun(state, id)
		if err != nil {
			return err
		}
		next, err := schedule.Again(state, q, schedule.Time{At: e.Planned, Clock: e.Clock}, e.Previous)
		if err != nil {
			return err
		}
		next.Settings = settings
		return state.Put(next)
	})
}

// Rehearse runs the query of the run id again, with other settings, and writes nothing. It returns the error with which a new run would fail.
func (n *Conn) Rehearse(ctx context.Context, id string, settings map[string]string) error {
	if err := n.needsAdmin(ctx); err != nil {
		return err
	}
	var q *schedule.Query
	var e *schedule.Execution
	err := n.coord.cfg.Schedules.Schedules(ctx, func(state schedule.State) (err error) {
		q, e, err = findRun(state, id)
		return err
	})
	if err != nil {
		return err
	}
	text, err := parse.Expand(q.Statement, e.Variables())
	if err != nil {
		return err
	}
	as := n.coord.ConnectFor(q, q.User, settings)
	defer as.Close(context.WithoutCancel(ctx)) // it has no temporary tables
	res, err := as.Query(ctx, "explain analyze "+text)
	if err != nil {
		return err
	}
	for err == nil {
		rec, next := res.Next(ctx)
		if err = next; err == nil {
			rec.Release()
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(err, res.Close())
}

// needsAdmin returns an error unless the user is an administrator, to whom scheduled queries belong.
func (n *Conn) needsAdmin(ctx context.Context) error {
	admin, err := n.Admin(ctx)
	if err == nil && !admin {
		return diag.Errorf(diag.Denied, "scheduled queries are for administrators")
	}
	return err
}

// Behind counts the scheduled queries whose last run has failed, and those with a late run. ok is false if the catalog has no scheduled queries.
func (c *Coordinator) Behind(ctx context.Context) (failed, late int, ok bool, err error) {
	if c.cfg.Schedules == nil {
		return 0, 0, false, nil
	}
	err = c.cfg.Schedules.Schedules(ctx, func(state schedule.State) (err error) {
		failed, late, err = schedule.Behind(state, c.cfg.Machine.Now())
		return err
	})
	return failed, late, true, err
}

func findRun(state schedule.State, id string) (*schedule.Query, *schedule.Execution, error) {
	all, err := state.Queries()
	if err != nil {
		return nil, nil, err
	}
	for _, q := range all {
		ended, err := state.History(q.ID, time.Time{}, time.Now().AddDate(1, 0, 0), systables.MaxExecutions)
		if err != nil {
			return nil, nil, err
		}
		for _, e := range ended {
			if e.Run == id {
				return q, e, nil
			}
		}
	}
	return nil, nil, diag.Errorf(diag.NotFound, "no run %q has ended", id)
}
