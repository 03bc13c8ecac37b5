package catalog

import (
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
)

// Change is a change of the catalog: one of the types below. It never touches a file.
type Change interface{ sealed() }

// CreateDatabase adds a database.
type CreateDatabase struct {
	Database    *Database
	IfNotExists bool
}

// DropDatabase removes a database. Without Cascade it must be empty. Its managed tables become Discarded.
type DropDatabase struct {
	At       time.Time
	Name     string
	IfExists bool
	Cascade  bool
}

// AlterDatabase replaces comment, location and properties.
type AlterDatabase struct{ Database *Database }

// CreateTable adds a table or view. With Replace, it replaces an existing view or table of the same name and kind, and inherits its owner and the grants
// that keepRights copies. A replaced managed table becomes Discarded, without grants.
type CreateTable struct {
	Table       *Table
	IfNotExists bool
	Replace     bool
}

// DropTable removes a table or view and its partitions. A managed table becomes Discarded.
type DropTable struct {
	At             time.Time
	Database, Name string
	IfExists       bool
}

// ReplaceTable replaces Old by New, which may have another name, and keeps the partitions. The error is CONFLICT if the table no longer matches Old.
type ReplaceTable struct{ Old, New *Table }

// AddPartitions registers all partitions, or none if one of them fails.
type AddPartitions struct {
	Database, Name string
	Partitions     []PartitionSpec
	IfNotExists    bool
	Found          bool // their folders were found by a listing, and not chosen for them
	Written        bool // files were written for them, so it is a CONFLICT if one exists with another location or format
}

// DropPartitions removes partitions by their values. It ignores values without a partition.
type DropPartitions struct {
	Database, Name string
	Values         [][]Value
}

// ReplacePartition changes the values or the location of one partition.
type ReplacePartition struct {
	Database, Name string
	Old            []Value
	New            PartitionSpec
}

// Into makes a commit fail if Table no longer reads files in the format in which they were written.
type Into struct{ Table *Table }

// Replace removes files in one folder from their table.
type Replace struct {
	At    time.Time
	Table string // db.table, or another name for their origin
	Of    *Table // nil if the folder is named by its path
	Folder
}

// CheckOwners makes a commit fail if Check rejects the owners of Locations at commit time. Check must not use the catalog.
type CheckOwners struct {
	Locations []string
	Check     func([]Owner) error
}

// Undrop restores Of, a dropped table, as Table, with its partitions.
type Undrop struct {
	Of    *Discarded
	Table *Table
}

// BeginDelete disables UNDROP for the dropped table Of. It is applied before the table's first file is deleted.
type BeginDelete struct{ Of *Discarded }

// Schedules is a change of the scheduled queries and their executions.
type Schedules struct {
	Do func(schedule.State) error
}

// SetMacro adds or replaces a macro.
type SetMacro struct {
	Database string
	Macro    *Macro
}

// DropMacro removes a macro.
type DropMacro struct {
	Database, Name string
	IfExists       bool
}

func (CreateDatabase) sealed()   {}
func (DropDatabase) sealed()     {}
func (AlterDatabase) sealed()    {}
func (CreateTable) sealed()      {}
func (DropTable) sealed()        {}
func (ReplaceTable) sealed()     {}
func (AddPartitions) sealed()    {}
func (DropPartitions) sealed()   {}
func (ReplacePartition) sealed() {}
func (Into) sealed()             {}
func (Replace) sealed()          {}
func (CheckOwners) sealed()      {}
func (BeginDelete) sealed()      {}
func (Undrop) sealed()           {}
func (Schedules) sealed()        {}
func (SetMacro) sealed()         {}
func (DropMacro) sealed()        {}
