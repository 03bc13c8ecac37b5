package coord

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/commands"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// seen is the catalog as the user of a connection may see it. Names, lists and hints come from it, so no other code needs to hide anything.
type seen struct {
	catalog.Warehouse
	user   string
	policy func() *privileges.Policy

	mu          sync.Mutex
	whole, part *catalog.Snapshot  // the last that was asked for, and what of it is shown
	by          *privileges.Policy // that decided that
}

// Load implements catalog.Source.
func (s *seen) Load(ctx context.Context) (*catalog.Snapshot, error) {
	if err := s.replaceUsers(ctx); err != nil {
		return nil, err
	}
	whole, err := s.Warehouse.Load(ctx)
	if err != nil {
		return nil, err
	}
	return s.show(whole), nil
}

// Hold implements catalog.Warehouse.
func (s *seen) Hold(ctx context.Context) (*catalog.Snapshot, func(), error) {
	if err := s.replaceUsers(ctx); err != nil {
		return nil, nil, err
	}
	whole, release, err := s.Warehouse.Hold(ctx)
	if err != nil {
		return nil, nil, err
	}
	return s.show(whole), release, nil
}

// replaceUsers ends the rights of removed users whose names have been given out again. The users file changes without the catalog, so this comes
// before anybody reads or grants a right.
func (s *seen) replaceUsers(ctx context.Context) error {
	for name, at := range s.policy().Replaced {
		snap, err := s.Warehouse.Load(ctx)
		if err != nil {
			return err
		}
		change := catalog.ReplaceUser{Name: name, Removed: at}
		if change.Applied(snap) {
			continue
		}
		// A read-only catalog keeps the old rights. Only that user is refused then.
		if err := s.Warehouse.Apply(ctx, nil, change); err != nil && (diag.KindOf(err) != diag.Denied || strings.EqualFold(name, s.user)) {
			return fmt.Errorf("end the rights of the earlier user %s: %w", name, err)
		}
	}
	return nil
}

func (s *seen) show(whole *catalog.Snapshot) *catalog.Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.policy(); s.whole != whole || s.by != p {
		s.whole, s.by, s.part = whole, p, p.Of(s.user, whole).Catalog()
	}
	return s.part
}

// visible returns the part of the catalog that a user may see. It is the whole catalog if logins are off.
func (c *Coordinator) visible(user string) catalog.Warehouse {
	if c.cfg.Rights == nil {
		return c.source
	}
	return &seen{Warehouse: c.source, user: user, policy: c.cfg.Rights}
}

// rights returns the rights of the statement's user in the catalog as the statement sees it; nil if logins are off.
func (s *statement) rights(ctx context.Context) (*privileges.Set, error) {
	if s.c.cfg.Rights == nil {
		return nil, nil
	}
	snap, err := s.snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return s.conn.rights(snap), nil
}

// rights returns the rights of the connection's user in a snapshot; nil if logins are off.
func (n *Conn) rights(snap *catalog.Snapshot) *privileges.Set {
	if n.coord.cfg.Rights == nil {
		return nil
	}
	return n.coord.cfg.Rights().Of(n.user, snap)
}

// Admin reports whether the connection's user is an administrator. Everybody is if logins are off.
func (n *Conn) Admin(ctx context.Context) (bool, error) {
	if n.coord.cfg.Rights == nil {
		return true, nil
	}
	snap, err := n.source.Load(ctx)
	if err != nil {
		return false, err
	}
	return n.rights(snap).Admin(), nil
}

// Learn stores the groups that a user has at a login, for all coordinators and for scheduled queries, which run while the user is away.
func (c *Coordinator) Learn(ctx context.Context, user string, groups []string, at time.Time) error {
	snap, err := c.source.Load(ctx)
	if err != nil {
		return err
	}
	change := catalog.ChangeGroups{User: user, Groups: catalog.Groups{Names: groups, At: at}}
	if !snap.NewGroups(change) {
		return nil
	}
	return c.source.Apply(ctx, nil, change)
}

