package follow

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	headBytes  = 32 << 10 // of a stream's start, by which it is recognised, and which has the header
	markBytes  = 256      // before its position, by which that is checked
	pieceBytes = 1 << 20  // of the records in one range, unless one of them is longer
)

// stream is the growing content of a log file, tracked across all the names and copies that rotation gives it.
type stream struct {
	form
	offset int64  // of the first record that has not been passed on
	head   []byte // the start of the text before offset
	mark   []byte // the end of the text before offset
	open   []byte // the record before offset, if it may go on: an entry, or a line without its end
	// directive is the last line before offset that names the fields. If midway is true, the text before offset has not been searched for it.
	directive []byte
	midway    bool
	cold      bool   // head and mark are not known, so only the identity of its file finds it
	rest      []byte // the incomplete record at offset
	parts     []byte // the lines before offset that wait for the last part of their event
	file      *file  // in which it was last read
	live      bool   // it has been in a file that is not rotated
	grew      bool   // more than one version of its file has been seen
	round     int    // the last one whose listing had it
	seen      time.Time
	read      time.Time // when it last had something new
}

// match is the result of comparing a file's text with the part of a stream that has been read.
type match int

const (
	differs match = iota
	shorter       // it ends before the position, and is the same as far as that is known
	same
)

// begins reports whether the first bytes of t match the first bytes of s, comparing as many bytes as are known of both.
func (s *stream) begins(t *text) bool {
	n := min(len(s.head), len(t.head))
	return bytes.Equal(s.head[:n], t.head[:n])
}

// advance emits the records of t that follow the current position of s. It first verifies that t continues s, by comparing the bytes before that
// position with s.mark. If text remains after the last complete record, advance passes it to final(), which decides whether it also counts as a record.
func (s *stream) advance(t *text, final func(rest []byte) bool, emit Emit) (match, error) {
	defer t.close()
	r, err := t.from(s.offset - int64(len(s.mark)))
	if err != nil {
		return differs, err
	}
	buf, err := readUpTo(r, nil, len(s.mark))
	switch {
	case !bytes.HasPrefix(s.mark, buf):
		return differs, nil
	case errors.Is(err, io.EOF), isDamaged(err): // a copy may be under way
		return shorter, nil
	case err != nil:
		return differs, err
	}
	if s.midway && t.plain {
		if s.directive, _, err = t.directiveBefore(s.offset); err == nil {
			s.midway = false
			r, err = t.from(s.offset)
		}
		if err != nil {
			return differs, err
		}
	}
	for buf = nil; ; {
		buf, err = readUpTo(r, buf, max(pieceBytes, len(buf)))
		n := t.framing.Last(buf)
		if errors.Is(err, io.EOF) && n < len(buf) && final(buf[n:]) || n == 0 && len(buf) > t.format.MaxLine {
			n = len(buf)
		}
		if failed := s.check(t, buf); failed != nil {
			return same, failed
		}
		s.form, s.file = t.form, t.file
		if failed := s.pass(buf[:n], emit); failed != nil {
			return same, failed
		}
		ended := errors.Is(err, io.EOF) && len(s.parts) > 0 && final(s.parts)
		if ended || len(s.parts) > t.format.MaxLine {
			if failed := s.passParts(emit); failed != nil {
				return same, failed
			}
		}
		if buf = bytes.Clone(buf[n:]); errors.Is(err, io.EOF) {
			s.rest = buf
			return same, nil
		} else if err != nil {
			return same, err
		}
	}
}

// check returns ErrChanged if a file that is held open was truncated during a read. The second argument holds the bytes that were read at the position
// of s.
func (s *stream) check(t *text, next []byte) error {
	if t.held == nil || !t.plain {
		return nil
	}
	want := slices.Concat(s.mark, next[:min(len(next), markBytes)])
	got, err := t.at(s.offset-int64(len(s.mark)), int64(len(want)))
	if err == nil && !bytes.Equal(got, want) {
		err = fmt.Errorf("%s: %w", t.Path, connectors.ErrChanged)
	}
	return err
}

