// Package scan implements the operators that read tables. They either decode the files of a task's splits according to the table's format, or read rows
// from a storage handler.
//
// Read New first.
package scan

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// scan reads the files of a task's splits. A batch can hold rows of several small files.
type scan struct {
	env        *op.Env
	spec       *winnowpb.Scan
	schema     *arrow.Schema
	columns    columnMap
	files      fileQueue
	limits     limits
	bad        badData
	refused    error       // why a strict table does not accept a file that was read
	filters    []expr.Expr // conditions that the decoder does not check
	passedRows []int32     // memory for the rows that meet the filters
	exact      bool        // the table has winnow.exact
	done       bool
	memory     *budget.Buffers // from the first call of Next to the last

	textChecks []*textCheck    // the check of each needed column
	unwritten  map[string]bool // the keys that warnOfUnwritten has named

	format    *serde.Format
	table     *serde.Table
	forms     int // Forms of the table when the reader and the decoders were made
	reader    *textfile.Reader
	filtering serde.Decoder      // checks the predicates
	decoder   serde.Decoder      // in use: filtering, or that of learning
	chunks    serde.ChunkDecoder // the decoder, if it can decode whole chunks; nil if each record is needed
	cols      *colbuf.Columns    // the batch being filled
	chunkRows int                // that the last chunk has added
	records   *recordColumns     // offsets and text of its records; nil if no column needs them
	prefilter *prefilter         // nil: every record is decoded
	runs      []fileRun          // the files of its rows
	constants []arrow.Array      // per output column: repeated text from the previous batch, for reuse

	file      *openFile  // nil between files
	shortlist *shortlist // nil: there is no ORDER BY with LIMIT above
	top       topKey
	undivided undividedCache
	header    headerCheck

	caching    *winnowpb.Caching // nil: the scan neither uses nor fills a cache
	started    bool              // Next was called, so the predicates are final
	cache      columnCache
	learning   learning
	summaries  summaries
	text       textFilter
	checker    *checker // nil until a file needs it
	unfiltered unfiltered
	early      cachedFilters
	missed     *atomic.Bool // see missedKey
	fillCost   *fillCost
}

// fileRun is a run of consecutive rows from one file.
type fileRun struct {
	file *winnowpb.FileRange
	rows int
}

const (
	scanBatchRows  = 16384   // if Env has no number
	zeroColumnRows = 1 << 16 // rows of a batch without columns
	minRun         = 8       // with this part of its rows, a batch ends before a file with other values
)

// New returns the operator of a Scan node. It reads the task's splits for the node.
func New(env *op.Env, n *winnowpb.Node) (op.Operator, error) {
	schema, err := env.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	s := &scan{env: env, spec: n.GetScan(), schema: schema}
	if len(s.spec.Columns) != len(schema.Fields()) {
		return nil, diag.Errorf(diag.Internal, "plan: scan of %s has %d columns and %d fields", s.spec.Table, len(s.spec.Columns), len(schema.Fields()))
	}
	if s.filters, err = env.ExprsOf(s.spec.Filters); err != nil {
		return nil, err
	}
	s.limits = newLimits(s.spec.Limit, env.Task.GetSession())
	if s.columns, err = newColumnMap(s.spec, schema); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(s.spec.Columns, isRecordColumn) {
		s.records = newRecordColumns(s.allocator())
	}
	stats := &winnowpb.Stats{}
	for _, split := range env.Task.GetSplits() {
		if split.ScanId == s.spec.ScanId {
			s.files.ranges = append(s.files.ranges, split.Files...)
			stats.Splits++
		}
	}
	env.Counters.Add(stats)
	if !s.spec.ForDelete { // the cache does not know which records were bad
		s.caching = cachingOf(env.Task, s.spec.ScanId)
	}
	if isListed(s.spec) {
		return newColumnarScan(s, nil)
	}
	if kind := serde.Columnar(s.spec.Format); kind != nil {
		return newColumnarScan(s, kind)
	}
	conditions := s.filters // before some go to the decoder
	if err := s.openTable(); err != nil {
		return nil, err
	}
	if err := s.findFieldConditions(); err != nil {
		return nil, err
	}
	s.prefilter = s.newPrefilter(conditions)
	if s.records != nil {
		s.records.converter = s.table.NewConverter()
	}
	return s, nil
}