// allowed returns an error if the user may not run st. Statements that are not in its list are for administrators only.
func (s *statement) allowed(ctx context.Context, st ast.Statement) error {
	st = commands.AsRun(st, s.session)
	if err := s.checkPlaces(ctx, st); err != nil {
		return err
	}
	switch st := st.(type) {
	case *ast.Query, *ast.Use, *ast.Set, *ast.SetSession, *ast.SetTimeZone, *ast.SetRole, *ast.Reset, *ast.Transaction,
		*ast.Prepare, *ast.Execute, *ast.Deallocate, *ast.KillQuery, *ast.CreateMacro, *ast.DropMacro, *ast.ReloadFunctions, *ast.Refresh, *ast.Source,
		*ast.Grant, *ast.GrantRole, *ast.CreateRole, *ast.DropRole, *ast.AlterQuota, *ast.ShowRights:
		return nil
	case *ast.Explain:
		if st.Mode == ast.ExplainAST {
			return nil
		}
		return s.allowed(ctx, st.Statement)
	}
	r, err := s.rights(ctx)
	if err != nil || r == nil {
		return err
	}
	snap, err := s.snapshot(ctx)
	if err != nil {
		return err
	}
	if st, ok := st.(*ast.Msck); ok {
		if t := snap.Table(cmp.Or(st.Name.Database(), s.session.Database), st.Name.Name()); t != nil && !r.SeesAll(t) {
			s.close() // its warnings name folders
		}
	}
	return r.Allows(st, snap, s.session.Database)
}

// denied returns the error for an action that the user may not do on something that they can see.
func denied(n ast.Node, format string, args ...any) *diag.Error {
	return diag.At(n.Span(), diag.Denied, format, args...)
}

// changeRights runs GRANT and REVOKE, and the statements that create and drop roles.
func (s *statement) changeRights(ctx context.Context, st ast.Statement) (*Result, error) {
	env, err := s.ddlEnv(ctx)
	if err != nil {
		return nil, err
	}
	changes, err := env.Rights(st)
	if err != nil {
		return nil, err
	}
	return s.c.done(), s.commands().Apply(ctx, changes...)
}

// showRights runs SHOW GRANT and similar statements.
func (s *statement) showRights(ctx context.Context, st *ast.ShowRights) (*Result, error) {
	env, err := s.ddlEnv(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := env.ShowRights(st)
	if err != nil {
		return nil, err
	}
	return s.c.textResult(rows.Columns, rows.Cells), nil
}

// own returns the statements of list that the user may see: their own, or all for an administrator.
func own[T any](r *privileges.Set, list []T, user func(T) string) []T {
	if r == nil || r.Admin() {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), func(q T) bool { return !strings.EqualFold(user(q), r.User()) })
}

// kill ends a statement of the user's own; an administrator's reach is wider.
func (s *statement) kill(ctx context.Context, id, message string) error {
	r, err := s.rights(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(own(r, s.c.Queries(), func(q *Running) string { return q.User }), func(q *Running) bool { return q.ID == id }) {
		return diag.Errorf(diag.Unknown, "no query %q is running", id)
	}
	return s.c.kill(id, message)
}

// hidden returns the error of EXPLAIN for a plan with data that the user may only see in part.
func hidden(at ast.Node) error {
	return denied(at, "the plan reads tables that you may not see all of: it is not shown")
}

// virtualDenied refuses tables that would reveal hidden data: "t$partitions", "t$files" and "t$errors" if the user may only see a part of t, and
// the tables of sys and information_schema about the statements of others.
func virtualDenied(r *privileges.Set, snap *catalog.Snapshot, database, table string) error {
	if r == nil || r.Admin() {
		return nil
	}
	if name, what, ok := strings.Cut(table, "$"); ok && slices.Contains([]string{"partitions", "files", "errors"}, what) {
		if t := snap.Table(database, name); t != nil && !r.SeesAll(t) {
			return diag.Errorf(diag.Denied, "%s may not see all of %s", r.User(), t.FullName())
		}
	}
	if slices.Contains([]string{"sys.tasks", "sys.breakers", "system.runtime.tasks", "information_schema.scheduled_queries", "information_schema.scheduled_executions"}, database+"."+table) {
		return diag.Errorf(diag.Denied, "%s.%s is for administrators", database, table)
	}
	return nil
}
