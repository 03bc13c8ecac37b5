package dispatch

import (
	"context"
	"iter"
	"slices"

	"github.com/winnowdb/winnow/cluster/skipping"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// ScanNode returns the node of a stage that reads src.
func ScanNode(s *winnowpb.Stage, src *winnowpb.ScanSource) (found *winnowpb.Node) {
	eachNode(s.Root, func(n *winnowpb.Node) {
		if scan := n.GetScan(); scan != nil && scan.ScanId == src.ScanId {
			found = n
		}
	})
	return found
}

// skipper returns the skipping.Scan that decides which ranges of src are read.
func (q *Query) skipper(ctx context.Context, s *winnowpb.Stage, src *winnowpb.ScanSource) (*skipping.Scan, error) {
	cfg := skipping.Config{Cache: q.cfg.Cache, Session: q.plan.Session, QueryID: q.cfg.QueryID, Analyze: q.cfg.Analyze, Hidden: q.cfg.Hidden}
	return skipping.New(ctx, cfg, s, src, ScanNode(s, src))
}

// foreseen yields the splits of a listing as they arrive, or only after the last split if skip needs to see all of them first.
func foreseen(skip *skipping.Scan, listing <-chan *winnowpb.Split) iter.Seq[*winnowpb.Split] {
	each := func(yield func(*winnowpb.Split) bool) {
		for split := range listing {
			if !yield(split) {
				return
			}
		}
	}
	if !skip.NeedsAll() {
		return each
	}
	all := slices.Collect(each)
	skip.Foresee(all)
	return slices.Values(all)
}

// toRead returns the part of a listed split that a task must read, or nil, and counts both parts.
func (q *Query) toRead(skip *skipping.Scan, split *winnowpb.Split) (*winnowpb.Split, error) {
	split, skipped, err := skip.Apply(split)
	q.note(func(p *Progress) {
		p.Stats.FilesSkipped += skipped.Files
		p.Stats.BytesSkipped += skipped.Bytes
		if split != nil {
			p.SplitsTotal++
		}
	})
	return split, err
}

// keepSummaries stores the statistics that the winning attempt of t has returned.
func (t *taskState) keepSummaries(stats *winnowpb.Stats) {
	if summaries := stats.GetSummaries(); len(summaries) > 0 {
		for _, split := range t.splits {
			t.skip.Store(split, summaries)
		}
	}
}
