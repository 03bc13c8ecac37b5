package prefetch

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Limit adapts the number of concurrent requests (slots) to what one server can handle. While requests are waiting, each success adds one slot, which
// doubles the number of slots per round trip. Each throttling response removes half a slot. A server that throttles every request therefore gets half as
// many requests after each round trip, while one that throttles a tenth of them regardless of the rate still gets most of its load. For a while after
// throttling, the limit grows by only two slots per round trip.
//
// A request holds its slot until it succeeds or is abandoned. It keeps the slot while it waits for a retry, unless the limit has dropped below the
// number of slots in use.
type Limit struct {
	now func() time.Time

	mu      sync.Mutex
	slots   float64
	busy    int
	parts   int // parts that the queue is reading
	wanting int // readers that wait for bytes, and requests that wait for a slot
	refused time.Time
	waiters []chan struct{} // the requests that wait for a slot; each channel is closed when it gets one
}

const (
	firstSlots = 64
	// Until a server throttles, the second round trip has usualSlots.
	usualSlots = 256
	minSlots   = 2
	maxSlots   = 512
	// calm is how long the limit grows slowly after throttling.
	calm = 2 * time.Second
)

// NewLimit returns the limit for a server that was not used before. now is the clock.
func NewLimit(now func() time.Time) *Limit { return &Limit{now: now, slots: firstSlots} }

// Enter waits until a request may be sent. Unless it returns an error, the caller must call Leave.
func (l *Limit) Enter(ctx context.Context) error { return l.enter(ctx, false) }

// Again is like Enter, but for the retry of a request that already holds a slot. If the limit has dropped below the number of slots in use, the request
// gives up its slot and waits at the head of the queue.
func (l *Limit) Again(ctx context.Context) error {
	l.mu.Lock()
	if l.busy <= int(l.slots) {
		l.mu.Unlock()
		return nil
	}
	l.busy--
	l.mu.Unlock()
	return l.enter(ctx, true)
}

func (l *Limit) enter(ctx context.Context, first bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	l.mu.Lock()
	if l.busy < int(l.slots) && (first || len(l.waiters) == 0) {
		l.busy++
		l.mu.Unlock()
		return nil
	}
	turn := make(chan struct{})
	if first {
		l.waiters = slices.Insert(l.waiters, 0, turn)
	} else {
		l.waiters = append(l.waiters, turn)
	}
	l.wanting++
	l.mu.Unlock()
	var err error
	select {
	case <-turn:
	case <-ctx.Done():
		err = ctx.Err()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wanting--
	if err == nil {
		return nil
	}
	if i := slices.Index(l.waiters, turn); i >= 0 {
		l.waiters = slices.Delete(l.waiters, i, i+1)
	} else {
		l.busy-- // its turn came just now
		l.admit()
	}
	return err
}

// Leave releases the slot of a finished request. succeeded says whether the request was successful.
func (l *Limit) Leave(succeeded bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.busy--
	if succeeded && l.wanting > 0 {
		more := 1.0
		if l.refused.IsZero() && l.slots < usualSlots {
			more = usualSlots/firstSlots - 1
		} else if !l.refused.IsZero() && l.now().Sub(l.refused) < calm {
			more = 2 / l.slots
		}
		l.slots = min(maxSlots, l.slots+more)
	}
	l.admit()
}

// Refused records a throttling response.
func (l *Limit) Refused() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refused = l.now()
	l.slots = max(minSlots, l.slots-0.5)
}

// admit gives free slots to the waiting requests, in queue order. The caller holds mu.
func (l *Limit) admit() {
	for len(l.waiters) > 0 && l.busy < int(l.slots) {
		l.busy++
		close(l.waiters[0])
		l.waiters = l.waiters[1:]
	}
}

// Want adds n, which may be negative, to the number of readers that are waiting for bytes.
func (l *Limit) Want(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wanting += n
}

// begin reports whether the limit allows one more part of an object to be prefetched. If so, the part counts against the limit until end is called. The
// flag named must overrides the limit. It is set when a reader is already waiting for the part.
func (l *Limit) begin(must bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.parts >= int(l.slots) && !must {
		return false
	}
	l.parts++
	return true
}

func (l *Limit) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.parts--
}
