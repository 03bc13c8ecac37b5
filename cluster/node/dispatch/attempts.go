package dispatch

import (
	"context"
	"time"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// start implements actor.
func (q *Query) start(a *attempt) {
	a.run = q.begin(a)
	q.prepareWrite(a)
	if t := a.taker; !t.here {
		if t.link == nil {
			t.link = q.newLink(t)
		}
		a.link = t.link
	}
	if q.cfg.Analysis == nil && q.q.isWitness(a) { // an analysis runs only to fill the cache
		a.Splits = withoutCaching(a.Splits)
	} else {
		q.useCache(a)
	}
	if a.link != nil {
		a.link.run(a)
		return
	}
	var ctx context.Context
	ctx, a.cancel = context.WithCancel(a.requests.Context(q.tasks))
	a.counters = op.NewCounters()
	q.attempts.Go(func() { q.runHere(ctx, a) })
}

// stop implements actor.
func (q *Query) stop(a *attempt) {
	if a.link != nil {
		a.link.stop(a)
	} else {
		a.cancel()
	}
}

// full implements actor.
func (q *Query) full(stage uint32) bool { return q.x.full(stage) }

// fillLater implements actor.
func (q *Query) fillLater(d time.Duration) { time.AfterFunc(d, q.q.fill) }

// inputOf implements actor.
func (q *Query) inputOf(s *stageState) *winnowpb.Input {
	in, holders := &winnowpb.Input{Stage: s.Id}, map[*link]*winnowpb.Holder{}
	for _, it := range s.tasks {
		if it.output.bytes == 0 {
			continue
		}
		l := it.output.link
		h := holders[l]
		if h == nil {
			if h = q.holder(); l != nil {
				h = &winnowpb.Holder{Address: l.taker.Address, Store: l.store}
			}
			holders[l], in.Holders = h, append(in.Holders, h)
		}
		h.Outputs = append(h.Outputs, it.output.id)
	}
	return in
}

// holder returns a Holder message for this process. Tasks use it to fetch the outputs that are stored here.
func (q *Query) holder() *winnowpb.Holder {
	if q.cfg.Remote == nil {
		return &winnowpb.Holder{}
	}
	return &winnowpb.Holder{Address: q.cfg.Remote.Address, Store: q.storeName}
}

// runHere runs an attempt in this process. Its output is not encoded unless another node fetches it.
func (q *Query) runHere(ctx context.Context, a *attempt) {
	defer a.cancel()
	slots.GrowStack()
	if a.HoldUploads {
		ctx = connectors.HoldUploads(ctx, func(u *winnowpb.Upload) { q.uploads.add(a, u) })
	}
	inputs := &exchange.Inputs{Stages: a.inputs, Store: q.store, StoreName: q.storeName}
	if r := q.cfg.Remote; r != nil {
		inputs.Service, inputs.Coordinator, inputs.Node = r.exchange, q.holder(), a.taker.Name
	}
	out, local := q.store.NewOutput(), &Local{Inputs: inputs, Shared: q.shared, Budget: q.budget, Counters: a.counters}
	if n := a.task.partitions; n > 1 {
		local.Inputs = coalescedInputs{inputs, q.plan, n}
	}
	local.Top = a.task.boundShare()
	if a.cached.HaveRoom() {
		local.Cache = localFragments{a, local.Top}
	}
	local.Root = a.taker == q.q.home
	end, err := q.budget.StartTask(ctx, worker.Width(a.plan.Root))
	if err == nil {
		err = q.cfg.Runner.Run(ctx, worker.NewTask(q.common, a.plan, a.Assignment), local, out.Add)
		end()
	}
	stats := a.counters.Snapshot()
	if local.Cache != nil {
		stats.Summaries = nil // it has stored them
	}
	q.ended(a, result{out: out, stats: stats, err: err, elsewhere: op.IsSpillError(err)})
}

// result is the outcome of an attempt.
type result struct {
	out       *exchange.Output // what has reached this process
	kept      int64            // the size of the output if it is stored on its worker
	stats     *winnowpb.Stats
	err       error
	done      *winnowpb.Done // nil in this process
	elsewhere bool           // err is the worker's fault
	final     bool           // other workers have been tried
}

// ended handles the end of an attempt.
func (q *Query) ended(a *attempt, r result) {
	if r.err == nil && a.link != nil {
		r.err = checkStaged(a.task.stage, r.out)
	}
	q.end(a, r.stats, r.err)
	if r.err != nil {
		q.failed(a, r)
	} else {
		q.succeeded(a, r)
	}
}

func (q *Query) succeeded(a *attempt, r result) {
	if err := q.cfg.Machine.Fault("task.commit"); err != nil {
		r.err = err
		r.out.Release()
		q.lose(a, r)
		return
	}
	if q.cfg.Remote != nil {
		a.stats = r.stats
		if q.q.doubt(a) {
			r.out.Release()
			return
		}
	}
	q.compete(a, r)
}

func (q *Query) failed(a *attempt, r result) {
	r.out.Release()
	if q.retriesElsewhere(a, &r) {
		return
	}
	isRemote := a.link != nil
	switch {
	case mayBeTooOld(a, r.err):
		q.need(a.link.release.Features + 1)
		q.q.lose(a, blameVersion, r.err)
	case diag.KindOf(r.err) == diag.BadFile:
		q.compete(a, r)
	case isRemote && r.final && q.cfg.MayRunHere:
		q.goOnAlone()
		q.q.lose(a, blameVersion, r.err)
	default:
		q.lose(a, r)
	}
}

// lose passes a failure to the queue, which retries the task or fails the query.
func (q *Query) lose(a *attempt, r result) {
	if q.tasks.Err() != nil {
		q.q.close()
		// The query has ended early, as with a LIMIT, but these bytes were downloaded.
		defer q.note(func(p *Progress) { p.Stats.BytesRead += r.stats.GetBytesRead() })
	}
	b, err := q.blame(a.taker, r)
	q.q.lose(a, b, err)
}

// compete commits the result of a, unless another attempt of its task was first.
func (q *Query) compete(a *attempt, r result) {
	defer q.q.finish(a, r.out.Bytes())
	won, rerun := q.q.win(a)
	if !won {
		r.out.Release()
		return
	}
	if err := q.won(a, r, rerun); err != nil {
		q.q.close()
		q.fail(err)
	}
}

// blame classifies the cause of a failure on worker t. It also returns the error to show the user if the failure aborts the query.
func (q *Query) blame(t *taker, r result) (blame, error) {
	switch kind := diag.KindOf(r.err); {
	case r.elsewhere && t == q.q.home: // the task has nowhere else to go
		return blameTask, r.err
	case r.elsewhere && q.cfg.Remote == nil:
		return blameWorker, r.err
	case r.elsewhere:
		cause := member.Other
		if kind == diag.Limit {
			cause = member.Disk
		}
		q.cfg.Remote.Report(t.Name, t.Address, cause, worker.Trouble(r.err))
		return blameWorker, wire.OnWorker(t.Name, r.err)
	case kind == diag.Lost && !r.final:
		return blameLost, r.err
	}
	return blameTask, r.err
}

// won commits the output of a, the first attempt of its task to complete. An attempt that found a damaged file is committed with an empty output, so
// that the query continues and finds the other damaged files.
func (q *Query) won(a *attempt, r result, rerun bool) error {
	it := a.task
	q.uploads.choose(a)
	if it.job != nil {
		it.job.done(it.index, r.stats)
	}
	if it.endExpecting != nil {
		it.endExpecting()
	}
	if r.err != nil {
		if err := q.damage.add(r.err); err != nil {
			return err
		}
		q.q.commit(it, place{})
		return nil
	}
	if err := q.record(a, r, rerun); err != nil {
		r.out.Release()
		return err
	}
	rows := it.stage.rowsOf(r.stats)
	if r.kept > 0 {
		r.out.Release()
		q.q.commit(it, place{link: a.link, id: a.Id, bytes: r.kept, rows: rows})
		return nil
	}
	return q.commit(it, place{id: a.Id, rows: rows}, r.out)
}

// record updates the metrics, the caches and the shelf for an attempt that has won.
func (q *Query) record(a *attempt, r result, rerun bool) error {
	it := a.task
	if !rerun {
		if err := q.recordFirstRun(it, r); err != nil {
			return err
		}
	}
	it.digest = r.done.GetDigest()
	it.stage.fragments.NoteWarnings(r.stats)
	if err := a.cached.Record(a.taker.seed, a.Fragments, r.done); err != nil {
		return err
	}
	if it.attempts > 1 { // a stopped one could still be using the splits
		return nil
	}
	mayRunAgain := r.kept > 0 || it.stage.revocable
	return q.shelf.put(it, mayRunAgain)
}

func (q *Query) recordFirstRun(it *taskState, r result) error {
	q.measure(it.stage, r)
	it.keepSummaries(r.stats)
	err := q.count(it, r.stats, splits.StoredBytes(it.splits...))
	if err != nil || q.cfg.Read == nil {
		return err
	}
	return q.cfg.Read(r.stats.GetBytesRead())
}

// count adds the metrics of a finished task to the query's progress. bytes is the stored size of the task's splits. It returns an error if the query has
// exceeded its limit on scanned bytes.
func (q *Query) count(it *taskState, stats *winnowpb.Stats, bytes int64) (err error) {
	q.note(func(p *Progress) {
		p.SplitsDone, p.BytesDone = p.SplitsDone+len(it.splits), p.BytesDone+bytes
		op.MergeStats(p.Stats, stats)
		if q.cfg.MaxScanBytes > 0 && q.cfg.ScannedBefore+p.Stats.BytesDecoded > q.cfg.MaxScanBytes {
			err = scan.TooManyBytes(q.cfg.MaxScanBytes)
		}
	})
	return err
}

// commit makes a task's output, which is stored in this process, available to the stages that read it.
func (q *Query) commit(it *taskState, at place, out *exchange.Output) error {
	at.bytes = out.Bytes()
	if !out.Empty() {
		at.bytes = max(at.bytes, 1) // rows without columns have no size
		q.store.Publish(at.id, out)
	}
	if it.stage.withholds() {
		at.here = out
	} else if err := q.toRoot(it, out); err != nil {
		return err
	}
	q.q.commit(it, at)
	return nil
}

// toRoot passes the output of a task to the root, if that reads its stage.
func (q *Query) toRoot(it *taskState, out *exchange.Output) error {
	if !it.stage.returned {
		return nil
	}
	return it.order.done(it.index, out, func(o *exchange.Output) error { return q.x.commit(it.stage.Id, o) })
}
