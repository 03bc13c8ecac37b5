package slots

import (
	"sync"
	"sync/atomic"
)

// Cores returns how many cores Spread would use now.
func (s *Slot) Cores() int {
	if s == nil {
		return 1
	}
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	return 1 + max(0, p.cores-len(p.holders)-p.borrowed)
}

// Spread calls do for 0 to n-1, on the calling goroutine and on as many idle cores as it can borrow. Unlike Each it
// takes nothing from other tasks, so it suits work that runs beside them. do may call Spread, Yield and Without.
//
// It ends as a loop would: with the error or the panic of the first index that failed. No call is under way then.
func (s *Slot) Spread(n int, do func(i int) error) error {
	l := &loop{do: do, n: n, failed: n}
	for l.left() > 0 {
		s.Yield()
		wanted := l.left() - 1 - int(l.helpers.Load())
		for ; s != nil && wanted > 0 && s.pool.Borrow(); wanted-- {
			l.helpers.Add(1)
			l.running.Go(func() { l.help(s.pool) })
		}
		l.step()
	}
	l.running.Wait()
	if l.caught != nil {
		panic(l.caught)
	}
	return l.err
}

// loop is the state of one call of Spread.
type loop struct {
	do      func(i int) error
	n       int
	next    atomic.Int64
	helpers atomic.Int32
	running sync.WaitGroup

	mu     sync.Mutex
	failed int // the index to which err or caught belongs
	err    error
	caught any
}

func (l *loop) left() int { return l.n - int(l.next.Load()) }

// help works on a borrowed core until a task needs it.
func (l *loop) help(p *Pool) {
	defer p.Return()
	defer l.helpers.Add(-1)
	for l.left() > 0 && !p.Crowded() {
		l.step()
	}
}

// step makes the next call, if one is left.
func (l *loop) step() {
	i := int(l.next.Add(1)) - 1
	if i >= l.n {
		return
	}
	var err error
	defer func() {
		if caught := recover(); caught != nil || err != nil {
			l.fail(i, err, caught)
		}
	}()
	err = l.do(i)
}

func (l *loop) fail(i int, err error, caught any) {
	l.next.Store(int64(l.n))
	l.mu.Lock()
	defer l.mu.Unlock()
	if i < l.failed {
		l.failed, l.err, l.caught = i, err, caught
	}
}
