package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
)

func doctorCommand() *cobra.Command {
	var f engineflags.Flags
	cmd := &cobra.Command{
		Use:   "doctor TABLE",
		Short: "find problems in a table and its files, and suggest fixes",
		Long: "doctor reads the table's files. It finds wrong delimiters, headers read as data, damaged files, wrong encodings,\n" +
			"values that do not fit their column, columns and fields that the table lacks, folders that are not read, missing days,\n" +
			"too many small files, and rows whose time is too far from the time of their partition.",
		Example: "  winnow doctor logs\n  winnow doctor shop.orders --warehouse /data/warehouse",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{errors.New("expected one table, as in winnow doctor logs")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := f.Open(version, instance.Cluster{})
			if err != nil {
				return err
			}
			conn := e.Connect()
			found, err := conn.Browser().Doctor(cmd.Context(), args[0])
			if err = errors.Join(err, instance.Close(conn)); err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			if len(found) == 0 {
				_, err = fmt.Fprintln(out, "-- no problem was found")
			}
			for _, d := range found { // the output is a script
				if _, err = fmt.Fprintf(out, "-- %s\n", d.What); err == nil && d.Mend != "" {
					_, err = fmt.Fprintf(out, "%s;\n", d.Mend)
				}
			}
			return err
		},
	}
	registerReader(cmd, &f)
	return cmd
}