// openTable opens the table's format and the decoder.
func (s *scan) openTable() error {
	var err error
	if s.format, err = serde.Lookup(s.spec.Format); err != nil {
		return err
	}
	props := lowerKeys(s.spec.Properties)
	s.bad = newBadData(s.spec, props)
	s.exact = property.Exact.Get(props)
	if s.acquireBuffers() {
		return s.pushFilters()
	}
	spec, err := serdeSpec(s.spec, s.env.ParseType)
	if err != nil {
		return err
	}
	s.decodeAsPlanned(&spec)
	if s.table, err = s.format.Open(spec); err != nil {
		return err
	}
	s.table.DecompressOn(s.env.Slots)
	if slices.ContainsFunc(s.spec.Columns, isOwnTime) {
		s.table.AddOwnTime()
	}
	s.addTextChecks()
	if err := s.columns.checkTypes(s.table, s.spec, s.schema); err != nil {
		return err
	}
	if err := s.pushFilters(); err != nil {
		return err
	}
	s.forms, s.reader = s.table.Forms, s.table.NewReader()
	return s.openDecoder()
}

func lowerKeys(props map[string]string) map[string]string {
	out := make(map[string]string, len(props))
	for k, v := range props {
		out[strings.ToLower(k)] = v
	}
	return out
}

func serdeSpec(scan *winnowpb.Scan, parse expr.TypeParser) (serde.Spec, error) {
	spec := serde.Spec{Props: lowerKeys(scan.Properties), Columns: make([]serde.Column, 0, len(scan.DataColumns))}
	for _, f := range scan.DataColumns {
		t, err := parse(f.Type)
		if err != nil {
			return spec, err
		}
		spec.Columns = append(spec.Columns, serde.Column{Name: f.Name, Type: t})
	}
	return spec, nil
}

// openDecoder creates a decoder for the needed columns and filters. No row may have been read yet.
func (s *scan) openDecoder() (err error) {
	if s.filtering, err = s.table.NewDecoder(s.columns.need); err != nil {
		return err
	}
	s.columns.need.Mem = s.allocator()
	s.decoder, s.cols = s.filtering, s.table.NewColumns(s.columns.need)
	s.findChunks()
	return nil
}

// allocator returns the pooling allocator that underlies Env.Mem. Column buffers leave their unused memory to the garbage collector instead of freeing
// it, so they need an allocator that does not track allocations.
func (s *scan) allocator() memory.Allocator {
	return s.env.Shared.Allocator(vec.UninitializedAllocator{}, s.env.Budget)
}

// findChunks sets s.chunks if the decoder can decode whole chunks at once and no output column needs the offset or text of individual records.
func (s *scan) findChunks() {
	if s.records == nil {
		s.chunks, _ = s.decoder.(serde.ChunkDecoder)
	}
}

// decodeAsPlanned makes a CSV table decode its columns to their declared types if the plan expects those types. By default, all columns of a CSV table
// are strings.
func (s *scan) decodeAsPlanned(spec *serde.Spec) {
	if s.format.Name != "csv" {
		return
	}
	types := s.format.ColumnTypes(*spec)
	for i, from := range s.columns.from {
		if from.decoded >= 0 && !datatype.Equal(types[s.columns.need.Columns[from.decoded]], s.schema.Field(i).Type) {
			spec.Props[property.Typed.Key] = "true"
		}
	}
}

// Schema implements Operator.
func (s *scan) Schema() *arrow.Schema { return s.schema }

// Close implements Operator.
func (s *scan) Close() error {
	if s.done && !s.memory.Exceeded() {
		s.releaseBuffers()
	}
	s.closeFile()
	s.files.close()
	s.cache.close()
	s.done = true
	s.closeMemory()
	return nil
}

