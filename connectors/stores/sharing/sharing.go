// Package sharing lets queries that run at the same time share the requests of their listings.
//
// Read Do first.
//
// A query uses another's response only if it could have received that response itself, so nothing is stale and nothing
// expires. The request must have been sent after the query began to list (Query.Begin), and after the response with the
// previous page of the same listing. If a query repeats a request, it wants to know what has changed, so the request
// must also have been sent after the repetition. A query that finds an earlier request under way waits for its end, and
// shares the next one with the others that have waited.
//
// Queries do not advance in step. A response is therefore kept, within a limit, until all queries that may use it have
// done so or have ended. A query that runs alone never waits, and nothing is kept for it.
package sharing

import (
	"container/list"
	"context"
	"hash/maphash"
	"sync"
	"time"
)

// firstPatience is how long a query waits for another's request, whose connection may have stalled. It doubles each
// time, so that a slow store does not get a request from every query.
const firstPatience = 2 * time.Second

// Tick orders the events of a Pool. The zero value precedes them all.
type Tick uint64

// Pool holds the requests that the queries of a process may share. Several goroutines may use it.
type Pool struct {
	maxBytes int64
	seed     maphash.Seed

	mu      sync.Mutex // also guards the fields of its queries
	clock   Tick
	queries map[*Query]bool
	latest  map[any]*request // by key; those under way and those in kept
	kept    list.List        // the finished requests that others may use, in the order of their responses
	bytes   int64            // the size of the responses in kept
}

// NewPool returns a Pool that keeps at most maxBytes of responses.
func NewPool(maxBytes int64) *Pool {
	return &Pool{maxBytes: maxBytes, seed: maphash.MakeSeed(), queries: map[*Query]bool{}, latest: map[any]*request{}}
}

func (p *Pool) tick() Tick {
	p.clock++
	return p.clock
}

// Query is the part of one statement in a Pool. A nil *Query shares nothing.
type Query struct {
	pool  *Pool
	begun Tick
	asked map[uint64]bool // the hashes of the keys that it has asked for; nil after End
}

type contextKey struct{}

// Join returns a copy of ctx whose listings are shared from now on, until ctx ends or Query.End is called.
func (p *Pool) Join(ctx context.Context) (context.Context, *Query) {
	q := &Query{pool: p, asked: map[uint64]bool{}}
	p.mu.Lock()
	defer p.mu.Unlock()
	q.begun, p.queries[q] = p.tick(), true
	context.AfterFunc(ctx, q.End)
	return q.context(ctx), q
}

// Alone returns a copy of ctx whose listings are not shared, and so show the store as it is when they are called.
func Alone(ctx context.Context) context.Context { return (*Query)(nil).context(ctx) }

func (q *Query) context(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, q)
}

// Begin makes q use only requests that are sent from now on.
func (q *Query) Begin() {
	if q == nil {
		return
	}
	q.pool.mu.Lock()
	defer q.pool.mu.Unlock()
	q.begun = q.pool.tick()
	clear(q.asked)
}

// End stops the sharing of q, and frees the responses that no remaining query may use.
func (q *Query) End() {
	if q == nil {
		return
	}
	p := q.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.queries, q)
	q.asked = nil
	oldest := p.tick()
	for other := range p.queries {
		oldest = min(oldest, other.begun)
	}
	for _, r := range p.latest {
		if r.place != nil && r.sent < oldest {
			p.drop(r)
		}
	}
}

// Response is the outcome of a request. Nobody may change what it refers to.
type Response struct {
	Value any
	Bytes int64 // the memory that Value takes
}

// request is one request to a store.
type request struct {
	key    any
	sender *Query
	sent   Tick

	done      chan struct{} // closed when the following three fields are final
	ended     Tick
	response  *Response // nil: it has failed
	cancelled bool      // the failure is only that of its sender

	readers int           // the queries that may still use it
	place   *list.Element // its element of Pool.kept; nil: it is not there
}

// Do returns the response to a request, from send or from another query. Requests with equal keys must be
// interchangeable, including their credentials. previous is the time of the last response in the same listing, and Do
// updates it. Errors are not shared: after a failure, each query sends its own request.
func Do(ctx context.Context, key any, previous *Tick, send func() (*Response, error)) (*Response, error) {
	q, _ := ctx.Value(contextKey{}).(*Query)
	if q == nil {
		return send()
	}
	after, patience := max(*previous, q.ask(key)), firstPatience
	var useless *request
	for hasFailed := false; ; {
		r, isNew := q.find(key, useless, hasFailed)
		if isNew {
			defer func() { *previous = q.pool.finish(r, ctx.Err() != nil) }()
			response, err := send()
			if err == nil {
				r.response = response
			}
			return response, err
		}
		select {
		case <-r.done:
			if r.sent > after && r.response != nil {
				*previous = r.ended
				q.pool.take(r)
				return r.response, nil
			}
			hasFailed = r.response == nil && !r.cancelled
		case <-time.After(patience):
			patience *= 2
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		useless = r
	}
}

// ask notes that q needs key, and returns the time after which the request must have been sent.
func (q *Query) ask(key any) Tick {
	hash := maphash.Comparable(q.pool.seed, key)
	q.pool.mu.Lock()
	defer q.pool.mu.Unlock()
	if hasEnded := q.asked == nil; hasEnded || q.asked[hash] {
		return q.pool.tick()
	}
	q.asked[hash] = true
	return q.begun
}

// find returns the latest request for key, unless it is useless or q's own. Otherwise, or if mustSend is set, it
// returns a new request, which q must send and finish.
func (q *Query) find(key any, useless *request, mustSend bool) (_ *request, isNew bool) {
	p := q.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if r := p.latest[key]; r != nil {
		if r != useless && r.sender != q && !mustSend {
			return r, false
		}
		p.drop(r) // the new request serves every query that this one could
	}
	p.latest[key] = &request{key: key, sender: q, sent: p.tick(), done: make(chan struct{})}
	return p.latest[key], true
}

// finish ends r, keeps its response if other queries may use it, and returns the time.
func (p *Pool) finish(r *request, cancelled bool) Tick {
	p.mu.Lock()
	defer p.mu.Unlock()
	r.ended, r.cancelled = p.tick(), cancelled
	close(r.done)
	for q := range p.queries {
		if q != r.sender && q.begun < r.sent {
			r.readers++
		}
	}
	if r.response == nil || r.readers == 0 || p.latest[r.key] != r {
		p.drop(r)
		return r.ended
	}
	r.place = p.kept.PushBack(r)
	for p.bytes += r.response.Bytes; p.bytes > p.maxBytes; {
		p.drop(p.kept.Front().Value.(*request))
	}
	return r.ended
}

// take notes that a query has used the response of r.
func (p *Pool) take(r *request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.readers--; r.readers == 0 {
		p.drop(r)
	}
}

// drop removes r from the pool. The queries that have found it still get its response.
func (p *Pool) drop(r *request) {
	if p.latest[r.key] == r {
		delete(p.latest, r.key)
	}
	if r.place != nil {
		p.kept.Remove(r.place)
		r.place, p.bytes = nil, p.bytes-r.response.Bytes
	}
}
