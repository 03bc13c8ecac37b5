package dispatch

import (
	"github.com/winnowdb/winnow/cluster/fragmentcache"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// fragments returns the cache of the outputs of the tasks of s, or nil.
func (q *Query) fragments(s *winnowpb.Stage) (*fragmentcache.Stage, error) {
	if !q.cfg.Fragments || q.cfg.Analyze {
		return nil, nil
	}
	return fragmentcache.New(q.cfg.Cache, s, q.plan.Session)
}

// reuse commits the output of a task from the fragment cache. It returns false if the task has to run.
func (q *Query) reuse(it *taskState, outputs *fragmentcache.Stage) (bool, error) {
	if len(it.splits) == 1 {
		it.cached = outputs.Task(it.splits[0])
	}
	if it.cached == nil {
		return false, nil
	}
	holds, err := it.skip.Holds(it.splits[0])
	if err != nil {
		return false, err
	}
	batches, stats := it.cached.Get(holds)
	if stats == nil {
		it.holds = holds
		return false, nil
	}
	out := q.x.kept.output()
	for _, b := range batches {
		if err == nil {
			err = out.add(b.Partition, b.Rows)
		}
		b.Rows.Release()
	}
	if err != nil {
		out.release()
		return false, err
	}
	stats.Nodes = []*winnowpb.NodeStats{{Node: it.stage.Root.Id, Reused: 1}}
	return true, q.commit(it, out, stats)
}

// keepOutput stores the output of the winning attempt of a task in the fragment cache, if that is worth it. The summaries that the task has
// returned are stored by now, and may show that more filters hold than before it ran.
func (it *taskState) keepOutput(out *output, stats *winnowpb.Stats) (err error) {
	if it.cached == nil || stats == nil || !it.cached.Wants(stats, out.bytes) {
		return nil
	}
	var batches []fragmentcache.Batch
	for partition, part := range out.parts {
		for _, b := range part {
			if b.rec == nil {
				return nil // it was spilled, so memory is short
			}
			batches = append(batches, fragmentcache.Batch{Partition: partition, Rows: b.rec})
		}
	}
	holds := it.holds
	if len(stats.Summaries) > 0 {
		if holds, err = it.skip.Holds(it.splits[0]); err != nil {
			return err
		}
	}
	it.cached.Put(holds, batches, stats)
	return nil
}
