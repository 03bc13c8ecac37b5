package commands

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/files/pinned"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

// output is a table or an export folder that outlives the warehouses that write to it. It knows its files by their
// stamps; see package ownership.
type output struct {
	table  *catalog.Table // nil for an export
	stamps []string       // new files get the first; none: a managed table, whose label counts too

	anyManaged bool
}

func exportTo(folder string) output { return output{stamps: []string{ownership.ExportStamp(folder)}} }

func outputOf(t *catalog.Table) output {
	if t.Catalog == "" && t.Kind == catalog.Managed {
		return output{table: t}
	}
	named := ownership.ExternalStamp(t.DatabaseThere()+"."+t.Name, t.Location)
	if t.OwnsFolder() { // it keeps its files when it is renamed, and may have been external
		return output{table: t, stamps: []string{ownership.ExternalStamp("managed", t.Location), named}}
	}
	return output{table: t, stamps: []string{named}}
}

// stampFor returns the stamp in the names of new files of o.
func (s *Statement) stampFor(o output) string {
	switch {
	case o.stamps != nil:
		return o.stamps[0]
	case s.managedOutside(o.table):
		return ownership.ManagedStamp(o.table.FullName())
	}
	return ""
}

// anyManaged matches the files that warehouses write for their managed tables.
func anyManaged() output { return output{anyManaged: true} }

// has reports whether all rows of a file were written for o.
func (o output) has(file string) bool {
	marks := ownership.MarksOf(file)
	if o.anyManaged {
		return ownership.ForManaged(file) && !marks.ForeignRows
	}
	return slices.Contains(o.stamps, marks.Stamp) && !marks.ForeignRows
}

// ofEarlierRun reports whether an unrelated warehouse wrote the file at p for o.
func (s *Statement) ofEarlierRun(o output, p string) (bool, error) {
	if !o.has(p) {
		return false, nil
	}
	return s.ofUnrelated(p)
}

func (s *Statement) ofUnrelated(p string) (bool, error) {
	write, _ := catalog.ParseWrite(catalog.WriteOf(p))
	if write.Tag == s.tag || write.Tag == unrecordedTag {
		return false, nil
	}
	commit, err := s.env.Bind.Snapshot.Files.Commit(catalog.WriteOf(p), p)
	return commit.State == catalog.Foreign, err
}

// withoutEarlierRuns returns the files in folder that are not ofEarlierRun.
func (s *Statement) withoutEarlierRuns(o output, folder string, files []catalog.File) (rest []catalog.File, _ error) {
	for _, f := range files {
		earlier, err := s.ofEarlierRun(o, folder+"/"+f.Name)
		if err != nil {
			return nil, err
		}
		if !earlier {
			rest = append(rest, f)
		}
	}
	return rest, nil
}

// contents is what a statement finds in a folder that it is going to empty.
type contents struct {
	of     output
	folder string
	deep   bool // with its subfolders

	visible []connectors.Object
	nested  []connectors.Object          // the files in subfolders, unless deep makes them visible
	indexes map[string]connectors.Object // by the path of the indexed file
	strays  map[string]trash.Stray       // by write
	busy    bool                         // it has invisible files that are not those of earlier runs
}

// contentsOf lists a folder. It refuses the files of a table format.
func (s *Statement) contentsOf(ctx context.Context, o output, folder string, deep bool) (contents, error) {
	return s.listContents(ctx, nil, o, folder, deep)
}

// pinnedContents is like contentsOf, but shares its listing with the queries of the statement.
func (s *Statement) pinnedContents(ctx context.Context, o output, folder string, deep bool) (contents, error) {
	return s.listContents(ctx, s.pins, o, folder, deep)
}

func (s *Statement) listContents(
	ctx context.Context, pins *pinned.Folders, o output, folder string, deep bool,
) (contents, error) {
	store, err := s.Set.Store(folder)
	if err != nil {
		return contents{}, err
	}
	filter := &visibility.Filter{Snapshot: s.env.Bind.Snapshot}
	if pins != nil {
		store, filter.Pending = pins.ForReplacing(store, folder), &pins.Pending
	}
	return s.contentsIn(ctx, store, filter, o, folder, deep)
}

