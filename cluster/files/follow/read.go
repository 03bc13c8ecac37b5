package follow

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// read emits the new records of a file that has changed or is waiting to be read.
func (t *Table) read(text *text, emit Emit) error {
	defer text.close()
	f, before := text.file, t.latest[text.identity()]
	var quiet time.Duration
	if k := t.versions[f.version()]; k != nil && !k.waiting {
		return nil // another name of the same file came first
	} else if k != nil {
		quiet = t.now().Sub(k.since)
	}
	if f.Size == 0 {
		t.note(f, nil) // whatever it gets is new
		return nil
	}
	var own *stream
	if before != nil && before.stream != nil && (!before.stream.cold || before.Path == f.Path) { // a new file may have the inode of a deleted one
		own = before.stream
	}
	if own != nil && !own.cold && own.plain && own.offset > headBytes && text.held != nil && before.rotated == f.rotated && !f.rotated {
		text.form = own.form // the usual case: the file has grown
		if m, err := t.advance(own, text, quiet, emit); m == same || err != nil {
			return err
		}
	}
	hasPosition := t.positions[f.Path] != nil
	isCold := own != nil && own.cold && !hasPosition
	if isCold && f.grows() && f.Size == before.Size { // only its time has changed
		t.note(f, own)
		return nil
	}
	if original := t.coldOriginal(f); original != nil {
		isListed := slices.ContainsFunc(t.files, func(o *file) bool { return o.version() == original.version() })
		canCompare := isListed && t.format != nil && !original.IsArchived()
		if canCompare { // the compressed file may have more records, or others
			if err := t.warm(text.ctx, original.file, original.stream); err != nil {
				return err
			}
		}
		if original.stream != nil && original.stream.cold {
			t.note(f, original.stream)
			return nil
		}
	}
	if err := text.inspect(); err != nil {
		return t.unreadable(f, own, quiet, err)
	}
	if !f.outside && (hasPosition || text.isFollowedByEvents()) {
		return t.readEvents(text, quiet, emit)
	}
	if text.cut != serde.Cuttable {
		return t.readWhole(text, own, quiet, emit)
	}
	if own != nil && own.cold && f.grows() && f.Size > before.Size {
		if err := own.warm(text, before.Size); err != nil {
			return err
		}
		t.hot = append(t.hot, own)
	}
	for _, s := range t.candidates(text, own) {
		switch m, err := t.advance(s, text, quiet, emit); {
		case m == same || err != nil:
			return err
		case m == shorter && f.rotated:
			t.note(f, s)
			return nil
		}
	}
	if own != nil && text.envelope.HasBatches() && !f.grows() {
		t.warnOfRepeats(f)
	} else if text.envelope == nil && envelope.OfJSON(text.head) == envelope.Azure { // no file showed that at the start
		t.warn(warning.Following.Newf("%s is followed as lines, but holds batches of events, so events may repeat; "+
			"if tail began before the first batch, start it again", f.Path))
	}
	s := &stream{}
	t.hot = append(t.hot, s)
	_, err := t.advance(s, text, quiet, emit)
	return err
}

// coldOriginal returns the file of which f is the compressed form by its name, if that has a cold stream (see
// stream.cold). Otherwise it returns nil.
func (t *Table) coldOriginal(f *file) *known {
	name := textfile.UncompressedName(f.Path)
	if _, wasThere := t.names[name]; name == f.Path || !wasThere {
		return nil
	}
	for _, k := range t.latest {
		if k.Path == name && k.stream != nil && k.stream.cold {
			return k
		}
	}
	return nil
}

