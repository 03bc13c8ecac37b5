// Package trash keeps the files of dropped tables and replaced files until winnow vacuum deletes them. It also removes the files of killed writes.
//
// Read Trash first.
package trash

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// Folder is the name of hidden folders to which dropped tables and replaced files are moved: the one in the warehouse, or one beside the files if
// they are outside of it. The catalog has a list of them.
const Folder = ".trash"

const timeFormat = "20060102T150405" // in the names of entries

// Trash has the discarded files of a warehouse. Only Vacuum deletes them.
type Trash struct {
	Set       *connectors.Set
	Warehouse string // folder of managed tables
	Source    catalog.Warehouse
}

// pathOf returns the folder to which d is moved from folder.
func (t *Trash) pathOf(d *catalog.Discarded, folder string) string {
	name := EntryPath(d)
	if warehouse := strings.TrimSuffix(t.Warehouse, "/"); t.InWarehouse(folder) {
		return warehouse + name + strings.TrimPrefix(folder, warehouse)
	}
	return folder + name
}

// InWarehouse reports whether a location is in the warehouse.
func (t *Trash) InWarehouse(location string) bool { return connectors.Below(location, t.Warehouse) }

// root returns the warehouse's folder of discarded files.
func (t *Trash) root() string { return strings.TrimSuffix(t.Warehouse, "/") + "/" + Folder }

// Staging returns the temporary folder of w for files of folder, which is outside of the warehouse.
func Staging(folder string, w *catalog.Write) string {
	return strings.TrimSuffix(folder, "/") + "/" + connectors.WritingFolder + "/" + w.Name()
}

// EntryPath returns the path of d in the trash, relative to the folder that has the trash.
func EntryPath(d *catalog.Discarded) string {
	return fmt.Sprintf("/%s/%s-%d-%s", Folder, d.When.UTC().Format(timeFormat), d.Number, datatype.EscapePartition(d.Name))
}

// Discard implements catalog.Keeper.
func (t *Trash) Discard(ctx context.Context, d *catalog.Discarded) error {
	if d.Table != nil {
		return t.discardTable(ctx, d)
	}
	for _, f := range d.Folders {
		if err := t.discardFiles(ctx, d, f); err != nil {
			return err
		}
	}
	return nil
}

// discardTable moves the folder of a dropped table to the trash. The folder stays if it is on another machine or disk, or another table reads it.
func (t *Trash) discardTable(ctx context.Context, d *catalog.Discarded) error {
	from := catalog.Canonical(d.Table.Location)
	store, err := t.Set.Store(from)
	if err != nil {
		return err
	}
	m, ok := store.(connectors.Mover)
	if d.Stays = !ok || connectors.Scheme(from) != ""; d.Stays {
		return nil
	}
	keepers, err := t.keepers(ctx, from, catalog.Attached)
	if d.Stays = err != nil || slices.ContainsFunc(keepers, func(o catalog.Owner) bool { return !o.Is(d.Table) }); d.Stays {
		return err // without an answer the folder is safer in its place, and vacuum asks again
	}
	to := t.pathOf(d, from)
	if !t.InWarehouse(from) {
		to = strings.TrimSuffix(t.Warehouse, "/") + EntryPath(d) + "/" + path.Base(from)
	}
	err = m.Move(ctx, from, to)
	switch {
	case errors.Is(err, syscall.EXDEV), errors.Is(err, syscall.EBUSY), errors.Is(err, fs.ErrPermission) && !t.InWarehouse(from):
		d.Stays = true
		return nil
	case errors.Is(err, fs.ErrExist): // it was moved before
	case errors.Is(err, fs.ErrNotExist): // it was moved before, or never had a folder
		if err := store.(connectors.DirMaker).MakeDir(ctx, to); err != nil {
			return err
		}
	case err != nil:
		return fmt.Errorf("move %s to the trash: %w", from, err)
	}
	d.Trash = []string{to}
	return nil
}

// keepers returns the owners because of which a folder must be neither moved nor deleted.
func (t *Trash) keepers(ctx context.Context, folder string, depth catalog.Depth) ([]catalog.Owner, error) {
	owners, err := t.Source.Owners(ctx, catalog.Question{Locations: []string{folder}, Depth: depth})
	var r catalog.Resolver
	folder, warehouse := r.Folder(folder), r.Folder(t.Warehouse)
	owners = append(owners, catalog.Owner{Kind: catalog.OfDatabase, Location: t.Warehouse, Folder: warehouse})
	return slices.DeleteFunc(owners, func(o catalog.Owner) bool { return !o.Needs(folder, warehouse) }), err
}

