package commands

import (
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/warning"
)

// A table reads all files in its folder, also those that an earlier table or partition has left there. This file warns
// of them, because rows would otherwise double without notice.

const (
	probedFiles = 1000 // of a folder: one page of a listing
	probedFound = 100  // of the partitions that MSCK adds
)

// foundRows says whose rows a new managed table gets.
type foundRows struct {
	unexpected bool // winnow wrote files in its folder that the statement does not expect
	ofRuns     bool // the table reads the files of its own earlier runs
}

// checkNewTable notes whether a new managed table gets rows that winnow wrote before. With IF NOT EXISTS, those of its
// own earlier runs are expected.
func (t *transaction) checkNewTable(ctx context.Context, table *catalog.Table, ifNotExists bool) error {
	folder := tableFolder(table)
	if !table.OwnsFolder() {
		return nil
	}
	if first := t.s.firstFiles(ctx, folder); !slices.ContainsFunc(first, t.isEarlierWrite) {
		t.adopts = len(first) == probedFiles // the files of another table may follow
		return nil
	}
	left, err := t.leftovers(ctx, folder)
	if len(left) == 0 || err != nil {
		return err
	}
	label, err := t.s.matchLabel(ctx, table)
	if err != nil {
		return err
	}
	continues := ifNotExists && label != ownership.OtherName && !t.s.notedAbsent(table)
	t.found.unexpected = !continues || label == ownership.Unlabeled
	if !ifNotExists && label != ownership.OtherName {
		if t.found.ofRuns, err = t.s.readsEarlierRuns(table, left); err != nil {
			return err
		}
	}
	shares, err := t.s.sharesFolder(ctx, table)
	t.adopts = !continues || shares
	return err
}

// readsEarlierRuns reports whether the new table t reads one of the files in its folder that an earlier run wrote. If
// its partitions must be registered, adoptPartitions decides that.
func (s *Statement) readsEarlierRuns(t *catalog.Table, files []connectors.Object) (bool, error) {
	if !s.managedOutside(t) || s.registersOutside(t) {
		return false, nil
	}
	deep := t.IsPartitioned() || bind.Recursive(s.env.Bind, t)
	for _, f := range files {
		if !deep && connectors.Parent(f.Path) != tableFolder(t) {
			continue
		}
		if ofRun, err := s.ofEarlierRun(anyManaged(), f.Path); ofRun || err != nil {
			return ofRun, err
		}
	}
	return false, nil
}

// warnOfFound warns of the rows with which the table that st creates begins.
func (t *transaction) warnOfFound(st *ast.CreateTable, table *catalog.Table) {
	switch isPlain := !st.IfNotExists && !st.OrReplace; {
	case t.found.ofRuns && isPlain:
		t.s.Warn(warning.EarlierRows(table.FullName(), tableFolder(table)))
	case t.found.unexpected:
		t.s.warnLeftovers(tableFolder(table))
	}
}

func (s *Statement) warnLeftovers(folder string) {
	s.Warn(warning.SharedFolder.New(folder + " contains files that winnow wrote for another table or partition: " +
		"their rows now belong to this one").InFile(folder))
}

// checkLeftovers is checkNewTable for the folders that existing tables and their partitions get.
func (t *transaction) checkLeftovers(ctx context.Context) error {
	isUndelete := func(c catalog.Change) bool { _, ok := c.(catalog.Undeleted); return ok }
	if slices.ContainsFunc(t.changes, isUndelete) { // it has compared the folders with its own files
		return nil
	}
	chosen := t.chosen()
	folders, err := t.newFolders(ctx, chosen)
	if err != nil {
		return err
	}
	suspect := make([]bool, len(folders))
	var probes errgroup.Group
	probes.SetLimit(requestsAtOnce)
	for i, folder := range folders {
		probes.Go(func() error {
			suspect[i] = t.hasEarlierWrites(ctx, folder)
			return nil
		})
	}
	if err := probes.Wait(); err != nil {
		return err
	}
	for i, folder := range folders {
		if !suspect[i] {
			continue
		}
		left, err := t.hasLeftovers(ctx, chosen[folder], folder)
		if left {
			t.s.warnLeftovers(folder)
		}
		if left || err != nil {
			return err
		}
	}
	return nil
}

