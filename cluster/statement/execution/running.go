package execution

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/sharing"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Limits on buffering result batches. A running plan holds at most "buffered" batches for its client. If a batch waits for longer than slowClient, the
// statement gives up its slot and its memory, because it is idle anyway.
const (
	buffered   = 4
	slowClient = time.Second
)

// runningRows runs a plan in its own goroutine and returns the rows as they arrive. The goroutine ends when all rows have been read, or when
// Close is called.
type runningRows struct {
	s      *Statement
	plan   *planner.Planned
	schema *arrow.Schema
	query  atomic.Pointer[dispatch.Query] // replaced in each round of a TAIL
	cancel context.CancelCauseFunc
	rows   chan batch // closed at the end of the plan
	ended  chan error // has the error of the plan once rows is closed
	held   *spool     // batches that holdBack has taken from rows; nil: none
	lent   int64      // bytes of the batch that the reader is working on
	waited bool       // err is set
	err    error
	before warning.List // the warnings of the statement when the plan began
	// mayStream says that all rows are held back as a precaution, which the query did not ask for.
	mayStream bool
	// explain completes the error of a plan whose held rows were released. It is nil if none were held.
	explain func(error) error
	// finish is called after the last row, before the statement ends. It may be nil.
	finish func()
	// These are copies, because a restart changes the statement while Progress may be called.
	continues bool
	remote    *offload.RemoteQuery
	times     *timeWatch // nil for a TAIL
	sharing   *sharing.Query

	// Only the goroutine of the plan uses these.
	cache   *resultcache.Writer // nil: the rows are not cached
	blocked time.Duration       // how long the rows have waited for the reader
}

func (r *runningRows) run(ctx context.Context) {
	emit := func(_ uint32, rec arrow.Record) error {
		if err := r.refusal(); err != nil {
			return err
		}
		return r.cacheAndSend(ctx, rec)
	}
	err := r.refusal()
	if err == nil {
		err = r.query.Load().Run(ctx, emit)
	}
	if err == nil {
		r.times.checkZones(ctx, r.query.Load())
		err = r.refusal()
	}
	err = withTimeRemedies(r.keepTimes(ctx, err), r.times.scans...)
	err = r.query.Load().EndUploads(ctx, err)
	r.endCaching(err)
	if r.remote != nil { // The bytes that another engine has read count towards the quota. Exceeding it refuses only the next query.
		r.s.Tracked.CountRead(r.remote.Count(r.query.Load().Progress()).Stats.BytesRead)
	}
	goesOn := r.continues || (err == nil && r.s.measuresInputs())
	if !goesOn && !isMisfit(err) { // after a misfit the statement runs again, or ends immediately
		r.s.Tracked.ReleaseSlot()
		r.sharing.End()
		if outcome(err) != nil && r.s.Tracked.Expired() { // its client may never fetch the error
			r.s.Tracked.End(err)
		}
	}
	close(r.rows)
	r.ended <- r.s.executor.Engines.WithOffloadHint(connectors.ExplainChange(err))
}

// refusal applies strict mode to the warnings so far.
func (r *runningRows) refusal() error {
	if !r.s.strict() {
		return nil
	}
	return warning.Refusal(r.warningsWith(withParts(r.plan, r.query.Load().Progress()).Stats))
}

// warningsWith returns the warnings that preceded the run, followed by those in stats.
func (r *runningRows) warningsWith(stats *winnowpb.Stats) warning.List {
	all := slices.Clone(r.before)
	all.AddNew(r.s.Tracked.RedactWarnings(stats.WarningList())...)
	return all
}

// batch is a batch on its way to the reader, with the bytes that are charged for it.
type batch struct {
	arrow.Record
	bytes int64
}

// pieceBytes is the size of the batches that clients get while memory is short.
const pieceBytes = 256 << 10

