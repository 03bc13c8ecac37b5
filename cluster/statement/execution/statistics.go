package execution

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// BuildStatistics builds the statistics of a for the files of t that lack them, and returns a description of the work
// done. The callback must return a query that reads its columns and the event times. allFiles says that it reads the
// whole table.
func (s *Statement) BuildStatistics(
	ctx context.Context, t *catalog.Table, a skipping.Analysis, allFiles bool, query func() (logical.Node, error),
) (outcome string, err error) {
	s.analyzes = true
	a.Index = s.indexOf(t).Open(ctx)
	if s.cache() == nil && a.Index == nil {
		return "", errors.New("statistics are stored in the cache, which is disabled")
	}
	if a.Index != nil {
		a.Index.KeyRanges() // to find out which are intact, before the index changes
	}
	outcome, err = s.analyze(withoutArchived(ctx), t, &a, allFiles, query)
	hasRead := err == nil || (t.Guessed && errors.As(err, new(skipping.NoStatistics))) // as for columnar files
	if a.Index != nil {
		if hasRead {
			err = cmp.Or(s.Guesses.Share(ctx, a.Index), err)
		}
		failed := a.Index.Commit(allFiles && err == nil && !a.PassesOver) // what was built before an error is kept
		failed = cmp.Or(failed, a.Index.CommitKeyRanges(a.KeyRanges...))
		if hasRead && failed != nil {
			return "", failed
		}
		if refusal := a.Index.Refusal(); refusal != nil {
			s.Warn(warning.Statistics.Newf("the index of %s is complete, but its replaced files cannot be deleted yet "+
				"(%v): if a retention policy or a lock keeps them for long, put the index in another bucket",
				t.FullName(), refusal).AsNote())
		}
	}
	if err == nil && !s.checkedSample {
		// Statistics belong to one definition, and a query that names its columns does not get the new ones.
		err = s.Guesses.Revert()
		s.checkedSample = true
	}
	return outcome, err
}

// CheckSample makes ANALYZE find the keys that the sample of t lacks. It reports whether all columns must be read.
func (s *Statement) CheckSample(ctx context.Context, t *catalog.Table) (bool, error) {
	if !t.Guessed || s.checkedSample {
		return false, nil
	}
	return serde.HasRecords(t.Format.Reader()), s.Guesses.ExpectAll(ctx)
}

// HasIndex reports whether the statistics of t go to a shared index.
func (s *Statement) HasIndex(t *catalog.Table) bool { return s.indexOf(t) != nil }

func (s *Statement) analyze(
	ctx context.Context, t *catalog.Table, a *skipping.Analysis, allFiles bool, query func() (logical.Node, error),
) (outcome string, err error) {
	p, err := s.statisticsPlan(ctx, a, query)
	if err != nil {
		return "", err
	}
	if err := s.WillRun(ctx, p.Logical); err != nil { // later plans read the same partitions
		return "", err
	}
	s.continues, s.analysis = true, a
	r := &analysisRun{s: s, table: t, plan: *p, allFiles: allFiles}
	if err := r.run(ctx); err != nil {
		return "", err
	}
	stats := r.plan.Read
	stats.FilesSkipped += r.passedOver
	op.MergeStats(s.Stats, stats)
	if r.unsettled > 0 {
		s.Warn(warning.Statistics.Newf("%s of %s changed a moment ago, so a further change could go unnoticed: "+
			"run ANALYZE again later", countOfFiles(r.unsettled), t.FullName()).AsNote())
	}
	if r.unstored > 0 {
		s.Warn(warning.Statistics.Newf("the statistics of %s of %s were not stored: a file is damaged or has grown, "+
			"the cache is too small or cannot be written", countOfFiles(r.unstored), t.FullName()))
	}
	if files, example, remedy := a.Undivided(); files > 0 {
		s.Warn(warning.Statistics.Newf("%s of %s cannot be divided into blocks, so a match reads the whole file, "+
			"as with %s: %s", countOfFiles(files), t.FullName(), example, remedy).AsNote())
	}
	for _, scan := range s.watch.scans {
		s.watch.adviseSlack(scan, r.farthest, s.Warn)
		if allFiles {
			s.watch.recorders[scan.ID].CloseGaps()
			s.timeIndex(t).With(a.Index).MarkShared()
		}
	}
	if err := s.filterEveryLine(ctx, t, allFiles, query); err != nil {
		return "", err
	}
	if s.checkedSample { // earlier attempts have built most of the statistics
		return "analyzed " + countOfFiles(stats.Files+stats.FilesCached+stats.FilesSkipped), nil
	}
	return fmt.Sprintf("analyzed %s; %d already had statistics", countOfFiles(stats.Files+stats.FilesCached), stats.FilesSkipped), nil
}

// withoutArchived makes listings skip archived objects, unless the session has a rule for them. One such object would
// keep all newer files from getting statistics.
func withoutArchived(ctx context.Context) context.Context {
	values := map[string]string{settings.Archived.Key: settings.ReadRestored}
	maps.Copy(values, settings.FromContext(ctx))
	return settings.NewContext(ctx, values)
}

// filterEveryLine builds the word filters for winnow grep on the path of t, if those of t were built.
// grep also reads the lines that t skips, so it cannot use the latter. The warnings about such lines do not concern t.
func (s *Statement) filterEveryLine(
	ctx context.Context, t *catalog.Table, allFiles bool, query func() (logical.Node, error),
) error {
	if !s.analysis.Text || !(t.Temporary || t.ByPath) || !property.SkipsText(t.Props) {
		return nil
	}
	n, err := query()
	if err != nil {
		return err
	}
	for _, scan := range optimize.Partitions(n) {
		scan.Table, scan.Strict = scan.Table.Clone(), false
		scan.Table.Props, scan.Table.Guessed = property.ForEveryLine(scan.Table.Props), false
	}
	s.analysis.Columns = nil
	p, err := s.PlanAndAdmit(ctx, n)
	if err != nil {
		return err
	}
	return (&analysisRun{s: s, table: t, plan: *p, onlyWords: true, allFiles: allFiles}).run(ctx)
}

func countOfFiles(n int64) string {
	if n == 1 {
		return "1 file"
	}
	return fmt.Sprintf("%d files", n)
}

// statisticsPlan calls query to get the ANALYZE query, plans it and waits for an admission slot.
func (s *Statement) statisticsPlan(
	ctx context.Context, a *skipping.Analysis, query func() (logical.Node, error),
) (*planner.Planned, error) {
	n, err := query()
	if err != nil {
		return nil, err
	}
	for _, scan := range optimize.Partitions(n) {
		if !scan.Table.Guessed { // the query counts each column only to read it, which is no test for NULL
			scan.Table = scan.Table.Clone()
			scan.Table.Props = skipping.WithoutWatches(scan.Table.Props)
		}
	}
	p, err := s.PlanAndAdmit(ctx, n)
	if err != nil {
		return nil, err
	}
	for _, scan := range wire.ScanNodes(p.Plan.Stages...) {
		if why := skipping.WhyNoStatistics(scan, a); why != "" {
			return nil, why
		}
	}
	return p, nil
}
