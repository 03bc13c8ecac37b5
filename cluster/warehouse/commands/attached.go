package commands

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"reflect"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// An attached catalog cannot commit together with the warehouse. A new table therefore takes two transactions: the
// first commits files in a folder that no table reads yet, and the second publishes the table. After a kill in between
// there are only files.

// createAttached is create for a table of an attached catalog. old is the table that it replaces, or nil.
func (s *Statement) createAttached(
	ctx context.Context, st *ast.CreateTable, old, t *catalog.Table, write func(*transaction) error,
) error {
	files, name := s.begin(), s.begin()
	defer files.end()
	defer name.end()
	var r catalog.Resolver
	fixed := st.Location != "" && !s.namesDefaultFolder(t)
	if old != nil && fixed && catalog.Overlaps(r.Folder(t.Location), r.Folder(old.Location)) {
		if st.As != nil || old.OwnsFolder() {
			return s.replaceInPlace(ctx, st, old, t, write)
		}
	}
	if err := files.settle(ctx, t, st); err != nil {
		return err
	}
	files.change(catalog.CreateTable{Table: t})
	if err := write(files); err != nil {
		return err
	}
	if old != nil && old.OwnsFolder() {
		if err := name.discardTable(ctx, s.original(old), ""); err != nil {
			return err
		}
	}
	name.change(catalog.Publish{Table: t, Old: old, Partitions: files.addedPartitions()})
	return s.publish(ctx, t, files, name)
}

func (t *transaction) addedPartitions() (all []catalog.PartitionSpec) {
	for _, c := range t.changes {
		if add, ok := c.(catalog.AddPartitions); ok {
			all = append(all, add.Partitions...)
		}
	}
	return all
}

// filesFor returns the transaction for files in new folders of table, which t is going to name. The caller ends it.
func (t *transaction) filesFor(table *catalog.Table) *transaction {
	if table.Catalog == "" {
		return t
	}
	return t.s.begin()
}

// publish commits files for new folders of t, and then name. It removes the files again if name has certainly failed.
func (s *Statement) publish(ctx context.Context, t *catalog.Table, files, name *transaction) error {
	if files == name {
		return name.commit(ctx)
	}
	files.unpublished = t
	err := files.commit(ctx)
	files.end()
	if !s.Changed {
		return err
	}
	s.Changed = false
	if err == nil {
		err = name.commit(ctx)
		name.end()
	}
	if s.Changed = s.Changed || errors.Is(err, catalog.ErrUndecided); !s.Changed {
		s.warnCleanUp(files.takeBack(context.WithoutCancel(ctx)))
	}
	return err
}

// takeBack removes the files that the transaction has committed for an unpublished table.
func (t *transaction) takeBack(ctx context.Context) error {
	above := connectors.Parent(tableFolder(t.unpublished))
	for _, p := range t.placed {
		if catalog.WriteOf(p) == "" { // a tombstone goes with the files that it hides
			continue
		}
		if err := errors.Join(t.s.Set.Remove(ctx, p), t.s.Set.RemoveEmpty(ctx, connectors.Parent(p), above)); err != nil {
			return err
		}
	}
	return nil
}

func tableFolder(t *catalog.Table) string {
	return folderOf(catalog.PartitionSpec{Location: t.Location})
}

// keepUnpublished leaves the changes to the definition out of the commit.
func (t *transaction) keepUnpublished() {
	all := len(t.changes)
	t.changes = slices.DeleteFunc(t.changes, func(c catalog.Change) bool {
		_, replaces := c.(catalog.Replace)
		return !replaces
	})
	if creates := len(t.changes) < all; creates && len(t.placed) > 0 {
		t.write.Access.Moved = append(t.write.Access.Moved, tableFolder(t.unpublished))
	}
}

// replaceInPlace runs CREATE OR REPLACE TABLE in the folder of old. The definition and the files cannot change at the
// same moment, so the new definition must be able to read the old files.
func (s *Statement) replaceInPlace(
	ctx context.Context, st *ast.CreateTable, old, t *catalog.Table, write func(*transaction) error,
) error {
	if !sameStorage(old, t) {
		return diag.At(st.Name.Span(), diag.Unsupported, "%s cannot be replaced in its folder by a table of another "+
			"kind, format or columns: %s cannot change a definition and files at once", old.FullName(), old.Catalog).
			WithHint("choose another location, or run DROP TABLE, and then CREATE TABLE")
	}
	before, err := s.registeredPartitions(ctx, old)
	if err != nil {
		return err
	}
	tx := s.begin()
	defer tx.end()
	next := old.Clone()
	next.Comment, next.Columns, next.Props = t.Comment, t.Columns, maps.Clone(t.Props)
	if external, ok := old.Props["EXTERNAL"]; ok { // a metastore adds it
		next.Props["EXTERNAL"] = external
	}
	tx.change(catalog.ReplaceTable{Old: old, New: next})
	if err := tx.refill(ctx, old, t); err != nil {
		return err
	}
	if err := write(tx); err != nil {
		return err
	}
	tx.outdate(old, before...)
	if err := tx.commit(ctx); err != nil {
		return err
	}
	drop := catalog.DropPartitions{Database: t.Database, Name: t.Name}
	_, emptied := difference(before, tx.addedPartitions())
	for _, p := range emptied {
		drop.Values = append(drop.Values, p.Values)
	}
	if drop.Values == nil {
		return nil
	}
	return s.Source.Apply(context.WithoutCancel(ctx), nil, drop)
}

