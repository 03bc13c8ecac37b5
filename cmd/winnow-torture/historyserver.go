package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/cluster/scheduler"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/warehouse/backup"
	"github.com/winnowdb/winnow/cmd/winnow-torture/model"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/privileges"
)

// job is a model step whose path placeholders have been replaced by real paths.
type job struct {
	*model.Step
	Day        int // the day of the simulated clock
	StepNumber int
}

// server simulates one winnow process that serves a warehouse during a history. It has users and scheduled queries.
type server struct {
	*world
	reports *scheduler.Runner
	machine *sys.Machine
	day     atomic.Int64
	step    atomic.Int64         // the number of the step that runs
	held    atomic.Pointer[held] // the last work that was held
}

// newServer opens the warehouse named in o. If fault is nil, the function hold can pause work at the server's fault points.
func newServer(out *fence, o order, fault func(point string) error) (*server, error) {
	rules, err := privileges.ParseRules([]byte(model.Rules))
	if err != nil {
		return nil, err
	}
	policy := &privileges.Policy{Rules: rules, Admins: []string{model.Admin}}
	s, dir, start := &server{}, filepath.Dir(o.Warehouse), time.Now()
	m := out.machine(dir)
	if m.Fault = fault; fault == nil {
		m.Fault = s.pass
	}
	m.Now = func() time.Time { // see stepAt
		return model.Noon(int(s.day.Load())).Add(time.Since(start).Truncate(time.Millisecond) + time.Duration(s.step.Load()))
	}
	s.world, err = newWorld(out, dir, settings{warehouse: o.Warehouse, stores: o.stores(m), memory: 64 << 20, machine: m, configure: func(cfg *coord.Config) {
		cfg.Rights, cfg.Paths = func() *privileges.Policy { return policy }, []string{dir, sharedBucket}
		cfg.Source = o.Without.warehouse(cfg.Source)
	}})
	if err != nil {
		return nil, err
	}
	s.machine = m
	s.reports = &scheduler.Runner{Schedules: laxSchedules{s.store, o.Without}, Coord: s.coord, Now: m.Now, Folder: dir + "/saved", Log: slog.New(slog.DiscardHandler)}
	return s, nil
}

// stepAt returns the number of the step in which a server had the time t. So even the entry in the trash of a killed
// statement can be traced to its step.
func stepAt(t time.Time) int { return t.Nanosecond() % int(time.Millisecond) }

func (s *server) pass(point string) error {
	if h := s.held.Load(); h != nil {
		h.pass(point)
	}
	return nil
}

// session returns a copy of the server's world with a new connection for user. The caller must close the connection.
func (s *server) session(user string) *world {
	w := *s.world
	w.conn = s.coord.Connect(user)
	return &w
}

// query returns all rows of a table.
func (s *server) query(q model.Query) ([]string, error) {
	defer s.coord.Trash().Background.Wait() // its fault points must not count for the next step
	w := s.session(q.User)
	rows, err := w.ask(context.Background(), "select * from "+q.Table)
	return rows, errors.Join(err, w.conn.Close(context.Background()))
}

// run runs a statement or a winnow command.
func (s *server) run(j *job) (err error) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), deadline, errHung)
	defer cancel()
	defer s.coord.Trash().Background.Wait()
	s.day.Store(int64(j.Day))
	s.step.Store(int64(j.StepNumber))
	switch j.Command {
	case model.SQL:
		w := s.session(j.User)
		return errors.Join(w.do(j.Text), w.conn.Close(ctx))
	case model.Vacuum:
		return s.vacuum(ctx)
	case model.Backup:
		_, err := backup.Create(ctx, s.set, s.machine, s.store.Warehouse(), j.Path)
		return err
	case model.Adopt:
		return s.store.Adopt(ctx)
	case model.RunNow:
		_, err = s.reports.Backfill(ctx, model.Schedule, time.Time{}, time.Time{}, true)
	case model.Backfill:
		_, err = s.reports.Backfill(ctx, model.Schedule, model.Noon(j.From).Add(-12*time.Hour), model.Noon(j.To), false)
	case model.RunDue:
	default:
		return fmt.Errorf("%s is no command of winnow", j.Command)
	}
	if err == nil {
		_, _, err = s.reports.RunDue(ctx)
	}
	return err
}
