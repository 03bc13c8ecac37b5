package sample

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// extent specifies how much of a file is sampled, in bytes of its text.
type extent struct {
	start int64 // its first bytes
	later int64 // each of the parts from its middle and its end; 0: there are none
	reach int64 // how far a compressed file is read to get these
}

// firstBytes returns how much of the text is read first. The last byte shows that a file is not sampled whole.
func (e extent) firstBytes() int64 { return e.start + 2*e.later + 1 }

// laterOffsets returns where the parts from the middle and the end of an uncompressed file begin.
func (e extent) laterOffsets(size int64) []int64 {
	return []int64{max(size/2, e.firstBytes()), size - e.later}
}

// longestStart limits how far the start of a sample is extended to include the first event of a batch.
const longestStart = 32 << 20

// sampleFile reads a sample of the file o, or of its newer version if it is a file of batches that has grown. The
// argument e specifies which parts of the file to read.
func sampleFile(
	ctx context.Context, store connectors.Store, o connectors.Object, encoding string, e extent,
) (s infer.Sample, err error) {
	err = connectors.ReadGrowing(ctx, store, o, func(version connectors.Object) (err error) {
		s, err = sampleVersion(ctx, store, version, encoding, e)
		if s.Grown = version != o; s.Grown && err == nil && !envelope.OfJSON(s.Text).HasBatches() {
			return fmt.Errorf("%s: %w", o.Path, connectors.ErrChanged)
		}
		return err
	})
	return s, err
}

// sampleVersion is like sampleFile for exactly the version o.
func sampleVersion(
	ctx context.Context, store connectors.Store, o connectors.Object, encoding string, e extent,
) (infer.Sample, error) {
	s := infer.Sample{Path: o.Path}
	charset, _ := textfile.LookupCharset(encoding) // the table is refused for an unknown one
	raw := connectors.ReadInSteps(ctx, store, o, e.firstBytes())
	defer raw.Close()
	memory := budget.NewBuffers(ctx, budget.Reading)
	defer memory.Release()
	files := textfile.Opener{Charset: charset, Guess: encoding == "", SkipsHole: true, Memory: memory}
	in, err := files.Open(o.Path, raw, warning.Discard)
	if err != nil {
		return s, err
	}
	defer in.Close()
	start := bytes.NewBuffer(make([]byte, 0, min(e.firstBytes(), compression*o.Size)+bytes.MinRead))
	_, err = start.ReadFrom(io.LimitReader(in, e.firstBytes()))
	hasMore := func() bool { return err == nil && int64(start.Len()) == e.firstBytes() }
	for hasMore() && e.start < longestStart && envelope.LacksEvent(start.Bytes()) {
		e.start += e.firstBytes()
		_, err = start.ReadFrom(io.LimitReader(in, e.firstBytes()-int64(start.Len())))
	}
	if s.Text = start.Bytes(); err != nil && len(s.Text) == 0 { // the scan reports damage further on
		if errors.As(err, new(*textfile.DamagedError)) {
			return s, diag.Errorf(diag.BadFile, "%s: %w", o.Path, err)
		}
		return s, fmt.Errorf("read %s: %w", o.Path, err)
	}
	if start := s.Text[:min(len(s.Text), textfile.HeadBytes)]; isBinary(start) {
		return s, diag.Errorf(diag.BadFile, "%s is not a text file", o.Path)
	}
	if s.Whole = err == nil && int64(len(s.Text)) <= e.start+2*e.later; s.Whole || err != nil || e.later == 0 {
		return s, nil
	}
	if !in.Verbatim {
		s.More = streamedParts(io.LimitReader(in, e.reach), e.later)
		return s, nil
	}
	for _, from := range e.laterOffsets(o.Size) {
		text := make([]byte, min(e.later, o.Size-from))
		if _, err := (&objectAt{ctx, store, o}).ReadAt(text, from); err != nil {
			return s, fmt.Errorf("read %s: %w", o.Path, err)
		}
		s.More = append(s.More, wholeLines(text, from+e.later >= o.Size))
	}
	return s, nil
}

// isBinary reports whether the NUL bytes at the start of a file show that it is not text. A few runs of NUL bytes are tolerated, because a log can have
// them where it was truncated.
func isBinary(start []byte) bool {
	const runs = 8
	last := bytes.LastIndexByte(start, 0)
	return last >= 0 && (!utf8.Valid(start[:last]) || len(bytes.FieldsFunc(start, func(r rune) bool { return r == 0 })) > runs &&
		bytes.Count(start, []byte{0})*2 > len(start))
}

// streamedParts returns parts of about size bytes from the middle and the end of text.
func streamedParts(text io.Reader, size int64) [][]byte {
	var middle, next, last []byte
	for n, buf := 1, make([]byte, size); ; n++ {
		read, err := io.ReadFull(text, buf)
		if err != nil { // the end, or damage that the scan reports
			return [][]byte{wholeLines(middle, false), wholeLines(append(last, buf[:read]...), false)}
		}
		if n&(n-1) == 0 { // at each power of two, so that the previous one is near the middle
			middle, next = next, append(middle[:0], buf...)
		}
		last, buf = buf, slices.Grow(last[:0], len(buf))[:size]
	}
}

// wholeLines removes the partial lines at the start and the end of text. If the second argument is true, text extends to the end of the file, and its
// last line is kept.
func wholeLines(text []byte, ends bool) []byte {
	_, n := textfile.AnyLine{}.Next(text, true)
	if text = text[n:]; ends {
		return text
	}
	return text[:textfile.AnyLine{}.Last(text)]
}
