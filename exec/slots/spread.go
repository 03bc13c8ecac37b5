package slots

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
	l := newLoop(n)
	for l.left() > 0 {
		s.Yield()
		wanted := l.left() - 1 - int(l.helpers.Load())
		for ; s != nil && wanted > 0 && s.pool.Borrow(); wanted-- {
			l.helpers.Add(1)
			l.running.Go(func() { l.help(s.pool, do) })
		}
		l.step(do)
	}
	l.wait()
	return l.err
}

// help works on a borrowed core until a task needs it.
func (l *loop) help(p *Pool, do func(i int) error) {
	defer p.Return()
	defer l.helpers.Add(-1)
	for l.left() > 0 && !p.Crowded() {
		l.step(do)
	}
}

// Parallel calls do for 0 to n-1 on all cores. It is for short work outside tasks, and panics if a call does.
func Parallel(n int, do func(i int)) { Concurrent(n, Cores(), do) }

// Concurrent is Parallel with up to width calls at a time, for calls that mostly wait.
func Concurrent(n, width int, do func(i int)) {
	l := newLoop(n)
	work := func() { l.work(nil, func(_ *Slot, i int) { do(i) }) }
	for range min(n, width) - 1 {
		l.running.Go(work)
	}
	work()
	l.wait()
}
