package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file decides what the attempts of one task prove about their workers.

const (
	// An attempt is overtaken if it has run this many times as long as the copy that won.
	overtakenFactor = 4
	// mostStuck is the number of attempts of one task that may wait for the storage at the same time.
	mostStuck = leastTries
)

// retriesElsewhere reports whether the failed attempt a has been dealt with, because its task goes on at another
// worker. If that was tried in vain, it sets the error of r to the one that stands for the task.
func (q *Query) retriesElsewhere(a *attempt, r *result) bool {
	if q.cfg.Remote == nil || !q.mayBeWorkers(a, *r) {
		return false
	}
	disk := r.elsewhere && diag.KindOf(r.err) == diag.Limit
	verdict := q.q.dispute(a, failure{err: connectors.ExplainChange(r.err), disk: disk})
	if verdict == nil {
		return true
	}
	r.err, r.elsewhere, r.final = verdict.err, false, true
	if verdict.disk {
		r.err = wire.OnWorker(verdict.taker.Name, r.err)
	}
	return false
}

// mayBeWorkers reports whether a failure can be due to the machine, and not to the statement or its values.
func (q *Query) mayBeWorkers(a *attempt, r result) bool {
	kind, symptom := diag.KindOf(r.err), worker.Symptom(r.err)
	stopped := q.tasks.Err() != nil || strings.Contains(r.err.Error(), context.Canceled.Error())
	aboutFile := connectors.Scheme(messageOf(r.err)) != ""
	switch {
	case stopped, a.taker == q.q.home, wire.Fault(r.err).Misfit != nil:
		return false
	case mayBeTooOld(a, r.err):
		return kind == diag.Protocol && aboutFile // the protocol is that of the store
	case r.elsewhere:
		return kind == diag.Limit
	case kind == diag.Lost:
		return q.cfg.Remote.isCutOffBy(a.taker.health, r.err)
	case writeOf(a.task.stage).GetHandler() != "": // it may have appended rows
		return kind == diag.Unavailable
	}
	switch kind {
	case diag.Syntax, diag.Unknown, diag.Type, diag.Unsupported, diag.BadValue, diag.Cancelled:
		return false
	case diag.Limit:
		return symptom == worker.DiskFull
	case diag.BadFile:
		return !q.damage.met()
	}
	return true
}

// checkStaged returns an error if this process does not see the first file that a task of s has written to a local
// folder. A worker that lacks the mount writes to its own disk, and notices nothing.
func checkStaged(s *stageState, out *exchange.Output) error {
	staging := s.Root.GetWrite().GetStaging()
	if !filepath.IsAbs(staging) {
		return nil
	}
	files, err := out.Record(0, 0)
	if files == nil {
		return err
	}
	defer files.Release()
	if files.NumRows() == 0 {
		return nil
	}
	path := files.Column(0).ValueStr(0)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) && strings.HasPrefix(path, staging) {
		return diag.Errorf(diag.NotFound, "the coordinator does not see a file that a worker has written: %w", err).
			WithHint("mount the folder at the same path on all machines")
	}
	return nil
}

// writeOf returns the operator of s that writes, or nil.
func writeOf(s *stageState) (w *winnowpb.Write) {
	wire.EachNode(s.Root, func(n *winnowpb.Node) { w = cmp.Or(w, n.GetWrite()) })
	return w
}

// isWitness reports whether the new attempt a is to show if another worker is at fault. It must then use the storage,
// or a bad worker among others with warm caches would never be named.
func (q *queue) isWitness(a *attempt) bool {
	suspected := func(other *attempt) bool { return other != a && (other.failing() || other.taker.health.wasOvertaken()) }
	return q.disputeOf(a.task).hasFailures() || slices.ContainsFunc(a.task.running, suspected)
}

// withoutCaching returns copies of splits that neither use nor fill a cache.
func withoutCaching(splits []*winnowpb.Split) (copies []*winnowpb.Split) {
	for _, split := range splits {
		split = proto.CloneOf(split)
		split.Caching = nil
		for _, f := range split.Files {
			f.Summarize, f.FilterText = false, false
		}
		copies = append(copies, split)
	}
	return copies
}

// usedCache reports whether a cache has spared the finished attempt a some reads, so that it proves nothing about them.
func (a *attempt) usedCache() bool { return a.stats.BytesCached+a.stats.BytesReused > 0 }

// judge draws the conclusions from an attempt that has won, while the others of its task still count as running. It
// reports whether workers may have become usable or unusable.
func (q *queue) judge(winner *attempt) bool {
	it := winner.task
	d := q.disputeOf(it)
	if winner.stats == nil || winner.taker.standsIn() { // what no worker can do is the fault of none
		return d != nil
	}
	winner.taker.hasWon = true
	winner.taker.health.succeeded(winner)
	if d != nil {
		for _, f := range d.failures {
			q.convict(f, winner)
		}
		if d.finder != nil && d.finder.seesMoreDamage(winner) {
			q.convict(failure{taker: d.finder.taker, err: errMisread}, winner)
		}
	}
	for _, a := range it.running {
		if a != winner {
			a.beatenBy = winner
			q.judgeDelay(a, winner)
		}
	}
	return d != nil || len(it.running) > 1
}