// candidates returns the known streams that the given file content may continue, most likely first.
func (t *Table) candidates(text *text, own *stream) (list []*stream) {
	f := text.file
	for _, s := range t.hot {
		if s.offset == 0 && (s != own || !bytes.HasPrefix(text.head, s.rest[:min(len(s.rest), headBytes)])) || !s.begins(text) {
			continue
		}
		related := s.file.family == f.family && (f.number > 0 || textfile.UncompressedName(s.file.Path) == textfile.UncompressedName(f.Path))
		gone := s.round < t.round
		switch {
		case s == own:
		case f.rotated && (related || gone):
		case s.file.family == f.Path && !s.live: // its copy was seen first
		case gone && s.round >= t.round-2: // it was renamed or replaced
		default:
			continue
		}
		list = append(list, s)
	}
	rank := func(s *stream) int64 {
		if s == own && s.offset > 0 { // else nothing shows that the file still has it
			return 1 << 62
		}
		return s.offset
	}
	slices.SortStableFunc(list, func(a, b *stream) int { return cmp.Compare(rank(b), rank(a)) })
	return list
}

// advance calls stream.advance to emit the new records of a file. If the file turns out to continue s, it records that the file belongs to s. quiet is
// how long the file has been unchanged.
func (t *Table) advance(s *stream, text *text, quiet time.Duration, emit Emit) (match, error) {
	f, offset, first := text.file, s.offset, s.file == nil
	grew := s.grew || !first && s.file.Size != f.Size
	_, entries := text.framing.(textfile.Entries)
	m, err := s.advance(text, func(rest []byte) bool {
		switch {
		case !f.grows() || textfile.HasCompressedName(f.Path):
			return true
		case entries && bytes.HasSuffix(rest, []byte("\n")): // more lines of the entry may come
			return f.rotated || quiet >= entryQuiet
		case f.Appendable: // some writers put the line break before each record, and no rotation ends a blob
			isWholeObject := bytes.HasSuffix(rest, []byte("}")) && json.Valid(rest)
			return isWholeObject || quiet >= lineQuiet
		case f.rotated:
			return quiet >= rotatedQuiet
		}
		return !grew && quiet >= lineQuiet // a file that has arrived whole
	}, emit)
	if s.file == nil {
		s.file = f
	}
	if m != same {
		return m, err
	}
	if s.grew, s.live, s.seen = grew, s.live || !f.rotated, t.now(); first || s.offset > offset {
		s.read = t.now()
	}
	switch {
	case isDamaged(err):
		return m, t.unreadable(f, s, quiet, err)
	case err != nil:
		t.latest[f.identity()] = &known{file: f, stream: s, seen: t.now()} // the next round continues it
		return m, err
	}
	endsInTime := f.rotated || f.Appendable || !grew || entries && quiet < entryQuiet // else only a change completes the record
	t.note(f, s).waiting = s.waits() && endsInTime
	return m, nil
}

// unreadable handles a file that is damaged or is not text. The file may still be being written, so the error is returned only once it has been
// unchanged for a while.
func (t *Table) unreadable(f *file, s *stream, quiet time.Duration, err error) error {
	if kind := diag.KindOf(err); !isDamaged(err) && kind != diag.BadFile && kind != diag.Unsupported {
		return err
	}
	if k := t.note(f, s); f.grows() && quiet < entryQuiet {
		k.waiting = true
		return nil
	}
	return err
}

// readWhole emits a file as a single range, once the file has stopped changing. It is used for formats in which record boundaries cannot be found from
// the middle of a file.
func (t *Table) readWhole(text *text, own *stream, quiet time.Duration, emit Emit) error {
	f := text.file
	wait := entryQuiet
	if text.cut == serde.Undecided && text.plain {
		wait = rotatedQuiet
	}
	switch {
	case f.outside:
	case own != nil && own.cold && f.grows():
		t.note(f, own)
		return fmt.Errorf("the file has changed, but files of this format cannot be followed as they grow; only new files are read")
	case f.grows() && quiet < wait:
		t.note(f, nil).waiting = true
		return nil
	default:
		if err := emit(f.whole()); err != nil {
			if errors.Is(err, ErrUnread) {
				t.note(f, nil)
			}
			return err
		}
	}
	t.note(f, &stream{cold: true, file: f})
	return nil
}
