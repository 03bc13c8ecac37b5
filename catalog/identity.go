package catalog

import "slices"

// Identity tells a warehouse from all others, including its copies. See package cluster/warehouse/ownership.
type Identity struct {
	Family   string // shared with copies made by hand; a restore or a take-over begins a new one
	Instance string // of the catalog file; it differs in a copy, and on another file system
	Tag      string // as in Files
	// Parent is the family whose backup this warehouse was restored from, until it takes over.
	Parent string
	// Predecessors are the families and tags of the warehouses from which this one has taken over.
	Predecessors []string
	// Vacated are the Inherited folders from which a restore has relocated tables. A take-over does not forget them.
	Vacated []string

	// Inherited are the resolved folders that managed tables had outside the warehouse when it was copied.
	Inherited []string
	Original  string // the folder of the original; "" if it is gone or on another machine
}

// Inherits reports whether a resolved folder equals, contains or is inside one of the inherited folders.
func (id Identity) Inherits(folder string) bool {
	return slices.ContainsFunc(id.Inherited, func(inherited string) bool { return Overlaps(folder, inherited) })
}

// TagLength is the length of the tag of a catalog.
const TagLength = 6

// CatalogTag returns the tag of the catalog that began w, without the suffix that a copy of that catalog adds.
func (w WriteName) CatalogTag() string { return w.Tag[:min(len(w.Tag), TagLength)] }
