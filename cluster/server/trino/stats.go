package trino

import (
	"time"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// stats reports the progress of the statement in each response.
type stats struct {
	State              string  `json:"state"`
	Queued             bool    `json:"queued"`
	Scheduled          bool    `json:"scheduled"`
	Nodes              int     `json:"nodes"`
	TotalSplits        int     `json:"totalSplits"`
	QueuedSplits       int     `json:"queuedSplits"`
	RunningSplits      int     `json:"runningSplits"`
	CompletedSplits    int     `json:"completedSplits"`
	CPUTimeMillis      int64   `json:"cpuTimeMillis"`
	WallTimeMillis     int64   `json:"wallTimeMillis"`
	QueuedTimeMillis   int64   `json:"queuedTimeMillis"`
	ElapsedTimeMillis  int64   `json:"elapsedTimeMillis"`
	ProcessedRows      int64   `json:"processedRows"`
	ProcessedBytes     int64   `json:"processedBytes"`
	PhysicalInputBytes int64   `json:"physicalInputBytes"`
	PeakMemoryBytes    int64   `json:"peakMemoryBytes"`
	SpilledBytes       int64   `json:"spilledBytes"`
	ProgressPercentage float64 `json:"progressPercentage"`
}

// updateStats brings q.stats up to date for the response with p. The caller holds q.mu.
func (q *query) updateStats(p page, now time.Time) {
	st := &q.stats
	st.State, st.Scheduled, st.Nodes = "RUNNING", true, 1
	elapsed := now.Sub(q.started)
	if p.done {
		st.CompletedSplits = max(st.CompletedSplits, p.splits)
		st.TotalSplits, st.QueuedSplits, st.RunningSplits = max(st.TotalSplits, p.splits), 0, 0
		if p.err == nil { // a statement with a limit may not have needed all
			st.CompletedSplits = st.TotalSplits
		}
		if p.summary.Stats != nil {
			elapsed = p.summary.Elapsed
			st.setRead(p.summary.Stats)
		}
	} else if read := q.follow(); read != nil {
		st.setRead(read)
	} else if p.summary.Stats.GetRowsRead() > st.ProcessedRows { // it has ended, and the client is still fetching pages
		st.setRead(p.summary.Stats)
	}
	st.ElapsedTimeMillis, st.WallTimeMillis = elapsed.Milliseconds(), elapsed.Milliseconds()
}

// follow copies the split counts and the completed fraction of the running statement to q.stats, and returns the statement's metrics. It returns nil if
// no plan is running, or if the user may not see its progress.
func (q *query) follow() *winnowpb.Stats {
	conn := q.conn.Load()
	if conn == nil {
		return nil
	}
	p, st := conn.Progress(), &q.stats
	if p.Stats != nil {
		st.TotalSplits, st.RunningSplits, st.CompletedSplits = p.SplitsTotal, p.SplitsRunning, p.SplitsDone
		st.QueuedSplits, st.ProgressPercentage = max(0, p.SplitsTotal-p.SplitsRunning-p.SplitsDone), 100*p.Fraction
	}
	return p.Stats
}

func (st *stats) setRead(read *winnowpb.Stats) {
	st.ProcessedRows, st.PhysicalInputBytes, st.SpilledBytes = read.RowsRead, read.BytesRead, read.SpilledBytes
	st.ProcessedBytes = read.BytesRead + read.BytesCached + read.BytesReused // ProcessedRows has their rows
}
