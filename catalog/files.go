package catalog

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// ErrStale means that a table was altered, or some of its partitions were removed, after the statement took its snapshot. The statement is then planned
// again.
var ErrStale = errors.New("the catalog has changed since the statement began")

// State is the commit status of the write that created a file, as far as the catalog knows it.
type State int

// The states of writes.
const (
	Foreign     State = iota // another program or warehouse created the file
	Committed                // the write is in the snapshot
	Uncommitted              // it is running, was aborted, or has committed after the snapshot
	Unknown                  // it has the catalog's tag but no record: the catalog is an older state, or a copy, of the one that committed it
)

// Commit is the catalog's record of a write statement and its outcome.
type Commit struct {
	State  State
	Number uint64 // of a Committed write: later commits and entries of the trash have higher ones
	Export bool   // as in Write
	User   string // as in Write
}

// Writes looks up the commit records of write statements, as of one snapshot.
type Writes interface {
	// Lookup returns the record of a write that has a file at p.
	Lookup(write, p string) (Commit, error)
	// Recorded is like Lookup, but the State of any write without a record is Unknown.
	Recorded(write string) (Commit, error)
	// Added reports whether all paths, whose file names refer to committed writes, are exactly where those writes put their files.
	Added(paths []string) (bool, error)
}

// Files holds what a snapshot knows about data files: which writes have committed, and which files have been replaced. Package cluster/files/visibility uses
// it to filter file listings.
type Files struct {
	Tag      string // the catalog's tag, which its copies share
	Writes   Writes
	Replaced map[string]File // replaced files that are still in place, by Canonical path; without those that only tombstones hide
	Older    bool            // an old copy of the catalog was restored over a newer one
	// Predecessors are as in Identity.
	Predecessors []string
	// Replacers are the writes whose replaced files in a Canonical folder are all in Replaced.
	Replacers map[WriteIn]bool
	// Leases has the write and its Folder.Lease for the files in Replaced that have one.
	Leases map[string]WriteIn
}

// WriteIn identifies what one write has done directly in one folder.
type WriteIn struct{ Write, Folder string }

// Commit returns the commit record of the named write, which created the file at path p. If f is nil or write is "", it returns the zero Commit.
func (f *Files) Commit(write, p string) (Commit, error) {
	if f == nil || write == "" {
		return Commit{}, nil
	}
	return f.Writes.Lookup(write, p)
}

// Recorded is as in Writes. f may be nil.
func (f *Files) Recorded(write string) (Commit, error) {
	if f == nil {
		return Commit{State: Unknown}, nil
	}
	return f.Writes.Recorded(write)
}

// Wrote reports whether a committed write of this catalog or of a predecessor created the file at p, or the file that it was copied from. f may be nil.
func (f *Files) Wrote(p string) (bool, error) {
	commit, err := f.Commit(WriteOf(p), p)
	if commit.State == Foreign && f != nil { // in a folder that the take-over did not know
		w, _ := ParseWrite(WriteOf(p))
		return slices.Contains(f.Predecessors, w.CatalogTag()), err
	}
	return commit.State == Committed, err
}

// OlderError returns an error with the given message for an outdated catalog. A catalog is outdated if it has no record of some of the writes to its
// tables.
func OlderError(what string) *diag.Error {
	return diag.Errorf(diag.Conflict, "%s", what).
		WithHint("use the newest catalog, or accept the files as they are with winnow restore --adopt, and then check the partitions with MSCK")
}

// Object is a listed file. Plans carry it under this name, because the planner has no access to stores.
type Object = connectors.Object

// File is one version of a file.
type File struct {
	Name     string
	Size     int64
	Modified int64  // nanoseconds since 1970
	Sum      string `json:",omitempty"` // checksum of its ends; "": none was taken
}

// FileOf returns the name, size and modification time of o as a File.
func FileOf(o connectors.Object) File {
	return File{Name: path.Base(o.Path), Size: o.Size, Modified: o.ModTime.UnixNano()}
}

// Folder is a list of files in one folder.
type Folder struct {
	Path  string
	Files []File
	Gone  bool `json:",omitempty"` // the folder is removed with its last file
	// Copy is set for an export, and for winnow's files in an external table. From the same disk, they go to the trash of
	// the warehouse.
	Copy bool `json:",omitempty"`
	// Root is the folder of the table, if that contains Path and is outside the warehouse.
	Root string `json:",omitempty"`
	// Lease is the folder in which the write that has replaced the files has its markers, if it has any.
	Lease string `json:",omitempty"`
	// Header is the number of lines that the table skips at the start of each file.
	Header int `json:",omitempty"`
}

