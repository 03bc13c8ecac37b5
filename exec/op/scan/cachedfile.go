package scan

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// cachedFile holds the state of a file range whose columns are read from the column cache.
type cachedFile struct {
	found   *winnowpb.Findings // of the scan that stored it
	columns []*diskcache.Blocks
}

// openCached opens f for reading from the column cache. It returns false if the cache does not contain everything that the scan needs.
func (s *scan) openCached(f *openFile) bool {
	if !s.caching.GetAgain() && IsPlainLocal(f.rng) || !s.cache.has(f.rng) {
		return false
	}
	c := &cachedFile{found: s.cache.findings(f.rng)}
	if c.found == nil {
		return false
	}
	for i, e := range s.cache.entries[:s.cache.records()] {
		c.columns = append(c.columns, e.Blocks(Member(f.rng)))
		p := &s.unfiltered.parts[i]
		p.at, p.rows = 0, 0
	}
	f.cached, f.summarize = c, s.summaries.begin(f.rng, everySummary)
	s.file = f
	return true
}

// findings returns the cached row counts and warnings (Findings) for the range f, or nil if the cache entry is damaged. It must be called directly after
// c.has(f).
func (c *columnCache) findings(f *winnowpb.FileRange) *winnowpb.Findings {
	found := &winnowpb.Findings{}
	b, err := c.entries[c.records()].Blocks(c.member(c.records(), f)).Next()
	if err != nil || proto.Unmarshal(b, found) != nil {
		c.lost(c.records())
		return nil
	}
	if c.onlyCounts { // such a scan does not look into records
		found.BadRows, found.Unread, found.Recoded = found.LongLines, nil, false
		found.BlankRecords = 0
		found.ExtraFields, found.NoDelimiter, found.FewFields, found.BadBytes, found.TrailingText, found.Unclosed = 0, 0, 0, 0, false, false
	}
	return found
}

// stepCached adds the next rows of the open file from the cache, or closes the file at its end.
func (s *scan) stepCached(ctx context.Context) error {
	f := s.file
	n := int(min(f.cached.found.Rows-f.found.Rows, int64(s.batchRows())))
	if n == 0 {
		return s.endCached()
	}
	for i := range s.unfiltered.parts {
		p := &s.unfiltered.parts[i]
		if p.at == p.rows {
			if err := s.nextBlock(i); err != nil {
				s.cache.lost(i)
				return s.readInstead(ctx)
			}
		}
		n = min(n, p.rows-p.at)
	}
	if start := s.cols.Rows(); f.summarize {
		for _, i := range s.summaries.decoded {
			s.unfiltered.parts[i].block.AppendRange(s.cols.Cols[i], s.unfiltered.parts[i].at, n)
		}
		s.summaries.add(s, start, start+n)
	}
	f.found.Rows += int64(n)
	s.addRun(s.unfiltered.add(s.cols, n, 0))
	return nil
}

var errEmptyBlock = errors.New("a block has no rows")

// nextBlock reads the next block of decoded column i.
func (s *scan) nextBlock(i int) error {
	p := &s.unfiltered.parts[i]
	b, err := s.file.cached.columns[i].Next()
	if err != nil {
		return err
	}
	s.cache.used.Add(int64(len(b)))
	if p.oddities, b, err = colbuf.ReadOddities(p.oddities[:0], b); err != nil {
		return err
	}
	if err := p.block.Open(b, s.cols.Cols[i]); err != nil {
		return err
	}
	if p.at, p.rows = 0, p.block.Len(); p.rows == 0 {
		return errEmptyBlock
	}
	return nil
}

// endCached closes the open file after its last row from the cache.
func (s *scan) endCached() error {
	f := s.file
	f.found = f.cached.found
	s.learned()
	s.closeFile()
	return s.limits.addBytes(int(f.found.TextBytes))
}

// readInstead falls back to reading the file itself after a cache entry has turned out to be damaged. It skips the rows already returned from the cache.
func (s *scan) readInstead(ctx context.Context) error {
	s.flushCounts()
	s.summaries.reset()
	f := s.file
	f.skip, f.found, f.cached, f.summarize = f.found.Rows, &winnowpb.Findings{}, nil, false
	s.file = nil
	if err := s.openStored(ctx, f); err != nil {
		return s.bad.damaged(err, f.rng.Path, "it is skipped", s.env.Counters)
	}
	return nil
}
