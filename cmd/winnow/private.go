package main

import (
	"context"
	"encoding/json"
	"io"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/cmd/internal/heap"
)

// privateCommand is the engine of the Python package in cmd/python. It prints its address and password as a line of
// JSON. It ends with its standard input, which the system closes even if the parent is killed.
func privateCommand() *cobra.Command {
	var f engineflags.Flags
	cmd := &cobra.Command{
		Use:    "serve-private",
		Short:  "serve Flight SQL to the parent process",
		Hidden: true,
		Args:   noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := f.Resolve()
			if err != nil {
				return err
			}
			if err := f.BoundHeap(true); err != nil {
				return err
			}
			engine, err := instance.Open(cfg, version, instance.Cluster{Heap: heap.Meter{}})
			if err != nil {
				return err
			}
			private, err := server.ListenPrivate(engine)
			if err != nil {
				return err
			}
			if err := json.NewEncoder(cmd.OutOrStdout()).Encode(private); err != nil {
				return err
			}
			ctx, cancel := context.WithCancel(cmd.Context())
			go func() {
				defer cancel()
				io.Copy(io.Discard, cmd.InOrStdin()) // an error ends the input too
			}()
			addSpareThreads()
			return private.Run(ctx, version)
		},
	}
	registerEngine(cmd, &f)
	return cmd
}
