package budget

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

func TestBuffersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewProcess(LevelsOf(1<<30), nil)
		ctx, cancel := context.WithCancelCause(t.Context())
		statement := p.Statement(cancel)
		operators := statement.Part(1 << 20)
		operators.BoundBuffers()
		ctx = NewContext(ctx, statement)
		need := func(what string, purpose Purpose, n int64, delay time.Duration) *Buffers {
			b, began := NewBuffers(ctx, purpose), time.Now()
			err := b.Need("x", n)
			if took := time.Since(began).Round(time.Second); err != nil || took != delay {
				t.Fatalf("%s: waited %s with error %v, want %s", what, took, err, delay)
			}
			return b
		}
		within := need("within the allowance", Reading, leastAllowance, 0)
		first := need("the first beyond it", Reading, leastAllowance, 0)
		need("a small one", Reading, smallUse, 0).Release()
		need("another purpose", Uploading, 2*leastAllowance, 0).Release()
		if within.Exceeded() || !first.Exceeded() || within.Want("more", 1) || !operators.Grow(0) {
			t.Error("only one may exceed the allowance, without optional memory and without making operators spill")
		}
		go func() {
			for range 60 {
				first.Advance()
				time.Sleep(time.Second)
			}
			first.Release()
		}()
		second := need("behind one that works", Reading, leastAllowance, time.Minute)
		third := need("behind one that is stalled", Reading, leastAllowance, longestStall)
		if err := third.Need("x", 1<<30); diag.KindOf(err) != diag.Limit {
			t.Errorf("more than the process has: %v", err)
		}
		if err := within.Need("y", leastAllowance); diag.KindOf(err) != diag.Limit {
			t.Errorf("waiting in a statement that has failed: %v", err)
		}
		for _, b := range []*Buffers{within, second, third} {
			b.Release()
		}
		if p.Used() != 0 || !within.Want("x", leastAllowance) {
			t.Errorf("%d bytes are left", p.Used())
		}
	})
}
