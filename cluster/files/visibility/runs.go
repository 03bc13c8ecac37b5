package visibility

import (
	"context"
	"errors"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// RunsFolder is the hidden folder of a table outside the warehouse in which entries record the scheduled runs
// that have written to the table. A marker is named like a data file of its write, and takes effect with it.
const RunsFolder = ".winnow-runs"

// RunMarker returns the path of the marker with which a write records a run in the folder of a table.
func RunMarker(root, write, run string) string {
	return root + "/" + RunsFolder + "/" + catalog.FilePrefix + write + "-" + run
}

// Runs returns the paths of the committed run markers in the folder of a table, by the ID of the run.
func Runs(ctx context.Context, set *connectors.Set, snap *catalog.Snapshot, root string) (map[string]string, error) {
	markers, err := Entries(ctx, set, root+"/"+RunsFolder)
	if err != nil {
		return nil, listError(root, err)
	}
	pending := sync.OnceValues(func() (map[string]bool, error) { return pendingIn(ctx, set, root) })
	runs := map[string]string{}
	for _, marker := range markers {
		write := catalog.WriteOf(marker)
		commit, err := snap.Files.Commit(write, marker)
		if err != nil {
			return nil, err
		}
		counts := commit.State == catalog.Committed
		if commit.State == catalog.Foreign || commit.State == catalog.Unknown {
			writes, err := pending()
			if err != nil {
				return nil, err
			}
			counts = !writes[write]
		}
		if counts {
			runs[catalog.Bare(marker)] = marker
		}
	}
	return runs, nil
}

// RemoveRuns removes the run markers of an interrupted write from the folder of a table.
func RemoveRuns(ctx context.Context, set *connectors.Set, root, write string) error {
	markers, err := Entries(ctx, set, root+"/"+RunsFolder)
	if diag.KindOf(err) == diag.Denied { // then the write has recorded no run
		return nil
	}
	for _, marker := range markers {
		if Wrote(write, marker) {
			err = errors.Join(err, set.Remove(ctx, marker))
		}
	}
	return err
}
