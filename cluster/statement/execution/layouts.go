package execution

import (
	"cmp"
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// findLayouts is the first pass of the ANALYZE with the plan p: it stores where the blocks of new large files begin. It
// then opens a.Index anew, because an Index reads only the segments that it has listed.
func (s *Statement) findLayouts(ctx context.Context, t *catalog.Table, p *planner.Planned, a *skipping.Analysis) error {
	if a.Index == nil {
		return nil
	}
	a.Layouts = true
	defer func() { a.Layouts = false }()
	if ranges, err := s.lacking(ctx, p, func(*winnowpb.FileRange) bool { return true }); ranges == 0 || err != nil {
		return err
	}
	out, _, err := s.Measure(ctx, p)
	if err == nil {
		s.Stats.BytesRead += out.Progress().Stats.BytesRead
	}
	err = cmp.Or(err, a.Index.Commit(false))
	a.Index = s.indexOf(t).Open(ctx)
	return err
}
