package commands

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// A catalog commits a scheduled run together with its rows. A table outside the warehouse outlives the catalog, so it
// also records its runs itself, as a spreadsheet does.

// enterRun reports whether the table already has the rows of the statement's scheduled run. If not, the commit will
// record the run there. table may be nil.
func (t *transaction) enterRun(ctx context.Context, table *catalog.Table) (known bool, err error) {
	repeatable := t.s.Scheduled != nil && connectors.IsSpanID(t.s.Scheduled.Key)
	hasFiles := table != nil && table.Handler == "" && writable(table) == nil
	if !repeatable || !hasFiles || t.s.Trash.InWarehouse(table.Location) {
		return false, nil
	}
	snap, err := t.s.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	root := strings.TrimSuffix(table.Location, "/")
	if err := t.join(ctx, table, root); err != nil {
		return false, err
	}
	markers, err := visibility.Runs(ctx, t.s.Set, snap, root)
	if err != nil {
		return false, t.unlessDenied(err, root)
	}
	run, ids := connectors.Run{ID: t.s.Scheduled.Key}, slices.Sorted(maps.Keys(markers))
	if known, err := run.Among(ids); known || err != nil {
		return known, err
	}
	t.removeMerged(ctx, markers)
	t.runs = append(t.runs, visibility.RunMarker(root, t.write.Name, run.Merged(ids).ID))
	return false, t.pend(ctx, table, root)
}

// removeMerged removes the run markers that a later one includes.
func (t *transaction) removeMerged(ctx context.Context, markers map[string]string) {
	ids := slices.Collect(maps.Keys(markers))
	for id, marker := range markers {
		if !slices.ContainsFunc(ids, func(other string) bool { return other != id && connectors.Run{ID: other}.Includes(id) }) {
			continue
		}
		err := t.s.Set.Remove(ctx, marker)
		if diag.KindOf(err) == diag.Denied { // they do no harm
			return
		}
		t.s.warnCleanUp(err)
	}
}

// markRuns creates the run markers.
func (t *transaction) markRuns(ctx context.Context) error {
	for _, marker := range t.runs {
		t.placed = append(t.placed, marker)
		if err := t.unlessDenied(visibility.PutEntry(ctx, t.s.Set, marker), connectors.Parent(marker)); err != nil {
			return err
		}
	}
	return nil
}

// unlessDenied turns a missing permission into a warning, because the user may have access only to partitions.
func (t *transaction) unlessDenied(err error, root string) error {
	if diag.KindOf(err) != diag.Denied {
		return err
	}
	t.s.Warn(warning.SharedFolder.Newf("no permission to record the run in %s: a restored catalog can repeat it", root))
	return nil
}
