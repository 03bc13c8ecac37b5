package execution

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/estimator"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Plan optimises n and splits it into stages, without reading data. afterRule is called with the plan after every rule; it may be nil.
func (s *Statement) Plan(ctx context.Context, n logical.Node, afterRule func(rule string, plan logical.Node)) (*planner.Planned, error) {
	var each func(optimize.Step)
	if afterRule != nil {
		each = func(step optimize.Step) { afterRule(step.Rule, step.Plan) }
	}
	return s.planWith(ctx, n, each, nil)
}

// planWith is like Plan. If parts is not nil, it also runs the subqueries of n whose values determine which data is read.
// It leaves out the rules in off.
func (s *Statement) planWith(
	ctx context.Context, n logical.Node, each func(optimize.Step), parts *firstParts, off ...string,
) (*planner.Planned, error) {
	if s.remoteOnly != nil && s.remote == nil {
		return nil, s.remoteOnly
	}
	var whole logical.Node
	if !s.isPart {
		whole = n
		if err := s.beginListing(ctx, n); err != nil {
			return nil, err
		}
		if err := s.checkGuesses(ctx, n, parts != nil); err != nil {
			return nil, err
		}
		s.adviseOnEpochs(ctx, n)
		s.planMemory.Close()
		s.planMemory = budget.FromContext(ctx).Part(0)
	}
	s.planned = true
	if isTail := s.archives != nil; isTail || s.unshared { // TAIL keeps the positions and the last rows of each scan
		off = append(off, "union")
	}
	s.files = estimator.New(s.stores, s.Splits)
	slots, workers := s.slots(), s.executor.Members.Workers()
	cfg := planner.Config{
		Source: s.partitionSource(), Files: lazyFiles{s: s, willRun: parts != nil},
		Size: s.files.Size, Sizes: s.files.PartitionSizes, Slots: slots,
		Workers: len(workers), BroadcastBytes: s.executor.BroadcastBytes, Statistics: s.files.Statistics,
		RulesOff: append(off, settings.RulesOff.Get(s.Session.Settings)...), EachRule: each, Memory: s.planMemory,
		Local: s.executor.Remote.AllHere(workers), SplitBytes: s.Splits().TargetBytes, IsSheet: s.files.IsSheet,
	}
	cfg.WarnValues = s.Warn
	if !s.hidden {
		cfg.Warn = s.Warn
	}
	if parts != nil {
		cfg.Rows = parts.rows
	}
	p, err := planner.Plan(ctx, n, s.Session, cfg)
	if err != nil && diag.KindOf(err) == diag.BadValue {
		// Pruning tests a condition with a computed bound on all partitions. The join tests it only on the rows that other conditions leave.
		if parts != nil {
			parts.plans, parts.read, parts.failed = nil, &winnowpb.Stats{}, err
		}
		cfg.RulesOff = append(cfg.RulesOff, "bounds")
		s.files.Reset()
		p, err = planner.Plan(ctx, n, s.Session, cfg)
	}
	if err != nil {
		return nil, err
	}
	s.Warnings = s.Guesses.Revise(s.Warnings, whole, p.Logical)
	if s.Report != nil && !s.isPart {
		s.noteGaps(ctx, n)
	}
	if isTail := s.archives != nil; !isTail && !s.isPart { // TAIL has its own position in each file
		allowGrowth(n, p.Plan)
	}
	s.files.Planned(p)
	s.looksUp = isLookup(p)
	if !s.isPart {
		s.sharesGuess = slices.ContainsFunc(optimize.Partitions(p.Logical), func(scan *logical.Scan) bool {
			return scan.ForUnion && scan.Table.Guessed
		})
	}
	p.Plan.Session = wire.SessionProto(s.Session)
	return p, nil
}

