package main

import (
	"cmp"
	"context"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/proto/diag"
)

func grepCommand() *cobra.Command {
	f := &sqlFlags{}
	var g shell.Grep
	cmd := &cobra.Command{
		Use:   "grep PATTERN [TABLE | PATH]…",
		Short: "print the log records that match a pattern, in time order",
		Long: "winnow grep searches the whole text of each record. Without a table or path it reads standard input if that is a pipe or a file,\n" +
			"and otherwise all tables of the database. The exit code is 0 if a record is selected, 1 if none is, and 2 after an error.",
		Example: "  winnow grep -w 7f3a9c1e /var/log/nginx /var/log/app\n" +
			"  winnow grep -i -C 3 'timed out' app --since 2h\n" +
			"  winnow grep -cE 'POST /(cart|checkout)' access --where 'status >= 500'",
		PreRunE: f.configure,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(g.Sources(args)) == 0 && len(args)+cmd.Flags().NFlag() > 0 && hasData(os.Stdin) {
				args = append(args, "-")
			}
			if !isFile(os.Stdin) {
				g.Stdin = shell.NewPipe(os.Stdin)
				f.stdin = g.Stdin
			}
			if cmp.Or(f.engine.TimeZone, os.Getenv("TZ"), f.server) == "" {
				g.HostZone = hostZone("/etc/localtime")
			}
			f.engine.Cache.NoResults = true
			found := false
			err := f.withShell(cmd.Context(), func(ctx context.Context, sh *shell.Shell) (err error) {
				found, err = sh.Grep(ctx, g, args)
				return told(err)
			})
			switch {
			case err != nil && exitCode(err) != diag.Cancelled.ExitCode():
				return &usageError{err}
			case err == nil && !found:
				return told(diag.Errorf(diag.NotFound, "no record matches"))
			}
			return err
		},
	}
	g.Register(cmd.Flags())
	f.registerSession(cmd.Flags())
	return cmd
}

// hasData reports whether f is a pipe or a file, and not a terminal or the null device.
func hasData(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && (info.Mode().IsRegular() || info.Mode()&fs.ModeNamedPipe != 0)
}

func isFile(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular()
}
