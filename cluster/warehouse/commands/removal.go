package commands

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ddl"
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
func (t *transaction) recordUndoable() {
	if t.undoable == nil {
		return
	}
	emptied := map[string]bool{}
	for _, r := range t.replaced() {
		if len(r.Files) > 0 {
			emptied[r.Path] = true
		}
	}
	record := *t.undoable
	if record.Table.PathPartitioned() { // its partitions are nothing but their files
		isEmpty := func(p catalog.PartitionSpec) bool { return !emptied[folderOf(p)] }
		record.Partitions = slices.DeleteFunc(slices.Clone(record.Partitions), isEmpty)
	}
	if len(emptied) > 0 {
		t.change(record)
	}
}

// notePartitions tells the transaction to which partitions some folders belong.
func (t *transaction) notePartitions(parts ...catalog.PartitionSpec) {
	for _, p := range parts {
		t.partitions[folderOf(p)] = p.Values
	}
}
