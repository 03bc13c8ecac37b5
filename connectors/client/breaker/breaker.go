// Package breaker provides a circuit breaker and request metrics for each external service that winnow calls. It refuses calls to a service for a while if
// the service has failed repeatedly. It sends no requests and does not retry; connectors do that.
//
// Read Service first.
package breaker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A service's circuit breaker opens after failuresToOpen consecutive calls have failed despite retries. It then refuses calls for the duration pause,
// after which it allows a trial call. Any response closes the breaker.
const (
	failuresToOpen = 5
	pause          = 30 * time.Second
	// patience is how long calls wait for a trial before one of them becomes another trial. The first may be stuck on
	// a dead connection.
	patience = time.Second
	// A trial is repeated once, because its first attempt may use a connection from before the outage.
	trialAttempts = 2
)

// The states of a service's circuit breaker.
const (
	closed   = "closed"    // calls go through
	open     = "open"      // calls are refused
	halfOpen = "half-open" // the pause has ended, and a trial call decides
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
		s.list[key] = &Service{
			Kind: kind, Name: name, now: s.now, pause: s.Pause, errors: map[string]int64{}, trialEnded: make(chan struct{}),
		}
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
	failures int              // calls that have failed in a row
	hung     bool             // Hangs has opened the breaker
	until    time.Time        // the end of the pause, while the state is open
	errors   map[string]int64 // failed attempts, by reason
	last     error            // of the last call that failed despite retries
	failed   time.Time

	responded  time.Time     // when a call last got a response
	trials     int           // that are running
	trialBegun time.Time     // of the last one
	trialEnded chan struct{} // closed and replaced when one ends
}

// state returns the state of the breaker. The caller holds s.mu.
func (s *Service) state() string {
	switch {
	case s.failures < failuresToOpen && !s.hung:
		return closed
	case s.remainingPause() > 0:
		return open
	}
	return halfOpen
}

// refusal returns the error of a call that is not let through. The caller holds s.mu.
func (s *Service) refusal() error {
	next := "a test call has finished"
	if s.state() == open {
		next = s.now().Add(s.remainingPause()).UTC().Format("15:04:05 MST")
	}
	why := fmt.Sprintf("%d calls in a row failed", failuresToOpen)
	if s.hung {
		why = "it hangs"
	}
	return Unavailable("calls to %s are suspended until %s, because %s: %w", s.title(), next, why, s.last).
		WithHint("select * from sys.breakers shows the state of each service")
}

// EndPauseAfter ends the pause of an open circuit breaker early if the last failure matches the given error (see errors.Is). The next call is then the
// test call. It is meant for failures after which testing the service again costs nothing.
func (s *Service) EndPauseAfter(cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(s.last, cause) {
		s.until = time.Now()
	}
}

func (s *Service) remainingPause() time.Duration { return max(0, time.Until(s.until)) }

func (s *Service) title() string {
	if s.Name == "" {
		return s.Kind
	}
	return fmt.Sprintf("%s %s", s.Kind, s.Name)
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
	State             string // closed (calls go through), open (calls are refused) or half-open (a trial call decides)
	Refusing          bool   // calls are refused, or wait for a trial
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
	st := Status{State: s.state(), Requests: s.requests.Load(), Retries: s.retries.Load(), Errors: map[string]int64{}, Failed: s.failed}
	for reason, n := range s.errors {
		st.Errors[reason] = n
	}
	if s.last != nil {
		st.Reason = s.last.Error()
	}
	st.Refusing = st.State == open || st.State == halfOpen && s.trials > 0
	if st.State == open {
		st.Next = s.now().Add(s.remainingPause())
	}
	return st
}
