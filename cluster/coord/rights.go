package coord

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/rights"
	"github.com/winnowdb/winnow/proto/diag"
)

// seen is the catalog as the user of a connection may see it. Names, lists and hints come from it, so no other code needs to hide anything.
type seen struct {
	catalog.Warehouse
	user   string
	policy func() *rights.Policy

	mu          sync.Mutex
	whole, part *catalog.Snapshot // the last that was asked for, and what of it is shown
	by          *rights.Policy    // that decided that
}

// Load implements catalog.Source.
func (s *seen) Load(ctx context.Context) (*catalog.Snapshot, error) {
	whole, err := s.Warehouse.Load(ctx)
	if err != nil {
		return nil, err
	}
	return s.show(whole), nil
}

// Hold implements catalog.Warehouse.
func (s *seen) Hold(ctx context.Context) (*catalog.Snapshot, func(), error) {
	whole, release, err := s.Warehouse.Hold(ctx)
	if err != nil {
		return nil, nil, err
	}
	return s.show(whole), release, nil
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
func (s *statement) rights(ctx context.Context) (*rights.Rights, error) {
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
func (n *Conn) rights(snap *catalog.Snapshot) *rights.Rights {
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

// check checks the rights for a statement. The binder checks the rights to read tables.
type check struct {
	r   *rights.Rights
	env *ddl.Env
}

// allowed returns an error if the user may not run st. Statements that are not in its list are for administrators only.
func (s *statement) allowed(ctx context.Context, st ast.Statement) error {
	if err := s.checkPlaces(ctx, st); err != nil {
		return err
	}
	switch st := st.(type) {
	case *ast.Query, *ast.Use, *ast.Set, *ast.SetTimeZone, *ast.Reset, *ast.Prepare, *ast.Execute, *ast.Deallocate, *ast.KillQuery,
		*ast.CreateMacro, *ast.DropMacro, *ast.ReloadFunctions, *ast.Refresh, *ast.Source,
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
	env, err := s.ddlEnv(ctx)
	if err != nil {
		return err
	}
	return check{r, env}.statement(st)
}

// denied returns the error for an action that the user may not do on something that they can see.
func denied(n ast.Node, format string, args ...any) *diag.Error {
	return diag.At(n.Span(), diag.Denied, format, args...)
}

func (c check) statement(st ast.Statement) error {
	switch st := st.(type) {
	case *ast.Insert:
		return c.insert(&st.Target)
	case *ast.MultiInsert:
		for i := range st.Inserts {
			if err := c.insert(&st.Inserts[i].Target); err != nil {
				return err
			}
		}
		return nil
	case *ast.Unload: // its place is checked
		return nil
	case *ast.Load:
		return c.writes(st.Table, st.Overwrite)
	case *ast.Truncate:
		return c.removes(st.Name)
	case *ast.Msck:
		if st.Drop {
			return c.removes(st.Name)
		}
		return c.writes(st.Name, false)
	case *ast.Analyze:
		return c.writes(st.Name, false)
	case *ast.CreateTable:
		return c.createTable(st)
	case *ast.CreateView:
		return c.creates(st.Name, st.OrReplace)
	case *ast.DropTable:
		return c.ownsIfThere(st.Name, st.IfExists)
	case *ast.DropView:
		return c.ownsIfThere(st.Name, st.IfExists)
	case *ast.AlterViewAs:
		return c.owns(st.Name)
	case *ast.AlterTable:
		return c.alter(st)
	case *ast.UndropTable: // whose it was is in the trash
		return nil
	case *ast.DropDatabase:
		return c.dropDatabase(st)
	case *ast.AlterDatabase:
		return c.alterDatabase(st)
	case *ast.CreateFunction:
		if st.Temporary {
			return nil
		}
	case *ast.DropFunction:
		if st.Temporary {
			return nil
		}
	case *ast.Resource:
		if st.Verb == "list" {
			return nil
		}
	case *ast.Show:
		return c.show(st)
	case *ast.Describe:
		return c.describe(st)
	}
	if c.r.Admin() {
		return nil
	}
	return denied(st, "only administrators may do this")
}

func (c check) insert(t *ast.InsertTarget) error {
	if t.Table == nil {
		return nil
	}
	return c.writes(*t.Table, t.Overwrite)
}

// writes checks the right to add rows to a table and, with replace, to remove the present ones.
func (c check) writes(name ast.QName, replace bool) error {
	t, err := c.env.Table(name)
	if err != nil {
		return err
	}
	if !c.r.May(rights.Insert, t) {
		return denied(name, "%s has no right to insert into %s", c.r.User(), t.FullName())
	}
	if replace {
		return c.removes(name)
	}
	return nil
}

// removes checks the right to remove rows. Users cannot remove rows that they cannot see.
func (c check) removes(name ast.QName) error {
	t, err := c.env.Table(name)
	if err != nil {
		return err
	}
	if !c.r.May(rights.Delete, t) {
		return denied(name, "%s has no right to remove rows of %s", c.r.User(), t.FullName())
	}
	if !c.r.SeesRows(t) {
		return denied(name, "%s may not remove rows of %s, of which a rule hides some", c.r.User(), t.FullName())
	}
	return nil
}

// owns returns an error if the user may not change a definition. Users who may see only a part of it cannot rewrite it.
func (c check) owns(name ast.QName) error {
	t, err := c.env.Table(name)
	if t == nil {
		return err
	}
	if !c.r.Owns(t) {
		return denied(name, "only the owner of %s may change it", t.FullName())
	}
	if !c.r.SeesAll(t) {
		return denied(name, "%s may not change %s, of which a rule hides a part", c.r.User(), t.FullName())
	}
	return nil
}

func (c check) ownsIfThere(name ast.QName, ifExists bool) error {
	err := c.owns(name)
	if ifExists && diag.KindOf(err) == diag.Unknown {
		return nil
	}
	return err
}

// creates checks the right to create a table or view in a database and, with replace, to change an existing view.
func (c check) creates(name ast.QName, replace bool) error {
	database := name.Database()
	if database == "" {
		database = c.env.Bind.Session.Database
	}
	db := c.r.Whole().Database(database)
	if db == nil || c.env.Bind.Snapshot.Database(database) == nil {
		err := c.env.Bind.Snapshot.NoDatabase(database)
		err.Span = name.Span()
		return err
	}
	if !c.r.MayCreate(db) {
		return denied(name, "%s has no right to create tables and views in %s", c.r.User(), db.Name)
	}
	if old := c.r.Whole().Table(database, name.Name()); replace && old != nil && !c.r.Owns(old) {
		return denied(name, "only the owner of %s may change it", old.FullName())
	}
	return nil
}

func (c check) createTable(st *ast.CreateTable) error {
	if st.Like != nil {
		t, err := c.env.Table(*st.Like)
		if err != nil {
			return err
		}
		if !c.r.SeesAll(t) {
			return denied(*st.Like, "%s may not copy the definition of %s", c.r.User(), t.FullName())
		}
	}
	if st.Temporary {
		return nil
	}
	return c.creates(st.Name, false)
}

func (c check) alter(st *ast.AlterTable) error {
	switch a := st.Action.(type) {
	case *ast.AddPartitions:
		return c.writes(st.Name, false)
	case *ast.DropPartitions:
		return c.removes(st.Name)
	case *ast.Touch, *ast.Compact:
		return c.writes(st.Name, false)
	case *ast.SetOwner:
		if a.Kind == "role" || a.Kind == "group" {
			return diag.At(a.Span(), diag.Unsupported, "a table belongs to a user").WithHint("grant the role its rights: GRANT ALL ON TABLE t TO ROLE r")
		}
		if !c.r.Admin() && a.Name.Name != c.r.User() {
			return denied(a, "only administrators give a table to another user")
		}
	case *ast.ExchangePartition:
		if err := c.owns(a.With); err != nil {
			return err
		}
	case *ast.RenameTable:
		if t, err := c.env.Table(st.Name); err == nil && c.r.Limited(t) {
			return denied(st.Name, "a rule that hides a part of %s goes by its name: change the rules first", t.FullName())
		}
		if db := a.To.Database(); db != "" {
			if err := c.creates(a.To, false); err != nil {
				return err
			}
		}
	}
	return c.owns(st.Name)
}

func (c check) database(name ast.Ident) (*catalog.Database, error) {
	db := c.env.Bind.Snapshot.Database(name.Name)
	if db == nil {
		err := c.env.Bind.Snapshot.NoDatabase(name.Name)
		err.Span = name.Span()
		return nil, err
	}
	if !c.r.OwnsDatabase(db) {
		return nil, denied(name, "only the owner of database %s may change it", db.Name)
	}
	return db, nil
}

func (c check) dropDatabase(st *ast.DropDatabase) error {
	db, err := c.database(st.Name)
	if err != nil {
		if st.IfExists && diag.KindOf(err) == diag.Unknown {
			return nil
		}
		return err
	}
	whole := c.r.Whole().Database(db.Name)
	if err := whole.Tables.List(); err != nil {
		return err
	}
	for t := range whole.Tables.All() {
		if st.Cascade && !c.r.Owns(t) {
			return denied(st.Name, "database %s has tables of others", db.Name)
		}
	}
	return nil
}

func (c check) alterDatabase(st *ast.AlterDatabase) error {
	if st.Owner != "" && !c.r.Admin() {
		return denied(st, "only administrators give a database to another user")
	}
	_, err := c.database(st.Name)
	return err
}

func (c check) show(st *ast.Show) error {
	switch st.Kind {
	case ast.ShowProps, ast.ShowPartitions:
		return c.seesAll(*st.Table)
	case ast.ShowCreateTable:
		t, err := c.env.Table(*st.Table)
		if err != nil {
			return err
		}
		if !c.r.Owns(t) && (t.Kind == catalog.View || !c.r.MayPass(rights.Select, nil, t)) || !c.r.SeesAll(t) {
			return denied(*st.Table, "%s may not see the definition of %s", c.r.User(), t.FullName())
		}
	case ast.ShowCreateDB:
		_, err := c.database(st.Database)
		return err
	}
	return nil
}

func (c check) describe(st *ast.Describe) error {
	if st.Kind != ast.DescribeTable || st.Mode == "" && st.Partition == nil {
		return nil
	}
	return c.seesAll(st.Name)
}

// seesAll returns an error if the user may not see the whole table, or the text of a view.
func (c check) seesAll(name ast.QName) error {
	t, err := c.env.Table(name)
	if err != nil {
		return err
	}
	if !c.r.SeesAll(t) || t.Kind == catalog.View && !c.r.Owns(t) {
		return denied(name, "%s may not see all of %s", c.r.User(), t.FullName())
	}
	return nil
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
func own[T any](r *rights.Rights, list []T, user func(T) string) []T {
	if r == nil || r.Admin() {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), func(q T) bool { return !strings.EqualFold(user(q), r.User()) })
}

// kill ends a statement of the user's own; an administrator's reach is wider.
func (s *statement) kill(ctx context.Context, id string) error {
	r, err := s.rights(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(own(r, s.c.Queries(), func(q *Running) string { return q.User }), func(q *Running) bool { return q.ID == id }) {
		return diag.Errorf(diag.Unknown, "no query %q is running", id)
	}
	return s.c.Kill(id)
}

// hidden returns the error of EXPLAIN for a plan with data that the user may only see in part.
func hidden(at ast.Node) error {
	return denied(at, "the plan reads tables that you may not see all of: it is not shown")
}

// virtualDenied refuses tables that would reveal hidden data: "t$partitions", "t$files" and "t$errors" if the user may only see a part of t, and
// the tables of sys and information_schema about the statements of others.
func virtualDenied(r *rights.Rights, snap *catalog.Snapshot, database, table string) error {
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
