package dispatch

import (
	"runtime"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file keeps a query away from the workers that are too old for it, or cannot reach its files.

// standInName is the name of this process as a worker, if it is not one of the members.
const standInName = "coordinator"

// needs is what a query asks of its workers.
type needs struct {
	mu       sync.Mutex // held until the queue has the workers that follow from the fields
	protocol int        // workers must have its features
	ofPlan   bool       // protocol covers the plan; finding that takes reflection, so it waits for an older worker
	standIn  bool       // this process runs tasks, because no worker could at some time
	alone    bool       // the workers cannot reach the files; see Config.MayRunHere
}

// ableWorkers returns the workers that may run tasks of the query. The caller holds q.needs.mu.
func (q *Query) ableWorkers(alive []member.Worker) []member.Worker {
	n := &q.needs
	if !n.ofPlan && !member.AllHave(alive, feature.Next) {
		n.protocol = max(n.protocol, q.cfg.Needs.Protocol, feature.Needed(q.plan))
		n.ofPlan = true
	}
	able := slices.DeleteFunc(slices.Clone(alive), func(w member.Worker) bool { return n.alone || !w.Has(n.protocol) })
	takesTasks := func(w member.Worker) bool { return !w.Draining || q.cfg.Remote.isHere(w) }
	mayStandIn := len(able) < len(alive) || q.cfg.MayRunHere
	if mayStandIn && !slices.ContainsFunc(able, takesTasks) {
		n.standIn = true
	}
	if n.standIn {
		able = append(able, member.Worker{Name: standInName, Slots: runtime.GOMAXPROCS(0)})
	}
	if !member.AllHave(able, feature.Warnings.Protocol) {
		q.Warn(warning.NotUpgraded.New("some workers have not been upgraded, and give fewer warnings"))
	}
	return able
}

// mayBeTooOld reports whether a newer worker than that of a might not fail with err. That includes errors about data,
// which a later version may accept, and crashes. It excludes what the limits and permissions of a worker refuse.
func mayBeTooOld(a *attempt, err error) bool {
	if err == nil || a.link == nil || a.link.release.IsCurrent() {
		return false
	}
	switch diag.KindOf(err) {
	case diag.Protocol, diag.Unknown, diag.Type, diag.Unsupported, diag.Config, diag.Syntax, diag.BadValue, diag.BadFile:
		return true
	case diag.Internal:
		return writeOf(a.task.stage).GetHandler() == "" // a handler may have appended rows before the crash
	}
	return false
}

// need gives the remaining tasks to workers that have the features of a protocol.
func (q *Query) need(protocol int) {
	q.needs.mu.Lock()
	q.needs.protocol = max(q.needs.protocol, protocol)
	q.needs.mu.Unlock()
	q.followMembers()
}

// goOnAlone gives the remaining tasks to this process.
func (q *Query) goOnAlone() {
	q.needs.mu.Lock()
	q.needs.alone = true
	q.needs.mu.Unlock()
	q.followMembers()
}

// standIn adds this process to the workers.
func (q *Query) standIn() {
	q.needs.mu.Lock()
	q.needs.standIn = true
	q.needs.mu.Unlock()
	q.followMembers()
}

func (t *taker) standsIn() bool { return t.Name == standInName && t.Address == "" }

// protocolFor returns the protocol that this coordinator states to a worker of the release r. A worker looks for fields
// and settings that it does not know only if that is later than its own.
func protocolFor(r member.Release) uint32 {
	if r.IsCurrent() {
		return worker.Protocol
	}
	return uint32(r.Protocol + 1)
}
