package catalog

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// OwnerKind is the relationship between a location and its owner. The values are persisted.
type OwnerKind byte

// The kinds of owners.
const (
	OfTable     OwnerKind = 'a' // the location of a table
	OfTemplate  OwnerKind = 'b' // the pattern of the locations of projected partitions
	OfDropped   OwnerKind = 'c' // the folder of a dropped table that is not in the trash
	OfDatabase  OwnerKind = 'd' // the folder for the managed tables of a database
	OfLinks     OwnerKind = 'l' // anything that the manifests of a symlink table may name; only reading the manifests shows more
	OfLinked    OwnerKind = 'm' // a file or folder that such a manifest, or the metadata of a table format, names
	OfPartition OwnerKind = 'p' // a registered partition outside its default folder
	// OfDefaultPartition is a registered partition in its default folder. For a location above it, only its table need be reported.
	OfDefaultPartition OwnerKind = 'q'
)

// Owner is a table, partition or database, together with a storage location that it uses.
type Owner struct {
	Kind     OwnerKind
	Location string  // as in the definition; a template is a pattern
	Folder   string  // resolved
	Table    *Table  // nil for a database
	Values   []Value // of a partition
	Since    uint64  // the version of the catalog since which it has the location
}

// Depth selects how thoroughly a Question searches for owners. The warehouse's location index and the temporary tables are always searched. Each further
// level adds more sources and is more expensive.
type Depth int

// The depths of a Question.
const (
	Indexed Depth = iota
	// Linked adds the files that symlink tables name.
	Linked
	// Attached adds the tables of an attached catalog.
	Attached
	// Nearby adds the partitions of those attached tables that match or are known to have partitions elsewhere, and
	// tables that a symbolic link has redirected since they were stored.
	Nearby
	// Exhaustive adds all partitions of an attached catalog.
	Exhaustive
)

// Question is a request to find the owners (tables, partitions and databases) of some locations. An owner matches if its folder equals, contains or is
// inside one of the locations.
type Question struct {
	Locations []string
	Of        *Table // adds the locations of this table and its partitions; may be nil
	Depth     Depth
	Partial   bool // the parts of an attached catalog that cannot be read are left out, and are no error
	// Written returns when the newest file at the locations was written. A search after that time has found them
	// without an owner, and so open, and need not be repeated soon. If it is nil, a file may have just been written.
	Written func() time.Time
}

// Searches reports whether the tables of db count for q.
func (q Question) Searches(db *Database) bool {
	return db.Catalog == "" || q.Depth >= Attached && (!q.Partial || db.Tables.List() == nil)
}

// At returns a Question for locations with the cheapest depth, Indexed.
func At(locations ...string) Question { return Question{Locations: locations} }

// Overlaps reports whether the resolved folders a and b are equal, or one contains the other.
func Overlaps(a, b string) bool { return connectors.Below(a, b) || connectors.Below(b, a) }

// Live reports whether the owner belongs to an existing table. It is false for databases and dropped tables.
func (o Owner) Live() bool { return o.Table != nil && o.Kind != OfDropped }

// Is reports whether the owner is the table t or belongs to it, as a partition does.
func (o Owner) Is(t *Table) bool {
	return o.Table != nil && t != nil && o.Table.ID == t.ID && o.Table.Temporary == t.Temporary && (t.ID != 0 || o.Table.FullName() == t.FullName())
}

// Pattern returns the wildcard part of the owner's location, which follows the fixed folder. It returns "" if the location has no wildcards.
func (o Owner) Pattern() string {
	folder, _ := connectors.Glob(o.Location)
	return o.Location[len(folder):]
}

// Needs reports whether the owner depends on folder, so that the folder must not be moved. A table whose location covers the whole warehouse does not
// prevent the folders inside the warehouse from being moved. Both arguments are resolved folders.
func (o Owner) Needs(folder, warehouse string) bool {
	if connectors.Below(o.Folder, folder) {
		return true
	}
	overAll := connectors.Below(folder, warehouse) && connectors.Below(warehouse, o.Folder) && o.Pattern() == ""
	return o.Live() && connectors.Below(folder, o.Folder) && !overAll
}

// Vacant reports whether no owner is located at or below folder, which must be resolved.
func Vacant(owners []Owner, folder string) bool {
	return !slices.ContainsFunc(owners, func(o Owner) bool { return connectors.Below(o.Folder, folder) })
}

// Numbered returns folder with the suffix -n, for use when the plain name is taken.
func Numbered(folder string, n uint64) string { return folder + "-" + strconv.FormatUint(n, 10) }

