package commands

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
)

const requestsAtOnce = 16

// carriedMark begins the number that carry puts into the name of a file.
const carriedMark = "moved"

// carry copies files into the folder of a table, given their paths below it. winnow's files are named after the write,
// so that they appear with its commit. Those of other programs keep their names, unless another file has taken one.
func (t *transaction) carry(ctx context.Context, table *catalog.Table, files map[string]connectors.Object) error {
	folder := tableFolder(table)
	staging, prefix, err := t.into(ctx, table, folder)
	if err != nil {
		return err
	}
	there, err := t.s.Trash.FilesBelow(ctx, folder)
	if err != nil {
		return err
	}
	sources := map[string]connectors.Object{}
	for i, name := range slices.Sorted(maps.Keys(files)) {
		other, taken := there[name]
		if taken && !ownership.ByWinnow(name) {
			if same, err := t.s.sameContent(ctx, files[name], other); err != nil {
				return err
			} else if same { // a killed statement has copied it
				continue
			}
		}
		to := name
		if taken || ownership.ByWinnow(name) {
			to = path.Join(path.Dir(name), fmt.Sprintf("%s-%s%06d-%s", prefixFor(name, prefix), carriedMark, i, stem(name)))
		}
		f := written{path: cmp.Or(staging, folder) + "/" + to, final: folder + "/" + to}
		t.add([]written{f})
		sources[f.path] = files[name]
	}
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(requestsAtOnce)
	for to, from := range sources {
		copies.Go(func() error { return t.s.Trash.Duplicate(ctx, from, to) })
	}
	return copies.Wait()
}

// stem returns the name of a file without the parts that carry replaces, so that names do not grow.
func stem(file string) string {
	if !ownership.ByWinnow(file) {
		return path.Base(file)
	}
	_, rest, _ := strings.Cut(catalog.Bare(file), "-")
	if strings.HasPrefix(rest, carriedMark) {
		_, rest, _ = strings.Cut(rest, "-")
	}
	return rest
}

func (s *Statement) sameContent(ctx context.Context, a, b connectors.Object) (bool, error) {
	if a.Size != b.Size {
		return false, nil
	}
	first, err := visibility.Checksum(ctx, s.Set, a)
	if err != nil {
		return false, err
	}
	second, err := visibility.Checksum(ctx, s.Set, b)
	return first != "" && first == second, err
}
