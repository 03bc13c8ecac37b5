// Package prefetch reads objects before they are needed, many at a time, to hide the latency of their servers.
//
// A store announces to a Queue which ranges will be read soon, and opens objects through it. The Queue reads announced ranges in parts of up to
// PartSize bytes, across the ends of files and tasks, as fast as the server's Limit and the memory of the Queue allow. A reader returns the bytes
// as they arrive. If a reader waits for a part that has not been requested yet, the part is requested immediately, even if the memory is used up.
// Otherwise readers that each hold some memory could wait for each other forever.
//
// Read Queue first.
package prefetch

import (
	"context"
	"io"
	"math/bits"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/connectors"
)

const (
	// PartSize is the largest number of bytes in one request.
	PartSize = 8 << 20
	// memory limits the bytes of the parts that have been requested and not yet consumed.
	memory = 64 << 20
	// fewParts is the number of parts that are requested at first if a reader may stop soon. Each part that it consumes allows two more.
	fewParts = 2
)

// Open opens a range of an object at its server; see connectors.Store.OpenRange. Its reader retries after errors.
type Open func(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error)

// Queue prefetches for one store.
type Queue struct {
	open Open

	mu     sync.Mutex
	known  map[string][]*part // announced and not yet opened, by path
	active []*readPlan        // plans of which a reader has opened a part
	later  []*readPlan
	held   int64        // bytes of the parts that were begun and not released
	free   [32][][]byte // buffers, indexed by the base-2 logarithm of their size
}

// New returns a Queue that opens objects with open.
func New(open Open) *Queue { return &Queue{open: open, known: map[string][]*part{}} }

// readPlan holds the ranges that one task will read, in order.
type readPlan struct {
	limit     *Limit
	parts     []*part
	next      int // the first part that may not have been begun
	reached   int // the last part that a reader has opened; the parts before it are no longer needed
	opened    bool
	unread    int // parts that were begun and not released
	maxUnread int // the limit on unread; 0 means no limit
}

// part is a range of an object that a goroutine fills while its reader consumes it.
type part struct {
	ctx    context.Context
	cancel context.CancelFunc
	of     *readPlan
	object connectors.Object
	off, n int64

	index int // in the parts of its plan

	begun, ended, opened, released bool // guarded by the queue's mu

	buf    []byte
	mu     sync.Mutex
	filled int
	err    error
	more   chan struct{} // holds a token when filled or err has changed
}

// Expect announces that ranges will be read soon, in this order. few says that the reader may stop early. Ranges that are already announced are
// skipped. Unused ranges are dropped when ctx ends.
func (q *Queue) Expect(ctx context.Context, limit *Limit, ranges []connectors.Range, few bool) {
	s := &readPlan{limit: limit}
	if few {
		s.maxUnread = fewParts
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, r := range ranges {
		if r.Len > 0 && q.find(r.Object, r.Off, r.Len) < 0 {
			p := newPart(ctx, s, r.Object, r.Off, min(r.Len, PartSize))
			p.index = len(s.parts)
			q.known[r.Path] = append(q.known[r.Path], p)
			s.parts = append(s.parts, p)
		}
	}
	if len(s.parts) == 0 {
		return
	}
	q.later = append(q.later, s)
	context.AfterFunc(ctx, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.drop(s.parts)
		q.pump()
	})
	q.pump()
}

func newPart(ctx context.Context, s *readPlan, o connectors.Object, off, n int64) *part {
	p := &part{of: s, object: o, off: off, n: n, more: make(chan struct{}, 1)}
	// The reader that opens the part may outlive the context that announced it.
	p.ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return p
}

// find returns the index in q.known of a part with which a reader of n bytes from off can begin, or -1.
func (q *Queue) find(o connectors.Object, off, n int64) int {
	return slices.IndexFunc(q.known[o.Path], func(p *part) bool {
		return p.object.ETag == o.ETag && p.object.Size == o.Size && p.off <= off && off < p.off+p.n && p.off+p.n <= off+n && p.ctx.Err() == nil
	})
}

// forget removes p from q.known.
func (q *Queue) forget(p *part) {
	path := p.object.Path
	left := slices.DeleteFunc(q.known[path], func(other *part) bool { return other == p })
	if q.known[path] = left; len(left) == 0 {
		delete(q.known, path)
	}
}

// drop drops the parts that no reader has opened. The caller holds mu.
func (q *Queue) drop(parts []*part) {
	for _, p := range parts {
		if !p.opened && !p.released {
			q.forget(p)
			q.release(p)
		}
	}
}

