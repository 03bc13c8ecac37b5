package commands

import (
	"context"
	"errors"
	"io/fs"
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
func (t *transaction) recordUndoable(ctx context.Context) error {
	if t.undoable == nil {
		return nil
	}
	record := *t.undoable
	record.Protections = map[string]*protection.Protection{}
	emptied := map[string]bool{}
	for _, r := range t.replaced() {
		if len(r.Files) > 0 {
			emptied[r.Path] = true
		}
		if store, hasFolders := t.s.Set.Stores[connectors.Scheme(r.Path)].(protection.Folders); hasFolders && r.Gone {
			if p, err := store.FolderProtection(ctx, r.Path); err == nil {
				record.Protections[r.Path] = &p
			} else if !errors.Is(err, fs.ErrNotExist) {
				return err
			}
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

// restoreFolder creates the folder of a removed partition with its old owner and permissions, unless it exists.
func (t *transaction) restoreFolder(ctx context.Context, folder string, was *protection.Protection) error {
	store, hasFolders := t.s.Set.Stores[connectors.Scheme(folder)].(protection.Folders)
	if !hasFolders || was == nil {
		return nil
	}
	err := store.MakeProtectedDir(ctx, folder, *was)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	t.made = append(t.made, folder)
	if errors.Is(err, protection.ErrGroup) { // the rows matter more, and their files keep their own permissions
		t.s.Warn(warning.Partitions.Newf("check the permissions of %s: %v", folder, err))
		return nil
	}
	return err
}

// notePartitions tells the transaction to which partitions some folders belong.
func (t *transaction) notePartitions(parts ...catalog.PartitionSpec) {
	for _, p := range parts {
		t.partitions[folderOf(p)] = p.Values
	}
}
