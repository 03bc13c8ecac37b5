// Package dispatch runs the stages of one plan on the workers that are alive. Free slots pull tasks. If a worker is lost, its tasks run again
// elsewhere, and a slow task gets a second copy. Only the first complete attempt of a task is committed, so no row is lost or doubled.
//
// Read Run first.
package dispatch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/fragmentcache"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/skipping"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/cluster/worker"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Runner runs one attempt of a task on worker w and passes its output to emit. inputs serves tasks that run in this process. Run returns when the
// attempt has ended. The error is of kind Lost or Unavailable if the worker has failed and not the task.
type Runner interface {
	Run(ctx context.Context, w member.Worker, t *winnowpb.Task, q *Local, emit worker.Emit) (*winnowpb.Stats, error)
}

// Local is the state that tasks in this process share during one query.
type Local struct {
	Inputs op.Inputs
	Shared *op.Shared
	Budget *op.Budget
}

// Config has the parts and limits of a query.
type Config struct {
	QueryID         string
	MemoryBytes     int64
	Memory          *op.Budget // of all queries in this process; nil: no limit
	AllowTransform  bool
	ExchangeAddress string // where workers elsewhere fetch stage outputs
	BatchRows       int64
	Splits          splits.Config
	Set             *connectors.Set
	Machine         *sys.Machine
	Members         member.Members
	Runner          Runner
	// NoWorkers is how long a query waits when no worker is alive.
	NoWorkers time.Duration
	// MaxAttempts bounds the runs of one task that are lost with their workers.
	MaxAttempts uint32
	// MaxScanBytes is how many bytes of text all tasks may read; 0 for any number.
	MaxScanBytes int64
	// ScannedBefore is how many of those bytes earlier plans of the statement have read.
	ScannedBefore int64
	// Read is called with the number of stored bytes that each task has read. Its error ends the query. It may be nil.
	Read func(bytes int64) error
	// Cache has the statistics of files and the outputs of earlier tasks. If it is nil, the query uses no cache, also on its workers.
	Cache *diskcache.Cache
	// Fragments: the outputs of tasks are cached.
	Fragments bool
	// Hidden: the user may not see all that the files have, so their statistics must not decide what the query reads.
	Hidden bool
	// Analyze: the query runs only to build the statistics of the columns that it reads.
	Analyze bool
	// Listed has, by ID, the scans that were listed before the query. The others are listed while they are read.
	Listed map[uint32]*splits.Listing
}

// Query is a plan under way.
type Query struct {
	cfg    Config
	plan   *winnowpb.Plan
	x      *exchange
	q      *queue
	local  *Local
	pinned *versions
	damage damage
	cancel context.CancelCauseFunc

	mu       sync.Mutex
	progress Progress
	listed   map[uint32]*splits.Listing // the scans whose listing is whole
	seen     []string                   // workers seen, for the error when none is left
	runs     []history.Task             // attempts, in the order of their begin
	readBy   map[string]int64           // bytes by the scheme of their store
}

// Progress is how far a query is.
type Progress struct {
	SplitsTotal, SplitsDone int
	Listing                 bool // more splits may come
	Stats                   *winnowpb.Stats
}

// Run runs plan and passes the root's batches to emit, from one goroutine. It returns when all work of the query has ended.
func (q *Query) Run(ctx context.Context, emit worker.Emit) (err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	q.cancel = cancel
	defer func() {
		if err == nil {
			err = q.damage.err()
		}
		if rerr := errors.Join(q.x.release(), q.local.Shared.Close()); err == nil {
			err = rerr
		}
		q.local.Budget.Close()
	}()
	g, gctx := errgroup.WithContext(ctx)
	slots, stopSlots := context.WithCancel(gctx)
	defer stopSlots()
	g.Go(func() error { return q.manage(slots) })
	last := len(q.plan.Stages) - 1
	for _, s := range q.plan.Stages[:last] {
		g.Go(func() error {
			err := q.stage(slots, s)
			q.x.finish(s.Id, err)
			if slots.Err() != nil {
				return nil // stopped, since the root has enough or another stage failed
			}
			return err
		})
	}
	out := newAnswer(q.plan, &q.damage, emit)
	defer out.release()
	rootErr := q.root(gctx, q.plan.Stages[last], out.add)
	if rootErr == nil {
		rootErr = out.end()
	}
	stopSlots()
	err = g.Wait()
	if err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	if rootErr != nil && !(errors.Is(rootErr, context.Canceled) && ctx.Err() != nil) {
		return rootErr
	}
	return context.Cause(ctx)
}

