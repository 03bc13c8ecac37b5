package scan

import (
	"context"
	"io"

	"github.com/winnowdb/winnow/exec/op"
)

// reportProgress reports how far f has been read, because one file can take minutes.
func (s *scan) reportProgress(f *openFile) {
	p := op.Progress{RowsRead: f.found.Rows}
	if f.cached != nil {
		p.BytesDone = partOf(f.rng.Length, f.found.Rows, f.cached.found.Rows)
		s.env.Counters.Reading(p)
		return
	}
	whole := f.rng.Length
	if f.takesWholeFile() {
		whole = f.rng.Size
	}
	if f.twice {
		whole *= 2
	}
	p.BytesRead = f.raw.total.Load() + s.mappedBytes(f)
	p.BytesDone = partOf(f.rng.Length, p.BytesRead, whole)
	s.env.Counters.Reading(p)
}

// progressReader reads bytes of a file that give no rows, so that the task neither seems stuck nor outlasts its query.
type progressReader struct {
	src  io.Reader
	scan *scan
	file *openFile
}

// Read implements io.Reader.
func (r *progressReader) Read(p []byte) (int, error) {
	if err := context.Cause(r.file.raw.ctx); err != nil {
		return 0, err
	}
	r.scan.memory.Advance()
	r.scan.reportProgress(r.file)
	return r.src.Read(p)
}

// reportProgress reports how far the open range has been read. Progress is measured in rows, because most of its bytes may belong to other columns.
func (p *columnarScan) reportProgress() {
	r := p.open
	p.env.Counters.Reading(op.Progress{
		BytesRead: r.src.Delivered(), RowsRead: r.stats.RowsRead,
		BytesDone: partOf(r.rng.Length, r.stats.RowsRead+r.skipped, r.total),
	})
}

// partOf returns length scaled by the fraction done/whole, but at most length.
func partOf(length, done, whole int64) int64 {
	if done >= whole {
		return length
	}
	return int64(float64(length) * float64(done) / float64(whole))
}
