package prefetch

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Limit limits the number of concurrent requests to one server by how much the server can handle. Each successful request adds one slot while
// others wait, which doubles the slots in a round trip. Each "slow down" removes half a slot. A server that refuses everything gets half as many
// requests after each round trip. A server that refuses a tenth of them at any speed still does most of its work. For a while after a refusal, the
// limit grows by only two slots per round trip.
//
// A request keeps its slot until it has succeeded or is given up, also while it waits for a retry, unless the limit has become too low.
type Limit struct {
	now func() time.Time

	mu      sync.Mutex
	places  float64
	busy    int
	parts   int // that the queue reads now
	wanting int // readers without bytes, and requests without a place
	refused time.Time
	line    []chan struct{} // the requests without a place, each closed when it has one
}

const (
	firstPlaces = 64
	leastPlaces = 2
	mostPlaces  = 512
	// calm is how long after a refusal the room grows slowly.
	calm = 2 * time.Second
)

// NewLimit returns the limit for a server that was not used before. now is the clock.
func NewLimit(now func() time.Time) *Limit { return &Limit{now: now, places: firstPlaces} }

// Enter returns when a request may be sent. Leave ends it, unless the error is not nil.
func (l *Limit) Enter(ctx context.Context) error { return l.enter(ctx, false) }

// Again is Enter for a request that already has a slot and is retried. If the limit has become too low, it waits before all others.
func (l *Limit) Again(ctx context.Context) error {
	l.mu.Lock()
	if l.busy <= int(l.places) {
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
	if l.busy < int(l.places) && (first || len(l.line) == 0) {
		l.busy++
		l.mu.Unlock()
		return nil
	}
	turn := make(chan struct{})
	if first {
		l.line = slices.Insert(l.line, 0, turn)
	} else {
		l.line = append(l.line, turn)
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
	if i := slices.Index(l.line, turn); i >= 0 {
		l.line = slices.Delete(l.line, i, i+1)
	} else {
		l.busy-- // its turn came just now
		l.admit()
	}
	return err
}

// Leave ends a request. well: it was answered.
func (l *Limit) Leave(well bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.busy--
	if well && l.wanting > 0 {
		more := 1.0
		if !l.refused.IsZero() && l.now().Sub(l.refused) < calm {
			more = 2 / l.places
		}
		l.places = min(mostPlaces, l.places+more)
	}
	l.admit()
}

// Refused records a "slow down".
func (l *Limit) Refused() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refused = l.now()
	l.places = max(leastPlaces, l.places-0.5)
}

// admit passes free slots to waiting requests in their order. The caller holds mu.
func (l *Limit) admit() {
	for len(l.line) > 0 && l.busy < int(l.places) {
		l.busy++
		close(l.line[0])
		l.line = l.line[1:]
	}
}

// Want changes the number of readers that wait for bytes by n.
func (l *Limit) Want(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wanting += n
}

// begin reports whether one more part may be read ahead. If so, it counts the part until end. must is for a reader that waits.
func (l *Limit) begin(must bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.parts >= int(l.places) && !must {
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
