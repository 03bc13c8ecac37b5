package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/cluster/server/web"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
)

// defaultUI is the default address of the page. It should not change, because browsers store a user's texts by address.
const defaultUI = "127.0.0.1:8090"

func uiCommand() *cobra.Command {
	var f engineflags.Flags
	var at string
	cmd := &cobra.Command{
		Use:   "ui [PATH…]",
		Short: "open the page: ask, draw and look around in a browser",
		Long: "winnow ui serves the page of winnow to the browsers of this machine, over the warehouse at hand, and prints its\n" +
			"address. Reports that are due run as long as it is open; Ctrl-C ends it. The page of a cluster is at the HTTP address of winnow serve.\n" +
			"Each kind of file at the paths is a temporary table there.",
		Example: "  winnow ui\n" +
			"  winnow ui /var/log/nginx orders.csv\n" +
			"  winnow ui --warehouse /data/warehouse --http 127.0.0.1:8091",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, paths []string) error {
			l, err := listenUI(at, cmd.Flags().Changed("http"))
			if err != nil {
				return err
			}
			defer l.Close()
			return serveUI(cmd, &f, l, paths)
		},
	}
	fs := cmd.Flags()
	f.Register(fs)
	fs.StringVar(&at, "http", defaultUI, "loopback address of the page; if the default is taken, another port")
	return cmd
}

// listenUI listens at address at. If asked is false and the port is taken, it uses another port.
func listenUI(at string, asked bool) (net.Listener, error) {
	addr, err := listenAt("http", at, defaultUI)
	if err != nil {
		return nil, err
	}
	if !addr.Addr().IsLoopback() {
		return nil, diag.Errorf(diag.Config, "--http %s: the page of winnow ui is for this machine only", at).WithHint("winnow serve has it for others")
	}
	l, err := net.Listen("tcp", addr.String())
	if errors.Is(err, syscall.EADDRINUSE) && !asked {
		l, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		return nil, diag.Errorf(diag.Config, "--http: %w", err)
	}
	return l, nil
}

// serveUI serves the page on l until the context ends.
func serveUI(cmd *cobra.Command, f *engineflags.Flags, l net.Listener, paths []string) (err error) {
	warehouse, err := f.WithDefaults().Folder()
	if err != nil {
		return err
	}
	log := instance.NewLog(os.Stderr)
	past, err := history.Open(filepath.Join(warehouse, historyFolder), 7*24*time.Hour, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, past.Close()) }()
	e, err := f.Open(version, instance.Cluster{History: past})
	if err != nil {
		return err
	}
	if err := f.BoundHeap(true); err != nil {
		return err
	}
	tables, err := tablesOf(cmd, e, paths)
	if err != nil {
		return err
	}
	page, err := web.New(web.Config{Coordinator: e.Coord, Machine: e.Machine, User: instance.UserName(), Tables: tables})
	if err != nil {
		return err
	}
	defer page.Close()
	ctx, stop := context.WithCancel(cmd.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		e.Reports.Serve(ctx, reportsAtOnce) // so that "run now" does
	}()
	defer func() {
		stop()
		<-done
	}()
	mux := http.NewServeMux()
	page.Register(mux)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(cmd.Context(), func() { server.Close() })()
	fmt.Fprintf(cmd.OutOrStdout(), "http://%s/\n", l.Addr())
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// tablesOf returns the statements that make the temporary tables of the files at paths, without looking at these again.
func tablesOf(cmd *cobra.Command, e *instance.Engine, paths []string) (statements []string, err error) {
	ctx, conn := cmd.Context(), e.Connect()
	conn.SetQuiet()
	defer func() { err = errors.Join(err, conn.Close(ctx)) }()
	err = makeTables(ctx, e.Set, paths, cmd.ErrOrStderr(), func(t sample.Named) error {
		text, err := definitionOf(ctx, conn, t, cmd.ErrOrStderr())
		if err != nil {
			fmt.Fprintln(cmd.ErrOrStderr(), "winnow:", describe(err))
			return told(err)
		}
		statements = append(statements, text)
		return nil
	})
	return statements, err
}

// definitionOf makes a table on conn, writes the warnings to tell, and returns its CREATE TABLE.
func definitionOf(ctx context.Context, conn *coord.Conn, t sample.Named, tell io.Writer) (string, error) {
	res, err := conn.Query(ctx, t.Statement())
	if err != nil {
		return "", err
	}
	for _, text := range res.Summary().Stats.GetWarnings() {
		fmt.Fprintln(tell, "warning:", text)
	}
	if err := res.Close(); err != nil {
		return "", err
	}
	snapshot, err := conn.Snapshot(ctx)
	if err != nil {
		return "", err
	}
	return ddl.Definition(snapshot.Table(catalog.DefaultDatabase, t.Name)), nil
}
