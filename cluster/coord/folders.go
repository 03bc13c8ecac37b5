package coord

import (
	"context"
	"fmt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// checkFolder returns an error if nothing is at the location of an external table. A managed table may have no rows, but its folder is made with
// it: outside the warehouse a missing one has been moved away, or its disk is not mounted.
func (s *statement) checkFolder(ctx context.Context, t *catalog.Table) error {
	if t.Kind == catalog.External {
		return splits.Missing(ctx, s.stores, t.FullName(), t.Location)
	}
	folder := catalog.Canonical(t.Location)
	if t.Kind != catalog.Managed || t.Catalog != "" || s.closed || connectors.Scheme(folder) != "" || s.c.trash.InWarehouse(folder) {
		return nil
	}
	err := splits.Missing(ctx, s.stores, t.FullName(), t.Location)
	if diag.KindOf(err) != diag.NotFound {
		return err
	}
	s.warned = append(s.warned, fmt.Sprintf("%s has no rows, because its folder %s does not exist", t.FullName(), t.Location))
	return nil
}

// warnDisplaced warns if an external or projected table, or one of the partitions that a scan reads, lies in the former folder of a managed table.
func (s *statement) warnDisplaced(ctx context.Context, scan *logical.Scan) error {
	t := scan.Table
	if t.Kind != catalog.External && !t.PathPartitioned() || t.Catalog != "" || s.closed || s.snap == nil {
		return nil
	}
	managed := s.snap.Displaced(t.Location)
	for i := 0; managed == nil && scan.Pruned != nil && i < len(scan.Pruned.Partitions); i++ {
		if location := scan.Pruned.Partitions[i].Location; !connectors.Below(location, t.Location) {
			managed = s.snap.Displaced(location)
		}
	}
	if managed == nil {
		return nil
	}
	r, err := s.rights(ctx)
	if err == nil && (r == nil || r.SeesAll(managed)) {
		s.warned = append(s.warned, catalog.DisplacedWarning(managed))
	}
	return err
}
