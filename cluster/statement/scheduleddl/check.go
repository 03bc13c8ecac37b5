package scheduleddl

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/statement/access"
	"github.com/winnowdb/winnow/cluster/statement/pathtables"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// check validates the scheduled query q, binding its statement with the variables of the next run. It returns an error if the schedule, a receiver or
// the statement is invalid, or if the resulting rows have no destination. Otherwise it returns the properties of q that would have no effect.
func (r Runner) check(ctx context.Context, q *schedule.Query, text ast.Definition, when diag.Span, now time.Time) ([]schedule.Ineffective, error) {
	if err := q.Check(now); err != nil {
		return nil, diag.Place(err, when)
	}
	if r.CheckReceiver != nil {
		for _, to := range q.Receivers() {
			if err := r.CheckReceiver(to); err != nil {
				return nil, diag.Place(err, when)
			}
			if strings.Contains(to, "${") { // it is valid in an address or a URL
				r.Host.Warn(warning.NoEffect.Newf("notify: variables are not replaced, so messages go to %q as it is written",
					redact.Receivers(to)))
			}
		}
	}
	plan, err := q.Schedule()
	if err != nil {
		return nil, err
	}
	next := plan.Next(now)
	run := schedule.Run{ID: "run-1", Name: q.Name, Time: next.Clock, Previous: plan.Clock(now)}
	b, err := r.checkDefinition(ctx, q, run, text.Text != "")
	var d *diag.Error
	if errors.As(err, &d) && text.Text != "" {
		moved := *d
		moved.Span = parse.Place(q.Statement, run, d.Span)
		moved.Span.Start += text.Start
		moved.Span.End += text.Start
		if q.Statement != text.Text { // paths have replaced names, so the place is not one in the client's text
			moved.Span = text.Span()
		}
		return nil, &moved
	}
	if err != nil {
		return nil, err
	}
	return ineffective(q, b, plan, run, now), nil
}

// MissingPath returns the path if err says that a path with a variable has no files for a run of q, and otherwise "".
func MissingPath(q *schedule.Query, run schedule.Run, err error) string {
	var empty *pathtables.EmptyError
	if !errors.As(err, &empty) || strings.Contains(q.Statement, empty.Path) {
		return ""
	}
	text, err := parse.Expand(q.Statement, run)
	if err != nil || !strings.Contains(text, empty.Path) { // it is in a view
		return ""
	}
	return redact.Text(empty.Path)
}

// Effective returns the properties of q, omitting those that have no effect.
// If the statement of q cannot be bound now, their effect is unknown and all properties are returned.
func (r Runner) Effective(ctx context.Context, q *schedule.Query) map[string]string {
	r.CheckReceiver = nil // the receivers do not depend on this process
	props := maps.Clone(q.Props)
	if found, err := r.check(ctx, q, ast.Definition{}, diag.Span{}, r.Values.Now.UTC()); err == nil {
		for _, p := range found {
			delete(props, p.Key)
		}
	}
	return props
}

// checkAltered validates q, which is the result of applying the ALTER statement st to the previous definition, old. It treats a property as CREATE does
// if st sets it or makes it ineffective. It only warns about properties that were already ineffective, so that a query accepted by an earlier release
// can still be altered.
func (r Runner) checkAltered(ctx context.Context, old, q *schedule.Query, st *ast.AlterSchedule, now time.Time) error {
	r.warnOfPatterns(q, PatternWarnings(old))
	found, err := r.check(ctx, q, st.Definition, st.Span(), now)
	if err != nil || len(found) == 0 {
		return err
	}
	before, broken := r.check(ctx, old, ast.Definition{}, st.Span(), now)
	for _, p := range found {
		_, set := props(st.Props)[p.Key]
		if set || broken == nil && !slices.ContainsFunc(before, func(b schedule.Ineffective) bool { return b.Key == p.Key }) {
			if !set {
				p.Err.Hint += "; a property is removed with properties ('" + p.Key + "'='')"
			}
			if err := r.tolerate(p); err != nil {
				return diag.Place(err, st.Span())
			}
			continue
		}
		r.Host.Warn(warning.Schedule.New(p.Err.Msg))
	}
	return nil
}

// PatternWarnings returns the warnings about the formats of all run variables of q.
func PatternWarnings(q *schedule.Query) (all warning.List) {
	for _, text := range []string{q.Statement, property.Subject.Get(q.Props), property.Message.Get(q.Props)} {
		all.AddNew(parse.PatternWarnings(text)...)
	}
	return all
}

