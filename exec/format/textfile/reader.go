package textfile

import (
	"bytes"
	"errors"
	"io"

	"github.com/winnowdb/winnow/proto/budget"
)

// Buffer sizes of Reader. The body stays in the second-level cache from its read until its last chunk is decoded, even
// though the source of the read passes through that cache too.
const (
	chunkSize = 128 << 10
	minRead   = 160 << 10
	bodySize  = chunkSize + minRead + 1 // see fill for the last byte
)

// recordCopies is how often a long record is in memory: as text, as positions of its fields, and in two batches.
const recordCopies = 4

// Range is the part of a file that a Reader reads: the records that begin at Start or later and before End. Offsets are in bytes.
type Range struct {
	Start int64
	// Offset is the position in the file where the source begins: Framing.Overlap bytes before Start, but not before 0.
	Offset int64
	End    int64
	Header int // records to drop at the start of the file
	Footer int // records to drop at its end, which the range must reach
	// First holds the bytes, starting at Offset, that precede those of the source. They are read in place and never modified.
	First []byte
	// Withholds reports whether a record may be a summary of its file. If the last record of the range is such a one,
	// it is left to Reader.Withheld. It may be nil, and needs records that are lines.
	Withholds func(rec []byte) bool
}

// Chunk is a run of records.
type Chunk struct {
	Data   []byte // valid until the next call
	Offset int64  // of Data in the file
	Single bool   // Data is one record without its end; else whole records with their ends
	Long   bool   // Data is the beginning of a record that is longer than the limit
}

// Reader divides a file, or a range of one, into chunks of whole records. Reset reuses its buffer.
type Reader struct {
	Ignored      Ignored         // set before the first Reset
	ChunkBytes   int             // if set, chunks have about this size in place of the usual one
	ChunkRecords int             // if set, chunks have at most about so many records
	Memory       *budget.Buffers // is charged for long records; may be nil

	framing   Framing
	maxLine   int
	src       io.Reader
	rng       Range
	buf       []byte // the start of own, or rng.First until that is used up
	own       []byte
	start     int // of the unread bytes in buf
	end       int
	pos       int64 // of start in the file
	srcErr    error // why src has no more bytes; io.EOF is the good end
	synced    bool  // at the start of a record
	header    int
	names     []byte // the last record of the header
	footer    footer
	withheld  withheld
	emptyRows int64 // ignored records that have separators
	blankAt   int64 // offset of the last ignored blank record
	rest      Chunk // the part of a chunk with ignored records that Next has not returned yet
	quoted    QuotedCutter
	sizes     []int // of the records of the last chunk or its rest, if they had to be found
}

// NewReader returns a Reader that splits records with the given framing. maxLine is the maximum length of a record in bytes.
func NewReader(framing Framing, maxLine int) *Reader {
	return &Reader{framing: framing, maxLine: max(1, maxLine)}
}

// Reset begins to read another file or range.
func (r *Reader) Reset(src io.Reader, rng Range) {
	r.src, r.rng, r.srcErr = src, rng, nil
	r.start, r.end, r.pos = 0, 0, rng.Offset
	r.synced, r.header = false, 0
	if rng.Start == 0 {
		r.header = rng.Header
	}
	r.names, r.rest, r.footer = r.names[:0], Chunk{}, footer{}
	r.withheld, r.emptyRows, r.blankAt = withheld{}, 0, 0
	if !r.keepsBuffer() {
		r.own = nil
	}
	if r.buf = r.own[:min(len(r.own), bodySize)]; rng.First != nil {
		r.buf = rng.First
	}
}

// keepsBuffer reports whether the next file gets the same buffer. If one file of a table is a long document, others are
// too, and growing the buffer anew costs about as much as decoding the document.
func (r *Reader) keepsBuffer() bool {
	const alwaysKept, mostKept = 2 << 20, 8 << 20
	if len(r.own) <= alwaysKept {
		return true
	}
	return len(r.own) <= mostKept && r.Memory.Want("record", recordCopies*int64(len(r.own)))
}

// Offset returns the position in the file of the first byte that Next has not returned yet.
func (r *Reader) Offset() int64 { return r.pos }

// HeaderLine returns the last record of the header that was dropped; empty if there was none. It is valid until Reset.
func (r *Reader) HeaderLine() []byte { return r.names }

// Next returns the next chunk. It returns io.EOF at the end of the range. Any other error comes from the source, after all complete records before it; a
// record that the error interrupts is not returned.
func (r *Reader) Next() (Chunk, error) {
	if r.rng.Footer > 0 {
		return r.nextBeforeFooter()
	}
	if r.rng.Withholds != nil {
		return r.nextWithholding()
	}
	return r.nextData()
}

