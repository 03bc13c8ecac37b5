package coord

import (
	"context"
	"errors"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// pin implements bind.Env.Pin.
func (s *statement) pin(ctx context.Context, r *privileges.Set, t *catalog.Table) (*catalog.Table, error) {
	if t.Refused != nil || !tableformat.Of(t).Readable() {
		return t, nil
	}
	warn, hidden := warning.Func(s.Warn), s.Hidden() || r != nil && !r.SeesAll(t)
	if hidden {
		warn = warning.Discard // they name its files
	}
	pinned, err := s.Versions.Pin(ctx, t, s.checker().FilesOf(ctx, r, t), warn)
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
