package visibility_test

import (
	"context"
	"errors"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/writetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

// TestWriteBetweenTwoPartitions lets a write to two partitions advance after a reader has listed the first. Unless the
// reader restarts, it must find only the old file in the second.
func TestWriteBetweenTwoPartitions(t *testing.T) {
	const idle, prepared, committed, finished = 0, 1, 2, 3 // the number of steps that the write has taken
	for _, c := range []struct {
		from, to             int
		overwrites, restarts bool
	}{
		{from: idle, to: prepared},
		{from: idle, to: committed},
		{from: prepared, to: finished},
		{from: idle, to: prepared, overwrites: true},
		{from: idle, to: committed, overwrites: true, restarts: true},
		{from: idle, to: finished, overwrites: true, restarts: true},
		{from: prepared, to: finished, overwrites: true, restarts: true},
	} {
		writetest.Run(t, 1, func(t *testing.T, w *writetest.World) {
			ctx, reader := t.Context(), w.Process("reader")
			old := w.Job(writetest.Change{Rows: []int{100, 200}})
			if !old.Run(ctx) {
				t.Fatal("the first write has failed")
			}
			job := w.Job(writetest.Change{Rows: []int{110, 210}, Overwrites: c.overwrites})
			finish := func(ctx context.Context) error { return job.Finish(ctx, true) }
			advance := func(from, to int) {
				for _, step := range []func(context.Context) error{job.Prepare, job.Commit, finish}[from:to] {
					if err := step(ctx); err != nil {
						t.Fatal(err)
					}
				}
			}
			advance(idle, c.from)
			view, err := visibility.NewView(ctx, reader.Set, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			filter, table := &visibility.Filter{View: view}, &catalog.Table{Location: writetest.Table}
			if _, err := filter.List(ctx, reader.Set, table, writetest.Folder(100)+"/", warning.Discard); err != nil {
				t.Fatal(err)
			}
			advance(c.from, c.to)
			files, err := filter.List(ctx, reader.Set, table, writetest.Folder(200)+"/", warning.Discard)
			err = errors.Join(err, view.Confirm(ctx))
			isRight := err == nil && len(files) == 1 && catalog.WriteOf(files[0].Path) == old.Write
			if c.restarts {
				isRight = errors.Is(err, connectors.ErrChanged)
			}
			if !isRight {
				t.Errorf("%+v: got %v, %v", c, files, err)
			}
		})
	}
}
