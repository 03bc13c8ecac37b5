package scan

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/textvalue"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// openFile is a file range that is being read.
type openFile struct {
	rng      *winnowpb.FileRange
	raw      *rangeReader
	input    *serde.Input // nil if the range does not start the file
	mapped   *mappedRange // nil if all bytes come from raw
	ahead    *readAhead   // decompresses input ahead on an idle core; nil: none
	stop     context.CancelFunc
	stats    *winnowpb.Stats
	warnings sync.Mutex // guards stats.Warnings, which the reader ahead also changes
	nuls     bool
	whole    int64 // records without any delimiter
	few      int64 // other records with fewer fields than the table has columns
	blank    bool  // there was an empty line

	unread   string             // start of the first record without the table's format
	unreadAt int64              // number of records before it in the range
	bad      []textvalue.Unread // examples of values that became NULL
}

// openNext opens the next range in which records begin. It returns false if there is none.
func (s *scan) openNext(ctx context.Context) (bool, error) {
	if err := s.files.prefetch(ctx, s.env.Set, s.spec.Limit > 0 || s.env.Task.GetStage().GetLimited()); err != nil {
		return false, err
	}
	for {
		rng, err := s.files.next()
		if rng == nil || err != nil {
			return false, err
		}
		if err := s.open(ctx, rng); err != nil {
			if err = s.bad.damaged(err, "it is skipped", s.env.Counters); err != nil {
				return false, err
			}
			continue
		}
		if s.file != nil {
			return true, nil
		}
	}
}

// open opens rng. It leaves s.file nil if the range has no records to read, because the file can only be read as a whole.
func (s *scan) open(ctx context.Context, rng *winnowpb.FileRange) error {
	if err := s.env.Machine.Fault("scan.open"); err != nil {
		return fmt.Errorf("%s: %w", rng.Path, err)
	}
	store, err := s.env.Set.Store(rng.Path)
	if err != nil {
		return err
	}
	f := &openFile{rng: rng, stats: &winnowpb.Stats{}}
	ctx, f.stop = context.WithCancel(ctx)
	f.raw = &rangeReader{ctx: ctx, env: s.env, store: store, object: object(rng)}
	end := rng.Offset + rng.Length
	if rng.Offset > 0 {
		if packed, err := s.undivided.undivided(s.table, f.raw); err != nil || packed {
			f.close(s.env.CPUSlots)
			return f.located(err)
		}
		// The bytes before the range show whether a record starts exactly at the range.
		start := max(0, rng.Offset-int64(max(0, s.table.Framing.Overlap())))
		f.raw.seek(start, end)
		return s.beginVerbatim(f, f.raw, textfile.Range{Start: rng.Offset, Offset: start, End: end})
	}
	f.raw.seek(0, end)
	if err := s.openWhole(f); err != nil {
		f.close(s.env.CPUSlots)
		return f.located(err)
	}
	f.stats.Files = 1
	if f.input.Compression != "" || f.input.Undivided || end >= rng.Size {
		end = math.MaxInt64
	}
	records := textfile.Range{End: end, Header: s.table.Header, Footer: s.table.Footer}
	if f.input.Verbatim {
		return s.beginVerbatim(f, f.input, records)
	}
	return s.begin(f, f.text(s.env.CPUSlots), records)
}

// openWhole opens the text of a file from its start.
func (s *scan) openWhole(f *openFile) (err error) {
	if f.input, err = s.table.OpenInput(f.rng.Path, f.raw, f.warn); err != nil {
		return err
	}
	if f.input.Compression == "" || s.bad.onBadFile != "skip" {
		return nil
	}
	// Read to the end first, so that no record of a damaged file is returned.
	_, err = io.Copy(io.Discard, f.input)
	if err == nil {
		f.input.Close()
		f.raw.seek(0, f.rng.Size)
		f.input, err = s.table.OpenInput(f.rng.Path, f.raw, func(string) {})
	}
	return err
}

// minReadAhead is the size from which a compressed file gets a goroutine to decompress it.
const minReadAhead = 1 << 20

// text returns a reader of the file's text. A large compressed file is decompressed ahead if a core is idle.
func (f *openFile) text(cores *op.CPUSlots) io.Reader {
	cores.Add()
	defer cores.Release()
	if f.input.Compression == "" || f.input.ByBlock || f.rng.Size < minReadAhead || !cores.TryAcquire() {
		return f.input
	}
	f.ahead = newReadAhead(f.input)
	return f.ahead
}

func (s *scan) begin(f *openFile, src io.Reader, rng textfile.Range) error {
	s.env.CPUSlots.Add()
	s.file = f
	s.reader.Reset(src, rng)
	return nil
}