// partitionSource returns the catalog in which the latest plan finds partitions.
func (s *Statement) partitionSource() discover.Source {
	warehouse := neededPartitions{cmp.Or[catalog.Warehouse](s.pinned, s.Source), s}
	return discover.Source{
		Warehouse: warehouse, Set: s.stores, Now: s.executor.Machine.Now, Warn: s.Warn, SkipsClosed: s.skipsClosed,
	}
}

// quietPartitionSource is like partitionSource, for a listing beside the scans. It gives no warnings.
func (s *Statement) quietPartitionSource() discover.Source {
	return discover.Source{
		Warehouse: cmp.Or[catalog.Warehouse](s.pinned, s.Source), Set: s.stores, Now: s.executor.Machine.Now,
		Warn: warning.Discard,
	}
}

// slots returns the number of tasks that can run at the same time.
func (s *Statement) slots() (n int) {
	for _, w := range s.executor.Members.Workers() {
		n += w.Slots
	}
	return n
}

// PlanAndAdmit plans n and then waits for an admission slot. Planning may run some of the subqueries in n.
func (s *Statement) PlanAndAdmit(ctx context.Context, n logical.Node) (*planner.Planned, error) {
	if s.pinned == nil && scansTwice(n) {
		defer s.PinPartitions()()
	}
	parts := &firstParts{s: s, read: &winnowpb.Stats{}}
	p, err := s.planWith(ctx, n, nil, parts)
	if err == nil {
		p.Before, p.Read = parts.plans, parts.read
		err = s.admit(ctx, p)
	}
	if kind := diag.KindOf(err); err != nil && parts.failed != nil && (kind == diag.Denied || kind == diag.Limit) {
		return nil, parts.failed // it is the reason why too many partitions would be read
	}
	return p, err
}

// Splits returns the configuration that the statement uses to divide files into splits.
func (s *Statement) Splits() splits.Config {
	cfg := s.SplitsIn(s.snap)
	cfg.Visible.View = s.view
	return cfg
}

// SplitsIn is like Splits, for listings outside the plan. snap decides which files are visible.
func (s *Statement) SplitsIn(snap *catalog.Snapshot) splits.Config {
	cfg := s.executor.Splits
	if bytes, ok := settings.SplitBytes.Lookup(s.Session.Settings); ok {
		cfg.TargetBytes = bytes
		cfg.Balanced = false
	}
	cfg.Visible = &visibility.Filter{Snapshot: snap, SkipsClosed: s.SkipsClosed()}
	if s.folders != nil {
		cfg.Visible.Pending = &s.folders.Pending
	}
	if s.Tracked != nil {
		cfg.Begun = s.Tracked.Started
	}
	return cfg
}

// Inspect returns an doctor.Table for t, which holds everything that is needed to read the table's files.
func (s *Statement) Inspect(t *catalog.Table) doctor.Table {
	return doctor.Table{Table: t, Set: s.Set, Source: s.Source, Splits: s.SplitsIn(s.snap), Disk: s.cache()}
}

// FilesOf returns the data files of t from the listings of the latest plan. So they are the files that its scans read,
// and that a DELETE with this plan removes.
func (s *Statement) FilesOf(ctx context.Context, t *catalog.Table) ([]doctor.File, error) {
	table := s.Inspect(t)
	table.Set, table.Source = s.stores, s.quietPartitionSource()
	return table.Files(ctx)
}

// Estimates returns an estimate of what each scan of p would read. p must be the statement's most recent plan. Estimates lists files but does not open
// them.
func (s *Statement) Estimates(ctx context.Context, p *planner.Planned) ([]estimator.Estimate, error) {
	return s.files.Estimates(ctx, p, s.statisticsOf(p), s.executor.Machine.Now())
}

// Schema returns the schema of n's rows.
func Schema(n logical.Node) *arrow.Schema {
	fields := n.Fields()
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		out[i] = arrow.Field{Name: f.Name, Type: f.T, Nullable: true}
	}
	return arrow.NewSchema(out, nil)
}
