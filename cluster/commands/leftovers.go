package commands

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
)

// A table reads all files in its folder, also those that an earlier table, partition or warehouse has left there. A job that drops and creates a
// managed table would then double its rows without notice.

const (
	probedFiles  = 1000 // of a folder: one page of a listing
	probesAtOnce = 16
)

// warnLeftovers warns if a managed table or partition gets a folder that no table has, with files that winnow wrote and that t does not replace.
func (t *transaction) warnLeftovers(ctx context.Context) error {
	folders, err := t.s.unowned(ctx, t.gained())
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
			t.s.Warn(folder + " has files that winnow wrote for another table or partition: their rows now count for this one")
		}
		if left || err != nil {
			return err
		}
	}
	return nil
}

// gained returns the folders that the changes of t choose for managed tables and their partitions.
func (t *transaction) gained() (folders []string) {
	add := func(table *catalog.Table, location string) {
		if table != nil && table.Kind == catalog.Managed && table.InFiles() {
			folders = append(folders, strings.TrimSuffix(location, "/"))
		}
	}
	snap := t.s.env.Bind.Snapshot
	for _, change := range t.changes {
		switch c := change.(type) {
		case catalog.CreateTable:
			add(c.Table, c.Table.Location)
		case catalog.ReplaceTable:
			if c.New.Location != c.Old.Location && !c.New.IsPartitioned() {
				add(c.New, c.New.Location)
			}
		case catalog.AddPartitions:
			for _, p := range c.Partitions {
				if !c.Found {
					add(snap.Table(c.Database, c.Name), p.Location)
				}
			}
		case catalog.ReplacePartition:
			add(snap.Table(c.Database, c.Name), c.New.Location)
		}
	}
	return folders
}

// unowned returns those of folders that are not the folder of a table or partition.
func (s *Statement) unowned(ctx context.Context, folders []string) ([]string, error) {
	if len(folders) == 0 {
		return nil, nil
	}
	owners, err := s.Source.Owners(ctx, catalog.At(folders...))
	owned := map[string]bool{}
	for _, o := range owners {
		owned[o.Folder] = owned[o.Folder] || o.Live()
	}
	var r catalog.Resolver
	return slices.DeleteFunc(folders, func(folder string) bool { return owned[r.Folder(folder)] }), err
}

// hasEarlierWrites is a quick test that spares most folders a full listing. One that cannot be listed can still become a table, whose queries
// report the error.
func (t *transaction) hasEarlierWrites(ctx context.Context, folder string) bool {
	store, err := t.s.Set.Store(folder)
	if err != nil {
		return false
	}
	seen := 0
	for o, err := range store.List(ctx, folder+"/") {
		if seen++; err != nil || seen > probedFiles {
			break
		}
		if write := catalog.WriteOf(o.Path); write != "" && (t.write == nil || write != t.write.Name) {
			return true
		}
	}
	return false
}

// hasLeftovers reports whether files that winnow wrote count in a folder after the commit.
func (t *transaction) hasLeftovers(ctx context.Context, folder string) (bool, error) {
	objects, err := t.s.objectsIn(ctx, nil, folder, true)
	replaced := map[string]bool{}
	for _, r := range t.replaced() {
		for _, f := range r.Files {
			replaced[r.Path+"/"+f.Name] = true
		}
	}
	for _, o := range objects {
		if catalog.WriteOf(o.Path) != "" && !replaced[o.Path] {
			return true, err
		}
	}
	return false, err
}
