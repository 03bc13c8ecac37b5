package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// In the warehouse, DROP moves the folder of a managed table to the trash. Elsewhere it is an overwrite with no rows,
// because other engines read the folder, and the warehouse may not live until a vacuum. That overwrite can spare the
// files that the table has only found; see ownership.SparesOthers. A table whose files must all stay is dropped in place.

// dropTable removes a table or view from the catalog. The files of a managed table go to the trash.
func (s *Statement) dropTable(ctx context.Context, name ast.QName, ifExists, implied, view bool) error {
	t, err := s.env.Table(name)
	if err != nil && t == nil { // a table with an error in its definition can still be dropped
		if ifExists && diag.KindOf(err) == diag.Unknown {
			if view {
				return nil
			}
			return s.noteAbsent(cmp.Or(name.Database(), s.Session.Database) + "." + name.Name())
		}
		return err
	}
	if damagedView := t.Kind == catalog.View && t.Damaged != nil; (t.Kind == catalog.View) != view && !damagedView {
		if ifExists && !implied {
			return nil
		}
		hint, what := "use DROP VIEW", "a view"
		if view {
			hint, what = "use DROP TABLE", "a table"
		}
		return diag.At(name.Span(), diag.Type, "cannot drop %s with this statement: it is %s", t.FullName(), what).WithHint("%s", hint)
	}
	s.warnReader(ctx, t, "")
	s.warnKeptFolder(ctx, t)
	if err := s.drop(ctx, catalog.DropTable{At: s.Session.Now, Database: t.Database, Name: t.Name}, "", t); err != nil {
		return err
	}
	if s.managedOutside(t) && s.inNumberedFolder(t) { // its earlier runs are in the default folder
		return s.noteAbsent(t.FullName())
	}
	return s.Trash.RemoveTemporary(ctx, t)
}

func (s *Statement) inNumberedFolder(t *catalog.Table) bool {
	return strings.TrimRight(t.Location, "0123456789") == s.defaultFolder(t)+"-"
}

func (s *Statement) dropDatabase(ctx context.Context, st *ast.DropDatabase) error {
	tables, err := s.env.Bind.Snapshot.Tables(func(db *catalog.Database) bool {
		return st.Cascade && strings.EqualFold(db.Name, st.Name.Name)
	})
	if err != nil {
		return err
	}
	if st.IfExists && st.Cascade && s.env.Bind.Snapshot.Database(st.Name.Name) == nil {
		if err := s.noteAbsent(st.Name.Name); err != nil {
			return err
		}
	}
	for _, t := range tables {
		s.warnReader(ctx, t, t.Database)
		s.warnKeptFolder(ctx, t)
	}
	change := catalog.DropDatabase{At: s.Session.Now, Name: st.Name.Name, IfExists: st.IfExists, Cascade: st.Cascade}
	return s.drop(ctx, change, strings.ToLower(st.Name.Name), tables...)
}

// drop commits a change that removes tables from any catalog. database is the one that it drops, or "".
func (s *Statement) drop(ctx context.Context, change catalog.Change, database string, tables ...*catalog.Table) error {
	tx := s.begin()
	defer tx.end()
	err := tx.dropAll(ctx, change, database, tables)
	refusedByStorage := diag.KindOf(err) == diag.Denied && !tx.tried && !errors.Is(err, ownership.ErrTakenOver)
	outside := slices.IndexFunc(tables, s.managedOutside)
	if !refusedByStorage || outside < 0 {
		return err
	}
	tx.end()
	s.Warn(warning.KeptByDrop(tables[outside].FullName(), "the files stay in place: %v", err))
	return s.Apply(ctx, change)
}

func (t *transaction) dropAll(ctx context.Context, change catalog.Change, database string, tables []*catalog.Table) error {
	for _, table := range tables {
		empties, err := t.s.mayEmpty(ctx, table, database)
		if empties {
			err = t.discardTable(ctx, t.s.original(table), database)
		} else if t.s.sparesOthers(table) {
			name := table.FullName()
			t.s.Warn(warning.KeptByDrop(name, "all files of %s stay in %s", name, table.Location).InFile(table.Location))
		}
		if err != nil {
			return err
		}
	}
	t.change(change)
	if err := t.commit(ctx); err != nil {
		return err
	}
	for _, r := range t.replaced() {
		if err := t.s.removeMarkers(ctx, r.Of, r.Dropped.SharedFolder); diag.KindOf(err) != diag.Denied {
			t.s.warnCleanUp(err)
		}
	}
	return nil
}

