package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/cmd/internal/engine"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/export"
	"github.com/winnowdb/winnow/proto/diag"
)

func inferCommand() *cobra.Command {
	var f engine.Flags
	name := ""
	cmd := &cobra.Command{
		Use:   "infer PATH",
		Short: "write the CREATE TABLE of a file or folder by looking at it",
		Long: "infer looks at the first bytes of some files and writes the statement that makes a table of them: format, delimiter, header,\n" +
			"names, types, partition folders. Comments tell how sure each column is and which lines disagree.",
		Example: "  winnow infer /var/log/nginx\n" +
			"  winnow infer s3://archive/logs/ --name logs > logs.sql && winnow sql -f logs.sql",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{errors.New("want one file or folder, as in winnow infer /var/log/nginx")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := f.Open(version, engine.Cluster{})
			if err != nil {
				return err
			}
			t, err := sample.Infer(cmd.Context(), e.Set, args[0])
			if err != nil {
				return err
			}
			if name == "" {
				name = ast.QuoteName(t.Name)
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), t.DDL(name, t.Location, true))
			return err
		},
	}
	f.Register(cmd.Flags())
	cmd.Flags().StringVar(&name, "name", "", "name of the table (default: by the path)")
	return cmd
}

// askingFiles replaces winnow PATH … by winnow sql --files PATH …. An argument that is not the name of a command is taken as a file or folder.
func askingFiles(root *cobra.Command, args []string) []string {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return args
	}
	for _, c := range append(root.Commands(), &cobra.Command{Use: "help"}, &cobra.Command{Use: "completion"}) {
		if c.Name() == args[0] || strings.HasPrefix(args[0], "__") { // cobra's own for completions
			return args
		}
	}
	if _, err := os.Stat(args[0]); err != nil && !strings.ContainsAny(args[0], "/*") {
		return args
	}
	return append([]string{"sql", "--files"}, args...)
}

func exportCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "export", Short: "write definitions for other engines", Args: noCommand, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	cmd.AddCommand(exportDDLCommand())
	return cmd
}

func exportDDLCommand() *cobra.Command {
	var f engine.Flags
	var target string
	cmd := &cobra.Command{
		Use:   "ddl --for ENGINE TABLE…",
		Short: "write the statements by which another engine reads a table's files",
		Long: "ddl writes tables in the dialect of " + strings.Join(export.Engines(), ", ") + ". DROP there leaves the files.\n" +
			"A table that the engine would read otherwise than winnow is refused. A database's name stands for all its tables.",
		Example: "  winnow export ddl --for duckdb shop.orders | duckdb\n" +
			"  winnow export ddl --for trino shop > shop.sql",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return &usageError{errors.New("want tables or databases, as in winnow export ddl --for duckdb shop.orders")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains(export.Engines(), target) {
				return &usageError{fmt.Errorf("--for: want %s, not %q", strings.Join(export.Engines(), ", "), target)}
			}
			e, err := f.Open(version, engine.Cluster{})
			if err != nil {
				return err
			}
			conn := e.Connect()
			return errors.Join(exportTables(cmd.Context(), conn, target, args, cmd.OutOrStdout()), engine.Close(conn))
		},
	}
	f.Register(cmd.Flags())
	cmd.Flags().StringVar(&target, "for", "", strings.Join(export.Engines(), ", "))
	return cmd
}

// exportTables writes the tables that names stand for. The errors of some leave out these only.
func exportTables(ctx context.Context, conn *coord.Conn, target string, names []string, out io.Writer) error {
	snap, err := conn.Snapshot(ctx)
	if err != nil {
		return err
	}
	if err := snap.List(); err != nil {
		return err
	}
	var tables []*catalog.Table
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
			return snap.NoTable(database, table)
		}
		tables = append(tables, t)
	}
	var errs []error
	for _, t := range tables {
		text, err := exportTable(ctx, conn, t, target)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if _, err := io.WriteString(out, text); err != nil {
			return err
		}
	}
	if len(errs) == 0 && len(tables) == 0 {
		return diag.Errorf(diag.NotFound, "%s has no tables", strings.Join(names, ", "))
	}
	return errors.Join(errs...)
}

func exportTable(ctx context.Context, conn *coord.Conn, t *catalog.Table, target string) (string, error) {
	var parts []catalog.PartitionSpec
	if t.IsPartitioned() {
		rec, _, err := conn.Source().Partitions(ctx, t, nil)
		if err != nil {
			return "", err
		}
		parts = catalog.Specs(t, rec)
		rec.Release()
	}
	return export.Table(t, parts, target)
}
