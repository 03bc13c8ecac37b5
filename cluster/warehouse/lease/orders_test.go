package lease_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/warehouse/writetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// TestRequestOrdersOfFailingWriters lets writers stall and die, also while they settle each other.
func TestRequestOrdersOfFailingWriters(t *testing.T) {
	writetest.Run(t, scaletest.Count(t, uint64(100)), func(t *testing.T, w *writetest.World) {
		succeeds(t, w.Job(appending(100, 200)))
		for writer := 1; writer <= 4; writer++ {
			job := w.Job(w.RandomChange(writer))
			job.PlanFaults(40)
			if w.Rand.IntN(2) == 0 { // shorter than a beat, so that it takes running writers for dead
				job.Keeper.Silence = 50 * time.Millisecond
			}
			w.Go(time.Second, func() { job.Run(t.Context()) })
		}
		w.Wait()
		reader := w.Process("reader")
		reader.Query(t.Context(), writetest.Table)
		succeeds(t, w.Job(appending(300)))
		reader.Query(t.Context(), writetest.Table)
		w.CheckTidy()
	})
}

// TestRequestOrdersOfHealthyWriters checks that an append always succeeds, and so does one of two rival overwrites.
func TestRequestOrdersOfHealthyWriters(t *testing.T) {
	writetest.Run(t, scaletest.Count(t, uint64(20)), func(t *testing.T, w *writetest.World) {
		succeeds(t, w.Job(appending(100, 200)))
		var winners atomic.Int32
		for _, row := range []int{110, 120} {
			overwriter, appender := w.Job(overwriting(row)), w.Job(appending(row+100))
			w.Go(10*time.Millisecond, func() { succeeds(t, appender) })
			w.Go(10*time.Millisecond, func() {
				if overwriter.Run(t.Context()) {
					winners.Add(1)
				}
			})
		}
		w.Wait()
		if winners.Load() == 0 {
			t.Error("both overwrites have failed")
		}
		w.Process("reader").Query(t.Context(), writetest.Table)
		w.CheckTidy()
	})
}

// TestRequestOrdersOfTwoClaims checks that exactly one of two overwrites wins if they commit at the same moment.
func TestRequestOrdersOfTwoClaims(t *testing.T) {
	writetest.Run(t, scaletest.Count(t, uint64(30)), func(t *testing.T, w *writetest.World) {
		a, b := w.Job(overwriting(110)), w.Job(overwriting(120))
		must(t, a.Prepare(t.Context()), b.Prepare(t.Context()))
		var errA, errB error
		w.Go(time.Millisecond, func() { errA = a.Commit(t.Context()) })
		w.Go(time.Millisecond, func() { errB = b.Commit(t.Context()) })
		w.Wait()
		if (errA == nil) == (errB == nil) {
			t.Errorf("the commits return %v and %v", errA, errB)
		}
	})
}

// TestRequestOrdersOfCommitAndAbort checks that a writer and a process that takes it for dead agree on the outcome.
func TestRequestOrdersOfCommitAndAbort(t *testing.T) {
	writetest.Run(t, scaletest.Count(t, uint64(30)), func(t *testing.T, w *writetest.World) {
		writer, settler := w.Job(appending(100, 200)), w.Job(writetest.Change{})
		must(t, writer.Prepare(t.Context()))
		commit := func() error { return writer.Keeper.Commit(t.Context(), writetest.Table, writer.Write) }
		w.Go(time.Millisecond, func() { writer.RecordWrite(writer.Change, commit) })
		err := settler.Keeper.Settle(t.Context(), writetest.Table, writer.Write)
		w.Wait()
		must(t, err)
		settler.Query(t.Context(), writetest.Table)
	})
}
