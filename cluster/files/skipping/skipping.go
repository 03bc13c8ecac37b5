// Package skipping implements data skipping: it removes from splits the file ranges in which no row can pass the filters of the scan. For conditions on
// $path and similar columns it uses the file listing. Otherwise it uses statistics that tasks of earlier queries have returned. It also asks tasks for
// missing statistics, and keeps them in the disk cache or a shared index. It reads no data files.
//
// Read Scan first.
package skipping

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Config holds the settings that the scans of one query share.
type Config struct {
	Cache   *diskcache.Cache // nil: tasks use no cache either
	Session *winnowpb.Session
	QueryID string // differs from that of every other query, also of other processes
	// Indexes has the shared indexes, by the ID of the scan.
	Indexes map[uint32]*sharedindex.Place
	// Analysis makes scans read only the ranges that lack one of its summaries, and build them. It is nil for a query.
	Analysis *Analysis
	// Hidden keeps statistics from skipping. They cover the rows and values that filters and masks hide, and the
	// cost of a query would show the hidden data.
	Hidden bool
	// Times receives the times that are seen in files, by the ID of the scan. It may be nil.
	Times map[uint32]*timeindex.Recorder
}

// Analysis says which summaries ANALYZE builds besides the ranges of the event times.
type Analysis struct {
	Columns []string           // get all kinds
	Text    bool               // files get the word filter of their text
	Index   *sharedindex.Index // takes them; nil: the cache does
	// Layouts makes scans build no summaries, but find where the blocks of large files begin, for Index.
	Layouts bool

	// KeyRanges collects the ranges for Index.CommitKeyRanges.
	KeyRanges []*sharedindex.KeyRanges
	// PassesOver is set once a listing has passed over files, so that their entries must not count as unused. ListsAll
	// is set once a listing has had all files, which the later ones then have too.
	PassesOver, ListsAll bool

	// undivided has the large files that are read as one block, by path. The value says that the codec is the cause.
	undivided map[string]bool
}

// HasValues reports whether ANALYZE records more than the times. a may be nil.
func (a *Analysis) HasValues() bool { return a != nil && (a.Text || len(a.Columns) > 0) }

// Scan decides which file ranges one scan of a query reads. It is safe for concurrent use.
type Scan struct {
	cache   *diskcache.Cache   // nil: the scan uses none
	index   *sharedindex.Index // likewise
	queryID string
	analyze bool
	spec    *winnowpb.Scan
	funcs   *funcs.Ctx
	columns []*column    // the output columns, and then the fields of structs and the computed times
	filters []filter     // those that may be decided, the cheapest first
	first   []*firstRows // one for each order; nil: all rows that pass the filters are needed
	counts  *countPlan   // nil: the index cannot count for the stage
	trusted trust

	memo    *bounds.Memo
	lookups summary.Lookups
	watched []*search // the filters that may deserve a note
	unused  string    // why the scan uses no values of its table's index, for that note
	// mayFail says that a filter so far can fail or warn in strict mode on a value that is no fault of its file.
	mayFail bool

	identity     scan.Identity
	definition   uint64    // a hash of the whole table
	texts        []*column // the kinds of word filters of the text that serve the table, if it needs any
	supplement   *column   // the kind of their supplements; nil: the scan needs none
	faults       *column   // the kind of the entries of faults; likewise
	searches     bool      // a filter seeks words in $raw
	analyzesText bool
	findsLayouts bool
	listsHashes  bool // tasks return terms for the shared index, and no Bloom filters

	recorded *column // the time for the index; nil: the scan does not decode it
	recorder *timeindex.Recorder
	quota    quota
	division division

	storing     [16]sync.Mutex // by pack: the halves of a split update the same entries
	mu          sync.Mutex     // kernels are not made for several goroutines
	again       *bool          // Caching.again; nil until a split needs it
	searched    *bool          // likewise, for searchedBefore
	filterBytes int64          // of the Bloom filters that were read
}

// trust says by which statistics a scan may skip files.
type trust uint8

const (
	noStatistics trust = iota
	// onlyTimes is for columnar files, which have their own statistics, and for a strict session, which looks for
	// errors in all files of the times that it asks for.
	onlyTimes
	// ifFaultless is for both with a shared index. They use the other statistics too, but build none; see faults.go.
	ifFaultless
	allStatistics
)

