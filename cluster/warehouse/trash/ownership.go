package trash

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
)

// Outside reports whether a table of the warehouse has its data files in a folder outside it.
func (t *Trash) Outside(table *catalog.Table) bool {
	return table.Catalog == "" && table.Handler == "" && table.Location != "" && !t.InWarehouse(table.Location)
}

// Fence returns an error if another warehouse has taken over one of the folders from this one.
func (t *Trash) Fence(ctx context.Context, roots ...string) error {
	for _, root := range slices.Compact(roots) {
		if t.InWarehouse(root) {
			continue
		}
		record, err := ownership.Read(ctx, t.Set, root)
		if err != nil {
			return err
		}
		if len(record.Heirs) == 0 {
			continue
		}
		me, err := t.Source.Identity(ctx)
		if err != nil {
			return err
		}
		if err := record.Fence(me); err != nil {
			return err
		}
	}
	return nil
}

// KeepFences stores the backstops of a record in its bin, where vacuum leaves them alone.
func KeepFences(ctx context.Context, set *connectors.Set, r *ownership.Record) error {
	bin := r.Bin()
	if bin == "" {
		return errors.New("there is no folder above it")
	}
	if connectors.Scheme(bin) == "" {
		if err := makePrivate(bin, r.Folder); err != nil {
			return err
		}
	}
	return r.PutBackstops(ctx, set)
}

// fenced is Fence for cleaning up, which is left to the heir without an error.
func (t *Trash) fenced(ctx context.Context, roots ...string) (bool, error) {
	err := t.Fence(ctx, roots...)
	if errors.Is(err, ownership.ErrTakenOver) {
		return true, nil
	}
	return false, err
}

// markedRoots returns the folders in which a write has pending markers, given all paths that it has entered.
func markedRoots(w *catalog.Write, paths []string) (roots []string) {
	for _, p := range paths {
		if root := rootOf(p); p == visibility.Pending.Path(root, w.Name) {
			roots = append(roots, root)
		}
	}
	return roots
}

// discardedRoots returns the folders that have the records for the files of d, which may be nil.
func discardedRoots(d *catalog.Discarded) (roots []string) {
	if d == nil {
		return nil
	}
	if d.Table != nil && d.Stays {
		return []string{d.Table.Location}
	}
	for _, f := range d.Folders {
		roots = append(roots, f.RootFolder())
	}
	return roots
}

// foreign reports whether DROP and vacuum must spare a folder: the warehouse has inherited it or lost it in a take-over,
// or another warehouse has a managed table inside it. files are all files below the folder.
func (t *Trash) foreign(ctx context.Context, folder string, files map[string]connectors.Object) (bool, error) {
	if t.InWarehouse(folder) {
		return false, nil
	}
	me, err := t.Source.Identity(ctx)
	if err != nil {
		return false, err
	}
	record, err := ownership.Read(ctx, t.Set, folder)
	if err != nil || record.Foreign(me) {
		return true, err
	}
	subfolders, err := t.writtenByOthers(ctx, files)
	if err != nil {
		return true, err
	}
	if err := t.dropWithoutRecord(ctx, record.Folder, subfolders); err != nil {
		return true, err
	}
	var nested atomic.Bool
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(foldersAtOnce)
	for name := range subfolders {
		reads.Go(func() error {
			inner, err := ownership.Read(ctx, t.Set, record.Folder+"/"+name)
			if err != nil || !inner.Follows(me) {
				nested.Store(true)
			}
			return err
		})
	}
	err = reads.Wait()
	return nested.Load(), err
}

// dropWithoutRecord removes from subfolders the partitions that cannot be the folder of another table, so that their
// records need not be read one by one. In an object store, one listing of folder shows which of them have a record.
func (t *Trash) dropWithoutRecord(ctx context.Context, folder string, subfolders map[string]bool) error {
	store, err := t.Set.Store(folder)
	lister, ok := store.(connectors.FolderKeyLister)
	if !ok || len(subfolders) == 0 {
		return err
	}
	hasRecord := map[string]bool{}
	for o, err := range lister.ListWithFolders(ctx, folder+"/") {
		if err != nil {
			return err
		}
		if owned, _, isEntry := strings.Cut(o.Path, "/"+ownership.Folder+"/"); isEntry {
			hasRecord[owned] = true
		}
	}
	maps.DeleteFunc(subfolders, func(name string, _ bool) bool {
		isPartition := strings.Contains(path.Base(name), "=")
		return isPartition && !hasRecord[folder+"/"+name]
	})
	return nil
}

// writtenByOthers returns the relative folders below which other warehouses have written some of the files.
func (t *Trash) writtenByOthers(ctx context.Context, files map[string]connectors.Object) (map[string]bool, error) {
	snap, err := t.Source.Load(ctx)
	if err != nil {
		return nil, err
	}
	folders := map[string]bool{}
	for name := range files {
		write := catalog.WriteOf(name)
		commit, err := snap.Files.Recorded(write)
		if err != nil {
			return nil, err
		}
		if write == "" || commit.State != catalog.Unknown {
			continue
		}
		for dir := path.Dir(name); dir != "." && dir != "/"; dir = path.Dir(dir) {
			folders[dir] = true
		}
	}
	return folders, nil
}
