package scan

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
	"sync/atomic"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// openFile is a file range that is being read.
type openFile struct {
	rng    *winnowpb.FileRange
	cached *cachedFile // if it is not nil, the rows come from the cache, and the file has no readers
	raw    *rangeReader
	input  *serde.Input // nil for a later range of a plain file
	mapped *mappedRange // nil if all bytes come from raw
	ahead  *readAhead   // nil: the task reads alone
	stop   context.CancelFunc
	// dropped is the length of the text before the records of an excerpt.
	dropped int64
	twice   bool // it is read once for damage, and then for its rows

	found       *winnowpb.Findings
	warnings    sync.Mutex // guards found.Warnings, which the reader ahead also changes
	nuls        bool
	partial     bool // it has names or keys without columns. Which warnings they cause depends on the query, so its columns are not stored.
	unknownKeys bool

	unknownKey   string // an example for unknownKeys, or ""
	hasLateValue bool   // see warnOfLateValues
	misread      bool   // values of an exact table do not fit. Only its times are cached, since statistics would hide the file and its warning from later queries.
	lostEscapes  bool

	isReadThrough bool // to the end of the listed version

	// These depend on the columns and the predicates of the scan.
	stats    *winnowpb.Stats
	matches  int64              // rows that have met the predicates
	bad      []textvalue.Unread // examples of values that became NULL
	unreadIn []string           // summarized columns with a bad value in any row, even a rejected one
	losses   []warning.Code     // by decoded column: what its values have lost, or ""; nil: nothing
	zoned    []int              // decoded columns whose timestamps were converted to UTC

	skipping fileSkipping

	shortlisted bool  // see shortlist
	passedOver  int64 // records of which it has read only the key
	summarize   bool  // the summaries get its rows
	complete    bool  // all its columns were written to the cache
	skip        int64 // number of next rows that the cache has already provided
}

// openNext opens the next file range that has records to read. It returns false if there is none.
func (s *scan) openNext(ctx context.Context) (bool, error) {
	if err := s.files.prefetch(ctx, s.env.Set, &s.cache, s.spec.Limit > 0 || s.env.Task.GetStage().GetLimited()); err != nil {
		return false, err
	}
	for {
		rng, err := s.files.next()
		if rng == nil || err != nil {
			return false, err
		}
		if err := s.open(ctx, rng); err != nil {
			if err = s.bad.damaged(err, rng.Path, "it is skipped", s.env.Counters); err != nil {
				return false, err
			}
			continue
		}
		if s.file != nil {
			return true, nil
		}
	}
}

// open opens rng. It leaves s.file nil if there is nothing to read, which happens if the file cannot be split and rng is not its first range.
func (s *scan) open(ctx context.Context, rng *winnowpb.FileRange) error {
	f := &openFile{rng: rng, stats: &winnowpb.Stats{}, found: &winnowpb.Findings{}}
	if rng.Excerpt != nil {
		return s.openExcerpt(ctx, f)
	}
	if !s.listsFaults() && s.openCached(f) {
		return nil
	}
	return s.openStored(ctx, f)
}

// openStored opens a range for reading from its store rather than from the cache.
func (s *scan) openStored(ctx context.Context, f *openFile) error {
	rng := f.rng
	if err := s.env.Machine.Fault("scan.open"); err != nil {
		return fmt.Errorf("%s: %w", rng.Path, err)
	}
	store, err := s.env.Set.Store(rng.Path)
	if err != nil {
		return err
	}
	ctx, f.stop = context.WithCancel(ctx)
	f.raw = &rangeReader{ctx: ctx, env: s.env, slot: s.env.Slot, store: store, object: object(rng)}
	if isCompressedBlock(rng) {
		f.raw.firstStep = beyondRange
	}
	switch {
	case rng.BlockBytes > 0:
		return s.reportLayout(f)
	case rng.Offset == 0:
		return s.openFirstRange(f)
	case isCompressedBlock(rng):
		return s.openLaterBlock(f)
	}
	return s.openLaterRange(f)
}