// filter is a condition of the scan.
type filter struct {
	index  int       // in the scan's filters
	cond   expr.Expr // the Index of its columns is that in Scan.columns
	needs  bounds.Need
	listed bool // it tests a column that the listing knows
}

// New returns the Scan for the files of src, which the node n of a stage reads.
func New(ctx context.Context, cfg Config, stage *winnowpb.Stage, src *winnowpb.ScanSource, n *winnowpb.Node) (*Scan, error) {
	s := &Scan{queryID: cfg.QueryID, analyze: cfg.Analysis != nil, spec: n.GetScan(), recorder: cfg.Times[src.ScanId]}
	s.findsLayouts = s.analyze && cfg.Analysis.Layouts
	if s.spec.ForJob {
		return s, nil
	}
	hasRecords := serde.HasRecords(s.spec.Format)
	if scan.Cached(s.spec) && len(s.spec.FieldIds) == 0 {
		s.index = cfg.indexOf(ctx, src)
		if hasRecords || scantimes.Has(s.spec) {
			s.cache = cfg.Cache
		}
	}
	s.unused = s.whyUnused(cfg, src)
	switch readsAll := cfg.Hidden || src.SampleBytes > 0 || property.Strict.Get(s.spec.Properties); {
	case !s.hasStatistics() || readsAll:
	case hasRecords && !s.spec.Strict:
		s.trusted = allStatistics
	case s.index != nil:
		s.trusted = ifFaultless
	default:
		s.trusted = onlyTimes
	}
	if len(s.spec.Filters) == 0 && !s.hasStatistics() && s.spec.Time == nil {
		return s, nil
	}
	session, err := wire.Session(cfg.Session)
	if err != nil {
		return nil, err
	}
	s.memo = bounds.NewMemo()
	s.funcs = &funcs.Ctx{Context: ctx, Mem: memory.DefaultAllocator, Session: session}
	if s.columns, err = outputColumns(n); err != nil {
		return nil, err
	}
	if err := s.addTimes(); err != nil {
		return nil, err
	}
	conds, err := expr.AllFromProto(s.spec.Filters)
	if err != nil {
		return nil, err
	}
	s.mayFail = s.spec.Strict && !s.spec.Guessed && slices.ContainsFunc(s.columns, s.isWatched)
	for i, cond := range conds {
		s.mayFail = s.mayFail || (s.spec.Strict && expr.MayComplain(cond))
		s.addFilter(i, cond)
	}
	slices.SortStableFunc(s.filters, func(a, b filter) int { return int(a.needs) - int(b.needs) })
	if s.analyze && s.hasStatistics() {
		s.wantAll(cfg.Analysis.Columns)
		s.analyzesText = cfg.Analysis.Text
	} else if !s.analyze && len(conds) == 0 {
		if err := s.findFirstRows(stage.Root); err != nil {
			return nil, err
		}
	}
	if err := s.planCounts(stage, conds); err != nil {
		return nil, err
	}
	s.identify(cfg.Analysis)
	s.listsHashes = s.fillsIndex() && len(s.kindsOfTerms()) > 0
	s.division = s.newDivision(cfg)
	return s, nil
}

func (cfg Config) indexOf(ctx context.Context, src *winnowpb.ScanSource) *sharedindex.Index {
	if cfg.Analysis != nil {
		return cfg.Analysis.Index
	}
	if !settings.Cache.Get(cfg.Session.GetSettings()) {
		return nil
	}
	return cfg.Indexes[src.ScanId].Open(ctx)
}

func (s *Scan) hasStatistics() bool { return s.cache != nil || s.index != nil }

// identify computes the keys of the summaries that the scan uses.
func (s *Scan) identify(a *Analysis) {
	s.identity = scan.IdentityOf(s.spec)
	id := s.unwatchedIdentity().OfValues()
	whole := id.Whole()
	s.definition = binary.LittleEndian.Uint64(whole[:])
	usesWords := s.analyzesText || s.watched != nil
	for _, c := range s.columns {
		if s.isWatched(c) {
			c.identify(s.spec, s.identity.OfValues())
		} else {
			c.identify(s.spec, id)
		}
		c.uncorrected = s.uncorrected(c, id)
		if c.used&bounds.Words != 0 {
			usesWords, s.searches = true, s.searches || c.isRecord()
		}
	}
	s.addFaults(id, a)
	if usesWords && serde.HasRecords(s.spec.Format) {
		s.addText(id)
		s.addSupplement(id)
	}
}

