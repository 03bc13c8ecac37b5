package metastore

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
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
	found, err := s.ownersAmong(catalog.WithHorizon(ctx, time.Time{}), q, func(snap *catalog.Snapshot) ([]*catalog.Table, error) {
		return snap.Tables(func(db *catalog.Database) bool { return db.Catalog != "" && q.Searches(db) })
	})
	// Reading all tables again would take too long, but one that was just dropped must not stand in the way.
	if confirm := !catalog.Horizon(ctx).IsZero(); confirm && len(found) > 0 && err == nil {
		found, err = s.ownersAmong(ctx, q, func(snap *catalog.Snapshot) ([]*catalog.Table, error) { return tablesOf(found, snap), nil })
	}
	return append(own, found...), err
}

// tablesOf returns those tables of the owners that snap has.
func tablesOf(owners []catalog.Owner, snap *catalog.Snapshot) (tables []*catalog.Table) {
	seen := map[*catalog.Table]bool{nil: true}
	for _, o := range owners {
		if t := snap.Table(o.Table.Database, o.Table.Name); !seen[t] {
			seen[t] = true
			tables = append(tables, t)
		}
	}
	return tables
}

// ownersAmong answers q for the tables that choose returns.
func (s *Source) ownersAmong(
	ctx context.Context, q catalog.Question, choose func(*catalog.Snapshot) ([]*catalog.Table, error),
) ([]catalog.Owner, error) {
	snap, err := s.Load(ctx)
	if err != nil {
		return nil, err
	}
	if why := snap.Away[Catalog]; why != nil && !q.Partial {
		return nil, unknownOwners(why)
	}
	tables, err := choose(snap)
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		if connectors.IsOutage(t.Damaged) && !q.Partial {
			return nil, unknownOwners(t.Damaged)
		}
	}
	var resolver catalog.Resolver
	var g errgroup.Group
	g.SetLimit(mostConnections / 2)
	found, age := make([][]catalog.Owner, len(tables)), containedAge(tables)
	for i, t := range tables {
		if !s.needsPartitions(q, &resolver, t, age) {
			continue
		}
		g.Go(func() (err error) {
			found[i], err = catalog.Scan(ctx, tables[i:i+1], s)
			return err
		})
	}
	if err := g.Wait(); err != nil && !q.Partial {
		return nil, err
	}
	var rest []*catalog.Table
	for i, t := range tables {
		if found[i] == nil {
			rest = append(rest, t)
		}
	}
	all, err := catalog.Scan(ctx, rest, nil)
	return q.Filter(&resolver, append(all, slices.Concat(found...)...)), err
}

func hasPartitions(t *catalog.Table) bool { return t.IsPartitioned() && !t.PathPartitioned() }

// containedAge returns how long a table whose partitions were all in its folder is taken to have none over
// older files. Asking costs a call for each table, so the time grows with their number.
func containedAge(tables []*catalog.Table) (age time.Duration) {
	for _, t := range tables {
		if hasPartitions(t) {
			age += time.Second
		}
	}
	return min(age, placeAge)
}

// needsPartitions reports whether the answer to q depends on the partitions of t.
func (s *Source) needsPartitions(q catalog.Question, r *catalog.Resolver, t *catalog.Table, oldest time.Duration) bool {
	if q.Depth < catalog.Nearby || !hasPartitions(t) {
		return false
	}
	if len(q.Filter(r, t.Owners())) > 0 {
		return true
	}
	cached := &s.table(t.Database, t.Name).partitions
	changed := cached.isStale()
	p, age, known := cached.last(s.cfg.Machine.Now)
	if !known {
		return q.Depth == catalog.Exhaustive
	}
	mayHaveLinks := connectors.Scheme(t.Location) == ""
	if changed || mayHaveLinks || p.of.Changed != t.Changed || !p.contained() {
		return true
	}
	if q.Depth < catalog.Exhaustive {
		return false
	}
	now := s.cfg.Machine.Now()
	if q.Written == nil || age > oldest || p.readBefore(now.Add(-placeAge)) {
		return true
	}
	return age > minAge && q.Written().After(now.Add(-age))
}

// readBefore reports whether the location of a partition was last read before a time.
func (p *partitions) readBefore(t time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.read, t.After)
}

// contained reports whether all partitions are known to be in the folder of their table.
func (p *partitions) contained() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !slices.ContainsFunc(p.places, func(place string) bool {
		return place != inFolder && !connectors.Below(place, p.of.Location)
	})
}

func unknownOwners(why error) error {
	return diag.Errorf(diag.Unavailable, "cannot check access to the path, because a table of %s may be stored there: %w", Catalog, why)
}
