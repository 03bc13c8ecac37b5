package connectors

import (
	"context"
	"time"
)

// grace is how long a failed or cancelled statement waits for the response to a request that creates something.
const grace = 5 * time.Second

// WithGrace returns the context for such a request, which a server completes even if it is cancelled. The context ends
// with done, or a few seconds after ctx, so that the statement learns what it has to remove.
func WithGrace(ctx context.Context) (_ context.Context, done func()) {
	patient, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return patient, func() { stop(); cancel() }
}