func sameStorage(a, b *catalog.Table) bool {
	same := func(x, y catalog.Column) bool { return x.Name == y.Name && datatype.Equal(x.Type, y.Type) }
	return a.Kind == b.Kind && catalog.Canonical(a.Location) == catalog.Canonical(b.Location) &&
		slices.EqualFunc(a.Columns, b.Columns, same) && slices.EqualFunc(a.Partition, b.Partition, same) &&
		reflect.DeepEqual(spelledAlike(a.Format), spelledAlike(b.Format))
}

// spelledAlike removes the differences that a metastore adds to a format.
func spelledAlike(f catalog.Format) catalog.Format {
	alike := catalog.Format{SerDe: path.Ext(f.SerDe), InputFormat: f.InputFormat, Props: map[string]string{}}
	maps.Copy(alike.Props, f.Props)
	delete(alike.Props, "colelction.delim")
	return alike
}

// registeredPartitions returns the partitions that an attached catalog has for t, or should have.
func (s *Statement) registeredPartitions(ctx context.Context, t *catalog.Table) ([]catalog.PartitionSpec, error) {
	if !t.IsPartitioned() || registered(t).PathPartitioned() {
		return nil, nil
	}
	return s.env.Partitions(ctx, t.ForNames())
}

// neighbours returns the tables of t's database that are stored in or below a location. An attached catalog has no
// index of locations, and reading all its databases would take too long.
func (s *Statement) neighbours(t *catalog.Table, location string) ([]*catalog.Table, error) {
	snap := cmp.Or(s.env.Bind.Snapshot.Whole, s.env.Bind.Snapshot)
	all, err := snap.Tables(func(db *catalog.Database) bool { return db.Name == t.Database })
	var r catalog.Resolver
	return slices.DeleteFunc(all, func(other *catalog.Table) bool {
		return other.Location == "" || !connectors.Below(r.Folder(other.Location), r.Folder(location))
	}), err
}

// takeFolder reports whether the folder of a new table of an attached catalog is free. Debris does not count, and is
// replaced.
func (t *transaction) takeFolder(ctx context.Context, table *catalog.Table) (bool, error) {
	folder := tableFolder(table)
	if others, err := t.s.neighbours(table, folder); len(others) > 0 || err != nil {
		return false, err
	}
	c, err := t.s.contentsOf(ctx, outputOf(table), folder, true)
	if _, hasTable := errors.AsType[*tableformat.Found](err); hasTable {
		return false, nil
	}
	if len(c.visible) > 0 || c.busy || err != nil {
		return false, err
	}
	return true, t.startAfresh(ctx, table, c)
}

// completeTables finishes the creation of the tables that st changes, if it was interrupted. It then returns ErrStale.
func (s *Statement) completeTables(ctx context.Context, st ast.Statement) error {
	for _, name := range changedTables(st) {
		db := cmp.Or(name.Database(), s.Session.Database)
		if t := s.env.Bind.Snapshot.Table(db, name.Name()); t == nil || t.Catalog == "" || !t.Found {
			continue
		}
		t, err := s.env.DataTable(*name)
		if err != nil {
			return err
		}
		found, err := s.env.Partitions(ctx, t)
		if err != nil {
			return err
		}
		return cmp.Or(s.Source.Apply(ctx, nil, catalog.CompleteTable{Table: t, Partitions: found}), catalog.ErrStale)
	}
	return nil
}

func changedTables(st ast.Statement) (names []*ast.QName) {
	switch st := st.(type) {
	case *ast.Insert:
		names = append(names, st.Target.Table)
	case *ast.MultiInsert:
		for _, insert := range st.Inserts {
			names = append(names, insert.Target.Table)
		}
	case *ast.Load:
		names = append(names, &st.Table)
	case *ast.Delete:
		names = append(names, &st.Table)
	case *ast.Undelete:
		names = append(names, &st.Table)
	case *ast.Truncate:
		names = append(names, &st.Name)
	case *ast.Msck:
		names = append(names, &st.Name)
	case *ast.AlterTable:
		names = append(names, &st.Name)
	case *ast.CreateTable:
		names = append(names, &st.Name)
	}
	return slices.DeleteFunc(names, func(name *ast.QName) bool { return name == nil })
}

// outdate notes that the transaction changes the rows of a table, or of some of its partitions.
func (t *transaction) outdate(table *catalog.Table, partitions ...catalog.PartitionSpec) {
	if table.Catalog != "" {
		t.outdated = append(t.outdated, catalog.DropStatistics{Table: table, Partitions: partitions})
	}
}

// dropStatistics runs before the commit, because Hive answers count(*) from statistics, and missing ones do no harm.
func (t *transaction) dropStatistics(ctx context.Context) error {
	for _, c := range t.outdated {
		err := t.s.Source.Apply(ctx, nil, c)
		if kind := diag.KindOf(err); kind == diag.Denied || kind == diag.Unsupported { // a writer need not be an owner
			t.s.Warn(warning.Statistics.Newf("the metastore's statistics of %s are now wrong and cannot be removed, "+
				"so run ANALYZE TABLE in the engines that use them: %v", c.Table.FullName(), err))
		} else if err != nil {
			return err
		}
	}
	return nil
}
