package dispatch

import (
	"cmp"
	"context"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// taskMaker turns the splits of one scan into tasks while the listing continues.
type taskMaker struct {
	q       *Query
	stage   *stageState
	src     *winnowpb.ScanSource
	skip    *skipping.Scan
	balance *balance
	job     *jobTasks // nil for an ordinary scan
	ahead   bool      // what the tasks read is announced before they begin
	overlap int       // see overlapOf
	least   int64     // see leastTaskBytes
	index   uint32    // of the next task
	needed  int       // the highest protocol that a split has needed
	charged int64     // the bytes that count against Config.LookupBytes

	open      load
	held      []load // they wait for room in the backlog, or their sizes depend on how much more is listed
	heldFiles int
	loading   []loadingTask
	growth    *growth
	forecast  forecast
	counts    []arrow.Record // see addCounts
}

// load is what one task reads, unless it is halved or joined with others.
type load struct {
	splits []*winnowpb.Split // without the skipped files
	bytes  int64             // with them
	reads  uint64            // see readsOf
	half   bool              // its sequence waits for it, so it needs a task of its own
}

// listingPatience is the longest time that slots stay idle while a slow listing reveals how large the scan is.
const listingPatience = 20 * time.Millisecond

// run makes the tasks for all splits of a listing, as fast as tasks start. It gives up when failed is closed.
func (m *taskMaker) run(ctx context.Context, failed <-chan struct{}, listed <-chan *winnowpb.Split) error {
	m.forecast = newForecast(m.src, m.q.cfg.Listed[m.src.ScanId])
	m.growth = &growth{
		queue: m.q.q, balance: m.balance, files: m.q.affordableFiles(), open: map[*taker]*growing{},
		emit: func(it *taskState) { m.queue(ctx, it) },
	}
	tick := time.NewTicker(listingPatience)
	defer tick.Stop()
	defer m.abandonLoading()
	for !m.balance.complete || len(m.held) > 0 {
		next, starved := listed, false
		if m.balance.complete || m.isFull() {
			next = nil
		}
		select {
		case split, more := <-next:
			if !more {
				m.endListing()
			} else if err := m.take(split); err != nil {
				return err
			}
		case <-m.firstLoaded():
			m.queueLoaded(ctx)
		case <-m.stage.backlog.shrunk:
		case <-tick.C:
			if m.q.q.hasFreeSlots() {
				starved = len(listed) == 0
				m.growth.closeOlder(growthPatience)
			}
		case <-failed:
			return cmp.Or(context.Cause(ctx), context.Canceled)
		}
		if err := m.release(ctx, starved || m.balance.complete); err != nil {
			return err
		}
	}
	m.growth.closeOlder(0)
	for len(m.loading) > 0 {
		m.queueLoaded(ctx)
	}
	return m.commitCounts()
}

// isFull reports whether the listing has to wait.
func (m *taskMaker) isFull() bool { return max(m.heldFiles, len(m.held)) >= m.q.window() }

func (m *taskMaker) endListing() {
	m.closeLoad()
	m.balance.complete = true
	m.q.note(m.forecast.end)
}

// needFeaturesFor keeps the remaining tasks away from the workers that are too old for the files of split.
func (m *taskMaker) needFeaturesFor(split *winnowpb.Split) {
	if protocol := feature.NeededFor(split); protocol > m.needed {
		m.needed = protocol
		m.q.need(protocol)
	}
}

// take adds the files of split that cannot be skipped to the open load.
func (m *taskMaker) take(split *winnowpb.Split) error {
	if hasWorkers := m.q.cfg.Remote != nil; hasWorkers {
		m.needFeaturesFor(split)
	}
	m.open.bytes += splits.StoredBytes(split)
	if m.open.splits == nil {
		m.open.reads = readsOf(split) // the same whichever of its files are skipped
	}
	rest, err := m.toRead(split)
	if err != nil {
		return err
	}
	if rest != nil {
		m.open.splits = append(m.open.splits, rest)
		m.balance.listed(rest)
	}
	if m.open.bytes >= m.least {
		m.closeLoad()
	}
	m.balance.long = m.balance.long || m.isFull()
	m.q.note(func(p *Progress) { m.forecast.add(p, split, rest, m.balance.long) })
	return nil
}

func (m *taskMaker) closeLoad() {
	if m.open.bytes > 0 || m.open.splits != nil {
		m.held = append(m.held, m.open)
		m.heldFiles += countFiles(m.open.splits)
	}
	m.open = load{}
}

// release makes the tasks of the held loads until the backlog is full. Unless all is set, it also stops at the first
// load that would be halved.
func (m *taskMaker) release(ctx context.Context, all bool) error {
	if mayBeStopped := m.q.cfg.LookupBytes > 0 && !m.balance.complete; mayBeStopped && !m.isFull() {
		return nil // what a stopped lookup has read is wasted
	}
	for len(m.held) > 0 && m.q.q.wantsTasks(m.stage, m.q.window()) {
		next := m.held[0]
		if !all && m.balance.tooLarge(next.splits) {
			break
		}
		m.held[0] = load{}
		m.held = m.held[1:]
		m.heldFiles -= countFiles(next.splits)
		if next.splits == nil {
			m.index++ // the index seeds rand(), whose values must not depend on skipping
		} else if err := m.add(ctx, next, &sequence{first: m.index}); err != nil {
			return err
		}
	}
	return nil
}

// add queues the tasks that read l, except for those whose output is in the fragment cache.
func (m *taskMaker) add(ctx context.Context, l load, order *sequence) error {
	it := &taskState{stage: m.stage, index: m.index, splits: l.splits, reads: l.reads, skip: m.skip, order: order}
	reused, err := m.q.reuse(it)
	if err != nil {
		return err
	}
	if !reused {
		if halves := m.halves(it); halves != nil {
			m.q.note(func(p *Progress) { p.SplitsTotal++ })
			if err := m.add(ctx, load{splits: halves[:1], reads: l.reads, half: true}, order); err != nil {
				return err
			}
			return m.add(ctx, load{splits: halves[1:], reads: l.reads, half: true}, order)
		}
	}
	it.work = m.balance.assigned(l.splits)
	m.index++
	switch {
	case reused:
		m.q.note(func(p *Progress) { p.BytesTotal -= splits.StoredBytes(l.splits...) })
		if !m.stage.revocable {
			return m.q.shelf.put(it, false)
		}
	case m.balance.grows && m.index > growAfter && !l.half && !m.balance.seesTasks():
		m.growth.add(it)
	default:
		m.growth.closeOlder(0) // one slot reads the files in their order
		m.queue(ctx, it)
	}
	return nil
}

// halves returns the two splits that are read in place of the task, or nil if the task runs as it is. A split that an
// earlier query has halved is halved again, because the fragment cache may have the outputs of its parts.
func (m *taskMaker) halves(it *taskState) []*winnowpb.Split {
	if it.holder != 0 {
		return nil
	}
	before := it.cached.WasHalved()
	mustHalve := before || m.hasTooManyBlocks(it.splits)
	if !mustHalve && (!m.balance.tooLarge(it.splits) || m.isQuickFromCache(it.splits[0])) {
		return nil
	}
	halves := m.balance.groups.Halves(it.splits[0])
	if halves != nil && !before {
		it.cached.NoteHalved()
	}
	return halves
}

// isQuickFromCache reports whether further tasks for split would cost more than its end delays the scan. It looks at the
// last file, which is usually the newest.
func (m *taskMaker) isQuickFromCache(split *winnowpb.Split) bool {
	if m.q.cfg.Remote != nil || split.Caching == nil || len(split.Files) < 2 || !m.balance.isSmallIfCached(split) {
		return false
	}
	split = m.skip.Rejoin(split)
	return scan.HasCachedColumns(m.q.cfg.Cache, wire.ScanNode(m.stage.Stage, m.src), split.Files[len(split.Files)-1])
}

func (m *taskMaker) queueNow(ctx context.Context, it *taskState) {
	gatherSummaries(it.splits)
	node := wire.ScanNode(m.stage.Stage, m.src)
	merges := m.stage.Root.GetWrite().GetConcatenate()
	if merges {
		m.overlap = min(m.overlap, m.q.overlapOfMerge(splits.StoredBytes(it.splits...)))
		m.q.q.setOverlap(m.stage, m.overlap)
	} else if m.overlap > 0 && scan.PlansReads(m.q.cfg.Set, node.GetScan(), it.splits[0]) {
		m.q.q.setOverlap(m.stage, m.overlap)
	}
	if m.ahead && !merges { // a merge sends its own requests, whose responses tell it the keys of the files
		ctx, it.endExpecting = context.WithCancel(meter.For(ctx, meter.Scan))
		for _, split := range it.splits {
			scan.Expect(ctx, m.q.cfg.Set, m.q.cfg.Cache, node, split)
		}
	}
	if m.job != nil {
		it.job, it.order = m.job, &m.job.order
	}
	m.q.q.add(it)
}
