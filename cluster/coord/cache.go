package coord

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/resultcache"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// cache returns the cache on the disk, or nil if the statement uses none.
func (s *statement) cache() *diskcache.Cache {
	if !settings.Cache.Get(s.session.Settings) {
		return nil
	}
	return s.c.cfg.Cache
}

// reusesResults reports whether the statement may use and keep results of queries, and outputs of their tasks.
func (s *statement) reusesResults() bool {
	return settings.Cache.Get(s.session.Settings) && settings.ResultCache.Get(s.session.Settings)
}

// answer runs p, or returns the rows from the result cache if the same plan ran over the same files. The files are listed each time, so a cached
// result is never stale.
func (s *statement) answer(ctx context.Context, p *planner.Planned) (*Result, error) {
	listed, err := s.packed(p.Plan)
	if err != nil {
		return nil, err
	}
	if s.c.kept.MaxBytes <= 0 || !s.reusesResults() || !resultcache.Cacheable(p.Plan) {
		return s.start(ctx, p, listed), nil
	}
	plan, err := resultcache.PlanDigest(p.Plan)
	if err != nil {
		return nil, err
	}
	if all := s.list(ctx, plan, p.Plan, listed); all != nil {
		listed = all
		if a := s.c.kept.Get(plan, resultcache.FilesDigest(all)); a != nil {
			r := s.c.recordsResult(schemaOf(p.Logical), a.Rows, withParts(p, dispatch.Progress{Stats: proto.CloneOf(a.Stats)}).Stats)
			r.summary.started, r.summary.Kept = s.run.Started, true
			r.summary.count(p)
			return r, nil
		}
	}
	r := s.start(ctx, p, listed)
	s.keep(r, plan, s.run.Started) // planning may have listed already
	return r, nil
}

// list returns the files of every scan of p, reusing the listings in some. It returns nil if the cache has no result for the plan or a listing
// fails; a run then reports that error itself.
func (s *statement) list(ctx context.Context, plan resultcache.Digest, p *winnowpb.Plan, some map[uint32]*splits.Listing) map[uint32]*splits.Listing {
	if !s.c.kept.Has(plan) {
		return nil
	}
	listed := map[uint32]*splits.Listing{}
	scans := dispatch.ScanNodes(p)
	for _, stage := range p.Stages {
		for _, src := range stage.Scans {
			l := some[src.ScanId]
			if l == nil {
				var err error
				if l, err = splits.Collect(ctx, s.stores, src, scans[src.ScanId], s.cut()); err != nil {
					return nil
				}
			}
			listed[src.ScanId] = l
		}
	}
	return listed
}

// keep makes r copy its rows to the result cache once all of them have been read. begun is a time before the files were listed.
func (s *statement) keep(r *Result, plan resultcache.Digest, begun time.Time) {
	running := r.source.(*runningResult)
	r.source = &cachedRows{running, resultcache.NewWriter(s.c.kept, s.c.cfg.Set), plan, begun}
}

// cachedRows copies the rows of a running plan for the result cache.
type cachedRows struct {
	*runningResult
	kept  *resultcache.Writer
	key   resultcache.Digest
	start time.Time // before the files were listed
}

// Next implements rowSource.
func (c *cachedRows) Next(ctx context.Context) (arrow.Record, error) {
	rec, err := c.runningResult.Next(ctx)
	switch {
	case err == nil:
		c.kept.Add(rec)
	case errors.Is(err, io.EOF) && !c.kept.Closed:
		q := c.query.Load()
		c.kept.Store(c.key, q.Listed(), q.Progress().Stats, c.start)
	default:
		c.kept.Stop()
	}
	return rec, err
}

// Close implements rowSource.
func (c *cachedRows) Close() error {
	c.kept.Stop()
	return c.runningResult.Close()
}
