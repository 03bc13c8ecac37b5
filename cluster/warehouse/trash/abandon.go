package trash

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Staging returns the temporary folder in which the write w stages its files for folder, a location outside the warehouse.
func Staging(folder string, w *catalog.Write) string {
	return strings.TrimSuffix(folder, "/") + "/" + connectors.WritingFolder + "/" + w.Name
}

// Transient reports whether p is a temporary folder or a marker of a write.
func Transient(p string) bool { return path.Base(path.Dir(p)) == connectors.WritingFolder }

// Finish implements catalog.Keeper.
func (t *Trash) Finish(ctx context.Context, w *catalog.Write, folders []string) error {
	if fenced, err := t.fenced(ctx, markedRoots(w, folders)...); fenced || err != nil {
		return err
	}
	return t.RemoveMarkers(ctx, w, folders)
}

// rootOf returns the folder to which a Transient path belongs.
func rootOf(p string) string {
	return strings.TrimSuffix(p, "/"+connectors.WritingFolder+"/"+path.Base(p))
}

// RemoveMarkers is Finish for the writer itself, which checks for fences on its own.
func (t *Trash) RemoveMarkers(ctx context.Context, w *catalog.Write, folders []string) error {
	var errs []error
	for _, p := range folders {
		root := rootOf(p)
		if p == visibility.Pending(root, w.Name) {
			errs = append(errs, visibility.Publish(ctx, t.Set, root, w.Name))
		} else if Transient(p) {
			errs = append(errs, t.Set.Remove(ctx, p), t.Set.RemoveEmpty(ctx, root+"/"+connectors.WritingFolder, root))
		}
	}
	return errors.Join(errs...)
}

// Abandon implements catalog.Keeper. The markers are removed last, since they hide the files from other warehouses.
func (t *Trash) Abandon(ctx context.Context, w *catalog.Write, folders []string, owned func(string) bool) error {
	if fenced, err := t.fenced(ctx, markedRoots(w, folders)...); fenced || err != nil {
		return err
	}
	data := slices.DeleteFunc(slices.Clone(folders), Transient)
	for _, folder := range data {
		if err := t.AbandonIn(ctx, w, folder); err != nil {
			return err
		}
	}
	for _, root := range markedRoots(w, folders) {
		if err := visibility.RemoveRuns(ctx, t.Set, root, w.Name); err != nil {
			return err
		}
	}
	if err := t.RemoveMarkers(ctx, w, folders); err != nil {
		return err
	}
	for _, folder := range slices.DeleteFunc(data, owned) { // the write has created them
		if err := t.removeEmptyBelow(ctx, folder); err != nil {
			return err
		}
		if err := t.Set.RemoveEmpty(ctx, folder, folder[:strings.LastIndexByte(folder, '/')]); err != nil {
			return err
		}
	}
	return nil
}

// removeEmptyBelow removes the empty subfolders of a folder in the warehouse. A write leaves such a subfolder if it is killed just before it moves the
// first file of a partition into place.
func (t *Trash) removeEmptyBelow(ctx context.Context, folder string) error {
	store, err := t.Set.Store(folder)
	lister, lists := store.(connectors.DirLister)
	dirs, hasFolders := store.(connectors.DirMaker)
	if err != nil || !lists || !hasFolders || !t.InWarehouse(folder) {
		return err
	}
	for o, err := range lister.ListDir(ctx, folder+"/") {
		if below, isFolder := strings.CutSuffix(o.Path, "/"); err == nil && isFolder && strings.Contains(path.Base(below), "=") {
			err = errors.Join(t.removeEmptyBelow(ctx, below), dirs.RemoveDir(ctx, below))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// AbandonIn removes the files and tombstones of w from folder.
func (t *Trash) AbandonIn(ctx context.Context, w *catalog.Write, folder string) error {
	store, err := t.Set.Store(folder)
	if err != nil {
		return err
	}
	remover, ok := store.(connectors.Remover)
	if !ok {
		return diag.Errorf(diag.Unsupported, "cannot remove the files of an interrupted write from %s", folder)
	}
	there, err := t.FilesBelow(ctx, folder)
	if err != nil {
		return err
	}
	emptied := map[string]bool{}
	for name, o := range there {
		if !visibility.Wrote(w.Name, name) {
			continue
		}
		if err := remover.Remove(ctx, o.Path); err != nil {
			return err
		}
		emptied[o.Path[:strings.LastIndexByte(o.Path, '/')]] = true
	}
	if !t.InWarehouse(folder) { // catalog format 2 did not record it
		if err := remover.Remove(ctx, Staging(folder, w)); err != nil {
			return err
		}
		emptied[folder+"/"+connectors.WritingFolder] = true
	}
	for dir := range emptied {
		if err := t.Set.RemoveEmpty(ctx, dir, folder); err != nil {
			return err
		}
	}
	return nil
}
