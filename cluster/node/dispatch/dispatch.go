package dispatch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/text/textorder"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Config holds the components and limits of a query.
type Config struct {
	QueryID        string
	MemoryBytes    int64
	Memory         *budget.Budget // of the statement; nil: no limit
	AllowTransform bool
	WriterBytes    int64 // see planner.Planned
	BatchRows      int64
	Splits         splits.Config
	Set            *connectors.Set
	Machine        *sys.Machine
	Members        member.Members
	Runner         Runner
	Remote         *Remote // reaches the workers that are not this process; nil: there are none
	// Targets are the stores that tasks write to. Those of Set can be views for listing.
	Targets *connectors.Set
	// Needs is a feature that workers must have besides those that the plan shows. It may be zero.
	Needs feature.Feature
	// MayRunHere lets this process run the tasks if there is no worker that can reach their files.
	MayRunHere bool
	// NoWorkers is how long a query waits when no worker is alive.
	NoWorkers time.Duration
	// MaxAttempts bounds the runs of one task that fail, or whose outputs are lost, because of their workers.
	MaxAttempts uint32
	// MaxScanBytes is how many bytes of text all tasks may read; 0 means unlimited.
	MaxScanBytes int64
	// LookupBytes, unless it is 0, ends the query with ErrManyFiles before a scan reads more than so many stored bytes.
	LookupBytes int64
	// ScannedBefore is how many of those bytes earlier plans of the statement have read.
	ScannedBefore int64
	// Read is called with the number of stored bytes that each task has read. If it returns an error, the query fails. It may be nil.
	Read func(bytes int64) error
	// Cache holds the statistics of files and the outputs of earlier tasks. If it is nil, the query uses no cache, also on its workers.
	Cache *diskcache.Cache
	// Fragments enables caching of task outputs.
	Fragments bool
	// Hidden means that the user may not see all data in the files, so their statistics must not influence what the query reads.
	Hidden bool
	// Strict is the setting winnow.strict.
	Strict bool
	// Analysis is set if the query runs only to build these statistics.
	Analysis *skipping.Analysis
	// Indexes has the shared indexes of the scans, by their IDs.
	Indexes map[uint32]*sharedindex.Place
	// Times receives the times that the scans see in files, by their IDs. It may be nil.
	Times map[uint32]*timeindex.Recorder
	// Listed holds, by ID, the listings of the scans that were listed before the query. The others are listed while they are read.
	Listed map[uint32]*splits.Listing
}

// Query is a running plan.
type Query struct {
	cfg    Config
	plan   *winnowpb.Plan
	common *winnowpb.Task // the fields that all tasks share
	q      *queue
	pinned *versions
	damage damage
	needs  needs
	shelf  *shelf
	isOver atomic.Bool // no further task can refute a warning.Doubt

	uploads *uploads

	// These are for the tasks and outputs in this process.
	budget    *budget.Budget
	shared    *op.Shared
	store     *exchange.Store
	storeName string
	x         *rootInputs

	tasks    context.Context // ends when no more tasks are needed
	attempts sync.WaitGroup  // the goroutines of attempts in this process, and those of links
	failures chan error      // has the first error of a task that ends the query

	mu       sync.Mutex
	progress Progress
	listed   map[uint32]*splits.Listing // the scans whose listing is whole
	links    map[string]*link           // by the names of their stores, also those that have ended
	runs     []history.Task             // attempts, in the order of their begin
	toWrite  map[uint32]int64           // bytes by partition; see measure
	readBy   map[string]int64           // bytes by the scheme of their store
}

// New prepares a run of plan.
func New(plan *winnowpb.Plan, cfg Config) *Query {
	q := &Query{
		cfg: cfg, plan: plan,
		common: &winnowpb.Task{
			QueryId: cfg.QueryID, Session: plan.Session, MemoryBytes: cfg.MemoryBytes, BatchRows: cfg.BatchRows, AllowTransform: cfg.AllowTransform,
		},
		budget: cfg.Memory.Part(cfg.MemoryBytes), shared: op.NewShared(),
		pinned: newVersions(plan), damage: damage{now: cfg.Machine.Now}, failures: make(chan error, 1),
		progress: firstProgress(plan, cfg.Listed),
		listed:   map[uint32]*splits.Listing{}, links: map[string]*link{}, readBy: map[string]int64{},
	}
	q.shelf = &shelf{machine: cfg.Machine, room: q.window() / shelfPart}
	q.store = exchange.NewStore(cfg.Machine, q.budget)
	q.x = newRootInputs(plan, q.store)
	q.q = newQueue(newStages(plan, cfg.Remote), cfg.MaxAttempts, time.Now, q)
	q.uploads, q.toWrite = newUploads(q.q.stages, cfg.Targets), map[uint32]int64{}
	q.findCacheable(q.q.stages)
	q.x.drained = q.q.fill
	return q
}

// Run runs plan and passes the root's batches to emit, from one goroutine. It returns when all work of the query in this process has ended.
func (q *Query) Run(ctx context.Context, emit worker.Emit) (err error) {
	slots.GrowStack()
	defer func() {
		if err == nil {
			err = q.damage.err()
		}
		if rerr := errors.Join(q.store.Close(), q.shared.Close(), q.shelf.close()); err == nil {
			err = rerr
		}
		q.budget.Close()
		q.isOver.Store(true)
	}()
	g, gctx := errgroup.WithContext(ctx)
	tasks, stopTasks := context.WithCancel(gctx)
	defer stopTasks()
	if len(q.plan.Stages) > 1 {
		g.Go(func() error { return q.runStages(tasks) })
	}
	out := newAnswer(q.plan, &q.damage, emit)
	defer out.release()
	rootErr := q.root(gctx, q.plan.Stages[len(q.plan.Stages)-1], q.q.afterDisputes(gctx, out.add))
	if rootErr == nil {
		rootErr = out.end()
	}
	stopTasks()
	err = g.Wait()
	if err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	if rootErr != nil && !(errors.Is(rootErr, context.Canceled) && ctx.Err() != nil) {
		return rootErr
	}
	return context.Cause(ctx)
}

