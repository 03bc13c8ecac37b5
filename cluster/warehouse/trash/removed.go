package trash

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file finds the replaced files that UNDROP and UNDELETE bring back.

// Locate finds the files of each folder of d, by their former paths below it. They are in the trash or still in place.
// Files that have been deleted are left out.
func (t *Trash) Locate(ctx context.Context, d *catalog.Discarded) ([]map[string]connectors.Object, error) {
	inTrash := map[string]connectors.Object{}
	for _, entry := range d.Trash {
		files, err := t.FilesBelow(ctx, entry)
		if err != nil {
			return nil, err
		}
		for name, o := range files {
			inTrash[entry+"/"+name] = o
		}
	}
	used := map[string]bool{}
	for _, entry := range d.Trash {
		used[entry] = true
	}
	parts := make([]*part, len(d.Folders))
	for i, f := range d.Folders {
		all := t.destinations(d, i, binsAbove(catalog.Canonical(f.RootFolder())))
		parts[i] = &part{Folder: f, destinations: slices.DeleteFunc(all, func(to destination) bool { return !used[to.entry] })}
	}
	if d.Waits() || d.Stays {
		visible, err := t.visible(ctx)
		if err != nil {
			return nil, err
		}
		if _, err := t.survey(ctx, visible, parts); err != nil {
			return nil, err
		}
	}
	located := make([]map[string]connectors.Object, len(parts))
	for i, p := range parts {
		located[i] = map[string]connectors.Object{}
		for _, to := range p.destinations {
			for _, file := range p.Files {
				if o, ok := inTrash[to.folder+"/"+file.Name+to.suffix]; ok {
					located[i][file.Name] = o
				}
			}
		}
		for _, o := range p.files { // an object that could be copied but not deleted is in both places
			located[i][strings.TrimPrefix(o.Path, p.Path+"/")] = o
		}
	}
	return located, nil
}

// binsAbove returns all bins that a root can have had. The tables that have decided on one may be gone.
func binsAbove(root string) (bins []string) {
	for above := connectors.Parent(root); above != ""; above = connectors.Parent(above) {
		bins = append(bins, binIn(above, root))
	}
	return bins
}

// Reveal removes the tombstones of those files of d that could not be moved out of the given folders.
func (t *Trash) Reveal(ctx context.Context, d *catalog.Discarded, folders ...catalog.Folder) error {
	there, err := visibility.FoldersOf(folders...).Files(ctx, t.Set)
	if err != nil {
		return err
	}
	return t.removeFiles(ctx, tombstonesOf(d.Write, there))
}

// tombstonesOf returns the paths of the tombstones of a write among files, which are by path.
func tombstonesOf(write string, files map[string]connectors.Object) (paths []string) {
	for p := range files {
		if visibility.Replaces(p) && visibility.WriterOf(p) == write {
			paths = append(paths, p)
		}
	}
	return paths
}

// RemoveRestored deletes the files that a statement has copied out of the trash.
func (t *Trash) RemoveRestored(ctx context.Context, d *catalog.Discarded) error {
	return t.Vacuum(ctx, Entry{Name: d.Name, paths: d.Trash})
}

// lockRemoval keeps UNDELETE away from an entry that vacuum has listed. It fails if UNDELETE has come first, because the
// files that the entry had in place then belong to their table again.
func (t *Trash) lockRemoval(ctx context.Context, listed *catalog.Discarded) (unlock func(), err error) {
	now, unlock, err := t.Source.LockDiscarded(ctx, listed)
	if err != nil {
		return nil, err
	}
	if now == nil || now.Removal == nil || len(now.Removal.Partitions) != len(listed.Removal.Partitions) {
		unlock()
		return nil, diag.Errorf(diag.Conflict, "its files have been returned or deleted since they were listed").
			WithHint("run winnow vacuum again")
	}
	return unlock, nil
}

// withoutRevealed drops the files of the parts that an UNDELETE has revealed without committing. Their table reads them
// again, so vacuum must not delete them. others is the result of survey.
func (t *Trash) withoutRevealed(d *catalog.Discarded, parts []*part, others map[string]connectors.Object) {
	hasTombstones := map[string]bool{}
	for _, p := range tombstonesOf(d.Write, others) {
		hasTombstones[connectors.Parent(p)] = true
	}
	isRevealed := func(o connectors.Object) bool {
		return !t.InWarehouse(o.Path) && !hasTombstones[connectors.Parent(o.Path)]
	}
	for _, p := range parts {
		p.files = slices.DeleteFunc(p.files, isRevealed)
	}
}
