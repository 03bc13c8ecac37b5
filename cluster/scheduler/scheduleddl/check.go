package scheduleddl

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/commands"
	"github.com/winnowdb/winnow/cluster/sessions"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// check returns an error if the schedule, a receiver or the statement of q are invalid, or if nothing receives its rows. It binds the
// statement with the variables of the next run.
func (r Runner) check(ctx context.Context, q *schedule.Query, text ast.Definition, when diag.Span, now time.Time) error {
	if err := q.Check(now); err != nil {
		return diag.Place(err, when)
	}
	if r.CheckReceiver != nil {
		for _, to := range strings.Fields(property.Notify.Get(q.Props)) {
			if err := r.CheckReceiver(to); err != nil {
				return diag.Place(err, when)
			}
		}
	}
	plan, err := q.Schedule()
	if err != nil {
		return err
	}
	next := plan.Next(now)
	run := schedule.Run{ID: "run-1", Name: q.Name, Time: next.Clock, Previous: plan.Clock(now)}
	err = r.Host.InSession(ctx, StateOf(q, nil), func(session *sessions.Session, env *bind.Env) error {
		return r.checkDefinition(ctx, session, env, q, run, text.Text != "")
	})
	var d *diag.Error
	if errors.As(err, &d) && text.Text != "" {
		moved := *d
		moved.Span = parse.Place(q.Statement, run, d.Span)
		moved.Span.Start += text.Start
		moved.Span.End += text.Start
		return &moved
	}
	return err
}

// checkDefinition binds the statement of q in a session like that of a run. written says that the client's session has written the statement.
func (r Runner) checkDefinition(ctx context.Context, session *sessions.Session, env *bind.Env, q *schedule.Query, run schedule.Run, written bool) error {
	sql, err := parse.Expand(q.Statement, run)
	if err == nil {
		err = parse.Missing(sql)
	}
	if err != nil {
		return err
	}
	list, err := parse.Parse(session.Dialect(), sql)
	if err != nil {
		return err
	}
	if len(list) != 1 {
		return diag.Errorf(diag.Syntax, "want one statement, found %d", len(list))
	}
	if written {
		if err := r.refuseTemporary(ctx, list[0]); err != nil {
			return err
		}
	}
	switch st := list[0].(type) {
	case *ast.Query:
		if property.Notify.Get(q.Props) == "" {
			return diag.At(st.Span(), diag.BadValue, "nobody gets these rows").
				WithHint("write INSERT INTO a table or sheet before the query, or say who gets them: properties ('notify'='ann@example.org')")
		}
		_, err = bind.Query(env, st)
	case *ast.Insert, *ast.MultiInsert:
		_, err = commands.Targets(env, st)
	case *ast.CreateSchedule, *ast.AlterSchedule, *ast.DropSchedule:
		err = diag.At(st.Span(), diag.Unsupported, "a scheduled query cannot create or change scheduled queries")
	}
	return err
}

// refuseTemporary returns an error if st names a temporary table of this session. A run would find a permanent table of that name instead.
func (r Runner) refuseTemporary(ctx context.Context, st ast.Statement) error {
	snap, err := r.Host.Snapshot(ctx)
	if err != nil {
		return err
	}
	for _, name := range ast.TableNames(st) {
		if t := snap.Table(cmp.Or(name.Database(), r.Values.Database), name.Name()); t != nil && t.Temporary {
			return diag.At(name.Span(), diag.Unsupported, "%s is temporary: the runs of a scheduled query cannot see it", t.FullName()).
				WithHint("use a permanent table")
		}
	}
	return nil
}
