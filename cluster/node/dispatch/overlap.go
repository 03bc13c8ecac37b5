package dispatch

import (
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// A task over remote columnar files waits for footers and then for columns before it can compute. Workers get more
// such tasks than they have slots. A worker's pool begins one only while another waits, so their requests overlap.

const (
	// leastOverlap is the number of further tasks on a worker with fewer slots than that.
	leastOverlap = 14
	// A further task takes this much of the query's memory limit, and more for each column. Wide scans gain little,
	// because their tasks wait for a small part of their time.
	overlapBytes       = 64 << 20
	overlapColumnBytes = 16 << 20
	// The further tasks of a merge share mergeOverlapBytes. Each takes mergeBytes, and its input and output.
	mergeOverlapBytes = 256 << 20
	mergeBytes        = 16 << 20
)

// overlapOf returns how many further tasks a scan can afford. They must all be needed, and hold little while they wait.
func (q *Query) overlapOf(s *stageState, scan *winnowpb.Scan) int {
	if s.Root.GetWrite().GetConcatenate() {
		return q.overlapOfMerge(0)
	}
	mayStop := s.Limited || scan.Limit > 0
	holdsMuch := s.Root.GetWrite() != nil || q.leastTaskBytes(s) > 0 || callsOutside(s.Root)
	if mayStop || holdsMuch {
		return 0
	}
	if q.cfg.MemoryBytes == 0 {
		return leastOverlap
	}
	return int(q.cfg.MemoryBytes / (overlapBytes + overlapColumnBytes*int64(len(scan.Columns))))
}

// overlapOfMerge is overlapOf for tasks of CONCATENATE with an input of that size. Small ones do little but wait.
func (q *Query) overlapOfMerge(input int64) int {
	room := int64(mergeOverlapBytes)
	if q.cfg.MemoryBytes > 0 {
		room = min(room, q.cfg.MemoryBytes/2)
	}
	return int(room / (mergeBytes + 2*input))
}

func (q *queue) setOverlap(s *stageState, tasks int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	s.overlap = tasks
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
