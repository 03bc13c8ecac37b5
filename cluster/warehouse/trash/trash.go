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
	"github.com/winnowdb/winnow/cluster/warehouse/lease"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// Folder is the name of the warehouse's hidden folder for dropped tables and replaced files; see also OutsideFolder.
const Folder = ".trash"

const timeFormat = "20060102T150405" // in the names of entries

// Trash holds the discarded files of a warehouse. Only Vacuum deletes them.
type Trash struct {
	Set       *connectors.Set
	Warehouse string // folder of managed tables
	Source    catalog.Warehouse
	Leases    *lease.Keeper

	Background *Background  // nil: Tidy waits for copies
	Warn       warning.Func // for List; may be nil
}

// New returns the trash of a warehouse.
func New(set *connectors.Set, warehouse string, source catalog.Warehouse) *Trash {
	t := &Trash{Set: set, Warehouse: warehouse, Source: source, Background: NewBackground()}
	t.Leases = lease.NewKeeper(set, t)
	return t
}

// pathOf returns the trash folder to which the files of d in a folder of the warehouse are moved.
func (t *Trash) pathOf(d *catalog.Discarded, folder string) string {
	warehouse := strings.TrimSuffix(t.Warehouse, "/")
	return warehouse + EntryPath(d) + strings.TrimPrefix(folder, warehouse)
}

// InWarehouse reports whether a location is in the warehouse.
func (t *Trash) InWarehouse(location string) bool { return connectors.Below(location, t.Warehouse) }

// root returns the path of the warehouse's trash folder.
func (t *Trash) root() string { return strings.TrimSuffix(t.Warehouse, "/") + "/" + Folder }

// EntryPath returns the path of d in the trash, relative to the folder that contains the trash.
func EntryPath(d *catalog.Discarded) string {
	return fmt.Sprintf("/%s/%s-%d-%s", Folder, d.When.UTC().Format(timeFormat), d.Number, datatype.EscapePartition(d.Name))
}

// Discard implements catalog.Keeper.
func (t *Trash) Discard(ctx context.Context, d *catalog.Discarded) error {
	if d.Table != nil {
		return t.discardTable(ctx, d)
	}
	if fenced, err := t.fenced(ctx, discardedRoots(d)...); fenced || err != nil {
		d.Stays = fenced
		return err
	}
	homes, err := t.spareAborted(ctx, d)
	if err != nil {
		return err
	}
	if found, err := t.formatOfReplaced(ctx, d); found != nil || err != nil {
		d.Stays = found != nil
		return err
	}
	if err := t.discardFiles(ctx, d); err != nil {
		return err
	}
	return t.release(ctx, d.Write, homes)
}

// discardTable moves the folder of a dropped table to the trash. It leaves the folder in place if it is on another machine or disk, or if another table
// or a copy of the warehouse reads it.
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
	movable, err := t.Movable(ctx, d.Table)
	if d.Stays = !movable; d.Stays {
		return err
	}
	alone, err := t.HasFolderAlone(ctx, d.Table)
	if d.Stays = !alone || err != nil; d.Stays {
		return nil // if the check fails, the folder stays too; vacuum checks again, and reports the error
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
		return fmt.Errorf("cannot move %s to the trash: %w", from, err)
	}
	d.Trash = []string{to}
	return nil
}

// HasFolderAlone reports whether no other table or database needs the folder of a table.
func (t *Trash) HasFolderAlone(ctx context.Context, table *catalog.Table) (bool, error) {
	keepers, err := t.keepers(ctx, catalog.Canonical(table.Location), catalog.Attached)
	return !slices.ContainsFunc(keepers, func(o catalog.Owner) bool { return !o.Is(table) }), err
}

// Movable implements catalog.Keeper.
func (t *Trash) Movable(ctx context.Context, table *catalog.Table) (bool, error) {
	if local := connectors.Scheme(catalog.Canonical(table.Location)) == ""; !local {
		return false, nil
	}
	return t.Removable(ctx, table)
}

// Removable reports whether the files in the folder of a table can leave without harm to a table format or to another
// warehouse. Besides the owner, it looks for files that a copy of the warehouse has added.
func (t *Trash) Removable(ctx context.Context, table *catalog.Table) (bool, error) {
	if t.pinned(ctx, table.Location) {
		return false, nil
	}
	if t.InWarehouse(table.Location) {
		return true, nil
	}
	snap, err := t.Source.Load(ctx)
	if err != nil {
		return false, err
	}
	files, err := t.FilesBelow(ctx, strings.TrimSuffix(table.Location, "/"))
	if err != nil {
		return false, nil // it stays, which is safe; a query or vacuum reports the error
	}
	if foreign, err := t.foreign(ctx, table.Location, files); foreign || err != nil {
		return false, err
	}
	for _, o := range files {
		if commit, err := snap.Files.Commit(catalog.WriteOf(o.Path), o.Path); commit.State == catalog.Unknown || err != nil {
			return false, err
		}
	}
	return true, nil
}

// keepers returns the owners that prevent a folder from being moved or deleted.
func (t *Trash) keepers(ctx context.Context, folder string, depth catalog.Depth) ([]catalog.Owner, error) {
	owners, err := t.Source.Owners(ctx, catalog.Question{Locations: []string{folder}, Depth: depth})
	var r catalog.Resolver
	folder, warehouse := r.Folder(folder), r.Folder(t.Warehouse)
	owners = append(owners, catalog.Owner{Kind: catalog.OfDatabase, Location: t.Warehouse, Folder: warehouse})
	return slices.DeleteFunc(owners, func(o catalog.Owner) bool { return !o.Needs(folder, warehouse) }), err
}

// RemoveTemporary deletes the files of a table if they are in the folder of temporary tables.
func (t *Trash) RemoveTemporary(ctx context.Context, table *catalog.Table) error {
	folder := table.TemporaryFolder(t.Warehouse)
	if !table.Temporary || !connectors.Below(table.Location, folder) {
		return nil
	}
	return errors.Join(t.Set.Remove(ctx, folder), t.Set.RemoveEmpty(ctx, path.Dir(folder), path.Dir(path.Dir(folder))))
}
