package slots

import (
	"sync"
	"sync/atomic"
)

// loop hands the indexes below n to several goroutines, and stops at the first failure.
type loop struct {
	n       int
	next    atomic.Int64
	helpers atomic.Int32
	running sync.WaitGroup

	mu     sync.Mutex
	failed int // the index to which err or caught belongs
	err    error
	caught any
}

func newLoop(n int) *loop { return &loop{n: n, failed: n} }

func (l *loop) left() int { return l.n - int(l.next.Load()) }

// work runs pieces in a slot until none is left.
func (l *loop) work(slot *Slot, piece func(*Slot, int)) {
	for l.left() > 0 {
		l.step(func(i int) error {
			piece(slot, i)
			return nil
		})
		slot.Yield()
	}
}

// wait waits for the other goroutines, and repeats the panic of a call.
func (l *loop) wait() {
	l.running.Wait()
	if l.caught != nil {
		panic(l.caught)
	}
}

// step makes the next call, if one is left.
func (l *loop) step(do func(i int) error) {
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
	err = do(i)
}

func (l *loop) fail(i int, err error, caught any) {
	l.next.Store(int64(l.n))
	l.mu.Lock()
	defer l.mu.Unlock()
	if i < l.failed {
		l.failed, l.err, l.caught = i, err, caught
	}
}
