package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/warning"
)

func vacuumCommand() *cobra.Command {
	var f engineflags.Flags
	var yes bool
	var older time.Duration
	cmd := &cobra.Command{
		Use:     "vacuum",
		Short:   "permanently delete the files of dropped and overwritten tables",
		Example: "  winnow vacuum\n  winnow vacuum --older-than 7d --yes",
		Long:    "winnow vacuum is the only command that deletes data. It lists the contents of the warehouse's trash and asks for confirmation first.",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			e, err := f.Open(version, instance.Cluster{})
			if err != nil {
				return err
			}
			return vacuum(cmd, e, &f, yes, older)
		},
	}
	registerEngine(cmd, &f)
	cmd.Flags().BoolVar(&yes, "yes", false, "delete without asking for confirmation")
	cmd.Flags().Var((*durationFlag)(&older), "older-than",
		"delete only what was dropped at least this long ago, such as 12h or 7d")
	return cmd
}

func vacuum(cmd *cobra.Command, e *instance.Engine, f *engineflags.Flags, yes bool, older time.Duration) error {
	warehouse, fails := f.WithDefaults().Warehouse, f.Level().Has(compat.VacuumFails)
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	e.Coord.Trash().Warn = func(w warning.Warning) { fmt.Fprintln(cmd.ErrOrStderr(), "warning:", redact.Text(w.Text)) }
	all, failed := e.Coord.Trash().List(ctx)
	failed = tellAll(cmd.ErrOrStderr(), failed)
	if failed != nil && len(all) == 0 {
		return failed
	}
	var old []trash.Entry
	var bytes int64
	empty := "the trash is empty"
	if len(all) > 0 {
		empty = fmt.Sprintf("nothing in the trash is older than %s", older)
	} else if !isWarehouse(warehouse) {
		empty = "there is no warehouse at " + warehouse
		if fails {
			return diag.Errorf(diag.NotFound, "%s", empty).WithHint("check --warehouse")
		}
	}
	for _, t := range all {
		age := max(0, e.Machine.Now().Sub(t.When)) // the writer's clock may be ahead of this one
		if age < older {
			continue
		}
		when := t.When.Format("2006-01-02 15:04:05")
		if t.Kept != nil {
			fmt.Fprintf(out, "%s  %s  is not deleted: %s\n", when, t.Name, redact.Text(t.Kept.Error()))
			empty = "nothing can be deleted"
			continue
		}
		if t.Left != "" {
			fmt.Fprintf(out, "%s  %s  stays in %s: it belongs to another warehouse (see winnow restore --take-over)\n", when, t.Name, redact.Text(t.Left))
			empty = "nothing can be deleted"
			continue
		}
		fmt.Fprintf(out, "%s  %s  %d files  %d bytes\n", when, t.Name, t.Files, t.Bytes)
		old = append(old, t)
		bytes += t.Bytes
	}
	if len(old) == 0 {
		fmt.Fprintln(out, empty)
		if yes {
			wipeCatalog(cmd, e)
		}
		return failed
	}
	if !yes {
		question := fmt.Sprintf("permanently delete these %d entries, %d bytes? [y/N] ", len(old), bytes)
		var err error
		if yes, err = confirm(out, os.Stdin, question); err != nil && fails {
			fmt.Fprintln(out)
			return err
		}
	}
	if !yes {
		fmt.Fprintln(out, "nothing was deleted")
		return failed
	}
	defer wipeCatalog(cmd, e)
	return cmp.Or(deleteAll(cmd, e.Coord.Trash(), old), failed)
}

// wipeCatalog only warns of an error, since the trash can be emptied without it.
func wipeCatalog(cmd *cobra.Command, e *instance.Engine) {
	if err := e.Catalog.Wipe(cmd.Context()); err != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: the catalog file can still have dropped records:", redact.Text(err.Error()))
	}
}

// deleteAll deletes as many of the entries as it can.
func deleteAll(cmd *cobra.Command, from *trash.Trash, entries []trash.Entry) (failed error) {
	var deleted, bytes int64
	for _, t := range entries {
		switch err := from.Vacuum(cmd.Context(), t); {
		case err == nil:
			deleted++
			bytes += t.Bytes
		case cmd.Context().Err() != nil, errors.Is(err, ownership.ErrTakenOver):
			return err
		default:
			failed = tellAll(cmd.ErrOrStderr(), t.Failure(err))
		}
	}
	fmt.Fprintf(cmd.OutOrStdout(), "deleted %d, %d bytes\n", deleted, bytes)
	return failed
}

// tellAll prints every error that is joined in err, which may be nil, and returns err as shown.
func tellAll(w io.Writer, err error) error {
	if err != nil {
		for line := range strings.SplitSeq(err.Error(), "\n") {
			fmt.Fprintln(w, "winnow:", redact.Text(line))
		}
	}
	return told(err)
}

// isWarehouse reports whether folder has a catalog, or belongs to a server that has not needed one yet.
func isWarehouse(folder string) bool {
	return slices.ContainsFunc([]string{store.File, server.HistoryFolder}, func(name string) bool {
		_, err := os.Stat(filepath.Join(folder, name))
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// confirm asks a question. It fails if nobody answers, as under cron.
func confirm(out io.Writer, in io.Reader, question string) (bool, error) {
	fmt.Fprint(out, question)
	line, err := bufio.NewReader(in).ReadString('\n')
	if err != nil {
		return false, diag.Errorf(diag.Config, "nothing was deleted, because the question was not answered").
			WithHint("pass --yes to delete without confirmation")
	}
	return strings.EqualFold(strings.TrimSpace(line), "y"), nil
}
