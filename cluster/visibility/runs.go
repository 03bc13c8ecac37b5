package visibility

import (
	"context"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// RunsFolder is the hidden folder of a table outside the warehouse in which empty markers record the scheduled runs
// that have written to the table. A marker is named like a data file of its write, and takes effect with it.
const RunsFolder = ".winnow-runs"

// RunMarker returns the path of the marker with which a write records a run in the folder of a table.
func RunMarker(root, write, run string) string {
	return root + "/" + RunsFolder + "/" + catalog.FilePrefix + write + "-" + run
}

// Runs returns the paths of the committed run markers in the folder of a table, by the ID of the run.
func Runs(ctx context.Context, set *connectors.Set, snap *catalog.Snapshot, root string) (map[string]string, error) {
	store, err := set.Store(root)
	if err != nil {
		return nil, err
	}
	pending := sync.OnceValues(func() (map[string]bool, error) { return pendingIn(ctx, set, root) })
	runs := map[string]string{}
	for o, err := range store.List(ctx, root+"/"+RunsFolder+"/") {
		if err != nil {
			return nil, listError(root, err)
		}
		write := catalog.WriteOf(o.Path)
		commit, err := snap.Files.Commit(write, o.Path)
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
			runs[catalog.Bare(o.Path)] = o.Path
		}
	}
	return runs, nil
}
