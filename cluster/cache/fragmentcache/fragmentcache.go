package fragmentcache

import (
	"crypto/sha256"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// An output is cached if its size is at most 1/outputPart of the text that its task has read. A larger one saves too
	// little work for the space that it takes.
	outputPart = 16
	// No output beyond this size is cached.
	largestOutput = 64 << 20
	// Plain local files are read so fast that the first query over them caches only outputs up to 1/firstOutputPart of the input, or smallOutput bytes.
	firstOutputPart = 1024
	smallOutput     = 4 << 10
	// The outputs of one stage take at most 1/stagePart of the cache.
	stagePart = 8
	// compressionRatio is the assumed compression ratio of a file that has not been read yet. Log files do reach this ratio.
	compressionRatio = 16
	// mostOpen is the number of entries that a stage keeps open for reading, and for writing.
	mostOpen = 16
)

// Stage looks up and stores the cached outputs of the tasks of one stage. It is safe for concurrent use, and must be closed. A nil *Stage caches
// nothing.
//
// The outputs of several tasks share one disk cache entry, in which each task is a separate member.
type Stage struct {
	cache   *diskcache.Cache
	digest  [sha256.Size]byte
	sources map[uint32]*source
	// sharesWarnings is set if one task may get a warning that concerns all of them.
	sharesWarnings bool

	reading sync.Mutex
	entries map[diskcache.Key]*diskcache.Entry // nil for one that does not exist

	writing sync.Mutex
	writers map[diskcache.Key]*diskcache.Writer // nil once the stage is closed
	written int64
}

// New returns the cache of the tasks of s, which must be Cacheable. lookups has the rows of each of LookupStages.
func New(c *diskcache.Cache, s *winnowpb.Stage, session *winnowpb.Session, lookups []*Lookup) (*Stage, error) {
	sum, sources, err := digest(s, session, lookups)
	if err != nil {
		return nil, err
	}
	return &Stage{
		cache: c, digest: sum, sources: sources, sharesWarnings: computesOnLookups(s),
		entries: map[diskcache.Key]*diskcache.Entry{}, writers: map[diskcache.Key]*diskcache.Writer{},
	}, nil
}

// Task is a handle for looking up and storing the cached output of one task.
type Task struct {
	stage  *Stage
	source *source
	split  *winnowpb.Split
	member diskcache.Member
	period uint64
}

// Task returns the cache handle for the task that reads split, or nil if its output cannot be cached.
func (s *Stage) Task(split *winnowpb.Split) *Task {
	if s == nil || len(split.Files) == 0 || slices.ContainsFunc(split.Files, func(f *winnowpb.FileRange) bool { return f.Pack == 0 }) {
		return nil
	}
	src := s.sources[split.ScanId]
	if !scan.Cached(src.spec) {
		return nil
	}
	return &Task{stage: s, source: src, split: split, member: memberOf(split), period: period(split.Files[0])}
}

// Get returns the cached output of the task and its counters. The counters are nil on a cache miss. The argument has one element per filter of the scan,
// which says whether that filter is known to keep all rows. The caller releases the batches.
func (t *Task) Get(holds []skipping.Coverage) ([]Batch, *winnowpb.Stats) {
	t.stage.reading.Lock()
	defer t.stage.reading.Unlock()
	blocks := t.stage.open(t.entry(holds)).Blocks(t.member)
	if blocks == nil {
		return nil, nil
	}
	batches, stats, err := fromBlocks(blocks)
	if err != nil { // a damaged entry is a miss
		for _, b := range batches {
			b.Rows.Release()
		}
		return nil, nil
	}
	return batches, stats
}

// open returns the entry with the given key, or nil. The caller holds s.reading.
func (s *Stage) open(key diskcache.Key) *diskcache.Entry {
	e, known := s.entries[key]
	if !known {
		if len(s.entries) == mostOpen {
			s.closeEntries()
		}
		e = s.cache.Entry(key)
		s.entries[key] = e
	}
	return e
}

// A mark is a fact about a split, which is stored as an empty member.
const (
	halved = iota + 1
	deferred
)

// NoteHalved records that two tasks have read the halves of the split. It does nothing if t is nil.
func (t *Task) NoteHalved() { t.note(halved) }

// WasHalved reports whether an earlier query has called NoteHalved for the same split. t may be nil.
func (t *Task) WasHalved() bool { return t != nil && t.isNoted(halved) }

// MayDefer reports whether the task may save work in a way that makes its output unfit for the cache. That is so for the
// first such query of plain local files, and if t is nil.
func (t *Task) MayDefer() bool {
	return t == nil || scan.IsPlainLocal(t.split.Files[0]) && !t.split.Caching.GetAgain() && !t.isNoted(deferred)
}

// NoteDeferred records that the task has done so. It does nothing if t is nil.
func (t *Task) NoteDeferred() { t.note(deferred) }

func (t *Task) note(mark uint64) {
	if t != nil {
		key, member := t.placeOf(mark)
		t.stage.store(key, member, nil)
	}
}

