package catalog

import (
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
)

// Change is a modification of the catalog. The types below implement it. Applying a Change never touches data files.
type Change interface{ sealed() }

// CreateDatabase adds a database.
type CreateDatabase struct {
	Database    *Database
	IfNotExists bool
}

// DropDatabase removes a database, which must be empty unless Cascade is set. Each of its managed tables is recorded as a Discarded entry.
type DropDatabase struct {
	At       time.Time
	Name     string
	IfExists bool
	Cascade  bool
}

// AlterDatabase replaces the comment, location, properties and owner of a database.
type AlterDatabase struct {
	Database *Database
	Old      *Database // as the statement has seen it; an attached catalog stores only the differences
}

// CreateTable adds a table or view.
//
// If Replace is set, the new object replaces an existing one of the same name and kind, and inherits its owner and grants as described at keepRights. A
// replaced managed table is recorded as a Discarded entry, without its grants.
type CreateTable struct {
	Table       *Table
	IfNotExists bool
	Replace     bool
	FormerID    uint64 // the ID of the dropped table that is restored; 0: the table gets a new ID
}

// DropTable removes a table or view and its partitions. A managed table is recorded as a Discarded entry.
type DropTable struct {
	At             time.Time
	Database, Name string
	IfExists       bool
}

// ReplaceTable replaces Old by New, which may have another name, and keeps the partitions. The error is CONFLICT if the table no longer matches Old.
type ReplaceTable struct {
	Old, New *Table
	Cascade  bool // in an attached catalog, where each partition has its own columns, all get those of New
}

// AddPartitions registers all partitions, or none if one of them fails.
type AddPartitions struct {
	Database, Name string
	Partitions     []PartitionSpec
	IfNotExists    bool
	Found          bool // their folders were found by a listing, and not chosen for them
	Written        bool // files were written for them, so it is a CONFLICT if one exists with another location or format
}

// DropPartitions removes the partitions with the given values. Partitions that do not exist are ignored.
type DropPartitions struct {
	Database, Name string
	Values         [][]Value
	FilesStay      bool // their folders are meant to remain unread
	OnlyAdopted    bool // partitions that are not PartitionSpec.Adopted stay
}

// ReplacePartition changes the values or the location of one partition.
type ReplacePartition struct {
	Database, Name string
	Old            []Value
	New            PartitionSpec
	Was            *PartitionSpec // as the statement has seen it, for a catalog that caches partitions; nil: not checked
}

// Into is a check that accompanies a write to Table. It makes the commit fail if the table's format has changed since the files were written.
type Into struct{ Table *Table }

// Replace records that some files in one folder have been replaced and no longer belong to their table.
type Replace struct {
	At    time.Time
	Table string // db.table, or another name for their origin
	Of    *Table // nil if the folder is named by its path
	Folder

	Dropped *DroppedTable // set if Of is dropped from an attached catalog
}

// CheckOwners is a check that runs at commit time. Check receives the owners (tables, partitions and databases) of Locations, and the commit fails if it
// returns an error. Check must not use the catalog.
type CheckOwners struct {
	Locations []string
	Check     func([]Owner) error
}

// Undrop restores the dropped table Of, including its partitions. Table is the definition of the restored table.
type Undrop struct {
	Of    *Discarded
	Table *Table
}

// BeginDelete disables UNDROP for the dropped table Of. It is applied before the table's first file is deleted.
type BeginDelete struct{ Of *Discarded }

// Schedules is a Change that modifies the scheduled queries and their executions.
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
