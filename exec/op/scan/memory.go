package scan

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/budget"
)

const (
	// chunkValues limits the values that one chunk is decoded to. A short record of a wide table becomes many NULLs.
	chunkValues = 512 << 10
	// wideColumns is the number of columns from which it is worth counting the records of a chunk for that.
	wideColumns = 32
	// largeBatch is a size in bytes that batches may reach whatever the memory.
	largeBatch = 4 << 20
	// mappedResident is how much of a mapped file is in the process at a time.
	mappedResident = 10 << 20
)

// openMemory begins to charge the buffers of the scan.
func (s *scan) openMemory(ctx context.Context) {
	s.memory = budget.NewBuffers(ctx, budget.Reading)
	if s.memory != nil {
		s.memory.Idle = s.idle
	}
}

// closeMemory ends that. The scan may stay reachable, so it drops buffers that another task is waiting to replace.
func (s *scan) closeMemory() {
	if s.memory.Exceeded() {
		s.table, s.reader, s.cols, s.records, s.summaries = nil, nil, nil, nil, summaries{}
		s.filtering, s.decoder, s.chunks, s.learning, s.checker = nil, nil, nil, learning{}, nil
	}
	s.memory.Release()
}

// idle lets other tasks have the slot while the scan waits for memory. While there are helpers, the caller may be one
// of them, which has no slot.
func (s *scan) idle(wait func()) {
	if f := s.file; f != nil && f.raw != nil {
		f.raw.slot.Without(wait)
	} else {
		s.env.Slot.Without(wait)
	}
}

// need is Buffers.Need for the goroutine of the task, which has a slot to give up even if there are helpers.
func (s *scan) need(name string, n int64) (err error) {
	switch f := s.file; {
	case s.memory.Want(name, n):
	case f != nil && f.raw != nil && f.raw.slot == nil:
		s.env.Slot.Without(func() { err = s.memory.Need(name, n) })
	default:
		err = s.memory.Need(name, n)
	}
	return err
}

// chargeValues charges the values of a long record, before it is decoded. Short ones need many times their text.
func (s *scan) chargeValues(c textfile.Chunk) error {
	const longRecord, valueBytes = 1 << 20, 24
	if len(c.Data) <= max(longRecord, s.reader.ChunkBytes) || len(s.cols.Cols) == 0 {
		return nil
	}
	values, separators := 0, ",;|\t\x01\x02"
	if s.table.Format.JSON {
		separators = ","
	}
	for piece := range slices.Chunk(c.Data, 16<<10) { // a piece stays in the processor's cache for all separators
		for i := range len(separators) {
			values += textscan.Count(piece, separators[i])
		}
	}
	return s.need("values", valueBytes*int64(values))
}

// chunkRecords returns textfile.Reader.ChunkRecords for the decoded columns.
func chunkRecords(cols []*colbuf.Column) int {
	vectors := 0
	for _, c := range cols {
		vectors += c.Vectors()
	}
	if vectors < wideColumns {
		return 0
	}
	return max(1, chunkValues/vectors)
}
