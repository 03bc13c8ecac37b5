package commands

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// A take-over first fences a folder, and then accepts the writes that have no pending marker. A write does the reverse:
// it looks for a fence after it has created its marker, before it commits, and after it has removed the marker. So
// whichever comes first, the heir has every write that was acknowledged.

// root is a folder outside the warehouse that a transaction changes; see visibility.Root.
type root struct {
	record  *ownership.Record // nil: it cannot be read
	written bool              // files are added or replaced
	managed bool              // it is the folder of a managed table or partition, so it gets an owner
	defined bool              // a table changes in a way that its files do not show
	dropped bool              // its managed table is dropped
}

func (t *transaction) root(folder string) *root {
	folder = catalog.Canonical(folder)
	if t.roots[folder] == nil {
		t.roots[folder] = &root{}
	}
	return t.roots[folder]
}

// managed reports whether table, which may be nil, is a permanent managed table of the warehouse.
func managed(table *catalog.Table) bool {
	return table != nil && table.Kind == catalog.Managed && table.Catalog == "" && !table.Temporary
}

// enterRoot notes that the transaction writes below a root, unless it is fenced off. table may be nil.
func (t *transaction) enterRoot(ctx context.Context, table *catalog.Table, folder string) error {
	r := t.root(folder)
	r.managed = r.managed || managed(table)
	if r.written {
		return nil
	}
	r.written = true
	return t.s.Trash.Fence(ctx, folder)
}

// redefine notes that a take-over could not tell from the files what the transaction does to a table.
func (t *transaction) redefine(table *catalog.Table) { t.redefined = append(t.redefined, table) }

// plain reports whether a partition can be recognized by its folder alone.
func plain(table *catalog.Table, p catalog.PartitionSpec) bool {
	return p.Own == "" && p.Owner(table).Kind == catalog.OfDefaultPartition
}

// redefinedBy returns the tables that a change redefines, and whether it drops them. Some may be nil.
func (t *transaction) redefinedBy(snap *catalog.Snapshot, change catalog.Change) (_ []*catalog.Table, drops bool) {
	switch c := change.(type) {
	case catalog.CreateTable:
		old := snap.Table(c.Table.Database, c.Table.Name)
		if old != nil && c.Replace {
			return []*catalog.Table{old, c.Table}, false
		}
		if old == nil && managed(c.Table) {
			return []*catalog.Table{c.Table}, false
		}
	case catalog.ReplaceTable:
		return []*catalog.Table{c.Old, c.New}, false
	case catalog.Undrop:
		return []*catalog.Table{c.Table}, false
	case catalog.DropTable:
		return []*catalog.Table{snap.Table(c.Database, c.Name)}, true
	case catalog.DropDatabase:
		if db := snap.Database(c.Name); db != nil && db.Catalog == "" {
			return slices.Collect(db.Tables.All()), true
		}
	case catalog.AddPartitions:
		table := snap.Table(c.Database, c.Name)
		unseen := func(p catalog.PartitionSpec) bool { return c.Found || !managed(table) || !plain(table, p) }
		if !c.Written && slices.ContainsFunc(c.Partitions, unseen) {
			return []*catalog.Table{table}, false
		}
	case catalog.ReplacePartition:
		if c.New.Own != "" || !t.writesTo(folderOf(c.New)) {
			return []*catalog.Table{snap.Table(c.Database, c.Name)}, false
		}
	}
	return nil, false
}

// addDefined adds the folders of redefined tables to the roots. That of an external table is left alone, unless the
// warehouse writes to it.
func (t *transaction) addDefined(ctx context.Context, tables []*catalog.Table, drops bool) error {
	for _, table := range tables {
		if table == nil || table.Temporary || !t.s.Trash.Outside(table) {
			continue
		}
		if !managed(table) {
			folder := catalog.Canonical(table.Location)
			written, err := t.s.Source.Written(ctx, folder)
			if err != nil {
				return err
			}
			if _, writes := written[folder]; !writes || drops {
				continue
			}
		}
		r := t.root(table.Location)
		r.defined, r.dropped = true, drops
		r.managed = r.managed || managed(table)
	}
	return nil
}

