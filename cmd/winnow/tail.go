package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cmd/internal/shell"
)

func tailCommand() *cobra.Command {
	f := &sqlFlags{}
	var t shell.Tail
	cmd := &cobra.Command{
		Use:   "tail [TABLE | PATH]…",
		Short: "print the last records of logs, and follow new ones",
		Example: "  winnow tail -f /var/log/nginx/access.log --where 'status >= 500'\n" +
			"  winnow tail -n 50 app",
		PreRunE: f.configure,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && hasData(os.Stdin) {
				args = []string{"-"}
			}
			if err := t.Check(args); err != nil {
				return &usageError{err}
			}
			return f.withShell(cmd.Context(), func(ctx context.Context, sh *shell.Shell) error { return told(sh.Tail(ctx, t, args)) })
		},
	}
	t.Register(cmd.Flags())
	f.registerSession(cmd.Flags())
	return cmd
}
