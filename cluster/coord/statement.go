package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Query runs one statement. params are the values of its ? marks. The result of a blank statement, or of comments only, has no rows. Errors are
// *diag.Error with spans in the text that Substitute returns.
func (n *Conn) Query(ctx context.Context, sql string, params ...expr.Expr) (res *Result, err error) {
	text, st, err := n.Parse(ctx, sql)
	if err != nil {
		return nil, err
	}
	return n.Run(ctx, text, st, params...)
}

// Parse is the first half of Query, for a front end that looks at a statement before it runs. text is sql with the values of its variables. st is
// nil for a blank statement. A statement that does not parse is added to the history.
func (n *Conn) Parse(ctx context.Context, sql string) (text string, st ast.Statement, err error) {
	if text, st, err = n.parse(sql); err != nil {
		err = n.refuse(ctx, text, err, false)
	}
	return text, st, err
}

// parse is Parse without the history.
func (n *Conn) parse(sql string) (string, ast.Statement, error) {
	if n.refused != nil {
		return sql, nil, n.refused
	}
	text, err := n.Substitute(sql)
	if err != nil {
		return sql, nil, err
	}
	list, err := parse.Parse(n.Dialect(), text)
	switch {
	case err != nil || len(list) == 0:
		return text, nil, err
	case len(list) > 1:
		return text, nil, diag.At(list[1].Span(), diag.Syntax, "want one statement, found %d", len(list))
	}
	return text, list[0], nil
}

// Run is the second half of Query.
func (n *Conn) Run(ctx context.Context, text string, st ast.Statement, params ...expr.Expr) (*Result, error) {
	if st == nil {
		return n.coord.done(), nil
	}
	return n.carryOut(ctx, text, st, params)
}

// Do runs a parsed statement and drops its rows. Its warnings go to the next statement.
func (n *Conn) Do(ctx context.Context, st ast.Statement) error {
	res, err := n.carryOut(ctx, ast.Print(st), st, nil)
	if err != nil {
		return err
	}
	n.keepWarnings(res.Progress().Stats.GetWarnings())
	return res.Close()
}

// carryOut runs a parsed statement. The statement counts as running until its last row is read or the Result is closed.
func (n *Conn) carryOut(ctx context.Context, text string, st ast.Statement, params []expr.Expr) (res *Result, err error) {
	ctx, run := n.coord.enter(ctx, n, text)
	s := &statement{c: n.coord, conn: n, run: run, session: n.session(), params: params, stats: &winnowpb.Stats{}, scheduled: n.scheduled}
	ctx = settings.NewContext(ctx, s.session.Settings)
	kept := n.takeWarnings()
	s.warned = kept
	defer func() {
		if r := recover(); r != nil {
			err = diag.Errorf(diag.Internal, "%v\n%s", r, debug.Stack())
		}
		if errors.Is(err, context.Canceled) && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		if err != nil {
			n.keepWarnings(kept)
		} else if res.ID == "" {
			s.tell(res)
		}
		if err != nil || res.ID == "" {
			if res != nil {
				run.rows.Store(res.held)
			}
			n.coord.leave(run, err)
		}
		err = run.hide(err)
		if s.closed && err != nil && s.planned {
			err = tellable(err)
		} else if s.closed && err == nil {
			res.closePlan()
		}
	}()
	if err := n.coord.begun(run); err != nil {
		return nil, err
	}
	s.limitTime(ctx, st)
	inserts := n.countInserts()
	for try := 1; ; {
		res, err = s.carryOut(ctx, text, st)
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
			if err := s.guesses.Correct(ctx, err); err != nil {
				return res, err
			}
			s.forgetRows(inserts)
		}
		s.release()
		s.warned, s.own, s.foreign, s.asked = kept, "", nil, nil
	}
}

// forgetRows prepares a statement that has failed without any effect to run again. inserts is what countInserts returned before it.
func (s *statement) forgetRows(inserts int) {
	s.run.rows.Store(0)
	s.stats, s.writes = &winnowpb.Stats{}, nil
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	s.conn.inserts = inserts
}

// maxPlans is how often a statement is planned again because another one has altered a table that it reads.
const maxPlans = 10

