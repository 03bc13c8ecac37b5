package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// undrop runs UNDROP TABLE, which restores the most recently dropped table with the given name.
func (s *Statement) undrop(ctx context.Context, st *ast.UndropTable) error {
	db := st.Name.Database()
	if db == "" {
		db = s.Session.Database
	}
	full := strings.ToLower(db) + "." + strings.ToLower(st.Name.Name())
	last, err := s.lastDropped(ctx, st, full)
	if err == nil && last.Dropped != nil && last.Waits() { // the markers of a killed DROP keep its files in place
		s.warnCleanUp(s.Source.Tidy(ctx, s.Trash))
		last, err = s.lastDropped(ctx, st, full)
	}
	if err != nil {
		return err
	}
	if s.env.Bind.Snapshot.Table(last.Table.Database, last.Table.Name) != nil {
		return diag.At(st.Name.Span(), diag.Exists, "table %s already exists", full).WithHint("rename it first")
	}
	if r := s.env.Bind.Rights; r != nil && !r.Owns(last.Table) {
		return diag.At(st.Name.Span(), diag.Unknown, "cannot undrop %s: the trash contains no such table", full)
	}
	if last.Dropped != nil {
		return s.undropFiles(ctx, last)
	}
	if len(last.Trash) == 0 && !last.Stays { // a killed process may have moved its folder, and a running one may be about to
		if err := errors.Join(s.Source.Tidy(ctx, s.Trash), s.Source.Claim(ctx, last.Table.Location)); err != nil {
			return err
		}
		return catalog.ErrStale // the record now says where the folder is
	}
	t := last.Table.Clone()
	if len(last.Trash) > 0 { // it is read from the trash until its folder has been moved back
		t.Moved(last.Trash[0], catalog.Canonical(cmp.Or(t.Wanted, t.Location)))
	} else if changed, err := s.changedSince(ctx, last); err != nil {
		return err
	} else if changed {
		s.Warn(warning.SharedFolder.New("files in " + t.Location + " were written or replaced after the DROP: " +
			t.FullName() + " now returns the rows of those files"))
	}
	return s.Apply(ctx, catalog.Undrop{Of: last, Table: t})
}

// changedSince reports whether files were added or replaced in the folder of the dropped table d after it was dropped. It is for a table whose folder
// was not moved to the trash.
func (s *Statement) changedSince(ctx context.Context, d *catalog.Discarded) (bool, error) {
	folder := catalog.Canonical(d.Table.Location)
	all, err := s.Source.Discarded(ctx)
	if err != nil {
		return false, err
	}
	for _, later := range all {
		if later.Number > d.Number && slices.ContainsFunc(later.Folders, func(f catalog.Folder) bool {
			return len(f.Files) > 0 && connectors.Below(catalog.Canonical(f.Path), folder)
		}) {
			return true, nil
		}
	}
	objects, err := s.objectsIn(ctx, nil, folder, true)
	for _, o := range objects {
		if had, err := d.Had(s.env.Bind.Snapshot.Files, o); !had || err != nil {
			return !had, err
		}
	}
	return false, err
}

// lastDropped returns the most recently dropped table with the given db.table name. It skips tables that vacuum has begun to delete.
func (s *Statement) lastDropped(ctx context.Context, st *ast.UndropTable, full string) (*catalog.Discarded, error) {
	all, err := s.Source.Discarded(ctx)
	if err != nil {
		return nil, err
	}
	for _, d := range slices.Backward(all) {
		if d.Dropped != nil && !d.Deleting && strings.EqualFold(d.Name, full) {
			d.Table, err = catalog.DecodeTable(d.Dropped.Definition)
			return d, err
		}
		if d.Table != nil && !d.Deleting && strings.EqualFold(d.Name, full) {
			return d, nil
		}
	}
	return nil, diag.At(st.Name.Span(), diag.Unknown, "cannot undrop %s: the trash contains no such table", full)
}