// removeMarkers removes what a dropped table has recorded in its folder. Those of a shared folder can be another's.
func (s *Statement) removeMarkers(ctx context.Context, t *catalog.Table, sharedFolder bool) error {
	if sharedFolder {
		if label, err := s.matchLabel(ctx, t); label != ownership.SameName || err != nil {
			return err
		}
	}
	err := s.Set.Remove(ctx, tableFolder(t)+"/"+visibility.RunsFolder) // a successor has not had those runs
	namedOtherwise := t.Catalog == "" && !ownership.NamesFolder(t)
	if namedOtherwise || sharedFolder { // the other table can have the folder again
		err = errors.Join(err, ownership.Label(ctx, s.Set, tableFolder(t), ""))
	}
	return err
}

// sparesOthers reports whether a DROP of t leaves the files that it has only found, unless it is forced.
func (s *Statement) sparesOthers(t *catalog.Table) bool {
	return s.managedOutside(t) && ownership.SparesOthers(s.env.Bind.Snapshot, t)
}

// managedOutside reports whether t is a managed table of the warehouse whose files are outside it.
func (s *Statement) managedOutside(t *catalog.Table) bool {
	return managed(t) && t.Damaged == nil && s.Trash.Outside(t)
}

// original returns t with the parts that the user may not see.
func (s *Statement) original(t *catalog.Table) *catalog.Table {
	if r := s.env.Bind.Rights; r != nil {
		return r.Original(t)
	}
	return t
}

// mayEmpty reports whether the files of t can go to the trash one by one. External tables in the dropped database do
// not keep them.
func (s *Statement) mayEmpty(ctx context.Context, t *catalog.Table, database string) (bool, error) {
	if t.Catalog != "" {
		return t.OwnsFolder(), nil
	}
	if !s.managedOutside(t) || t.Wanted != "" {
		return false, nil
	}
	var r catalog.Resolver
	folder, warehouse := r.Folder(t.Location), r.Folder(s.env.Warehouse)
	keeps := func(o catalog.Owner) bool {
		goesToo := o.Live() && o.Table.Database == database && o.Table.Kind == catalog.External
		return !o.Is(t) && !goesToo && o.Needs(folder, warehouse)
	}
	owners, err := s.Source.Owners(ctx, catalog.Question{Locations: []string{t.Location}, Depth: catalog.Attached})
	if err != nil || slices.ContainsFunc(owners, keeps) || connectors.Below(warehouse, folder) {
		return false, context.Cause(ctx) // warnReader says why
	}
	return s.Trash.Removable(ctx, t)
}

// discardTable sends the definition and the files of a managed table to the trash when the transaction commits.
func (t *transaction) discardTable(ctx context.Context, table *catalog.Table, database string) error {
	if table.Catalog != "" {
		return t.discardAttached(ctx, table, database)
	}
	return t.discardFiles(ctx, table, t.s.sparesOthers(table))
}

// discardFiles is discardTable for a table of the warehouse. If spares is set, the files that it has only found stay.
func (t *transaction) discardFiles(ctx context.Context, table *catalog.Table, spares bool) error {
	c, err := t.seize(ctx, table)
	if err != nil {
		return err
	}
	var found []connectors.Object
	if spares {
		if c.visible, found, err = t.s.spareFound(ctx, table, c.visible); err != nil {
			return err
		}
	}
	if i := slices.IndexFunc(c.visible, isForeign); i >= 0 {
		t.s.Warn(warning.SharedFolder.Newf("%s is not external, so files of other programs go to the trash with it, "+
			"such as %s: UNDROP TABLE restores them", table.FullName(), c.visible[i].Path))
	}
	t.change(catalog.Into{Table: table})
	files, err := t.leaving(ctx, c)
	if err != nil {
		return err
	}
	return t.removeTable(ctx, table, files, catalog.DroppedTable{SharedFolder: slices.ContainsFunc(found, isByWinnow)})
}

// spareFound divides files in the folder of t into those that go with it and those that stay, and warns of the latter.
func (s *Statement) spareFound(
	ctx context.Context, t *catalog.Table, files []connectors.Object,
) (leaving, staying []connectors.Object, err error) {
	if s.force() {
		return files, nil, nil
	}
	leaving, staying, err = s.splitOwn(ctx, t, files)
	s.warnKept(t, staying, ": winnow.force.overwrite=true drops them too, and EXTERNAL keeps them without a warning")
	return leaving, staying, err
}

