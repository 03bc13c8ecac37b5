package execution

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// FileCheck returns the check for the paths that the metadata of t names, or nil if all are allowed.
type FileCheck func(ctx context.Context, r *privileges.Set, t *catalog.Table) func(path string) error

// PinVersions sets env.Pin.
func (s *Statement) PinVersions(ctx context.Context, env *bind.Env, check FileCheck) {
	env.Pin = func(r *privileges.Set, t *catalog.Table) (*catalog.Table, error) { return s.pin(ctx, check, r, t) }
}

func (s *Statement) pin(ctx context.Context, check FileCheck, r *privileges.Set, t *catalog.Table) (*catalog.Table, error) {
	if err := s.needTable(ctx, t); err != nil {
		return nil, err
	}
	if t.Refused != nil || !tableformat.Of(t).Readable() {
		return t, s.checkRebuilt(ctx, t)
	}
	warn, hidden := warning.Func(s.Warn), s.Hidden() || r != nil && !r.SeesAll(t)
	if hidden {
		warn = warning.Discard // they name its files
	}
	cache := s.cache()
	if s.ChecksFiles {
		cache = nil
	}
	pinned, err := s.versions.Pin(ctx, t, cache, check(ctx, r, t), warn)
	if err == nil || errors.Is(err, catalog.ErrStale) || ctx.Err() != nil {
		return pinned, err
	}
	refused := *t
	refused.Refused = err
	refused.Foreign = !t.ByPath && (diag.KindOf(err) == diag.Unsupported || s.AlwaysOffloads())
	if hidden {
		refused.Refused = diag.Errorf(diag.KindOf(err), "the metadata of a table cannot be read").
			WithHint("a user who may see the whole table gets the reason")
	}
	return &refused, nil
}

// rebuiltTimeout is how long checkRebuilt waits before it relies on the cache.
const rebuiltTimeout = time.Second

// checkRebuilt returns ErrStale if another process has dropped or replaced t, a managed table of an attached catalog.
// That empties its folder, so the cached definition would yield no rows.
func (s *Statement) checkRebuilt(ctx context.Context, t *catalog.Table) error {
	shared := t.Catalog != "" && t.OwnsFolder() && !t.Temporary
	if !shared || s.snap == nil || s.delivered {
		return nil
	}
	whole := cmp.Or(s.snap.Whole, s.snap)                             // a view can read a table that the user does not see
	if t = whole.Table(t.Database, t.Name); t == nil || t.Temporary { // the statement is creating it
		return nil
	}
	brief, cancel := context.WithTimeout(ctx, rebuiltTimeout)
	defer cancel()
	now, err := s.executor.metastore.Current(brief, t)
	switch {
	case errors.Is(err, catalog.ErrStale):
		return err
	case err != nil:
		s.Warn(warning.StaleCatalog.Newf("the metastore does not respond: %s is read as it was cached", t.FullName()).
			OnTable(t.FullName()))
	case now.Changed != t.Changed:
		s.executor.metastore.Refresh(t)
		return catalog.ErrStale
	}
	return context.Cause(ctx)
}