// chosen returns the folders that the transaction assigns to managed tables and their partitions, each with its table.
func (t *transaction) chosen() map[string]*catalog.Table {
	folders := map[string]*catalog.Table{}
	add := func(table *catalog.Table, location string) {
		if table != nil && table.OwnsFolder() && table.InFiles() {
			folders[strings.TrimSuffix(location, "/")] = table
		}
	}
	for _, change := range t.changes {
		switch c := change.(type) {
		case catalog.ReplaceTable:
			if c.New.Location != c.Old.Location && !c.New.IsPartitioned() {
				add(c.New, c.New.Location)
			}
		case catalog.AddPartitions:
			table := t.s.env.Bind.Snapshot.Table(c.Database, c.Name)
			indexed := table != nil && table.Catalog == "" // else newFolders cannot tell which partitions exist
			for i, p := range c.Partitions {
				if indexed && (!c.Found || i < probedFound) || t.begun[folderOf(p)] {
					add(table, p.Location)
				}
			}
		case catalog.ReplacePartition:
			if table := t.s.env.Bind.Snapshot.Table(c.Database, c.Name); table != nil && table.Catalog == "" {
				add(table, c.New.Location)
			}
		}
	}
	return folders
}

// newFolders returns the chosen folders, except those that their table already uses, or whose partitions leave.
func (t *transaction) newFolders(ctx context.Context, chosen map[string]*catalog.Table) ([]string, error) {
	if len(chosen) == 0 {
		return nil, nil
	}
	folders := slices.Sorted(maps.Keys(chosen))
	owners, err := t.s.Source.Owners(ctx, catalog.At(folders...))
	at := map[string][]catalog.Owner{}
	for _, o := range owners {
		at[o.Folder] = append(at[o.Folder], o)
	}
	var r catalog.Resolver
	leaves := t.leaves()
	return slices.DeleteFunc(folders, func(folder string) bool {
		return slices.ContainsFunc(at[r.Folder(folder)], func(o catalog.Owner) bool { return o.Live() && (o.Is(chosen[folder]) || leaves(o)) })
	}), err
}

// hasEarlierWrites reports whether one of the first files in a folder is from another write.
func (t *transaction) hasEarlierWrites(ctx context.Context, folder string) bool {
	return slices.ContainsFunc(t.s.firstFiles(ctx, folder), t.isEarlierWrite)
}

func (t *transaction) isEarlierWrite(o connectors.Object) bool {
	write := catalog.WriteOf(o.Path)
	return write != "" && (t.write == nil || write != t.write.Name)
}

// firstFiles returns up to probedFiles files below a folder, whether visible or not. A table can be created in a folder
// that cannot be listed, so errors are left to its queries.
func (s *Statement) firstFiles(ctx context.Context, folder string) (files []connectors.Object) {
	store, err := s.Set.Store(folder)
	if err != nil {
		return nil
	}
	for o, err := range store.List(ctx, folder+"/") {
		if err != nil || len(files) == probedFiles {
			break
		}
		files = append(files, o)
	}
	return files
}

// leftovers returns the files of earlier writes that are still in a folder after the commit.
func (t *transaction) leftovers(ctx context.Context, folder string) ([]connectors.Object, error) {
	visible := &visibility.Filter{Snapshot: t.s.env.Bind.Snapshot}
	files, err := visible.List(ctx, t.s.Set, nil, folder+"/", warning.Discard)
	replaced := t.replacedPaths()
	return slices.DeleteFunc(files, func(f connectors.Object) bool {
		return catalog.WriteOf(f.Path) == "" || replaced[f.Path]
	}), err
}

// hasLeftovers ignores the partitions of earlier runs in the folder of the table, which checkNewTable has seen.
func (t *transaction) hasLeftovers(ctx context.Context, table *catalog.Table, folder string) (bool, error) {
	files, err := t.leftovers(ctx, folder)
	if err != nil || !strings.HasPrefix(folder, tableFolder(table)+"/") {
		return len(files) > 0, err
	}
	for _, f := range files {
		if ofRun, err := t.s.ofEarlierRun(anyManaged(), f.Path); !ofRun {
			return err == nil, err
		}
	}
	return false, nil
}
