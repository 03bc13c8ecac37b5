package execution

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// cache returns the cache on the disk, or nil if the statement uses none.
func (s *Statement) cache() *diskcache.Cache {
	if !settings.Cache.Get(s.Session.Settings) {
		return nil
	}
	return s.executor.Cache
}

// InferenceCache returns the cache for the tables that the statement infers from now on.
func (s *Statement) InferenceCache() sample.Cache {
	now := s.executor.Machine.Now()
	settled := func(o connectors.Object) bool { return splits.IsSettled(s.Set, o, now) }
	return sample.Cache{Disk: s.cache(), Settled: settled, Downloads: s.downloads}
}

// reusesResults reports whether the statement may use and cache results of queries, and outputs of their tasks.
func (s *Statement) reusesResults() bool {
	wanted := settings.Cache.Get(s.Session.Settings) && settings.ResultCache.Get(s.Session.Settings)
	return wanted && member.AllHave(s.executor.Members.Workers(), feature.Warnings.Protocol)
}

// runCached runs p, or returns the rows from the result cache if the same plan has already run over the same files. The files are listed each time, so a
// cached result is never stale.
func (s *Statement) runCached(ctx context.Context, p *planner.Planned) (*Output, error) {
	listed, err := s.files.Splits(p.Plan)
	if err != nil {
		return nil, err
	}
	if s.executor.results.MaxBytes <= 0 || !s.reusesResults() || !resultcache.Cacheable(p.Plan) {
		return s.start(ctx, p, listed), nil
	}
	plan, err := resultcache.PlanDigest(p.Plan)
	if err != nil {
		return nil, err
	}
	if s.isPart {
		plan = withBatchSizes(plan, p)
	}
	if all := s.list(ctx, plan, p.Plan, listed); all != nil {
		if a := s.executor.results.Get(plan, resultcache.FilesDigest(all)); a != nil {
			return cachedOutput(p, a)
		}
		maps.DeleteFunc(all, func(_ uint32, l *splits.Listing) bool { return l.Partial() })
		listed = all
	}
	r := s.start(ctx, p, listed)
	s.fillCache(r, plan, s.Tracked.Started) // planning may have listed already
	return r, nil
}

// withBatchSizes adds to a digest how many files planning has chosen for each scan of p. The probes of a table without
// partitions differ only in their files, and the cache has one result for each digest.
func withBatchSizes(plan resultcache.Digest, p *planner.Planned) resultcache.Digest {
	key := plan[:]
	for _, scan := range optimize.Partitions(p.Logical) {
		files := filesource.RequestOf(scan).Filter.Files[scan.Table.Location]
		key = binary.AppendUvarint(key, uint64(len(files)))
	}
	return sha256.Sum256(key)
}

// cachedOutput returns an Output for plan p that serves its rows from a cached result.
func cachedOutput(p *planner.Planned, a *resultcache.Result) (*Output, error) {
	rows, err := a.Rows()
	if err != nil {
		return nil, err
	}
	schema := Schema(p.Logical)
	for i, plain := range rows {
		rows[i] = datatype.RelabelRecord(plain, schema)
		plain.Release()
	}
	out := inMemory(schema, rows, withParts(p, dispatch.Progress{Stats: a.Stats()}).Stats)
	out.Cached, out.Plan = true, p
	return out, nil
}

// list returns the file listing of every scan of p, by scan ID. It reuses the existing listings that are passed in. It returns nil if the cache has no
// result for the plan, or if a listing fails; running the plan then reports that error.
func (s *Statement) list(ctx context.Context, plan resultcache.Digest, p *winnowpb.Plan, some map[uint32]*splits.Listing) map[uint32]*splits.Listing {
	if !s.executor.results.Has(plan) {
		return nil
	}
	listed := map[uint32]*splits.Listing{}
	scans := wire.ScanNodes(p.Stages...)
	for _, stage := range p.Stages {
		for _, src := range stage.Scans {
			l := some[src.ScanId]
			if l == nil {
				var err error
				if l, err = splits.Collect(ctx, s.stores, src, scans[src.ScanId], s.files.Config()); err != nil {
					return nil
				}
			}
			listed[src.ScanId] = l
		}
	}
	return listed
}

// fillCache makes r store its rows in the result cache once all of them have been read. The given time must precede the listing of the files.
func (s *Statement) fillCache(r *Output, plan resultcache.Digest, begun time.Time) {
	running := r.Rows.(*runningRows)
	r.Rows = &cachingRows{running, resultcache.NewWriter(s.executor.results, s.Set), plan, begun}
}

// cachingRows copies the rows of a running plan for the result cache.
type cachingRows struct {
	*runningRows
	writer *resultcache.Writer
	key    resultcache.Digest
	start  time.Time // before the files were listed
}

// Next implements Rows.
func (c *cachingRows) Next(ctx context.Context) (arrow.Record, error) {
	rec, err := c.runningRows.Next(ctx)
	switch {
	case err == nil:
		c.writer.Add(rec)
	case errors.Is(err, io.EOF) && !c.writer.Closed:
		q := c.query.Load()
		c.writer.Store(c.key, q.Listed(), q.Progress().Stats, c.start)
	default:
		c.writer.Stop()
	}
	return rec, err
}

// Close implements Rows.
func (c *cachingRows) Close() error {
	c.writer.Stop()
	return c.runningRows.Close()
}