// convict rests the worker of f, if the success of winner proves that the failure was its own.
func (q *queue) convict(f failure, winner *attempt) {
	kind, s, h := diag.KindOf(f.err), winner.task.stage, f.taker.health
	mayBeRead := !f.disk && (kind == diag.Changed || writeOf(s) == nil)
	spared := mayBeRead && winner.usedCache()
	changedSince := kind == diag.Changed && winner.since.Before(f.at)
	namedAlready := kind == diag.Lost // as cut off
	if f.taker == winner.taker || spared || changedSince || namedAlready {
		return
	}
	cause, what := member.Storage, "tasks fail there with "+string(kind)
	if f.disk {
		cause, what = member.Disk, "tasks cannot spill there"
	}
	symptom := cmp.Or(worker.Symptom(f.err), "sys.tasks has the error")
	if errors.Is(f.err, errMisread) {
		symptom = messageOf(errMisread)
	}
	h.convict(cause, fmt.Sprintf("%s, but succeed on other workers: %s", what, symptom), s, q.now())
}

// judgeDelay holds it against the worker of a if winner was much faster, and nothing else explains that.
func (q *queue) judgeDelay(a, winner *attempt) {
	now, s, h := q.now(), a.task.stage, a.taker.health
	age := now.Sub(a.since)
	overtaken := age > lateAfter && age > overtakenFactor*now.Sub(winner.since)
	// A task can be overtaken a tick before its paused worker counts as silent. That trouble ends with the pause.
	unresponsive := h.silent.Load() || h.probing.Load()
	if !overtaken || unresponsive || s.outside || storageOf(s) == "" {
		return
	}
	switch symptom := a.retrying(); {
	case symptom == "" && a.wasCrowded():
	case winner.usedCache():
		h.overtakenAgain(a, now) // the next copy is a witness
	case a.failing():
		h.convict(member.Storage, "its requests to the storage fail, but those of other workers succeed: "+symptom, s, now)
	case h.overtakenAgain(a, now):
		symptom = cmp.Or(symptom, "its storage or the machine is slow, or hangs")
		h.convict(member.Slow, "other workers keep overtaking its tasks: "+symptom, s, now)
	}
}

// retrying returns the symptom of a request of a that keeps failing, or "". Older workers do not report it.
func (a *attempt) retrying() string {
	return cmp.Or(a.reported.Load().GetRetrying(), worker.Retrying(&a.requests))
}

// failing reports whether a is held up by errors. Throttling does not count, because it hits any worker by chance.
func (a *attempt) failing() bool {
	symptom := a.retrying()
	return symptom != "" && symptom != worker.Throttled
}

// wasCrowded reports whether a may have waited for other tasks. If its worker does not say, our other queries count.
func (a *attempt) wasCrowded() bool {
	if a.reported.Load() != nil && a.link.release.IsCurrent() {
		return a.crowded.Load()
	}
	return a.shared || a.taker.isShared()
}

// isShared reports whether the tasks of other queries overload t.
func (t *taker) isShared() bool {
	return int(t.health.attempts.Load()) > max(t.slots(), len(t.attempts))
}

// copyStuck starts the speculative attempts that mere lateness does not justify. A store retries for minutes, so a
// failing task does not wait for an idle worker. And the first copy may have come to a bad worker too.
func (q *queue) copyStuck() {
	medians := map[*stageState]time.Duration{}
	moves := func(a *attempt) bool {
		return a.retrying() == "" && (len(a.Splits) == 0 || a.progress().BytesRead > 0)
	}
	var stuck []*attempt
	for _, t := range q.takers {
		for _, a := range t.attempts {
			running := a.task.running
			isNewest := len(running) > 0 && running[len(running)-1] == a
			mayCopy := isNewest && len(running) < mostStuck && (len(running) > 1 || a.failing())
			if mayCopy && !slices.ContainsFunc(running, moves) && a.task.stage.ready() && late(a, q.now(), medians) {
				stuck = append(stuck, a)
			}
		}
	}
	if len(stuck) == 0 || q.closed {
		return
	}
	sound := q.takersWith(func(t *taker) bool { return t.usable && !slices.ContainsFunc(t.attempts, (*attempt).failing) })
	for _, a := range stuck {
		t := likeliest(sound, func(t *taker) bool {
			runsIt := slices.ContainsFunc(a.task.running, func(other *attempt) bool { return other.taker == t })
			return runsIt || len(t.attempts) > t.slots() || t.busy() && !a.failing()
		})
		if t != nil {
			q.start(a.task, t)
		}
	}
}