// pass emits records, which start at the current position of s, and advances the position past them.
func (s *stream) pass(records []byte, emit Emit) error {
	if len(s.mark) > 0 && s.mark[len(s.mark)-1] != '\n' { // a line has been passed on without its end
		for _, end := range []string{"\r\n", "\n"} {
			if bytes.HasPrefix(records, []byte(end)) {
				s.skip(records[:len(end)])
				records = records[len(end):]
				break
			}
		}
	}
	if len(records) == 0 {
		return nil
	}
	if s.envelope.HasParts() {
		return s.passWhole(records, emit)
	}
	r := s.excerpt(s.offset, records)
	s.skip(records)
	return emit(r)
}

func (s *stream) skip(b []byte) {
	if s.offset == int64(len(s.head)) {
		s.head = append(s.head, b[:min(len(b), headBytes-len(s.head))]...)
	}
	if s.directives {
		if line := logfields.LastDirective(b); line != nil {
			s.directive = bytes.Clone(line)
		}
	}
	s.keepOpen(b)
	s.mark = slices.Concat(s.mark, b[max(0, len(b)-markBytes):])
	s.mark, s.offset, s.rest = s.mark[max(0, len(s.mark)-markBytes):], s.offset+int64(len(b)), nil
}

// keepOpen updates s.open after the bytes in b have been read. s.open holds the last record that was read, if more text may still be appended to that
// record.
func (s *stream) keepOpen(b []byte) {
	if s.framing.Last(b) == 0 {
		b = slices.Concat(s.open, b)
	}
	if s.open = bytes.Clone(b[s.framing.Last(b):]); len(s.open) > pieceBytes {
		s.open = nil
	}
}

// excerpt returns a FileRange that starts at offset off and embeds the given records as its Excerpt.
func (s *stream) excerpt(off int64, records []byte) *winnowpb.FileRange {
	start := s.head[:min(off, int64(len(s.head)))]
	if s.envelope.HasParts() { // a part in it would be joined to the records
		start = nil
	} else if int64(len(start)) < off {
		start = slices.Concat(start[:s.framing.Last(start)], s.directive, s.open)
	}
	r := s.file.whole()
	r.Offset, r.Length, r.Excerpt = off, int64(len(records)), &winnowpb.Excerpt{Start: start, Records: records}
	return r
}

// warm initializes a cold stream by reading the bytes that identify it (s.head and s.mark). It positions the stream at the file offset given by size. If
// that offset is within a line, the position moves back to the start of the line.
func (s *stream) warm(t *text, size int64) error {
	if !t.plain {
		return s.warmByReading(t, size)
	}
	const longLine = 64 << 10
	end := max(0, size-t.begin)
	from := max(0, end-longLine)
	before, err := t.at(from, end-from)
	if err != nil {
		return err
	}
	if int64(len(before)) < end-from {
		return fmt.Errorf("%s: %w", t.Path, connectors.ErrChanged)
	}
	lines := t.framing
	_, entries := lines.(textfile.Entries)
	multiline := entries || lines.Overlap() < 0
	if multiline {
		lines = textfile.Newline{}
	}
	if n := lines.Last(before); n > 0 || from == 0 {
		before = before[:n]
	}
	s.form, s.cold, s.midway, s.offset = t.form, false, t.directives, from+int64(len(before))
	s.head, s.mark = slices.Clip(t.head[:min(s.offset, int64(len(t.head)))]), bytes.Clone(before[max(0, len(before)-markBytes):])
	if multiline && (from == 0 || t.framing.Last(before) > 0) {
		s.keepOpen(before)
	}
	return s.findParts(t)
}

// warmByReading implements warm for a file that can only be read sequentially from its start, such as a compressed file.
func (s *stream) warmByReading(t *text, size int64) error {
	old := *t.file
	old.Size = size
	read := stream{live: s.live, grew: true, round: s.round, seen: s.seen, read: s.read}
	_, err := read.advance(&text{form: t.form, file: &old, ctx: t.ctx, format: t.format, warn: t.warn, held: t.held},
		func(rest []byte) bool { return bytes.HasSuffix(rest, []byte("\n")) }, func(*winnowpb.FileRange) error { return nil })
	if err != nil && !isDamaged(err) { // it may have been written just then
		return err
	}
	*s = read
	s.form, s.file, s.rest = t.form, t.file, nil
	return nil
}

// cool makes s a cold stream by freeing the stored bytes that identify its content.
func (s *stream) cool() {
	s.cold, s.head, s.mark, s.open = true, nil, nil, nil
}
