package systables

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/statement/scheduleddl"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Host gives a Reader access to the context of the statement that it serves, such as its catalog snapshot and privileges.
type Host interface {
	// Env returns the environment in which the names of the statement are resolved.
	Env(ctx context.Context) (*ddl.Env, error)
	// Snapshot returns the catalog as the statement sees it.
	Snapshot(ctx context.Context) (*catalog.Snapshot, error)
	// Privileges returns the user's privileges in that snapshot; nil without authentication.
	Privileges(ctx context.Context) (*privileges.Set, error)
	// Inspect returns t with everything that is needed to read its files.
	Inspect(t *catalog.Table) doctor.Table
	// Describe returns the types of the parameters of a prepared statement, and the schema of its rows.
	Describe(ctx context.Context, text string, st ast.Statement) ([]arrow.DataType, *arrow.Schema, error)
	// Warn adds a warning for the user.
	Warn(w warning.Warning)
}

// Reader produces the rows of system tables, SHOW and DESCRIBE for one statement.
type Reader struct {
	Host      Host
	Statement ast.Statement // that is being run; nil: it is not known
	Session   *sessions.Session
	Values    *funcs.Session // of the session when the statement began
	Source    catalog.Warehouse
	Tracker   *tracker.Tracker
	Policy    func() *privileges.Policy // nil: there is no authentication
	Schedules scheduleddl.Store         // nil: there are no scheduled queries
	Machine   *sys.Machine
	Members   member.Members
	Remote    *dispatch.Remote // nil: there are no other nodes
	Memory    *budget.Process  // of the queries in this process; nil: no limit

	held *budget.Budget // of the statement, while Table runs
}

// Table returns the rows of a system table, or nil if there is no such table. env is the environment of the calling binder.
func (r Reader) Table(ctx context.Context, env *bind.Env, db, table string) (logical.Node, error) {
	r.held = budget.FromContext(ctx)
	snap, who := env.Snapshot, env.Rights
	if err := checkVisible(who, snap, db, table); err != nil {
		return nil, err
	}
	if name, what, ok := strings.Cut(table, "$"); ok && snap.Table(db, name) != nil {
		if err := env.Files(who, snap.Table(db, name)); err != nil {
			return nil, err
		}
		if f := tableformat.Of(snap.Table(db, name)); f.Readable() && what != "files" && snap.Table(db, table) == nil {
			return nil, diag.Errorf(diag.Unsupported, "the metadata table $%s is not supported for %s", what, f.ATable()).
				WithHint("$files lists its data files, and EXPLAIN shows its snapshot")
		}
	}
	if name, ok := strings.CutSuffix(table, "$errors"); ok && snap.Table(db, name) != nil {
		return r.errorsTable(ctx, snap.Table(db, name))
	}
	rows, err := r.rowsOf(ctx, env, db, table)
	if rows == nil {
		return nil, err
	}
	return rows, err
}

// rowsOf is Table for the tables whose rows are held in memory.
func (r Reader) rowsOf(ctx context.Context, env *bind.Env, db, table string) (*logical.Values, error) {
	snap, who := env.Snapshot, env.Rights
	if name, ok := strings.CutSuffix(table, "$partitions"); ok && snap.Table(db, name) != nil {
		return r.partitionsTable(ctx, snap.Table(db, name))
	}
	if name, ok := strings.CutSuffix(table, "$files"); ok && snap.Table(db, name) != nil {
		t, err := env.WithFiles(snap.Table(db, name))
		if err != nil {
			return nil, err
		}
		return r.filesTable(ctx, t)
	}
	if db == Sys {
		if rows, err := r.liveSys(ctx, who, table); rows != nil || err != nil {
			return rows, err
		}
	}
	if db == InformationSchema && table == "table_privileges" {
		return TablePrivileges(snap, who)
	}
	if db == trinoRuntime {
		return r.liveRuntime(who, table)
	}
	if db == InformationSchema && r.Schedules != nil {
		scheduled := Schedules{Read: r.Schedules.Schedules, Now: r.Values.Now}
		if rows, err := scheduled.Rows(ctx, table); rows != nil || err != nil {
			return rows, err
		}
	}
	return Rows(snap, db, table, r.Values.Settings, func(t *catalog.Table) bool { return who == nil || who.SeesAll(t) })
}

// checkVisible returns an error for system tables that would reveal hidden data to the user. These are "t$partitions", "t$files" and "t$errors" if the
// user may see only part of t, and the tables in sys and information_schema that show other users' statements.
func checkVisible(r *privileges.Set, snap *catalog.Snapshot, database, table string) error {
	if r == nil || r.Admin() {
		return nil
	}
	if name, what, ok := strings.Cut(table, "$"); ok && slices.Contains([]string{"partitions", "files", "errors"}, what) {
		if t := snap.Table(database, name); t != nil && !r.SeesAll(t) {
			return diag.Errorf(diag.Denied, "access denied: %s may not see all of %s", r.User(), t.FullName())
		}
	}
	forAdmins := []string{
		"sys.tasks", "sys.breakers", "system.runtime.tasks", "information_schema.scheduled_queries", "information_schema.scheduled_executions",
	}
	if slices.Contains(forAdmins, database+"."+table) {
		return diag.Errorf(diag.Denied, "only administrators may read %s.%s", database, table)
	}
	return nil
}

// builtinDatabases lists the databases that contain the system tables. They are not stored in any catalog.
var builtinDatabases = []string{InformationSchema, Sys, trinoRuntime, "system.jdbc", "system.metadata"}

// CheckDatabase returns an error unless the database exists in the catalog or is built in.
func CheckDatabase(ctx context.Context, source catalog.Source, database ast.Ident) error {
	snap, err := source.Load(ctx)
	if err != nil {
		return err
	}
	if name := strings.ToLower(database.Name); snap.Database(name) == nil && !slices.Contains(builtinDatabases, name) {
		err := snap.NoDatabase(database.Name)
		err.Span = database.Span()
		return err
	}
	return nil
}
