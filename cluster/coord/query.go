package coord

import (
	"cmp"
	"context"
	"errors"
	"runtime/debug"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/execution"
	"github.com/winnowdb/winnow/cluster/tracker"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Query runs one statement. params are the values of its ? marks. A statement that is empty or contains only comments returns no rows. Errors are of
// type *diag.Error, and their spans refer to the text that Session.Substitute returns.
func (n *Conn) Query(ctx context.Context, sql string, params ...expr.Expr) (res *Result, err error) {
	text, st, err := n.Parse(ctx, sql)
	if err != nil {
		return nil, err
	}
	return n.Run(ctx, text, st, params...)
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
	if st == nil {
		return n.coord.newResult(execution.NoRows(), nil), nil
	}
	return n.run(ctx, text, st, params, nil)
}

// Do runs a parsed statement and drops its rows. Its warnings are reported with the next statement.
func (n *Conn) Do(ctx context.Context, st ast.Statement) error {
	res, err := n.run(ctx, ast.Print(st), st, nil, nil)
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
	return n.coord.Tracker.Begin(ctx, from, sql)
}

// run executes a parsed statement from start to finish. The statement counts as running until its last row is read or the Result is closed. scheduled is
// nil unless it is a run of a scheduled query.
func (n *Conn) run(ctx context.Context, text string, st ast.Statement, params []expr.Expr, scheduled *Scheduled) (res *Result, err error) {
	ctx, tracked := n.begin(ctx, text)
	s := n.newStatement(tracked, params)
	s.scheduled, s.Scheduled = scheduled, scheduled != nil
	ctx = s.Context(ctx)
	pending := n.Session.TakeWarnings()
	s.Warnings = pending
	defer func() {
		if r := recover(); r != nil {
			err = diag.Errorf(diag.Internal, "%v\n%s", r, debug.Stack())
		}
		if errors.Is(err, context.Canceled) && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		if s.writes != nil && s.writes.Changed {
			n.changed = true
			err = InterruptedWrite(err)
		}
		if err != nil {
			if _, reported := warning.Refused(err); !reported {
				n.Session.Warn(pending...)
			}
		} else if !res.out.Running {
			s.Finish(res.out)
		}
		if err != nil || !res.out.Running {
			if res != nil {
				tracked.Rows.Store(res.out.Count)
			}
			tracked.End(err)
		}
		if err != nil {
			err = s.VisibleError(tracked.Redact(err))
		} else if s.Hidden() {
			res.summary.PrunedByTime = res.out.Plan != nil && res.out.Plan.PrunesByTime() // it reveals no rows
			res.out.HideStatistics()
		}
		if err == nil && res.out.Running {
			res.freeIfOutOfMemory(ctx, s.Statement)
		}
	}()
	if err := tracked.Audit(); err != nil {
		return nil, err
	}
	if err := s.applyLimits(ctx, st); err != nil {
		return nil, err
	}
	if err := s.Refusal(); err != nil {
		return nil, err
	}
	if res, err = s.runWithRetries(ctx, text, st); err != nil {
		return res, err
	}
	return s.accept(res)
}

// accept applies strict mode to a result that is in memory. Plans and commits apply it themselves.
func (s *statement) accept(res *Result) (*Result, error) {
	committed := s.writes != nil && s.writes.Changed
	if res.out.Running || committed {
		return res, nil
	}
	if err := s.RefusalWith(res.Progress().Stats); err != nil {
		return nil, cmp.Or(res.Close(), err)
	}
	return res, nil
}

// maxPlans is the maximum number of times that a statement is replanned because another statement altered a table that it reads.
const maxPlans = 10

// runWithRetries runs st and retries it after a failure that had no effect. It retries if the catalog has changed, or if the schema inferred for a path
// does not match the files.
func (s *statement) runWithRetries(ctx context.Context, text string, st ast.Statement) (*Result, error) {
	warnings, rewind := s.Warnings, s.conn.Session.MarkRun()
	for try := 1; ; {
		res, err := s.run(ctx, text, st)
		switch {
		case err == nil:
			return res, nil
		case errors.Is(err, catalog.ErrStale):
			if try++; try > maxPlans || s.writes != nil && s.writes.Rows > 0 {
				return nil, diag.Errorf(diag.Conflict, "%w", err).WithHint("run the statement again")
			}
		case s.writes != nil && s.writes.Handed:
			return res, err
		default:
			if err := s.Guesses.Correct(ctx, err); err != nil {
				return res, err
			}
			s.DropMetrics()
			s.writes = nil
			rewind()
		}
		s.Reset(warnings)
	}
}
