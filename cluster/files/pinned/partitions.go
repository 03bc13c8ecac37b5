package pinned

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// registry is what a catalog has told one scan about the registered partitions of a table.
type registry struct {
	locations map[string]bool
	prune     catalog.Pruner // the catalog may have left out what this rejects; nil: it has left out nothing
}

// SawPartitions records the results of catalog.Source.Partitions for a scan.
func (f *Folders) SawPartitions(t *catalog.Table, prune catalog.Pruner, rec arrow.Record, total int) {
	f.mu.Lock()
	isTarget := f.targets.contains(f.resolver.Literal(t.Location))
	f.mu.Unlock()
	if !isTarget {
		return
	}
	r := registry{locations: map[string]bool{}}
	if int(rec.NumRows()) != total {
		r.prune = prune
	}
	for _, p := range catalog.Specs(t, rec) {
		r.locations[p.Location] = true
		if !connectors.Below(p.Location, t.Location) {
			f.Target(p.Location)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.registries[t.FullName()] = append(f.registries[t.FullName()], r)
}

// SpareIfNew pins a partition as empty if it was registered too late for the scans of its table.
func (f *Folders) SpareIfNew(ctx context.Context, t *catalog.Table, p catalog.PartitionSpec) error {
	f.mu.Lock()
	registries := f.registries[t.FullName()]
	f.mu.Unlock()
	if slices.ContainsFunc(registries, func(r registry) bool { return r.locations[p.Location] }) {
		return nil
	}
	for _, r := range registries {
		wanted, err := catalog.Prune(ctx, r.prune, t, []catalog.PartitionSpec{p}, len(t.Partition))
		if err != nil {
			return err
		}
		if len(wanted) > 0 {
			view{folders: f}.level(connectors.WithSlash(p.Location), map[string]level{})
		}
	}
	return nil
}
