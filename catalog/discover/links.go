package discover

import (
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// Owners implements catalog.Warehouse. The data files of a symlink table are listed in manifest files, so the wrapped catalog returns only a placeholder
// owner (OfLinks) for such a table. Owners replaces the placeholder with owners for the listed files.
func (s Source) Owners(ctx context.Context, q catalog.Question) ([]catalog.Owner, error) {
	owners, err := s.Warehouse.Owners(ctx, q)
	if err != nil {
		return nil, err
	}
	var linked []catalog.Owner
	for _, o := range owners {
		if o.Kind != catalog.OfLinks {
			continue
		}
		paths, err := s.linked(ctx, o.Table)
		if err != nil {
			return nil, fmt.Errorf("cannot find the files that a link table reads: %w", err)
		}
		for _, p := range paths {
			linked = append(linked, catalog.Owner{Kind: catalog.OfLinked, Location: p, Table: o.Table, Since: o.Since})
		}
	}
	owners = slices.DeleteFunc(owners, func(o catalog.Owner) bool { return o.Kind == catalog.OfLinks })
	return append(owners, q.Filter(&catalog.Resolver{}, linked)...), nil
}

// linked returns the paths in all manifests of the symlink table t.
func (s Source) linked(ctx context.Context, t *catalog.Table) (paths []string, err error) {
	lists, err := catalog.Scan(ctx, []*catalog.Table{t}, s)
	if err != nil {
		return nil, err
	}
	for _, list := range lists {
		if list.Kind == catalog.OfLinks || list.Kind == catalog.OfDefaultPartition { // they are in the table's folder
			continue
		}
		folder, matches := connectors.Glob(list.Location)
		store, err := s.Set.Store(folder)
		if err != nil {
			return nil, err
		}
		for o, err := range store.List(ctx, folder) {
			if err != nil {
				return nil, err
			}
			if connectors.Hidden(path.Base(o.Path)) || o.Size == 0 || matches != nil && !matches(o.Path) {
				continue
			}
			lines, err := s.Set.Lines(ctx, o)
			if err != nil {
				return nil, err
			}
			paths = append(paths, lines...)
		}
	}
	return paths, nil
}
