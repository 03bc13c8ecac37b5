package commands

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// A managed table keeps its folder when it is created again, also by a job whose new warehouse knows nothing of the
// earlier table. This file finds the files of that table, which are never those of another program.

// byWinnow reports whether a file has the ID of a write in its name.
func byWinnow(file string) bool {
	write, _ := catalog.ParseWrite(catalog.WriteOf(file))
	return write.ID != ""
}

// isForeign reports whether a file has rows of another program.
func isForeign(f connectors.Object) bool { return !byWinnow(f.Path) || hasForeignRows(f.Path) }

// unstamped matches the files that warehouses write for their managed tables.
func unstamped() output { return output{stamps: []string{""}} }

// earlierFiles returns the files that earlier runs wrote for t. If own is set, it includes those of this warehouse.
func (s *Statement) earlierFiles(
	ctx context.Context, t *catalog.Table, files []connectors.Object, own bool,
) (earlier []connectors.Object, err error) {
	if len(files) == 0 {
		return nil, nil
	}
	sameName, err := ownership.MayBeOf(ctx, s.Set, tableFolder(t), t.FullName())
	if err != nil {
		return nil, err
	}
	if sameName { // a table of another warehouse may be inside it
		if sameName, err = s.Trash.Removable(ctx, t); err != nil {
			return nil, err
		}
	}
	for _, f := range files {
		wrote, err := s.env.Bind.Snapshot.Files.Wrote(f.Path)
		if err != nil {
			return nil, err
		}
		ofRun, err := s.ofEarlierRun(unstamped(), f.Path)
		if err != nil {
			return nil, err
		}
		if own && wrote && !hasForeignRows(f.Path) || sameName && ofRun {
			earlier = append(earlier, f)
		}
	}
	return earlier, nil
}

// label records the name of t in its folder, for earlierFiles.
func (s *Statement) label(ctx context.Context, t *catalog.Table) {
	if !s.managedOutside(t) {
		return
	}
	me, err := s.Source.Identity(ctx)
	if err == nil && !me.Inherits(new(catalog.Resolver).Folder(t.Location)) {
		err = ownership.Label(ctx, s.Set, tableFolder(t), t.FullName())
	}
	if kind := diag.KindOf(err); kind != diag.Denied && kind != diag.NotFound { // tables can be read-only
		s.warnCleanUp(err)
	}
}

func (s *Statement) noteAbsent(name string) error {
	return s.Trash.NoteAbsent(s.Session.User, name, s.Session.Now)
}

// notedAbsent reports whether the user has tried to drop t, or its database, before creating it.
func (s *Statement) notedAbsent(t *catalog.Table) bool {
	user, now := s.Session.User, s.Session.Now
	return s.Trash.NotedAbsent(user, t.FullName(), now) || s.Trash.NotedAbsent(user, t.Database, now)
}

// inTrash reports whether the trash has a table with the name of t.
func (s *Statement) inTrash(ctx context.Context, t *catalog.Table) (bool, error) {
	all, err := s.Source.Discarded(ctx)
	return slices.ContainsFunc(all, func(d *catalog.Discarded) bool {
		return d.Name == t.FullName() && (d.Table != nil || d.Dropped != nil)
	}), err
}

// droppedAt returns the table among owners that was dropped in place at a location, or nil.
func droppedAt(owners []catalog.Owner, location string) *catalog.Table {
	folder := new(catalog.Resolver).Folder(location)
	for _, o := range owners {
		if o.Kind == catalog.OfDropped && o.Folder == folder {
			return o.Table
		}
	}
	return nil
}

// keepsFolder reports whether the default folder of the new table t is outside the warehouse, and has nothing but an
// earlier table that t may succeed.
func (s *Statement) keepsFolder(ctx context.Context, t *catalog.Table) (bool, error) {
	if !s.managedOutside(t) {
		return false, nil
	}
	owners, err := s.Source.Owners(ctx, catalog.At(t.Location))
	if err != nil {
		return false, err
	}
	dropped := droppedAt(owners, t.Location)
	if dropped != nil {
		if empties, err := s.mayEmpty(ctx, dropped, ""); !empties {
			return false, err
		}
	} else if !catalog.Vacant(owners, new(catalog.Resolver).Folder(t.Location)) {
		return false, nil
	}
	files, err := s.filesQuietly(ctx, t)
	if err != nil {
		return false, err
	}
	if r := s.env.Bind.Rights; s.limited() && (dropped == nil || !r.Owns(dropped)) { // the rows may be another user's
		return len(files) == 0 && dropped == nil, nil
	}
	earlier, err := s.earlierFiles(ctx, t, files, dropped != nil)
	return len(earlier) == len(files), err
}

// filesQuietly returns the visible files below the folder of t, which may turn out to be of no concern to the user.
func (s *Statement) filesQuietly(ctx context.Context, t *catalog.Table) ([]connectors.Object, error) {
	visible := &visibility.Filter{Snapshot: s.env.Bind.Snapshot}
	return visible.List(ctx, s.Set, nil, tableFolder(t)+"/", warning.Discard)
}

