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

	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/output/render"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/warning"
)

func inferCommand() *cobra.Command {
	var f engineflags.Flags
	var o infer.Options
	name := ""
	cmd := &cobra.Command{
		Use:   "infer PATH",
		Short: "infer the schema of files and print its CREATE TABLE statement",
		Long: "infer samples the first bytes of some files and prints a CREATE TABLE statement for them: format, delimiter, header, column\n" +
			"names, types and partition folders. Comments show how certain each column is and which lines do not fit, and offer\n" +
			"a time column if the paths have dates.",
		Example: "  winnow infer /var/log/nginx\n  winnow infer s3://archive/logs/ --name logs | winnow sql",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{errors.New("expected one file or folder, as in winnow infer /var/log/nginx")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := f.Open(version, instance.Cluster{})
			if err != nil {
				return err
			}
			e.ReadPipes(stdinData(os.Stdin, false))
			if o.Sheet != "" {
				o.Format = infer.FormatXLSX
			}
			o.Plain = !f.Level().Has(compat.EnrichedPaths)
			set := visibility.Unguarded(e.Set)
			t, err := sample.Cache{}.InferStored(cmd.Context(), set, connectors.ReadPath(args[0]), o)
			if err != nil {
				return err
			}
			printWarnings(t.Closed)
			if name == "" {
				name = ast.QuoteName(t.Name)
			}
			offer, err := doctor.OfferTime(cmd.Context(), set, t, name)
			if err != nil {
				return err
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), t.DDL(name, t.Location, true), offer)
			return err
		},
	}
	registerReader(cmd, &f)
	cmd.Flags().StringVar(&name, "name", "", "name of the table (default: derived from the path)")
	cmd.Flags().StringVar(&o.Sheet, "sheet", "", "worksheet to read from a workbook (default: the first visible one with data)")
	return cmd
}

// makeTables creates a temporary table for each kind of file found at paths, by calling run for each table. It writes a list of the tables to the given
// writer. The argument set is nil if the files are on a server. If a table cannot be created, run shows the error. That kind of file is then skipped,
// unless it is the only kind at its path. sh is the shell that will use the tables, or nil. existing returns the names of the
// tables that there are.
func makeTables(
	ctx context.Context, set *connectors.Set, sh *shell.Shell, paths []string, tell io.Writer,
	existing func() ([]string, error), run func(sample.Named) error,
) error {
	tables, notes := sample.Unsorted(paths), []string(nil)
	if set != nil {
		var err error
		var closed warning.List
		if tables, notes, err = sample.Tables(ctx, set, paths, closed.Add); err != nil {
			return err
		}
		defer printWarnings(closed) // also with --quiet
	}
	former := sample.Former(tables)
	if sh != nil {
		if err := sh.KeepFormerNames(ctx, tables); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(tables, sample.Named.HasLogs) {
		taken, err := existing()
		if err != nil {
			return err
		}
		for _, t := range former {
			taken = append(taken, t.Name)
		}
		sample.NameLogs(tables, taken)
	}
	var failed error
	made := 0
	for _, t := range tables {
		if err := run(t); err == nil {
			made++
			fmt.Fprintf(tell, "table %s: %s\n", t.Name, redact.Text(t.Files()))
			if t.HasLogs() {
				fmt.Fprintf(tell, "tables for each log in %s: %s\n", t.Name, strings.Join(t.LogTables, ", "))
			}
		} else if failed = err; slices.Contains(paths, t.Location) && t.Exclude == "" || ctx.Err() != nil {
			return err
		}
	}
	for _, note := range notes {
		fmt.Fprintln(tell, redact.Text(note))
	}
	if made == 0 {
		return failed
	}
	return nil
}

func printWarnings(all warning.List) {
	for _, w := range all.Grouped() {
		fmt.Fprintln(os.Stderr, render.OneLine(redact.Text(w.String())))
	}
}
