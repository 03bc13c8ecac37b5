// Package backoff repeats failed requests with growing delays. Each connector decides which errors are retried, and for how long.
//
// No generic type of failsafe-go appears in its API, because the compiler would generate that library again in every package that imports this one.
//
// Read New first.
package backoff

import (
	"context"
	"time"

	"github.com/failsafe-go/failsafe-go"
	"github.com/failsafe-go/failsafe-go/retrypolicy"
)

// Progress is how far a Loop has come.
type Progress interface {
	Attempts() int              // including the current one
	ElapsedTime() time.Duration // since the first attempt began
}

// Loop calls attempt until it succeeds, returns an error that is not retried, or ctx ends.
type Loop func(ctx context.Context, attempt func(Progress) error) error

// New returns a Loop that retries the errors that retryable accepts, without a limit. delay returns the pause after a number of failed attempts, of
// which the last returned err.
func New(retryable func(err error) bool, delay func(err error, attempts int) time.Duration) Loop {
	executor := failsafe.With[any](retrypolicy.NewBuilder[any]().
		HandleIf(func(_ any, err error) bool { return retryable(err) }).
		WithMaxRetries(-1).
		WithDelayFunc(func(exec failsafe.ExecutionAttempt[any]) time.Duration { return delay(exec.LastError(), exec.Attempts()) }).
		ReturnLastFailure().
		Build())
	return func(ctx context.Context, attempt func(Progress) error) error {
		return executor.WithContext(ctx).RunWithExecution(func(exec failsafe.Execution[any]) error { return attempt(exec) })
	}
}

// Delay returns the pause after a number of failed attempts. It starts at first and doubles up to limit. random selects a value between half of that
// and all of it, so that callers that failed together do not retry together.
func Delay(first, limit time.Duration, attempts int, random uint64) time.Duration {
	d := min(limit, first<<min(attempts-1, 10))
	return d/2 + time.Duration(random%uint64(d/2+1))
}
