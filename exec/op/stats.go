package op

import (
	"cmp"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Counters holds the statistics of a task. It is safe for concurrent use.
type Counters struct {
	mu    sync.Mutex
	stats *winnowpb.Stats
	open  Progress  // in the range whose statistics have not been added yet
	done  int64     // the length of the ranges that are finished
	whole *Counters // see Part
}

// Progress describes how much work a task has done.
type Progress struct {
	BytesRead, RowsRead int64 // the bytes are counted as stored
	// BytesDone is the number of bytes of the task's ranges that have been processed. Unlike BytesRead, it includes bytes that were cached or not
	// needed.
	BytesDone int64
}

// NewCounters returns counters at zero.
func NewCounters() *Counters { return &Counters{stats: &winnowpb.Stats{}} }

// Part returns counters at zero for a part of the task. All that they count is also counted in c.
func (c *Counters) Part() *Counters { return &Counters{stats: &winnowpb.Stats{}, whole: c} }

// Add adds s to the task's statistics.
func (c *Counters) Add(s *winnowpb.Stats) {
	if c.whole != nil {
		c.whole.Add(s)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	MergeStats(c.stats, s)
	c.stats.Summaries = append(c.stats.Summaries, s.Summaries...)
	if s.BytesRead > 0 || s.RowsRead > 0 {
		c.open.BytesRead, c.open.RowsRead = 0, 0
	}
}

// Warn adds warnings to the task's statistics.
func (c *Counters) Warn(warnings ...warning.Warning) {
	if c.whole != nil {
		c.whole.Warn(warnings...)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stats.Warn(warnings...)
}

// Reading records how far the current file range has been read. The bytes and rows in p are provisional: they appear only in the result of Progress, and
// are cleared by the next Add that reports bytes or rows read.
func (c *Counters) Reading(p Progress) {
	if c.whole != nil {
		c.whole.Reading(p)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open = p
}

// RangeDone records that a file range of the given length has been read completely.
func (c *Counters) RangeDone(length int64) {
	if c.whole != nil {
		c.whole.RangeDone(length)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done, c.open.BytesDone = c.done+length, 0
}

// Progress returns the task's current progress.
func (c *Counters) Progress() Progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Progress{c.stats.BytesRead + c.open.BytesRead, c.stats.RowsRead + c.open.RowsRead, c.done + c.open.BytesDone}
}

// Snapshot returns a copy of the statistics.
func (c *Counters) Snapshot() *winnowpb.Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := &winnowpb.Stats{Summaries: slices.Clone(c.stats.Summaries)}
	MergeStats(out, c.stats)
	return out
}

// maxBad is the maximum number of columns with bad values that are listed. Further columns only add to the total.
const maxBad = 100

// MergeStats adds the statistics in src to dst. It does not copy src.Summaries.
func MergeStats(dst, src *winnowpb.Stats) {
	dst.Files += src.Files
	dst.FilesGrown += src.FilesGrown
	dst.FilesSkipped += src.FilesSkipped
	dst.BytesSkipped += src.BytesSkipped
	dst.FilesCached += src.FilesCached
	dst.BytesCached += src.BytesCached
	dst.FilesReused += src.FilesReused
	dst.BytesReused += src.BytesReused
	dst.BytesRead += src.BytesRead
	dst.BytesDecoded += src.BytesDecoded
	dst.RowsRead += src.RowsRead
	dst.BadRows += src.BadRows
	dst.BadValues += src.BadValues
	dst.SparedRows += src.SparedRows
	dst.ExtraFields += src.ExtraFields
	dst.LongLines += src.LongLines
	dst.BadUtf8 += src.BadUtf8
	dst.SpilledBytes += src.SpilledBytes
	dst.RowsOut += src.RowsOut
	dst.Splits += src.Splits
	dst.CpuNanos += src.CpuNanos
	dst.PeakMemory = max(dst.PeakMemory, src.PeakMemory)
	for file, n := range src.BadTexts {
		if dst.BadTexts == nil {
			dst.BadTexts = map[string]int64{}
		}
		if _, known := dst.BadTexts[file]; known || len(dst.BadTexts) < maxBad {
			dst.BadTexts[file] += n
		}
	}
	for _, b := range src.Bad {
		mergeBad(dst, b)
	}
	dst.Warn(src.WarningList()...)
	for _, h := range src.Headers {
		mergeHeader(dst, h)
	}
	for _, n := range src.Nodes {
		mergeNode(dst, n)
	}
}

func mergeBad(dst *winnowpb.Stats, b *winnowpb.BadValues) {
	for _, have := range dst.Bad {
		if have.Table == b.Table && have.Column == b.Column && have.File == b.File {
			have.Count += b.Count
			return
		}
	}
	if len(dst.Bad) < maxBad {
		dst.Bad = append(dst.Bad, &winnowpb.BadValues{Table: b.Table, Column: b.Column, File: b.File, Count: b.Count})
	}
}

func mergeNode(dst *winnowpb.Stats, n *winnowpb.NodeStats) {
	for _, have := range dst.Nodes {
		if have.Node == n.Node {
			have.Name = cmp.Or(have.Name, n.Name)
			have.Rows += n.Rows
			have.Nanos += n.Nanos
			have.Bytes += n.Bytes
			have.Reused += n.Reused
			have.Pairs += n.Pairs
			have.Memory = max(have.Memory, n.Memory)
			return
		}
	}
	dst.Nodes = append(dst.Nodes, &winnowpb.NodeStats{
		Node: n.Node, Name: n.Name, Rows: n.Rows, Nanos: n.Nanos, Bytes: n.Bytes, Memory: n.Memory, Reused: n.Reused,
		Pairs: n.Pairs,
	})
}
