package dispatch

import (
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file bounds the files that a scan has listed but not read. They are in the loads that the taskMaker holds, in
// waiting tasks, or in running tasks (see growth). When all three are full, the listing waits.

const (
	// fileBytes is about what a listed file takes. Each of those places may fill 1/filePart of the query's memory.
	fileBytes = 512
	filePart  = 8
	// A scan of up to mostWindow files is listed at once, so its progress is exact.
	leastWindow = 4 << 10
	mostWindow  = 100_000
	// leastBacklog is how many tasks may wait in a small cluster. Affinity and reading ahead need more than its slots.
	leastBacklog = 512
)

// affordableFiles returns how many files the memory allows in one place.
func (q *Query) affordableFiles() int {
	const unlimited = 1 << 20
	if q.cfg.MemoryBytes == 0 {
		return unlimited
	}
	return int(max(leastWindow, q.cfg.MemoryBytes/filePart/fileBytes))
}

// window returns how many files may wait in one place.
func (q *Query) window() int { return min(q.affordableFiles(), mostWindow) }

// backlog counts the tasks of a stage that have never started. It is guarded by the queue's mutex.
type backlog struct {
	tasks, files int
	shrunk       chan struct{} // has a value if a task may have started
}

func (b *backlog) add(it *taskState) {
	b.tasks++
	b.files += countFiles(it.splits)
}

func (b *backlog) remove(it *taskState) {
	b.tasks--
	b.files -= countFiles(it.splits)
	select {
	case b.shrunk <- struct{}{}:
	default:
	}
}

// wantsTasks reports whether the backlog of s has room.
func (q *queue) wantsTasks(s *stageState, window int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return s.backlog.tasks < max(leastBacklog, q.usable.slots) && s.backlog.files < window
}

// countFiles returns the number of ranges. The window of a block counts as the files that would take its memory.
func countFiles(splits []*winnowpb.Split) (n int) {
	for _, split := range splits {
		for _, f := range split.Files {
			n += 1 + len(f.GetBlock().GetStart().GetWindow())/fileBytes
		}
	}
	return n
}