// closeFile closes the open file and adds its statistics and warnings.
func (s *scan) closeFile() {
	if s.file == nil {
		return
	}
	s.flushCounts()
	f := s.file
	s.file = nil
	if f.mapped != nil {
		f.raw.total += int64(f.mapped.used(s.reader))
	}
	f.close(s.env.CPUSlots)
	s.env.CPUSlots.Release()
	f.stats.BytesRead = f.raw.total
	if f.whole > 0 && f.whole == f.stats.RowsRead {
		f.warn(fmt.Sprintf("no delimiter found in %d records of %s", f.whole, f.rng.Path))
	}
	if f.few > 0 && f.few < f.stats.RowsRead { // where all have fewer, the table got a column later
		f.warn(fmt.Sprintf("%d of %d records of %s have fewer fields than the table has columns", f.few, f.stats.RowsRead, f.rng.Path))
	}
	if f.unread != "" {
		f.warn(s.unreadRecords(f))
	}
	if f.blank {
		f.warn(serde.BlankLines(f.rng.Path))
	}
	if f.stats.BadUtf8 > 0 {
		f.stats.BadTexts = map[string]int64{f.rng.Path: f.stats.BadUtf8}
	}
	misplaced := s.header.misplaced(s.table, s.reader.HeaderLine())
	if misplaced != "" {
		f.warn(fmt.Sprintf("the header of %s has %s: fields are taken by their place, so declare the columns in the file's order", f.rng.Path, misplaced))
	}
	if misplaced == "" && (f.input == nil || !f.input.Odd) {
		for _, w := range s.table.Advise(f.rng.Path, f.bad) {
			f.warn(w)
		}
	}
	s.env.Counters.Add(f.stats)
}

// headerCheck remembers the last header, since most files have the same one.
type headerCheck struct{ line, result string }

// misplaced describes a column whose place in the header differs from its place in the table, or returns "".
func (h *headerCheck) misplaced(t *serde.Table, line []byte) string {
	if string(line) != h.line {
		h.line, h.result = string(line), t.Misplaced(line)
	}
	return h.result
}

// unreadRecords returns the warning about records without the table's format. It shows the first one.
func (s *scan) unreadRecords(f *openFile) string {
	place := fmt.Sprintf("line %d", f.unreadAt+1+int64(s.table.Header))
	if f.rng.Offset > 0 || !s.table.Lines() || f.input.Undivided {
		place = fmt.Sprintf("record %d", f.unreadAt+1)
	}
	if f.rng.Offset > 0 {
		place += fmt.Sprintf(" behind byte %d", f.rng.Offset)
	}
	what, hint := "are not JSON", ""
	if !s.format.JSON {
		what = "do not match the table's pattern"
		if f.stats.BadRows == f.stats.RowsRead {
			hint = ": in a statement, write each backslash of the pattern twice"
		}
	}
	return fmt.Sprintf("%d of %d records of %s %s, such as %s, %q%s", f.stats.BadRows, f.stats.RowsRead, f.rng.Path, what, place, f.unread, hint)
}

// close closes the readers of the file.
func (f *openFile) close(cores *op.CPUSlots) {
	f.stop()
	if f.ahead != nil {
		f.ahead.close()
		cores.Release()
	}
	if f.input != nil {
		f.input.Close() // a decompressor, which holds only memory
	}
	if f.mapped != nil {
		f.mapped.Close() // nothing was written
	}
	f.raw.Close()
}

func (f *openFile) warn(text string) {
	f.warnings.Lock()
	defer f.warnings.Unlock()
	f.stats.Warnings = append(f.stats.Warnings, text)
}

// nulRun is the number of NUL bytes in a row that mark a block which was never written.
const nulRun = 512

// noteChunk warns once about a block of NUL bytes.
func (f *openFile) noteChunk(c textfile.Chunk) {
	if f.nuls {
		return
	}
	// Each such block covers at least one of these positions.
	for i := nulRun - 1; i < len(c.Data); i += nulRun {
		if c.Data[i] != 0 {
			continue
		}
		around := c.Data[i+1-nulRun : min(len(c.Data), i+nulRun)]
		if at := bytes.Index(around, make([]byte, nulRun)); at >= 0 {
			f.nuls = true
			f.warn(fmt.Sprintf("%s has a block of NUL bytes near byte %d", f.rng.Path, c.Offset+int64(i+1-nulRun+at)))
			return
		}
	}
}

