package trash

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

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
		if root := rootOf(p); p == visibility.Pending(root, w.Name) {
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

// foreign reports whether another warehouse owns a folder, or one inside it to which it has written. files are all files
// below the folder.
func (t *Trash) foreign(ctx context.Context, folder string, files map[string]connectors.Object) (bool, error) {
	if t.InWarehouse(folder) {
		return false, nil
	}
	me, err := t.Source.Identity(ctx)
	if err != nil {
		return false, err
	}
	snap, err := t.Source.Load(ctx)
	if err != nil {
		return false, err
	}
	roots := map[string]bool{folder: true}
	for name := range files {
		if !me.Stranger(snap.Files, catalog.WriteOf(name)) {
			continue
		}
		for dir := path.Dir(name); dir != "." && dir != "/"; dir = path.Dir(dir) {
			roots[strings.TrimSuffix(folder, "/")+"/"+dir] = true
		}
	}
	for root := range roots {
		record, err := ownership.Read(ctx, t.Set, root)
		if err != nil || record.Foreign(me) {
			return true, err
		}
		if _, recorded := record.Owner(); root == folder && !recorded && hasStrangers(me, snap.Files, files) {
			return true, nil
		}
	}
	return false, nil
}

func hasStrangers(me catalog.Identity, known *catalog.Files, files map[string]connectors.Object) bool {
	for name := range files {
		if me.Stranger(known, catalog.WriteOf(name)) {
			return true
		}
	}
	return false
}
