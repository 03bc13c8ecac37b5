package backup

import (
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// plan decides which files a backup contains, and where each is stored in a restored warehouse.
type plan struct {
	manifest
	set     *connectors.Set
	snap    *catalog.Snapshot
	sources []source
	links   catalog.Resolver

	dest    string            // of the backup, with its links resolved
	read    map[string]bool   // the locations of all tables and partitions; true: one is managed
	dropped map[string]bool   // the folders of dropped tables that are not in the trash yet
	folders map[string]string // the original of each folder in the backup, by relative path; "": it has none
	taken   map[string]bool   // the relative paths of all files and locations, and of the folders above them
	moved   map[string]string // the new folders of managed tables, by their old ones
}

// source is a file to copy from the original warehouse.
type source struct {
	connectors.Object
	to string // relative to the warehouse
}

func newPlan(set *connectors.Set, snap *catalog.Snapshot, warehouse string, now time.Time) *plan {
	p := &plan{
		set: set, snap: snap,
		read: map[string]bool{}, dropped: map[string]bool{}, folders: map[string]string{".": warehouse}, taken: map[string]bool{}, moved: map[string]string{},
	}
	p.Warehouse, p.Taken = warehouse, now.UTC()
	return p
}

// make lists the files to back up. It also changes the locations in the catalog copy, so that all managed data is inside the restored warehouse.
func (p *plan) make(ctx context.Context, copied *store.Copy, dest string) error {
	all, err := copied.Read(ctx)
	if err != nil {
		return err
	}
	p.dest = p.links.Folder(dest)
	tables := tablesOf(all)
	p.Tables = len(tables)
	for _, t := range tables {
		p.reserve(t.Wanted)
		if t.InFiles() {
			p.addLocation(t.Location, t.Kind == catalog.Managed)
		}
		for _, part := range all.Partitions[t.ID] {
			p.addLocation(part.Location, t.Kind == catalog.Managed)
		}
	}
	for _, d := range all.Discarded {
		if d.Table != nil && len(d.Trash) == 0 {
			p.dropped[catalog.Canonical(d.Table.Location)] = true
		}
	}
	if err := p.addWarehouse(ctx); err != nil {
		return err
	}
	r, err := p.relocate(ctx, all, tables)
	if err != nil {
		return err
	}
	var held, others []source // the others are copied first, before they change
	for _, s := range p.sources {
		if p.read[within(p.read, s.Path)] {
			held = append(held, s)
		} else {
			others = append(others, s)
		}
	}
	p.sources = append(others, held...)
	for _, folder := range slices.Sorted(maps.Keys(p.folders)) {
		p.Folders = append(p.Folders, entry{Path: relative(folder), Mode: modeOf(p.folders[folder])})
	}
	return copied.Relocate(r)
}

// tablesOf returns all tables and views in the order of their names.
func tablesOf(all *store.Contents) (tables []*catalog.Table) {
	for _, name := range slices.Sorted(maps.Keys(all.Databases)) {
		tables = slices.AppendSeq(tables, all.Databases[name].Tables.All())
	}
	return tables
}

// folderOf splits a location into its fixed folder, which ends before the first wildcard, and a function that matches paths against the wildcard
// pattern. The function is nil if the location has no wildcards.
func folderOf(location string) (string, func(string) bool) {
	folder, matches := connectors.Glob(catalog.Canonical(location))
	return strings.TrimSuffix(folder, "/"), matches
}

// inside returns location relative to the warehouse folder. ok is false if the location is outside the warehouse, or in a part of it that is not backed
// up (see passedOver).
func (p *plan) inside(location string) (rel string, ok bool) {
	location = catalog.Canonical(location)
	if location == p.Warehouse {
		return ".", true
	}
	rel, ok = strings.CutPrefix(location, p.Warehouse+"/")
	top, _, _ := strings.Cut(rel, "/")
	return rel, ok && !passedOver(top)
}

// passedOver reports whether a top-level entry of the warehouse folder is excluded from the copy. This applies to the catalog files (the catalog is
// copied separately), the saved rows of running reports, temporary tables, and entries that belong to the file system itself.
func passedOver(name string) bool {
	return strings.HasPrefix(name, store.File) || name == ".reports" || name == ".temporary" ||
		name == connectors.LostAndFound || transient(name)
}

// transient reports whether name, in any folder, is a trash folder or one of winnow's temporary working files.
func transient(name string) bool { return name == trash.Folder || strings.HasPrefix(name, ".winnow-") }

// addLocation notes the location of a table or partition. Its folder is restored even if it has no files.
func (p *plan) addLocation(location string, managed bool) {
	folder, _ := folderOf(location)
	p.read[folder] = p.read[folder] || managed
	p.reserve(folder)
	if rel, ok := p.inside(folder); ok {
		if info, err := os.Stat(folder); err == nil && info.IsDir() || err != nil && managed {
			p.addFolder(rel, folder)
		}
	}
}

// reserve marks location and its parent folders as taken, so that no table is relocated to them.
func (p *plan) reserve(location string) {
	for rel, ok := p.inside(location); ok && rel != "." && !p.taken[rel]; rel = path.Dir(rel) {
		p.taken[rel] = true
	}
}

// addFolder adds the folder rel and its parents to the backup. rel is relative to the warehouse, and from is the location of the original folder.
func (p *plan) addFolder(rel, from string) {
	if _, ok := p.folders[rel]; ok {
		return
	}
	p.folders[rel], p.taken[rel] = from, true
	p.addFolder(path.Dir(rel), strings.TrimSuffix(from, "/"+path.Base(from)))
}

// isRead reports whether a file is at or below the location of a table or partition.
func (p *plan) isRead(file string) bool { return within(p.read, file) != "" }

// within returns the longest key in the map folders that equals or contains location, or "" if there is none.
func within[V any](folders map[string]V, location string) string {
	for at := location; ; at = at[:strings.LastIndexByte(at, '/')] {
		if _, ok := folders[at]; ok {
			return at
		}
		if !strings.Contains(at, "/") {
			return ""
		}
	}
}

// addWarehouse adds the files in the warehouse's folder.
func (p *plan) addWarehouse(ctx context.Context) error {
	if err := p.apart(p.Warehouse); err != nil {
		return err
	}
	entries, err := os.ReadDir(p.Warehouse)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if passedOver(e.Name()) {
			continue
		}
		files, err := p.visible(ctx, p.Warehouse+"/"+e.Name())
		if err != nil {
			return err
		}
		for _, o := range files {
			if within(p.dropped, o.Path) == "" || p.isRead(o.Path) {
				p.addFile(o, strings.TrimPrefix(o.Path, p.Warehouse+"/"))
			}
		}
	}
	return nil
}

func (p *plan) addFile(o connectors.Object, rel string) {
	p.sources = append(p.sources, source{o, rel})
	p.taken[rel] = true
	p.addFolder(path.Dir(rel), strings.TrimSuffix(o.Path, "/"+path.Base(o.Path)))
}

// visible returns the files at or below location that are visible in the snapshot.
func (p *plan) visible(ctx context.Context, location string) ([]connectors.Object, error) {
	filter := &visibility.Filter{Snapshot: p.snap, Backup: true}
	// The warnings are about files that are not visible.
	all, err := filter.List(ctx, visibility.Unguarded(p.set), nil, location, warning.Discard)
	return slices.DeleteFunc(all, func(o connectors.Object) bool {
		names := strings.Split(strings.TrimPrefix(o.Path, location), "/")
		return slices.ContainsFunc(names, transient) || slices.Contains(names, "..")
	}), err
}

// apart returns an error if the backup would be stored in a folder that it copies.
func (p *plan) apart(folder string) error {
	if connectors.Below(p.dest, p.links.Folder(folder)) {
		return diag.Errorf(diag.Conflict, "cannot write the backup inside %s, which is itself being backed up", folder).WithHint("choose a location outside the warehouse and its tables")
	}
	return nil
}
