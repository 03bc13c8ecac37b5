package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// The folder of a managed table of an attached catalog can have files of other engines, and the warehouse that drops
// the table may not live until a vacuum. So DROP removes winnow's files as an overwrite does, and UNDROP copies them
// back.

// drop commits a change that removes tables from any catalog. database is the one that it drops, or "".
func (s *Statement) drop(ctx context.Context, change catalog.Change, database string, tables ...*catalog.Table) error {
	tx := s.begin()
	defer tx.end()
	for _, t := range tables {
		if !t.OwnsFolder() || t.Catalog == "" {
			continue
		}
		if err := tx.discardAttached(ctx, t, database); err != nil {
			return err
		}
	}
	tx.change(change)
	return tx.commit(ctx)
}

// discardAttached sends the definition and the files of a managed table to the trash when the transaction commits.
// Readers in the dropped database do not count.
func (t *transaction) discardAttached(ctx context.Context, table *catalog.Table, database string) (err error) {
	s, dropped := t.s, &catalog.DroppedTable{}
	if r := s.env.Bind.Rights; r != nil {
		table = r.Original(table)
	}
	if dropped.Definition, err = catalog.EncodeTable(registered(table)); err != nil {
		return err
	}
	if dropped.Partitions, err = s.registeredPartitions(ctx, table); err != nil {
		return err
	}
	files, debris, err := t.stampedFiles(ctx, table, tableFolder(table), true)
	if err != nil {
		return err
	}
	for _, f := range debris {
		dropped.Debris = append(dropped.Debris, f.Name)
	}
	old := catalog.Folder{Path: tableFolder(table), Files: append(files, debris...), Gone: true, Copy: true}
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
	return t.remove(ctx, catalog.Replace{Of: table, Folder: old, Dropped: dropped})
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
) (files, debris []catalog.File, _ error) {
	if err := t.join(ctx, table, folder); err != nil {
		return nil, nil, err
	}
	o := outputOf(table)
	c, err := t.s.contentsOf(ctx, o, folder, deep)
	if err != nil {
		return nil, nil, err
	}
	foreign := func(f connectors.Object) bool { return !o.has(f.Path) }
	if i := slices.IndexFunc(c.visible, foreign); i >= 0 {
		t.s.Warn(warning.OldFiles.Newf("files that winnow did not write for %s stay in place, such as %s",
			table.FullName(), c.visible[i].Path))
	}
	c.visible = slices.DeleteFunc(c.visible, foreign)
	if files, err = t.s.records(ctx, folder, c.visible); err != nil {
		return nil, nil, err
	}
	debris, err = t.sweep(ctx, c)
	return files, debris, err
}

// undropAttached restores d.Table in an attached catalog.
func (s *Statement) undropAttached(ctx context.Context, d *catalog.Discarded) error {
	t, db := d.Table, s.env.Bind.Snapshot.Database(d.Table.Database)
	if db == nil {
		return s.env.Bind.Snapshot.NoDatabase(t.Database)
	}
	if t.Catalog = db.Catalog; t.Catalog == "" {
		return diag.Errorf(diag.Config, "cannot undrop %s: it was a table of a metastore", d.Name).
			WithHint("start winnow with the same --metastore flags as for the DROP")
	}
	byFolder, err := s.droppedFiles(ctx, d)
	if err != nil {
		return err
	}
	files, name := s.begin(), s.begin()
	defer files.end()
	defer name.end()
	from := tableFolder(t)
	if reused, err := s.reused(ctx, t, len(byFolder) > 0); err != nil {
		return err
	} else if reused {
		if err := files.chooseFolder(ctx, t, true); err != nil {
			return err
		}
	}
	for below, objects := range byFolder {
		if _, err := files.copyIn(ctx, t, objects, tableFolder(t)+below); err != nil {
			return err
		}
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
	name.change(catalog.Restored{Of: d}, catalog.Publish{Table: t, Partitions: partitions})
	return s.publish(ctx, t, files, name)
}

// reused reports whether a later table has taken the folder of the dropped table t. emptied is set if the files of t
// have left that folder.
func (s *Statement) reused(ctx context.Context, t *catalog.Table, emptied bool) (bool, error) {
	others, err := s.neighbours(t, t.Location)
	if taken := slices.ContainsFunc(others, (*catalog.Table).OwnsFolder); taken || !emptied || err != nil {
		return taken, err
	}
	c, err := s.contentsOf(ctx, outputOf(t), tableFolder(t), true)
	written := slices.ContainsFunc(c.visible, func(f connectors.Object) bool { return catalog.WriteOf(f.Path) != "" })
	return written || c.busy || len(c.strays) > 0, err
}

// droppedFiles finds the files of a dropped table, in the trash or still in place. It groups them by their folders
// below that of the table.
func (s *Statement) droppedFiles(ctx context.Context, d *catalog.Discarded) (map[string][]connectors.Object, error) {
	if len(d.Folders) == 0 {
		return nil, nil
	}
	moved, err := s.Source.Discard(ctx, s.Trash, func(other *catalog.Discarded) bool { return other.Number == d.Number })
	if err != nil {
		return nil, err
	}
	if len(moved) > 0 { // a killed DROP had not finished
		d = moved[0]
	}
	found := map[string]connectors.Object{}
	for _, folder := range append([]string{d.Folders[0].Path}, d.Trash...) {
		store, err := s.Set.Store(folder)
		if err != nil {
			return nil, err
		}
		for o, err := range store.List(ctx, folder+"/") {
			if err != nil {
				return nil, err
			}
			found[strings.TrimSuffix(o.Path[len(folder)+1:], trash.Suffix)] = o
		}
	}
	byFolder := map[string][]connectors.Object{}
	for _, f := range d.Folders[0].Files {
		if slices.Contains(d.Dropped.Debris, f.Name) {
			continue
		}
		o, ok := found[f.Name]
		if !ok {
			return nil, diag.Errorf(diag.NotFound, "cannot undrop %s: its file %s is not in the trash", d.Name, f.Name).
				WithHint("if the DROP is still moving files, try again; otherwise winnow vacuum has deleted it")
		}
		below := connectors.Parent("/" + f.Name)
		byFolder[below] = append(byFolder[below], o)
	}
	return byFolder, nil
}
