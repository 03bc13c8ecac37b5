package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/export"
	"github.com/winnowdb/winnow/proto/diag"
	sessionsettings "github.com/winnowdb/winnow/proto/settings"
)

func exportCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "export", Short: "write definitions for other engines, or for another warehouse", Args: noCommand, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	cmd.AddCommand(exportDDLCommand())
	return cmd
}

func exportDDLCommand() *cobra.Command {
	var f engineflags.Flags
	var target string
	var secrets bool
	targets := append(export.Engines(), export.Winnow)
	cmd := &cobra.Command{
		Use:   "ddl --for ENGINE [TABLE…]",
		Short: "write the statements by which another engine reads a table's files, or a new warehouse gets all definitions",
		Long: "ddl writes tables in the dialect of " + strings.Join(export.Engines(), ", ") + ". DROP there leaves the files.\n" +
			"A table that the engine would read otherwise than winnow is refused. A database's name stands for all its tables.\n" +
			"For winnow, and without names, it writes all databases, tables, partitions, views, functions, roles, grants, quotas and schedules.",
		Example: "  winnow export ddl --for duckdb shop.orders | duckdb\n" +
			"  winnow export ddl --for trino shop > shop.sql\n" +
			"  winnow export ddl --for winnow > catalog.sql",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 && target != export.Winnow {
				return &usageError{errors.New("want tables or databases, as in winnow export ddl --for duckdb shop.orders")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains(targets, target) {
				return &usageError{fmt.Errorf("--for: want %s, not %q", strings.Join(targets, ", "), target)}
			}
			if secrets && target != export.Winnow {
				return &usageError{errors.New("--secrets goes with --for winnow: definitions for other engines have none")}
			}
			e, err := f.Open(version, instance.Cluster{})
			if err != nil {
				return err
			}
			conn := e.Connect()
			if target == export.Winnow {
				return errors.Join(dump(cmd, e, conn, args, secrets), instance.Close(conn))
			}
			return errors.Join(exportTables(cmd.Context(), conn, target, args, cmd.OutOrStdout()), instance.Close(conn))
		},
	}
	f.Register(cmd.Flags())
	cmd.Flags().StringVar(&target, "for", "", strings.Join(targets, ", "))
	cmd.Flags().BoolVar(&secrets, "secrets", false, "with --for winnow: write passwords, keys and unknown properties in clear instead of ***")
	return cmd
}

// named returns the catalog, and the tables that names stand for.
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
		return nil, nil, diag.Errorf(diag.NotFound, "%s has no tables", strings.Join(names, ", "))
	}
	return snap, tables, nil
}

// exportTables writes the tables that names stand for. The errors of some leave out these only.
func exportTables(ctx context.Context, conn *coord.Conn, target string, names []string, out io.Writer) error {
	_, tables, err := named(ctx, conn, names)
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range tables {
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

// dumpAttempts is how often a dump begins again because a table was altered meanwhile.
const dumpAttempts = 10

// dump writes the script for another warehouse. Objects that cannot be made again are left out, with an error each.
func dump(cmd *cobra.Command, e *instance.Engine, conn *coord.Conn, names []string, secrets bool) error {
	script, err := export.Script{}, catalog.ErrStale
	for i := 0; i < dumpAttempts && errors.Is(err, catalog.ErrStale); i++ {
		script, err = scriptOf(cmd.Context(), e, conn, names, secrets)
	}
	if errors.Is(err, catalog.ErrStale) {
		return diag.Errorf(diag.Changed, "tables were altered during each of %d attempts", dumpAttempts).WithHint("run it again, or on a restored backup")
	}
	if err != nil {
		return err
	}
	if script.Redacted > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %d statements have *** in the place of what may be a secret: --secrets writes the values\n", script.Redacted)
	}
	if _, err := io.WriteString(cmd.OutOrStdout(), script.Text); err != nil || len(script.LeftOut) == 0 {
		return err
	}
	for _, err := range script.LeftOut {
		fmt.Fprintln(cmd.ErrOrStderr(), "winnow:", describe(err))
	}
	return &toldError{script.LeftOut[0]}
}

func scriptOf(ctx context.Context, e *instance.Engine, conn *coord.Conn, names []string, secrets bool) (export.Script, error) {
	snap, only, err := named(ctx, conn, names)
	if err != nil {
		return export.Script{}, err
	}
	conn.Session.Option(sessionsettings.Dialect.Key, dialect.Hive.Name)
	w := export.Warehouse{
		Folder: filepath.ToSlash(e.Warehouse), Snapshot: snap, Secrets: secrets,
		Partitions: func(t *catalog.Table) ([]catalog.PartitionSpec, error) { return partitionsOf(ctx, conn, t) },
		Check:      func(v *catalog.Table) error { return checkView(ctx, conn, snap, v) },
	}
	err = e.Reports.Schedules.Schedules(ctx, func(s schedule.State) (err error) {
		w.Schedules, err = s.Queries()
		return err
	})
	if err != nil {
		return export.Script{}, err
	}
	return export.Dump(w, only)
}

// checkView returns an error if the query of v is not valid, or would have other columns in a new view. The latter can happen to a view that was
// stored without the TrinoForms of its dialect.
func checkView(ctx context.Context, conn *coord.Conn, snap *catalog.Snapshot, v *catalog.Table) error {
	stored, err := conn.Prepare(ctx, "select * from "+ast.HiveName(v.Database)+"."+ast.HiveName(v.Name))
	if d, _ := dialect.Named(v.View.Dialect); err != nil || d.TrinoForms == v.View.TrinoForms {
		return err
	}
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
	undo, err := conn.Session.Overlay(map[string]string{sessionsettings.Dialect.Key: v.View.Dialect})
	if err != nil {
		return err
	}
	defer undo()
	anew, err := conn.Prepare(ctx, v.View.Text)
	if err == nil && slices.EqualFunc(stored.Schema.Fields(), anew.Schema.Fields(), func(a, b arrow.Field) bool { return formOf(a.Type) == formOf(b.Type) }) {
		return nil
	}
	return diag.Errorf(diag.Unsupported, "an earlier version has stored its query, which would mean something else in a new view").
		WithHint("write it again with CREATE OR REPLACE VIEW, and look at rows in VALUES and UNNEST, and at intervals without the word INTERVAL")
}

// formOf returns what TrinoForms can change of a type: its nesting, and where it has intervals. The rest may have changed with the tables of a view.
func formOf(t arrow.DataType) string {
	return datatype.Name(datatype.MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if strings.HasPrefix(datatype.Name(leaf), "interval") {
			return leaf
		}
		return datatype.String
	}))
}
