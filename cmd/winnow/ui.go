package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/cmd/internal/heap"
	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/exec/output/render"
)

func uiCommand() *cobra.Command {
	var f engineflags.Flags
	var at string
	cmd := &cobra.Command{
		Use:   "ui [PATH…]",
		Short: "open the web UI to run queries, draw charts and browse logs",
		Long: "winnow ui serves the web UI for the current warehouse to browsers on this machine, and prints its address. Scheduled\n" +
			"queries run while it is open; Ctrl-C stops it. The web UI of a cluster is at the HTTP address of winnow serve.\n" +
			"Each kind of file at the given paths becomes a temporary table.",
		Example: "  winnow ui\n" +
			"  winnow ui /var/log/nginx orders.csv\n" +
			"  winnow ui --warehouse /data/warehouse --http 127.0.0.1:8091",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, paths []string) (err error) {
			cfg := server.UIConfig{Version: version, Log: instance.NewLog(os.Stderr), Address: at, AnyPort: !cmd.Flags().Changed("http")}
			cfg.Tables = func(e *instance.Engine) ([]*catalog.Table, error) { return tablesOf(cmd, e, paths) }
			if cfg.Engine, err = f.Resolve(); err != nil {
				return err
			}
			if err := f.BoundHeap(true); err != nil {
				return err
			}
			cfg.Heap = heap.Meter{}
			ui, err := server.StartUI(cfg)
			if err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), ui.URL())
			return errors.Join(ui.Run(cmd.Context()), ui.Close())
		},
	}
	registerEngine(cmd, &f)
	cmd.Flags().StringVar(&at, "http", server.DefaultUI, "loopback address of the web UI; if the default port is in use, another one is chosen")
	return cmd
}

// tablesOf infers temporary tables for the files at paths.
func tablesOf(cmd *cobra.Command, e *instance.Engine, paths []string) (tables []*catalog.Table, err error) {
	ctx, conn := cmd.Context(), e.Connect()
	conn.SetQuiet()
	defer func() { err = errors.Join(err, conn.Close(ctx)) }()
	existing := func() ([]string, error) {
		snapshot, err := conn.Snapshot(ctx)
		if err != nil {
			return nil, err
		}
		return snapshot.Database(catalog.DefaultDatabase).Tables.Names(), nil
	}
	err = makeTables(ctx, visibility.Unguarded(e.Set), nil, paths, cmd.ErrOrStderr(), existing, func(t sample.Named) error {
		table, err := definitionOf(ctx, conn, t, cmd.ErrOrStderr())
		if err != nil {
			fmt.Fprintln(cmd.ErrOrStderr(), "winnow:", describe(err))
			return told(err)
		}
		tables = append(tables, table)
		return nil
	})
	return tables, err
}

// definitionOf creates the table t on conn, writes any warnings to w, and returns its definition.
func definitionOf(ctx context.Context, conn *coord.Conn, t sample.Named, w io.Writer) (*catalog.Table, error) {
	res, err := conn.Query(ctx, t.Statement())
	if err != nil {
		return nil, err
	}
	for _, found := range shell.WarningsFor(w, res.Summary().Stats.WarningList()) {
		fmt.Fprintln(w, render.OneLine(found.String()))
	}
	if err := res.Close(); err != nil {
		return nil, err
	}
	snapshot, err := conn.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return snapshot.Table(catalog.DefaultDatabase, t.Name), nil
}