// flushCounts moves the decoder's counts to the statistics of the open file.
func (s *scan) flushCounts() {
	if s.file == nil {
		return
	}
	c, st := &s.cols.Counts, s.file.stats
	st.BadRows += c.BadRows
	st.ExtraFields += c.ExtraFields
	st.LongLines += c.LongLines
	st.BadUtf8 += c.BadUTF8
	s.file.whole += c.NoDelimiter
	s.file.few += c.FewFields
	if c.BadRows > 0 {
		st.Bad = append(st.Bad, &winnowpb.BadValues{Table: s.spec.Table, File: s.file.rng.Path, Count: c.BadRows})
	}
	for i, name := range s.columns.names {
		if s.cols.Cols[i].LostFractions() {
			s.file.warn(fmt.Sprintf("numbers of %s in %s lose their fractions: declare the column as double or decimal", name, s.file.rng.Path))
		}
		if n := s.cols.BadValues(i); n > 0 {
			s.file.noteBad(name, i, s.cols)
			st.BadValues += n
			st.Bad = append(st.Bad, &winnowpb.BadValues{Table: s.spec.Table, Column: name, File: s.file.rng.Path, Count: n})
		}
	}
	for _, w := range []struct {
		n    int64
		text string
	}{
		{c.Zoned, "timestamps with a zone in %s are converted to UTC"},
		{c.TrailingText, "text after the JSON value in records of %s is ignored"},
		{c.Unclosed, s.table.Unclosed()},
	} {
		if w.n > 0 {
			s.file.warn(fmt.Sprintf(w.text, s.file.rng.Path))
		}
	}
	s.cols.ResetCounts()
}

// noteBad stores examples of texts in column i that became NULL.
func (f *openFile) noteBad(name string, i int, cols *colbuf.Columns) {
	typ, some := cols.Unread(i)
	if len(some) == 0 {
		return
	}
	at := slices.IndexFunc(f.bad, func(b textvalue.Unread) bool { return b.Column == name })
	if at < 0 {
		at = len(f.bad)
		f.bad = append(f.bad, textvalue.Unread{Column: name, Type: typ})
	}
	if f.bad[at].Count += cols.BadValues(i); len(f.bad[at].Texts) < len(some) {
		f.bad[at].Texts = some
	}
}

// alsoDamaged adds all other damaged files of the task to err if err is about one. The user then sees them all at once.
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
	for f.input != nil && f.input.Compression != "" && err == nil {
		_, err = s.reader.Next()
	}
	s.closeFile()
	if err == io.EOF {
		return nil
	}
	return f.located(err)
}

// located returns err with the name of the file.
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
			WithHint("the table property 'on_bad_file'='salvage' keeps the records before the damage, 'skip' leaves such files out")
	case errors.Is(err, connectors.ErrChanged):
		return diag.Errorf(diag.Changed, "%s has changed since it was listed", f.rng.Path).WithHint("run the statement again")
	}
	return fmt.Errorf("read %s: %w", f.rng.Path, err)
}

// undividedCache remembers whether the last file can only be read as a whole. The ranges of one file follow each other.
type undividedCache struct {
	path, etag string
	whole      bool
}

// undivided reports whether a file can only be read as a whole, judged by its first bytes. Its first range then reads all of it.
func (m *undividedCache) undivided(t *serde.Table, r *rangeReader) (bool, error) {
	if m.path == r.object.Path && m.etag == r.object.ETag {
		return m.whole, nil
	}
	head := make([]byte, min(t.HeadBytes(), r.object.Size))
	r.seek(0, int64(len(head)))
	if _, err := io.ReadFull(r, head); err != nil {
		return false, err
	}
	m.path, m.etag, m.whole = r.object.Path, r.object.ETag, t.IsUndivided(head)
	return m.whole, nil
}

// Bytes to read beyond the end of a range: few at first, which is enough for the last record, then more.
const (
	beyondRange = 64 << 10
	stepBytes   = 4 << 20
)

// rangeReader reads an object from an offset and requests no more than needed. It holds the context because Read has none.
type rangeReader struct {
	ctx    context.Context
	env    *op.Env
	store  connectors.Store
	object connectors.Object
	cur    io.ReadCloser
	off    int64 // offset of the next byte
	want   int64 // end of the current request
	total  int64
}

// seek continues at start. The bytes up to end are requested at once.
func (r *rangeReader) seek(start, end int64) {
	r.Close()
	r.off, r.want = start, min(r.object.Size, end+beyondRange)
}

// Read implements io.Reader.
func (r *rangeReader) Read(p []byte) (int, error) {
	if err := r.env.Machine.Fault("scan.read"); err != nil {
		return 0, err
	}
	for {
		if r.cur == nil {
			if r.off >= r.object.Size {
				return 0, io.EOF
			}
			if r.want <= r.off {
				r.want = min(r.object.Size, r.off+stepBytes)
			}
			cur, err := r.store.OpenRange(r.ctx, r.object, r.off, r.want-r.off)
			if err != nil {
				return 0, err
			}
			r.cur = cur
		}
		n, err := r.cur.Read(p)
		r.off += int64(n)
		r.total += int64(n)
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

// Close closes the open request.
func (r *rangeReader) Close() error {
	if r.cur == nil {
		return nil
	}
	err := r.cur.Close()
	r.cur = nil
	return err
}
