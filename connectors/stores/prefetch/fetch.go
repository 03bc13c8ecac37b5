package prefetch

import (
	"context"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
)

// fetched is a part that belongs to the caller of Fetch. Open does not find it.
type fetched struct {
	q *Queue
	*part
}

// Fetch queues a request for r; see connectors.Expecter.
func (q *Queue) Fetch(ctx context.Context, limit *Limit, r connectors.Range) connectors.Part {
	s := &readPlan{limit: limit}
	p := newPart(ctx, s, r.Object, r.Off, r.Len)
	p.purpose = budget.Fetching
	s.parts = append(s.parts, p)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.single = append(q.single, s)
	q.pump()
	return fetched{q, p}
}

// Start implements connectors.Part.
func (f fetched) Start() bool {
	f.q.mu.Lock()
	defer f.q.mu.Unlock()
	if !f.begun && f.q.admit(f.part, true) {
		f.q.begin(f.part)
	}
	return f.begun
}

// Bytes implements connectors.Part.
func (f fetched) Bytes(ctx context.Context, off int64) ([]byte, error) {
	return f.await(ctx, int(off-f.off))
}

// Release implements connectors.Part.
func (f fetched) Release() int64 {
	f.q.mu.Lock()
	f.q.release(f.part)
	f.q.pump()
	f.q.mu.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	return int64(f.filled)
}
