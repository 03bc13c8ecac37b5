package dispatch

import (
	"context"

	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// skipper returns the skipping.Scan that decides which ranges of src are read.
func (q *Query) skipper(ctx context.Context, s *winnowpb.Stage, src *winnowpb.ScanSource) (*skipping.Scan, error) {
	cfg := skipping.Config{
		Cache: q.cfg.Cache, Session: q.plan.Session, QueryID: q.cfg.QueryID, Hidden: q.cfg.Hidden,
		Times: q.cfg.Times, Analysis: q.cfg.Analysis, Indexes: q.cfg.Indexes,
	}
	return skipping.New(ctx, cfg, s, src, wire.ScanNode(s, src))
}

// toRead applies file skipping to a split. It returns the part that a task must read, or nil if everything is skipped. It updates the progress counters
// for both the skipped and the remaining part.
func (m *taskMaker) toRead(split *winnowpb.Split) (*winnowpb.Split, error) {
	split, skipped, err := m.skip.Apply(split)
	if err != nil {
		return nil, err
	}
	if err := m.chargeLookup(split); err != nil {
		return nil, err
	}
	m.q.note(func(p *Progress) {
		p.Stats.FilesSkipped += skipped.Files
		p.Stats.BytesSkipped += skipped.Bytes
		p.Stats.BytesRead += skipped.IndexBytes
		p.Stats.RowsRead += skipped.Rows
		p.Stats.Warn(skipped.Warnings...)
		op.MergeStats(p.Stats, &winnowpb.Stats{Headers: skipped.Headers})
		if split != nil {
			p.SplitsTotal++
		}
	})
	return split, m.addCounts(skipped.Counts)
}

// ErrManyFiles ends a query that would read more than Config.LookupBytes. The caller then finds the rows in another way.
var ErrManyFiles = diag.Errorf(diag.Cancelled, "the lookup was stopped, because the index leaves too many files to read")

// requestBytes is about what can be read in the time of a request, and so the least that a file costs.
const requestBytes = 256 << 10

// chargeLookup counts a split that is to be read against Config.LookupBytes. split may be nil.
func (m *taskMaker) chargeLookup(split *winnowpb.Split) error {
	for _, f := range split.GetFiles() {
		m.charged += max(f.Length, requestBytes)
	}
	if limit := m.q.cfg.LookupBytes; limit > 0 && m.charged > limit {
		return ErrManyFiles
	}
	return nil
}

// keepSummaries stores the file statistics that the successful attempt of t has returned, so that later queries can skip files.
func (t *taskState) keepSummaries(stats *winnowpb.Stats) {
	if len(stats.GetSummaries()) == 0 || len(t.splits) == 0 {
		return
	}
	all := &winnowpb.Split{ScanId: t.splits[0].ScanId}
	for _, split := range t.splits {
		all.Files = append(all.Files, split.Files...)
	}
	t.skip.Store(all, stats.Summaries)
}