// Next implements Operator.
func (s *scan) Next(ctx context.Context) (arrow.Record, error) {
	if !s.started && !s.done {
		s.started = true
		s.openMemory(ctx)
		s.table.ChargeTo(s.memory)
		if err := s.openCaches(); err != nil {
			return nil, err
		}
	}
	for !s.done && s.refused == nil {
		if err := s.fill(ctx); err != nil {
			return nil, s.alsoDamaged(ctx, err)
		}
		if s.cols.Rows() == 0 {
			s.done = true
			break
		}
		rec, err := s.batch()
		if err != nil {
			return nil, err
		}
		rec, err = s.filterAndLimit(rec)
		s.cols.Skipped.Reset()
		if err != nil || rec != nil {
			return rec, err
		}
	}
	if s.memory.Exceeded() { // other tasks wait for their turn, and the operators above may take long
		return nil, cmp.Or(s.refused, s.Close(), io.EOF)
	}
	return nil, cmp.Or(s.refused, io.EOF)
}

// full returns the number of rows in a full batch, taking the scan's row limit into account.
func (s *scan) full() int {
	if len(s.filters) == 0 {
		return s.limits.batchRows(s.batchRows())
	}
	return s.batchRows()
}

// batchRows returns the number of rows in a full batch, ignoring the scan's row limit.
func (s *scan) batchRows() int {
	switch {
	case len(s.spec.Columns) == 0:
		return zeroColumnRows
	case s.env.BatchRows > 0:
		return s.env.BatchRows
	}
	return scanBatchRows
}

// batchBytes returns the size of values at which a batch ends, so that it stays in the cache and its buffers are
// reused. Each column adds a cost per batch, so wide batches are larger.
func (s *scan) batchBytes() int { return min(max(len(s.spec.Columns), 4), 16) * (128 << 10) }

// fill reads rows until the batch is full or the files end.
func (s *scan) fill(ctx context.Context) error {
	full := s.full()
	for s.learning.pending > 0 || s.cols.Rows() < full && s.cols.Bytes()+s.records.bytes() < s.batchBytes() {
		if s.env.Slot.Yield(); ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if s.file == nil {
			if more, err := s.openNext(ctx); err != nil || !more {
				return err
			}
			if s.cols.Rows() >= max(1, full/minRun) && !s.sameValues() {
				return nil
			}
		}
		if s.endsCachedBatch() {
			return nil
		}
		s.memory.Advance()
		if err := s.need("summaries", s.summaries.memory()+s.text.memory()); err != nil {
			return err
		}
		if err := s.step(ctx); err != nil {
			return err
		}
		if s.file != nil {
			s.reportProgress(s.file)
		}
	}
	return nil
}

// DecodedBytes returns how many bytes of text the scan has decoded.
func (s *scan) DecodedBytes() int64 { return s.limits.bytes }

// step decodes the next chunk of the open file, or closes the file at its end.
func (s *scan) step(ctx context.Context) error {
	if s.file.cached != nil {
		return s.stepCached(ctx)
	}
	var ended, err error
	if m := s.file.mapped; m == nil {
		ended, err = s.decodeNext()
	} else if changed := m.Use(int(s.mappedBytes(s.file)), func() { ended, err = s.decodeSeveral() }); changed != nil {
		return s.file.located(changed)
	}
	if entries, ok := s.table.Framing.(textfile.Entries); ok && entries.Err() != nil {
		return s.file.located(entries.Err())
	}
	if ended != nil {
		return s.endFile(ended)
	}
	return err
}

// decodeNext decodes the next chunk. If no chunk can be read, the first result is the reader's error, which is io.EOF at the end of the file.
func (s *scan) decodeNext() (ended, err error) {
	next := s.nextChunk
	if s.file.shortlisted {
		next = s.nextPiece
	}
	chunk, ended := next()
	if errors.Is(ended, io.EOF) {
		if err := s.endRecords(); err != nil {
			return nil, err
		}
	}
	if ended != nil {
		return ended, nil
	}
	if s.file.rng.Excerpt != nil {
		var ok bool
		if chunk, ok = s.file.ofExcerpt(chunk, s.table.Framing); !ok {
			return nil, nil
		}
	}
	s.text.add(chunk, s.table.Framing)
	s.checker.add(chunk)
	return nil, s.addChunk(chunk)
}

