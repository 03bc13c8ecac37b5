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

// measure updates the uncharged bytes if there has been a collection. The runtime cannot tell whose they are, so the
// running statements share their growth equally. A short statement thus gets little of it.
func (p *Process) measure() {
	p.mu.Lock()
	defer p.mu.Unlock()
	live, collection := p.heap.Live()
	last := p.measured
	p.measured = measurement{collection: collection, charged: p.all.Used()}
	if collection == last.collection {
		return
	}
	now := max(0, live-max(last.charged, p.measured.charged))
	before := p.uncharged.Swap(now)
	for s := range p.statements {
		if now >= before {
			s.share += (now - before) / int64(len(p.statements))
		} else {
			s.share = int64(float64(s.share) * float64(now) / float64(before))
		}
	}
}
