package metastore

import (
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// Owners implements catalog.Warehouse. A metastore cannot be searched by location, so Owners examines all its tables, using cached definitions if they
// are recent. It fails with UNAVAILABLE if the location of a table is unknown because the metastore does not respond.
func (s *Source) Owners(ctx context.Context, q catalog.Question) ([]catalog.Owner, error) {
	if q.Of != nil && q.Of.Catalog != "" {
		q = q.With(q.Of.Owners())
	}
	own, err := s.Warehouse.Owners(ctx, q)
	if err != nil || q.Depth < catalog.Attached {
		return own, err
	}
	snap, err := s.Load(ctx)
	if err != nil {
		return nil, err
	}
	if why := snap.Away[Catalog]; why != nil {
		return nil, unknownOwners(why)
	}
	tables, err := snap.Tables(func(db *catalog.Database) bool { return db.Catalog != "" })
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		if diag.KindOf(t.Damaged) == diag.Unavailable {
			return nil, unknownOwners(t.Damaged)
		}
	}
	var parts catalog.Source
	if q.Depth >= catalog.Exhaustive {
		parts = s
	}
	all, err := catalog.Scan(ctx, tables, parts)
	return append(own, q.Filter(&catalog.Resolver{}, all)...), err
}

func unknownOwners(why error) error {
	return diag.Errorf(diag.Unavailable, "cannot check access to the path, because a table of %s may be stored there: %w", Catalog, why)
}
