// Package slots shares the cores of a process between the tasks of all queries. A task computes only while it holds a slot. The next slot goes to
// the user, and then the query, that has had the least slot time, and a long task gives its slot up between batches. The package does not
// decide which statements run or where their tasks go.
//
// Read Slot first, then Pool.
package slots

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// quantum is the lead in slot time that a task's user or query must have over that of a waiting task before the task yields. Tasks with equal usage
	// therefore take long turns.
	quantum = 50 * time.Millisecond
	// headStart is the longest time that a new user or query has all slots to itself before it shares them with long-running ones.
	headStart = 500 * time.Millisecond
	// checkEvery is how often a task compares itself with the waiting tasks while no new task arrives.
	checkEvery = time.Millisecond
	// grace is how long a blocked task keeps its slot. Most reads return sooner, and should not send the task to the end of the queue.
	grace = time.Millisecond
	// pinnedGrace is grace for a pinned slot.
	pinnedGrace = time.Second
)

// Pool holds the slots of a process. It is safe for concurrent use. A nil Pool has no limit and no spare cores.
type Pool struct {
	size, cores int
	start       time.Time

	waiting  atomic.Int32  // tasks in the queues; changed under mu
	arrivals atomic.Uint64 // tasks that have ever entered a queue; changed under mu
	demand   atomic.Int32  // waiting, and holders beyond size; changed under mu

	mu       sync.Mutex
	users    group
	holders  []*Slot
	borrowed int           // spare cores in use
	charged  time.Duration // when the holders were last charged
	swept    time.Duration // when idle accounts were last removed
	timer    *time.Timer   // takes the slots of holders that wait
	due      time.Duration // when the timer fires; 0: it is not set
}

// cores is read at the start, because a server raises GOMAXPROCS later.
var cores = runtime.GOMAXPROCS(0)

// Cores returns the number of cores that this process can keep busy. Go derives it from the container's CPU quota.
func Cores() int { return cores }

// NewPool returns a pool of size slots.
func NewPool(size int) *Pool {
	return &Pool{size: max(1, size), cores: Cores(), start: time.Now()}
}

// Load returns the number of slots that are held, and of tasks that wait for one.
func (p *Pool) Load() (busy, waiting int) {
	if p == nil {
		return 0, 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return min(p.size, len(p.holders)), int(p.waiting.Load())
}

// Borrow reserves an idle core for a goroutine that works ahead of its task. It returns false if no core is idle. After a successful Borrow, the
// goroutine must call Crowded after each piece of work and Return when it is done.
func (p *Pool) Borrow() bool {
	if p == nil || p.waiting.Load() > 0 {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.holders)+p.borrowed >= p.cores {
		return false
	}
	p.borrowed++
	return true
}

// Crowded reports whether tasks need the borrowed cores.
func (p *Pool) Crowded() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.waiting.Load() > 0 || len(p.holders)+p.borrowed > p.cores
}

// Return gives back the core obtained by a successful Borrow.
func (p *Pool) Return() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.borrowed--
}

func (p *Pool) now() time.Duration { return time.Since(p.start) }

// charge adds the time since its last call to the accounts of all tasks that hold a slot. It must be called before every scheduling decision and before
// every change to p.holders.
func (p *Pool) charge() {
	now := p.now()
	took, window := now-p.charged, headStart*time.Duration(p.size)
	p.charged = now
	for _, s := range p.holders {
		s.held += took
		s.query.total += took
		p.users.charge(s.user, took, window)
		s.user.queries.charge(s.query, took, window)
	}
}

// enqueue makes s wait for a slot. Tasks that have already started go ahead of new tasks of their query, since they hold memory.
func (p *Pool) enqueue(s *Slot) {
	if s.began {
		s.query.tasks = slices.Insert(s.query.tasks, 0, s)
	} else {
		s.query.tasks = append(s.query.tasks, s)
	}
	s.granted = make(chan struct{})
	p.users.enqueue(s.user)
	s.user.queries.enqueue(s.query)
	p.waiting.Add(1)
	p.noteDemand()
	p.arrivals.Add(1)
}

