package coord

import (
	"cmp"
	"context"
	"errors"
	"runtime/debug"

	"github.com/winnowdb/winnow/cluster/statement/execution"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Options says what a front end does with the rows of a statement.
type Options = execution.Options

// Query runs one statement. params are the values of its ? marks. A statement that is empty or contains only comments returns no rows. Errors are of
// type *diag.Error, and their spans refer to the text that Session.Substitute returns.
func (n *Conn) Query(ctx context.Context, sql string, params ...expr.Expr) (res *Result, err error) {
	return n.queryWith(ctx, Options{}, sql, params)
}

func (n *Conn) queryWith(ctx context.Context, o Options, sql string, params []expr.Expr) (res *Result, err error) {
	text, st, err := n.Parse(ctx, sql)
	if err != nil {
		return nil, err
	}
	res, err = n.RunWith(ctx, o, text, st, params...)
	return res, bind.NameParams(err, st, params)
}

// Parse performs the first half of Query, for front ends that inspect a statement before running it. It returns the SQL text with its variables
// substituted, and the parsed statement, which is nil if the text is empty. A statement with a syntax error is added to the history.
func (n *Conn) Parse(ctx context.Context, sql string) (text string, st ast.Statement, err error) {
	if text, st, err = n.Session.Parse(sql); err != nil {
		err = n.refuse(ctx, text, err, false)
	}
	return text, st, err
}

// Run is the second half of Query. It runs a statement that Parse has returned.
func (n *Conn) Run(ctx context.Context, text string, st ast.Statement, params ...expr.Expr) (*Result, error) {
	return n.RunWith(ctx, Options{}, text, st, params...)
}

// RunWith is like Run, with options.
func (n *Conn) RunWith(
	ctx context.Context, o Options, text string, st ast.Statement, params ...expr.Expr,
) (*Result, error) {
	if st == nil {
		return n.coord.newResult(execution.NoRows(), nil), nil
	}
	if err := n.createLogTables(ctx, st); err != nil {
		return nil, n.Refuse(ctx, text, err)
	}
	return n.run(ctx, o, text, st, params, nil)
}

// Do runs a parsed statement and drops its rows. Its warnings are reported with the next statement.
func (n *Conn) Do(ctx context.Context, st ast.Statement) error {
	res, err := n.run(ctx, Options{}, ast.Print(st), st, nil, nil)
	if err != nil {
		return err
	}
	n.Session.Warn(res.Progress().Stats.WarningList()...)
	return res.Close()
}

// Refuse records, in the history and the audit log, a statement that failed with err before it could run. It returns err with secrets removed.
func (n *Conn) Refuse(ctx context.Context, sql string, err error) error {
	return n.refuse(ctx, sql, err, diag.KindOf(err) != diag.Syntax)
}

// refuse is like Refuse, but the caller specifies whether sql is syntactically valid.
func (n *Conn) refuse(ctx context.Context, sql string, err error, parses bool) error {
	err = diag.WithoutSecrets(n.Session.Secrets(sql), err)
	recorded := err
	if !parses {
		sql, recorded = n.Session.RedactUnparsed(sql, err)
	}
	_, tracked := n.begin(ctx, sql)
	tracked.End(recorded)
	return err
}

// begin registers a statement of the connection with the tracker.
func (n *Conn) begin(ctx context.Context, sql string) (context.Context, *tracker.Statement) {
	from := n.origin
	n.origin.ID = ""
	ctx, tracked := n.coord.Tracker.Begin(ctx, from, sql)
	if tracked.Meter.Outer != &n.prepared { // else Prepare itself runs the statement
		for purpose, count := range n.prepared.Take() {
			tracked.Meter.Add(purpose, count)
		}
	}
	return ctx, tracked
}

// run executes a parsed statement from start to finish. The statement counts as running until its last row is read or the Result is closed. scheduled is
// nil unless it is a run of a scheduled query.
func (n *Conn) run(
	ctx context.Context, o Options, text string, st ast.Statement, params []expr.Expr, scheduled *Scheduled,
) (res *Result, err error) {
	ctx, tracked := n.begin(ctx, text)
	s := n.newStatement(tracked, o, params)
	s.scheduled, s.Scheduled = scheduled, scheduled != nil
	ctx = s.KeepDownloads(s.KeepLogs(s.Context(ctx)))
	s.permit = s.checker().NewPermit(ctx)
	s.permit.Watch(ctx, tracked.Expire)
	pending := n.Session.TakeWarnings()
	s.Warnings = pending
	res, err = s.conclude(ctx, func() (*Result, error) {
		if err := tracked.Audit(); err != nil {
			return nil, err
		}
		if err := tracked.Memory.Take(sessions.TreeFactor * int64(len(text))); err != nil {
			return nil, err
		}
		if err := s.applyLimits(ctx, st); err != nil {
			return nil, err
		}
		if err := s.Refusal(); err != nil {
			return nil, err
		}
		return s.withRetries(ctx, func() (*Result, error) { return s.run(ctx, text, st) })
	})
	if _, reported := warning.Refused(err); err != nil && !reported {
		n.Session.Warn(pending...)
	}
	if err == nil && res.out.Load().Running {
		res.freeIfOutOfMemory(ctx, s.Statement)
	}
	return res, err
}

// conclude calls run, and returns its outcome as the user may see it. It ends the statement unless a plan is running.
func (s *statement) conclude(ctx context.Context, run func() (*Result, error)) (res *Result, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = diag.Errorf(diag.Internal, "%v\n%s", r, debug.Stack())
		}
		if errors.Is(err, context.Canceled) && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		if s.writes != nil && s.writes.Changed {
			s.conn.changed = true
			s.warnUncopied()
			err = InterruptedWrite(err)
		}
		if err != nil {
			s.Tracked.End(err)
			err = s.withOtherKinds(s.VisibleError(s.Tracked.Redact(err)))
			res, err = nil, withMistake(err, s.mistake())
			return
		}
		out := res.out.Load()
		if !out.Running {
			s.Finish(out)
			s.Tracked.Rows.Store(out.Count)
			s.Tracked.End(nil)
		}
		if s.Hidden() {
			res.summary.PrunedByTime = out.Plan != nil && out.Plan.PrunesByTime() // it reveals no rows
			out.HideStatistics()
			res.meter = nil
		}
	}()
	return run()
}

// warnUncopied warns if the change that the statement has committed is not in the copy of the catalog.
func (s *statement) warnUncopied() {
	behind := s.conn.coord.cfg.CopyBehind
	if behind == nil {
		return
	}
	if _, reason := behind(); reason != nil {
		s.Warn(warning.CatalogCopy.Newf("the change is committed, but the catalog copy does not have it yet: %v", reason))
	}
}

// accept applies strict mode to a result that is in memory. Plans and commits apply it themselves.
func (s *statement) accept(res *Result) (*Result, error) {
	committed := s.writes != nil && s.writes.Changed
	if res.out.Load().Running || committed {
		return res, nil
	}
	if err := s.RefusalWith(res.Progress().Stats); err != nil {
		return nil, cmp.Or(res.Close(), err)
	}
	return res, nil
}
