package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/ddlexport"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/planner/export"
)

func exportCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "export",
		Short:   "export table definitions for other engines or another warehouse",
		Example: "  winnow export ddl --for duckdb shop.orders\n  winnow export ddl --for winnow",
		Args:    noCommand,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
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
		Short: "print DDL that lets another engine read a table's files, or that recreates the catalog in a new warehouse",
		Long: "ddl prints table definitions in the dialect of " + strings.Join(export.Engines(), ", ") + ". Dropping such a table there keeps its files.\n" +
			"A table that the engine would read differently from winnow is refused. A database name selects all its tables.\n" +
			"With --for winnow and no names, it prints all databases, tables, partitions, views, functions, roles, grants, quotas and schedules.",
		Example: "  winnow export ddl --for duckdb shop.orders | duckdb\n" +
			"  winnow export ddl --for trino shop > shop.sql\n" +
			"  winnow export ddl --for winnow > catalog.sql",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 && target != export.Winnow {
				return &usageError{errors.New("expected tables or databases, as in winnow export ddl --for duckdb shop.orders")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains(targets, target) {
				return &usageError{fmt.Errorf("--for: expected %s, not %q", strings.Join(targets, ", "), target)}
			}
			if secrets && target != export.Winnow {
				return &usageError{errors.New("--secrets requires --for winnow: definitions for other engines contain no secrets")}
			}
			e, err := f.Open(version, instance.Cluster{})
			if err != nil {
				return err
			}
			conn := e.Connect()
			if target == export.Winnow {
				return errors.Join(dump(cmd, e, conn, args, secrets), instance.Close(conn))
			}
			return errors.Join(ddlexport.Tables(cmd.Context(), conn, target, args, cmd.OutOrStdout()), instance.Close(conn))
		},
	}
	registerReader(cmd, &f)
	cmd.Flags().StringVar(&target, "for", "", "engine to write the DDL for: "+strings.Join(targets, ", "))
	cmd.Flags().BoolVar(&secrets, "secrets", false, "with --for winnow: print passwords, keys and unknown properties in plain text instead of ***")
	return cmd
}

// dump writes a SQL script that recreates the named catalog objects in another warehouse. It skips objects that cannot be recreated, and reports an
// error for each.
func dump(cmd *cobra.Command, e *instance.Engine, conn *coord.Conn, names []string, secrets bool) error {
	script, err := ddlexport.Warehouse(cmd.Context(), e, conn, names, secrets)
	if err != nil {
		return err
	}
	for _, w := range script.Warnings {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", w.Text)
	}
	if script.Redacted > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %d statements contain *** in place of a possible secret: --secrets prints the values\n", script.Redacted)
	}
	if _, err := io.WriteString(cmd.OutOrStdout(), script.Text); err != nil || len(script.LeftOut) == 0 {
		return err
	}
	for _, err := range script.LeftOut {
		fmt.Fprintln(cmd.ErrOrStderr(), "winnow:", describe(err))
	}
	return &toldError{script.LeftOut[0]}
}
