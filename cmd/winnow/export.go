package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/ddlexport"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/planner/export"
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
			return errors.Join(ddlexport.Tables(cmd.Context(), conn, target, args, cmd.OutOrStdout()), instance.Close(conn))
		},
	}
	f.Register(cmd.Flags())
	cmd.Flags().StringVar(&target, "for", "", strings.Join(targets, ", "))
	cmd.Flags().BoolVar(&secrets, "secrets", false, "with --for winnow: write passwords, keys and unknown properties in clear instead of ***")
	return cmd
}

// dump writes the script for another warehouse. Objects that cannot be made again are left out, with an error each.
func dump(cmd *cobra.Command, e *instance.Engine, conn *coord.Conn, names []string, secrets bool) error {
	script, err := ddlexport.Warehouse(cmd.Context(), e, conn, names, secrets)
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