// send passes a batch to the reader of the rows. If memory is short, a client gets copies of small pieces: whatever a
// blocked write refers to stays in memory, even after the statement has been cancelled.
func (r *runningRows) send(ctx context.Context, rec arrow.Record) error {
	held, size, n := r.s.Tracked.Memory, vec.Size(rec), rec.NumRows()
	hasRoom := held.TakeSpare(size)
	if !hasRoom {
		if err := held.Take(size); err != nil {
			return err
		}
	}
	if hasRoom || size <= pieceBytes || r.continues {
		rec.Retain()
		return r.enqueue(ctx, batch{rec, size})
	}
	defer held.Grow(-size)
	for at, step := int64(0), max(1, n*pieceBytes/size); at < n; at += step {
		piece := copyRows(rec, at, min(n, at+step))
		b := batch{piece, vec.Size(piece)}
		held.Grow(b.bytes)
		if err := r.enqueue(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

// copyRows is like NewSlice, but the result shares no memory with rec.
func copyRows(rec arrow.Record, from, to int64) arrow.Record {
	refs := make([]vec.Ref, to-from)
	for i := range refs {
		refs[i].Row = int32(from) + int32(i)
	}
	return vec.InterleaveRecords(memory.DefaultAllocator, rec.Schema(), []arrow.Record{rec}, refs)
}

func (r *runningRows) drop(b batch) {
	b.Release()
	r.s.Tracked.Memory.Grow(-b.bytes)
}

// lend notes that the reader is done with its last batch, and now has one with the given bytes.
func (r *runningRows) lend(bytes int64) {
	r.s.Tracked.Memory.Grow(-r.lent)
	r.lent = bytes
}

// enqueue waits until the reader has room for rec, and takes ownership of it.
func (r *runningRows) enqueue(ctx context.Context, rec batch) error {
	n := rec.NumRows()
	var slow <-chan time.Time
	if !r.continues {
		slow = time.After(slowClient)
	}
	for {
		var err error
		select {
		case r.rows <- rec:
			r.s.Tracked.Rows.Add(n)
			return nil
		case <-slow:
			if !r.s.Tracked.Pause() {
				slow = time.After(slowClient)
			}
			err = r.query.Load().Slow()
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
		if err != nil {
			r.drop(rec)
			return err
		}
	}
}

// When a query reads files by path, its first rows are held back in case the inferred schema turns out to be wrong. So are those of a strict query,
// which a later warning can end. They are released when they reach heldBytes, or when the first row has waited for heldTime.
const (
	heldBytes = 64 << 20
	heldTime  = 2 * time.Second
)

// holdBack buffers the first rows of the query bound, or all of them if holdsAll says so. If the plan fails meanwhile
// because an inferred schema does not match the files, or because they have changed, holdBack drops the rows and
// returns that error, so that the statement can be retried.
func (r *runningRows) holdBack(ctx context.Context, bound logical.Node) error {
	r.held = r.s.newSpool(r.schema)
	r.explain = func(err error) error { return r.s.tooLate(ctx, err) }
	if ended, err := r.hold(ctx, cmp.Or(r.s.executor.HeldBytes, heldBytes), heldTime); ended {
		return err
	}
	all, err := r.holdsAll(ctx, bound)
	if err != nil {
		r.abandon(err)
	} else if all {
		r.mayStream = !r.s.Guesses.SamplesAll()
		_, err = r.hold(ctx, math.MaxInt64, math.MaxInt64)
	}
	return err
}

// hold buffers rows until the plan has ended, they have the given bytes, or the first has waited for the given time.
func (r *runningRows) hold(ctx context.Context, bytes int64, wait time.Duration) (ended bool, err error) {
	var late <-chan time.Time
	for size := int64(0); size < bytes; {
		select {
		case rec, ok := <-r.rows:
			if !ok {
				return true, r.takeRestart()
			}
			if late == nil && rec.NumRows() > 0 {
				late = time.After(wait)
			}
			size += rec.bytes
			err := r.held.add(0, rec.Record)
			r.drop(rec)
			if r.givesUpHolding(err) {
				r.abandon(errNoRoom)
				return true, errNoRoom
			}
			if err != nil {
				r.s.aborted = err
				return true, cmp.Or(err, r.Close())
			}
		case <-late:
			return false, nil
		case <-ctx.Done():
			return true, nil // Next reports it
		}
	}
	return false, nil
}

// takeRestart returns the error of a finished plan if the statement can run again. Otherwise it returns nil, and wait reports any error later.
func (r *runningRows) takeRestart() error {
	err := <-r.ended
	if _, refused := warning.Refused(err); refused {
		r.dropHeld()
	}
	if r.givesUpHolding(err) { // the held rows have left the operators no room
		err = errNoRoom
	} else if !isMisfit(err) && !r.s.MayRestart(err) {
		r.ended <- err
		return nil
	}
	r.cancel(err)
	r.dropHeld()
	return err
}

func isMisfit(err error) bool {
	var d *diag.Error
	return errors.As(err, &d) && d.Misfit != nil
}

func isValueMisfit(err error) bool {
	d, ok := errors.AsType[*diag.Error](err)
	return ok && d.Misfit != nil && d.Misfit.OfValue
}

func (r *runningRows) dropHeld() {
	if r.held != nil {
		r.held.close()
	}
	r.held = nil
}

// Next implements Rows.
func (r *runningRows) Next(ctx context.Context) (arrow.Record, error) {
	if r.held != nil {
		rec, err := r.held.pop(0)
		if err != nil {
			return nil, err
		}
		if rec != nil {
			return r.deliver(rec), nil
		}
		r.dropHeld()
	}
	select {
	case rec, ok := <-r.rows:
		r.lend(rec.bytes)
		if ok {
			return r.deliver(rec.Record), nil
		}
		err := r.wait()
		if err == nil && r.finish != nil {
			earlier := len(r.s.Warnings)
			r.finish()
			r.finish, r.before = nil, slices.Concat(r.before, r.s.Tracked.RedactWarnings(r.s.Warnings[earlier:]))
		}
		if r.s.MayRestart(err) {
			r.cancel(err)
		} else {
			r.end()
		}
		return nil, cmp.Or(err, io.EOF)
	case <-ctx.Done():
		r.cancel(context.Cause(ctx))
		return nil, context.Cause(ctx)
	}
}

// afterLastRow makes r call f when the plan has succeeded and its rows have been read. f may add warnings.
func (r *runningRows) afterLastRow(f func()) { r.finish = f }

// deliver releases rec and returns it with the schema of the result.
func (r *runningRows) deliver(rec arrow.Record) arrow.Record {
	defer rec.Release()
	if first := !r.s.delivered && rec.NumRows() > 0; first && !r.continues {
		r.s.delivered = true
		r.s.downloads.Reset()
	}
	return datatype.RelabelRecord(rec, r.schema)
}

// Close implements Rows.
func (r *runningRows) Close() error {
	r.cancel(errClosed)
	r.dropHeld()
	r.lend(0)
	for rec := range r.rows {
		r.drop(rec)
	}
	defer r.end()
	if err := r.wait(); err != nil && !errors.Is(err, errClosed) && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// wait waits for the plan to end and returns its error.
func (r *runningRows) wait() error {
	if !r.waited {
		r.err, r.waited = <-r.ended, true
		if r.explain != nil {
			r.err = r.explain(r.err)
		}
	}
	return r.err
}

// end ends the statement after wait, unless it has more work to do.
func (r *runningRows) end() {
	if !r.continues {
		r.s.Tracked.End(cmp.Or(r.s.aborted, outcome(r.err)))
	}
}

// Progress implements Rows. The planner's warnings come before those of the run.
func (r *runningRows) Progress() dispatch.Progress {
	p := withParts(r.plan, r.remote.Count(r.query.Load().Progress()))
	if !r.continues { // otherwise the statement collects them
		p.Stats.SetWarnings(r.warningsWith(p.Stats))
	}
	return p
}

// errClosed is the cause with which a query is cancelled when its result is closed before the last row.
var errClosed = errors.New("the result was closed")

// outcome returns the error to record in the history. It returns nil for errClosed, because a query whose client stopped reading early has not failed.
func outcome(err error) error {
	if errors.Is(err, errClosed) {
		return nil
	}
	return err
}
