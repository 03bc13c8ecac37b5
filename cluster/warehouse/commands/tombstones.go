package commands

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
)

// markReplaced creates tombstones for the replaced files outside the warehouse. Like new data files, they are staged
// if the store can move files, and take effect only once the write has committed.
func (t *transaction) markReplaced(ctx context.Context) error {
	var folders []catalog.Folder
	used := map[string]bool{}
	staging := map[string]string{} // by the folder of the tombstone
	for _, r := range t.replaced() {
		if len(r.Files) == 0 || t.s.Trash.InWarehouse(r.Path) {
			continue
		}
		store, err := t.s.Set.Store(r.Path)
		if err != nil {
			return err
		}
		folders = append(folders, r.Folder)
		used[r.Path] = true
		if moves(store) {
			at := trash.Staging(cmp.Or(r.Lease, r.Path), t.write)
			used[at] = true
			for folder := range visibility.FoldersOf(r.Folder) {
				staging[folder] = at
			}
		}
	}
	if err := t.enter(slices.Sorted(maps.Keys(used))...); err != nil {
		return err
	}
	tombstones, err := visibility.Tombstones(ctx, t.s.Trash.Set, t.write.Name, folders...)
	if err != nil {
		return err
	}
	for i, final := range tombstones {
		if at, staged := staging[connectors.Parent(final.Path)]; staged {
			tombstones[i].Path = fmt.Sprint(at, "/.tombstone-", i)
		}
		t.add([]written{{path: tombstones[i].Path, final: final.Path}})
	}
	if err := visibility.Put(ctx, t.s.Set, tombstones); err != nil {
		return err
	}
	return t.placeFiles(ctx)
}