// openLaterRange opens a range of a plain file that is not its first.
func (s *scan) openLaterRange(f *openFile) error {
	undivided, err := s.undivided.undivided(s.table, f.raw)
	if err != nil {
		f.close()
		return f.located(err)
	}
	if undivided {
		return s.beginEmpty(f)
	}
	// The bytes before the range show whether a record starts exactly at the range.
	start, end := max(0, f.rng.Offset-int64(max(0, s.table.Framing.Overlap()))), f.rng.Offset+f.rng.Length
	f.raw.seek(start, end)
	return s.beginVerbatim(f, f.raw, textfile.Range{Start: f.rng.Offset, Offset: start, End: end})
}

// openFirstRange opens the range or the block that starts a file.
func (s *scan) openFirstRange(f *openFile) error {
	rng, end := f.rng, f.rng.Length
	if isCompressedBlock(rng) {
		_, end = storedBlock(rng)
	}
	f.raw.seek(0, end)
	isWhole := rng.Length == rng.Size && rng.Block == nil
	f.raw.mayGrow = isWhole && s.spec.Properties[property.MayGrow] != "" && !serde.IsOwnFile(rng.Path)
	s.undivided = undividedCache{} // the table may take on another form
	if err := s.openWhole(f); err != nil {
		f.close()
		return f.located(err)
	}
	if err := s.checkHeader(f, f.input.Unknown); err != nil {
		f.close()
		return err
	}
	f.found.StartsFile, f.found.Odd, f.found.Undivided = true, f.input.Odd, f.input.Undivided
	f.found.Header = s.table.FirstRows(rng.Path, f.input)
	f.found.LoneValues = !bytes.ContainsAny(f.input.Head, ",;|\t \x01")
	if !f.takesWholeFile() && isCompressedBlock(rng) {
		return s.beginBlock(f)
	}
	if f.takesWholeFile() || end >= rng.Size {
		end = math.MaxInt64
	}
	records := textfile.Range{End: end, Header: s.table.Header, Footer: s.table.Footer}
	if f.input.Verbatim {
		return s.beginVerbatim(f, f.input, records)
	}
	return s.begin(f, f.input, records)
}

// takesWholeFile reports whether f has all records of its file, wherever its range ends.
func (f *openFile) takesWholeFile() bool {
	return f.input != nil && (f.input.Undivided || (f.input.Compression != "" && !isCompressedBlock(f.rng)))
}

// checkedAtOnce is the number of bytes of text that are checked for damage between two progress reports.
const checkedAtOnce = 1 << 20

// openWhole opens the text of a file from its start.
func (s *scan) openWhole(f *openFile) (err error) {
	if f.input, err = s.table.OpenInput(f.rng.Path, f.raw, f.warn); err != nil {
		return err
	}
	if f.input.Compression == "" || s.bad.onBadFile != "skip" || isCompressedBlock(f.rng) { // a damaged file has none
		return nil
	}
	// Read to the end first, so that no record of a damaged file is returned.
	for f.twice = true; err == nil; s.reportProgress(f) {
		s.memory.Advance()
		_, err = io.CopyN(io.Discard, f.input, checkedAtOnce)
	}
	if err == io.EOF {
		f.input.Close()
		f.raw.seek(0, f.rng.Size)
		f.input, err = s.table.OpenInput(f.rng.Path, f.raw, warning.Discard)
	}
	return err
}

func (s *scan) begin(f *openFile, src io.Reader, rng textfile.Range) error {
	s.cols.Expand()
	s.file, f.found.Named = f, s.table.MatchesByName()
	s.table.DateBy(f.rng.Path, object(f.rng).ModTime)
	if err := s.followForm(); err != nil {
		return err
	}
	if s.table.MayEndWithTotals() && f.rng.Excerpt == nil {
		rng.Withholds = s.table.MayBeTotals
	}
	s.reader.Memory, s.reader.ChunkRecords = s.memory, chunkRecords(s.cols.Cols)
	s.reader.Reset(src, rng)
	s.text.begin(s.table, f)
	s.beginSupplement()
	if err := s.beginCheck(); err != nil {
		return err
	}
	if err := s.beginShortlist(); err != nil || f.shortlisted {
		return err
	}
	return s.beginLearning()
}