// runStages runs all stages but the root. It returns nil if ctx ends first. The workers are released when it returns, even if the client takes
// long to read the result.
func (q *Query) runStages(ctx context.Context) error {
	var stop context.CancelFunc
	q.tasks, stop = context.WithCancel(ctx)
	defer stop()
	if q.cfg.Remote != nil {
		q.storeName = q.cfg.Remote.storeName(q.cfg.QueryID)
		remove, err := q.cfg.Remote.exchange.Register(q.storeName, q)
		if err != nil {
			return err
		}
		defer remove()
		for _, s := range q.q.stages {
			worker.MergeOutputs(q.store, q.common, s.Stage, q.budget)
		}
	}
	changed := q.followMembers()
	var stages sync.WaitGroup
	var unfinished atomic.Int64
	unfinished.Store(int64(len(q.q.stages)))
	for _, s := range q.q.stages {
		stages.Go(func() {
			if err := q.stage(q.tasks, s); err != nil {
				if q.tasks.Err() == nil {
					q.fail(err)
				}
				return
			}
			if q.x.finish(s.Id); unfinished.Add(-1) == 0 {
				stop()
			}
		})
	}
	err := q.supervise(changed)
	q.q.close()
	stop()
	stages.Wait()
	q.attempts.Wait()
	if err == nil && len(q.failures) > 0 {
		err = <-q.failures
	}
	return err
}

// fail aborts the query with err, unless it has failed already. It does not block.
func (q *Query) fail(err error) {
	select {
	case q.failures <- err:
	default:
	}
}

// root runs the last stage in this process, while its inputs are still being produced.
func (q *Query) root(ctx context.Context, s *winnowpb.Stage, emit worker.Emit) error {
	if len(s.Scans) > 0 {
		return diag.Errorf(diag.Internal, "invalid plan: the root stage must not read files")
	}
	local := &Local{Inputs: q.x, Shared: q.shared, Budget: q.budget, Counters: op.NewCounters(), Root: true}
	if q.cfg.Strict {
		local.Refusal = func() error {
			own := textorder.Judged(local.Counters.Snapshot().WarningList())
			return warning.Refusal(slices.Concat(q.Progress().Stats.WarningList(), own))
		}
	}
	err := q.cfg.Runner.Run(ctx, worker.NewTask(q.common, s, &winnowpb.Assignment{}), local, emit)
	q.note(func(p *Progress) { op.MergeStats(p.Stats, local.Counters.Snapshot()) })
	return err
}

// Slow tells the query that the client is reading the result slowly. Buffered rows are then spilled from memory to disk.
func (q *Query) Slow() error {
	q.shared.Shrink()
	return q.x.slow()
}

// Progress returns a copy of the counters. They include the bytes and rows that running tasks have read.
func (q *Query) Progress() Progress {
	ended := q.isOver.Load()
	q.mu.Lock()
	p := q.progress
	p.Stats = &winnowpb.Stats{}
	op.MergeStats(p.Stats, q.progress.Stats)
	q.mu.Unlock()
	running, splits := q.q.underWay()
	p.Stats.BytesRead, p.Stats.RowsRead = p.Stats.BytesRead+running.BytesRead, p.Stats.RowsRead+running.RowsRead
	p.SplitsRunning, p.BytesDone = splits, min(p.BytesDone+running.BytesDone, p.BytesTotal)
	p.Stats.SpilledBytes += q.store.Spilled()
	p.Stats.PeakMemory = max(p.Stats.PeakMemory, q.budget.Peak())
	isDecided := func(w warning.Warning) bool { return ended || !w.IsDoubt() }
	p.Stats.SetWarnings(p.Stats.WarningList().Where(isDecided).Settled())
	warnOfTotals(p.Stats)
	return p
}

// CopyStats copies the Stats of a Progress. proto.Clone would first set up reflection, which shows in the time of a
// short command.
func CopyStats(stats *winnowpb.Stats) *winnowpb.Stats {
	copied := &winnowpb.Stats{}
	op.MergeStats(copied, stats)
	copied.SetWarnings(stats.WarningList()) // as they are, since merging joins similar ones
	return copied
}

// warnOfTotals adds the warnings whose texts depend on what all tasks have found.
func warnOfTotals(stats *winnowpb.Stats) {
	var found warning.List
	for _, file := range slices.Sorted(maps.Keys(stats.BadTexts)) {
		n, what := stats.BadTexts[file], "1 string in "+file+" is"
		if n != 1 {
			what = fmt.Sprintf("%d strings in %s are", n, file)
		}
		const text = "%s not UTF-8: for files from Windows, set 'serialization.encoding'='windows-1252' in SERDEPROPERTIES"
		found.Add(warning.NotUTF8.Newf(text, what).InFile(file).Counting(n))
	}
	for _, h := range stats.Headers {
		if w, ok := op.HeaderWarning(h, stats.Headers); ok {
			found.Add(w)
		}
	}
	stats.Headers = nil
	stats.SetWarnings(textorder.Judged(stats.WarningList()))
	stats.Warn(found...)
}

func (q *Query) note(f func(*Progress)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f(&q.progress)
}

// Warn adds a warning to the result.
func (q *Query) Warn(w warning.Warning) {
	q.note(func(p *Progress) { p.Stats.Warn(w) })
}
