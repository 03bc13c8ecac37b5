package dispatch

import (
	"math"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// A task over remote columnar files waits for footers and then for columns before it can compute. Workers get more
// such tasks than they have slots. A worker's pool begins one only while another waits, so their requests overlap.

const (
	// leastOverlap is the number of further tasks on a worker with fewer slots than that.
	leastOverlap = 14
	// overlapBytes is how much of the query's memory limit it takes to allow one further task.
	overlapBytes = 64 << 20
)

// mayOverlap reports whether all tasks of a scan are needed, and hold little while they wait.
func (q *Query) mayOverlap(s *stageState, scan *winnowpb.Scan) bool {
	mayStop := s.Limited || scan.Limit > 0
	holdsMuch := s.Root.GetWrite() != nil || q.leastTaskBytes(s) > 0 || callsOutside(s.Root)
	return !mayStop && !holdsMuch
}

// overlap lets further tasks of s begin, within the query's memory limit, which is 0 if there is none.
func (q *queue) overlap(s *stageState, memory int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	s.overlap = math.MaxInt
	if memory > 0 {
		s.overlap = int(memory / overlapBytes)
	}
}

// hasRoom reports whether t can take another task of s.
func (q *queue) hasRoom(t *taker, s *stageState) bool {
	further := len(t.attempts) - t.slots()
	if further < 0 {
		return true
	}
	inOrder := q.usable.slots == 1 // one slot returns rows in the order of the files
	aboveAverage := len(t.attempts)*q.usable.slots > q.running*t.slots()
	return further < min(s.overlap, max(leastOverlap, t.slots())) && !inOrder && !aboveAverage
}
