package model

import (
	"maps"
	"slices"
	"strings"
)

// row is a row as a query returns it. Its field p identifies the value of the partition column.
type row struct {
	id   int
	text string
	p    int // index in partitionValues
}

const (
	partitionValues = "xyz"
	partitionCount  = len(partitionValues)
)

type format int

const (
	plainText   format = iota // cannot hold a line break
	escapedText               // of CREATE TABLE AS without a format
	columnar
)

// file holds the rows that one step has added to a folder.
type file struct {
	rows     []row
	format   format
	tag      int    // of the catalog that wrote it; 0: another program
	write    int    // number of the step
	exporter string // the user who wrote it by path; "": it was written to a table
	output   string // the table or export for which the file was written, see outputOf; "": none

	divided    bool    // the rows came from a table, so several tasks may each have written a file of them
	cutBy      int     // the DELETE of single rows that wrote it as a copy; 0: none
	protection verdict // the protection of the original of such a copy, see effect.protection
}

// outputOf names a table, or an export if name is "". Each warehouse may replace the files that were written for it.
func outputOf(name, folder string) string { return name + " in " + folder }

// folders maps each folder to its visible files. A folder that has an entry without files may or may not exist.
//
// The folders of managed tables are named after the step that created the table: "#7" in the warehouse's folder, "d#7" outside of it. The other
// names are paths below SharedRoot.
type folders map[string][]file

func inWarehouse(folder string) bool { return strings.HasPrefix(folder, "#") }

func below(folder, top string) bool { return folder == top || strings.HasPrefix(folder, top+"/") }

func overlap(a, b string) bool { return below(a, b) || below(b, a) }

// partition is a partition of a table. It is registered if it has a folder.
type partition struct {
	folder string
	format format
}

// shape holds the properties of a table's schema that affect the text of statements on the table.
type shape struct {
	partitioned bool
	renamed     bool // the text column is called note, not s
	extra       bool // there is a third column, which is always NULL
}

type table struct {
	shape
	id         int // number of the step that created it
	external   bool
	discovered bool // its partitions are its folders
	wide       bool // the id is a bigint
	folder     string
	format     format
	partitions [partitionCount]partition // a table without partition columns has one, in its own folder
	grants     [len(grantees)]privileges
}

func (t *table) defaultFolder(p int) string {
	if !t.partitioned {
		return t.folder
	}
	return t.folder + "/p=" + partitionValues[p:p+1]
}

// place sets the folder of t. It also updates the folders of the partitions, except for partitions that are registered in the catalog.
func (t *table) place(folder string) {
	t.folder = folder
	for p := range t.partitions {
		if t.discovered || !t.partitioned && p == 0 {
			t.partitions[p] = partition{t.defaultFolder(p), t.format}
		}
	}
}

// folders returns the folders of t and of its partitions.
func (t *table) folders() []string {
	all := []string{t.folder}
	for _, p := range t.partitions {
		if p.folder != "" {
			all = append(all, p.folder)
		}
	}
	return all
}

// owns reports whether the files in folder belong to t.
func (t *table) owns(folder string) bool { return !t.external && below(folder, t.folder) }

func (t *table) reads(folder string) bool {
	return slices.ContainsFunc(t.partitions[:], func(p partition) bool { return p.folder == folder })
}

type droppedTable struct {
	name string
	table
}

type catalog struct {
	tag      int
	known    map[int]bool // the writes that it has committed
	tables   map[string]table
	dropped  []droppedTable // oldest first
	removals []removal
	database bool // whether d exists
	remote   bool // the last d was created outside of the warehouse
	schedule schedule
}

func (c catalog) clone() catalog {
	c.known, c.tables, c.dropped = maps.Clone(c.known), maps.Clone(c.tables), slices.Clone(c.dropped)
	c.removals = slices.Clone(c.removals)
	return c
}

