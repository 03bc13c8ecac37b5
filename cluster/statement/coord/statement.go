package coord

import (
	"context"
	"sync/atomic"

	"github.com/winnowdb/winnow/cluster/statement/access"
	"github.com/winnowdb/winnow/cluster/statement/execution"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/cluster/statement/systables"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// statement is one statement of a connection. It provides the Host interfaces required by the packages that authorize and run statements.
type statement struct {
	*execution.Statement // its snapshot, plans, warnings and metrics

	conn      *Conn
	syntax    ast.Statement       // what run was last called with; nil before
	params    []expr.Expr         // the values of its ? marks
	writes    *commands.Statement // nil until it is needed
	scheduled *Scheduled          // nil unless it is a run of a scheduled query
	permit    *access.Permit      // nil without authentication, or if it is only bound or planned
}

// newStatement returns a statement that begins now. tracked is nil if it is only bound or planned.
func (n *Conn) newStatement(tracked *tracker.Statement, o Options, params []expr.Expr) *statement {
	s := &statement{conn: n, params: params}
	s.Statement = n.coord.executor.NewStatement(execution.Request{
		Session: n.Session.ForStatement(), Source: n.source, Tracked: tracked, Policy: n.coord.cfg.Rights, OnScan: s.noteRead,
		Once: n.Session.Once, Options: o,
	})
	return s
}

// newInspection returns a statement that only looks at definitions and files. Strict mode does not apply to closed ones.
func (n *Conn) newInspection() *statement {
	s := n.newStatement(nil, Options{}, nil)
	s.Complete = false
	return s
}

// innerOptions returns the options of a statement that s binds or runs for its own purposes.
func (s *statement) innerOptions() Options {
	o := s.Options
	o.Complete = !s.SkipsClosed()
	return o
}

// run authorizes st and dispatches it according to its statement type. text is the SQL text from which st was parsed.
func (s *statement) run(ctx context.Context, text string, st ast.Statement) (*Result, error) {
	s.syntax = st
	_, isQuery := st.(*ast.Query)
	if s.scheduled != nil && (isQuery || commands.WritesQuery(st)) {
		s.SeekGaps(s.scheduled.Previous, s.scheduled.Clock)
		s.Counting, s.Precounted = s.scheduled.Counting, s.scheduled.Precounted
	}
	s.reloadTarget(ctx, st)
	if err := s.checker().Check(ctx, st); err != nil {
		return nil, err
	}
	if err := s.conn.Session.CheckWrite(st); err != nil {
		return nil, err
	}
	if err := refuseStoredParams(st); err != nil {
		return nil, err
	}
	s.Warnings.AddNew(s.conn.Session.CheckStrings(text, st)...)
	if err := s.conn.Session.CheckVariables(text, st, s.Warn); err != nil {
		return nil, err
	}
	if sessions.Handles(st) {
		return s.changeSession(ctx, st)
	}
	switch st := st.(type) {
	case *ast.Query:
		return s.query(ctx, st)
	case *ast.Tail:
		return s.tail(ctx, st)
	case *ast.Explain:
		return s.explain(ctx, st)
	case *ast.Show, *ast.Describe, *ast.ShowRights:
		return s.show(ctx, st)
	case *ast.Execute:
		return s.executePrepared(ctx, text, st)
	case *ast.KillQuery:
		return s.noRows(s.kill(ctx, st))
	case *ast.Grant, *ast.GrantRole, *ast.CreateRole, *ast.DropRole, *ast.AlterQuota:
		return s.noRows(s.commands().ChangePrivileges(ctx, st))
	case *ast.CreateSchedule, *ast.AlterSchedule, *ast.DropSchedule:
		err := s.scheduleDDL().Run(ctx, st)
		s.conn.changed = s.conn.changed || err == nil
		s.warnUncopied()
		return s.noRows(err)
	case *ast.Source:
		return nil, diag.At(st.Span(), diag.Unsupported, "SOURCE is a shell command and cannot be run on the server")
	case *ast.Analyze:
		s.NeedAllFiles()
		return s.commandResult(s.commands().Analyze(ctx, st))
	case *ast.Dfs:
		return s.commandResult(s.commands().Dfs(ctx, st))
	case *ast.Refresh:
		return s.noRows(s.refresh(ctx, st.Name))
	case *ast.ReloadFunctions: // all functions are built in
		return s.noRows(nil)
	case *ast.MultiInsert:
		defer s.PinPartitions()()
	}
	s.Stores = true
	s.NeedAllFiles()
	s.commands().WarnRedacted(text)
	return s.commandResult(s.commands().Run(ctx, st))
}

// query runs a SELECT.
func (s *statement) query(ctx context.Context, q *ast.Query) (*Result, error) {
	restart := s.restartOf(ctx, q)
	savesRows := s.scheduled != nil && s.scheduled.Keep
	if _, err := s.Snapshot(ctx); err != nil {
		return nil, err
	}
	if !savesRows {
		ctx = s.ShareListings(ctx)
	}
	env, err := s.bindEnv(ctx)
	if err != nil {
		return nil, err
	}
	env.Shown = s.scheduled == nil
	if !savesRows {
		if err := s.HoldNamed(ctx, env, q); err != nil {
			return nil, err
		}
	}
	n, header, err := bind.ShownQuery(env, q)
	if err != nil {
		return nil, err
	}
	if err := s.WillRun(ctx, n); err != nil {
		return nil, err
	}
	s.NeedFilesOf(n)
	n, p, err := s.Offload(ctx, n)
	if err != nil {
		return nil, err
	}
	if savesRows {
		p = nil
		if n, err = s.commands().SaveRows(ctx, n); err != nil {
			return nil, err
		}
	}
	out, err := s.Query(ctx, n, p)
	if err != nil {
		return nil, err
	}
	res := s.result(out)
	res.restart = restart
	res.mistake = s.mistake() // not in result, because a TAIL changes its warnings while it runs
	if env.Shown {
		res.Header = header
	}
	return res, nil
}

// tail runs TAIL.
func (s *statement) tail(ctx context.Context, st *ast.Tail) (*Result, error) {
	if st.Follow {
		s.permit.Follow()
	}
	var header atomic.Pointer[bind.Header] // FOLLOW binds again while it runs
	out, err := s.Tail(ctx, execution.Tail{Rows: st.Rows, Follow: st.Follow, Draining: s.conn.coord.Requests.Draining, Bind: func(ctx context.Context) (logical.Node, error) {
		env, err := s.bindEnv(ctx)
		if err != nil {
			return nil, err
		}
		env.Shown = true
		n, h, err := bind.ShownQuery(env, st.Query)
		if err != nil {
			return nil, err
		}
		header.Store(&h)
		return n, s.WillRun(ctx, n)
	}})
	if err != nil {
		return nil, err
	}
	res := s.result(out)
	res.Header = *header.Load()
	return res, nil
}

// show runs SHOW and DESCRIBE.
func (s *statement) show(ctx context.Context, st ast.Statement) (*Result, error) {
	if show, ok := st.(*ast.Show); ok && show.Kind == ast.ShowPartitions {
		env, err := s.bindEnv(ctx)
		if err == nil {
			err = s.HoldNamed(ctx, env, st)
		}
		if err != nil {
			return nil, err
		}
	}
	if show, ok := st.(*ast.Show); ok && show.Kind == ast.ShowTrash {
		rows, err := s.commands().ShowTrash(ctx, show)
		if err != nil {
			return nil, err
		}
		return s.result(execution.Strings(rows.Columns, rows.Cells)), nil
	}
	rows, query, err := s.systemTables().Show(ctx, st)
	if err != nil {
		return nil, err
	}
	if query != nil {
		return s.query(ctx, query)
	}
	return s.result(execution.Strings(rows.Columns, rows.Cells)), nil
}

// changeSession runs SET, USE and the other statements about the session.
func (s *statement) changeSession(ctx context.Context, st ast.Statement) (*Result, error) {
	out, err := s.conn.Session.Run(st, func(database ast.Ident) error { return systables.CheckDatabase(ctx, s.Source, database) })
	if out.Warning.Text != "" {
		s.Warn(out.Warning)
	}
	if err != nil || out.Column == "" {
		return s.noRows(err)
	}
	return s.lines(out.Column, out.Lines), nil
}

// kill runs KILL QUERY. Only administrators can cancel other users' statements.
func (s *statement) kill(ctx context.Context, st *ast.KillQuery) error {
	r, err := s.Privileges(ctx)
	if err != nil {
		return err
	}
	for _, id := range st.IDs {
		if err := s.conn.coord.Tracker.View(r).Kill(id, st.Message); err != nil {
			return err
		}
	}
	return nil
}

// refresh runs REFRESH TABLE. It only affects tables of an attached catalog, because other tables are not cached.
func (s *statement) refresh(ctx context.Context, name ast.QName) error {
	metastore := s.conn.coord.metastore
	if metastore == nil {
		return nil
	}
	env, err := s.Env(ctx)
	if err != nil {
		return err
	}
	t, err := env.Table(name)
	if err == nil && t.Catalog != "" {
		metastore.Refresh(t)
	}
	return err
}