// Reader returns a predicate that reports whether queries on the owner's table or partition read a file, given by its resolved path. If recursive is
// set, the session also reads subfolders.
func (o Owner) Reader(recursive bool) func(file string) bool {
	if !o.Live() || o.Kind == OfTable && o.Table.IsPartitioned() && !o.Table.PathPartitioned() { // registered partitions are owners themselves
		return func(string) bool { return false }
	}
	var levels []Column                                                // of the folders between the owner's and the files
	if o.Kind == OfTable && property.Layout.Get(o.Table.Props) != "" { // its folders need not be named key=value
		recursive = true
	} else if o.Kind == OfTable {
		levels = o.Table.Partition
	}
	matches := func(string) bool { return true }
	if pattern := o.Pattern(); pattern != "" {
		recursive = true
		if len(levels) == 0 {
			_, matches = connectors.Glob(o.Folder + "/" + pattern)
		}
		if fits, glob := o.templateValues(), matches; fits != nil {
			matches = func(file string) bool { return glob(file) && fits.MatchString(file[len(o.Folder):]) }
		}
	}
	recursive = recursive || o.Kind == OfLinked || property.Recursive.Get(o.Table.Props)
	return func(file string) bool {
		rest, ok := strings.CutPrefix(file, o.Folder+"/")
		if !ok {
			return file == o.Folder
		}
		names := strings.Split(rest, "/")
		folders := len(names) - 1
		if folders < len(levels) || folders > len(levels) && !recursive || slices.ContainsFunc(names, connectors.Hidden) {
			return false
		}
		for i, column := range levels {
			if key, _, ok := strings.Cut(names[i], "="); !ok || !strings.EqualFold(UnescapeValue(key).Text, column.Name) {
				return false
			}
		}
		return matches(file)
	}
}

// Owners returns an Owner for each location in the definition of t, excluding the locations of partitions. The Folder fields are not resolved yet.
func (t *Table) Owners() (all []Owner) {
	if t.Location == "" {
		return nil
	}
	all = append(all, Owner{Kind: OfTable, Location: t.Location, Table: t})
	if t.Format.Links() {
		all = append(all, Owner{Kind: OfLinks, Location: t.Location, Table: t})
	}
	for key, template := range t.Props {
		if strings.EqualFold(key, property.Template.Key) && template != "" && t.PathPartitioned() {
			pattern := templateVariable().ReplaceAllString(strings.TrimSuffix(template, "/"), "**") // a value can have slashes
			all = append(all, Owner{Kind: OfTemplate, Location: pattern, Table: t})
		}
	}
	return all
}

// Owner returns the Owner for p, a partition of t. Its folder is not resolved yet.
func (p PartitionSpec) Owner(t *Table) Owner {
	o := Owner{Kind: OfPartition, Location: p.Location, Table: t, Values: p.Values}
	if p.Location == t.PartitionLocation(p.Values) {
		o.Kind = OfDefaultPartition
	}
	return o
}

// Scan returns the owners for tables that are not in the location index. It reads the definition of each table and, if parts is not nil, its partitions.
// The field Owner.Since is set to its maximum value, so these owners count as newer than all others.
func Scan(ctx context.Context, tables []*Table, parts Source) (all []Owner, err error) {
	for _, t := range tables {
		all = append(all, t.Owners()...)
		if parts == nil || t.Damaged != nil || !t.IsPartitioned() || t.PathPartitioned() {
			continue
		}
		rec, _, err := parts.Partitions(ctx, t.ForNames(), nil)
		if err != nil {
			return nil, err
		}
		for _, p := range Specs(t, rec) {
			all = append(all, p.Owner(t))
		}
		rec.Release()
	}
	for i := range all {
		all[i].Since = math.MaxUint64
	}
	return all, nil
}

// With returns a copy of q with the locations of the given owners added. It adds only owners that belong to the table q.Of, and skips partitions in
// their default folders.
func (q Question) With(owners []Owner) Question {
	q.Locations = slices.Clip(q.Locations)
	for _, o := range owners {
		if o.Is(q.Of) && o.Kind != OfDefaultPartition {
			q.Locations = append(q.Locations, o.Location)
		}
	}
	return q
}

// Filter resolves the folders of candidates, and returns those that match q.
func (q Question) Filter(r *Resolver, candidates []Owner) (answer []Owner) {
	if len(candidates) == 0 {
		return nil
	}
	asked, above := map[string]bool{}, map[string]bool{}
	for _, location := range q.Locations {
		folder := r.Folder(location)
		asked[folder] = true
		for _, up := range Upwards(folder) {
			above[up] = true
		}
	}
	for _, o := range candidates {
		o.Folder = r.Folder(o.Location)
		overlaps := above[o.Folder] || slices.ContainsFunc(Upwards(o.Folder), func(up string) bool { return asked[up] })
		if o.Kind == OfLinks && q.Depth >= Linked || o.Kind != OfLinks && overlaps {
			answer = append(answer, o)
		}
	}
	return answer
}

// Upwards returns a resolved folder and all folders above it.
func Upwards(folder string) (all []string) {
	for end := len(folder); end >= 0; end = strings.LastIndexByte(folder[:end], '/') {
		all = append(all, folder[:end])
	}
	return all
}

// Tables returns the tables of the databases for which keep returns true.
func (s *Snapshot) Tables(keep func(*Database) bool) (all []*Table, err error) {
	for _, db := range s.Databases {
		if !keep(db) {
			continue
		}
		if err := db.Tables.List(); err != nil {
			return nil, err
		}
		all = slices.AppendSeq(all, db.Tables.All())
	}
	return all, nil
}
