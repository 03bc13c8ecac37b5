// Package ddlexport exports table definitions, either for another engine or to recreate a whole warehouse. It collects the metadata that planner/export
// needs from a running engine.
//
// Read Tables and Warehouse first.
package ddlexport

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/scheduleddl"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/export"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// named returns the catalog snapshot and the tables selected by names. A name may refer to a table or to a whole database.
func named(ctx context.Context, conn *coord.Conn, names []string) (snap *catalog.Snapshot, tables []*catalog.Table, err error) {
	if snap, err = conn.Snapshot(ctx); err != nil {
		return nil, nil, err
	}
	if err := snap.List(); err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		name = strings.ToLower(name)
		if db := snap.Databases[name]; db != nil {
			if err := db.Tables.List(); err != nil {
				return nil, nil, err
			}
			tables = slices.AppendSeq(tables, db.Tables.All())
			continue
		}
		database, table, dotted := strings.Cut(name, ".")
		if !dotted {
			database, table = catalog.DefaultDatabase, name
		}
		t := snap.Table(database, table)
		if t == nil {
			return nil, nil, snap.NoTable(database, table)
		}
		tables = append(tables, t)
	}
	if len(names) > 0 && len(tables) == 0 {
		return nil, nil, diag.Errorf(diag.NotFound, "nothing to export: %s has no tables", strings.Join(names, ", "))
	}
	return snap, tables, nil
}

// Tables writes the definitions of the named tables and databases to out, in the dialect of the engine given by target. If a table cannot be exported,
// it is skipped and the other tables are still written.
func Tables(ctx context.Context, conn *coord.Conn, target string, names []string, out io.Writer) error {
	_, tables, err := named(ctx, conn, names)
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range tables {
		if t.Damaged != nil {
			errs = append(errs, t.Damaged)
			continue
		}
		text := ""
		parts, err := partitionsOf(ctx, conn, t)
		if err == nil {
			text, err = export.Table(t, parts, target)
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if _, err := io.WriteString(out, text); err != nil {
			return err
		}
	}
	return errors.Join(errs...)
}

func partitionsOf(ctx context.Context, conn *coord.Conn, t *catalog.Table) ([]catalog.PartitionSpec, error) {
	if !t.IsPartitioned() {
		return nil, nil
	}
	rec, _, err := conn.Source().Partitions(ctx, t, nil)
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	return catalog.Specs(t, rec), nil
}

// dumpAttempts is how many times a dump is restarted because a table was altered meanwhile.
const dumpAttempts = 10

// Warehouse returns the script that creates the named tables and databases in another warehouse, or everything if there are no names.
func Warehouse(ctx context.Context, e *instance.Engine, conn *coord.Conn, names []string, secrets bool) (export.Script, error) {
	script, err := export.Script{}, catalog.ErrStale
	for i := 0; i < dumpAttempts && errors.Is(err, catalog.ErrStale); i++ {
		script, err = scriptOf(ctx, e, conn, names, secrets)
	}
	if errors.Is(err, catalog.ErrStale) {
		return export.Script{}, diag.Errorf(diag.Changed, "cannot export a consistent state: tables were altered during each of %d attempts", dumpAttempts).WithHint("run the export again, or run it on a restored backup")
	}
	return script, err
}

func scriptOf(ctx context.Context, e *instance.Engine, conn *coord.Conn, names []string, secrets bool) (export.Script, error) {
	snap, only, err := named(ctx, conn, names)
	if err != nil {
		return export.Script{}, err
	}
	conn.Session.Option(settings.Dialect.Key, dialect.Hive.Name)
	var warnings warning.List
	w := export.Warehouse{
		Folder: filepath.ToSlash(e.Warehouse), Snapshot: snap, Secrets: secrets,
		Partitions: func(t *catalog.Table) ([]catalog.PartitionSpec, error) { return partitionsOf(ctx, conn, t) },
		Current:    func(v *catalog.Table) (*catalog.Table, error) { return currentView(ctx, conn, snap, v, &warnings) },
		LevelOf:    scheduleddl.LevelOf, Level: compat.Of(conn.Session.Settings()),
	}
	err = e.Reports.Schedules.Schedules(ctx, func(s schedule.State) (err error) {
		w.Schedules, err = s.Queries()
		return err
	})
	if err != nil {
		return export.Script{}, err
	}
	if only == nil {
		for i, q := range w.Schedules {
			w.Schedules[i] = new(*q)
			w.Schedules[i].Props = conn.ScheduleDDL().Effective(ctx, q)
		}
	}
	script, err := export.Dump(w, only)
	script.Warnings.AddNew(warnings.WithCode(warning.Definition)...)
	return script, err
}

// currentView implements export.Warehouse.Current.
func currentView(
	ctx context.Context, conn *coord.Conn, snap *catalog.Snapshot, v *catalog.Table, warnings *warning.List,
) (*catalog.Table, error) {
	stored, err := conn.Prepare(ctx, "select * from "+ast.HiveName(v.Database)+"."+ast.HiveName(v.Name))
	if err != nil || v.View.Level.IsRecorded() {
		return v, err
	}
	current := v.Clone() // it stays if the view cannot be bound without running a query
	current.View.Level = cmp.Or(v.View.Level, compat.Of(conn.Session.Settings()))
	err = conn.ScheduleDDL().Host.InSession(ctx, conn.Session.State(), func(_ *sessions.Session, env *bind.Env) error {
		env.Warn = func(w warning.Warning) { warnings.AddNew(w) }
		found, err := bind.CurrentView(env, v)
		current = cmp.Or(found, current)
		return err
	})
	if isSame := current.View.Text == v.View.Text && v.View.Level != compat.Prerelease; err != nil || isSame {
		return current, err
	}
	current.View.Level = compat.V01
	return current, checkColumns(ctx, conn, snap, current, stored.Schema)
}

// checkColumns returns an error if a new view with the text of v would not have the stored columns.
func checkColumns(ctx context.Context, conn *coord.Conn, snap *catalog.Snapshot, v *catalog.Table, stored *arrow.Schema) error {
	database := cmp.Or(strings.ToLower(v.View.Database), v.Database)
	if snap.Database(database) == nil {
		database = catalog.DefaultDatabase
	}
	_, use, err := conn.Parse(ctx, "use "+ast.HiveName(database))
	if err != nil {
		return err
	}
	if err := conn.Do(ctx, use); err != nil {
		return err
	}
	written, _ := dialect.Named(v.View.Dialect)
	values := written.Settings()
	values[settings.Compatibility.Key] = string(v.View.Level)
	undo, err := conn.Session.Overlay(values)
	if err != nil {
		return err
	}
	defer undo()
	anew, err := conn.Prepare(ctx, v.View.Text)
	if err == nil && slices.EqualFunc(stored.Fields(), anew.Schema.Fields(), func(a, b arrow.Field) bool { return formOf(a.Type) == formOf(b.Type) }) {
		return nil
	}
	return diag.Errorf(diag.Unsupported, "its query was stored by an earlier version, and would have a different meaning in a new view").
		WithHint("recreate it with CREATE OR REPLACE VIEW; check stars with EXCLUDE, rows in VALUES and UNNEST, and intervals written without the keyword INTERVAL")
}

// formOf returns a signature of t that captures only its nesting and the positions of its interval types. Those are the aspects that
// compat.TrinoForms affects. Other aspects are ignored, because they also change when the tables under a view are altered.
func formOf(t arrow.DataType) string {
	return datatype.Name(datatype.MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if strings.HasPrefix(datatype.Name(leaf), "interval") {
			return leaf
		}
		return datatype.String
	}))
}
