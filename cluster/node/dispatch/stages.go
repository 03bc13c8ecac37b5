package dispatch

import (
	"context"
	"errors"
	"maps"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// stage waits for the stages that s reads, queues its tasks and waits until each has been committed.
func (q *Query) stage(ctx context.Context, s *stageState) error {
	for _, in := range s.inputs {
		if err := in.wait(ctx); err != nil {
			return err
		}
	}
	listing, endListing := context.WithCancelCause(ctx)
	defer endListing(nil)
	if q.cfg.Remote != nil {
		q.q.arrange(s, endListing)
		if err := q.markDisk(ctx, s); err != nil {
			return err
		}
	}
	if !s.withholds() {
		return q.runTasks(ctx, listing, s)
	}
	shown := make(chan error, 1)
	q.attempts.Go(func() { shown <- q.show(ctx, s) })
	if err := q.runTasks(ctx, listing, s); err != nil {
		return err
	}
	return <-shown
}

// runTasks makes the tasks of s, until the context listing ends, and waits until each has been committed.
func (q *Query) runTasks(ctx, listing context.Context, s *stageState) error {
	if s.Tasks == 0 {
		var err error
		if s.fragments, err = q.fragments(s); err != nil {
			return err
		}
		defer s.fragments.Close()
		if err := q.scanTasks(listing, s); err != nil && !errors.Is(context.Cause(listing), errEnough) {
			return err
		}
	}
	each := q.partitionsPerTask(s)
	shares := q.writerShares(s)
	for i := uint32(0); int(i) < len(shares); i += each {
		q.q.add(&taskState{stage: s, index: i, order: &sequence{first: i}, share: shares[i], partitions: each})
	}
	q.q.seal(s)
	return s.wait(ctx)
}

// scanTasks creates tasks from the splits while the listing continues.
func (q *Query) scanTasks(ctx context.Context, s *stageState) error {
	slots.GrowStack()
	var index uint32
	common := q.newBalance(s)
	for _, src := range s.Scans {
		q.note((*Progress).beginListing)
		skip, err := q.skipper(ctx, s.Stage, src)
		if err != nil {
			return err
		}
		spec := wire.ScanNode(s.Stage, src).GetScan()
		m := &taskMaker{
			q: q, stage: s, src: src, skip: skip, balance: common.forScan(src, spec),
			ahead: q.readsAll(s, spec), overlap: q.overlapOf(s, spec), least: q.leastTaskBytes(s), index: index,
		}
		m.job = newJobTasks(spec, index)
		out := make(chan *winnowpb.Split, 64)
		g, gctx := errgroup.WithContext(ctx)
		files := &feed{q: q, src: src, scan: spec, skip: skip, listing: &splits.Listing{}}
		g.Go(func() error { return files.run(gctx, out) })
		g.Go(func() error {
			slots.GrowStack()
			return m.run(ctx, gctx.Done(), out)
		})
		if err := g.Wait(); err != nil {
			if !m.balance.complete { // with enough rows, the query goes on
				q.note(m.forecast.end)
			}
			return err
		}
		q.note(func(*Progress) { q.listed[src.ScanId] = files.listing })
		if err := m.endJob(ctx, index); err != nil {
			return err
		}
		index = m.index
	}
	return nil
}

// broadcastPart is a divisor: a broadcast input may be spilled to disk if it exceeds 1/broadcastPart of a query's memory.
const broadcastPart = 4

// leastTaskBytes returns the minimum number of file bytes that a task of s should read.
//
// Every task rereads a spilled broadcast input in full. Each task should therefore read several times as many bytes from its own files. That keeps the
// total work from growing with the product of the two input sizes.
//
// A task that writes starts its own files, so it reads at least Config.WriterBytes.
func (q *Query) leastTaskBytes(s *stageState) (least int64) {
	if s.Root.GetWrite() != nil {
		least = q.cfg.WriterBytes
	}
	for _, in := range s.inputs {
		if n := q.q.outputBytes(in); q.cfg.MemoryBytes > 0 && n > max(q.cfg.MemoryBytes/broadcastPart, 1<<20) {
			least += 4 * n
		}
	}
	return least
}

// readsAll reports whether this process is certain to read all files of a scan itself. It is false if there are remote workers, if there is a limit, or
// if there is a join, which can skip files.
func (q *Query) readsAll(s *stageState, scan *winnowpb.Scan) bool {
	here := q.cfg.Remote.AllHere(q.cfg.Members.Workers())
	return here && !s.Limited && scan.Limit == 0 && !scan.ForJob && !joins(s.Root)
}

// Listed returns the listings of all scans of the plan by ID. It returns nil if a listing is incomplete because the query ended early.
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
