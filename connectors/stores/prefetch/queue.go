// Package prefetch reads objects before they are needed, many at a time, to hide the latency of their servers.
//
// A store tells a Queue which ranges will be read soon, and opens objects through the Queue. The Queue reads those ranges in parts of up to PartSize
// bytes. It reads ahead across file and task boundaries, as fast as the server's Limit and the Queue's memory budget allow. A reader returns the bytes
// as they arrive. If a reader waits for a part that has not been requested yet, the part is requested immediately, even if the memory budget is used up.
// Otherwise readers that each hold some memory could deadlock. If its statement is short of memory, it reads the part without a buffer.
//
// Readers of columnar files do not read in order. They own their parts, which they get from Fetch.
//
// A statement that may restart can keep its parts in memory; see Kept.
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
	"github.com/winnowdb/winnow/proto/budget"
)

const (
	// PartSize is the largest number of bytes in one request.
	PartSize = 8 << 20
	// memory limits the bytes of the parts that have been requested and not yet consumed.
	memory = 64 << 20
	// fewParts is the number of parts that are requested at first if a reader may stop soon. Each part that it consumes allows two more.
	fewParts = 2
)

// Open is a function that opens a range of an object directly on its server; see connectors.Store.OpenRange. The reader that it returns retries after
// errors.
type Open func(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error)

// Queue prefetches object ranges for one store.
type Queue struct {
	open Open

	mu     sync.Mutex
	known  map[string][]*part // announced and not yet opened, by path
	active []*readPlan        // plans of which a reader has opened a part
	later  []*readPlan
	single []*readPlan  // of one part each, from Fetch
	held   int64        // bytes of the parts that were begun and not released
	spare  int          // bytes in free
	free   [32][][]byte // buffers, indexed by the base-2 logarithm of their size
}

// New returns a Queue that uses the given function to open objects.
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

// part is a prefetched range of an object. A goroutine fills its buffer while a reader consumes the bytes.
type part struct {
	ctx    context.Context
	cancel context.CancelFunc
	of     *readPlan
	object connectors.Object
	off, n int64

	index int // in the parts of its plan

	begun, ended, opened, released bool // guarded by the queue's mu

	purpose budget.Purpose
	memory  *budget.Buffers // for buf
	buf     []byte
	mu      sync.Mutex
	filled  int
	err     error
	more    chan struct{} // holds a token when filled or err has changed
}

// Expect announces that the given ranges will be read soon, in this order. If few is set, the reader may stop early, so fewer parts are prefetched.
// Ranges that have already been announced are skipped. Unused ranges are dropped when ctx ends.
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
	p := &part{of: s, object: o, off: off, n: n, purpose: budget.Prefetching, more: make(chan struct{}, 1)}
	// The reader that opens the part may outlive the context that announced it.
	p.ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return p
}

// find looks for an announced part that can supply the beginning of a read of n bytes of o at offset off. It returns the part's index in
// q.known[o.Path], or -1 if there is none.
func (q *Queue) find(o connectors.Object, off, n int64) int {
	return slices.IndexFunc(q.known[o.Path], func(p *part) bool {
		if p.ended && connectors.IsOutage(p.err) { // the server may be back
			return false
		}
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

// drop cancels and releases those of the given parts that no reader has opened. The caller holds mu.
func (q *Queue) drop(parts []*part) {
	for _, p := range parts {
		if !p.opened && !p.released {
			q.forget(p)
			q.release(p)
		}
	}
}

// pump starts fetching as many parts as the concurrency and memory limits allow. The caller holds mu.
func (q *Queue) pump() {
	for p := q.next(); p != nil; p = q.next() {
		q.begin(p)
	}
}

// next returns the next part to fetch, and counts it against the server's Limit. It returns nil if no part is waiting or the limits allow no more. The
// caller holds mu.
func (q *Queue) next() *part {
	s := q.turn()
	if s == nil {
		return nil
	}
	p := s.parts[s.next]
	if q.held > 0 && q.held+p.weight() > memory || !q.admit(p, false) {
		return nil
	}
	return p
}

// admit reports whether p can have a request and a buffer, and if so counts them. must is as for Limit.begin.
func (q *Queue) admit(p *part, must bool) bool {
	if !p.of.limit.begin(must) {
		return false
	}
	p.memory = budget.NewBuffers(p.ctx, p.purpose)
	if p.memory.Want("part", 1<<sizeClass(p.n)) {
		return true
	}
	p.of.limit.end()
	return false
}

// turn returns the read plan from which the next part is fetched, or nil if no plan needs more. Plans that are already being read come first, starting
// with the one that has the fewest unread prefetched parts. The other plans follow in the order in which they were announced.
// The parts from Fetch precede them all, because a running task has asked for them.
func (q *Queue) turn() *readPlan {
	for ; len(q.single) > 0; q.single = q.single[1:] {
		if !q.single[0].done() {
			return q.single[0]
		}
		q.single[0] = nil
	}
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

// done reports whether every part of the plan has been requested or cancelled.
func (s *readPlan) done() bool {
	for s.next < len(s.parts) && (s.parts[s.next].begun || s.parts[s.next].opened || s.parts[s.next].released) {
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
			p.fill(q.openKept)
			p = q.end(p)
		}
	}()
}

// hold allocates memory for p and counts it as requested. The caller holds mu.
func (q *Queue) hold(p *part) {
	p.begun = true
	p.of.unread++
	q.held += p.weight()
	p.buf = q.buffer(p.n)
}

// end records that p has been fetched. It returns the part that the calling goroutine should fetch next, or nil. Reusing the goroutine is cheaper than
// starting a new one, because its stack has already grown.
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

// weight is what p counts against memory. A tiny part takes far more than its bytes.
func (p *part) weight() int64 { return max(p.n, 1<<sizeClass(1)) }

// sizeClass returns the base-2 logarithm of the buffer size for n bytes. The smallest buffer is 4 kB.
func sizeClass(n int64) int { return max(12, bits.Len64(uint64(n-1))) }

func (q *Queue) buffer(n int64) []byte {
	c := sizeClass(n)
	if k := len(q.free[c]); k > 0 {
		b := q.free[c][k-1]
		q.free[c] = slices.Delete(q.free[c], k-1, k)
		q.spare -= cap(b)
		return b[:n]
	}
	return make([]byte, n, 1<<c)
}

// recycle returns the buffer of p, which is no longer in use, to the free list. If no parts remain, the free list is cleared to release its memory.
func (q *Queue) recycle(p *part) {
	c := sizeClass(p.n)
	if q.spare+cap(p.buf) > memory/2 { // the list may be full of sizes that nobody needs
		q.free, q.spare = [32][][]byte{}, 0
	}
	q.free[c] = append(q.free[c], p.buf)
	q.spare += cap(p.buf)
	p.memory.Release()
	p.buf = nil
	if q.held -= p.weight(); q.held == 0 && len(q.known) == 0 {
		q.free, q.spare = [32][][]byte{}, 0
	}
}
