package commands

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

func (s *Statement) alterPartitions(ctx context.Context, st *ast.AlterTable) error {
	t, err := s.env.DataTable(st.Name)
	if err != nil {
		return err
	}
	if t.PathPartitioned() && !t.Found {
		const text = "cannot alter the partitions of %s: they are derived from its folders " +
			"(winnow.partitions=path or partition projection)"
		return diag.At(st.Span(), diag.Conflict, text, t.FullName()).
			WithHint("new folders are found without a statement, and DELETE FROM %s WHERE … removes old ones", t.Name)
	}
	switch a := st.Action.(type) {
	case *ast.AddPartitions:
		return s.addPartitions(ctx, t, a)
	case *ast.DropPartitions:
		return s.dropPartitions(ctx, t, a)
	case *ast.RenamePartition:
		return s.renamePartition(ctx, t, st, a)
	case *ast.SetLocation:
		old, err := s.env.One(ctx, t.ForNames(), st.Partition)
		if err != nil {
			return err
		}
		next := []catalog.PartitionSpec{old}
		if next[0].Location, err = s.env.Locate(a.Location, a.Span()); err != nil {
			return err
		}
		if err := s.adopt(ctx, t, next); err != nil {
			return err
		}
		return s.applyTo(ctx, t, []string{old.Location}, catalog.ReplacePartition{Database: t.Database, Name: t.Name, Old: old.Values, New: next[0], Was: &old})
	case *ast.ExchangePartition:
		return s.exchangePartition(ctx, t, a)
	}
	if st.Partition != nil {
		if changes, ok, err := s.env.AlterPartitions(ctx, t, st); err != nil {
			return err
		} else if ok {
			s.warnUnreadable(ctx, catalog.ReplaceTable{Old: t, New: t}, changes)
			var folders []string
			for _, c := range changes {
				if p, ok := c.(catalog.ReplacePartition); ok {
					folders = append(folders, p.New.Location)
				}
			}
			return s.applyTo(ctx, t, folders, changes...)
		}
	}
	return diag.At(st.Span(), diag.Unsupported, "this form of ALTER TABLE is not supported for text tables")
}

// applyTo commits catalog changes that alter which folders t reads or how it reads them. The commit conflicts with concurrent writes to the given
// folders.
func (s *Statement) applyTo(ctx context.Context, t *catalog.Table, folders []string, changes ...catalog.Change) error {
	tx := s.begin()
	defer tx.end()
	if slices.ContainsFunc(changes, func(c catalog.Change) bool { _, ok := c.(catalog.ReplacePartition); return ok }) {
		if err := tx.registerFound(ctx, t); err != nil {
			return err
		}
	}
	for _, folder := range folders {
		if err := tx.move(ctx, t, folder); err != nil {
			return err
		}
	}
	tx.change(changes...)
	return tx.commit(ctx)
}

// registerFound switches a table from discovered to registered partitions, by adding its existing partitions to the transaction. It does nothing if the
// partitions are already registered. The commit conflicts with concurrent writes to the table, because the catalog must not miss a folder that is
// written in the meantime.
func (t *transaction) registerFound(ctx context.Context, table *catalog.Table) error {
	if !table.Found {
		return nil
	}
	found, err := t.s.env.Partitions(ctx, table)
	if err != nil {
		return err
	}
	t.change(append(listed(table), catalog.AddPartitions{Database: table.Database, Name: table.Name, Partitions: found, Found: true})...)
	return t.move(ctx, table, table.Location)
}

// registered returns the definition that t has after it is switched from discovered to registered partitions.
func registered(t *catalog.Table) *catalog.Table {
	if t.Found {
		t = t.Clone()
		t.Found = false
	}
	return t
}

// listed returns the catalog change that switches t from discovered to registered partitions, or nil if no switch is needed.
func listed(t *catalog.Table) []catalog.Change {
	if !t.Found {
		return nil
	}
	return []catalog.Change{catalog.ReplaceTable{Old: t, New: registered(t)}}
}

// warnDiscoveryOff warns about each table that the transaction has switched from partition discovery to registered partitions.
func (t *transaction) warnDiscoveryOff() {
	for _, c := range t.changes {
		if r, ok := c.(catalog.ReplaceTable); ok && r.Old.Found && !r.New.PathPartitioned() {
			t.s.Warn(warning.Partitions.Newf("partition discovery is now off for %[1]s, "+
				"so new folders are ignored until you register them; to turn it on again, "+
				"run ALTER TABLE %[1]s SET TBLPROPERTIES ('winnow.partitions'='path')", r.New.FullName()).AsNote())
		}
	}
}

