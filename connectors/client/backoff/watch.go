package backoff

import (
	"context"
	"sync/atomic"
	"time"
)

// lasting is how long failures must hold up a request for a Watch to show them. Single failures are normal.
const lasting = 500 * time.Millisecond

// Watch shows why requests are being retried, long before they give up. The zero value is ready for use.
type Watch struct{ failure atomic.Pointer[error] }

type watchKey struct{}

// Context returns a context whose Loops report to w.
func (w *Watch) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, watchKey{}, w)
}

// Failure returns the latest error of a request that keeps failing, or nil.
func (w *Watch) Failure() error {
	if err := w.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// show passes err to the Watch of ctx, if there is one, until hide is called.
func show(ctx context.Context, err error) (hide func()) {
	w, watched := ctx.Value(watchKey{}).(*Watch)
	if !watched {
		return func() {}
	}
	w.failure.Store(&err)
	return func() { w.failure.CompareAndSwap(&err, nil) }
}
