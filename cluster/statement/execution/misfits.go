package execution

import (
	"context"
	"errors"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file decides whether a query by path may return rows before it has read all its files.

// holdsAll is called before the first rows of the query bound are released. It reports whether they must wait for the
// end of the plan. The error is for Correct.
func (r *runningRows) holdsAll(ctx context.Context, bound logical.Node) (bool, error) {
	s := r.s
	if !s.Guesses.Any() {
		return false, nil
	}
	hold := s.Guesses.SamplesAll()
	if !hold && awaitsValues(r.plan.Logical) {
		if err := s.Guesses.Settle(); err != nil {
			return false, err
		}
	}
	for _, scan := range optimize.Partitions(r.plan.Logical) {
		if s.hidden || !scan.Table.Guessed { // as with statistics, the delay would tell of hidden data
			continue
		}
		mayStop, err := s.Guesses.Recall(ctx, scan, readsEveryRecord(bound), s.indexOf(scan.Table).Open(ctx))
		if err != nil {
			return false, err
		}
		hold = hold || mayStop
	}
	isUnwatched := s.Scheduled || s.Unwatched
	hold = (hold || isUnwatched) && !s.lacksRoom
	if mayRestart := hold || s.Repeatable; !mayRestart && streamsOpened(r.plan.Logical, true) {
		return false, s.Guesses.SettleOpened()
	}
	return hold, nil
}

// errNoRoom makes a statement start again, and hold back only its first rows. Releasing the held rows instead would
// leave the spill folder full while the plan may still need it.
var errNoRoom = errors.New("the spill folder cannot hold the whole result")

// givesUpHolding reports whether err is a failure to spill, which the query may avoid by streaming its rows.
func (r *runningRows) givesUpHolding(err error) bool { return r.mayStream && op.IsSpillError(err) }

// readsEveryRecord reports whether n, which is not optimized, has nothing by which it could skip a record.
func readsEveryRecord(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Project:
		return readsEveryRecord(n.Inputs()[0])
	case *logical.Scan:
		return n.Sample == nil && len(n.Filters) == 0
	}
	return false
}

// abandon stops the plan and drops its rows, so that the statement can restart.
func (r *runningRows) abandon(cause error) {
	r.cancel(&diag.Error{Msg: cause.Error(), Misfit: &diag.Misfit{}}) // as after a misfit, it keeps its slot
	for rec := range r.rows {
		r.drop(rec)
	}
	<-r.ended
	r.dropHeld()
}

// tooLate returns err, the error of a query that cannot restart, as the user gets it.
func (s *Statement) tooLate(ctx context.Context, err error) error {
	if d, ok := errors.AsType[*diag.Error](err); ok && d.Misfit != nil {
		return s.Guesses.TooLate(ctx, d)
	}
	return err
}