// followForm recreates the reader and the decoders if opening a file has changed the table's record framing or field order; see serde.Table.Forms.
func (s *scan) followForm() (err error) {
	if s.forms == s.table.Forms {
		return nil
	}
	s.forms, s.reader, s.learning.decoder = s.table.Forms, s.table.NewReader(), nil
	if s.filtering, err = s.table.NewDecoder(s.columns.need); err == nil {
		s.useDecoder()
	}
	return err
}

// closeFile closes the open file and adds its statistics and warnings.
func (s *scan) closeFile() {
	if s.file == nil {
		return
	}
	s.flushCounts()
	f := s.file
	if f.cached != nil {
		f.stats.BytesCached = f.rng.Length
		if f.cached.found.StartsFile || f.rng.Block.GetCountsFile() {
			f.stats.FilesCached = 1
		}
	} else {
		s.closeStored(f)
	}
	s.endLearning()
	s.file = nil
	s.reportFile(f)
	s.env.Counters.RangeDone(f.rng.Length)
}

// closeStored closes a range that was read from its store, and finalizes its counts and warnings.
func (s *scan) closeStored(f *openFile) {
	mapped := s.mappedBytes(f)
	f.close()
	f.stats.BytesRead = f.raw.total.Load() + mapped
	if f.found.StartsFile || f.rng.Block.GetCountsFile() {
		f.stats.Files = 1
	}
	if f.hasGrown() {
		f.stats.FilesGrown = 1
	}
	header := s.header.of(s.table, s.reader.HeaderLine())
	f.found.KeepsUnclosed = s.table.KeepsUnclosed()
	f.found.Misplaced = []byte(header.misplaced)
	if !serde.IsOwnFile(f.rng.Path) {
		f.found.Header = cmp.Or(header.skipped, f.found.Header)
	}
	if f.complete {
		s.storeFindings(f)
	}
}

// close closes the readers of the file.
func (f *openFile) close() {
	f.stop()
	if f.ahead != nil {
		f.ahead.close()
	}
	if f.input != nil {
		f.input.Close() // a decompressor, which holds only memory
	}
	if f.mapped != nil {
		f.mapped.Close() // nothing was written
	}
	f.raw.Close()
}

// alsoDamaged adds all other damaged files of the task to err if err reports a damaged file, so that the user sees them all in one error.
func (s *scan) alsoDamaged(ctx context.Context, err error) error {
	var first, next *diag.Error
	if !errors.As(err, &first) || first.Kind != diag.BadFile {
		return err
	}
	all := *first
	for ctx.Err() == nil {
		more, err := s.openNext(ctx)
		if err == nil && more {
			err = s.readThrough()
		}
		switch {
		case errors.As(err, &next) && next.Kind == diag.BadFile:
			all.Msg += "\n" + next.Msg
		case err != nil || !more:
			return &all
		}
	}
	return &all
}

// readThrough closes the open file. It first reads a compressed file to its end, because damage can be anywhere in it.
func (s *scan) readThrough() (err error) {
	f := s.file
	f.ahead.stopDecoding()
	for f.input != nil && f.input.Compression != "" && err == nil {
		_, err = s.nextChunk()
	}
	s.closeFile()
	if err == io.EOF {
		return nil
	}
	return f.located(err)
}

// located returns err annotated with the name of the file.
func (f *openFile) located(err error) error {
	var damaged *textfile.DamagedError
	var known *diag.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &known):
		return err
	case errors.As(err, &damaged):
		return diag.Errorf(diag.BadFile, "%s: %w", f.rng.Path, damaged).
			WithHint("set the table property 'on_bad_file' to 'salvage' to read the records before the damage, or to 'skip' to skip such files")
	case errors.Is(err, connectors.ErrChanged):
		return diag.Errorf(diag.Changed, "%s has changed since it was listed", f.rng.Path).WithHint("run the statement again")
	}
	return fmt.Errorf("read %s: %w", f.rng.Path, err)
}