// warnOfPatterns reports the PatternWarnings of q. Strict mode accepts those that the stored definition has too, so that
// it can still be altered.
func (r Runner) warnOfPatterns(q *schedule.Query, stored warning.List) {
	for _, w := range PatternWarnings(q) {
		if slices.Contains(stored, w) {
			w = w.Code.New(w.Text)
		}
		r.Host.Warn(w)
	}
}

// StatementsOf returns the statement of a run of q, or the queries of its results, with the values of its variables.
func StatementsOf(q *schedule.Query, run schedule.Run) ([]parse.Result, error) {
	sql, err := parse.Expand(q.Statement, run)
	if err != nil {
		return nil, err
	}
	return parse.Results(dialect.Of(q.Settings), sql)
}

// checkDefinition binds the statements of q in sessions like that of a scheduled run. The argument written indicates
// that the client has just supplied them.
func (r Runner) checkDefinition(ctx context.Context, q *schedule.Query, run schedule.Run, written bool) (*bound, error) {
	statements, err := StatementsOf(q, run)
	if err != nil {
		return nil, err
	}
	b := &bound{}
	for _, statement := range statements {
		err := r.Host.InSession(ctx, StateOf(q, nil), func(session *sessions.Session, env *bind.Env) error {
			return r.checkStatement(ctx, session, env, q, statement, written, b)
		})
		if path := MissingPath(q, run, err); path != "" { // the files of a future run seldom exist
			err = nil
			if written {
				r.Host.Warn(warning.Schedule.Newf("the query is checked when it runs, because %s has no files yet", path))
			}
		}
		if d := (*diag.Error)(nil); errors.As(err, &d) && statement.Listed {
			moved := *d
			moved.Span.Start += statement.Start
			moved.Span.End += statement.Start
			return nil, &moved
		}
		if err != nil {
			return nil, err
		}
	}
	if len(b.plans) < len(statements) { // a property may be meant for a result whose columns are not known yet
		b.plans, b.results = nil, nil
	}
	return b, nil
}

// checkStatement binds one statement of q, and adds the results to b.
func (r Runner) checkStatement(ctx context.Context, session *sessions.Session, env *bind.Env, q *schedule.Query,
	statement parse.Result, written bool, b *bound,
) error {
	sql := statement.SQL
	if err := parse.Missing(sql); err != nil && !q.Verbatim {
		return err
	}
	list, err := parse.Parse(session.Dialect(), sql)
	if err != nil {
		return err
	}
	if len(list) != 1 {
		return diag.Errorf(diag.Syntax, "expected one statement, found %d", len(list))
	}
	if _, isQuery := list[0].(*ast.Query); statement.Listed && !isQuery {
		return diag.At(list[0].Span(), diag.Unsupported, "each result of a report must be a SELECT").
			WithHint("give this statement a scheduled query of its own; the property 'after' sets their order")
	}
	if written { // every run would be refused or warn; Missing passes over a reference with spaces
		if err := r.Session.CheckVariables(sql, list[0], r.Host.Warn); err != nil {
			return err
		}
	}
	b.st = list[0]
	if err := cmp.Or(access.CheckSpellings(b.st), commands.CheckWritable(env, b.st)); err != nil {
		return err
	}
	switch st := b.st.(type) {
	case *ast.Tail:
		return diag.At(st.Span(), diag.Unsupported, "TAIL cannot be scheduled").WithHint("write a SELECT with a condition on the time, such as ts >= '${run.previous}'")
	case *ast.Query:
		if property.Notify.Get(q.Props) == "" {
			hint := "add a recipient: properties ('notify'='ann@example.org')"
			if !statement.Listed {
				hint = "put INSERT INTO a table or sheet before the query, or " + hint
			}
			return diag.At(st.Span(), diag.BadValue, "the result of this scheduled query would go nowhere").WithHint("%s", hint)
		}
		plan, err := bind.Query(env, st)
		if err != nil {
			return err
		}
		b.plans = append(b.plans, plan)
		b.addResult(logical.TableOf(plan, ""))
	case *ast.Insert, *ast.MultiInsert:
		targets, err := commands.Targets(env, st)
		if err != nil {
			return err
		}
		for _, t := range targets {
			if b.plans = append(b.plans, t.Plan); t.Table != nil && t.Table.Handler != "" {
				b.addResult(t.Table)
			}
		}
	case *ast.CreateSchedule, *ast.AlterSchedule, *ast.DropSchedule:
		err = diag.At(st.Span(), diag.Unsupported, "a scheduled query cannot create or change scheduled queries")
	}
	return err
}