// addChunk decodes a chunk and counts its rows.
func (s *scan) addChunk(chunk textfile.Chunk) error {
	if err := s.chargeValues(chunk); err != nil {
		return err
	}
	s.findCandidates(chunk)
	f, before, counts := s.file, s.cols.Rows(), s.cols.Counts
	skippedKeys := s.cols.Skipped.Len()
	s.beforeChunk()
	s.cols.Reserve(s.chunkRows)
	if err := s.decode(chunk); err != nil {
		return f.located(err)
	}
	c := &s.cols.Counts
	if s.spec.Guessed {
		if err := s.checkFit(chunk, counts, before); err != nil {
			if s.takeBack(before, counts) { // rows that only the caches need must not change a type
				return s.addChunk(chunk)
			}
			return err
		}
	} else {
		s.warnOfLateValues(before)
	}
	f.misread = f.misread || s.exact && s.hasBadValues()
	isUncachable := c.InValues > counts.InValues || s.cols.Skipped.Len() > skippedKeys
	if isUncachable && s.takeBack(before, counts) {
		return s.addChunk(chunk)
	}
	if c.UnknownKeys > counts.UnknownKeys {
		s.noteUnknownKey(chunk.Data)
	}
	if c.Unread != "" && f.found.Unread == nil {
		f.found.Unread, f.found.UnreadAt = []byte(c.Unread), f.found.Rows+c.UnreadAt-int64(before)-counts.LeftOut
	}
	rows := s.cols.Rows() - before
	s.chunkRows = rows
	if f.found.StartsFile && f.found.TextBytes == 0 {
		s.table.CheckStart(f.rng.Path, chunk, f.warn)
	}
	f.found.Rows += int64(rows) + c.LeftOut - counts.LeftOut
	f.found.TextBytes += int64(len(chunk.Data))
	if err := s.limits.addBytes(len(chunk.Data)); err != nil {
		return err
	}
	f.nuls = f.nuls || serde.CheckNULs(f.rng.Path, chunk, f.warn)
	if n := c.NoDelimiter - counts.NoDelimiter; n > 0 {
		s.noteBlanks(chunk, n)
	}
	if c.LostEscapes > counts.LostEscapes {
		f.noteLostEscapes()
	}
	f.found.Blank = f.found.Blank || s.table.EndsBlank(chunk.Data)
	if s.bad.isError() {
		if err := s.checkStrict(chunk); err != nil {
			return err
		}
	}
	if s.learning.on {
		s.addPending(rows, len(chunk.Data))
	} else {
		s.addRun(rows)
	}
	return nil
}

// addRun records that the given number of rows at the end of the batch came from the open file.
func (s *scan) addRun(rows int) {
	s.file.matches += int64(rows)
	if last := len(s.runs) - 1; last >= 0 && s.runs[last].file == s.file.rng {
		s.runs[last].rows += rows
	} else {
		s.runs = append(s.runs, fileRun{s.file.rng, rows})
	}
}

// decode decodes a chunk.
func (s *scan) decode(c textfile.Chunk) error {
	if c.Single && s.file.shortlisted {
		s.endLearning() // the summaries would lack this record
	}
	switch {
	case s.file.ahead.takeRows(s.cols):
		return nil
	case c.Long:
		if err := s.table.LongRecord(s.file.rng.Path); err != nil {
			return err
		}
		before := s.cols.Rows()
		s.cols.AddBadRow()
		s.cols.Counts.LongLines++
		if s.spec.ForDelete {
			s.spare(before)
		}
		s.noteRecord(before, c.Offset, c.Data)
		return nil
	case c.Single:
		return s.decodeRecord(c.Offset, s.unmapped(c).Data)
	case s.file.shortlisted:
		return s.decodeWanted(s.shortlist.current)
	case s.prefilter != nil && s.prefilter.skips:
		return s.decodeCandidates(c)
	}
	return s.decodeAll(c)
}

// decodeAll decodes every record of a chunk of whole records.
func (s *scan) decodeAll(c textfile.Chunk) error {
	if s.chunks != nil {
		return s.chunks.DecodeChunk(c.Data, s.cols)
	}
	return s.eachRecord(c, s.decodeRecord)
}

