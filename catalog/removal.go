package catalog

import (
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
)

// Removal is what UNDELETE needs besides the files, in the entry of the trash that a DELETE, DROP PARTITION or TRUNCATE
// has made. It is shared, so it must not be modified.
type Removal struct {
	Statement  string
	TableID    uint64
	Created    time.Time          // when the table was created
	Definition Own                // the format and the columns that the table had
	Partitions []RemovedPartition // those that have not been returned; a table without partitions counts as one
}

// RemovedPartition is a partition of a Removal.
type RemovedPartition struct {
	Values []Value `json:",omitempty"`
	Own    Own     `json:",omitempty"`
	// Location is absolute, unless InTable is set. It then continues the location of the table, which may change.
	Location string `json:",omitempty"`
	InTable  bool   `json:",omitempty"`
	// Folder is the index of its files in Discarded.Folders, or -1 if the statement has left its folder alone.
	Folder int
	// Protections has the owners and permissions of the folders that were removed with its files.
	Protections Protections `json:",omitempty"`
	// Rest is what a DELETE of single rows has left of the partition.
	Rest Rest `json:",omitzero"`
}

// Rest lets UNDELETE tell that a partition has been neither rewritten nor loaded again since a DELETE of single rows.
type Rest struct {
	Copies []Copy `json:",omitempty"` // they have the other rows of the removed files
	Other  string `json:",omitempty"` // if there are no copies, the name of a file that stayed; "": none did
}

// Copy identifies a file by its contents, because UNDELETE and RENAME give files new names.
type Copy struct {
	Size   int64
	SHA256 string // the checksum of its bytes, in hexadecimal
}

// Protections are by what follows the location of a partition in the path of a folder, such as "" or "/host1".
type Protections map[string]protection.Protection

// In returns p as a partition of t.
func (p RemovedPartition) In(t *Table) PartitionSpec {
	spec := PartitionSpec{Values: p.Values, Location: p.Location, Own: p.Own}
	if p.InTable {
		spec.Location = strings.TrimSuffix(t.Location, "/") + p.Location
	}
	return spec
}

// Undoable adds a Removal to the entry of the trash that the changes before it have made for Table.
type Undoable struct {
	Statement  string
	Table      *Table
	Partitions []PartitionSpec
	// Protections and Rests are by the locations of the partitions.
	Protections map[string]Protections
	Rests       map[string]Rest
}

// Removal returns the record for an entry that has the given folders.
func (u Undoable) Removal(folders []Folder) (*Removal, error) {
	definition, err := u.Table.Own()
	r := &Removal{Statement: u.Statement, TableID: u.Table.ID, Created: u.Table.Created, Definition: definition}
	indexes := map[string]int{}
	for i, f := range folders {
		indexes[f.Path] = i
	}
	top := strings.TrimSuffix(u.Table.Location, "/")
	for _, p := range u.Partitions {
		removed := RemovedPartition{Values: p.Values, Own: p.Own, Location: strings.TrimSuffix(p.Location, "/"), Folder: -1}
		removed.Protections, removed.Rest = u.Protections[removed.Location], u.Rests[removed.Location]
		if i, hasFolder := indexes[removed.Location]; hasFolder {
			removed.Folder = i
		}
		if connectors.Below(removed.Location, top) {
			removed.Location, removed.InTable = removed.Location[len(top):], true
		}
		r.Partitions = append(r.Partitions, removed)
	}
	return r, err
}

// Undeleted stores the Removal and the Folders of an entry from which UNDELETE has returned partitions. The statement
// holds the lock of Warehouse.LockDiscarded.
type Undeleted struct{ Of *Discarded }

func (Undoable) sealed()  {}
func (Undeleted) sealed() {}

// RemovedFrom reports whether d has partitions that UNDELETE can return to t. Temporary tables and those of attached
// catalogs have no IDs, so their names and the times of their creation identify them.
func (d *Discarded) RemovedFrom(t *Table) bool {
	r := d.Removal
	if r == nil || len(r.Partitions) == 0 || r.TableID != t.ID {
		return false
	}
	return t.ID != 0 || (d.Name == t.FullName() && r.Created.Equal(t.Created))
}

// FilesOf returns the files that d has of one of its partitions.
func (d *Discarded) FilesOf(p RemovedPartition) []File {
	if p.Folder < 0 {
		return nil
	}
	return d.Folders[p.Folder].Files
}

// EntryID returns the name by which users refer to the entry of the trash that a write makes. Unlike the entry's number,
// it is known before the commit, and no other warehouse has it.
func EntryID(write string) string { return write[max(0, len(write)-randomDigits):] }
