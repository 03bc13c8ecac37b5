package dispatch

import (
	"math"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// patience is how long a worker is idle, and a task waits, before the worker takes it from its busy owner. Tasks whose columns are cached
	// are short, so their owner is often done before another worker could have parsed their files. It also lets the tasks of a listing arrive.
	patience = 25 * time.Millisecond
	// ranked is the number of waiting tasks among which a worker chooses one of another worker.
	ranked = 1000
)

// affinity sends the tasks that read the same files to the same worker in every query, because it may have their columns in its cache. That worker
// is the task's owner, which is chosen by rendezvous hashing: if a worker comes or goes, no task moves between the others.
type affinity map[string]*taker

// taker is a worker that accepts tasks.
type taker struct {
	slots, running int
	lost           bool      // its last attempt was lost
	idleSince      time.Time // when it ran out of tasks of its own; zero while it has some
}

// readsOf returns what identifies the files of a split: its first pack, or else its first range.
func readsOf(split *winnowpb.Split) uint64 {
	for _, f := range split.Files {
		if f.Pack != 0 {
			return f.Pack
		}
	}
	f := split.Files[0]
	return xxh3.HashStringSeed(f.Path, uint64(f.Offset))
}

// with returns the affinity of the workers that are alive now.
func (a affinity) with(alive []member.Worker) affinity {
	next := affinity{}
	for _, w := range alive {
		if !w.Draining {
			t := a[w.Name]
			if t == nil {
				t = &taker{}
			}
			t.slots, next[w.Name] = max(1, w.Slots), t
		}
	}
	return next
}

// owner returns the worker with the highest rank for a task; nil if any worker will do. Each worker owns a share in proportion to its slots.
func (a affinity) owner(it *taskState) (owner *taker) {
	if it.reads == 0 || len(a) < 2 {
		return nil
	}
	most := math.Inf(-1)
	for name, t := range a {
		if r := rank(name, it) / float64(t.slots); r > most {
			owner, most = t, r
		}
	}
	return owner
}

// rank returns the logarithm of a hash between 0 and 1.
func rank(worker string, it *taskState) float64 {
	return math.Log((float64(xxh3.HashStringSeed(worker, it.reads)>>11) + 0.5) / (1 << 53))
}

// choose returns the index of the waiting task that worker takes now, or -1. It takes its own in their order. If it has none, it helps a worker
// that is busy or lost with one of the tasks that this would reach last, so that it tends to get the same ones again.
func (a affinity) choose(waiting []*taskState, worker string, now time.Time) int {
	me := a[worker]
	if me == nil {
		me = &taker{}
	}
	for i, it := range waiting {
		if it.owner == nil || it.owner == me {
			me.idleSince = time.Time{}
			return i
		}
	}
	if me.idleSince.IsZero() {
		me.idleSince = now
	}
	best, most := -1, math.Inf(-1)
	for i := len(waiting) - 1; i >= 0 && (best < 0 || i >= len(waiting)-ranked); i-- {
		it := waiting[i]
		busy := it.owner.running >= it.owner.slots && now.Sub(me.idleSince) >= patience && now.Sub(it.queued) >= patience
		if !busy && !it.owner.lost {
			continue
		}
		if r := rank(worker, it); r > most {
			best, most = i, r
		}
	}
	return best
}
