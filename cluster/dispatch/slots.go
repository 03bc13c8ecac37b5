package dispatch

import (
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// manage runs one goroutine per slot of every worker that is alive.
func (q *Query) manage(ctx context.Context) error {
	g, gctx := errgroup.WithContext(ctx)
	active := map[[2]string]context.CancelFunc{}
	var none <-chan time.Time
	for {
		changed := q.cfg.Members.Changed()
		alive := q.cfg.Members.Workers()
		q.q.setWorkers(alive)
		for known, stop := range active {
			if !slices.ContainsFunc(alive, func(w member.Worker) bool { return place(w) == known && !w.Draining }) {
				stop()
				delete(active, known)
			}
		}
		for _, w := range alive {
			if active[place(w)] == nil && !w.Draining {
				wctx, stop := context.WithCancel(gctx)
				active[place(w)] = stop
				q.saw(w.Name)
				for range max(1, w.Slots) {
					g.Go(func() error { return q.slot(wctx, gctx, w) })
				}
			}
		}
		none = nil
		if len(active) == 0 {
			none = time.After(q.cfg.NoWorkers)
		}
		select {
		case <-changed:
		case <-none:
			if !q.q.idle() {
				return diag.Errorf(diag.Unavailable, "no worker is alive: %s", q.cfg.Members.WhyNone()).WithHint("last seen: %s", q.lastSeen())
			}
		case <-gctx.Done():
			for _, stop := range active {
				stop()
			}
			if err := g.Wait(); err != nil {
				return err
			}
			return nil
		}
	}
}

// place identifies a worker process. A worker that was restarted elsewhere under the same name has another place.
func place(w member.Worker) [2]string { return [2]string{w.Name, w.Address} }

func (q *Query) saw(name string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !slices.Contains(q.seen, name) {
		q.seen = append(q.seen, name)
	}
}

func (q *Query) lastSeen() string {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.seen) == 0 {
		return "none since the query began"
	}
	return strings.Join(q.seen, ", ")
}

// A slot rests after its worker was lost before it tries that worker again, each time twice as long.
const (
	lostPause    = 500 * time.Millisecond
	maxLostPause = 8 * time.Second
)

// slot runs tasks on w one after the other. It starts no more tasks when taking ends, and stops a running one when run ends.
func (q *Query) slot(taking, run context.Context, w member.Worker) error {
	pause := lostPause
	for {
		a := q.q.next(taking, w.Name)
		if a == nil {
			return nil
		}
		lost, err := q.attempt(run, w, a)
		if err != nil {
			return err
		}
		if !lost {
			pause = lostPause
			continue
		}
		select {
		case <-time.After(pause):
			pause = min(2*pause, maxLostPause)
		case <-taking.Done():
			return nil
		}
	}
}

// attempt runs a on w and commits its output if it is the first to succeed. lost reports whether the worker failed, and not the task.
func (q *Query) attempt(ctx context.Context, w member.Worker, a *attempt) (lost bool, err error) {
	it := a.task
	out := q.x.kept.output()
	run := q.begin(w, a)
	stats, err := q.cfg.Runner.Run(it.ctx, w, q.task(it, a.number), q.local, out.add)
	q.end(run, it.splits, stats, err)
	if err == nil {
		err = q.cfg.Machine.Fault("task.commit")
	}
	if err == nil {
		if !q.q.win(a) {
			out.release()
			return false, nil
		}
		it.cancel()
		it.keepSummaries(stats)
		if err := it.keepOutput(out, stats); err != nil {
			out.release()
			return false, err
		}
		if err := q.commit(it, out, stats); err != nil {
			return false, err
		}
		if q.cfg.Read != nil {
			return false, q.cfg.Read(stats.GetBytesRead())
		}
		return false, nil
	}
	out.release()
	kind := diag.KindOf(err)
	if kind == diag.BadFile {
		if err = q.damage.add(err); err == nil {
			if q.q.win(a) {
				it.cancel()
				err = q.x.commit(it.stage.Id, q.x.kept.output()) // for the readers to go on
			}
			return false, err
		}
	}
	lost = kind == diag.Lost || kind == diag.Unavailable && w.Address != ""
	again := lost && a.number+1 < q.cfg.MaxAttempts
	if done := q.q.lose(a, again); done || again || ctx.Err() != nil {
		return lost, nil
	}
	return lost, err
}

// commit counts a task as done and passes its output to the readers.
func (q *Query) commit(it *taskState, out *output, stats *winnowpb.Stats) error {
	tooMany := false
	q.note(func(p *Progress) {
		p.SplitsDone += len(it.splits)
		op.MergeStats(p.Stats, stats)
		tooMany = q.cfg.MaxScanBytes > 0 && q.cfg.ScannedBefore+p.Stats.BytesDecoded > q.cfg.MaxScanBytes
	})
	if err := q.x.commit(it.stage.Id, out); err != nil {
		return err
	}
	if tooMany {
		return scan.TooManyBytes(q.cfg.MaxScanBytes)
	}
	return nil
}
