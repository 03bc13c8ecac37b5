package coord

import (
	"context"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
)

// pinnedPartitions is a warehouse that reads the partitions of each of its tables once. The branches of a multi-insert are planned one after the
// other, and must read the same rows although a partition is added meanwhile.
type pinnedPartitions struct {
	catalog.Warehouse
	mu    sync.Mutex
	lists map[string]arrow.Record // by the full name of the table
}

// Partitions implements catalog.Source.
func (p *pinnedPartitions) Partitions(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (arrow.Record, int, error) {
	if t.Catalog != "" { // the whole list of a metastore can take minutes
		return p.Warehouse.Partitions(ctx, t, prune)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	rec := p.lists[t.FullName()]
	if rec == nil {
		var err error
		if rec, _, err = p.Warehouse.Partitions(ctx, t, nil); err != nil {
			return nil, 0, err
		}
		p.lists[t.FullName()] = rec
	}
	rec.Retain()
	return rec, int(rec.NumRows()), nil
}

// pinPartitions makes the plans of s share their lists of partitions until the returned function is called.
func (s *statement) pinPartitions() (unpin func()) {
	pinned := &pinnedPartitions{Warehouse: s.conn.source, lists: map[string]arrow.Record{}}
	s.pinned = pinned
	return func() {
		s.pinned = nil
		for _, rec := range pinned.lists {
			rec.Release()
		}
	}
}