func (t *Task) isNoted(mark uint64) bool {
	key, member := t.placeOf(mark)
	t.stage.reading.Lock()
	defer t.stage.reading.Unlock()
	return t.stage.open(key).Has(member)
}

// placeOf returns the place of a mark. It ignores the bounds of the filters, so that a query over another time range
// finds it too.
func (t *Task) placeOf(mark uint64) (diskcache.Key, diskcache.Member) {
	unbounded := slices.Repeat([]skipping.Coverage{skipping.AllRows}, len(t.source.filters))
	return t.entry(unbounded), diskcache.Member{Name: chain(t.member.Name, mark), Version: t.member.Version}
}

// NoteWarnings must be called with the counters of each task that has run. If a warning may concern the other tasks
// too, the stage stores nothing, because a query that reused only those would lack it.
func (s *Stage) NoteWarnings(stats *winnowpb.Stats) {
	hasNoFile := func(w warning.Warning) bool { return w.File == "" }
	if s == nil || !s.sharesWarnings || !slices.ContainsFunc(stats.WarningList(), hasNoFile) {
		return
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	for _, w := range s.writers {
		w.Abort()
	}
	s.writers = nil
}

// Wants reports whether an output of that many bytes is worth caching. stats are the counters of the task.
func (t *Task) Wants(stats *winnowpb.Stats, bytes int64) bool {
	// Damage that a table tolerates shows only as a warning. The cause may have been a broken connection and not the file.
	if len(stats.WarningList().WithCode(warning.DamagedFile, warning.Unclassified)) > 0 {
		return false
	}
	return bytes <= t.most(max(stats.BytesDecoded, splits.StoredBytes(t.split)))
}

// Most estimates, before the task has run, the maximum size of an output that would be worth caching.
func (t *Task) Most() int64 {
	s := t.stage
	s.writing.Lock()
	room := s.cache.Limit()/stagePart - s.written
	s.writing.Unlock()
	input := splits.StoredBytes(t.split)
	if textfile.HasCompressedName(t.split.Files[0].Path) {
		input *= compressionRatio
	}
	return min(t.most(input), room)
}

// most returns the maximum size of an output that is cached. input is the number of bytes of text that the task has read.
func (t *Task) most(input int64) int64 {
	most := min(input/outputPart, largestOutput, t.stage.cache.Limit()/stagePart)
	if scan.IsPlainLocal(t.split.Files[0]) && !t.split.Caching.GetAgain() {
		most = min(most, max(input/firstOutputPart, smallOutput))
	}
	return most
}

// Put stores the output of the task after it has ended without an error. It appears in the cache when the stage is closed, at the latest.
func (t *Task) Put(holds []skipping.Coverage, batches []Batch, stats *winnowpb.Stats) {
	blocks, err := toBlocks(batches, replayed(t.split, stats))
	if err != nil {
		return // the query does not need it, for example if a warning quotes a string that is not UTF-8
	}
	t.stage.store(t.entry(holds), t.member, blocks)
}

// store adds a member to the entry with the given key, if the stage has room for it.
func (s *Stage) store(key diskcache.Key, member diskcache.Member, blocks [][]byte) {
	bytes := int64(0)
	for _, block := range blocks {
		bytes += int64(len(block))
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.writers == nil || s.written+bytes > s.cache.Limit()/stagePart {
		return
	}
	s.written += bytes
	w, known := s.writers[key]
	if !known {
		if len(s.writers) == mostOpen {
			s.commit()
		}
		w = s.cache.Update(key)
		s.writers[key] = w
	}
	w.Begin(member)
	for _, block := range blocks {
		w.Block(block)
	}
	w.End()
}

// replayed returns the counters to report when a task's output is reused: counters that describe its files are retained, and counters of its cost are
// dropped.
func replayed(split *winnowpb.Split, stats *winnowpb.Stats) *winnowpb.Stats {
	return &winnowpb.Stats{
		FilesReused: stats.Files + stats.FilesCached, BytesReused: splits.StoredBytes(split), Splits: stats.Splits,
		BytesDecoded: stats.BytesDecoded, RowsRead: stats.RowsRead, RowsOut: stats.RowsOut,
		BadRows: stats.BadRows, BadValues: stats.BadValues, ExtraFields: stats.ExtraFields, LongLines: stats.LongLines, BadUtf8: stats.BadUtf8,
		Bad: stats.Bad, BadTexts: stats.BadTexts, CodedWarnings: stats.CodedWarnings,
		Headers: stats.Headers,
	}
}

func (s *Stage) closeEntries() {
	for _, e := range s.entries {
		e.Close()
	}
	clear(s.entries)
}

func (s *Stage) commit() {
	for _, w := range s.writers {
		w.Commit()
	}
	clear(s.writers)
}

// Close commits the outputs that were passed to Put. Outputs that are passed to Put afterwards are dropped.
func (s *Stage) Close() {
	if s == nil {
		return
	}
	s.reading.Lock()
	s.closeEntries()
	s.reading.Unlock()
	s.writing.Lock()
	defer s.writing.Unlock()
	s.commit()
	s.writers = nil
}
