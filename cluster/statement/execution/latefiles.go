package execution

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
)

// keepLateFiles stores the late files among the records of an ANALYZE. That also runs on a read-only warehouse, so a
// failure is a warning, and only if rows now depend on the cache.
func (s *Statement) keepLateFiles(ctx context.Context, t *catalog.Table, records []timeindex.Record) error {
	column, err := timecolumn.Of(t)
	if column == nil || err != nil {
		return err
	}
	warehouse := s.executor.trash.Warehouse
	_, err = os.Stat(warehouse)
	// The default warehouse would appear in the current folder, which may be that of the data.
	if wouldCreateWarehouse := errors.Is(err, fs.ErrNotExist) && (t.Temporary || t.ByPath); !wouldCreateWarehouse {
		err = timeindex.OpenLateFiles(ctx, s.Set, warehouse, t).Keep(records, *column)
	}
	isLate := func(r timeindex.Record) bool { return r.IsLate(column) }
	if err != nil && !s.HasIndex(t) && slices.ContainsFunc(records, isLate) {
		s.Warn(warning.Statistics.Newf("the late files of %s are known only to the cache, because the warehouse "+
			"cannot keep them (%v): raise the slack, or use a shared index", t.FullName(), err).OnTable(t.FullName()))
	}
	return context.Cause(ctx)
}