// makeEmptyPartitions makes the folders of the partitions that a write without rows has added, or they would look lost.
func (t *transaction) makeEmptyPartitions(ctx context.Context) {
	for _, c := range t.changes {
		add, ok := c.(catalog.AddPartitions)
		if !ok || !add.Written || len(add.Partitions) != 1 { // dynamic partitions have rows
			continue
		}
		if folder := folderOf(add.Partitions[0]); !t.writesTo(folder) {
			t.s.warnCleanUp(t.s.makeFolder(ctx, folder))
		}
	}
}

// warnUnlisted warns about folders that t will no longer read. This happens when add registers the first partitions of t, which turns partition
// discovery off.
func (s *Statement) warnUnlisted(ctx context.Context, t *catalog.Table, add catalog.AddPartitions) {
	added := map[catalog.Value]bool{}
	for _, p := range add.Partitions {
		added[p.Values[0]] = true
	}
	others := 0
	_, err := discover.Walk(ctx, s.Set, t, func(_ context.Context, keys arrow.Record) ([]bool, error) {
		for i, first := 0, keys.Column(0); i < first.Len(); i++ {
			if !added[catalog.Value{Text: first.ValueStr(i)}] {
				others++
			}
		}
		return make([]bool, keys.NumRows()), nil // one level is enough to decide
	})
	if err == nil && others > 0 { // a folder that cannot be listed was not read before either
		s.Warn(warning.Partitions.Newf("%s now reads only its registered partitions and ignores its other folders (%d): "+
			"msck repair table %s registers them", t.FullName(), others, t.Name))
	}
}

func (s *Statement) addPartitions(ctx context.Context, t *catalog.Table, a *ast.AddPartitions) error {
	change, err := s.env.AddPartitions(ctx, t, a)
	if err != nil {
		return err
	}
	if t.Found {
		s.warnUnlisted(ctx, t, change)
	}
	if err := s.adopt(ctx, t, change.Partitions); err != nil {
		return err
	}
	changes, err := s.withAddedBy(ctx, t, change, append(listed(t), change))
	if err != nil {
		return err
	}
	err = s.Apply(ctx, changes...)
	if err != nil || t.Kind != catalog.Managed {
		return err
	}
	for _, p := range change.Partitions {
		if err := s.makeFolder(ctx, p.Location); err != nil {
			return err
		}
	}
	return nil
}

func (s *Statement) dropPartitions(ctx context.Context, t *catalog.Table, a *ast.DropPartitions) error {
	tx := s.begin()
	defer tx.end()
	env, err := tx.withEarlierPartitions(ctx, t)
	if err != nil {
		return err
	}
	parts, err := env.DropPartitions(ctx, t, a)
	if err != nil {
		return err
	}
	if err := tx.removePartitions(ctx, env, "DROP PARTITION", t, parts); err != nil {
		return err
	}
	if err := tx.registerFound(ctx, t); err != nil {
		return err
	}
	tx.change(catalog.Into{Table: registered(t)})
	s.noteCloudFiles(t)
	change := catalog.DropPartitions{Database: t.Database, Name: t.Name, FilesStay: t.ExpectsNewFolders()}
	for _, p := range parts {
		change.Values = append(change.Values, p.Values)
		if err := s.discard(ctx, tx, t, p); err != nil {
			return err
		}
	}
	tx.change(change)
	return tx.commit(ctx)
}

// discard schedules the files of the dropped partition p for removal when tx commits, if winnow owns those files.
func (s *Statement) discard(ctx context.Context, tx *transaction, t *catalog.Table, p catalog.PartitionSpec) error {
	folder := folderOf(p)
	if !owns(t, folder) || !plain(t, p) {
		tx.redefine(t)
	}
	if err := tx.move(ctx, t, folder); err != nil || !owns(t, folder) {
		return err
	}
	if t.Catalog != "" {
		files, err := tx.stampedFiles(ctx, t, folder, bind.Recursive(s.env.Bind, t))
		if err != nil {
			return err
		}
		return tx.replace(ctx, t, catalog.Folder{Path: folder, Files: files, Gone: true, Copy: true})
	}
	if err := tx.join(ctx, t, folder); err != nil {
		return err
	}
	files, err := s.filesIn(ctx, t, folder, bind.Recursive(s.env.Bind, t))
	if err != nil {
		return err
	}
	return tx.replace(ctx, t, catalog.Folder{Path: folder, Files: files, Gone: true})
}

func (s *Statement) renamePartition(ctx context.Context, t *catalog.Table, st *ast.AlterTable, a *ast.RenamePartition) error {
	old, err := s.env.One(ctx, t, st.Partition)
	if err != nil {
		return err
	}
	values, err := s.env.Values(t, &a.To)
	if err != nil {
		return err
	}
	next := catalog.PartitionSpec{Values: values, Location: old.Location, Own: old.Own}
	tx := s.begin()
	defer tx.end()
	if err := tx.registerFound(ctx, t); err != nil {
		return err
	}
	if err := tx.movePartition(ctx, t, old, t, values); err != nil {
		return err
	}
	copies := tx.filesFor(t)
	defer copies.end()
	if t.OwnsFolder() && old.Location == t.PartitionLocation(old.Values) {
		next.Location = t.PartitionLocation(values)
		if err := s.copyPartition(ctx, tx, copies, t, old, t, next.Location); err != nil {
			return err
		}
	}
	tx.change(catalog.ReplacePartition{Database: t.Database, Name: t.Name, Old: old.Values, New: next, Was: &old})
	return s.publish(ctx, t, copies, tx)
}