// decodeRecord decodes a single record.
func (s *scan) decodeRecord(off int64, rec []byte) error {
	before := s.cols.Rows()
	var err error
	if s.sparesBad() {
		err = s.decodeUnlessBad(rec)
	} else {
		err = s.decoder.Decode(rec, s.cols)
	}
	s.noteRecord(before, off, rec)
	return err
}

// eachRecord calls f with each record of a chunk and its offset in the file.
func (s *scan) eachRecord(c textfile.Chunk, f func(off int64, rec []byte) error) error {
	for b, off := c.Data, c.Offset; len(b) > 0; {
		rec, n := s.table.Framing.Next(b, true)
		if err := f(off, rec); err != nil {
			return err
		}
		b, off = b[n:], off+int64(n)
	}
	return nil
}

// noteRecord stores the offset and text of a record if decoding it added a row to the batch. before is the row count of the batch before the record was
// decoded.
func (s *scan) noteRecord(before int, off int64, rec []byte) {
	if s.records != nil && s.cols.Rows() > before {
		if rng := s.file.rng; off < rng.Offset && rng.Excerpt != nil { // an earlier excerpt had the start of its text
			off, rec = rng.Offset, rec[min(int64(len(rec)), rng.Offset-off):]
		}
		s.records.add(off, rec)
	}
}

// batch returns the decoded rows.
func (s *scan) batch() (arrow.Record, error) {
	rows := s.cols.Rows()
	s.flushCounts()
	if s.cols.HasCodes() {
		return s.codedBatch()
	}
	data := s.cols.Finish()
	defer vec.ReleaseAll(data)
	cols := make([]arrow.Array, 0, len(s.spec.Columns))
	defer func() { vec.ReleaseAll(cols) }()
	for i, c := range s.spec.Columns {
		a, err := s.column(i, c, data, rows)
		if err != nil {
			return nil, err
		}
		cols = append(cols, a)
	}
	s.records.reset()
	s.runs = s.runs[:0]
	return array.NewRecord(s.schema, cols, int64(rows)), nil
}

// filterAndLimit applies the filters and the limit to rec. It takes ownership of rec, and returns nil if no row is left.
func (s *scan) filterAndLimit(rec arrow.Record) (arrow.Record, error) {
	var rows []int32
	if filters := s.remainingFilters(int(rec.NumRows())); len(filters) > 0 {
		var err error
		if rows, err = expr.EvalBoolInto(s.env.Funcs, expr.All(filters), rec, s.passedRows); err != nil {
			rec.Release()
			return nil, err
		}
		s.passedRows = rows
		if len(rows) == 0 {
			s.noteMiss()
			rec.Release()
			return nil, nil
		}
		if int64(len(rows)) < rec.NumRows() {
			kept := s.take(rec, rows)
			rec.Release()
			rec = kept
		}
	}
	if rec, s.done = s.limits.cut(rec); s.done {
		s.closeFile()
	}
	s.warnOfUnwritten(rows, int(rec.NumRows()))
	return rec, nil
}

// take returns some rows of rec. It copies nothing if only a few last rows are missing, as in a search, whose prefilter
// lets the last record of a range pass.
func (s *scan) take(rec arrow.Record, rows []int32) arrow.Record {
	n := int64(len(rows))
	if isPrefix := int64(rows[n-1]) == n-1; isPrefix && n > rec.NumRows()*7/8 {
		return rec.NewSlice(0, n)
	}
	if _, hasCodes := rec.(*vec.Selection); hasCodes {
		return vec.Select(s.env.Mem, rec, rows)
	}
	return vec.TakeRecord(s.env.Mem, rec, rows)
}

// endFile closes the open file after reading it has stopped with err. err is io.EOF if the file was read to its end.
func (s *scan) endFile(err error) error {
	f := s.file
	s.settle()
	if errors.Is(err, io.EOF) {
		s.learned()
		s.closeFile()
		return nil
	}
	s.closeFile()
	return s.bad.damaged(f.located(err), f.rng.Path, "the records before it are kept", s.env.Counters)
}