// checkOwnership returns an error if the transaction changes a folder that was taken over, or removes inherited
// files.
func (t *transaction) checkOwnership(ctx context.Context) error {
	snap, err := t.s.Snapshot(ctx)
	if err != nil {
		return err
	}
	for _, change := range t.changes {
		tables, drops := t.redefinedBy(snap, change)
		if err := t.addDefined(ctx, tables, drops); err != nil {
			return err
		}
	}
	if err := t.addDefined(ctx, t.redefined, false); err != nil || len(t.roots) == 0 {
		return err
	}
	if t.write == nil {
		if err := t.open(ctx); err != nil {
			return err
		}
	}
	if t.me, err = t.s.Source.Identity(ctx); err != nil && !t.unrecorded {
		return err
	}
	if err := t.readRecords(ctx); err != nil {
		return err
	}
	for folder, r := range t.roots {
		if r.written {
			t.write.Roots = append(t.write.Roots, folder)
		}
		switch {
		case r.record == nil:
			t.s.Warn(warning.SharedFolder.Newf("%s cannot be read, so its owner was not checked", folder))
		case r.dropped && r.record.Foreign(t.me):
			t.s.Warn(warning.SharedFolder.Newf("the files stay in %s, which belongs to another warehouse", folder))
		}
	}
	if err := t.checkRemovals(); err != nil {
		return err
	}
	return t.publishEarlier(ctx, snap)
}

const recordsAtOnce = 16

// readRecords reads the records of all roots, and returns an error if one fences the warehouse off.
func (t *transaction) readRecords(ctx context.Context) error {
	var reads errgroup.Group
	reads.SetLimit(recordsAtOnce)
	for folder, r := range t.roots {
		reads.Go(func() (err error) {
			r.record, err = ownership.Read(ctx, t.s.Set, folder)
			switch {
			case err == nil:
				return r.record.Fence(t.me)
			case r.written:
				return err
			}
			return context.Cause(ctx) // a table whose storage is gone can still be altered and dropped
		})
	}
	return reads.Wait()
}

// checkRemovals returns an error if a copy of a warehouse removes files from a folder that it has inherited.
func (t *transaction) checkRemovals() error {
	for _, c := range t.replaced() {
		r := t.roots[catalog.Canonical(c.RootFolder())]
		if r == nil || !t.inherited(c.Folder) {
			continue
		}
		// Version 0.1.0 recorded no owner, and its warehouses can be moved without a take-over.
		_, recorded := r.record.Owner()
		hasOriginal := recorded || t.me.Original != ""
		if hasOriginal && !t.s.force() {
			return diag.Errorf(diag.Denied,
				"the folder belongs to another warehouse, which would lose rows because it also uses the files in %s", c.Path).
				WithHint("%s; winnow.force.overwrite=true changes both warehouses", ownership.TakeOverHint)
		}
		t.s.Warn(warning.SharedFolder.Newf("%s belongs to another warehouse, which loses the rows too: %s",
			r.record.Folder, ownership.TakeOverHint))
	}
	return nil
}

// inherited reports whether one of the files is in an inherited folder, and not just beside one.
func (t *transaction) inherited(f catalog.Folder) bool {
	folder := new(catalog.Resolver).Folder(f.Path)
	return slices.ContainsFunc(f.Files, func(file catalog.File) bool { return t.me.Inherits(folder + "/" + file.Name) })
}

// publishEarlier removes the remaining markers of the commits that the transaction builds on. A take-over would
// otherwise accept this write without them.
func (t *transaction) publishEarlier(ctx context.Context, snap *catalog.Snapshot) error {
	writes, err := t.s.Source.Unfinished(snap)
	if err != nil || t.unrecorded {
		return err
	}
	used := slices.Concat(t.s.read, t.write.Roots)
	isUsed := func(folder string) bool {
		return slices.ContainsFunc(used, func(u string) bool {
			return catalog.Overlaps(catalog.Canonical(u), catalog.Canonical(folder))
		})
	}
	for name, folders := range writes {
		if slices.ContainsFunc(folders, isUsed) {
			err = errors.Join(err, t.s.Trash.Finish(ctx, &catalog.Write{Name: name}, folders))
		}
	}
	return err
}

// sign brings the records of the roots up to date after the commit.
func (t *transaction) sign(ctx context.Context) {
	for _, r := range t.roots {
		if r.record == nil || !r.record.Follows(t.me) {
			continue
		}
		var err error
		if r.managed && !r.dropped {
			err = r.record.Claim(ctx, t.s.Set, t.me)
		}
		if r.defined && err == nil {
			err = r.record.Define(ctx, t.s.Set, t.me, t.write.Version)
		}
		if kind := diag.KindOf(err); kind != diag.Denied && kind != diag.NotFound { // tables can be read-only
			t.s.warnCleanUp(err)
		}
	}
}

// confirm returns an error if a take-over may have missed the commit.
func (t *transaction) confirm(ctx context.Context) error {
	for folder, r := range t.roots {
		if r.record == nil {
			delete(t.roots, folder)
		}
	}
	err := t.readRecords(ctx)
	if fenced, ok := errors.AsType[*diag.Error](err); ok && errors.Is(err, ownership.ErrTakenOver) {
		return fenced.WithHint("that warehouse has all or nothing of this statement: check there before you run it again")
	}
	t.s.warnCleanUp(err)
	return nil
}
