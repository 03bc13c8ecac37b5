package doctor

import (
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
)

// listed compares the files that the metadata of the table names with those in the store.
func (d *doctor) listed(ctx context.Context, files []File) error {
	sizes := map[string]int64{}
	for _, f := range files {
		sizes[f.Path] = f.Size
		for _, deletes := range f.Listed.Deletes {
			sizes[deletes.Path] = deletes.Size
		}
		for _, bundle := range f.Listed.EqualityDeletes {
			for _, deletes := range bundle.Files {
				sizes[deletes.Path] = deletes.Size
			}
		}
	}
	paths := slices.Sorted(maps.Keys(sizes))
	found := make([]*connectors.Object, len(paths))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(max(1, d.t.Splits.Listings))
	for i, path := range paths {
		g.Go(func() error {
			store, err := d.t.Set.Store(path)
			if err == nil {
				found[i], err = connectors.Find(ctx, store, path)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	var wrong []string
	for i, path := range paths {
		if found[i] == nil || found[i].Size != sizes[path] {
			wrong = append(wrong, path)
		}
	}
	if wrong != nil {
		d.find("", "a file of %s is missing or has another size, %d×, first %s", d.t.Version, len(wrong), wrong[0])
	}
	return nil
}
