// Package discover finds partitions by listing the key=value folders of a table. RECOVER PARTITIONS and MSCK use it, as does planning for
// tables whose partitions are their folders.
//
// Read Walk first, then Tree.
package discover

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
)

// The number of folders that are listed concurrently.
const (
	listings       = 16
	objectListings = 256 // in an object store, whose own limit may allow fewer
)

// Found is the result of Walk.
type Found struct {
	Partitions []catalog.PartitionSpec // sorted by value
	Warnings   warning.List            // messages about folders that are not partitions
	Mismatch   string                  // a warning if a level has folders, but none is named after its partition column; else ""
}

// Walk lists the folders of t level by level. prune is called after each level and selects the partitions to descend into; nil selects all. Walk skips
// hidden folders, and warns about folders that are not key=value in the order of the partition columns. Keys are case-insensitive.
func Walk(ctx context.Context, set *connectors.Set, t *catalog.Table, prune catalog.Pruner) (*Found, error) {
	tree, err := folderTree(set, t, prune)
	if err != nil {
		return nil, err
	}
	return tree.all(ctx)
}

// Probe is like Walk, but lists at most limit folders of each level. It prefers those that have none of the known
// partitions, and then the last ones, where new partitions usually appear.
func Probe(
	ctx context.Context, set *connectors.Set, t *catalog.Table, prune catalog.Pruner, known [][]catalog.Value, limit int,
) (*Found, error) {
	tree, err := folderTree(set, t, prune)
	if err != nil {
		return nil, err
	}
	tree.choose = func(level []Node) []Node {
		if len(level) <= limit {
			return level
		}
		hasKnown := map[string]bool{}
		for _, values := range known {
			hasKnown[t.PartitionName(values[:len(level[0].Values)])] = true
		}
		slices.SortFunc(level, func(a, b Node) int { return slices.CompareFunc(b.Values, a.Values, asNumbers) })
		var fresh, others []Node
		for _, n := range level {
			if hasKnown[t.PartitionName(n.Values)] {
				others = append(others, n)
			} else {
				fresh = append(fresh, n)
			}
		}
		fresh = fresh[:min(len(fresh), max(limit/2, limit-len(others)))] // they may all be dropped partitions
		return append(fresh, others...)[:limit]
	}
	return tree.all(ctx)
}

// asNumbers orders values so that 10 follows 9.
func asNumbers(a, b catalog.Value) int {
	return cmp.Or(len(a.Text)-len(b.Text), strings.Compare(a.Text, b.Text))
}

// all lists the whole tree, level by level.
func (tr *Tree) all(ctx context.Context) (*Found, error) {
	found := &Found{}
	memory := budget.FromContext(ctx).Part(0)
	defer memory.Close()
	for level, depth := tr.Roots, 0; len(level) > 0; depth++ {
		if tr.choose != nil && !level[0].Partition {
			level = tr.choose(level)
		}
		tr.gather(ctx, level)
		below := make([][]Node, len(level))
		tr.skipped = ""
		g, listing := errgroup.WithContext(ctx)
		g.SetLimit(listings)
		if connectors.InObjectStore(level[0].Location) {
			g.SetLimit(objectListings)
		}
		for i, n := range level {
			if n.Partition {
				found.Partitions = append(found.Partitions, n.PartitionSpec)
				continue
			}
			g.Go(func() (err error) {
				if below[i], err = tr.Children(listing, n); err != nil {
					return err
				}
				return memory.Take(nodeBytes(tr.t) * int64(len(below[i])))
			})
		}
		err := g.Wait()
		if err != nil {
			return nil, err
		}
		level = slices.Concat(below...)
		if len(level) == 0 && tr.skipped != "" {
			found.Mismatch = mismatch(tr.t, depth, tr.skipped)
		}
		if level, err = tr.Prune(ctx, level); err != nil {
			return nil, err
		}
	}
	found.Partitions, found.Warnings = catalog.NewRegistry(found.Partitions).Parts(), tr.warnings
	return found, nil
}

// gather lets the store list the folders of a level together, if they are too many to be listed at once.
func (tr *Tree) gather(ctx context.Context, level []Node) {
	var folders []string
	for _, n := range level {
		if !n.Partition && (n.Projected == nil || n.Folder) {
			folders = append(folders, n.Location)
		}
	}
	if len(folders) <= listings || tr.sparing {
		return
	}
	store, _ := tr.set.Lister(folders[0]) // Children reports the error
	if many, ok := store.(connectors.DirGatherer); ok {
		many.GatherDirs(ctx, folders)
	}
}

// mismatch returns a warning that the folders of t are not named after its partition column. The warning omits the value in the folder's name, which the
// user may not be allowed to see.
func mismatch(t *catalog.Table, depth int, folder string) string {
	column := t.Partition[depth].Name
	if key, _, ok := strings.Cut(folder, "="); ok {
		const text = "no partitions of %s were found: its partition column is %s, but its folders are named %s=…%s"
		remedy := ""
		if slices.ContainsFunc(t.Partition[:depth], func(c catalog.Column) bool { return c.Name == key }) {
			remedy = fmt.Sprintf("; the key repeats, so name the column %s_2", key)
		}
		return fmt.Sprintf(text, t.FullName(), column, key, remedy)
	}
	return fmt.Sprintf("no partitions of %s were found: its folders are not named %s=…; register them with ALTER TABLE … ADD PARTITION, or use partition projection",
		t.FullName(), column)
}

// Source wraps another Source and discovers the partitions of path-partitioned tables by listing their folders.
type Source struct {
	catalog.Warehouse
	Set  *connectors.Set
	Now  func() time.Time // the current time, for the ranges of projected partitions
	Warn warning.Func     // is told of folders that are not read; may be nil
	// SkipsClosed reports whether a folder of a table that may not be opened goes to Warn. nil: it is an error.
	SkipsClosed func(*catalog.Table) bool
}

// Partitions implements catalog.Source. For a path-partitioned table it lists the folders and returns the partitions that prune keeps; the total number
// of partitions is then unknown. If the table uses partition projection, it returns only projected partitions.
func (s Source) Partitions(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (arrow.Record, int, error) {
	if !t.PathPartitioned() {
		return s.Warehouse.Partitions(ctx, t, prune)
	}
	memory := budget.FromContext(ctx).Part(0) // of the tree
	defer memory.Close()
	tree, err := s.Tree(budget.NewContext(ctx, memory), t, prune)
	if err != nil {
		return nil, 0, err
	}
	tree.sparing = false
	found, err := tree.all(ctx)
	if err != nil {
		return nil, 0, err
	}
	if found.Mismatch != "" && s.Warn != nil {
		s.Warn(warning.NoPartitions.New(found.Mismatch).OnTable(t.FullName()))
	}
	return catalog.PartitionRecord(t, found.Partitions), -1, nil
}

// Partition looks for the folder of a partition of a path-partitioned table.
func (s Source) Partition(ctx context.Context, t *catalog.Table, values []catalog.Value) (*catalog.PartitionSpec, error) {
	if !t.PathPartitioned() {
		return s.Warehouse.Partition(ctx, t, values)
	}
	rec, _, err := s.Partitions(ctx, t, catalog.Within(values))
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	if found := catalog.Specs(t, rec); len(found) > 0 {
		return &found[0], nil
	}
	return nil, nil
}