// discardFiles moves the replaced files of f to the trash, unless they have changed since.
func (t *Trash) discardFiles(ctx context.Context, d *catalog.Discarded, f catalog.Folder) error {
	store, err := t.Set.Store(f.Path)
	if err != nil {
		return err
	}
	m, ok := store.(connectors.Mover)
	if !ok {
		d.Stays = d.Stays || len(f.Files) > 0
		return nil
	}
	there, err := filesBelow(ctx, store, f.Path)
	if err != nil {
		return err
	}
	to := t.pathOf(d, f.Path)
	var moves []connectors.Rename
	for _, file := range f.Files {
		if there[file.Name] == file {
			moves = append(moves, connectors.Rename{From: f.Path + "/" + file.Name, To: to + "/" + file.Name})
		}
	}
	if _, err := m.MoveAll(ctx, moves); errors.Is(err, syscall.EXDEV) {
		d.Stays = true
		return nil
	} else if err != nil {
		return fmt.Errorf("move files of %s to the trash: %w", f.Path, err)
	}
	if len(f.Files) > 0 {
		d.Trash = append(d.Trash, to)
	}
	if dirs, ok := store.(connectors.DirMaker); ok && f.Gone {
		return dirs.RemoveDir(ctx, f.Path)
	}
	return nil
}

// filesBelow returns the files in folder and below it, by their path relative to folder.
func filesBelow(ctx context.Context, store connectors.Store, folder string) (map[string]catalog.File, error) {
	out := map[string]catalog.File{}
	for o, err := range store.List(ctx, folder+"/") {
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", folder, err)
		}
		f := catalog.FileOf(o)
		f.Name = strings.TrimPrefix(o.Path, folder+"/")
		out[f.Name] = f
	}
	return out, nil
}

// Abandon implements catalog.Keeper.
func (t *Trash) Abandon(ctx context.Context, w *catalog.Write, folders []string, owned func(string) bool) error {
	for _, folder := range folders {
		if err := t.AbandonIn(ctx, w, folder, owned(folder)); err != nil {
			return err
		}
	}
	return nil
}

// AbandonIn removes the files of w from folder. owned: the folder belongs to a table and stays.
func (t *Trash) AbandonIn(ctx context.Context, w *catalog.Write, folder string, owned bool) error {
	store, err := t.Set.Store(folder)
	if err != nil {
		return err
	}
	remover, ok := store.(connectors.Remover)
	if !ok {
		return diag.Errorf(diag.Unsupported, "files of a write that was killed cannot be removed from %s", folder)
	}
	if above := path.Dir(folder); path.Base(above) == connectors.WritingFolder { // a folder of transaction.aside
		return errors.Join(remover.Remove(ctx, folder), t.Set.RemoveEmpty(ctx, above, path.Dir(above)))
	}
	there, err := filesBelow(ctx, store, folder)
	if err != nil {
		return err
	}
	emptied := map[string]bool{}
	for name := range there {
		if !w.Wrote(name) {
			continue
		}
		if err := remover.Remove(ctx, folder+"/"+name); err != nil {
			return err
		}
		emptied[path.Dir(folder+"/"+name)] = true
	}
	if !t.InWarehouse(folder) {
		if err := remover.Remove(ctx, Staging(folder, w)); err != nil {
			return err
		}
		emptied[path.Dir(Staging(folder, w))] = true
	}
	top := folder
	if !owned { // the write has created the folder
		top = path.Dir(folder)
		emptied[folder] = true
	}
	for dir := range emptied {
		if err := t.Set.RemoveEmpty(ctx, dir, top); err != nil {
			return err
		}
	}
	return nil
}

// RemoveTemporary deletes the files of a table if they are in the folder of temporary tables.
func (t *Trash) RemoveTemporary(ctx context.Context, table *catalog.Table) error {
	folder := table.TemporaryFolder(t.Warehouse)
	if !table.Temporary || !connectors.Below(table.Location, folder) {
		return nil
	}
	return errors.Join(t.Set.Remove(ctx, folder), t.Set.RemoveEmpty(ctx, path.Dir(folder), path.Dir(path.Dir(folder))))
}