// undropFiles restores d.Table, whose files have left its folder one by one.
func (s *Statement) undropFiles(ctx context.Context, d *catalog.Discarded) error {
	t, db := d.Table, s.env.Bind.Snapshot.Database(d.Table.Database)
	if db == nil {
		return s.env.Bind.Snapshot.NoDatabase(t.Database)
	}
	t.Catalog = db.Catalog
	if err := s.finishDiscarding(ctx, d); err != nil {
		return err
	}
	d, unlock, err := s.Source.LockDiscarded(ctx, d) // a second UNDROP that fails would remove the files of this one
	if err != nil {
		return err
	}
	defer unlock()
	if d == nil || d.Dropped == nil {
		return catalog.ErrStale
	}
	name := s.begin()
	defer name.end()
	files := name.filesFor(t)
	defer files.end()
	from := tableFolder(t)
	if err := files.returnToFolder(ctx, t, d); err != nil {
		return err
	}
	if err := files.bringBack(ctx, t, d); err != nil {
		return err
	}
	partitions := slices.Clone(d.Dropped.Partitions)
	for i, p := range partitions {
		if connectors.Below(p.Location, from) {
			partitions[i].Location = tableFolder(t) + strings.TrimPrefix(p.Location, from)
		}
	}
	if err := name.open(ctx); err != nil { // after an error, only a write shows whether it has committed
		return err
	}
	staysHidden := d.Waits() || d.Stays && tableFolder(t) != from
	if !staysHidden {
		d.Folders = nil
	}
	name.change(catalog.Restored{Of: d})
	name.change(recreation(t, d.Dropped.ID, partitions)...)
	if err := s.publish(ctx, t, files, name); err != nil {
		return err
	}
	if hasFolderAlone := !d.Dropped.SharedFolder || tableFolder(t) != from; hasFolderAlone {
		s.label(ctx, t)
	}
	if !staysHidden {
		s.warnCleanUp(s.Trash.RemoveRestored(ctx, d))
	}
	return nil
}

// finishDiscarding moves the files of d to the trash, in case its statement was killed before it had done so.
func (s *Statement) finishDiscarding(ctx context.Context, d *catalog.Discarded) error {
	_, err := s.Source.Discard(ctx, s.Trash, func(other *catalog.Discarded) bool { return other.Number == d.Number })
	return err
}

// recreation returns the changes that create t with its former ID and its partitions.
func recreation(t *catalog.Table, id uint64, partitions []catalog.PartitionSpec) []catalog.Change {
	if t.Catalog != "" {
		return []catalog.Change{catalog.Publish{Table: t, Partitions: partitions}}
	}
	changes := []catalog.Change{catalog.CreateTable{Table: t, FormerID: id}}
	if len(partitions) > 0 {
		changes = append(changes, catalog.AddPartitions{Database: t.Database, Name: t.Name, Partitions: partitions})
	}
	return changes
}

// returnToFolder gives a dropped table its folder again, or another one if a later table has taken it. d is its
// entry in the trash.
func (t *transaction) returnToFolder(ctx context.Context, table *catalog.Table, d *catalog.Discarded) error {
	reused, err := t.reused(ctx, table, d)
	if err != nil {
		return err
	}
	if reused {
		elsewhere := table.Clone()
		elsewhere.Location = tableFolder(table)
		if err := t.chooseFolder(ctx, elsewhere, true); err != nil {
			return err
		}
		t.s.warnNumbered(elsewhere, table.Location)
		table.Moved(elsewhere.Location, "")
	} else if err := t.reserve(ctx, table); err != nil {
		return err
	}
	return t.makeFolder(ctx, table)
}

func (t *transaction) reused(ctx context.Context, table *catalog.Table, d *catalog.Discarded) (bool, error) {
	if table.Catalog != "" {
		emptied := len(d.Folders) > 0
		others, err := t.s.neighbours(table, table.Location)
		if taken := slices.ContainsFunc(others, (*catalog.Table).OwnsFolder); taken || !emptied || err != nil {
			return taken, err
		}
	}
	owners, err := t.s.Source.Owners(ctx, catalog.At(table.Location))
	onlyReads := func(o catalog.Owner) bool { return o.Live() && !o.Table.OwnsFolder() }
	if err != nil || !catalog.Vacant(slices.DeleteFunc(owners, onlyReads), new(catalog.Resolver).Folder(table.Location)) {
		return true, err
	}
	c, err := t.seize(ctx, table)
	if err == nil && d.Dropped.SharedFolder {
		c.visible, _, err = t.s.splitOwn(ctx, table, c.visible)
	}
	return slices.ContainsFunc(c.visible, isByWinnow), err
}

// bringBack adds the files of d to the folder of the table.
func (t *transaction) bringBack(ctx context.Context, table *catalog.Table, d *catalog.Discarded) error {
	files, err := t.s.Trash.DroppedFiles(ctx, d)
	if err != nil || len(files) == 0 {
		return err
	}
	folder := tableFolder(table)
	for name, o := range files {
		switch inPlace := o.Path == folder+"/"+name; {
		case inPlace && !d.Waits():
			delete(files, name)
		case inPlace && !ownership.ByWinnow(name): // its copy needs the same name
			return diag.Errorf(diag.Conflict, "cannot undrop %s yet: a statement from before the DROP reads %s", d.Name, o.Path).
				WithHint("try again when that statement has ended")
		}
	}
	if err := t.carry(ctx, table, files); err != nil {
		return err
	}
	if d.Stays && d.Folders[0].Path == folder { // archived files cannot be copied
		return t.s.Trash.Reveal(ctx, d, d.Folders[0])
	}
	return nil
}
