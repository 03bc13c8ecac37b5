package scan

import (
	"bytes"
	"context"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// cachedFile holds the state of a file range whose columns are read from the column cache.
type cachedFile struct {
	found *winnowpb.Findings // of the scan that stored it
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
	var dictionaries int64
	for i, e := range s.cache.entries[:s.cache.records()] {
		blocks := e.Blocks(Member(f.rng))
		if err := s.unfiltered.parts[i].reader.Open(blocks, s.cols.Cols[i], c.found.Rows); err != nil {
			s.cache.lost(i)
			return false
		}
		s.cache.used.Add(blocks.Size())
		dictionaries += s.unfiltered.parts[i].reader.Memory()
	}
	if dictionaries > largeBatch && !s.memory.Want("cached dictionaries", dictionaries) {
		return false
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
	if !c.stillHold(found) {
		c.outdated = f
		return nil
	}
	if c.onlyCounts { // such a scan does not look into records
		found.BadRows, found.Unread, found.Recoded = found.LongLines, nil, false
		found.BlankRecords = 0
		found.ExtraFields, found.NoDelimiter, found.FewFields, found.BadBytes, found.TrailingText, found.Unclosed = 0, 0, 0, 0, false, false
	}
	return found
}

// cachedRows returns how many of the next rows of the open file lie within one block of each column.
func (s *scan) cachedRows() int {
	n := int(min(s.file.cached.found.Rows-s.file.found.Rows, int64(s.batchRows())))
	for i := 0; i < len(s.unfiltered.parts) && n > 0; i++ {
		n = min(n, s.unfiltered.parts[i].reader.Left())
	}
	return n
}

// endsCachedBatch reports whether the batch had better end before the next rows from the cache: because they may not
// fit, or because they have another dictionary, so that the batch could not keep its codes.
func (s *scan) endsCachedBatch() bool {
	const leastPart = 32 // of a full batch; fewer strings are copied faster than a batch is processed
	rows, full := s.cols.Rows(), s.batchRows()
	if s.file.cached != nil && s.hasFirstRows() {
		return true
	}
	if s.file.cached == nil || rows*leastPart < full {
		return false
	}
	for i, c := range s.cols.Cols {
		if c.HasCodes() && s.unfiltered.parts[i].reader.HasLeftDictionaries() {
			return true
		}
	}
	return 2*rows > full && rows+s.cachedRows() > full
}

// stillHold reports whether findings are of this definition, or of one with fewer columns and no complaint about them.
func (c *columnCache) stillHold(found *winnowpb.Findings) bool {
	if bytes.Equal(found.Definition, c.definition[:]) {
		return true
	}
	earlier := c.identity.UpTo(int(found.Columns) - 1)
	hasEvenFields := found.ExtraFields+found.NoDelimiter == 0 && (found.FewFields == 0 || found.FewFields == found.Rows)
	return bytes.Equal(found.Definition, earlier[:]) && hasEvenFields && len(found.Warnings)+len(found.Misplaced) == 0
}

// stepCached adds the next rows of the open file from the cache, or closes the file at its end.
func (s *scan) stepCached(ctx context.Context) error {
	start, u := s.cols.Rows(), &s.unfiltered
	n := min(s.cachedRows(), s.batchRows()-start)
	if n == 0 {
		return s.endCached()
	}
	if len(u.parts) == 0 && !s.file.summarize {
		s.cols.AddRows(n)
	} else if s.learning.saved.Save(s.cols); !s.addCached(n) {
		s.learning.saved.Undo(s.cols, start)
		s.early.passed = 0
		return s.readInstead(ctx)
	}
	s.file.found.Rows += int64(n)
	s.addRun(s.cols.Rows() - start)
	return nil
}

// addCached adds those of the next n rows that meet the predicates. It returns false if a block is damaged, or if
// the scan must find a misfit among their records.
func (s *scan) addCached(n int) bool {
	u, first := &s.unfiltered, s.cols.Rows()
	if !u.mayBeTested() {
		return false
	}
	if s.file.summarize {
		for _, i := range s.summaries.decoded {
			if !u.parts[i].load() {
				return false
			}
			u.parts[i].reader.AppendValues(s.cols.Cols[i], n)
		}
		s.summaries.add(s, s.cols.Rows(), s.cols.Rows()+n)
	}
	rows, ok := s.matchingCached(n)
	for i := 0; ok && len(rows) > 0 && i < len(u.parts); i++ {
		ok = u.parts[i].load()
	}
	if !ok {
		return false
	}
	if u.add(s.cols, rows); !s.cachedRowsFit(first) {
		return false
	}
	for i := range u.parts {
		u.parts[i].reader.Skip(n)
	}
	return true
}

// matchingCached returns those of the next n rows that may reach the result. ok is false if a block is damaged.
func (s *scan) matchingCached(n int) (rows []uint32, ok bool) {
	if !s.unfiltered.orderForBlocks(s.cachedConditions()) {
		return nil, true
	}
	if rows, ok = s.unfiltered.matching(s.cols, n, 0); !ok {
		return nil, false
	}
	return s.narrowed(rows)
}

// codedBatch is batch for columns with codes.
func (s *scan) codedBatch() (arrow.Record, error) {
	rows := s.cols.Rows()
	decoded := s.cols.FinishSelection(s.env.Mem)
	defer decoded.Release()
	out := vec.NewSelection(s.env.Mem, s.schema, rows)
	for i, from := range s.columns.from {
		switch {
		case from.decoded < 0:
			a, err := s.column(i, s.spec.Columns[i], nil, rows)
			if err != nil {
				out.Release()
				return nil, err
			}
			out.AddArray(a)
		case from.mapKey < 0:
			out.Add(decoded, []int{from.decoded}, nil)
		case decoded.Fields(from.decoded) != nil:
			out.Add(decoded.Fields(from.decoded), []int{from.mapKey}, nil)
		default:
			out.AddArray(vec.Field(s.env.Mem, decoded.Column(from.decoded).(*array.Struct), from.mapKey))
		}
	}
	s.runs = s.runs[:0]
	return out, nil
}

// endCached closes the open file after its last row from the cache.
func (s *scan) endCached() error {
	f := s.file
	f.found = f.cached.found
	for i := range s.unfiltered.parts {
		s.unfiltered.parts[i].reader.Close()
	}
	s.learned()
	s.closeFile()
	return s.limits.addBytes(int(f.found.TextBytes))
}

// readInstead falls back to reading the file itself after addCached has failed. It skips the rows already returned from the cache.
func (s *scan) readInstead(ctx context.Context) error {
	for i := range s.unfiltered.parts {
		if p := &s.unfiltered.parts[i]; p.damaged {
			p.damaged = false
			s.cache.lost(i)
		}
	}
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
