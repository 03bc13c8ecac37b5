package dispatch

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// maxRuns limits the number of attempts that a query records. The earliest attempts are retained.
const maxRuns = 1000

// begin records the start of an attempt for the query history. It returns the index of the record, which end uses, or -1 if it gets none.
func (q *Query) begin(a *attempt) int {
	now := q.cfg.Machine.Now()
	q.mu.Lock()
	defer q.mu.Unlock()
	if partOfRoot := a.taker == q.q.home; partOfRoot || len(q.runs) == maxRuns {
		return -1
	}
	q.runs = append(q.runs, history.Task{
		Stage: a.Stage, Index: a.Index, Attempt: a.Attempt, Worker: a.taker.Name, State: history.Running, Started: now,
	})
	return len(q.runs) - 1
}

// end records how an attempt has ended. stats is nil if its worker was lost.
func (q *Query) end(a *attempt, stats *winnowpb.Stats, err error) {
	now, run, splits := q.cfg.Machine.Now(), a.run, a.Splits
	q.mu.Lock()
	defer q.mu.Unlock()
	if stats != nil && len(splits) > 0 && len(splits[0].Files) > 0 {
		store := connectors.Scheme(splits[0].Files[0].Path)
		if store == "" {
			store = "file"
		}
		q.readBy[store] += stats.BytesRead
	}
	if run < 0 {
		return
	}
	t := &q.runs[run]
	t.Wall = now.Sub(t.Started)
	t.State, _, t.Error = Outcome(err)
	if stats != nil {
		t.Rows, t.Bytes = stats.RowsRead, stats.BytesRead
	}
}

// Outcome returns the state, the error code and the error text of a statement in the history. err is the error that the statement returned.
func Outcome(err error) (state string, kind diag.Kind, text string) {
	switch kind = diag.KindOf(err); {
	case err == nil:
		return history.Finished, "", ""
	case kind == diag.Cancelled || errors.Is(err, context.Canceled):
		return history.Cancelled, diag.Cancelled, err.Error()
	case kind == diag.Internal && errors.Is(err, context.DeadlineExceeded): // the deadline of a client, as gRPC sends it
		return history.Failed, diag.Timeout, err.Error()
	}
	return history.Failed, kind, err.Error()
}

// ReadBy returns the number of stored bytes that all attempts have read so far, keyed by the URL scheme of the store.
func (q *Query) ReadBy() map[string]int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return maps.Clone(q.readBy)
}

// Tasks returns the history records of the task attempts so far.
func (q *Query) Tasks() []history.Task {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Clone(q.runs)
}
