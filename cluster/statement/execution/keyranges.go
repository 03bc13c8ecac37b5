package execution

import (
	"context"
	"fmt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file lists scans by the key ranges that ANALYZE has stored; see package keyranges.

// collect lists a scan of p as its run would.
func (s *Statement) collect(
	ctx context.Context, p *planner.Planned, stage *winnowpb.Stage, src *winnowpb.ScanSource,
) (*splits.Listing, error) {
	node, cfg := wire.ScanNode(stage, src), s.files.Config()
	skip, err := skipping.New(ctx, s.statisticsOf(p), stage, src, node)
	if err != nil {
		return nil, err
	}
	if cfg.Rest, err = skip.ListRanges(ctx, s.stores, src, cfg); err != nil {
		return nil, err
	}
	return splits.Collect(ctx, s.stores, src, node.GetScan(), cfg)
}

// passOver begins the update of the key ranges, and returns the objects that ANALYZE must look at, or nil for all.
func (r *analysisRun) passOver(
	ctx context.Context, stage *winnowpb.Stage, src *winnowpb.ScanSource,
) (*filesource.Rest, error) {
	s := r.s
	if !r.allFiles {
		return nil, nil
	}
	skip, err := skipping.New(ctx, s.statisticsOf(&r.plan), stage, src, wire.ScanNode(stage, src))
	if err != nil {
		return nil, err
	}
	r.ranges = skip.UpdateRanges(s.stores, src, s.files.Config(), s.settingsOfAnalysis(r.table))
	if s.analysis.ListsAll {
		return nil, nil
	}
	rest, err := r.ranges.PassOver(ctx, s.analysis.Index)
	if rest == nil {
		s.analysis.ListsAll = true
		return nil, err
	}
	s.analysis.PassesOver = true
	r.passedOver = rest.Files
	return rest, nil
}

// settingsOfAnalysis returns what decides about the times and the late files that ANALYZE stores for t. Late files are
// also kept in the warehouse, so the work of another warehouse does not count for them.
func (s *Statement) settingsOfAnalysis(t *catalog.Table) string {
	settings := fmt.Sprint(t.Props, t.Partition)
	if property.TimeColumn.Get(t.Props) == "" {
		return settings
	}
	if t.Temporary || t.ByPath {
		return fmt.Sprint(settings, s.executor.trash.Warehouse)
	}
	return fmt.Sprint(settings, s.executor.trash.Warehouse, t.ID, t.Created.Unix())
}

// finishRanges cuts the key ranges after the last round.
func (r *analysisRun) finishRanges(ctx context.Context) error {
	for _, record := range r.farthest { // the next ANALYZE must advise on the slack too
		r.ranges.Warned(record.Path)
	}
	ranges, err := r.ranges.Finish(ctx)
	if ranges != nil {
		r.s.analysis.KeyRanges = append(r.s.analysis.KeyRanges, ranges)
	}
	return err
}
