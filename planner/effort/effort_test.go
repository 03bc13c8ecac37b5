package effort

import (
	"context"
	"errors"
	"testing"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

func TestMeterChargesUpToItsLimit(t *testing.T) {
	memory := budget.New(0)
	m := New(t.Context(), memory)
	if err := m.Add(MaxTerms); err != nil || memory.Used() != MaxTerms*TermBytes {
		t.Fatalf("charged %d bytes: %v", memory.Used(), err)
	}
	if err := m.Add(1); diag.KindOf(err) != diag.Limit || m.Err() != err {
		t.Errorf("got %v, and then %v", err, m.Err())
	}
}

func TestMeterReturnsTheCause(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	killed := errors.New("killed")
	cancel(killed)
	if err := New(ctx, nil).Err(); err != killed {
		t.Errorf("got %v", err)
	}
}
