package dispatch

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file makes tasks of the blocks of large files. A block of gzip needs a window from the shared index, which only
// the coordinator reads. The windows of many tasks are loaded at once, and the tasks are still queued in their order.

const (
	// mostBlocks limits the windows that a task holds.
	mostBlocks = 32
	// mostFilteredBlocks replaces it for a task that returns the terms of each block, which take megabytes.
	mostFilteredBlocks = 4
	// mostLoading limits the tasks that wait for windows.
	mostLoading = 64
)

// loadingTask is a task that waits for its windows, or for those of an earlier task.
type loadingTask struct {
	*taskState
	loaded chan struct{} // is closed when it has its own
}

// hasTooManyBlocks reports whether a task must be halved whatever the number of slots.
func (m *taskMaker) hasTooManyBlocks(read []*winnowpb.Split) bool {
	if len(read) != 1 {
		return false
	}
	blocks := skipping.CountBlocks(m.skip.Rejoin(read[0]))
	isTooLarge := blocks > mostBlocks || (blocks > mostFilteredBlocks && returnsFilters(read[0]))
	return isTooLarge && !m.balance.seesTasks()
}

// queue queues a task as soon as it has its windows.
func (m *taskMaker) queue(ctx context.Context, it *taskState) {
	it.splits = slices.Clone(it.splits) // two halves share their slice
	for i, split := range it.splits {
		it.splits[i] = m.skip.Rejoin(split)
	}
	if len(m.loading) == 0 && !slices.ContainsFunc(it.splits, lacksWindows) {
		m.queueNow(ctx, it)
		return
	}
	if len(m.loading) == mostLoading {
		m.queueLoaded(ctx)
	}
	next := loadingTask{it, make(chan struct{})}
	m.loading = append(m.loading, next)
	go m.loadWindows(next)
}

func lacksWindows(split *winnowpb.Split) bool {
	return slices.ContainsFunc(split.Files, scan.LacksWindow)
}

func (m *taskMaker) loadWindows(it loadingTask) {
	defer close(it.loaded)
	for i, split := range it.splits {
		if lacksWindows(split) {
			var cost skipping.Skipped
			it.splits[i], cost = m.skip.WithWindows(split)
			m.q.note(func(p *Progress) {
				p.Stats.BytesRead += cost.IndexBytes
				p.Stats.Warn(cost.Warnings...)
			})
		}
	}
}

// firstLoaded returns the channel of the first waiting task, or nil.
func (m *taskMaker) firstLoaded() <-chan struct{} {
	if len(m.loading) == 0 {
		return nil
	}
	return m.loading[0].loaded
}

// queueLoaded waits for the windows of the first waiting task, and queues it. The requests end with ctx.
func (m *taskMaker) queueLoaded(ctx context.Context) {
	first := m.loading[0]
	m.loading = slices.Delete(m.loading, 0, 1)
	<-first.loaded
	m.queueNow(ctx, first.taskState)
}

// abandonLoading waits until no goroutine of m is left.
func (m *taskMaker) abandonLoading() {
	for _, it := range m.loading {
		<-it.loaded
	}
}
