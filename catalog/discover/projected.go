package discover

import (
	"context"
	"path"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// mostProjected is the maximum number of projected partitions that may remain after pruning, before folders are listed.
const mostProjected = 2_000_000

// projected returns the partitions described by the projection p. It omits partitions that are rejected by prune or have no folder.
func (s Source) projected(ctx context.Context, t *catalog.Table, p *projection.Projection, prune catalog.Pruner) ([]catalog.PartitionSpec, error) {
	now := s.Now()
	values := make([][]string, len(t.Partition))
	for i := range t.Partition {
		all, err := p.Values(i, now)
		if err != nil {
			return nil, err
		}
		if values[i], err = catalog.PruneColumn(ctx, prune, t, i, all); err != nil {
			return nil, err
		}
	}
	parts := []catalog.PartitionSpec{{}}
	for i := range t.Partition {
		if len(parts)*len(values[i]) > mostProjected {
			return nil, diag.Errorf(diag.Limit, "the query matches more than %d projected partitions of %s", mostProjected, t.FullName()).
				WithHint("add a filter on %s", t.Partition[i].Name)
		}
		next := make([]catalog.PartitionSpec, 0, len(parts)*len(values[i]))
		for _, above := range parts {
			for _, v := range values[i] {
				next = append(next, catalog.PartitionSpec{Values: append(above.Values[:i:i], catalog.Value{Text: v})})
			}
		}
		var err error
		if parts, err = catalog.Prune(ctx, prune, t, next, i+1); err != nil {
			return nil, err
		}
	}
	for i := range parts {
		var err error
		if parts[i].Location, err = p.Location(parts[i].Values); err != nil {
			return nil, err
		}
	}
	parts, err := s.there(ctx, parts)
	return catalog.NewRegistry(parts).Parts(), err
}

// folder is a node in the folder tree that is built from partition locations.
type folder struct {
	path  string
	below map[string]*folder // by name
	parts []catalog.PartitionSpec
}

// there returns the partitions whose folders exist. If several partitions share a parent folder, it lists that folder once. A partition without siblings
// is returned unchecked, because the scan finds out whether it exists.
func (s Source) there(ctx context.Context, parts []catalog.PartitionSpec) ([]catalog.PartitionSpec, error) {
	root := &folder{below: map[string]*folder{}}
	for _, p := range parts {
		at := root
		for name := range strings.SplitSeq(strings.TrimSuffix(p.Location, "/"), "/") {
			next := at.below[name]
			if next == nil {
				next = &folder{path: at.path + "/" + name, below: map[string]*folder{}}
				if at == root { // the scheme of a URL, or the root
					next.path = name
				}
				at.below[name] = next
			}
			at = next
		}
		at.parts = append(at.parts, p)
	}
	level := []*folder{root}
	var out []catalog.PartitionSpec
	for len(level) > 0 {
		g, gctx := errgroup.WithContext(ctx)
		g.SetLimit(listings)
		for _, f := range level {
			if len(f.below) > 1 {
				g.Go(func() error { return s.keepThere(gctx, f) })
			}
		}
		if err := g.Wait(); err != nil {
			return nil, err
		}
		var next []*folder
		for _, f := range level {
			out = append(out, f.parts...)
			for _, b := range f.below {
				next = append(next, b)
			}
		}
		level = next
	}
	return out, nil
}

// keepThere lists the folder f in storage, and removes from the tree the subfolders of f that do not exist.
func (s Source) keepThere(ctx context.Context, f *folder) error {
	store, err := s.Set.Store(f.path)
	lister, ok := store.(connectors.DirLister)
	if err != nil || !ok { // for example s3:/, if a template contains the bucket
		return nil
	}
	have := map[string]bool{}
	for o, err := range lister.ListDir(ctx, f.path+"/") {
		if err != nil {
			return err
		}
		have[path.Base(strings.TrimSuffix(o.Path, "/"))] = true
	}
	for name := range f.below {
		if !have[name] {
			delete(f.below, name)
		}
	}
	return nil
}

// record converts parts and err to the return values of Partitions. The total number of partitions is -1, which means unknown.
func record(t *catalog.Table, parts []catalog.PartitionSpec, err error) (arrow.Record, int, error) {
	if err != nil {
		return nil, 0, err
	}
	return catalog.PartitionRecord(t, parts), -1, nil
}
