package commands

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/warning"
)

// removePartitions begins a DELETE, DROP PARTITION or TRUNCATE of parts. It refuses those that the table must keep, and
// makes the commit record what UNDELETE needs. env has the partitions of the table.
func (t *transaction) removePartitions(
	ctx context.Context, env *ddl.Env, statement string, table *catalog.Table, parts []catalog.PartitionSpec,
) error {
	if err := env.CheckKept(ctx, table, parts); err != nil {
		return err
	}
	t.notePartitions(parts...)
	t.undoable = &catalog.Undoable{Statement: statement, Table: table, Partitions: parts}
	return nil
}

// recordUndoable adds the record for UNDELETE to the changes, if files go to the trash.
func (t *transaction) recordUndoable(ctx context.Context) (err error) {
	if t.undoable == nil {
		return nil
	}
	record := *t.undoable
	record.Protections = map[string]catalog.Protections{}
	emptied := map[string]bool{}
	for _, r := range t.replaced() {
		if len(r.Files) == 0 {
			continue
		}
		emptied[r.Path] = true
		if record.Protections[r.Path], err = t.s.protectionsOf(ctx, r.Folder); err != nil {
			return err
		}
	}
	if record.Table.PathPartitioned() { // its partitions are nothing but their files
		isEmpty := func(p catalog.PartitionSpec) bool { return !emptied[folderOf(p)] }
		record.Partitions = slices.DeleteFunc(slices.Clone(record.Partitions), isEmpty)
	}
	if len(emptied) > 0 {
		t.change(record)
	}
	return nil
}

// protectionsOf returns the owners and permissions of the folders that are removed with the files of f.
func (s *Statement) protectionsOf(ctx context.Context, f catalog.Folder) (catalog.Protections, error) {
	store, hasFolders := s.Set.Stores[connectors.Scheme(f.Path)].(protection.Folders)
	if !hasFolders || !f.Gone {
		return nil, nil
	}
	all := catalog.Protections{}
	for _, below := range f.Subfolders() {
		if p, err := store.FolderProtection(ctx, f.Path+below); err == nil {
			all[below] = p
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return all, nil
}

// restoreFolders creates the missing folders of a removed partition with their old owners and permissions.
func (t *transaction) restoreFolders(ctx context.Context, location string, were catalog.Protections) error {
	store, hasFolders := t.s.Set.Stores[connectors.Scheme(location)].(protection.Folders)
	if !hasFolders {
		return nil
	}
	for _, below := range slices.Sorted(maps.Keys(were)) {
		was := were[below]
		was.Mode |= 0o700 // only a superuser can give the folder away, and its new owner must fill it
		err := store.MakeProtectedDir(ctx, location+below, was)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		t.made = slices.Insert(t.made, 0, location+below) // a failed transaction removes the deepest first
		if errors.Is(err, protection.ErrGroup) {          // the rows matter more, and their files keep their own permissions
			t.s.Warn(warning.Partitions.Newf("check the permissions of %s: %v", location+below, err))
		} else if err != nil {
			return err
		}
	}
	return nil
}

// notePartitions tells the transaction to which partitions some folders belong.
func (t *transaction) notePartitions(parts ...catalog.PartitionSpec) {
	for _, p := range parts {
		t.partitions[folderOf(p)] = p.Values
	}
}