func (r *Reader) next() (Chunk, error) {
	if err := r.begin(); err != nil {
		return Chunk{}, err
	}
	// More is read only when no whole record is left, so that few bytes must be moved. Beyond the range only the rest of the last record is read.
	avail, n := r.whole()
	if n == 0 {
		if err := r.want(int(max(1, min(int64(r.chunkBytes()), r.rng.End-r.pos)))); err != nil {
			return Chunk{}, err
		}
		if avail, n = r.whole(); n == 0 {
			return r.one()
		}
	}
	if left := r.rng.End - r.pos; int64(n) > left {
		// The range ends within the chunk: the record that holds its last byte is the last one. It ends in
		// the chunk too, since the chunk has whole records.
		from := max(0, int(left)-r.framing.Overlap())
		if _, adv := r.framing.Next(avail[from:], false); adv > 0 {
			n = min(n, from+adv)
		}
	}
	return r.take(n), nil
}

// whole returns the unread buffered bytes and the length n of the prefix that forms the next chunk of whole records.
func (r *Reader) whole() (avail []byte, n int) {
	avail = r.buf[r.start:r.end]
	window := avail[:min(len(avail), r.window())]
	for r.ChunkRecords > 0 && r.countEnds(window) > r.ChunkRecords {
		window = window[:len(window)/2]
	}
	if f, ok := r.framing.(Quoted); ok && bytes.IndexByte(window, f.Quoting().Quote) >= 0 {
		n, r.sizes = r.quoted.Cut(f, window)
		return avail, n
	}
	r.sizes = nil
	return avail, r.framing.Last(window)
}

// countEnds estimates the number of records in b, at a fraction of the cost of finding them.
func (r *Reader) countEnds(b []byte) int {
	if exact, ok := r.framing.(ExactEnd); ok {
		return bytes.Count(b, exact.end)
	}
	if n := bytes.Count(b, []byte("\n")); n > 0 {
		return n
	}
	return bytes.Count(b, []byte("\r"))
}

// window returns the number of bytes to search for whole records. It is small enough that no record within it can exceed r.maxLine.
func (r *Reader) window() int { return min(r.chunkBytes(), r.maxLine+1) }

func (r *Reader) chunkBytes() int { return max(chunkSize, r.ChunkBytes) }

func (r *Reader) take(n int) Chunk {
	c := Chunk{Data: r.buf[r.start : r.start+n], Offset: r.pos}
	r.skip(n)
	return c
}

func (r *Reader) skip(n int) {
	r.start += n
	r.pos += int64(n)
}

// begin finds the first record of the range.
func (r *Reader) begin() error {
	if !r.synced {
		if err := r.sync(); err != nil {
			return err
		}
		r.synced = true
	}
	for ; r.header > 0; r.header-- {
		rec, err := r.one()
		if err != nil {
			return err
		}
		if r.Ignored.Has(rec.Data) {
			r.header++
			continue
		}
		r.names = append(r.names[:0], rec.Data...)
	}
	if r.pos >= r.rng.End {
		return io.EOF
	}
	return nil
}

// sync moves to the first record that begins in the range.
func (r *Reader) sync() error {
	if r.rng.Offset > 0 {
		return r.dropRecord(r.framing)
	}
	if err := r.want(3); err != nil {
		return err
	}
	if bytes.HasPrefix(r.buf[r.start:r.end], []byte(byteOrderMark)) {
		r.skip(3)
	}
	if r.rng.Start == 0 {
		if r.rng.End > 0 {
			// The first record belongs to this range, wherever the range ends.
			r.rng.End = max(r.rng.End, r.pos+1)
		}
		return nil
	}
	for first := true; first || r.pos < r.rng.Start; first = false {
		if _, err := r.one(); err != nil {
			return err
		}
	}
	return nil
}

// want reads until n bytes are buffered or the source ends. io.EOF means that no byte is left.
func (r *Reader) want(n int) error {
	for r.end-r.start < n && r.srcErr == nil {
		r.fill(n)
	}
	if r.end == r.start && r.srcErr != nil {
		return r.srcErr
	}
	return nil
}