// warnKept names the files that a DROP leaves in the folder of t. The remedy ends the message.
func (s *Statement) warnKept(t *catalog.Table, kept []connectors.Object, remedy string) {
	if len(kept) == 0 {
		return
	}
	const text = "files that winnow is not known to have written for %s stay in place, such as %s (%d in all)%s"
	name, first := t.FullName(), kept[0].Path
	s.Warn(warning.KeptByDrop(name, text, name, first, len(kept), remedy).InFile(first))
}

// leaving returns the records of the files of c and of their indexes, and cleans up after killed runs.
func (t *transaction) leaving(ctx context.Context, c contents) ([]catalog.File, error) {
	files, err := t.s.records(ctx, c.folder, c.visible)
	if err != nil {
		return nil, err
	}
	indexes, err := t.sweep(ctx, c)
	return append(files, indexes...), err
}

// seize lists the whole folder of a table, and makes the transaction conflict with all concurrent writes to it.
func (t *transaction) seize(ctx context.Context, table *catalog.Table) (c contents, err error) {
	folder := tableFolder(table)
	if err := t.join(ctx, table, folder); err != nil {
		return contents{}, err
	}
	if err := t.move(ctx, table, folder); err != nil {
		return contents{}, err
	}
	c, listed := t.seized[folder] // a second listing could show a concurrent write, which is for the commit to report
	if !listed {
		c, err = t.s.pinnedContents(ctx, outputOf(table), folder, true)
		t.seized[folder] = c
	}
	c.of, c.visible = outputOf(table), slices.Clone(c.visible)
	return c, err
}

// removeTable adds the entry of the trash to the transaction. The warehouse adds the partitions of its own tables.
func (t *transaction) removeTable(
	ctx context.Context, table *catalog.Table, files []catalog.File, dropped catalog.DroppedTable,
) (err error) {
	if dropped.Definition, err = catalog.EncodeTable(registered(table)); err != nil {
		return err
	}
	old := catalog.Folder{Path: tableFolder(table), Files: files, Gone: true}
	return t.remove(ctx, catalog.Replace{Of: table, Folder: old, Dropped: &dropped})
}

// discardAttached is discardTable for an attached catalog. Other engines see an external table, so their files stay.
// Readers in the dropped database do not count.
func (t *transaction) discardAttached(ctx context.Context, table *catalog.Table, database string) error {
	s := t.s
	partitions, err := s.registeredPartitions(ctx, table)
	if err != nil {
		return err
	}
	old := catalog.Folder{Path: tableFolder(table)}
	if old.Files, err = t.stampedFiles(ctx, table, old.Path, true); err != nil {
		return err
	}
	reader, err := s.otherReader(ctx, table, old, database)
	if err != nil {
		return err
	}
	if reader != nil {
		old.Files = nil
		s.Warn(warning.SharedFolder.Newf("the files of %s stay in %s, where %s can still read their rows",
			table.FullName(), old.Path, s.ownerName(catalog.Owner{Table: reader})))
	}
	t.warnBorrowers(ctx, table, old, database)
	t.change(catalog.Unchanged{Table: table})
	return t.removeTable(ctx, table, old.Files, catalog.DroppedTable{Partitions: partitions})
}

// otherReader returns a table outside the dropped database that reads files of t, or nil.
func (s *Statement) otherReader(
	ctx context.Context, t *catalog.Table, files catalog.Folder, database string,
) (*catalog.Table, error) {
	readers, err := s.readers(ctx, catalog.Question{Depth: catalog.Linked}, files)
	if err != nil || len(files.Files) == 0 {
		return nil, err
	}
	if own := readers(files); len(own) > 0 {
		return own[0].Table, nil
	}
	others, err := s.neighbours(t, files.Path)
	for _, other := range others {
		if other.Name != t.Name && other.Database != database {
			return other, nil
		}
	}
	return nil, err
}

// stampedFiles returns the files that winnow has written for table in a folder that is dropped, and warns of others.
func (t *transaction) stampedFiles(
	ctx context.Context, table *catalog.Table, folder string, deep bool,
) ([]catalog.File, error) {
	if err := t.join(ctx, table, folder); err != nil {
		return nil, err
	}
	o := outputOf(table)
	c, err := t.s.contentsOf(ctx, o, folder, deep)
	if err != nil {
		return nil, err
	}
	var own, found []connectors.Object
	for _, f := range c.visible {
		if o.has(f.Path) {
			own = append(own, f)
		} else {
			found = append(found, f)
		}
	}
	t.s.warnKept(table, found, "")
	c.visible = own
	return t.leaving(ctx, c)
}
