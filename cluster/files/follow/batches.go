package follow

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"time"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file follows files of batches that do not grow by lines. Azure, for example, adds each record of a flow log
// before the closing brackets. The events of such a file do grow by lines, so each version is read from its start, and
// the events that have been emitted are skipped.

// eventPosition is a position in the events of a file, as envelope.Reader writes them.
type eventPosition struct {
	offset int64
	sum    uint32 // the CRC of the events before offset
}

// errReplaced means that a file does not begin with the events that it had before.
var errReplaced = errors.New("the file has other events")

// isFollowedByEvents reports whether the new events of an inspected file cannot be found as new lines.
func (t *text) isFollowedByEvents() bool {
	isAzure := t.envelope == envelope.Azure
	switch {
	case !t.envelope.HasBatches() || t.format.Footer > 0:
		return false
	case t.format.Inferred() != nil && !isAzure: // the events would not show the scan which reader they need
		return false
	case t.cut != serde.Cuttable:
		return true
	case t.grows() && !isAzure: // OpenTelemetry's collector appends lines, and rotates its files
		return false
	}
	return !bytes.Contains(bytes.TrimSpace(t.head), []byte("\n")) && t.envelope.BeginsBatch(t.head)
}

// passEvents emits the events of t from at up to the offset end, and advances at. It goes on in a newer version if the
// file grows meanwhile. It returns the last line if that is not JSON, as when the file is being written.
func (t *text) passEvents(at *eventPosition, end int64, emit Emit) (rest []byte, err error) {
	defer t.close()
	err = t.readGrowing(func() error {
		raw, err := t.start(t.Size)
		if err != nil {
			return err
		}
		in, err := t.format.OpenInput(t.Path, raw, t.warnIfUnread)
		if err != nil {
			return err
		}
		defer in.Close()
		events, sum := io.LimitReader(in, end), crc32.NewIEEE()
		if _, err = io.CopyN(sum, events, at.offset); errors.Is(err, io.EOF) || (err == nil && sum.Sum32() != at.sum) {
			return errReplaced
		}
		for rest = nil; err == nil; {
			rest, err = readUpTo(events, rest, max(pieceBytes, len(rest)))
			n := textfile.Newline{}.Last(rest[:max(0, len(rest)-1)])
			if err != nil && json.Valid(rest[n:]) {
				n = len(rest)
			}
			if failed := t.emitEvents(at, rest[:n], emit); failed != nil {
				return failed
			}
			rest = bytes.Clone(rest[n:])
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
	return rest, err
}

// emitEvents emits the events that begin at the position at, and advances it.
func (t *text) emitEvents(at *eventPosition, events []byte, emit Emit) error {
	if len(events) == 0 {
		return nil
	}
	r := t.whole()
	r.Offset, r.Length, r.Excerpt = at.offset, int64(len(events)), &winnowpb.Excerpt{Records: events}
	at.offset, at.sum = at.offset+r.Length, crc32.Update(at.sum, crc32.IEEETable, events)
	return emit(r)
}

// readEvents is Table.read for a file that is followed by its events.
func (t *Table) readEvents(text *text, quiet time.Duration, emit Emit) error {
	f, at := text.file, new(eventPosition)
	if earlier, isKnown := t.positions[f.Path]; earlier != nil {
		at = earlier
	} else if isKnown {
		t.warnOfRepeats(f)
	}
	t.positions[f.Path] = at
	mayBeWritten := f.grows() && quiet < rotatedQuiet
	rest, err := text.passEvents(at, math.MaxInt64, emit)
	if errors.Is(err, errReplaced) && !mayBeWritten {
		t.warnOfRepeats(f)
		*at = eventPosition{}
		rest, err = text.passEvents(at, math.MaxInt64, emit)
	}
	s := &stream{cold: true, file: f}
	switch {
	case errors.Is(err, errReplaced), err == nil && len(rest) > 0 && mayBeWritten:
		t.note(f, s).waiting = true
		return nil
	case err != nil:
		return t.unreadable(f, s, quiet, err)
	case len(rest) == 0 && f.grows() && !text.isFollowedByEvents(): // it has got a second line, so a stream takes over
		delete(t.positions, f.Path)
	}
	t.note(f, s)
	return text.emitEvents(new(*at), rest, emit) // the scan reports it, and a later version may complete it
}

// oldEvents emits the events before the position end, or all events if that is nil.
func (t *text) oldEvents(end *eventPosition, emit Emit) error {
	at := new(eventPosition)
	rest, err := t.passEvents(at, cmp.Or(end, &eventPosition{offset: math.MaxInt64}).offset, emit)
	return cmp.Or(t.emitEvents(at, rest, emit), err)
}

// warnOfRepeats numbers its warnings, because equal ones are shown only once.
func (t *Table) warnOfRepeats(f *file) {
	t.replaced++
	t.warn(warning.Following.Newf("%s was written again and may not continue its earlier events, "+
		"so all of its events are shown (replacement %d)", f.Path, t.replaced))
}
