package execution

import (
	"context"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/pinned"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/warning"
)

// Snapshot returns the catalog as the statement sees it. Its files are not removed before the statement ends.
func (s *Statement) Snapshot(ctx context.Context) (*catalog.Snapshot, error) {
	if s.Tracked == nil { // it reads nothing
		return s.Source.Load(ctx)
	}
	if s.snap != nil {
		return s.snap, nil
	}
	snap, release, err := s.Source.Hold(ctx)
	if err != nil {
		return nil, err
	}
	if s.snap = snap; snap.Files != nil && snap.Files.Older {
		older := catalog.OlderError("the catalog is older than the files of the warehouse, so tables may lack rows")
		s.Warn(warning.StaleCatalog.New(older.Msg + ": " + older.Hint))
	}
	s.Tracked.HoldSnapshot(release)
	return snap, nil
}

// Release drops the snapshot of the statement. The next call of Snapshot returns the newest one.
func (s *Statement) Release() {
	s.unforeseeable = s.unforeseeable || s.Outdated()
	s.snap, s.reads = nil, reads{}
	s.logs.Reset()
	s.Tracked.ReleaseSnapshot()
}

// Privileges returns the user's privileges in the snapshot of the statement; nil without authentication.
func (s *Statement) Privileges(ctx context.Context) (*privileges.Set, error) {
	if s.Policy == nil {
		return nil, nil
	}
	snap, err := s.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return s.Policy().Of(s.Session.User, snap), nil
}

// pinnedPartitions is a catalog.Warehouse that reads the partition list of each table only once. The branches of a multi-insert are planned one after
// the other, and must read the same rows even if a partition is added in between.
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

// PinPartitions makes all plans of s use the same partition lists, until the returned function is called.
func (s *Statement) PinPartitions() (unpin func()) {
	pinned := &pinnedPartitions{Warehouse: s.Source, lists: map[string]arrow.Record{}}
	s.pinned = pinned
	return func() {
		s.pinned = nil
		for _, rec := range pinned.lists {
			rec.Release()
		}
	}
}

// PinFolders makes all plans of this attempt of s list files through the result.
func (s *Statement) PinFolders() *pinned.Folders {
	s.folders = pinned.New(s.folders)
	return s.folders
}

// scansTwice reports whether n scans the same partitioned table more than once. If one of those scans runs early, during planning, the others must still
// see the same partitions.
func scansTwice(n logical.Node) bool {
	seen := map[string]bool{}
	for _, scan := range optimize.Partitions(n) {
		if scan.Table.IsPartitioned() && seen[scan.Table.FullName()] {
			return true
		}
		seen[scan.Table.FullName()] = true
	}
	return false
}
