package dispatch

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/cluster/cache/fragmentcache"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/connectors/client/backoff"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// stageState is the scheduling state of a stage other than the root. The fields declared after the channel "whole" are guarded by the queue's mutex.
type stageState struct {
	*winnowpb.Stage
	message         *winnowpb.Stage      // as its tasks get it
	inputs, readers []*stageState        // without the root
	returned        bool                 // the root reads it, so workers return all its outputs
	varies          bool                 // see mayVary
	changed         chan struct{}        // see wake
	outside         bool                 // its tasks call services or commands, so their time does not follow from their size
	cacheable       bool                 // see findCacheable
	fragments       *fragmentcache.Stage // set before its tasks are made; nil: their outputs are not cached
	salt            []byte               // see askForDigests
	taskAllowance   int64                // see smallOutput
	revocable       bool                 // set before its tasks are made: they may be discarded, and run again on other rows
	writesInPlace   bool                 // see unstagedTarget
	sharesBound     bool
	bound           atomic.Pointer[op.Bound]
	whole           chan struct{} // closed when it is sealed, and each of its tasks has been committed once

	tasks       []*taskState
	sealed      bool // no more tasks are added
	revoked     bool // its tasks have been discarded at least once
	uncommitted int  // tasks that have never been committed
	open        int  // tasks that wait or run
	lost        []*taskState
	waiting     waitingTasks
	backlog     backlog
	workDone    int64           // by the tasks that have run; see splits.Work
	bytes       int64           // of the outputs, as first committed
	allowance   int64           // see smallOutputs
	input       *winnowpb.Input // where the outputs are; nil: not known since they last moved
	took        recentTimes
	isWhole     bool // whole is closed
	hasKept     bool // a worker has stored one of its outputs
	atHome      bool // see runsAtHome; also for a last step that no worker can run

	// See enough.go.
	wanted, rows int64
	hasEnough    bool
	endListing   context.CancelCauseFunc

	// See show.
	withheld      []*taskState
	withheldBytes int64 // with those that have been shown
	shown         bool

	overlap int // how many tasks beyond the slots of a worker the memory allows; see hasRoom
}

// newStages returns the states of all stages but the root. remote is nil if all tasks run in this process.
func newStages(plan *winnowpb.Plan, remote *Remote) []*stageState {
	stages := make([]*stageState, max(len(plan.Stages)-1, 0))
	for i := range stages {
		s := plan.Stages[i]
		stages[i] = &stageState{Stage: s, message: withoutScans(s), sharesBound: sharesBound(s), whole: make(chan struct{})}
		stages[i].backlog.shrunk = make(chan struct{}, 1)
	}
	for id, by := range readers(plan) {
		for _, reader := range slices.Compact(by) {
			if int(reader) == len(stages) {
				stages[id].returned = true
				continue
			}
			stages[id].readers = append(stages[id].readers, stages[reader])
			stages[reader].inputs = append(stages[reader].inputs, stages[id])
		}
	}
	if remote == nil {
		return stages
	}
	for _, s := range stages {
		s.varies, s.outside = mayVary(s.Stage), callsOutside(s.Root)
		s.changed = make(chan struct{}, 1)
		if !remote.KeepSmall {
			s.allowance, s.taskAllowance = smallOutputs, smallOutput
		}
	}
	return stages
}

// announce tells those who wait for s that a task is done, or that no more follow.
func (s *stageState) announce() {
	if s.sealed && s.uncommitted == 0 && !s.isWhole {
		s.isWhole = true
		close(s.whole)
	}
	s.wake()
}

// wait waits until s is complete.
func (s *stageState) wait(ctx context.Context) error {
	select {
	case <-s.whole:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// ready reports whether the tasks of s can start: all outputs that they read exist.
func (s *stageState) ready() bool {
	for _, in := range s.inputs {
		if in.open > 0 || len(in.lost) > 0 {
			return false
		}
	}
	return true
}

// needed reports whether a task may still read the outputs of s.
func (s *stageState) needed() bool {
	return slices.ContainsFunc(s.readers, func(r *stageState) bool { return !r.sealed || r.open > 0 })
}

// taskState is the scheduling state of a task, which is waiting, running in one or more attempts, or done. A finished task goes back to waiting if its
// output is lost and still needed.
type taskState struct {
	stage        *stageState
	skip         *skipping.Scan // has made the splits; nil if there are none
	splits       []*winnowpb.Split
	cached       fragmentcache.Tasks
	holder       uint64             // the seed of the worker whose cache has its fragments; 0: none
	digest       []byte             // of its output, from the worker that keeps it
	reads        uint64             // see readsOf
	endExpecting context.CancelFunc // withdraws the announcement of its files; nil: there is none
	share        writerShare
	index        uint32
	partitions   uint32    // how many it reads, from index on; see partitionsPerTask
	order        *sequence // of the outputs for the root
	work         int64     // see splits.Work
	joined       int       // the number of tasks that it has taken in; see growth
	shelved      *shelved  // replaces splits when it has finished
	job          *jobTasks // nil unless it is a task of a FileJob

	// The rest is guarded by the queue's mutex.
	attempts, failures uint32
	committed          bool // an output of it has been committed, so it is counted
	won                bool // an attempt has won, and its output is to be committed
	done               bool // it has an output
	dropped            bool // its stage has enough rows without it
	madeFiles          bool // an attempt that does not hold its uploads has begun to write
	queued             time.Time
	running            []*attempt
	output             place
}

// forgetOutput records that the output of a task is lost or discarded.
func (it *taskState) forgetOutput() {
	it.stage.rows -= it.output.rows
	it.stage.input = nil
	it.output, it.done = place{}, false
}

// place describes where the output of a task is.
type place struct {
	link  *link // link to the worker that stores it; nil: it is in this process
	bytes int64 // 0: it is empty, and is nowhere
	id    uint32
	rows  int64
	here  *exchange.Output // set if it is withheld from the root
}

// attempt is one run of a task on one worker.
type attempt struct {
	*winnowpb.Assignment
	task   *taskState
	taker  *taker
	plan   *winnowpb.Stage // the message of its stage when it began
	inputs []*winnowpb.Input
	cached fragmentcache.Tasks // see useCache
	since  time.Time
	losses int   // the queue's count when it began
	taken  int64 // of the stage's allowance
	run    int   // its index among the query's runs

	// An attempt in this process has cancel and counters. A remote attempt has link, and the progress that its worker has reported.
	cancel   context.CancelFunc
	counters *op.Counters
	link     *link
	reported atomic.Pointer[winnowpb.Progress]

	// These are the evidence for queue.judge.
	requests backoff.Watch   // of an attempt in this process
	crowded  atomic.Bool     // its worker has reported that tasks wait for slots
	shared   bool            // taker.isShared when it began
	stats    *winnowpb.Stats // set if it has succeeded in a cluster
	beatenBy *attempt
}

// progress returns the progress of a.
func (a *attempt) progress() op.Progress {
	if a.counters != nil {
		return a.counters.Progress()
	}
	p := a.reported.Load()
	return op.Progress{BytesRead: p.GetBytesRead(), RowsRead: p.GetRowsRead(), BytesDone: p.GetBytesDone()}
}