// movePartition declares the conflict checks for moving partition p from one table to another, where it gets the given values. The commit fails if
// another statement alters either table or writes to the source or destination partition.
func (t *transaction) movePartition(ctx context.Context, from *catalog.Table, p catalog.PartitionSpec, to *catalog.Table, values []catalog.Value) error {
	t.change(catalog.Into{Table: registered(from)}, catalog.Into{Table: registered(to)})
	if err := t.move(ctx, from, p.Location); err != nil {
		return err
	}
	return t.move(ctx, to, to.PartitionLocation(values))
}

// copyPartition copies the files of partition p of t to the given destination table and folder, and discards the old files.
func (s *Statement) copyPartition(ctx context.Context, tx, copies *transaction, t *catalog.Table, p catalog.PartitionSpec, into *catalog.Table, to string) error {
	if copies != tx { // they are committed first, so a killed statement may have left some
		if there, err := s.objectsIn(ctx, into, to, true); err != nil {
			return err
		} else if len(there) > 0 {
			return diag.Errorf(diag.Exists, "the folder for the partition already contains files: %s", to).
				WithHint("choose other values, or remove the files if no partition has them")
		}
	}
	if err := tx.join(ctx, t, folderOf(p)); err != nil {
		return err
	}
	files, err := s.objectsIn(ctx, t, folderOf(p), bind.Recursive(s.env.Bind, t))
	if err != nil {
		return err
	}
	s.sharesFiles = true
	if s.sparesOthers(t) && s.sparesOthers(into) { // DROP must know the rows of others under their new names
		var found []connectors.Object
		if files, found, err = s.splitOwn(ctx, t, files); err != nil {
			return err
		}
		if _, err := copies.copyIn(ctx, into, found, to, true, ownership.ForeignMark); err != nil {
			return err
		}
	}
	if _, err := copies.copyIn(ctx, into, files, to, true, ""); err != nil {
		return err
	}
	return s.discard(ctx, tx, t, p)
}

// exchangePartition moves partitions of another table into t. Both tables must have the same columns.
func (s *Statement) exchangePartition(ctx context.Context, t *catalog.Table, a *ast.ExchangePartition) error {
	from, err := s.env.DataTable(a.With)
	if err != nil {
		return err
	}
	if from.PathPartitioned() {
		return diag.At(a.With.Span(), diag.Conflict, "cannot move a partition out of %s: its partitions are derived from its folders", from.FullName()).
			WithHint("msck repair table %s registers them, unless table properties define how they are found", from.Name)
	}
	parts, err := s.env.Partitions(ctx, from, a.Spec)
	if err != nil {
		return err
	}
	have, err := s.env.Partitions(ctx, t, a.Spec)
	if err != nil {
		return err
	}
	if len(parts) == 0 {
		return diag.At(a.Spec.Span(), diag.Unknown, "no partition of %s matches the PARTITION clause", from.FullName())
	}
	if len(have) > 0 {
		return diag.At(a.Spec.Span(), diag.Exists, "partition %s of %s already exists", t.PartitionName(have[0].Values), t.FullName())
	}
	tx := s.begin()
	defer tx.end()
	if err := tx.registerFound(ctx, t); err != nil {
		return err
	}
	copies := tx.filesFor(t)
	defer copies.end()
	add := catalog.AddPartitions{Database: t.Database, Name: t.Name}
	drop := catalog.DropPartitions{Database: from.Database, Name: from.Name, FilesStay: from.ExpectsNewFolders()}
	for _, p := range parts {
		to := catalog.PartitionSpec{Values: p.Values, Location: p.Location}
		if to.Own, err = ddl.Exchanged(t, from, p, a.With.Span()); err != nil {
			return err
		}
		if to.Own, err = s.exchangedFormat(ctx, t, from, p, to.Own); err != nil {
			return err
		}
		if err := tx.movePartition(ctx, from, p, t, p.Values); err != nil {
			return err
		}
		if !owns(from, p.Location) {
			tx.redefine(from)
		} else { // its files would be dropped with the other table
			to.Location = t.PartitionLocation(p.Values)
			if err := s.copyPartition(ctx, tx, copies, from, p, t, to.Location); err != nil {
				return err
			}
		}
		add.Partitions = append(add.Partitions, to)
		drop.Values = append(drop.Values, p.Values)
	}
	tx.change(add, drop)
	return s.publish(ctx, t, copies, tx)
}