// Subfolders returns what follows Path in the folders that lead to the files, such as "" and "/host1", parents first.
func (f Folder) Subfolders() []string {
	below := map[string]bool{"": true}
	for _, file := range f.Files {
		for _, folder := range Upwards("/" + file.Name)[1:] {
			below[folder] = true
		}
	}
	return slices.Sorted(maps.Keys(below))
}

// RootFolder returns the folder that records the owner of the files.
func (f Folder) RootFolder() string { return cmp.Or(f.Root, f.Path) }

// Canonical normalizes a location, so that different spellings of the same location compare equal.
func Canonical(location string) string {
	switch connectors.Scheme(location) {
	case "file":
		return Canonical(strings.TrimPrefix(location[len("file:"):], "//"))
	case "":
		if location != "" {
			location = path.Clean(location)
		}
	default:
		location = connectors.Unaliased(location)
	}
	return strings.TrimSuffix(location, "/")
}

// Discarded records a dropped table or a set of replaced files. The files are either in the trash or still at their original location, where a running
// statement may be reading them.
type Discarded struct {
	Number   uint64 // its key in the catalog
	Name     string // db.table
	When     time.Time
	Version  uint64   // the first version of the catalog without it
	Table    *Table   // nil: the files were replaced
	Write    string   // name of the write that replaced the files, as recorded in their tombstones; "": no tombstones
	Export   bool     // as in Write
	Folders  []Folder // the replaced files, with their original folders; the trash may keep only a sample of their names
	Trash    []string // the trash folders that hold it now; empty: it is in its original place
	Deleting bool     // vacuum has begun to delete the table, which cannot be restored any more
	Stays    bool     // files could not be moved, so they stay in their original place

	Dropped *DroppedTable // as in Replace
	Removal *Removal      // nil unless UNDELETE can return the files
}

// Waits reports whether d has yet to go to the trash.
func (d *Discarded) Waits() bool {
	return len(d.Trash) == 0 && !d.Stays && (d.Table != nil || len(d.Folders) > 0)
}

// Had reports whether the file o already existed when the table d was dropped. o is a file in the table's folder. For files written through this
// catalog, Had compares commit numbers, so it does not need synchronized clocks.
func (d *Discarded) Had(files *Files, o connectors.Object) (bool, error) {
	commit, err := files.Commit(WriteOf(o.Path), o.Path)
	if commit.State == Foreign {
		return !o.ModTime.After(d.When), err
	}
	return commit.State == Committed && commit.Number < d.Number, err
}

// Keeper moves and removes files that a catalog no longer needs.
type Keeper interface {
	// Discard moves the files of d to the trash and sets d.Trash, or d.Stays.
	Discard(ctx context.Context, d *Discarded) error
	// Postpone reports whether moving the replaced files of d takes long. The Keeper then calls Warehouse.Discard itself.
	Postpone(d *Discarded) bool
	// Movable reports whether the folder of a table can be moved without taking files from another copy of the warehouse.
	Movable(ctx context.Context, table *Table) (bool, error)
	// Abandon removes the files of w, a killed write, from folders. It also removes a folder that w has created; owned reports whether a
	// folder belongs to a table and stays.
	Abandon(ctx context.Context, w *Write, folders []string, owned func(folder string) bool) error
	// Finish removes the markers and temporary files of w, which was killed after its commit, from folders.
	Finish(ctx context.Context, w *Write, folders []string) error
}

// Displaced returns the managed table whose present or former default folder contains location, if that table is actually stored elsewhere. Otherwise it returns nil.
//
// This happens when a table is recreated, or swapped with another by renaming, and its old folder remains. Anyone who reads the location would keep
// getting the old rows.
func (s *Snapshot) Displaced(location string) *Table {
	location = Canonical(location)
	for _, db := range s.Databases {
		for _, parent := range append([]string{db.Location}, db.Former...) {
			rest, below := strings.CutPrefix(location, Canonical(parent)+"/")
			if !below {
				continue
			}
			name, _, _ := strings.Cut(rest, "/")
			if t := s.Table(db.Name, name); t != nil && t.Kind == Managed && !t.Temporary && !connectors.Below(location, Canonical(t.Location)) {
				return t
			}
		}
	}
	return nil
}

// DisplacedWarning returns the warning for a statement that uses the default folder of t when t is stored elsewhere; see Displaced.
func DisplacedWarning(t *Table) string {
	return "the statement uses a folder that is named after " + t.FullName() + " but does not belong to it and may contain old rows: that table is stored in " + t.Location
}

// NamedFolder returns the default folder, inside parent, of the table or database called name. Names may contain any character, so it escapes those that
// act as path syntax or as wildcards.
func NamedFolder(parent, name string) string {
	return strings.TrimSuffix(parent, "/") + "/" + strings.ReplaceAll(datatype.EscapePartition(name), ".", "%2E")
}
