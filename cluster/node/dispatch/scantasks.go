package dispatch

import (
	"context"
	"time"

	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// taskMaker turns the splits of one scan into tasks while the listing continues.
type taskMaker struct {
	q       *Query
	stage   *stageState
	src     *winnowpb.ScanSource
	skip    *skipping.Scan
	balance *balance
	listing splits.Listing
	ahead   bool   // what the tasks read is announced before they begin
	overlap int    // see overlapOf
	least   int64  // see leastTaskBytes
	index   uint32 // of the next task

	open load
	held []load // their sizes depend on how much more is listed
}

// load is what one task reads, unless it is halved.
type load struct {
	splits []*winnowpb.Split // without the skipped files
	bytes  int64             // with them
	reads  uint64            // see readsOf
}

// listingPatience is the longest time that slots stay idle while a slow listing reveals how large the scan is.
const listingPatience = 20 * time.Millisecond

// run makes the tasks for all splits of a listing.
func (m *taskMaker) run(ctx context.Context, listed <-chan *winnowpb.Split) error {
	listed = foreseen(m.skip, listed)
	tick := time.NewTicker(listingPatience)
	defer tick.Stop()
	for {
		var err error
		select {
		case split, more := <-listed:
			if !more {
				m.closeLoad()
				return m.release(ctx, true)
			}
			if err = m.take(split); err == nil {
				err = m.release(ctx, false)
			}
		case <-tick.C:
			err = m.release(ctx, len(listed) == 0 && m.q.q.hasFreeSlots())
		}
		if err != nil {
			return err
		}
	}
}

// take adds the files of split that cannot be skipped to the open load.
func (m *taskMaker) take(split *winnowpb.Split) error {
	if err := m.q.pinned.pin(m.src.Table, split); err != nil {
		return err
	}
	m.listing.Splits = append(m.listing.Splits, split)
	m.open.bytes += splits.StoredBytes(split)
	if m.open.splits == nil {
		m.open.reads = readsOf(split) // the same whichever of its files are skipped
	}
	rest, err := m.q.toRead(m.skip, split)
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
	return nil
}

func (m *taskMaker) closeLoad() {
	if m.open.bytes > 0 || m.open.splits != nil {
		m.held = append(m.held, m.open)
	}
	m.open = load{}
}

// release makes the tasks of the held loads. Unless all is set, it stops at the first load that would be halved.
func (m *taskMaker) release(ctx context.Context, all bool) error {
	for len(m.held) > 0 && (all || !m.balance.tooLarge(m.held[0].splits)) {
		next := m.held[0]
		m.held = m.held[1:]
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
			if err := m.add(ctx, load{splits: halves[:1], reads: l.reads}, order); err != nil {
				return err
			}
			return m.add(ctx, load{splits: halves[1:], reads: l.reads}, order)
		}
		m.queue(ctx, it)
	}
	m.balance.assigned(l.splits)
	m.index++
	return nil
}

// halves returns the two splits that are read in place of the task, or nil if the task runs as it is. A split that an
// earlier query has halved is halved again, because the fragment cache may have the outputs of its parts.
func (m *taskMaker) halves(it *taskState) []*winnowpb.Split {
	before := it.cached.WasHalved()
	if !before && !m.balance.tooLarge(it.splits) {
		return nil
	}
	halves := m.balance.groups.Halves(it.splits[0])
	if halves != nil && !before {
		it.cached.NoteHalved()
	}
	return halves
}

func (m *taskMaker) queue(ctx context.Context, it *taskState) {
	bytes := splits.StoredBytes(it.splits...)
	m.q.note(func(p *Progress) { p.BytesTotal += bytes })
	node := wire.ScanNode(m.stage.Stage, m.src)
	if m.stage.Root.GetWrite().GetConcatenate() {
		m.overlap = min(m.overlap, m.q.overlapOfMerge(bytes))
		m.q.q.setOverlap(m.stage, m.overlap)
	} else if m.overlap > 0 && scan.PlansReads(m.q.cfg.Set, node.GetScan(), it.splits[0]) {
		m.q.q.setOverlap(m.stage, m.overlap)
	}
	if m.ahead {
		ctx, it.endExpecting = context.WithCancel(ctx)
		for _, split := range it.splits {
			scan.Expect(ctx, m.q.cfg.Set, m.q.cfg.Cache, node, split)
		}
	}
	m.q.q.add(it)
}