// NoStatistics is the reason why a table cannot have the statistics that were asked for.
type NoStatistics string

// Error implements error.
func (why NoStatistics) Error() string { return string(why) }

// WhyNoStatistics returns the reason why the files of a scan cannot have statistics, or "" if they can.
func WhyNoStatistics(spec *winnowpb.Scan, a *Analysis) NoStatistics {
	switch format := serde.Columnar(spec.Format); {
	case format != nil && !scantimes.Has(spec) && len(a.Columns) == 0:
		return NoStatistics(format.Title + " files have their own statistics")
	case len(spec.FieldIds) > 0:
		return "the metadata of the table has its own statistics"
	case property.Strict.Get(spec.Properties) && !scantimes.Has(spec):
		return "a strict table is read completely, so that its errors are found"
	case !scan.Cached(spec):
		return "its property winnow.cache is false"
	}
	return ""
}

// addFilter registers a filter condition and the summaries that it needs. It ignores a condition that neither the file listing nor any summary could
// decide.
func (s *Scan) addFilter(index int, cond expr.Expr) {
	f := filter{index: index, cond: s.overColumns(cond)}
	s.watchSearch(f.cond)
	var useless bounds.Need
	if s.index == nil && s.cache != nil && s.hasWideSearch(f.cond) {
		useless = bounds.Words
	}
	bounds.Needs(f.cond, func(col *expr.Column, need bounds.Need) {
		c := s.columns[col.Index]
		f.needs |= s.use(c, need&^useless) | s.useOffsets(c, need)
	})
	expr.Walk(f.cond, func(e expr.Expr) bool {
		if col, ok := e.(*expr.Column); ok && s.columns[col.Index].ofFile() {
			f.listed = true
		}
		return true
	})
	if f.listed || f.needs != 0 {
		s.filters = append(s.filters, f)
	}
}

// use is like column.use for the summaries that the scan trusts.
func (s *Scan) use(c *column, need bounds.Need) bounds.Need {
	c.decides = s.trusted != noStatistics
	if c.isDerivable() {
		s.recorded.decides = c.decides
	}
	switch {
	case s.trusted == allStatistics:
		return c.use(need)
	case s.trusted == ifFaultless && !s.mayFail:
		wanted := c.wanted
		need, c.wanted = c.use(need), wanted
		return need
	case s.trusted != noStatistics && c.ofTime:
		return c.use(need & bounds.Range)
	}
	return 0
}

// Skipped counts the files and bytes that are not read. A file that is divided into ranges is counted in Files only if its first range is skipped.
type Skipped struct {
	Files, Bytes int64
	IndexBytes   int64        // were read to decide that
	Warnings     warning.List // that reading them would have given
	Headers      []*winnowpb.Header
	// Counts is the output of the stage for the ranges that the shared index has counted, or nil. They have Rows rows.
	Counts arrow.Record
	Rows   int64
}

func (k *Skipped) add(f *winnowpb.FileRange) {
	if k.Bytes += f.Length; f.Offset == 0 {
		k.Files++
	}
}

