package execution

import (
	"context"
	"errors"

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
	if t.Refused != nil || !tableformat.Of(t).Readable() {
		return t, nil
	}
	warn, hidden := warning.Func(s.Warn), s.Hidden() || r != nil && !r.SeesAll(t)
	if hidden {
		warn = warning.Discard // they name its files
	}
	pinned, err := s.versions.Pin(ctx, t, check(ctx, r, t), warn)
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
