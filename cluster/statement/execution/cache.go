package execution

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/settings"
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
// cached result is never stale. If another query is computing that result, runCached waits for it. That query has its
// own admission slot already, so the wait cannot deadlock.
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
	cache := s.executor.results.NewWriter(s.Set, plan, s.Tracked.Started) // planning may have listed already
	context.AfterFunc(ctx, cache.Release)
	// Files are listed ahead only if there may be a result, so that a query that is alone reads while it lists.
	if isAlone := !s.executor.results.Has(plan) && (mayEndEarly(p.Logical, false) || cache.Lead()); isAlone {
		return s.startCaching(ctx, p, listed, cache), nil
	}
	if all := s.list(ctx, p, listed); all != nil {
		a, err := cache.Await(ctx, all)
		if err != nil {
			return nil, err
		}
		if a != nil {
			return cachedOutput(p, a)
		}
		maps.DeleteFunc(all, func(_ uint32, l *splits.Listing) bool { return l.Partial() })
		listed = all
	}
	return s.startCaching(ctx, p, listed, cache), nil
}

// mayEndEarly reports whether a LIMIT can end a scan in n before all its files are listed. Such a result is not cached.
// isLimited says that n is the input of a LIMIT.
func mayEndEarly(n logical.Node, isLimited bool) bool {
	switch n.(type) {
	case *logical.Scan:
		return isLimited
	case *logical.Limit:
		isLimited = true
	case *logical.Aggregate, *logical.Sort:
		isLimited = false
	}
	return slices.ContainsFunc(n.Inputs(), func(input logical.Node) bool { return mayEndEarly(input, isLimited) })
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

// list returns the file listing of every scan of p, by scan ID. It reuses the existing listings that are passed in.
// It returns nil if a listing fails; running the plan then reports that error.
func (s *Statement) list(
	ctx context.Context, p *planner.Planned, some map[uint32]*splits.Listing,
) map[uint32]*splits.Listing {
	listed := map[uint32]*splits.Listing{}
	for _, stage := range p.Plan.Stages {
		for _, src := range stage.Scans {
			l := some[src.ScanId]
			if l == nil {
				var err error
				if l, err = s.collect(ctx, p, stage, src); err != nil {
					return nil
				}
			}
			listed[src.ScanId] = l
		}
	}
	return listed
}

// cacheAndSend is like send, and copies rec for the result cache. The plan does that and not the reader, so that other
// queries get a small result even if nobody reads it. They stop waiting once the reader has held up the plan for
// slowClient in total.
func (r *runningRows) cacheAndSend(ctx context.Context, rec arrow.Record) error {
	if r.cache == nil || r.cache.Closed {
		return r.send(ctx, rec)
	}
	r.cache.Add(rec)
	begun, slow := time.Now(), time.AfterFunc(slowClient-r.blocked, r.cache.Release)
	err := r.send(ctx, rec)
	slow.Stop()
	r.blocked += time.Since(begun)
	return err
}

// endCaching stores the copied rows, unless the plan has ended with an error.
func (r *runningRows) endCaching(err error) {
	switch q := r.query.Load(); {
	case r.cache == nil || r.cache.Closed:
	case err != nil:
		r.cache.Stop()
	default:
		r.cache.Store(q.Listed(), q.Progress().Stats)
	}
}
