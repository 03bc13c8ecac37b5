package commands

import (
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/warning"
)

// A table reads all files in its folder, also those that an earlier table, partition or warehouse has left there. A job that drops and creates a
// managed table would then double its rows without notice.

const (
	probedFiles  = 1000 // of a folder: one page of a listing
	probedFound  = 100  // of the partitions that MSCK adds
	probesAtOnce = 16
)

// checkLeftovers warns if a managed table or partition is assigned a folder that still contains files from earlier winnow writes, and the transaction
// does not replace those files. It is no error, because a job that starts with an empty warehouse appends in this way.
func (t *transaction) checkLeftovers(ctx context.Context) error {
	folders, err := t.newFolders(ctx)
	if err != nil {
		return err
	}
	suspect := make([]bool, len(folders))
	var probes errgroup.Group
	probes.SetLimit(probesAtOnce)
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
		left, err := t.hasLeftovers(ctx, folder)
		if left {
			t.s.Warn(warning.SharedFolder.New(folder + " contains files that winnow wrote for another table or partition: " +
				"their rows now belong to this one").InFile(folder))
		}
		if left || err != nil {
			return err
		}
	}
	return nil
}

// chosen returns the folders that the transaction assigns to winnow's managed tables and to their partitions. The result maps each folder to its
// table.
func (t *transaction) chosen() map[string]*catalog.Table {
	folders := map[string]*catalog.Table{}
	add := func(table *catalog.Table, location string) {
		if table != nil && table.OwnsFolder() && table.InFiles() {
			folders[strings.TrimSuffix(location, "/")] = table
		}
	}
	for _, change := range t.changes {
		switch c := change.(type) {
		case catalog.CreateTable:
			add(c.Table, c.Table.Location)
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

// newFolders returns the folders that the transaction newly assigns to tables and partitions. It filters the result of t.chosen, omitting folders that
// the table already uses and folders of partitions that the transaction drops or moves.
func (t *transaction) newFolders(ctx context.Context) ([]string, error) {
	chosen := t.chosen()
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

// hasEarlierWrites is a quick check for files from earlier writes in folder, which avoids a full listing of most folders. It returns false if the folder
// cannot be listed: the table can still be created, and its queries will report the error.
func (t *transaction) hasEarlierWrites(ctx context.Context, folder string) bool {
	return t.probe(ctx, folder, func(write string) bool { return t.write == nil || write != t.write.Name })
}

// probe reports whether one of the first files in folder is from a write that matches.
func (t *transaction) probe(ctx context.Context, folder string, matches func(write string) bool) bool {
	store, err := t.s.Set.Store(folder)
	if err != nil {
		return false
	}
	seen := 0
	for o, err := range store.List(ctx, folder+"/") {
		if seen++; err != nil || seen > probedFiles {
			break
		}
		if write := catalog.WriteOf(o.Path); write != "" && matches(write) {
			return true
		}
	}
	return false
}

// hasLeftovers reports whether folder will still contain files from earlier winnow writes after the transaction commits.
func (t *transaction) hasLeftovers(ctx context.Context, folder string) (bool, error) {
	objects, err := t.s.objectsIn(ctx, nil, folder, true)
	replaced := t.replacedPaths()
	for _, o := range objects {
		if catalog.WriteOf(o.Path) != "" && !replaced[o.Path] {
			return true, err
		}
	}
	return false, err
}