// dequeue removes s from the wait queues and wakes it, whether or not it was granted a slot.
func (p *Pool) dequeue(s *Slot) {
	s.query.tasks = remove(s.query.tasks, s)
	p.users.dequeue(s.user)
	s.user.queries.dequeue(s.query)
	p.waiting.Add(-1)
	p.noteDemand()
	close(s.granted)
	s.granted = nil
}

func (p *Pool) noteDemand() { p.demand.Store(p.waiting.Load() + int32(max(0, len(p.holders)-p.size))) }

// next returns the task that gets the next slot; nil if none waits.
func (p *Pool) next() *Slot {
	user := p.users.least()
	if user == nil {
		return nil
	}
	return user.queries.least().tasks[0]
}

// outranks reports whether the user of a has had much less slot time than the user of b. For the same user, it compares their queries.
func (p *Pool) outranks(a, b *Slot) bool {
	if a.user != b.user {
		return p.users.lead(b.user, a.user) > quantum
	}
	return a.user.queries.lead(b.query, a.query) > quantum
}

// mustYield reports whether the holder s has to give its slot up.
func (p *Pool) mustYield(s *Slot) bool {
	switch next := p.next(); {
	case len(p.holders) > p.size: // see overtaker
		return !s.short()
	case next == nil:
		return false
	case p.outranks(next, s):
		return true
	}
	// Another query of the same user need not wait for the turn of a different user.
	query := s.user.queries.least()
	return query != nil && s.user.queries.lead(s.query, query) > quantum
}

// overtaker returns a waiting task that may start immediately, without waiting for a slot holder to reach its next Yield. It returns nil if there is
// none. Some steps, such as an in-memory sort, cannot be interrupted, and a short query should not wait for them. The user with the least slot time goes
// first.
func (p *Pool) overtaker() (best *Slot) {
	for _, user := range p.users.queue {
		if best != nil && p.users.lead(best.user, user) <= 0 {
			continue
		}
		for _, query := range user.queries.queue {
			if s := query.tasks[0]; s.short() && p.mayOvertake(s) {
				best = s
				break
			}
		}
	}
	return best
}

// mayOvertake reports whether s may start although all slots are held. Each task that starts early, including s, must be matched by a long-running
// holder that will yield its slot.
func (p *Pool) mayOvertake(s *Slot) bool {
	losers := 0
	for _, h := range p.holders {
		if !h.short() && p.outranks(s, h) {
			losers++
		}
	}
	return len(p.holders) < p.size+min(p.size, losers)
}

// take revokes the slot that s holds, if any.
func (p *Pool) take(s *Slot) {
	if s.holds {
		s.holds, p.holders = false, remove(p.holders, s)
		p.noteDemand()
	}
}

// grant assigns slots to waiting tasks. It uses free slots, the slots of blocked tasks whose grace period has expired, and slots that their holders are
// about to yield.
func (p *Pool) grant() {
	for p.waiting.Load() > 0 {
		var s *Slot
		if len(p.holders) < p.size {
			s = p.next()
		} else if p.takeUnused() {
			continue
		} else if s = p.overtaker(); s == nil {
			return
		}
		s.holds, s.began, p.holders = true, true, append(p.holders, s)
		p.dequeue(s)
	}
}

// takeUnused revokes the slot of one task that has been blocked in Without for longer than its grace period. If there is no such task, it sets the timer
// for the earliest end of a grace period and returns false.
func (p *Pool) takeUnused() bool {
	for _, s := range p.holders {
		if s.waits == 0 {
			continue
		}
		if s.graceEnds <= p.charged {
			p.take(s)
			return true
		}
		p.wakeAt(s.graceEnds)
	}
	return false
}

// wakeAt makes sure that grant is called at the time due, or before it.
func (p *Pool) wakeAt(due time.Duration) {
	if p.due != 0 && p.due <= due {
		return
	}
	if p.due = due; p.timer != nil {
		p.timer.Reset(due - p.now())
		return
	}
	p.timer = time.AfterFunc(due-p.now(), func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.due = 0
		p.charge()
		p.grant()
	})
}

// remove returns list without x, in the same order.
func remove[T comparable](list []T, x T) []T {
	i := slices.Index(list, x)
	return slices.Delete(list, i, i+1)
}
