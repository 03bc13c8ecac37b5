package dispatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/fragmentcache"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/skipping"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// taskState is the state of a task: it waits, runs in one or more attempts, or is done.
type taskState struct {
	stage    *winnowpb.Stage
	index    uint32
	skip     *skipping.Scan // has made the splits; nil if there are none
	splits   []*winnowpb.Split
	cached   *fragmentcache.Task // nil if its output cannot be cached
	holds    []skipping.Coverage // the rows that its filters keep, as far as that was known before it ran
	reads    uint64              // see readsOf
	owner    *taker              // nil: any worker takes it
	queued   time.Time
	inputs   map[uint32]uint32 // see Task.InputTasks
	attempts uint32
	running  []*attempt
	done     bool
	cancel   context.CancelFunc // stops every attempt
	ctx      context.Context
}

// attempt is one run of a task on one worker.
type attempt struct {
	task   *taskState
	number uint32
	worker string
	taker  *taker // nil if the worker accepts no tasks
	since  time.Time
}

// queue assigns tasks to free slots. Tasks of earlier stages come first, and affinity chooses among those of one stage.
type queue struct {
	mu      sync.Mutex
	workers affinity
	waiting [][]*taskState // by stage
	running []*taskState
	took    []time.Duration // of finished attempts, for the median
	changed chan struct{}
	now     func() time.Time
	full    func(stage uint32) bool // whether no more tasks of a stage shall begin for now
}

func newQueue(stages int, now func() time.Time, full func(stage uint32) bool) *queue {
	return &queue{waiting: make([][]*taskState, stages), changed: make(chan struct{}), now: now, full: full}
}

// signal wakes the goroutines that wait for a task.
func (q *queue) signal() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.wake()
}

func (q *queue) wake() {
	close(q.changed)
	q.changed = make(chan struct{})
}

func (q *queue) add(it *taskState) {
	q.mu.Lock()
	defer q.mu.Unlock()
	it.owner, it.queued = q.workers.owner(it), q.now()
	q.waiting[it.stage.Id] = append(q.waiting[it.stage.Id], it)
	q.wake()
}

// speculateAfter is the least time after which a second copy of a task may start. The task must also have taken twice the median time.
const speculateAfter = time.Second

// next waits for a task for worker; nil when ctx ends. copies allows second attempts of tasks that are
// slow elsewhere.
func (q *queue) next(ctx context.Context, worker string) *attempt {
	for {
		if ctx.Err() != nil {
			return nil // even if there is more to do: nobody wants it
		}
		q.mu.Lock()
		a := q.take(worker)
		changed, wait := q.changed, speculateAfter/2
		if q.passedOver() {
			wait = patience / 2
		}
		q.mu.Unlock()
		if a != nil {
			return a
		}
		select {
		case <-changed:
		case <-time.After(wait):
		case <-ctx.Done():
			return nil
		}
	}
}

func (q *queue) take(worker string) *attempt {
	for stage, items := range q.waiting {
		if len(items) == 0 || q.full(uint32(stage)) {
			continue
		}
		if i := q.workers.choose(items, worker, q.now()); i >= 0 {
			it := items[i]
			copy(items[1:i+1], items[:i])
			q.waiting[stage] = items[1:]
			q.running = append(q.running, it)
			return q.start(it, worker)
		}
	}
	for _, it := range q.running {
		if q.slow(it, worker) {
			return q.start(it, worker)
		}
	}
	return nil
}

// passedOver reports whether a task could begin, but waits for its owner.
func (q *queue) passedOver() bool {
	for stage, items := range q.waiting {
		if len(items) > 0 && !q.full(uint32(stage)) {
			return true
		}
	}
	return false
}

// setWorkers gives the waiting tasks to the workers that are alive now.
func (q *queue) setWorkers(alive []member.Worker) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.workers = q.workers.with(alive)
	for _, items := range q.waiting {
		for _, it := range items {
			it.owner = q.workers.owner(it)
		}
	}
	q.wake()
}

func (q *queue) start(it *taskState, worker string) *attempt {
	a := &attempt{task: it, number: it.attempts, worker: worker, taker: q.workers[worker], since: q.now()}
	if a.taker != nil {
		a.taker.running++
	}
	it.attempts++
	it.running = append(it.running, a)
	return a
}

// slow reports whether worker should run a second copy of the task: it has a single attempt, on another worker, that takes long.
func (q *queue) slow(it *taskState, worker string) bool {
	if len(it.running) != 1 || it.running[0].worker == worker {
		return false
	}
	age := q.now().Sub(it.running[0].since)
	return age > speculateAfter && len(q.took) > 0 && age > 2*q.median()
}

func (q *queue) median() time.Duration {
	sorted := slices.Sorted(slices.Values(q.took))
	return sorted[len(sorted)/2]
}

// win ends an attempt that succeeded and reports whether it is the first of its task.
func (q *queue) win(a *attempt) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.drop(a, false)
	if a.task.done {
		return false
	}
	a.task.done = true
	q.took = append(q.took, q.now().Sub(a.since))
	q.running = slices.DeleteFunc(q.running, func(it *taskState) bool { return it == a.task })
	return true
}

// lose ends an attempt that failed; again puts the task back into the queue unless another attempt is running. lose
// reports whether another attempt has already completed the task.
func (q *queue) lose(a *attempt, again bool) (done bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.drop(a, again)
	if !a.task.done && again && len(a.task.running) == 0 {
		q.running = slices.DeleteFunc(q.running, func(it *taskState) bool { return it == a.task })
		stage := a.task.stage.Id
		a.task.owner = q.workers.owner(a.task)
		q.waiting[stage] = append([]*taskState{a.task}, q.waiting[stage]...)
		q.wake()
	}
	return a.task.done
}

// drop ends an attempt. lost says that its worker has failed.
func (q *queue) drop(a *attempt, lost bool) {
	if a.taker != nil {
		a.taker.running--
		a.taker.lost = lost
	}
	a.task.running = slices.DeleteFunc(a.task.running, func(b *attempt) bool { return b == a })
}

// idle reports whether no task waits or runs.
func (q *queue) idle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, items := range q.waiting {
		if len(items) > 0 {
			return false
		}
	}
	return len(q.running) == 0
}