// fill performs one read from the source, first making room in the buffer for a record of n bytes.
func (r *Reader) fill(n int) {
	if r.end < len(r.rng.First) {
		r.end = min(r.end+bodySize, len(r.buf))
		return
	}
	if len(r.buf)-r.end < minRead {
		size := max(bodySize, n+minRead+1)
		if len(r.own) < size {
			if r.srcErr = r.Memory.Need("record", recordCopies*int64(size)); r.srcErr != nil {
				return
			}
			r.own = make([]byte, size)
		}
		r.end = copy(r.own, r.buf[r.start:r.end])
		r.buf, r.start, r.rng.First = r.own[:size], 0, nil
	}
	for range 100 {
		// One byte of the buffer stays free, for the terminator of an unterminated last record.
		m, err := r.src.Read(r.buf[r.end : len(r.buf)-1])
		r.end += m
		if err != nil {
			r.finish(err)
			return
		}
		if m > 0 {
			return
		}
	}
	r.srcErr = io.ErrNoProgress
}

// finish records the end of the source, and adds a missing terminator to the last record.
func (r *Reader) finish(err error) {
	r.srcErr = err
	rest := r.buf[r.start:r.end]
	if !errors.Is(err, io.EOF) || len(rest) == 0 {
		return
	}
	r.srcErr = io.EOF
	if end := r.framing.End(); len(end) == 1 && rest[len(rest)-1] != end[0] {
		r.buf[r.end] = end[0]
		r.end++
	}
}

// one returns the next record, whatever its length.
func (r *Reader) one() (Chunk, error) {
	seen := 0
	for {
		if err := r.want(1); err != nil {
			return Chunk{}, err
		}
		avail := r.buf[r.start:r.end]
		// Bytes that were searched before are not searched again, except for a terminator that begins in them.
		if rec, adv := r.nextFrom(avail, seen); adv > 0 {
			if len(rec) > r.maxLine {
				return r.long(avail[:adv], adv), nil
			}
			return r.take(adv), nil
		}
		if r.srcErr != nil {
			if !errors.Is(r.srcErr, io.EOF) {
				return Chunk{}, r.srcErr
			}
			rec, adv := r.framing.Next(avail, true)
			if len(rec) > r.maxLine {
				return r.long(avail[:adv], adv), nil
			}
			c := r.take(adv)
			c.Data, c.Single = rec, true
			return c, nil
		}
		if len(avail) > r.maxLine+maxEnd {
			c := r.long(avail, 0)
			line := Framing(AnyLine{})
			if r.framing.Overlap() >= 0 {
				line = r.framing
			}
			// The next call will hit the same error.
			_ = r.dropRecord(line)
			return c, nil
		}
		seen = len(avail)
		_ = r.want(max(min(len(avail)*2, r.maxLine+maxEnd+1), chunkSize/2)) // an error is met above
	}
}

// maxEnd is the maximum length of a record terminator.
const maxEnd = 1024

// unsettled returns how many of the last bytes must be searched again if f has found no end of a record and more bytes
// arrive. A negative result stands for all.
func unsettled(f Framing) int {
	if _, ok := f.(Entries); ok && f.Overlap() >= 0 {
		return len("\r\n") + startBytes
	}
	return f.Overlap()
}

// nextFrom is like Framing.Next, but avoids searching bytes again. seen is the length of a prefix of b that is known to contain no record end.
func (r *Reader) nextFrom(b []byte, seen int) (rec []byte, advance int) {
	overlap := unsettled(r.framing)
	if overlap < 0 || seen < overlap {
		return r.framing.Next(b, false)
	}
	from := seen - overlap
	rec, advance = r.framing.Next(b[from:], false)
	if advance == 0 {
		return nil, 0
	}
	return b[:from+len(rec)], from + advance
}

// long returns a chunk that stands in for a record over the size limit. It skips n bytes of input.
func (r *Reader) long(b []byte, n int) Chunk {
	c := Chunk{Data: bytes.Clone(b[:min(len(b), 80)]), Offset: r.pos, Single: true, Long: true}
	r.skip(n)
	return c
}

// dropRecord skips the input up to and including the next record terminator. It returns io.EOF if no further record begins in the range.
func (r *Reader) dropRecord(framing Framing) error {
	for {
		if err := r.want(1); err != nil {
			return err
		}
		avail := r.buf[r.start:r.end]
		if _, adv := framing.Next(avail, r.srcErr == io.EOF); adv > 0 {
			r.skip(adv)
			return nil
		}
		if r.srcErr != nil {
			r.skip(len(avail))
			return r.srcErr
		}
		// A terminator may begin in the last bytes.
		r.skip(max(0, len(avail)-max(1, unsettled(framing))))
		if r.pos-maxEnd >= r.rng.End {
			r.skip(r.end - r.start)
			return io.EOF
		}
		r.fill(chunkSize)
	}
}