// clearEarlier removes the files of an earlier table from the folder of a new managed table, if that table was dropped
// or if rebuilds is set. They stay if another managed table reads them. External tables see an overwrite.
func (t *transaction) clearEarlier(ctx context.Context, table *catalog.Table, owners []catalog.Owner, rebuilds bool) error {
	if table.Temporary {
		return nil
	}
	if err := t.holdDropped(ctx, table, owners); err != nil {
		return err
	}
	s, dropped := t.s, droppedAt(owners, table.Location)
	if table.Kind != catalog.Managed {
		if dropped != nil {
			s.Warn(warning.SharedFolder.New(table.Location + " is the folder of a dropped table: " + table.FullName() +
				" now contains its rows, and UNDROP can no longer restore the dropped table"))
		}
		return nil
	}
	returns, err := s.returnsToOriginal(ctx, table)
	// Without files of winnow, a table that is only declared may be over a read-only archive.
	afresh := s.managedOutside(table) && (rebuilds || s.notedAbsent(table) && s.hasWrites(ctx, table))
	if clears := dropped != nil || returns || afresh; !clears || err != nil {
		return err
	}
	c, err := t.seize(ctx, table)
	if err != nil {
		return err
	}
	if returns { // the original may have written more since
		c.visible = slices.DeleteFunc(c.visible, isForeign)
	} else if c.visible, err = s.earlierFiles(ctx, table, c.visible, dropped != nil); err != nil {
		return err
	}
	old := catalog.Folder{Path: c.folder}
	if old.Files, err = t.leaving(ctx, c); err != nil {
		return err
	}
	readers, err := s.readers(ctx, catalog.Question{Depth: catalog.Linked}, old)
	if err != nil || slices.ContainsFunc(readers(old), func(o catalog.Owner) bool { return o.Table.Kind == catalog.Managed }) {
		return err
	}
	t.overwritten[old.Path] = true
	if s.managedOutside(dropped) { // UNDROP can still restore it
		dropped = dropped.Clone()
		dropped.Location = table.Location // it may be spelled differently
		return t.removeTable(ctx, dropped, old.Files, nil)
	}
	return t.replace(ctx, table, old)
}

// holdDropped keeps the folders of dropped tables that contain a new table from moving to the trash.
func (t *transaction) holdDropped(ctx context.Context, table *catalog.Table, owners []catalog.Owner) error {
	folder := new(catalog.Resolver).Folder(table.Location)
	for _, o := range owners {
		if o.Kind != catalog.OfDropped || !connectors.Below(folder, o.Folder) {
			continue
		}
		if t.s.Trash.Outside(o.Table) { // a catalog that misses the new table would delete its files
			t.root(o.Location).defined = true
		}
		if err := t.s.Source.Claim(ctx, table.Location); err != nil {
			return err
		}
	}
	return nil
}

// returnsToOriginal reports whether t recreates a dropped table in the folder from which a restore had relocated it.
func (s *Statement) returnsToOriginal(ctx context.Context, t *catalog.Table) (bool, error) {
	me, err := s.Source.Identity(ctx)
	if err != nil || !slices.Contains(slices.Concat(me.Inherited, me.Vacated), new(catalog.Resolver).Folder(t.Location)) {
		return false, err
	}
	return s.inTrash(ctx, t)
}

// probedFiles is one page of a listing.
const probedFiles = 1000

// hasWrites reports whether winnow wrote one of the first files in the folder of t. A table can be created in a folder
// that cannot be listed, so errors are left to its queries.
func (s *Statement) hasWrites(ctx context.Context, t *catalog.Table) bool {
	store, err := s.Set.Store(t.Location)
	if err != nil {
		return false
	}
	seen := 0
	for o, err := range store.List(ctx, tableFolder(t)+"/") {
		seen++
		if err != nil || seen > probedFiles {
			break
		}
		if byWinnow(o.Path) {
			return true
		}
	}
	return false
}

// noteAdopted warns if a new managed table gets rows that winnow wrote before. With IF NOT EXISTS, those of its own
// earlier runs are expected.
func (t *transaction) noteAdopted(ctx context.Context, table *catalog.Table, ifNotExists bool) error {
	if !table.OwnsFolder() || !t.s.hasWrites(ctx, table) {
		return nil
	}
	files, err := t.s.filesQuietly(ctx, table)
	replaced, folder := t.replacedPaths(), tableFolder(table)
	t.adopts = slices.ContainsFunc(files, func(f connectors.Object) bool { return byWinnow(f.Path) && !replaced[f.Path] })
	if !t.adopts || err != nil {
		return err
	}
	sameName, err := ownership.MayBeOf(ctx, t.s.Set, folder, table.FullName())
	if expected := ifNotExists && sameName && !t.s.notedAbsent(table); !expected {
		t.s.Warn(warning.SharedFolder.New(folder + " contains files that winnow wrote for another table or partition: " +
			"their rows now belong to this one").InFile(folder))
	}
	return err
}
