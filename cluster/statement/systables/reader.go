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
	"github.com/winnowdb/winnow/exec/op/supplied"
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
	// FilesOf returns the data files of t, while a plan runs.
	FilesOf(ctx context.Context, t *catalog.Table) ([]doctor.File, error)
	// Describe returns the types of the parameters of a prepared statement, and the columns of its rows.
	Describe(ctx context.Context, text string, st ast.Statement) ([]arrow.DataType, bind.Header, error)
	// Supply returns a copy of t whose rows the plans of the statement get from this process.
	Supply(t catalog.Table, rows supplied.Batches) *catalog.Table
	// Warn adds a warning for the user.
	Warn(w warning.Warning)
}

// Reader produces the rows of system tables, SHOW and DESCRIBE for one statement.
type Reader struct {
	Host      Host
	ForTrino  bool   // the client speaks Trino's protocol
	Catalog   string // that such a client has connected to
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
}

// Table returns a scan of a system table, or nil if there is no such table. env is the environment of the calling binder.
func (r Reader) Table(env *bind.Env, db, table string) (logical.Node, error) {
	snap, who := env.Snapshot, env.Rights
	if full := systemCatalog + "." + db; r.meansSystem(snap, db) && slices.Contains(builtinDatabases, full) {
		db = full
	}
	if err := checkVisible(who, snap, db, table); err != nil {
		return nil, err
	}
	if name, what, ok := cutSuffix(table); ok && snap.Table(db, name) != nil {
		t := snap.Table(db, name)
		if err := env.Files(who, t); err != nil {
			return nil, err
		}
		if f := tableformat.Of(t); f.Readable() && what != "files" && snap.Table(db, table) == nil {
			return nil, diag.Errorf(diag.Unsupported, "the metadata table $%s is not supported for %s", what, f.ATable()).
				WithHint("$files lists its data files, and EXPLAIN shows its snapshot")
		}
		return r.aboutTable(env, t, what)
	}
	for _, d := range r.definitions(db) {
		if d.name == table {
			return r.scanOf(env, d.table(db), d.open), nil
		}
	}
	return nil, nil
}

// meansSystem reports whether a schema that is named without a catalog is looked up in the catalog "system".
func (r Reader) meansSystem(snap *catalog.Snapshot, schema string) bool {
	return r.Catalog == systemCatalog && snap.Database(schema) == nil
}

// cutSuffix splits a name such as t$files at its last $.
func cutSuffix(table string) (name, what string, ok bool) {
	at := strings.LastIndexByte(table, '$')
	return table[:max(at, 0)], table[at+1:], at >= 0
}

func (r Reader) warn(all warning.List) {
	for _, w := range all {
		r.Host.Warn(w)
	}
}

// checkVisible returns an error for system tables that would reveal hidden data to the user. These are "t$partitions", "t$files" and "t$errors" if the
// user may see only part of t, and the tables in sys and information_schema that show other users' statements.
func checkVisible(r *privileges.Set, snap *catalog.Snapshot, database, table string) error {
	if r == nil || r.Admin() {
		return nil
	}
	if name, what, ok := cutSuffix(table); ok && slices.Contains([]string{"partitions", "files", "errors"}, what) {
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
