package coord

import (
	"context"
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/connectors"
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

// warnDisplaced warns if an external table reads the default folder of a managed table that lies elsewhere. That happens when the managed table is
// made again or swapped by a rename: the old folder stays for its reader, which would keep the old rows for good.
func (s *statement) warnDisplaced(ctx context.Context, t *catalog.Table) error {
	if t.Kind != catalog.External || t.Catalog != "" || s.closed || s.snap == nil {
		return nil
	}
	location := catalog.Canonical(t.Location)
	for _, db := range s.snap.Databases {
		home := catalog.Canonical(db.Location) + "/"
		rest, below := strings.CutPrefix(location, home)
		if !below {
			continue
		}
		name, _, _ := strings.Cut(rest, "/")
		other := s.snap.Table(db.Name, name)
		if other == nil || other.Kind != catalog.Managed || other.Temporary || connectors.Below(location, catalog.Canonical(other.Location)) {
			continue
		}
		r, err := s.rights(ctx)
		if err == nil && (r == nil || r.SeesAll(other)) {
			s.warned = append(s.warned, fmt.Sprintf("%s reads %s, but the rows of %s are in %s", t.FullName(), home+name, other.FullName(), other.Location))
		}
		return err
	}
	return nil
}
