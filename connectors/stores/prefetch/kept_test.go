package prefetch

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/connectors"
)

// An attempt is cancelled while its request is under way, and the next one reads the file.
func TestKept(t *testing.T) {
	first := connectors.Object{Path: "s3://b/t/a", Size: 1000, ETag: "1"}
	for name, c := range map[string]struct {
		folder, etag    string
		limit, requests int64
	}{
		"kept":         {"s3://b/t", "1", 1 << 20, 1},
		"changed":      {"s3://b/t", "2", 1 << 20, 2},
		"no room":      {"s3://b/t", "1", 999, 2},
		"other folder": {"s3://b/u", "1", 1 << 20, 2},
	} {
		t.Run(name, func(t *testing.T) {
			var requests atomic.Int64
			sent, answered := make(chan struct{}, 2), make(chan struct{})
			q, limit := New(func(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
				requests.Add(1)
				sent <- struct{}{}
				if <-answered; ctx.Err() != nil {
					return nil, ctx.Err()
				}
				return open(ctx, o, off, n)
			}), NewLimit(time.Now)
			ctx, kept := Keep(t.Context(), c.limit)
			kept.Add(c.folder)
			attempt, cancel := context.WithCancel(ctx)
			q.Expect(attempt, limit, []connectors.Range{{Object: first, Len: first.Size}}, false)
			<-sent
			r, _ := q.Open(attempt, limit, first, 0, first.Size)
			r.Close()
			cancel()
			close(answered)

			o := first
			o.ETag = c.etag
			q.Expect(ctx, limit, []connectors.Range{{Object: o, Off: 10, Len: 90}}, false)
			r, _ = q.Open(ctx, limit, o, 10, 90)
			got, err := io.ReadAll(r)
			r.Close()
			if err != nil || !bytes.Equal(got, text(o, 10, 100)) || requests.Load() != c.requests {
				t.Errorf("got %d bytes with %d requests, want 90 with %d: %v", len(got), requests.Load(), c.requests, err)
			}
			drained(t, q)
		})
	}
}

// A statement opens a part that another has announced. The request then ends only when both have ended.
func TestKeptRequestOutlastsItsStatement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := connectors.Object{Path: "s3://b/t/a", Size: 1000, ETag: "1"}
		var request context.Context
		q, limit := New(func(ctx context.Context, _ connectors.Object, _, _ int64) (io.ReadCloser, error) {
			request = ctx
			<-ctx.Done()
			return nil, ctx.Err()
		}), NewLimit(time.Now)
		first, endFirst := context.WithCancel(t.Context())
		first, kept := Keep(first, 1<<20)
		kept.Add("s3://b/t")
		q.Expect(first, limit, []connectors.Range{{Object: o, Len: o.Size}}, false)
		r, _ := q.Open(t.Context(), limit, o, 0, o.Size)

		endFirst()
		if synctest.Wait(); request.Err() != nil {
			t.Error("the end of the first statement has cancelled the read of the second")
		}
		r.Close()
		if synctest.Wait(); request.Err() == nil {
			t.Error("the request goes on without a reader")
		}
	})
}
