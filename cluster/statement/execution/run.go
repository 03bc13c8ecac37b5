package execution

import (
	"context"
	"errors"
	"io"
	"math"
	"runtime"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/fragment"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Query runs the SELECT query n, whose rows go to the client. p is the plan that Offload has returned, or nil.
func (s *Statement) Query(ctx context.Context, n logical.Node, p *planner.Planned) (out *Output, err error) {
	s.continues = false // a plan that saved the rows may have run before
	if p == nil || p.Narrowed() {
		p, err = s.PlanAndAdmit(ctx, n)
	} else {
		err = s.admit(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	if out, err = s.runCached(ctx, p); err != nil {
		return out, err
	}
	mayBeWrong := s.Guesses.Any() || s.strict()
	if running, ok := out.Rows.(*runningRows); ok && mayBeWrong {
		if err := running.holdBack(ctx, n); err != nil {
			return nil, err
		}
	}
	return s.withInputs(ctx, n, out), nil
}

// Execute runs n to completion and passes every batch to the callback. It adds the metrics of the run to the statement's metrics.
func (s *Statement) Execute(ctx context.Context, n logical.Node, each func(arrow.Record)) error {
	s.continues = true
	ctx, release := forOnePlan(ctx)
	defer release()
	out, err := s.execute(ctx, n)
	if err != nil {
		return err
	}
	return s.complete(ctx, out, each)
}

// ExecuteSplits is like Execute for a plan with one scan. It runs n as it is, with a task for each of the given splits.
func (s *Statement) ExecuteSplits(
	ctx context.Context, n logical.Node, given []*winnowpb.Split, each func(arrow.Record),
) error {
	s.continues, s.stores = true, s.Set
	plan, err := fragment.Cut(n, fragment.Config{Meter: effort.New(ctx, nil), Session: s.Session, Partitions: 1})
	if err != nil {
		return err
	}
	plan.Session = wire.SessionProto(s.Session)
	p := &planner.Planned{Logical: n, Plan: plan}
	if !hasFileJob(p) { // as on a single node, no queue or quota refuses to load files
		if err := s.takeSlot(ctx, p); err != nil {
			return err
		}
	}
	return s.complete(ctx, s.start(ctx, p, map[uint32]*splits.Listing{given[0].ScanId: {Splits: given}}), each)
}

func (s *Statement) complete(ctx context.Context, out *Output, each func(arrow.Record)) error {
	defer out.Close()
	if err := s.drain(ctx, out, func(rec arrow.Record) error { each(rec); return nil }); err != nil {
		return err
	}
	progress := out.Progress()
	op.MergeStats(s.Stats, progress.Stats)
	s.strayFiles = progress.StrayFiles
	return nil
}

// StrayFiles reports whether repeated tasks of the last plan of Execute may have left files that it has not listed.
func (s *Statement) StrayFiles() bool { return s.strayFiles }

// SparedRows returns the number of bad records that the scans of DELETE have left out so far.
func (s *Statement) SparedRows() int64 { return s.Stats.GetSparedRows() }

// forOnePlan is for statements that have many plans. release frees what planning and listing have charged to the context.
func forOnePlan(ctx context.Context) (_ context.Context, release func()) {
	part := budget.FromContext(ctx).Part(0)
	return budget.NewContext(ctx, part), part.Close
}

// Measure runs p, which has already been admitted, and discards its rows. It returns the closed Output, which still provides the metrics, and the number
// of rows.
func (s *Statement) Measure(ctx context.Context, p *planner.Planned) (out *Output, rows int64, err error) {
	listed, err := s.files.Splits(p.Plan)
	if err != nil {
		return nil, 0, err
	}
	return s.measureListed(ctx, p, listed)
}

func (s *Statement) measureListed(
	ctx context.Context, p *planner.Planned, listed map[uint32]*splits.Listing,
) (out *Output, rows int64, err error) {
	s.continues = true
	out = s.start(ctx, p, listed)
	defer out.Close()
	err = s.drain(ctx, out, func(rec arrow.Record) error { rows += rec.NumRows(); return nil })
	return out, rows, err
}

// drain passes every non-empty batch of out to the callback, and stops at the first error. Each batch is released after the call.
func (s *Statement) drain(ctx context.Context, out *Output, each func(arrow.Record) error) error {
	for {
		rec, err := out.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return s.Tracked.Redact(err)
		}
		if rec.NumRows() > 0 {
			err = each(rec)
		}
		if rec.Release(); err != nil {
			return err
		}
	}
}

// execute plans n and starts it.
func (s *Statement) execute(ctx context.Context, n logical.Node) (*Output, error) {
	p, err := s.PlanAndAdmit(ctx, n)
	if err != nil {
		return nil, err
	}
	listed, err := s.files.Splits(p.Plan)
	if err != nil {
		return nil, err
	}
	return s.withInputs(ctx, n, s.start(ctx, p, listed)), nil
}

// start runs p. listed contains the scans whose files are already listed.
func (s *Statement) start(ctx context.Context, p *planner.Planned, listed map[uint32]*splits.Listing) *Output {
	return s.startCaching(ctx, p, listed, nil)
}

// startCaching is like start, and also gives the rows to cache, which may be nil.
func (s *Statement) startCaching(
	ctx context.Context, p *planner.Planned, listed map[uint32]*splits.Listing, cache *resultcache.Writer,
) *Output {
	r := &runningRows{s: s, plan: p, schema: Schema(p.Logical), rows: make(chan batch, buffered), ended: make(chan error, 1)}
	r.cache, r.sharing = cache, s.sharing
	r.times, r.before = s.watchTimes(p), s.warningsWith(nil)
	if !s.isAside {
		s.Tracked.SetWarnings(r.before)
	}
	r.continues, r.remote = s.continues, s.remote
	cfg := s.queryConfig(p, s.stores, listed)
	cfg.Times = r.times.recorders
	r.query.Store(s.newQuery(p, cfg))
	ctx, r.cancel = context.WithCancelCause(ctx)
	go r.run(ctx)
	return &Output{Rows: r, Schema: r.schema, Running: true, Plan: p, Remote: s.remote}
}

// newQuery returns a dispatch.Query that runs p.
func (s *Statement) newQuery(p *planner.Planned, cfg dispatch.Config) *dispatch.Query {
	q := dispatch.New(p.Plan, cfg)
	if s.isAside {
		return q
	}
	remote := s.remote
	s.Tracked.SetPlan(&tracker.Plan{
		Planned: p, Query: q, Engine: remote.Identity, Preliminary: s.preliminary || s.isPart,
		Progress: func() dispatch.Progress { return withParts(p, remote.Count(q.Progress())) },
	})
	return q
}

// queryConfig returns the configuration for a run of p. listed holds the file listings that already exist. The files
// of the other scans are listed through the stores in set.
func (s *Statement) queryConfig(p *planner.Planned, set *connectors.Set, listed map[uint32]*splits.Listing) dispatch.Config {
	cfg := dispatch.Config{
		QueryID: s.Tracked.NextPlanID(), MemoryBytes: s.executor.MemoryBytes, Memory: s.Tracked.Memory, AllowTransform: s.executor.AllowTransform,
		BatchRows: s.executor.BatchRows, Splits: s.Splits().For(optimize.Partitions(p.Logical)...), Listed: listed,
		Set: set, Machine: s.executor.Machine, Members: s.executor.Members, Runner: s.executor.Runner, Remote: s.executor.Remote,
		Targets: s.Set, WriterBytes: p.WriterBytes, Strict: s.strict(),
		NoWorkers: s.executor.NoWorkers, MaxAttempts: uint32(min(settings.Attempts.Get(s.Session.Settings), math.MaxUint32)),
		MaxScanBytes: settings.MaxScanBytes.Get(s.Session.Settings), ScannedBefore: p.Read.GetBytesDecoded(),
		Read: s.Tracked.CountRead, LookupBytes: s.lookupLimit(p),
		Cache: s.cache(), Fragments: s.cache() != nil && s.reusesResults() && s.analysis == nil, Hidden: s.hidden,
		Analysis: s.analysis, Indexes: s.statisticsOf(p).Indexes,
	}
	switch {
	case s.analysis.HasValues() && s.analysis.Index != nil:
		cfg.Needs = feature.Faults
	case s.analysis != nil:
		cfg.Needs = feature.RecordedTimes
	case s.Scheduled: // warnings decide whether the run fails
		cfg.Needs = feature.Warnings
	}
	cfg.MayRunHere = cfg.Remote != nil && hasFileJob(p)
	if cfg.Remote != nil && onlyRunsHere(p) {
		cfg.Members, cfg.Remote = member.Fixed{{Name: "here", Slots: runtime.GOMAXPROCS(0)}}, nil
	}
	return cfg
}
