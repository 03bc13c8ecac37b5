package dispatch

import (
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/fragmentcache"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/skipping"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// stage waits for the stages that s reads, queues its tasks and waits until each has been committed.
func (q *Query) stage(ctx context.Context, s *stageState) error {
	for _, in := range s.inputs {
		if err := in.wait(ctx); err != nil {
			return err
		}
	}
	var pending pending
	if s.Tasks == 0 {
		var err error
		if pending.outputs, err = q.fragments(s.Stage); err != nil {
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
	q.q.seal(s)
	return s.wait(ctx)
}

// scanTasks creates tasks from the splits while the listing continues.
func (q *Query) scanTasks(ctx context.Context, s *stageState, pending *pending) error {
	var index uint32
	least := q.leastTaskBytes(s)
	scans := scanNodes(s.Root, map[uint32]*winnowpb.Scan{})
	for _, src := range s.Scans {
		q.note((*Progress).beginListing)
		pending.ahead = q.readsAll(s, scans[src.ScanId])
		var err error
		if pending.skip, err = q.skipper(ctx, s.Stage, src); err != nil {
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
				bytes += splits.StoredBytes(split)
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
			p.endListing(q.cfg.Listed[src.ScanId])
			q.listed[src.ScanId] = l
		})
	}
	return nil
}

// broadcastPart is a divisor: a broadcast input may be spilled to disk if it exceeds 1/broadcastPart of a query's memory.
const broadcastPart = 4

// leastTaskBytes returns the minimum number of file bytes that a task of s should read.
//
// Every task rereads a spilled broadcast input in full. Each task should therefore read several times as many bytes from its own files. That keeps the
// total work from growing with the product of the two input sizes.
func (q *Query) leastTaskBytes(s *stageState) (least int64) {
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
	here := !slices.ContainsFunc(q.cfg.Members.Workers(), func(w member.Worker) bool { return !q.cfg.Remote.isHere(w) })
	return here && !s.Limited && scan.Limit == 0 && !joins(s.Root)
}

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

// pending holds the data that the next task of a stage receives besides its splits.
type pending struct {
	ahead   bool           // what the tasks read is announced before they begin
	skip    *skipping.Scan // of the scan whose tasks are being made
	reads   uint64         // of the task that is being made
	outputs *fragmentcache.Stage
}

// add queues a task, unless the fragment cache has its output.
func (p *pending) add(q *Query, ctx context.Context, s *stageState, index uint32, read []*winnowpb.Split) error {
	it := &taskState{stage: s, index: index, splits: read, reads: p.reads, skip: p.skip}
	if reused, err := q.reuse(it, p.outputs); reused || err != nil {
		return err
	}
	bytes := splits.StoredBytes(read...)
	q.note(func(p *Progress) { p.BytesTotal += bytes })
	if p.ahead {
		ctx, it.endExpecting = context.WithCancel(ctx)
		for _, split := range read {
			eachNode(s.Root, func(n *winnowpb.Node) {
				if n.GetScan() != nil && n.GetScan().ScanId == split.ScanId {
					scan.Expect(ctx, q.cfg.Set, q.cfg.Cache, n, split)
				}
			})
		}
	}
	q.q.add(it)
	return nil
}
