package breaker

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// Call is one call of a service, which can have several attempts. It must be ended with Leave or Hangs.
type Call struct {
	s        *Service
	trial    bool
	attempts int
	begun    time.Time // of the last attempt
}

// Enter begins a call. It returns an Unavailable error during a pause. After a pause, the call either is a trial or
// waits for the outcome of one: refusing it would fail the statement that the trial belongs to.
func (s *Service) Enter(ctx context.Context) (*Call, error) {
	for {
		call, ended, err := s.admit()
		if ended == nil {
			return call, err
		}
		select {
		case <-ended:
		case <-time.After(patience):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// EnterProbing is like Enter, but the trial is probe, which runs in the background and returns the argument of Leave.
// The call is refused if the probe is slow.
func (s *Service) EnterProbing(ctx context.Context, probe func() error) (*Call, error) {
	wait, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		call, err := s.Enter(wait)
		switch {
		case err == nil && call.trial:
			go func() { call.Leave(probe()) }()
		case err == nil || wait.Err() == nil:
			return call, err
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		default:
			s.mu.Lock()
			defer s.mu.Unlock()
			return nil, s.refusal()
		}
	}
}

// admit returns a call, or a channel to wait for, or a refusal.
func (s *Service) admit() (_ *Call, ended <-chan struct{}, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	switch state := s.state(); {
	case state == closed:
		return &Call{s: s, begun: now}, nil, nil
	case state == open:
		return nil, nil, s.refusal()
	case s.trials > 0 && now.Sub(s.trialBegun) < patience:
		return nil, s.trialEnded, nil
	}
	s.trials++
	s.trialBegun = now
	return &Call{s: s, trial: true, begun: now}, nil, nil
}

// Attempt notes that an attempt begins.
func (c *Call) Attempt() {
	c.attempts++
	c.begun = time.Now()
}

// GivesUp reports whether the breaker allows no further attempt.
func (c *Call) GivesUp() bool {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	state := c.s.state()
	return state == open || state == halfOpen && c.attempts >= trialAttempts
}

// Leave ends the call. err is nil if the service responded, even with a rejection; otherwise it is the reason why there
// was no response. context.Canceled itself counts as neither a success nor a failure.
func (c *Call) Leave(err error) { c.end(err, false) }

// Hangs is called instead of Leave if the service accepts requests but never responds. The breaker opens immediately,
// because every further call would wait just as long.
func (c *Call) Hangs(err error) { c.end(err, true) }

func (c *Call) end(err error, hangs bool) {
	s := c.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.trial {
		s.trials--
		close(s.trialEnded)
		s.trialEnded = make(chan struct{})
	}
	if err == nil {
		s.failures, s.hung, s.responded = 0, false, time.Now()
	}
	if err == nil || err == context.Canceled {
		return
	}
	s.last, s.failed = err, s.now()
	if outdated := c.begun.Before(s.responded); outdated || s.state() == open {
		return
	}
	s.failures++
	s.hung = s.hung || hangs
	// A timeout only shows that the service was down when the attempt began. Counting from then, no call is refused
	// later than one pause after the service has returned.
	s.until = c.begun.Add(s.pause)
}

// Unavailable is diag.Errorf for a service that did not respond. It does not wrap the end or the timeout of a
// connection, which callers would take for the end of their rows, a truncated file or the end of their own context.
func Unavailable(format string, args ...any) *diag.Error {
	d := diag.Errorf(diag.Unavailable, format, args...)
	for _, misleading := range []error{io.ErrUnexpectedEOF, context.Canceled, context.DeadlineExceeded} {
		if errors.Is(d.Err, misleading) {
			d.Err = nil
		}
	}
	return d
}
