// Package breaker provides a circuit breaker and request metrics for each external service that winnow calls. It refuses calls to a service for a while if
// the service has failed repeatedly. It sends no requests and does not retry; connectors do that.
//
// Read Service first.
package breaker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// A service's circuit breaker opens after failuresToOpen consecutive calls have failed despite retries. It then refuses calls for the duration pause,
// after which it allows one test call. If that call succeeds, the breaker closes.
const (
	failuresToOpen = 5
	pause          = 30 * time.Second
)

// The states of a service's circuit breaker.
const (
	closed   = "closed"    // calls go through
	open     = "open"      // calls are refused
	halfOpen = "half-open" // one trial call is running, and others are refused
)

// Services are the services that this process has called.
type Services struct {
	// Pause is how long an open breaker refuses calls. It may be changed before the first call of Of.
	Pause time.Duration
	now   func() time.Time

	mu   sync.Mutex
	list map[[2]string]*Service
}

// New returns an empty set of services. now is the clock used for the times that are shown to users.
func New(now func() time.Time) *Services {
	return &Services{Pause: pause, now: now, list: map[[2]string]*Service{}}
}

// Of returns the Service with the given kind (such as "s3") and name (such as a bucket name).
func (s *Services) Of(kind, name string) *Service {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := [2]string{kind, name}
	if s.list[key] == nil {
		s.list[key] = &Service{Kind: kind, Name: name, now: s.now, pause: s.Pause, state: closed, errors: map[string]int64{}}
	}
	return s.list[key]
}

// All returns all services, sorted by kind and name.
func (s *Services) All() []*Service {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []*Service
	for _, x := range s.list {
		out = append(out, x)
	}
	slices.SortFunc(out, func(a, b *Service) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	return out
}

// Service is one external service, such as a bucket, an HDFS cluster, a metastore, Google Sheets or an email server.
type Service struct {
	Kind, Name string
	now        func() time.Time
	pause      time.Duration
	requests   atomic.Int64
	retries    atomic.Int64

	mu       sync.Mutex
	state    string
	failures int              // calls that have failed in a row
	hung     bool             // Hangs has opened the breaker
	until    time.Time        // the end of the pause, while the state is open
	errors   map[string]int64 // failed attempts, by reason
	last     error            // of the last call that failed despite retries
	failed   time.Time
}

// Enter begins a call, which can have several attempts. If the breaker is open, it returns an Unavailable error. Otherwise the caller must end the call
// with Leave.
func (s *Service) Enter() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.state == closed:
		return nil
	case s.state == open && s.remainingPause() == 0:
		s.state = halfOpen
		return nil
	}
	next := "a test call has finished"
	if s.state == open {
		next = s.now().Add(s.remainingPause()).UTC().Format("15:04:05 MST")
	}
	why := fmt.Sprintf("%d calls in a row failed", failuresToOpen)
	if s.hung {
		why = "it hangs"
	}
	return diag.Errorf(diag.Unavailable, "calls to %s are suspended until %s, because %s: %w", s.title(), next, why, s.last).
		WithHint("select * from sys.breakers shows the state of each service")
}

// Open reports whether the circuit breaker is open, that is, refusing calls. Callers then stop retrying.
func (s *Service) Open() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state == open
}

// HalfOpen reports whether the circuit breaker is half-open, which means that the last call admitted by Enter is the test call after a pause.
func (s *Service) HalfOpen() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state == halfOpen
}

// EndPauseAfter ends the pause of an open circuit breaker early if the last failure matches the given error (see errors.Is). The next call is then the
// test call. It is meant for failures after which testing the service again costs nothing.
func (s *Service) EndPauseAfter(cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state == open && errors.Is(s.last, cause) {
		s.until = time.Now()
	}
}

func (s *Service) startPause() { s.state, s.until = open, time.Now().Add(s.pause) }

func (s *Service) remainingPause() time.Duration { return max(0, time.Until(s.until)) }

func (s *Service) title() string {
	if s.Name == "" {
		return s.Kind
	}
	return fmt.Sprintf("%s %s", s.Kind, s.Name)
}

// Leave ends a call. err is nil if the service responded, even with a rejection; otherwise it is the reason why there was no response. A cancelled call
// counts as neither a success nor a failure.
func (s *Service) Leave(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case errors.Is(err, context.Canceled):
		if s.state == halfOpen {
			s.startPause() // a later call is the trial
		}
	case err == nil:
		if s.state != open { // a call that began before the pause does not end it
			s.state, s.failures, s.hung = closed, 0, false
		}
	default:
		s.last, s.failed = err, s.now()
		if s.failures++; s.state == halfOpen || s.state == closed && s.failures >= failuresToOpen {
			s.startPause()
		}
	}
}

// Hangs is called instead of Leave if the service accepts requests but never responds. The breaker opens immediately, because every further call would
// wait just as long.
func (s *Service) Hangs(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last, s.failed, s.hung = err, s.now(), true
	if s.state != open {
		s.startPause()
	}
}

// Tried records one attempt of a call in the metrics. Attempts are numbered from 1. reason is a single word that says why the attempt failed, or "" if
// it succeeded.
func (s *Service) Tried(attempt int, reason string) {
	s.requests.Add(1)
	if attempt > 1 {
		s.retries.Add(1)
	}
	if reason != "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.errors[reason]++
	}
}

// Status describes the state of a service.
type Status struct {
	State             string // closed (calls go through), open (calls are refused) or half-open (one test call)
	Requests, Retries int64
	Errors            map[string]int64
	Failed            time.Time // when a call last failed despite retries; zero if none has
	Reason            string    // why it failed
	Next              time.Time // when the next test call is allowed, if the breaker is open
}

// Status returns the present state.
func (s *Service) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := Status{State: s.state, Requests: s.requests.Load(), Retries: s.retries.Load(), Errors: map[string]int64{}, Failed: s.failed}
	for reason, n := range s.errors {
		st.Errors[reason] = n
	}
	if s.last != nil {
		st.Reason = s.last.Error()
	}
	if s.state == open {
		st.Next = s.now().Add(s.remainingPause())
	}
	return st
}
