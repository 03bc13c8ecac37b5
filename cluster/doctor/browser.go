package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// Browser inspects tables by name on behalf of one user, without running a statement. The web UI and winnow doctor use it.
type Browser struct {
	Set    *connectors.Set   // the stores, with the guard of the user
	Source catalog.Warehouse // as the user sees it
	User   string
	Policy func() *privileges.Policy // nil: there is no authentication
	Now    func() time.Time
	Cache  *SizeCache
	Disk   *diskcache.Cache // as in Table
	// Splits returns the configuration for listing the files that are visible in a snapshot. The snapshot may be nil.
	Splits func(*catalog.Snapshot) splits.Config
	// Env returns the environment in which Doctor resolves a name.
	Env func(context.Context) (*ddl.Env, error)
}

// privilegesIn returns the privileges of the user in a snapshot; nil without authentication.
func (b Browser) privilegesIn(snap *catalog.Snapshot) *privileges.Set {
	if b.Policy == nil {
		return nil
	}
	return b.Policy().Of(b.User, snap)
}

func (b Browser) table(t *catalog.Table) Table {
	return Table{Table: t, Set: b.Set, Source: b.Source, Splits: b.Splits(nil), Disk: b.Disk}
}

// withFiles loads a catalog snapshot and looks up a table in it. The returned table is nil if it has no files of its own, or if the user may see only
// part of it.
func (b Browser) withFiles(ctx context.Context, database, table string) (*catalog.Snapshot, *catalog.Table, error) {
	snap, err := b.Source.Load(ctx)
	if err != nil {
		return nil, nil, err
	}
	t := snap.Table(database, table)
	if t == nil {
		return nil, nil, diag.Errorf(diag.NotFound, "no table %s.%s", database, table)
	}
	if r := b.privilegesIn(snap); t.Kind == catalog.View || t.Handler != "" || t.Location == "" || r != nil && !r.SeesAll(t) {
		return snap, nil, nil
	}
	if tableformat.Of(t).Readable() { // its folder does not tell its size
		return snap, nil, nil
	}
	return snap, t, nil
}

// Faults returns up to limit unreadable records and values from the start of one file of a table. It returns an error if the user may not see the whole
// table, or if the file does not belong to the table.
func (b Browser) Faults(ctx context.Context, database, table, path string, limit int) (out []Fault, err error) {
	snap, err := b.Source.Load(ctx)
	if err != nil {
		return nil, err
	}
	t := snap.Table(database, table)
	if t == nil {
		return nil, diag.Errorf(diag.NotFound, "no table %s.%s", database, table)
	}
	if r := b.privilegesIn(snap); r != nil && !r.SeesAll(t) {
		return nil, diag.Errorf(diag.Denied, "access denied: %s may not see all of %s", b.User, t.FullName())
	}
	within, err := b.isFileOf(ctx, t, path)
	if err != nil || !within {
		return nil, cmp.Or(err, error(diag.Errorf(diag.NotFound, "%s has no file %s", t.FullName(), path)))
	}
	if err := visibility.CheckFile(ctx, b.Set, new(catalog.Resolver).Literal(path)); err != nil {
		return nil, err
	}
	store, err := b.Set.Store(path)
	if err != nil {
		return nil, err
	}
	o, err := connectors.Find(ctx, store, path)
	if err != nil {
		return nil, err
	}
	if o == nil {
		return nil, diag.Errorf(diag.NotFound, "no file %s", path)
	}
	err = b.table(t).FaultsOf(ctx, *o, func(f Fault) bool {
		out = append(out, f)
		return len(out) < limit
	})
	return out, err
}

// isFileOf reports whether a path is below the folder of a table, or of one of its partitions.
func (b Browser) isFileOf(ctx context.Context, t *catalog.Table, file string) (bool, error) {
	if t.Kind == catalog.View || slices.Contains(strings.Split(file, "/"), "..") {
		return false, nil
	}
	if connectors.Below(file, t.Location) || !t.IsPartitioned() {
		return connectors.Below(file, t.Location), nil
	}
	rec, _, err := b.Source.Partitions(ctx, t.ForNames(), nil)
	if err != nil {
		return false, err
	}
	defer rec.Release()
	return slices.ContainsFunc(catalog.Specs(t, rec), func(p catalog.PartitionSpec) bool { return connectors.Below(file, p.Location) }), nil
}

// Doctor checks a table and its files.
func (b Browser) Doctor(ctx context.Context, table string) ([]Finding, error) {
	env, err := b.Env(ctx)
	if err != nil {
		return nil, err
	}
	list, err := env.Bind.Parse(dialect.Hive, "describe "+table)
	if err != nil {
		return nil, diag.Errorf(diag.Syntax, "%q is not a valid table name", table)
	}
	t, err := env.Table(list.(*ast.Describe).Name)
	if err == nil {
		t, err = env.Bind.WithFiles(t)
	}
	if err != nil {
		return nil, err
	}
	return b.table(t).Doctor(ctx)
}
