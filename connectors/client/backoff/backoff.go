// Package backoff repeats failed requests with growing delays. Each connector decides which errors are retried, and for how long.
//
// Read New first.
package backoff

import (
	"context"
	"time"
)

// Progress holds the number of attempts and the elapsed time of a Loop.
type Progress struct {
	attempts int
	started  time.Time
}

// Attempts returns the number of attempts, including the current one.
func (p Progress) Attempts() int { return p.attempts }

// ElapsedTime returns the time since the first attempt began.
func (p Progress) ElapsedTime() time.Duration { return time.Since(p.started) }

// Loop calls attempt until it succeeds, returns an error that is not retried, or ctx ends. In the last case it returns the error of ctx.
type Loop func(ctx context.Context, attempt func(Progress) error) error

// New returns a Loop that retries, without limit, the errors for which retryable returns true. delay returns how long to wait before the next attempt,
// given the last error and the number of failed attempts.
func New(retryable func(err error) bool, delay func(err error, attempts int) time.Duration) Loop {
	return func(ctx context.Context, attempt func(Progress) error) error {
		hide := func() {}
		defer func() { hide() }()
		for p := (Progress{attempts: 1, started: time.Now()}); ; p.attempts++ {
			err := attempt(p)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err == nil || !retryable(err) {
				return err
			}
			pause := delay(err, p.attempts)
			if p.ElapsedTime()+pause >= lasting {
				hide = show(ctx, err)
			}
			select {
			case <-time.After(pause):
			case <-ctx.Done():
			}
			if ctx.Err() != nil {
				return ctx.Err()
			}
		}
	}
}

// Delay returns how long to wait after the given number of failed attempts. The argument first is the initial delay, which doubles with each attempt, up
// to limit. The argument random adds jitter: it selects a value between half the delay and the full delay. This keeps callers that failed together from
// retrying together.
func Delay(first, limit time.Duration, attempts int, random uint64) time.Duration {
	d := min(limit, first<<min(attempts-1, 10))
	return d/2 + time.Duration(random%uint64(d/2+1))
}
