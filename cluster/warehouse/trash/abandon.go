package trash

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/lease"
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
	return t.Complete(ctx, w, folders)
}

// Complete is Finish without the check for a fence.
func (t *Trash) Complete(ctx context.Context, w *catalog.Write, folders []string) error {
	aborted, err := t.Decide(ctx, w, folders)
	if err != nil {
		return err
	}
	for _, home := range aborted {
		t.Background.fail(fmt.Errorf("another warehouse has undone an interrupted write to %s, but not its changes "+
			"to definitions: check them, also with MSCK, and repeat the statement or the scheduled run", home))
	}
	return t.leave(ctx, w, folders)
}

// Decide commits in its folders a write that the catalog has committed. It returns those in which another warehouse
// has aborted it first.
func (t *Trash) Decide(ctx context.Context, w *catalog.Write, folders []string) (aborted []string, _ error) {
	for _, home := range homesOf(w, folders) {
		err := t.Leases.Commit(ctx, home, w.Name)
		if errors.Is(err, lease.ErrExpired) {
			aborted = append(aborted, home)
			err = t.undo(ctx, home, w) // the catalog would count the files that the other has not removed yet
		}
		if err != nil {
			return nil, err
		}
	}
	return aborted, nil
}

func (t *Trash) undo(ctx context.Context, home string, w *catalog.Write) error {
	if fenced, err := t.fenced(ctx, home); fenced || err != nil {
		return err
	}
	return t.Leases.Settle(ctx, home, w.Name)
}

// homesOf returns the folders in which a write has leases, given all paths that it has entered.
func homesOf(w *catalog.Write, paths []string) (homes []string) {
	for _, p := range paths {
		if home := rootOf(p); p == visibility.Lease.Path(home, w.Name) {
			homes = append(homes, home)
		}
	}
	return homes
}

// rootOf returns the folder to which a Transient path belongs.
func rootOf(p string) string {
	return strings.TrimSuffix(p, "/"+connectors.WritingFolder+"/"+path.Base(p))
}

// RemoveMarkers removes the staging folders and pending markers of a write. Its leases stay.
func (t *Trash) RemoveMarkers(ctx context.Context, w *catalog.Write, folders []string) (err error) {
	for _, p := range slices.Backward(folders) { // the marker beside a lease is the last to go
		switch root := rootOf(p); p {
		case visibility.Pending.Path(root, w.Name):
			err = errors.Join(err, visibility.Publish(ctx, t.Set, root, w.Name))
		case Staging(root, w):
			err = errors.Join(err, t.Set.Remove(ctx, p), t.Set.RemoveEmpty(ctx, connectors.Parent(p), root))
		}
	}
	return err
}

// Withdraw removes all markers of a failed write, whose files must be gone.
func (t *Trash) Withdraw(ctx context.Context, w *catalog.Write, folders []string) error {
	for _, home := range homesOf(w, folders) {
		if err := t.Leases.Withdraw(ctx, home, w.Name); err != nil {
			return err
		}
	}
	return t.leave(ctx, w, folders)
}

func (t *Trash) leave(ctx context.Context, w *catalog.Write, folders []string) error {
	if err := t.RemoveMarkers(ctx, w, folders); err != nil {
		return err
	}
	return t.release(ctx, w.Name, homesOf(w, folders))
}

func (t *Trash) release(ctx context.Context, write string, homes []string) (err error) {
	for _, home := range homes {
		err = errors.Join(err, t.Leases.Release(ctx, home, write))
	}
	return err
}

// spareAborted removes from d the folders in which its write was aborted after the catalog had committed it. It
// returns the folders of the write's leases.
func (t *Trash) spareAborted(ctx context.Context, d *catalog.Discarded) (homes []string, _ error) {
	aborted := map[string]bool{}
	for _, f := range d.Folders {
		if _, known := aborted[f.Lease]; known || f.Lease == "" {
			continue
		}
		marks, err := visibility.MarksIn(ctx, t.Set, f.Lease)
		if err != nil {
			return nil, err
		}
		aborted[f.Lease] = marks[d.Write].Aborted()
		if len(marks[d.Write]) > 0 && !marks[d.Write].Unpublished() {
			homes = append(homes, f.Lease)
		}
	}
	isAborted := func(f catalog.Folder) bool { return aborted[f.Lease] }
	if slices.ContainsFunc(d.Folders, isAborted) { // its record would name folders that the entry no longer has
		d.Removal = nil
	}
	d.Folders = slices.DeleteFunc(d.Folders, isAborted)
	return homes, nil
}

// Abandon implements catalog.Keeper. The markers are removed last, since they hide the files from other warehouses.
func (t *Trash) Abandon(ctx context.Context, w *catalog.Write, folders []string, owned func(string) bool) error {
	if fenced, err := t.fenced(ctx, markedRoots(w, folders)...); fenced || err != nil {
		return err
	}
	data := slices.DeleteFunc(slices.Clone(folders), Transient)
	for _, folder := range data {
		if err := t.abortUploads(ctx, w.Name, folder); err != nil {
			return err
		}
		if err := t.AbandonIn(ctx, w, folder); err != nil {
			return err
		}
	}
	for _, root := range markedRoots(w, folders) {
		if err := visibility.RemoveRuns(ctx, t.Set, root, w.Name); err != nil {
			return err
		}
	}
	if err := t.Withdraw(ctx, w, folders); err != nil {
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
	var files []string
	emptied := map[string]bool{}
	for name, o := range there {
		if !visibility.Wrote(w.Name, name) {
			continue
		}
		files = append(files, o.Path)
		emptied[o.Path[:strings.LastIndexByte(o.Path, '/')]] = true
	}
	if err := t.Set.RemoveFiles(ctx, files...); err != nil {
		return err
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
