package budget

import "time"

// Heap measures the memory that a process really holds. It covers what nobody has charged: caches, the catalog, the
// buffers of libraries, and errors in estimates.
type Heap interface {
	// Live returns the bytes that the last garbage collection found in use, and the number of that collection.
	Live() (bytes int64, collection uint64)
	// Collect runs a garbage collection.
	Collect()
}

// measurement is the state of the last look at the heap.
type measurement struct {
	collection uint64
	charged    int64 // at the last look
}

const watchEvery = 10 * time.Millisecond

// watch follows the heap while there are statements.
func (p *Process) watch() {
	for p.keepWatching() {
		time.Sleep(watchEvery)
		p.measure()
		p.relieve(nil)
	}
}

func (p *Process) keepWatching() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watching = len(p.statements) > 0
	return p.watching
}

// collect renews the measurement, so that no statement fails because of garbage.
func (p *Process) collect() {
	if p.heap != nil {
		p.measure()
		p.heap.Collect()
		p.measure()
	}
}

// Rest declares that b's statement holds only what it has charged, until resume is called. A statement that runs for
// days would otherwise be blamed for all that the heap has gained meanwhile, and fail in place of the one that fills it.
func (b *Budget) Rest() (resume func()) {
	if b == nil || b.statement == nil {
		return func() {}
	}
	b.statement.setResting(true)
	return func() { b.statement.setResting(false) }
}

func (s *statement) setResting(resting bool) {
	p := s.process
	p.mu.Lock()
	defer p.mu.Unlock()
	s.resting = resting
	s.dropShare()
}

// dropShare assumes, until the next measurement, that the uncharged memory of s is free. The caller holds Process.mu.
func (s *statement) dropShare() {
	s.process.uncharged.Add(-s.share)
	s.share = 0
}

// measure updates the uncharged bytes if there has been a collection. The runtime cannot tell whose they are, so the
// working statements share their growth equally. A short statement thus gets little of it.
func (p *Process) measure() {
	p.mu.Lock()
	defer p.mu.Unlock()
	working := int64(0)
	for s := range p.statements {
		if !s.resting {
			working++
		}
	}
	if working == 0 {
		return
	}
	live, collection := p.heap.Live()
	last := p.measured
	p.measured = measurement{collection: collection, charged: p.all.Used()}
	if collection == last.collection {
		return
	}
	now := max(0, live-max(last.charged, p.measured.charged))
	before := p.uncharged.Swap(now)
	for s := range p.statements {
		if s.resting {
			continue
		}
		if now >= before {
			s.share += (now - before) / working
		} else {
			s.share = int64(float64(s.share) * float64(now) / float64(before))
		}
	}
}
