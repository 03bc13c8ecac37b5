package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cmd/internal/engine"
	"github.com/winnowdb/winnow/cmd/internal/web"
	"github.com/winnowdb/winnow/proto/diag"
)

// defaultUI is the default address of the page. It should not change, because browsers store a user's texts by address.
const defaultUI = "127.0.0.1:8090"

func uiCommand() *cobra.Command {
	var f engine.Flags
	var at string
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "open the page: ask, draw and look around in a browser",
		Long: "winnow ui serves the page of winnow to the browsers of this machine, over the warehouse at hand, and prints its\n" +
			"address. Reports that are due run as long as it is open; Ctrl-C ends it. The page of a cluster is at the HTTP address of winnow serve.",
		Example: "  winnow ui\n" +
			"  winnow ui --warehouse /data/warehouse --http 127.0.0.1:8091",
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := listenUI(at, cmd.Flags().Changed("http"))
			if err != nil {
				return err
			}
			defer l.Close()
			return serveUI(cmd, &f, l)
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
func serveUI(cmd *cobra.Command, f *engine.Flags, l net.Listener) (err error) {
	warehouse, err := f.Folder()
	if err != nil {
		return err
	}
	log := engine.NewLog(os.Stderr)
	past, err := history.Open(filepath.Join(warehouse, historyFolder), 7*24*time.Hour, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, past.Close()) }()
	e, err := f.Open(version, engine.Cluster{History: past})
	if err != nil {
		return err
	}
	if err := f.BoundHeap(true); err != nil {
		return err
	}
	page, err := web.New(web.Config{Coordinator: e.Coord, Machine: e.Machine, User: engine.UserName()})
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
