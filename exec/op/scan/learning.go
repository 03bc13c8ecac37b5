package scan

import (
	"slices"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// learning is the state of a scan that also fills the caches for later queries. Such a scan decodes rows without applying its predicates; these rows are
// called pending. Once there are enough pending rows for a cache block, the scan writes their columns to the cache, adds them to the file summaries, and
// then applies the predicates.
type learning struct {
	on          bool
	pending     int                 // rows at the end of the batch
	pendingText int64               // bytes of their records
	unfit       []int               // the decoded columns of which pending rows do not fit; the predicates reject those rows
	before      int                 // bytes of the batch without the pending rows
	writers     []*diskcache.Writer // of the open file, by entry of the column cache; empty if it is not stored
	decoder     serde.Decoder       // without predicates; nil until it is needed
	encoder     columnEncoder
	buf         []byte
	saved       colbuf.SavedCounts
}

const (
	// A block ends when it reaches this many rows, or this many bytes across all columns.
	blockRows, blockBytes = 16384, 2 << 20
	// The cost of building statistics for a smaller file is negligible.
	tinyFile = 64 << 10
	// A lookup is selective if fewer than one in so many rows match.
	rareMatch = 1000
)

// missedKey is the key in Env.Shared of a flag that is set once the scan has read a file in which no row matched.
type missedKey struct{ scanID uint32 }

// openCaches sets up the column cache and the summary builders for the scan.
func (s *scan) openCaches() error {
	if s.caching == nil {
		return nil
	}
	missed, err := s.env.Shared.Do(s.env.Slot, missedKey{s.spec.ScanId}, func() (any, error) { return new(atomic.Bool), nil })
	if err != nil {
		return err
	}
	cost, err := s.env.Shared.Do(s.env.Slot, fillCostKey{s.spec.ScanId}, func() (any, error) { return new(fillCost), nil })
	if err != nil {
		return err
	}
	s.missed, s.fillCost = missed.(*atomic.Bool), cost.(*fillCost)
	s.cache = newColumnCache(s.env.Cache, s.spec, s.columns.need, s.memory, s.sharedIdentity)
	s.unfiltered.reset(s)
	s.text.lists = s.caching.ListsHashes
	if err := s.summaries.open(s); err != nil {
		return err
	}
	return s.cache.share(s.env)
}

// noteMiss records that a file or a batch had no matching row.
func (s *scan) noteMiss() {
	if s.missed != nil {
		s.missed.Store(true)
	}
}

// IsPlainLocal reports whether f is a local file whose name does not say that it is compressed.
func IsPlainLocal(f *winnowpb.FileRange) bool {
	return isLocal(f) && !textfile.HasCompressedName(f.Path)
}

func isLocal(f *winnowpb.FileRange) bool {
	scheme := connectors.Scheme(f.Path)
	return scheme == "" || scheme == "file"
}

// MayDeferCaching reports whether a scan may leave it to a second query to cache the columns and statistics of f.
func MayDeferCaching(spec *winnowpb.Scan, f *winnowpb.FileRange) bool {
	maySkipRecords := len(spec.Filters) > 0 && (isLocal(f) || readsAllColumns(spec))
	return IsPlainLocal(f) || maySkipRecords || copiesLocal(spec, f)
}

// copiesLocal reports whether the cached columns would be a whole copy of a local file. Such a scan is usually an
// export that runs once, and the copy would take a quarter of its time.
func copiesLocal(spec *winnowpb.Scan, f *winnowpb.FileRange) bool {
	isPart := func(c *winnowpb.ScanColumn) bool { return len(c.Path) > 0 }
	return isLocal(f) && f.Length >= tinyFile && readsAllColumns(spec) && !slices.ContainsFunc(spec.Columns, isPart)
}

// beginLearning decides what to cache for the file that was just opened.
//
// A compressed or remote file costs much to read again, so its columns and statistics are cached on the first read. If
// that is dear (see fillCost), those of a local file may wait for the second.
//
// For an uncompressed local file, decoding is most of the work, and predicates save much of it. Statistics for such a file are built only once the query
// has read a file that statistics would have excluded, or when the same columns are read a second time. Its columns are cached only on a second read.
// The range of the event times is also recorded whenever all of them are decoded.
func (s *scan) beginLearning() error {
	f, l := s.file, &s.learning
	if s.caching == nil || s.isSearch() {
		return nil
	}
	costly := !IsPlainLocal(f.rng) || f.input != nil && f.input.Compression != ""
	costly = costly && (s.caching.Again || !copiesLocal(s.spec, f.rng)) && !s.postponesStatistics()
	missed := s.missed.Load()
	// A scan with a limit usually ends before the file does, and must not keep reading just to fill a cache.
	if s.isLimited() && !missed && f.skip == 0 && !s.wasReadThrough() {
		return nil
	}
	isRepeated := s.caching.Again || s.caching.Analyze
	pays := f.rng.Pack != 0 && (costly || missed || isRepeated || f.rng.Length < tinyFile)
	decodesAll := len(s.columns.need.Where) == 0 && s.prefilter == nil
	chosen := func(one *summarizer) bool { return pays || (decodesAll && one.ofTime) }
	f.summarize = f.skip == 0 && s.summaries.begin(f.rng, chosen)
	store := f.skip == 0 && (costly || s.caching.Again) && !s.caching.Analyze && s.cache.covers(f.rng) && s.cache.hasRoom()
	store = store && !(missed && s.isLookup()) && !s.postponesFill()
	if store {
		l.writers = s.cache.begin(f.rng, l.writers[:0])
		if store = slices.ContainsFunc(l.writers, (*diskcache.Writer).Active); !store {
			s.dropColumns()
		}
		l.encoder.begin(l.writers)
	}
	if !store && !f.summarize && f.skip == 0 {
		return nil
	}
	if need := s.columns.need; l.decoder == nil && len(need.Where) > 0 {
		var err error
		need.Where = nil
		if l.decoder, err = s.table.NewDecoder(need); err != nil {
			return err
		}
	}
	l.on = true
	s.useDecoder()
	return nil
}

// isLookup reports whether the open file is read to learn which values it has. If matches are rare, its filter will
// exclude it from most queries, so its columns are left to a query that reads it all the same.
func (s *scan) isLookup() bool { return s.file.summarize && s.summaries.filtersValues() }

// useDecoder makes the scan decode without predicates while it fills the caches, and otherwise with them.
func (s *scan) useDecoder() {
	where := s.columns.need.Where
	s.decoder = s.filtering
	if s.learning.on && len(where) > 0 {
		s.decoder, where = s.learning.decoder, nil
	}
	s.cols.RejectNulls = !colbuf.NullPasses(where)
	s.cols.LogOddities(s.learning.on)
	s.findChunks()
}

// beforeChunk saves the state of the batch so that takeBack can undo the next chunk. It does nothing unless the scan is filling the caches.
func (s *scan) beforeChunk() {
	l := &s.learning
	if !l.on {
		return
	}
	if l.pending == 0 {
		l.before = s.cols.Bytes() + s.records.bytes()
	}
	l.saved.Save(s.cols)
}

// takeBack stops caching the open file. It is called when a chunk produces counts that cannot be attributed to a column and a row, because such counts
// would be wrong for a later query of fewer columns or rows. If the scan has predicates, takeBack also rolls the batch back to the given row count and
// counters and returns true. The caller must then decode the chunk again with the predicates.
func (s *scan) takeBack(rows int, counts colbuf.Counts) bool {
	s.dropColumns()
	if !s.learning.on || len(s.columns.need.Where) == 0 || s.file.skip > 0 {
		return false
	}
	s.learning.saved.Undo(s.cols, rows)
	s.cols.Counts = counts
	s.records.truncate(rows)
	s.settle()
	s.endLearning()
	return true
}

// addPending records that n more rows have been decoded without predicates. It calls settle once there are enough such rows for a cache block.
func (s *scan) addPending(n, textBytes int) {
	l := &s.learning
	l.pending, l.pendingText = l.pending+n, l.pendingText+int64(textBytes)
	if l.pending < min(blockRows, s.batchRows()) && s.pendingBytes() < blockBytes {
		return
	}
	s.settle()
	if len(l.writers) == 0 || !s.postponesFill() {
		return
	}
	s.dropColumns()
	if !s.file.summarize || s.postponesStatistics() {
		s.endLearning()
	}
}

// pendingBytes returns the size of the pending rows in the batch.
func (s *scan) pendingBytes() int { return s.cols.Bytes() + s.records.bytes() - s.learning.before }

// settle adds the pending rows, which were decoded without predicates, to the column cache and the summaries. It then removes the rows that the
// predicates reject.
func (s *scan) settle() {
	f, l, n := s.file, &s.learning, s.learning.pending
	if !l.on || n == 0 {
		return
	}
	start, valueBytes := s.cols.Rows()-n, s.pendingBytes()
	for i := range s.cols.Cols {
		p := &s.unfiltered.parts[i]
		p.at, p.oddities = 0, s.cols.TakeOddities(p.oddities[:0], i, start)
		if slices.Contains(l.unfit, i) {
			p.oddities = append(p.oddities, colbuf.Unfit(n-1))
		}
	}
	l.unfit = l.unfit[:0]
	s.encodeBlocks(start, start+n)
	f.found.BadBytes += s.cols.Counts.BadUTF8
	if f.summarize {
		s.summaries.add(s, start, start+n)
	}
	skip := int(min(f.skip, int64(n)))
	s.cols.AddRows(-n)
	s.unfiltered.orderAsDecoder(s.unfiltered.conditions)
	rows, _ := s.unfiltered.matching(s.cols, n, skip) // it reads no block
	s.unfiltered.add(s.cols, rows)
	kept := len(rows)
	if kept < n {
		s.records.compact(start, rows)
	}
	if skip == 0 {
		s.fillCost.add(n, kept, l.pendingText, int64(valueBytes))
	}
	f.skip, l.pending, l.pendingText = f.skip-int64(skip), 0, 0
	s.addRun(kept)
	s.flushCounts()
	isRare := s.isLookup() && f.matches*rareMatch < f.found.Rows
	if len(l.writers) > 0 && (isRare || !s.cache.hasRoom()) {
		s.dropColumns()
	}
}

// learned is called when the open file has been read to its end without an error. It finishes the file's summaries and marks its cached columns as
// complete, where applicable.
func (s *scan) learned() {
	f, l := s.file, &s.learning
	if f.hasGrown() {
		return
	}
	f.isReadThrough = true
	if f.summarize {
		s.summaries.keep(func(one *summarizer) bool { return one.ofTime || !f.misread })
		f.stats.Summaries = s.summaries.finish(s.spec.ScanId, f.rng)
	}
	if f.rng.FilterText {
		f.stats.Summaries = append(f.stats.Summaries, s.text.finish(s.spec.ScanId, f.rng))
		f.stats.Summaries = s.text.supplement.appendSummary(f.stats.Summaries, s.spec.ScanId, f.rng)
	}
	s.noteReadThrough()
	if f.matches == 0 {
		s.noteMiss()
	}
	s.flushCounts()
	f.complete = len(l.writers) > 0 && !f.partial && !f.misread
}

// storeFindings writes the final counts and warnings of f to the cache, and finishes writing f in each cache entry.
func (s *scan) storeFindings(f *openFile) {
	l := &s.learning
	f.found.Columns, f.found.Definition = uint32(len(s.spec.DataColumns)), s.cache.definition[:]
	var err error
	if l.buf, err = (proto.MarshalOptions{}).MarshalAppend(l.buf[:0], f.found); err != nil {
		return // a warning is not UTF-8: the file is not stored
	}
	s.encodeEach(func(_ int, w *colbuf.Writer) { w.End() })
	l.writers[s.cache.records()].Block(l.buf)
	for _, w := range l.writers {
		w.End()
	}
	l.writers = l.writers[:0]
}

// dropColumns abandons caching the columns of the open file.
func (s *scan) dropColumns() {
	for _, w := range s.learning.writers {
		w.Drop()
	}
	s.learning.writers = s.learning.writers[:0]
}

// endLearning discards uncommitted cache data and switches back to the decoder with predicates.
func (s *scan) endLearning() {
	s.dropColumns()
	if s.file.summarize {
		s.summaries.reset()
		s.file.summarize = false
	}
	if l := &s.learning; l.on {
		l.on, l.pending, l.pendingText, l.unfit = false, 0, 0, l.unfit[:0]
		s.file.ahead.stopDecoding()
		s.useDecoder()
	}
}

// cachingOf returns the caching mode of the scan with this ID, or nil if it uses no caches. All splits of a scan have the same mode.
func cachingOf(task *winnowpb.Task, scanID uint32) *winnowpb.Caching {
	for _, split := range task.GetSplits() {
		if split.ScanId == scanID && split.Caching != nil {
			return split.Caching
		}
	}
	return nil
}