// New prepares a run of plan.
func New(plan *winnowpb.Plan, cfg Config) *Query {
	budget := cfg.Memory.Query(cfg.MemoryBytes)
	x := newExchange(len(plan.Stages), &outputStore{machine: cfg.Machine, budget: budget})
	for stage, by := range readers(plan) {
		x.stages[stage].once = len(by) == 1 && int(by[0]) == len(plan.Stages)-1
	}
	q := newQueue(len(plan.Stages), cfg.Machine.Now, x.full)
	x.drained = q.signal
	return &Query{
		cfg: cfg, plan: plan, x: x, q: q,
		local:    &Local{Inputs: x, Shared: op.NewShared(), Budget: budget},
		pinned:   newVersions(plan),
		damage:   damage{now: cfg.Machine.Now},
		progress: Progress{Stats: &winnowpb.Stats{}},
		listed:   map[uint32]*splits.Listing{},
		readBy:   map[string]int64{},
	}
}

// readers returns for each stage the stages that read it, one entry per reading operator.
func readers(plan *winnowpb.Plan) map[uint32][]uint32 {
	out := map[uint32][]uint32{}
	for _, s := range plan.Stages {
		for _, in := range inputs(s.Root) {
			out[in] = append(out[in], s.Id)
		}
	}
	return out
}

// Slow is called when the reader of the result is slow. Waiting rows then move from memory to disk.
func (q *Query) Slow() error { return q.x.slow() }

// Progress returns a copy of the counters.
func (q *Query) Progress() Progress {
	q.mu.Lock()
	defer q.mu.Unlock()
	p := q.progress
	p.Stats = &winnowpb.Stats{}
	op.MergeStats(p.Stats, q.progress.Stats)
	p.Stats.SpilledBytes += q.x.kept.spilled()
	p.Stats.PeakMemory = max(p.Stats.PeakMemory, q.local.Budget.Peak())
	for _, file := range slices.Sorted(maps.Keys(p.Stats.BadTexts)) {
		what := "1 text of " + file + " is"
		if n := p.Stats.BadTexts[file]; n != 1 {
			what = fmt.Sprintf("%d texts of %s are", n, file)
		}
		p.Stats.Warnings = append(p.Stats.Warnings, what+" not UTF-8: 'serialization.encoding'='windows-1252' in the SerDe's properties reads those of Windows")
	}
	return p
}

// Output returns the output of a stage for a partition to another worker, in the order in which it was written. task selects one task by its
// position in the order of commits; nil: all tasks.
func (q *Query) Output(ctx context.Context, stage, partition uint32, task *uint32) (op.Operator, error) {
	if int(stage) >= len(q.plan.Stages) {
		return nil, diag.Errorf(diag.Protocol, "query %s has no stage %d", q.cfg.QueryID, stage)
	}
	if task != nil {
		return q.x.task(stage, partition, int(*task), nil), nil
	}
	out, err := q.x.Open(ctx, stage, partition, nil, false)
	if err != nil {
		return nil, err
	}
	return out[0], nil
}

// ID returns the ID of the query that workers use.
func (q *Query) ID() string { return q.cfg.QueryID }

func (q *Query) note(f func(*Progress)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f(&q.progress)
}

// root runs the last stage here, while its inputs are still being made.
func (q *Query) root(ctx context.Context, s *winnowpb.Stage, emit worker.Emit) error {
	if len(s.Scans) > 0 {
		return diag.Errorf(diag.Internal, "the root stage reads files")
	}
	t := q.task(&taskState{stage: s}, 0)
	stats, err := q.cfg.Runner.Run(ctx, member.Worker{}, t, q.local, emit)
	if stats != nil {
		q.note(func(p *Progress) { op.MergeStats(p.Stats, stats) })
	}
	return err
}

