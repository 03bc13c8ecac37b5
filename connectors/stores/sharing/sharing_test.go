package sharing

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// store answers a request with its version at the time when the request was sent.
type store struct {
	version, requests atomic.Int64
	latency           time.Duration
	failures          atomic.Int64 // the next requests that fail
}

func (s *store) list(ctx context.Context, key any) (version int64, _ error) {
	response, err := Do(ctx, key, new(Tick), func() (*Response, error) {
		s.requests.Add(1)
		response := &Response{Value: s.version.Load(), Bytes: 10}
		select {
		case <-time.After(s.latency):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if s.failures.Add(-1) >= 0 {
			return nil, errors.New("denied")
		}
		return response, nil
	})
	if err != nil {
		return 0, err
	}
	return response.Value.(int64), nil
}

func join(t *testing.T, p *Pool) context.Context {
	ctx, _ := p.Join(t.Context())
	return ctx
}

func TestLateQueriesShareTheNextRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, s := NewPool(1000), &store{latency: time.Second}
		var all sync.WaitGroup
		for range 20 {
			least, ctx := s.version.Add(1), join(t, p)
			all.Go(func() {
				if got, err := s.list(ctx, "key"); got < least || err != nil {
					t.Errorf("a query that began at version %d got %d, %v", least, got, err)
				}
			})
			time.Sleep(10 * time.Millisecond)
		}
		all.Wait()
		if got := s.requests.Load(); got != 2 {
			t.Errorf("%d requests, want 2", got)
		}
	})
}

func TestFailuresAreNotShared(t *testing.T) {
	for name, fail := range map[string]func(*store, context.CancelFunc){
		"cancelled": func(_ *store, cancel context.CancelFunc) { cancel() },
		"denied":    func(s *store, _ context.CancelFunc) { s.failures.Store(1) },
	} {
		synctest.Test(t, func(t *testing.T) {
			p, s := NewPool(1000), &store{latency: time.Second}
			first, cancel := context.WithCancel(join(t, p))
			defer cancel()
			second := join(t, p)
			var all sync.WaitGroup
			var errs [2]error
			for i, ctx := range []context.Context{first, second} {
				all.Go(func() { _, errs[i] = s.list(ctx, "key") })
				synctest.Wait()
			}
			fail(s, cancel)
			if all.Wait(); errs[0] == nil || errs[1] != nil {
				t.Errorf("%s: the errors are %v", name, errs)
			}
		})
	}
}

func TestWhoSendsItsOwnRequest(t *testing.T) {
	for name, c := range map[string]struct {
		room   int64
		change func(context.Context, *Query) context.Context
		key    string
		want   int64
	}{
		"an earlier query":   {1000, nil, "key", 0},
		"another key":        {1000, nil, "other", 1},
		"no room":            {9, nil, "key", 1},
		"a listing alone":    {1000, func(ctx context.Context, _ *Query) context.Context { return Alone(ctx) }, "key", 1},
		"a restarted query":  {1000, func(ctx context.Context, q *Query) context.Context { q.Begin(); return ctx }, "key", 1},
		"a query that ended": {1000, func(ctx context.Context, q *Query) context.Context { q.End(); return ctx }, "key", 1},
	} {
		p, s := NewPool(c.room), &store{}
		ctx, q := p.Join(t.Context())
		sender, other := p.Join(t.Context())
		if _, err := s.list(sender, "key"); err != nil {
			t.Fatal(err)
		}
		if s.version.Add(1); c.change != nil {
			ctx = c.change(ctx, q)
		}
		if got, err := s.list(ctx, c.key); got != c.want || err != nil {
			t.Errorf("%s got version %d, %v", name, got, err)
		}
		if got, err := s.list(ctx, c.key); got != 1 || err != nil {
			t.Errorf("%s got version %d for a repeated request, %v", name, got, err)
		}
		q.End()
		if other.End(); p.bytes != 0 || len(p.latest) != 0 {
			t.Errorf("%s has left %d bytes and %d requests", name, p.bytes, len(p.latest))
		}
	}
}

func TestAStalledRequestHoldsUpNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stalled, begun := NewPool(1000), &store{latency: time.Hour}, time.Now()
		first, second := join(t, p), join(t, p)
		var sender sync.WaitGroup
		defer sender.Wait()
		sender.Go(func() {
			if _, err := stalled.list(first, "key"); err != nil {
				t.Error(err)
			}
		})
		synctest.Wait()
		if _, err := new(store).list(second, "key"); err != nil || time.Since(begun) != firstPatience {
			t.Errorf("waited %v: %v", time.Since(begun), err)
		}
	})
}