// undividedCache remembers whether the most recently checked file is unsplittable, that is, can only be read as a whole. One entry is enough, because
// the ranges of a file are read consecutively.
type undividedCache struct {
	file  joinedFile
	whole bool
}

// joinedFile identifies a file whose head was read.
type joinedFile struct {
	path, etag string
	inBlocks   bool // it was the head of its decompressed text
}

// undivided reports whether a file is unsplittable, judging by its first bytes. The first range of an unsplittable file reads the whole file.
func (m *undividedCache) undivided(t *serde.Table, r *rangeReader) (bool, error) {
	file := joinedFile{path: r.object.Path, etag: r.object.ETag}
	if m.file == file {
		return m.whole, nil
	}
	r.seek(0, min(t.HeadBytes(), r.object.Size))
	whole, err := t.JoinFile(r.object.Path, r)
	if err != nil {
		return false, err
	}
	m.file, m.whole = file, whole
	return whole, nil
}

// These constants are the request sizes for reading past the end of a range. The first request includes beyondRange extra bytes, which is usually enough
// to complete the last record. Further requests read stepBytes.
const (
	beyondRange = 64 << 10
	stepBytes   = 4 << 20
)

// rangeReader reads an object in a store from a given offset, and requests no more bytes than needed. It stores a context because Read has no context
// parameter.
type rangeReader struct {
	ctx    context.Context
	env    *op.Env
	slot   *slots.Slot // nil while another goroutine than that of the task reads
	store  connectors.Store
	object connectors.Object
	cur    io.ReadCloser
	off    int64        // offset of the next byte
	want   int64        // end of the current request
	total  atomic.Int64 // bytes read

	firstStep int64 // if it is set, further requests begin with this size and double up to stepBytes
	step      int64 // the size of the next one
	failure   error // the last error of the store

	mayGrow bool        // Read uses readGrowing, which keeps the fields below
	sum     uint32      // the CRC of the bytes before off
	last    byte        // the byte before off
	grown   atomic.Bool // object is newer than the listed version
}

// seek continues reading at start. The bytes up to end are fetched in one request.
func (r *rangeReader) seek(start, end int64) {
	r.Close()
	r.off, r.want = start, min(r.object.Size, end+beyondRange)
	r.step, r.mayGrow, r.sum = r.firstStep, r.mayGrow && start == 0, 0
}

// Read implements io.Reader.
func (r *rangeReader) Read(p []byte) (n int, err error) {
	r.slot.Yield()
	if r.mayGrow {
		r.slot.Without(func() { n, err = r.readGrowing(p) })
	} else {
		r.slot.Without(func() { n, err = r.read(p) })
	}
	if err != nil && err != io.EOF {
		r.failure = err
	}
	return n, err
}

func (r *rangeReader) read(p []byte) (int, error) {
	if err := r.env.Machine.Fault("scan.read"); err != nil {
		return 0, err
	}
	for {
		if r.cur == nil {
			if r.off >= r.object.Size {
				return 0, io.EOF
			}
			if r.want <= r.off {
				r.want = min(r.object.Size, r.off+cmp.Or(r.step, stepBytes))
				r.step = min(2*r.step, stepBytes)
			}
			cur, err := r.store.OpenRange(r.ctx, r.object, r.off, r.want-r.off)
			if err != nil {
				return 0, err
			}
			r.cur = cur
		}
		n, err := r.cur.Read(p)
		r.off += int64(n)
		r.total.Add(int64(n))
		if err == io.EOF {
			short := r.off < r.want
			if err = r.Close(); err == nil && short {
				err = io.ErrUnexpectedEOF
			}
		}
		if n > 0 || err != nil {
			return n, err
		}
	}
}

// Close closes the current read request, if any.
func (r *rangeReader) Close() (err error) {
	if r.cur == nil {
		return nil
	}
	r.slot.Without(func() { err = r.cur.Close() })
	r.cur = nil
	return err
}
