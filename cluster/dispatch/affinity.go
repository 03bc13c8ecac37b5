package dispatch

import (
	"math"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// patience is how long a worker must be idle, and a task must wait, before the worker steals the task from its busy owner. Tasks whose columns are
	// cached are short, so their owner often finishes before another worker could have parsed their files. The delay also gives the tasks of a listing
	// time to arrive.
	patience = 25 * time.Millisecond
	// An idle worker examines the waiting tasks of at most victims workers, and at most ranked tasks from the end of each worker's list.
	victims = 16
	ranked  = 16
)

// readsOf returns a key that identifies the files of a split: its first pack, or else its first range.
func readsOf(split *winnowpb.Split) uint64 {
	for _, f := range split.Files {
		if f.Pack != 0 {
			return f.Pack
		}
	}
	f := split.Files[0]
	return xxh3.HashStringSeed(f.Path, uint64(f.Offset))
}

// owners sends the tasks that read the same files to the same worker in every query, because it may have their columns in its cache. That worker
// is the task's owner, which is chosen by rendezvous hashing: if a worker comes or goes, no task moves between the others. Each worker owns a share
// in proportion to its slots.
type owners struct {
	all     []*taker
	slots   int // of all
	classes []class
}

// class groups the workers that have the same number of slots. Their hashes can be compared without a logarithm.
type class struct {
	slots  int
	seeds  []uint64
	takers []*taker
}

func newOwners(takers []*taker) owners {
	o := owners{all: takers}
	for _, t := range takers {
		i := slices.IndexFunc(o.classes, func(c class) bool { return c.slots == t.slots() })
		if i < 0 {
			i, o.classes = len(o.classes), append(o.classes, class{slots: t.slots()})
		}
		c := &o.classes[i]
		c.seeds, c.takers, o.slots = append(c.seeds, t.seed), append(c.takers, t), o.slots+t.slots()
	}
	return o
}

// of returns the owner of a task; nil if any worker will do.
func (o owners) of(it *taskState) *taker {
	if it.reads == 0 || len(o.all) < 2 {
		return nil
	}
	return o.best(it)
}

// best returns the worker with the highest rank for a task; nil if there are no workers.
func (o owners) best(it *taskState) (owner *taker) {
	for _, c := range o.classes {
		best, most := 0, uint64(0)
		for i, seed := range c.seeds {
			if h := mix(seed, it.reads); h > most {
				best, most = i, h
			}
		}
		if t := c.takers[best]; owner == nil || rank(t, it) > rank(owner, it) {
			owner = t
		}
	}
	return owner
}

// mix returns the hash of a worker and a task.
func mix(seed, reads uint64) uint64 {
	h := (seed ^ reads) * 0x9e3779b97f4a7c15
	return (h ^ h>>32) * 0xd6e8feb86659fd93
}

// rank returns the logarithm of a hash between 0 and 1, weighted by the worker's slots.
func rank(t *taker, it *taskState) float64 {
	return math.Log((float64(mix(t.seed, it.reads)>>11)+0.5)/(1<<53)) / float64(t.slots())
}

// waitingTasks holds the waiting tasks of a stage, in the order in which they were added.
type waitingTasks struct {
	anywhere []*taskState
	owned    map[*taker][]*taskState // without empty lists
	count    int
}

// push adds a task of owner, which is nil if any worker will do.
func (w *waitingTasks) push(owner *taker, it *taskState) {
	w.count++
	if owner == nil {
		w.anywhere = append(w.anywhere, it)
		return
	}
	if w.owned == nil {
		w.owned = map[*taker][]*taskState{}
	}
	w.owned[owner] = append(w.owned[owner], it)
}

// take removes and returns the task that t should run next, or nil if there is none. A worker takes its own tasks in order. If it has none, it steals
// one of the tasks that a busy worker would reach last, and tends to choose the same tasks each time.
func (w *waitingTasks) take(t *taker, now time.Time) (it *taskState) {
	switch own := w.owned[t]; {
	case len(w.anywhere) > 0:
		it, w.anywhere = w.anywhere[0], w.anywhere[1:]
	case len(own) > 0:
		it = own[0]
		w.set(t, own[1:])
	default:
		return w.steal(t, now)
	}
	w.count--
	t.idleSince = time.Time{}
	return it
}

func (w *waitingTasks) steal(t *taker, now time.Time) *taskState {
	if t.idleSince.IsZero() {
		t.idleSince = now
	}
	if now.Sub(t.idleSince) < patience {
		return nil
	}
	var victim *taker
	at, most, seen := 0, uint64(0), 0
	for owner, tasks := range w.owned {
		for i := len(tasks) - 1; i >= max(0, len(tasks)-ranked) && len(owner.attempts) >= owner.slots(); i-- {
			if h := mix(t.seed, tasks[i].reads); h >= most && now.Sub(tasks[i].queued) >= patience {
				victim, at, most = owner, i, h
			}
		}
		if seen++; seen == victims {
			break
		}
	}
	if victim == nil {
		return nil
	}
	it := w.owned[victim][at]
	w.set(victim, slices.Delete(w.owned[victim], at, at+1))
	w.count--
	return it
}

func (w *waitingTasks) set(owner *taker, tasks []*taskState) {
	if w.owned[owner] = tasks; len(tasks) == 0 {
		delete(w.owned, owner)
	}
}

// reassign redistributes the tasks to their owners among the usable workers. joined are the workers that have just become usable.
func (w *waitingTasks) reassign(usable, joined owners) {
	if len(joined.all) == 0 {
		for owner, tasks := range w.owned {
			if !owner.usable {
				w.set(owner, nil)
				w.count -= len(tasks)
				for _, it := range tasks {
					w.push(usable.of(it), it)
				}
			}
		}
		return
	}
	old := *w
	*w = waitingTasks{}
	for _, it := range old.anywhere {
		w.push(usable.of(it), it)
	}
	for owner, tasks := range old.owned {
		for _, it := range tasks {
			if other := joined.best(it); !owner.usable {
				w.push(usable.of(it), it)
			} else if rank(other, it) > rank(owner, it) {
				w.push(other, it)
			} else {
				w.push(owner, it)
			}
		}
	}
}