type warehouse struct {
	catalog
	inside folders
	// borrows is set if the warehouse is a copy, and the folders of its database d belong to the original.
	borrows bool
	// derived is set if the warehouse was copied or restored from the first warehouse while that had managed tables or partitions outside its folder.
	derived bool
	// copied is set if the catalog was copied or restored, so it may encounter files of its own that it does not know. It then deletes nothing.
	copied bool
}

func (w warehouse) clone() warehouse {
	w.catalog, w.inside = w.catalog.clone(), maps.Clone(w.inside)
	return w
}

// state is everything that decides what queries return.
type state struct {
	warehouses [Warehouses]warehouse
	shared     folders
	day        int                  // since the history began
	reading    bool                 // a slow query of the first warehouse keeps files in their places
	saved      *catalog             // a copy of the first catalog; nil: there is none that can be put back
	backups    map[string]warehouse // of the first warehouse, by their paths
}

func (s *state) clone() *state {
	out := *s
	out.shared, out.backups = maps.Clone(s.shared), maps.Clone(s.backups)
	for i, w := range s.warehouses {
		out.warehouses[i] = w.clone()
	}
	return &out
}

// scope is a view of a state for one user of one warehouse.
type scope struct {
	*state
	*warehouse
	index int // of the warehouse
	user  string
}

func (s *state) scope(warehouse int, user string) scope {
	return scope{s, &s.warehouses[warehouse], warehouse, user}
}

func (s scope) foldersOf(folder string) folders {
	if inWarehouse(folder) {
		return s.inside
	}
	return s.shared
}

func (s scope) files(folder string) []file { return s.foldersOf(folder)[folder] }

func (s scope) setFiles(folder string, files []file) { s.foldersOf(folder)[folder] = files }

// unknown reports whether the file f is tagged as written by this catalog, although the catalog has no record of committing it.
func (s scope) unknown(f file) bool { return f.tag == s.tag && !s.known[f.write] }

// stranded reports whether t is a managed table that cannot be read because it contains files that its catalog has not committed (see unknown).
func (s scope) stranded(t table) bool {
	return !t.external && slices.ContainsFunc(t.partitions[:], func(p partition) bool { return slices.ContainsFunc(s.files(p.folder), s.unknown) })
}

// rows returns the rows of t as the user sees them.
func (s scope) rows(name string, t table) (rows []row) {
	for p, part := range t.partitions {
		for _, f := range s.files(part.folder) {
			for _, r := range f.rows {
				if r.p = p; s.masked(name) {
					r.text = mask
				}
				rows = append(rows, r)
			}
		}
	}
	return rows
}

// readByOthers reports whether a table of the warehouse other than t reads folder.
func (s scope) readByOthers(t table, folder string) bool {
	for _, other := range s.tables {
		if other.id != t.id && other.reads(folder) {
			return true
		}
	}
	return false
}

// defined reports whether the manual specifies the result of querying each table in s.
func (s *state) defined() bool {
	for i := range s.warehouses {
		in := s.scope(i, Admin)
		for name, t := range in.tables {
			if !in.definedTable(name, t) {
				return false
			}
		}
	}
	return true
}

func (s scope) definedTable(name string, t table) bool {
	if t.renamed && (name == maskedTable || t.format == columnar) { // masks and columnar files go by the names of columns
		return false
	}
	for p, part := range t.partitions {
		if part.folder == "" {
			continue
		}
		// Outside the table's folder, the manual does not say how the files of a copy of the warehouse count.
		if !t.external && !t.owns(part.folder) && slices.ContainsFunc(s.files(part.folder), s.unknown) {
			return false
		}
		twice := slices.ContainsFunc(t.partitions[:p], func(q partition) bool { return q.folder == part.folder })
		misread := slices.ContainsFunc(s.files(part.folder), func(f file) bool { return f.format != part.format })
		if twice || misread || t.renamed && part.format == columnar {
			return false
		}
	}
	return true
}