// contentsIn is contentsOf with a store and a filter that several listings can share.
func (s *Statement) contentsIn(
	ctx context.Context, store connectors.Store, filter *visibility.Filter, o output, folder string, deep bool,
) (contents, error) {
	c := contents{of: o, folder: folder, deep: deep, indexes: map[string]connectors.Object{}}
	c.strays = map[string]trash.Stray{}
	var written []connectors.Object
	hasTombstones := map[string]bool{}
	watch := s.watch(folder, (*tableformat.Found).Unchanged)
	listing := func(yield func(connectors.Object, error) bool) {
		for f, err := range watch.Listing(ctx, folder, store.List(ctx, folder+"/")) {
			if indexed := connectors.IndexedBy(f.Path); indexed != "" {
				c.indexes[indexed] = f
			} else if catalog.WriteOf(f.Path) != "" {
				written = append(written, f)
			} else if visibility.Replaces(f.Path) {
				hasTombstones[visibility.WriterOf(f.Path)] = true
			}
			if !yield(f, err) {
				return
			}
		}
	}
	warn := func(w warning.Warning) {
		if w.Code != warning.UncommittedFiles || o.stamps == nil { // the commit tells whether they matter
			s.Warn(w)
		}
	}
	visible := map[string]bool{}
	err := filter.Among(ctx, s.Set, o.table, folder+"/", nil, listing, warn, func(files []connectors.Object) error {
		for _, f := range files {
			visible[f.Path] = true
		}
		c.visible = append(c.visible, files...)
		return nil
	})
	if err != nil {
		return c, err
	}
	for _, f := range written {
		name := strings.TrimPrefix(f.Path, folder+"/")
		staged := strings.HasPrefix(name, connectors.WritingFolder+"/")
		settled := visible[f.Path] && !hasTombstones[catalog.WriteOf(f.Path)]
		if settled || !staged && visibility.Hidden(name) {
			continue
		}
		unrelated, err := s.ofUnrelated(f.Path)
		if err != nil {
			return c, err
		}
		earlier := unrelated && o.has(f.Path)
		c.busy = c.busy || !earlier
		write, parent := catalog.WriteOf(f.Path), connectors.Parent(f.Path)
		ofManaged := o.stamps == nil && parent == folder // a subfolder may be another table
		if earlier || unrelated && ofManaged {
			unfinished := earlier && (staged || hasTombstones[write]) || c.strays[write].Unfinished
			c.strays[write] = trash.Stray{Write: write, Folder: parent, Unfinished: unfinished}
		}
	}
	if !deep {
		isDirect := func(o connectors.Object) bool { return connectors.Parent(o.Path) == folder }
		c.nested = slices.DeleteFunc(slices.Clone(c.visible), isDirect)
		c.visible = directlyIn(folder, c.visible)
	}
	return c, watch.Check(ctx, c.visible)
}

// visibleIndexes returns the indexes of the visible files. They leave with them, because Hadoop would use a stale index
// for the next file of that name.
func (c contents) visibleIndexes() (indexes []connectors.Object) {
	for _, f := range c.visible {
		if index, ok := c.indexes[f.Path]; ok {
			indexes = append(indexes, index)
		}
	}
	return indexes
}

// sweep cleans up after the strays of c, and returns its indexes for the transaction to replace.
func (t *transaction) sweep(ctx context.Context, c contents) ([]catalog.File, error) {
	if len(c.strays) > 0 && t.homeOf(c.of.table, c.folder) != "" { // taking the lease has checked for a fence
		var strays []trash.Stray
		for write, stray := range c.strays {
			if !slices.Contains(t.swept, write) {
				t.swept = append(t.swept, write)
				strays = append(strays, stray)
			}
		}
		err := t.s.Trash.Sweep(ctx, visibility.Root(c.of.table, c.folder), strays, t.s.Warn)
		if errors.Is(err, connectors.ErrChanged) {
			return nil, err
		}
		t.s.warnCleanUp(err)
	}
	return t.s.records(ctx, c.folder, c.visibleIndexes())
}

// startAfresh replaces the contents of the folder of a new table.
func (t *transaction) startAfresh(ctx context.Context, table *catalog.Table, c contents) error {
	files, err := t.leaving(ctx, c)
	if err != nil || len(files) == 0 {
		return err
	}
	t.overwritten[c.folder] = true
	return t.replace(ctx, table, catalog.Folder{Path: c.folder, Files: files, Copy: true})
}

// isEarlierOutput reports whether all visible files of c were written for an earlier table with the name of t, by a job
// that drops and creates it, and belong to no table now.
func (s *Statement) isEarlierOutput(t *catalog.Table, c contents) (bool, error) {
	for _, f := range c.visible {
		earlier, err := s.ofEarlierRun(c.of, f.Path)
		if t.Catalog != "" { // all warehouses are alike there
			earlier = c.of.has(f.Path)
		}
		if !earlier || err != nil {
			return false, err
		}
	}
	others, err := s.neighbours(t, c.folder)
	return len(others) == 0, err
}
