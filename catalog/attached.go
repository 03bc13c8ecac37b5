package catalog

import (
	"encoding/json"
	"errors"
)

// The changes in this file are for tables of an attached catalog, which cannot take part in a warehouse's commit.

// OwnsFolder reports whether t is a managed table whose files winnow removes when it is dropped.
func (t *Table) OwnsFolder() bool {
	return t.Kind == Managed && !t.OthersManage && t.ReadOnlyCloud() == ""
}

// Publish creates a table together with its partitions, over files that are committed already. If it is interrupted
// after its first step, the table is Found until CompleteTable.
type Publish struct {
	Table      *Table
	Old        *Table // the table that it replaces, or nil
	Partitions []PartitionSpec
}

// ErrUndecided is in the error of a change that an attached catalog may have kept.
var ErrUndecided = errors.New("the catalog may have kept the change")

// CompleteTable finishes an interrupted Publish.
type CompleteTable struct {
	Table      *Table
	Partitions []PartitionSpec
}

// DropStatistics removes what other engines have recorded about the rows of a table and of some of its partitions.
type DropStatistics struct {
	Table      *Table
	Partitions []PartitionSpec
}

// Unchanged is a check that fails with ErrStale unless the catalog still has the table, which may come from a cache.
type Unchanged struct{ Table *Table }

// DroppedTable is what UNDROP needs besides the files.
type DroppedTable struct {
	Definition json.RawMessage // see EncodeTable
	ID         uint64          `json:",omitempty"` // by which its other entries in the trash know it; 0: it had none
	Partitions []PartitionSpec `json:",omitempty"`
	Debris     []string        `json:",omitempty"` // files that went to the trash with the table, but were no part of it
	// SharedFolder is set if the DROP has spared files that winnow wrote, which UNDROP must not take for a successor's.
	SharedFolder bool `json:",omitempty"`
}

// Restored removes the DroppedTable from an entry of the trash. Its files stay there.
type Restored struct{ Of *Discarded }

func (Publish) sealed()        {}
func (CompleteTable) sealed()  {}
func (DropStatistics) sealed() {}
func (Unchanged) sealed()      {}
func (Restored) sealed()       {}
