package dispatch

import (
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/cache/fragmentcache"
	"github.com/winnowdb/winnow/cluster/cache/fragmentstore"
	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// findCacheable marks the stages whose outputs may be cached.
func (q *Query) findCacheable(stages []*stageState) {
	if !q.cfg.Fragments || q.cfg.Analysis != nil || q.cfg.Cache == nil {
		return
	}
	for _, s := range stages {
		s.cacheable = fragmentcache.Cacheable(s.Stage)
		if s.cacheable {
			q.askForDigests(s)
		}
	}
}

// fragments returns the fragment cache for the task outputs of stage s, or nil if they are not cached. The inputs of s
// must be complete.
func (q *Query) fragments(s *stageState) (*fragmentcache.Stage, error) {
	if !s.cacheable {
		return nil, nil
	}
	var lookups [][]byte
	for _, id := range fragmentcache.LookupStages(s.Stage) {
		l, err := q.lookup(q.q.stages[id])
		if l == nil {
			return nil, err
		}
		lookups = append(lookups, l)
	}
	return fragmentcache.New(q.cfg.Cache, s.Stage, q.plan.Session, lookups)
}

// reuse commits the output of a task from the fragment cache of this process. It returns false if the task has to run,
// if only to reuse what its holder has.
func (q *Query) reuse(it *taskState) (bool, error) {
	if it.stage.fragments == nil {
		return false, nil
	}
	it.cached = make(fragmentcache.Tasks, len(it.splits))
	if len(it.splits) > 1 {
		return false, nil
	}
	cached, err := it.stage.fragments.Task(it.splits[0], it.skip)
	if cached == nil || err != nil {
		return false, err
	}
	f := cached.Get()
	it.cached[0], it.holder = cached, cached.Holder()
	if f == nil {
		return false, nil
	}
	defer f.Release()
	return q.commitFragment(it, f)
}

// commitFragment commits f as the output of a task that has not run. It returns false if the stage is revoked.
func (q *Query) commitFragment(it *taskState, f *fragmentstore.Fragment) (bool, error) {
	id, ok := q.q.addDone(it)
	if !ok {
		return false, nil
	}
	out := q.store.NewOutput()
	if err := q.replay(it, f, out); err != nil {
		out.Release()
		return false, err
	}
	return true, q.commit(it, place{id: id}, out)
}

// replay adds the rows of f to out, and counts the task.
func (q *Query) replay(it *taskState, f *fragmentstore.Fragment, out *exchange.Output) error {
	f.Stats.Splits++ // as worker.Run does
	if isPartitioned := it.stage.Output.Kind != winnowpb.Output_HASH || !f.IsMixed(); isPartitioned {
		for _, b := range f.Batches {
			if err := out.Add(uint32(max(b.Partition, 0)), b.Rows); err != nil {
				return err
			}
		}
		return q.count(it, f.Stats, 0)
	}
	base := op.Env{Mem: memory.DefaultAllocator, Machine: q.cfg.Machine, Set: q.cfg.Set, BatchRows: fragmentstore.MixedRows}
	task := worker.NewTask(q.common, it.stage.Stage, &winnowpb.Assignment{Index: it.index})
	env, err := worker.NewEnv(q.tasks, base, task, nil, nil, q.budget, op.NewCounters())
	if err != nil {
		return err
	}
	if err := worker.Replay(env, f, out.Add); err != nil {
		return err
	}
	return q.count(it, env.Counters.Snapshot(), 0)
}

// useCache lets an attempt that is about to start reuse and store fragments. The queue is locked.
func (q *Query) useCache(a *attempt) {
	s := a.task.stage
	if s.revoked { // it may read other rows than those in the key
		return
	}
	a.cached = a.task.cached
	if a.link == nil || !a.link.release.IsCurrent() {
		return
	}
	a.Fragments = a.cached.Keys(a.taker.seed)
	if q.cfg.Remote.KeepSmall {
		for _, key := range a.Fragments {
			key.ReturnBytes = 0
		}
	}
	if s.bytes <= fragmentstore.LargestLookup {
		a.DigestSalt = s.salt
	}
}

// localFragments implements worker.Fragments for an attempt in this process. It stores each fragment at once, so that
// those of a long task do not pile up, and before that the file statistics on which its key depends.
type localFragments struct {
	*attempt
	top *op.BoundShare
}

// Get finds nothing, because reuse has looked already.
func (localFragments) Get(int) *fragmentstore.Fragment { return nil }

func (f localFragments) Room(split int) int64 { return f.cached[split].Room() }

func (f localFragments) Put(split int, stats *winnowpb.Stats, m *fragmentstore.Encoded) error {
	if len(stats.Summaries) > 0 {
		f.task.skip.Store(f.Splits[split], stats.Summaries)
	}
	f.task.stage.fragments.NoteWarnings(stats)
	switch {
	case f.top != nil && f.top.Borrowed:
		f.cached[split].NoteDeferred()
	case m != nil:
		return f.cached[split].Put(m)
	}
	return nil
}
