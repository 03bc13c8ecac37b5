package breaker

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

func enter(t *testing.T, s *Service) *Call {
	t.Helper()
	call, err := s.Enter(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return call
}

func opened(t *testing.T, s *Service) *Service {
	for range failuresToOpen {
		s.Tried(1, "broken")
		enter(t, s).Leave(io.EOF)
	}
	return s
}

// TestBreaker: a service that fails again and again is left alone, another one is not.
func TestBreaker(t *testing.T) {
	all := New(time.Now)
	bad := opened(t, all.Of("s3", "bad"))
	_, err := bad.Enter(t.Context())
	if diag.KindOf(err) != diag.Unavailable || !strings.Contains(err.Error(), "s3 bad are suspended until") || !strings.Contains(err.Error(), "EOF") {
		t.Errorf("refused with %v", err)
	}
	if errors.Is(err, io.EOF) {
		t.Error("the refusal looks like the end of the data")
	}
	enter(t, all.Of("s3", "good"))
	if st := bad.Status(); st.State != "open" || st.Next.IsZero() || st.Requests != failuresToOpen || st.Errors["broken"] != failuresToOpen {
		t.Errorf("%+v", st)
	}
}

// TestTransitions plays calls that succeed (+), fail (-) or are cancelled (c), half a pause (h), and a slow call that
// begins (b) and fails (f).
func TestTransitions(t *testing.T) {
	for calls, want := range map[string]string{
		"----+----": closed, "--c---": open, "-----h": open, "-----hh": halfOpen, "-----hh-": open, "-----hhc": halfOpen,
		"-----hh+----": closed, "-----hhbhf": open, "-----hhbhfh": halfOpen, "-----hhb+----f": closed,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := New(time.Now).Of("s3", "b")
			var slow *Call
			for _, c := range calls {
				switch c {
				case 'h':
					time.Sleep(pause / 2)
				case 'b':
					slow = enter(t, s)
				case 'f':
					slow.Leave(io.EOF)
				default:
					enter(t, s).Leave(map[rune]error{'-': io.EOF, 'c': context.Canceled}[c])
				}
			}
			if got := s.Status(); got.State != want || got.Refusing != (want == open) {
				t.Errorf("%s: %+v, want %s", calls, got, want)
			}
		})
	}
}

func TestCallsWaitForTheTrial(t *testing.T) {
	for outcome, want := range map[error]diag.Kind{nil: "", context.Canceled: "", io.EOF: diag.Unavailable} {
		synctest.Test(t, func(t *testing.T) {
			s := opened(t, New(time.Now).Of("s3", "b"))
			time.Sleep(pause)
			trial, entered := enter(t, s), make(chan error, 1)
			go func() {
				_, err := s.Enter(t.Context())
				entered <- err
			}()
			if synctest.Wait(); len(entered) > 0 {
				t.Fatal("a call has not waited:", <-entered)
			}
			trial.Leave(outcome)
			if err := <-entered; diag.KindOf(err) != want {
				t.Errorf("after a trial with %v: %v", outcome, err)
			}
		})
	}
}
