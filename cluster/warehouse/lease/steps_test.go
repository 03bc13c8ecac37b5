package lease_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/warehouse/lease"
	"github.com/winnowdb/winnow/cluster/warehouse/writetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

func appending(rows ...int) writetest.Change { return writetest.Change{Rows: rows} }

func overwriting(rows ...int) writetest.Change { return writetest.Change{Rows: rows, Overwrites: true} }

func succeeds(t *testing.T, job *writetest.Job) {
	t.Helper()
	if !job.Run(t.Context()) {
		t.Errorf("%+v has failed", job.Change)
	}
}

// must fails the test if one of the steps has failed.
func must(t *testing.T, steps ...error) {
	t.Helper()
	if err := errors.Join(steps...); err != nil {
		t.Fatal(err)
	}
}

func TestClaimFailsAfterARivalHasCommitted(t *testing.T) {
	for _, rivalHasEnded := range []bool{false, true} {
		writetest.Run(t, 1, func(t *testing.T, w *writetest.World) {
			ctx, slow, rival := t.Context(), w.Job(overwriting(110)), w.Job(overwriting(120))
			must(t, slow.Prepare(ctx), rival.Prepare(ctx), rival.Commit(ctx))
			if rivalHasEnded {
				must(t, rival.Finish(ctx, true))
			}
			if err := slow.Commit(ctx); err == nil || !strings.Contains(err.Error(), "has replaced the files") {
				t.Errorf("got %v, want a conflict", err)
			}
		})
	}
}

func TestClaimFailsIfItReplacesHalfOfAnAppend(t *testing.T) {
	writetest.Run(t, 1, func(t *testing.T, w *writetest.World) {
		overwriter, appender := w.Job(overwriting(110)), w.Job(appending(120, 121))
		must(t, overwriter.Prepare(t.Context()))
		succeeds(t, appender)
		overwriter.Claim.Taken[appender.Write] = 1
		if err := overwriter.Commit(t.Context()); !errors.Is(err, connectors.ErrChanged) {
			t.Errorf("got %v, want a restart", err)
		}
	})
}

// settleAll settles the dead writes in a new process, which then reads the table.
func settleAll(t *testing.T, w *writetest.World) {
	t.Helper()
	next := w.Job(writetest.Change{})
	_, err := next.Keeper.SettleDead(t.Context(), writetest.Table, func(w warning.Warning) { t.Error(w.Text) })
	must(t, err)
	next.Query(t.Context(), writetest.Table)
	w.CheckTidy()
}

func TestSettleFinishesACommittedWrite(t *testing.T) {
	writetest.Run(t, 1, func(t *testing.T, w *writetest.World) {
		succeeds(t, w.Job(appending(100)))
		dead := w.Job(overwriting(110))
		must(t, dead.Prepare(t.Context()))
		if !dead.RecordWrite(dead.Change, func() error { return dead.Commit(t.Context()) }) {
			t.Fatal("the commit has failed")
		}
		dead.Lease.Stop()
		settleAll(t, w)

		// A second process that had found it dead comes when its outcome is gone.
		must(t, w.Job(writetest.Change{}).Keeper.Settle(t.Context(), writetest.Table, dead.Write))
		settleAll(t, w)
	})
}

func TestSettleUndoesAnUncommittedWriteForGood(t *testing.T) {
	writetest.Run(t, 1, func(t *testing.T, w *writetest.World) {
		succeeds(t, w.Job(appending(100)))
		stalled := w.Job(overwriting(110))
		must(t, stalled.Prepare(t.Context()))
		stalled.Lease.Stop()
		settleAll(t, w)
		if !stalled.Lease.HasExpired(t.Context()) {
			t.Error("the write does not know that it was undone")
		}
		if err := stalled.Keeper.Commit(t.Context(), writetest.Table, stalled.Write); !errors.Is(err, lease.ErrExpired) {
			t.Errorf("its commit returns %v", err)
		}
	})
}