// pump requests parts as far as the limits allow. The caller holds mu.
func (q *Queue) pump() {
	for p := q.next(); p != nil; p = q.next() {
		q.begin(p)
	}
}

// next returns the next part to request, with a slot of the limit; nil if there is none. The caller holds mu.
func (q *Queue) next() *part {
	s := q.turn()
	if s == nil {
		return nil
	}
	p := s.parts[s.next]
	if q.held > 0 && q.held+p.n > memory || !s.limit.begin(false) {
		return nil
	}
	return p
}

// turn returns the plan whose part is requested next. Among the plans that are being read, it picks the one with the fewest prefetched bytes; after
// those, the other plans take turns. It returns nil if no plan needs more.
func (q *Queue) turn() *readPlan {
	q.active = slices.DeleteFunc(q.active, (*readPlan).done)
	var best *readPlan
	for _, s := range q.active {
		if !s.full() && (best == nil || s.unread < best.unread) {
			best = s
		}
	}
	for best == nil && len(q.later) > 0 {
		if s := q.later[0]; !s.opened && !s.done() {
			if s.full() {
				return nil
			}
			return s
		}
		q.later = q.later[1:]
	}
	return best
}

// done reports whether all parts were begun or cancelled.
func (s *readPlan) done() bool {
	for s.next < len(s.parts) && (s.parts[s.next].begun || s.parts[s.next].released) {
		s.next++
	}
	return s.next == len(s.parts)
}

func (s *readPlan) full() bool { return s.maxUnread > 0 && s.unread >= s.maxUnread }

// begin starts fetching p, which the limit has admitted. The caller holds mu.
func (q *Queue) begin(p *part) {
	q.hold(p)
	// The goroutine ends when no further part may be started. A part ends when it is full, has failed, or when its context ends.
	go func() {
		for p != nil {
			p.fill(q.open)
			p = q.end(p)
		}
	}()
}

// hold allocates memory for p and counts it as requested. The caller holds mu.
func (q *Queue) hold(p *part) {
	p.begun = true
	p.of.unread++
	q.held += p.n
	p.buf = q.buffer(p.n)
}

// end records that p has been fetched. It returns the part that the same goroutine should fetch next, which is cheaper than a new goroutine because the
// stack has already grown.
func (q *Queue) end(p *part) *part {
	p.of.limit.end()
	q.mu.Lock()
	defer q.mu.Unlock()
	p.ended = true
	if p.released {
		q.recycle(p)
	}
	p = q.next()
	if p != nil {
		q.hold(p)
		q.pump()
	}
	return p
}

// fill reads the part to its end.
func (p *part) fill(open Open) {
	src, err := open(p.ctx, p.object, p.off, p.n)
	if err == nil {
		defer src.Close()
	}
	for at := 0; ; {
		p.mu.Lock()
		p.filled, p.err = at, err
		p.mu.Unlock()
		select {
		case p.more <- struct{}{}:
		default:
		}
		if err != nil || at == len(p.buf) {
			return
		}
		var n int
		n, err = src.Read(p.buf[at:])
		at += n
		if err == io.EOF {
			if err = nil; at < len(p.buf) {
				err = io.ErrUnexpectedEOF
			}
		}
	}
}

// release releases p, which its reader has used or no longer needs. The caller holds mu.
func (q *Queue) release(p *part) {
	if p.released {
		return
	}
	p.released = true
	p.cancel()
	if !p.begun {
		return
	}
	p.of.unread--
	if p.of.maxUnread > 0 {
		p.of.maxUnread++
	}
	if p.ended {
		q.recycle(p)
	}
}

// sizeClass returns the base-2 logarithm of the buffer size for n bytes. The smallest buffer is 4 kB.
func sizeClass(n int64) int { return max(12, bits.Len64(uint64(n-1))) }

func (q *Queue) buffer(n int64) []byte {
	c := sizeClass(n)
	if k := len(q.free[c]); k > 0 {
		b := q.free[c][k-1]
		q.free[c] = q.free[c][:k-1]
		return b[:n]
	}
	return make([]byte, n, 1<<c)
}

// recycle reuses the memory of p, which has no user any more. If no part is left, all memory is freed.
func (q *Queue) recycle(p *part) {
	c := sizeClass(p.n)
	q.free[c] = append(q.free[c], p.buf)
	p.buf = nil
	if q.held -= p.n; q.held == 0 && len(q.known) == 0 {
		q.free = [32][][]byte{}
	}
}
