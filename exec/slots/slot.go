package slots

import (
	"context"
	"sync/atomic"
	"time"
)

// Slot is the claim of one task on a Pool. Between Acquire and Release the task holds a slot, except within Yield and Without. All methods may be
// called on a nil Slot, which never waits. Several goroutines of a task may call Yield, Without and Spread.
//
// When the task's context ends, Yield and Without return without a slot. The task notices the end as it does elsewhere.
type Slot struct {
	pool              *Pool
	userName, queryID string
	exempt            bool // see Pool.Exempt

	pins    atomic.Int32
	counted bool          // it has an element in its user's pinned
	seen    atomic.Uint64 // the pool's arrivals at the last check of Yield
	checked atomic.Int64  // the time of that check

	// These are guarded by the pool's mutex.
	ctx         context.Context
	user, query *account // nil before Acquire and after Release
	holds       bool
	began       bool          // it has had a slot
	granted     chan struct{} // closed when it leaves the queue; nil: it is not in the queue
	waits       int           // calls of Without that are under way
	graceEnds   time.Duration // while waits > 0: when it loses its slot to a waiting task
	held        time.Duration
}

// Slot returns a new Slot for one task of the given user and query. The task does not hold a slot until it calls Acquire.
func (p *Pool) Slot(user, query string) *Slot {
	if p == nil {
		return nil
	}
	return &Slot{pool: p, userName: user, queryID: query}
}

// Exempt is like Slot for a task that computes without holding a slot, and so never waits for one. It is of use only
// for Each and Spread.
func (p *Pool) Exempt(user, query string) *Slot {
	s := p.Slot(user, query)
	if s != nil {
		s.exempt = true
	}
	return s
}

// isLimited reports whether the task needs a slot to compute.
func (s *Slot) isLimited() bool { return s != nil && !s.exempt }

// Acquire waits for the task's first slot. It returns the cause of the cancellation if ctx is done first. Release must follow in either case.
func (s *Slot) Acquire(ctx context.Context) error {
	if !s.isLimited() {
		return nil
	}
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	p.charge()
	if p.charged-p.swept > keepIdle {
		p.swept = p.charged
		p.users.sweep(p.charged)
	}
	s.ctx, s.user = ctx, p.users.open(s.userName, p.charged)
	if s.user.pinned == nil {
		s.user.pinned = make(chan struct{}, p.size)
	}
	s.query = s.user.queries.open(s.queryID, p.charged)
	s.await()
	return context.Cause(ctx)
}

// await blocks until s holds a slot or its context is done. The caller must have locked and charged the pool. The lock is released while await waits.
func (s *Slot) await() {
	p := s.pool
	if s.granted == nil {
		p.enqueue(s)
	}
	granted := s.granted
	if p.grant(); s.holds {
		return
	}
	p.mu.Unlock()
	select {
	case <-granted:
	case <-s.ctx.Done():
	}
	p.mu.Lock()
	if s.granted == granted {
		p.dequeue(s)
	}
}

// Release ends the task, and returns how long it has held a slot.
func (s *Slot) Release() time.Duration {
	if s == nil {
		return 0
	}
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.user != nil {
		s.uncount()
		p.charge()
		p.take(s)
		p.users.close(s.user, p.charged)
		s.user.queries.close(s.query, p.charged)
		s.user, s.query = nil, nil
		p.grant()
	}
	return s.held
}

// Yield gives way to a task whose user or query has had much less slot time. Every long loop calls it about once per millisecond. It costs one atomic
// load if no task is waiting.
func (s *Slot) Yield() {
	if s.isLimited() && s.pool.demand.Load() > 0 {
		s.yield()
	}
}

func (s *Slot) yield() {
	p := s.pool
	now, arrivals := p.now(), p.arrivals.Load()
	if arrivals == s.seen.Load() && now-time.Duration(s.checked.Load()) < checkEvery {
		return
	}
	s.seen.Store(arrivals)
	s.checked.Store(int64(now))
	p.mu.Lock()
	defer p.mu.Unlock()
	s.giveWay()
}

// giveWay gives up the slot and waits for another one if s must yield. The caller must hold the pool's lock.
func (s *Slot) giveWay() {
	p := s.pool
	if p.charge(); s.holds && s.waits == 0 && p.mustYield(s) {
		p.take(s)
		s.await()
	}
}

// short reports whether the query of s has had no more than a quantum of slot time in total.
func (s *Slot) short() bool { return s.query.total <= quantum }

// Without calls the function wait, which may block on a file store, the network or another task. If it blocks for longer than a short grace period, the
// slot is given to a task that needs it, and Without reacquires a slot before returning. Calls may be nested.
func (s *Slot) Without(wait func()) {
	if s.isLimited() {
		s.beginWait()
		defer s.endWait()
	}
	wait()
}

func (s *Slot) beginWait() {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.waits++; s.waits > 1 {
		return
	}
	if s.graceEnds = p.now() + grace; s.pins.Load() > 0 {
		s.graceEnds += pinnedGrace
	}
	if s.holds && p.waiting.Load() > 0 {
		p.wakeAt(s.graceEnds)
	}
}

func (s *Slot) endWait() {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.waits--; s.waits == 0 && !s.holds && s.user != nil {
		p.charge()
		s.await()
	}
}

// Pin records that a child process is working on behalf of the task, until Unpin is called. While s is pinned, Without gives up the slot only after a
// second, and other goroutines of the task may use s too. A child process keeps running when its task loses the slot, so Pin blocks while the user has
// as many pinned tasks as the pool has slots.
func (s *Slot) Pin() {
	if !s.isLimited() {
		return
	}
	if s.pins.Load() == 0 {
		s.Without(func() {
			select {
			case s.user.pinned <- struct{}{}:
				s.counted = true
			case <-s.ctx.Done():
			}
		})
	}
	s.pins.Add(1)
}

// Unpin ends a Pin.
func (s *Slot) Unpin() {
	if s.isLimited() && s.pins.Add(-1) == 0 {
		s.uncount()
	}
}

// uncount removes s from its user's count of pinned tasks, if it was counted, so that another task can be pinned.
func (s *Slot) uncount() {
	if s.counted {
		s.counted = false
		<-s.user.pinned
	}
}