// tell adds the counts and warnings of a completed statement to its result.
func (s *statement) tell(res *Result) {
	res.asked = s.asked
	stats := res.Progress().Stats
	ofRun := stats.Warnings // of a cached result; as in a running one, they follow those of the planner
	stats.Warnings = nil
	op.MergeStats(s.withWarnings(stats), &winnowpb.Stats{Warnings: ofRun})
}

// withWarnings adds the counts and warnings of the statement so far to stats, and returns it.
func (s *statement) withWarnings(stats *winnowpb.Stats) *winnowpb.Stats {
	op.MergeStats(stats, s.stats)
	for _, text := range s.run.hideAll(s.warned...) {
		op.MergeStats(stats, &winnowpb.Stats{Warnings: []string{text}})
	}
	return stats
}

func (s *statement) carryOut(ctx context.Context, text string, st ast.Statement) (*Result, error) {
	if err := s.allowed(ctx, st); err != nil {
		return nil, err
	}
	if err := s.refuseInTransaction(st); err != nil {
		return nil, err
	}
	if OfSession(st) {
		return sessionRunner{s}.run(ctx, st)
	}
	switch st := st.(type) {
	case *ast.Query:
		return s.query(ctx, st)
	case *ast.Explain:
		return s.explain(ctx, st)
	case *ast.Show, *ast.Describe:
		return s.show(ctx, st)
	case *ast.Execute:
		return s.executePrepared(ctx, text, st)
	case *ast.KillQuery:
		for _, id := range st.IDs {
			if err := s.kill(ctx, id, st.Message); err != nil {
				return nil, err
			}
		}
		return s.c.done(), nil
	case *ast.Grant, *ast.GrantRole, *ast.CreateRole, *ast.DropRole, *ast.AlterQuota:
		return s.changeRights(ctx, st)
	case *ast.ShowRights:
		return s.showRights(ctx, st)
	case *ast.CreateSchedule, *ast.AlterSchedule, *ast.DropSchedule:
		return scheduleRunner{s}.run(ctx, st)
	case *ast.Source:
		return nil, diag.At(st.Span(), diag.Unsupported, "source is a command of the shell")
	case *ast.Analyze:
		return s.analyzeTable(ctx, st)
	case *ast.Dfs, *ast.ReloadFunctions, *ast.Refresh:
		return s.maintain(ctx, st)
	}
	s.warnLeftOut(text)
	return s.command(ctx, st)
}

// Substitute replaces ${name}, ${hivevar:name}, ${hiveconf:key}, ${env:NAME} and ${system:name} by their values.
func (n *Conn) Substitute(sql string) (string, error) {
	if !strings.Contains(sql, "${") {
		return sql, nil
	}
	var refused error
	text, err := parse.Substitute(sql, func(space, name string) (string, bool) {
		if space == "env" || space == "system" {
			if refused = n.mayReadProcess(space); refused != nil {
				return "", false
			}
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		switch space {
		case "", "hivevar":
			if v, ok := n.vars[name]; ok || space != "" {
				return v, ok
			}
			v, ok := n.settings[strings.ToLower(name)]
			return v, ok
		case "hiveconf":
			v, ok := n.settings[strings.ToLower(name)]
			return v, ok
		case "env":
			return os.LookupEnv(name)
		case "system":
			v, ok := systemProperties()[name]
			return v, ok
		}
		return "", false
	})
	return text, cmp.Or(refused, err)
}

// mayReadProcess returns an error unless the user is an administrator, because variables of the server's process can be secrets.
func (n *Conn) mayReadProcess(space string) error {
	admin, err := n.Admin(context.Background())
	if err == nil && !admin {
		err = diag.Errorf(diag.Denied, "${%s:…} reads the server's process: only administrators may", space)
	}
	return err
}

// systemProperties returns those system properties of Java that scripts use.
func systemProperties() map[string]string {
	home, _ := os.UserHomeDir() // "" where there is none, as in Java
	dir, _ := os.Getwd()
	return map[string]string{
		"user.name": os.Getenv("USER"), "user.home": home, "user.dir": dir,
		"java.io.tmpdir": os.TempDir(), "file.separator": string(os.PathSeparator),
	}
}

// message returns one formatted line.
func message(format string, args ...any) []string { return []string{fmt.Sprintf(format, args...)} }
