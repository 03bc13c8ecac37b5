package breaker

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// TestBreaker: a service that fails again and again is left alone, another one is not; one call then closes it again.
func TestBreaker(t *testing.T) {
	all := New(time.Now)
	all.Pause = 50 * time.Millisecond
	bad, good := all.Of("s3", "bad"), all.Of("s3", "good")
	for i := range failuresToOpen {
		if err := bad.Enter(); err != nil {
			t.Fatalf("call %d: %v", i, err)
		}
		bad.Tried(1, "broken")
		bad.Leave(errors.New("no answer"))
	}
	err := bad.Enter()
	if diag.KindOf(err) != diag.Unavailable || !strings.Contains(err.Error(), "s3 bad are suspended until") || !strings.Contains(err.Error(), "no answer") {
		t.Errorf("refused with %v", err)
	}
	if err := good.Enter(); err != nil {
		t.Error(err)
	}
	if st := bad.Status(); st.State != "open" || st.Next.IsZero() || st.Requests != failuresToOpen || st.Errors["broken"] != failuresToOpen {
		t.Errorf("%+v", st)
	}
	time.Sleep(2 * all.Pause)
	if err := bad.Enter(); err != nil {
		t.Fatal("no trial call:", err)
	}
	if bad.Enter() == nil {
		t.Error("two trial calls at once")
	}
	bad.Leave(nil)
	if err := bad.Enter(); err != nil {
		t.Error("still refused after a call went well:", err)
	}
}

// TestTransitions plays calls that succeed (+), fail (-) or are cancelled (c), the end of a pause (p) and the start of a call (e).
func TestTransitions(t *testing.T) {
	for calls, want := range map[string]string{
		"----+----": closed, "--c---": open, "-----+": open, "-----pe": halfOpen, "-----pe-": open, "-----pec": open, "-----pe+----": closed,
	} {
		s := New(time.Now).Of("s3", "b")
		for _, c := range calls {
			switch c {
			case 'p':
				s.until = time.Now()
			case 'e':
				if err := s.Enter(); err != nil {
					t.Errorf("%s: %v", calls, err)
				}
			default:
				s.Leave(map[rune]error{'-': errors.New("no response"), 'c': context.Canceled}[c])
			}
		}
		if got := s.Status().State; got != want || (s.Enter() == nil) != (want == closed) {
			t.Errorf("%s: the state is %s, want %s", calls, got, want)
		}
	}
}