// Apply returns the part of split that a task must read, together with the cache information that the task needs. It returns nil if all ranges are
// skipped. It does not modify split.
func (s *Scan) Apply(split *winnowpb.Split) (*winnowpb.Split, Skipped, error) {
	if s.findsLayouts {
		return s.requestLayouts(split)
	}
	maySkip := s.hasStatistics() || len(s.filters) > 0 || s.spec.Time != nil
	if !maySkip && s.watched == nil {
		return split, Skipped{}, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var skipped Skipped
	z, counted, err := s.decide(split, false, &skipped)
	if err != nil {
		return nil, Skipped{}, err
	}
	defer z.close()
	out := &winnowpb.Split{ScanId: split.ScanId, Merged: split.Merged, Deleted: split.Deleted}
	caching := &winnowpb.Caching{Analyze: s.analyze}
	out.Files = make([]*winnowpb.FileRange, 0, len(z.files))
	for i, f := range z.files {
		if counted[i] { // the shared index has its times too
			continue
		}
		z.recordAgain(i)
		if countsBadRecords := s.spec.ForDelete && len(z.flaws[i]) > 0; z.excluded[i] && !countsBadRecords {
			skipped.add(f)
			skipped.Headers = op.AppendHeader(skipped.Headers, z.headers[i], s.spec, f.Path)
			for _, known := range z.flaws[i] {
				skipped.Warnings.AddNew(known.warning(s.spec.Table, f.Path))
			}
			continue
		}
		lacksFaults := z.requestFaults(i, caching)
		switch summarize, filterText := z.request(i, caching) || lacksFaults, z.lacksText(i); {
		case summarize || filterText:
			out.Files = append(out.Files, s.marked(f, summarize, filterText))
			s.division.noteIfUndivided(f)
		case !s.analyze:
			out.Files = append(out.Files, f)
		case f.Pack != 0: // it has its statistics already
			skipped.add(f)
		}
	}
	skipped.Warnings.AddNew(z.advice()...)
	s.keepCountable(z.files, out.Files, caching)
	skipped.countAsRead(out.Files)
	skipped.IndexBytes = s.index.TakeBytes()
	skipped.Warnings.AddNew(s.indexWarnings()...)
	if err := s.index.Err(); err != nil && s.analyze {
		return nil, Skipped{}, err
	}
	if len(out.Files) == 0 {
		return nil, skipped, nil
	}
	cachesColumns := s.cache != nil && serde.HasRecords(s.spec.Format)
	if cachesColumns || s.analyzesText || slices.ContainsFunc(out.Files, (*winnowpb.FileRange).GetSummarize) {
		out.Caching = caching
	}
	caching.ListsHashes = s.listsHashes
	caching.SupplementsText = s.buildsSupplements()
	caching.Again = cachesColumns && !s.analyze && s.readBefore(out.Files)
	return out, skipped, nil
}

// decide returns the zones of the ranges and blocks of split, with those excluded that can be. It reports which others
// the index has counted, and adds these to skipped. The caller closes z unless there is an error.
func (s *Scan) decide(split *winnowpb.Split, onlyRanges bool, skipped *Skipped) (z *zones, counted []bool, err error) {
	if split, err = s.inBlocks(split); err != nil {
		return nil, nil, err
	}
	z = s.zones(split.Files)
	z.onlyRanges = onlyRanges
	if err = z.exclude(); err == nil {
		counted, err = z.count(skipped)
	}
	if err != nil {
		z.close()
	}
	return z, counted, err
}

// copyOf returns a shallow copy of f without its requests.
func copyOf(f *winnowpb.FileRange) *winnowpb.FileRange {
	return &winnowpb.FileRange{ // proto.Clone would copy the partition's values for each of millions of files
		Path: f.Path, Size: f.Size, Etag: f.Etag, ModTimeUnixNanos: f.ModTimeUnixNanos, Offset: f.Offset, Length: f.Length,
		Values: f.Values, Partition: f.Partition, Pack: f.Pack, Time: f.Time, Excerpt: f.Excerpt, Listed: f.Listed,
		CopyName: f.CopyName, Block: f.Block,
	}
}

func (s *Scan) indexWarnings() warning.List {
	if s.analyze { // which mends what is missing or damaged
		return nil
	}
	return s.index.Warnings()
}

// marked returns a copy of f that asks the task to build summaries of that range.
func (s *Scan) marked(f *winnowpb.FileRange, summarize, filterText bool) *winnowpb.FileRange {
	f = copyOf(f)
	f.Summarize, f.FilterText = summarize, filterText
	if s.cache == nil && !s.fillsIndex() {
		f.Pack = 0 // or the task would cache its columns
	}
	return f
}

// mostEstimateBytes limits the bytes of Bloom filters that Estimate reads for one scan.
const mostEstimateBytes = 64 << 20

// Estimate adds to skipped how much of a split Apply would skip, without storing anything. To stay fast on a large
// table, it stops reading Bloom filters after mostEstimateBytes, so Apply may skip more than estimated. It returns the
// file ranges that remain.
func (s *Scan) Estimate(split *winnowpb.Split, skipped *Skipped) (read []*winnowpb.FileRange, _ error) {
	if len(s.filters) == 0 && s.first == nil && s.counts == nil {
		return split.Files, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	z, counted, err := s.decide(split, s.filterBytes > mostEstimateBytes, &Skipped{})
	if err != nil {
		return nil, err
	}
	defer z.close()
	for i, f := range z.files {
		if z.excluded[i] || counted[i] {
			skipped.add(f)
		} else {
			read = append(read, f)
		}
	}
	skipped.countAsRead(read)
	return read, nil
}
