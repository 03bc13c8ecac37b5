// Package discover finds partitions by listing the key=value folders of a table. RECOVER PARTITIONS and MSCK use it, as does planning for
// tables whose partitions are their folders.
//
// Read Walk first.
package discover

import (
	"context"
	"fmt"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// listings is the number of folders that are listed concurrently.
const listings = 16

// Found is the result of Walk.
type Found struct {
	Partitions []catalog.PartitionSpec // sorted by value
	Warnings   []string                // messages about folders that are not partitions
	Mismatch   string                  // a warning if a level has folders, but none is named after its partition column; else ""
}

// maxWarnings is the maximum number of warnings about folders.
const maxWarnings = 100

// Walk lists the folders of t level by level. prune is called after each level and selects the partitions to descend into; nil selects all. Walk skips
// hidden folders, and warns about folders that are not key=value in the order of the partition columns. Keys are case-insensitive.
func Walk(ctx context.Context, set *connectors.Set, t *catalog.Table, prune catalog.Pruner) (*Found, error) {
	store, err := set.Store(t.Location)
	if err != nil {
		return nil, err
	}
	lister, ok := store.(connectors.DirLister)
	if !ok {
		return nil, diag.Errorf(diag.Unsupported, "cannot discover partitions: the store of %s cannot list one folder at a time", t.Location)
	}
	w := &walker{t: t, lister: lister, found: &Found{}}
	folder, matches := connectors.Glob(t.Location)
	level := []catalog.PartitionSpec{{Location: strings.TrimSuffix(folder, "/")}}
	for depth := range t.Partition {
		if level, err = w.down(ctx, level, depth); err != nil {
			return nil, err
		}
		if level, err = catalog.Prune(ctx, prune, t, level, depth+1); err != nil {
			return nil, err
		}
	}
	if matches != nil { // the last part of the pattern selects the files of each partition
		for i := range level {
			level[i].Location += "/**/" + path.Base(t.Location)
		}
	}
	w.found.Partitions = catalog.NewRegistry(level).Parts()
	return w.found, nil
}

type walker struct {
	t       *catalog.Table
	lister  connectors.DirLister
	mu      sync.Mutex
	found   *Found
	skipped string // a folder of the current level that is not a partition, preferably one named key=value
}

// down lists the folder of each partition in level, and returns the partitions that it finds one level deeper.
func (w *walker) down(ctx context.Context, level []catalog.PartitionSpec, depth int) ([]catalog.PartitionSpec, error) {
	below := make([][]catalog.PartitionSpec, len(level))
	w.skipped = ""
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(listings)
	for i, p := range level {
		g.Go(func() error {
			var err error
			below[i], err = w.children(ctx, p, depth)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	var out []catalog.PartitionSpec
	for _, b := range below {
		out = append(out, b...)
	}
	if len(out) == 0 && w.skipped != "" {
		w.found.Mismatch = mismatch(w.t, w.t.Partition[depth].Name, w.skipped)
	}
	return out, nil
}

func (w *walker) children(ctx context.Context, p catalog.PartitionSpec, depth int) ([]catalog.PartitionSpec, error) {
	var out []catalog.PartitionSpec
	for o, err := range w.lister.ListDir(ctx, p.Location+"/") {
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", p.Location, err)
		}
		name := path.Base(strings.TrimSuffix(o.Path, "/"))
		if connectors.Hidden(name) || !strings.HasSuffix(o.Path, "/") {
			continue
		}
		key, value, ok := strings.Cut(name, "=")
		if !ok || !strings.EqualFold(catalog.UnescapeValue(key).Text, w.t.Partition[depth].Name) {
			w.skip(name)
			w.warn("%s is skipped: the name of a partition folder must have the form %s=…", o.Path, w.t.Partition[depth].Name)
			continue
		}
		values := append(append([]catalog.Value{}, p.Values...), catalog.UnescapeValue(value))
		out = append(out, catalog.PartitionSpec{Values: values, Location: strings.TrimSuffix(o.Path, "/")})
	}
	return out, nil
}

func (w *walker) skip(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if keyed := strings.Contains(name, "="); keyed == strings.Contains(w.skipped, "=") {
		w.skipped = max(w.skipped, name) // the same choice in any order of listing
	} else if keyed {
		w.skipped = name
	}
}

// mismatch returns a warning that the folders of t are not named after its partition column. The warning omits the value in the folder's name, which the
// user may not be allowed to see.
func mismatch(t *catalog.Table, column, folder string) string {
	if key, _, ok := strings.Cut(folder, "="); ok {
		return fmt.Sprintf("no partitions of %s were found: its partition column is %s, but its folders are named %s=…", t.FullName(), column, key)
	}
	return fmt.Sprintf("no partitions of %s were found: its folders are not named %s=…; register them with ALTER TABLE … ADD PARTITION, or use partition projection",
		t.FullName(), column)
}

func (w *walker) warn(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.found.Warnings) < maxWarnings {
		w.found.Warnings = append(w.found.Warnings, fmt.Sprintf(format, args...))
	}
}

// Source wraps another Source and discovers the partitions of path-partitioned tables by listing their folders.
type Source struct {
	catalog.Warehouse
	Set  *connectors.Set
	Now  func() time.Time // the current time, for the ranges of projected partitions
	Warn func(string)     // receives Found.Mismatch; may be nil
}

// Partitions implements catalog.Source. For a path-partitioned table it lists the folders and returns the partitions that prune keeps; the total number
// of partitions is then unknown. If the table uses partition projection, it returns only projected partitions.
func (s Source) Partitions(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (arrow.Record, int, error) {
	if !t.PathPartitioned() {
		return s.Warehouse.Partitions(ctx, t, prune)
	}
	p, err := projection.Of(t)
	if err != nil {
		return nil, 0, err
	}
	if p != nil {
		parts, err := s.projected(ctx, t, p, prune)
		return record(t, parts, err)
	}
	found, err := Walk(ctx, s.Set, t, prune)
	if err != nil {
		return nil, 0, err
	}
	if found.Mismatch != "" && s.Warn != nil {
		s.Warn(found.Mismatch)
	}
	return record(t, found.Partitions, nil)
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