func (q *Query) task(it *taskState, number uint32) *winnowpb.Task {
	return &winnowpb.Task{
		QueryId: q.cfg.QueryID, Stage: withoutScans(it.stage), Index: it.index, Attempt: number, Splits: it.splits,
		Session: q.plan.Session, MemoryBytes: q.cfg.MemoryBytes, ExchangeAddress: q.cfg.ExchangeAddress,
		BatchRows: q.cfg.BatchRows, AllowTransform: q.cfg.AllowTransform,
		AttemptId:  fmt.Sprintf("%s-%d-%d-%d", q.cfg.QueryID, it.stage.Id, it.index, number),
		InputTasks: it.inputs,
	}
}

// withoutScans returns s without its partition lists. Tasks get their files in splits, and every message would repeat the lists.
func withoutScans(s *winnowpb.Stage) *winnowpb.Stage {
	return &winnowpb.Stage{Id: s.Id, Root: s.Root, Schema: s.Schema, Output: s.Output, Tasks: s.Tasks, Limited: s.Limited}
}

// stage waits for the stages that s reads, queues its tasks and waits for them.
func (q *Query) stage(ctx context.Context, s *winnowpb.Stage) error {
	pending := pending{inputs: map[uint32]uint32{}}
	for _, in := range inputs(s.Root) {
		n, err := q.x.count(ctx, in)
		if err != nil {
			return err
		}
		pending.inputs[in] = uint32(n)
	}
	if s.Tasks == 0 {
		var err error
		if pending.outputs, err = q.fragments(s); err != nil {
			return err
		}
		defer pending.outputs.Close()
		if err := q.scanTasks(ctx, s, &pending); err != nil {
			return err
		}
	}
	for i := range s.Tasks {
		if err := pending.add(q, ctx, s, i, nil); err != nil {
			return err
		}
	}
	return pending.wait(ctx, q, s.Id)
}

// scanTasks makes tasks of the splits while the listing continues.
func (q *Query) scanTasks(ctx context.Context, s *winnowpb.Stage, pending *pending) error {
	var index uint32
	least := q.leastTaskBytes(s)
	scans := scanNodes(s.Root, map[uint32]*winnowpb.Scan{})
	for _, src := range s.Scans {
		q.note(func(p *Progress) { p.Listing = true })
		pending.ahead = q.readsAll(s, scans[src.ScanId])
		var err error
		if pending.skip, err = q.skipper(ctx, s, src); err != nil {
			return err
		}
		out := make(chan *winnowpb.Split, 64)
		l := &splits.Listing{}
		g, gctx := errgroup.WithContext(ctx)
		g.Go(func() error { return q.list(gctx, src, scans[src.ScanId], l.Warn, out) })
		g.Go(func() error { // ends with the listing
			var task []*winnowpb.Split
			bytes := int64(0)
			add := func() (err error) { // a task with nothing left to read still uses up its index, which seeds rand()
				if task != nil {
					err = pending.add(q, ctx, s, index, task)
				}
				index, task, bytes = index+1, nil, 0
				return err
			}
			for split := range foreseen(pending.skip, out) {
				if err := q.pinned.pin(src.Table, split); err != nil {
					return err
				}
				l.Splits = append(l.Splits, split)
				for _, f := range split.Files {
					bytes += f.Length
				}
				if task == nil {
					pending.reads = readsOf(split) // the same whichever of its files are skipped
				}
				if split, err := q.toRead(pending.skip, split); err != nil {
					return err
				} else if split != nil {
					task = append(task, split)
				}
				if bytes < least {
					continue
				}
				if err := add(); err != nil {
					return err
				}
			}
			if bytes > 0 || task != nil {
				return add()
			}
			return nil
		})
		if err := g.Wait(); err != nil {
			return err
		}
		q.note(func(p *Progress) {
			p.Listing = false
			q.listed[src.ScanId] = l
		})
	}
	return nil
}

// A broadcast input of more than this part of a query's memory may be spilled.
const broadcastPart = 4

// leastTaskBytes returns how many bytes of files a task of s should read at least. Each task reads a spilled broadcast input anew. If it reads
// several times as much of its own, the work does not grow with the product of both.
func (q *Query) leastTaskBytes(s *winnowpb.Stage) (least int64) {
	for _, in := range inputs(s.Root) {
		if n := q.x.bytes(in); q.cfg.MemoryBytes > 0 && n > max(q.cfg.MemoryBytes/broadcastPart, 1<<20) {
			least += 4 * n
		}
	}
	return least
}

