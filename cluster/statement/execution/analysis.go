package execution

import (
	"cmp"
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// analysisRun runs the plan of an ANALYZE. For a shared index it works in rounds over parts of the listing, so that its
// memory does not grow with the archive.
type analysisRun struct {
	s     *Statement
	table *catalog.Table
	plan  planner.Planned // its Read has the metrics of the finished runs
	// onlyWords is set if an earlier run has dealt with the layouts and the times.
	onlyWords bool
	allFiles  bool // the plan reads the whole table

	ranges     *skipping.RangeUpdate // may be nil
	passedOver int64                 // files in unchanged key ranges

	unsettled int64 // files that were modified too recently to get statistics
	unstored  int64 // files that another ANALYZE would read again

	farthest []timeindex.Record // beyond the slack, of each round
	// late has the late files of the rounds before the last, for queries that use only the disk cache. Their other
	// records go only to the shared index, since each addition to the cache rewrites all that it has of the table.
	late []timeindex.Record
}

const (
	// A round has about so many files, each of which needs about so much memory.
	roundFiles, roundFileBytes = 20_000, 4 << 10
	// roundBytes limits the size of those files, and so the segments that wait for a merge.
	roundBytes = 32 << 30
)

// listings has the files of a round, by the ID of the scan.
type listings = map[uint32]*splits.Listing

func (r *analysisRun) run(ctx context.Context) error {
	s, index := r.s, r.s.analysis.Index
	if index == nil { // one round shows whether the cache can hold all statistics
		if err := s.files.ListAll(ctx, &r.plan); err != nil {
			return err
		}
		listed, err := s.files.Splits(r.plan.Plan)
		if err != nil {
			return err
		}
		return r.round(ctx, listed)
	}
	defer r.cacheLate()
	last := listings{}
	for _, stage := range r.plan.Plan.Stages {
		for _, src := range stage.Scans { // there is at most one
			rest, err := r.fullRounds(ctx, stage, src)
			if err != nil {
				return err
			}
			last[src.ScanId] = rest
		}
	}
	if err := r.round(ctx, last); err != nil {
		return err
	}
	return r.finishRanges(ctx)
}

// fullRounds lists a scan and runs all rounds but the last, whose files it returns with the warnings of the listing.
func (r *analysisRun) fullRounds(
	ctx context.Context, stage *winnowpb.Stage, src *winnowpb.ScanSource,
) (_ *splits.Listing, err error) {
	cfg, most := r.s.files.Config(), budget.Lower(roundFiles, r.s.executor.MemoryBytes/roundFileBytes)
	if cfg.Rest, err = r.passOver(ctx, stage, src); err != nil {
		return nil, err
	}
	rest, spec := &splits.Listing{}, wire.ScanNode(stage, src).GetScan()
	warn := func(w warning.Warning) {
		r.ranges.Warned(w.File)
		rest.Warn(w)
	}
	var files, bytes int64
	r.s.defersTimes = true
	defer func() { r.s.defersTimes = false }()
	return rest, splits.List(ctx, r.s.stores, src, spec, cfg, warn, func(split *winnowpb.Split) error {
		if files >= most || bytes >= roundBytes {
			if err := cfg.View().Prolong(ctx); err != nil {
				return err
			}
			if err := r.round(ctx, listings{src.ScanId: {Splits: rest.Splits}}); err != nil {
				return err
			}
			r.s.analysis.Index.EndRound()
			rest.Splits, files, bytes = nil, 0, 0
		}
		rest.Splits = append(rest.Splits, split)
		files += int64(len(split.Files))
		bytes += splits.StoredBytes(split)
		return nil
	})
}

func (r *analysisRun) round(ctx context.Context, listed listings) error {
	if r.onlyWords {
		if err := r.runPlan(ctx, listed); err != nil || r.ranges == nil {
			return err
		}
		_, err := r.lacking(ctx, listed, scan.CountsFile)
		return err
	}
	for _, l := range listed {
		for _, split := range l.Splits {
			r.unsettled += countRanges(split, func(f *winnowpb.FileRange) bool { return f.Pack == 0 && f.Offset == 0 })
		}
	}
	if err := r.findLayouts(ctx, listed); err != nil {
		return err
	}
	if err := r.runPlan(ctx, listed); err != nil {
		return err
	}
	unstored, err := r.lacking(ctx, listed, scan.CountsFile)
	if err != nil {
		return err
	}
	r.unstored += unstored
	for _, scanned := range r.s.watch.scans {
		if err := r.keepTimes(ctx, scanned); err != nil {
			return err
		}
	}
	return nil
}

// keepTimes stores the times of all files of the round, since the slack may have been declared after they were seen.
func (r *analysisRun) keepTimes(ctx context.Context, scanned *logical.Scan) error {
	s := r.s
	records := s.watch.recorders[scanned.ID].Records()
	if column := declaredTime(scanned); column != nil && !s.hidden {
		if record, excess := farthestOf(records, column); excess > 0 {
			r.farthest = append(r.farthest, record)
		}
	}
	if s.defersTimes {
		r.late = append(r.late, lateOf(scanned, records)...)
	}
	if len(r.late) >= listing.KeptFiles {
		r.cacheLate()
	}
	if err := s.timeIndex(r.table).With(s.analysis.Index).Share(records); err != nil {
		return err
	}
	return s.keepLateFiles(ctx, r.table, records)
}

func (r *analysisRun) cacheLate() {
	if len(r.late) > 0 {
		r.s.timeIndex(r.table).Add(r.late)
		r.late = nil
	}
}

func (r *analysisRun) runPlan(ctx context.Context, listed listings) error {
	out, _, err := r.s.measureListed(ctx, new(r.plan), listed)
	if err == nil {
		r.plan.Read = out.Progress().Stats
	}
	return err
}

// findLayouts is the first pass of a round: it stores where the blocks of new large files begin.
func (r *analysisRun) findLayouts(ctx context.Context, listed listings) error {
	a := r.s.analysis
	if a.Index == nil {
		return nil
	}
	a.Layouts = true
	defer func() { a.Layouts = false }()
	if ranges, err := r.lacking(ctx, listed, func(*winnowpb.FileRange) bool { return true }); ranges == 0 || err != nil {
		return err
	}
	withoutWarnings := listings{} // the second pass gives them
	for id, l := range listed {
		withoutWarnings[id] = &splits.Listing{Splits: l.Splits}
	}
	err := r.runPlan(ctx, withoutWarnings)
	return cmp.Or(err, a.Index.CommitLayouts())
}

// lacking returns how many of the listed ranges that ANALYZE would still have to read are accepted by counts. After
// the pass that builds summaries, it also notes the files that need no further look.
func (r *analysisRun) lacking(
	ctx context.Context, listed listings, counts func(*winnowpb.FileRange) bool,
) (ranges int64, _ error) {
	for _, stage := range r.plan.Plan.Stages {
		for _, src := range stage.Scans {
			skip, err := skipping.New(ctx, r.s.statisticsOf(&r.plan), stage, src, wire.ScanNode(stage, src))
			if err != nil {
				return 0, err
			}
			for _, split := range listed[src.ScanId].Splits {
				left, _, err := skip.Apply(split)
				if err != nil {
					return 0, err
				}
				ranges += countRanges(left, counts)
				if !r.s.analysis.Layouts {
					r.ranges.Cover(skip, split, left)
				}
			}
		}
	}
	return ranges, nil
}

func countRanges(split *winnowpb.Split, counts func(*winnowpb.FileRange) bool) (n int64) {
	for _, f := range split.GetFiles() {
		if counts(f) {
			n++
		}
	}
	return n
}
