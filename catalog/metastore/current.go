package metastore

import (
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
)

// Current fetches the definition of t, whatever is cached. It is for tables whose definition changes with each commit.
// The error is catalog.ErrStale if t was dropped or has become another table.
func (s *Source) Current(ctx context.Context, t *catalog.Table) (*catalog.Table, error) {
	db, _ := s.within(t.Database)
	begun := s.cfg.Machine.Now()
	there, err := s.service.Table(ctx, db, t.Name)
	if isNone(err) {
		s.Refresh(t)
		return nil, catalog.ErrStale
	} else if err != nil {
		return nil, err
	}
	cached := s.table(t.Database, t.Name)
	now := s.define(cached, there)
	if now.Location != t.Location || tableformat.Of(now.Table) != tableformat.Of(t) {
		s.Refresh(t)
		return nil, catalog.ErrStale
	}
	if old, _, _ := cached.definition.last(s.cfg.Machine.Now); old != now { // an outage must not lead back to an older version
		cached.definition.set(now, begun)
		s.forgetView()
	}
	return now.Table, nil
}