// readsAll reports whether this process reads all files of a scan. With a limit, or a join that can skip files, it does not.
func (q *Query) readsAll(s *winnowpb.Stage, scan *winnowpb.Scan) bool {
	here := !slices.ContainsFunc(q.cfg.Members.Workers(), func(w member.Worker) bool { return w.Address != "" })
	return here && !s.Limited && scan.Limit == 0 && !joins(s.Root)
}

func joins(n *winnowpb.Node) bool { return n.GetJoin() != nil || slices.ContainsFunc(n.Inputs, joins) }

// list sends the splits of src to out and closes it. It calls warn for each warning.
func (q *Query) list(ctx context.Context, src *winnowpb.ScanSource, scan *winnowpb.Scan, warn func(string), out chan<- *winnowpb.Split) error {
	both := func(text string) {
		warn(text)
		q.warn(text)
	}
	known := q.cfg.Listed[src.ScanId]
	if known == nil {
		return splits.List(ctx, q.cfg.Set, src, scan, q.cfg.Splits, both, out)
	}
	defer close(out)
	for _, text := range known.Warnings() {
		both(text)
	}
	for _, split := range known.Splits {
		select {
		case out <- split:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Listed returns the listings of all scans of the plan by ID. It returns nil if one is incomplete because the query ended before.
func (q *Query) Listed() map[uint32]*splits.Listing {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, s := range q.plan.Stages {
		for _, src := range s.Scans {
			if q.listed[src.ScanId] == nil {
				return nil
			}
		}
	}
	return maps.Clone(q.listed)
}

// ScanNodes returns the scans of a plan's stages by ID.
func ScanNodes(plan *winnowpb.Plan) map[uint32]*winnowpb.Scan {
	into := map[uint32]*winnowpb.Scan{}
	for _, s := range plan.Stages {
		scanNodes(s.Root, into)
	}
	return into
}

func (q *Query) warn(text string) {
	q.note(func(p *Progress) { op.MergeStats(p.Stats, &winnowpb.Stats{Warnings: []string{text}}) })
}

// inputs returns the stages that n's operators read.
func inputs(n *winnowpb.Node) (out []uint32) {
	eachNode(n, func(n *winnowpb.Node) {
		if x := n.GetExchange(); x != nil {
			out = append(out, x.Stage)
		}
	})
	return out
}

func scanNodes(n *winnowpb.Node, into map[uint32]*winnowpb.Scan) map[uint32]*winnowpb.Scan {
	eachNode(n, func(n *winnowpb.Node) {
		if s := n.GetScan(); s != nil {
			into[s.ScanId] = s
		}
	})
	return into
}

func eachNode(n *winnowpb.Node, f func(*winnowpb.Node)) {
	f(n)
	for _, in := range n.Inputs {
		eachNode(in, f)
	}
}

// pending counts a stage's tasks.
type pending struct {
	items   []*taskState
	inputs  map[uint32]uint32 // the stages that the tasks read, with their numbers of tasks
	ahead   bool              // what the tasks read is announced before they begin
	skip    *skipping.Scan    // of the scan whose tasks are being made
	reads   uint64            // of the task that is being made
	outputs *fragmentcache.Stage
}

// add queues a task, unless the fragment cache has its output.
func (p *pending) add(q *Query, ctx context.Context, s *winnowpb.Stage, index uint32, splits []*winnowpb.Split) error {
	it := &taskState{stage: s, index: index, splits: splits, inputs: p.inputs, reads: p.reads, skip: p.skip}
	p.items = append(p.items, it)
	if reused, err := q.reuse(it, p.outputs); reused || err != nil {
		return err
	}
	it.ctx, it.cancel = context.WithCancel(ctx)
	if p.ahead {
		for _, split := range splits {
			eachNode(s.Root, func(n *winnowpb.Node) {
				if n.GetScan() != nil && n.GetScan().ScanId == split.ScanId {
					scan.Expect(it.ctx, q.cfg.Set, q.cfg.Cache, n, split)
				}
			})
		}
	}
	q.q.add(it)
	return nil
}

// wait waits until the output of each task is committed.
func (p *pending) wait(ctx context.Context, q *Query, stage uint32) error {
	for i := range p.items {
		if _, err := q.x.at(ctx, stage, i); err != nil {
			return err
		}
	}
	return nil
}
