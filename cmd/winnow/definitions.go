package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/cmd/internal/engine"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
)

func inferCommand() *cobra.Command {
	var f engine.Flags
	var o infer.Options
	name := ""
	cmd := &cobra.Command{
		Use:   "infer PATH",
		Short: "write the CREATE TABLE of a file or folder by looking at it",
		Long: "infer looks at the first bytes of some files and writes the statement that makes a table of them: format, delimiter, header,\n" +
			"names, types, partition folders, the time column. Comments tell how sure each column is and which lines disagree.",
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
			e.ReadPipes("")
			if o.Sheet != "" {
				o.Format = infer.FormatXLSX
			}
			t, err := sample.Infer(cmd.Context(), e.Set, connectors.ReadPath(args[0]), o)
			if err != nil {
				return err
			}
			if err := inspect.ProposeTime(cmd.Context(), e.Set, t); err != nil {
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
	cmd.Flags().StringVar(&o.Sheet, "sheet", "", "worksheet of a workbook (default: the first visible one with data)")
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
