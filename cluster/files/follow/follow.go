// Package follow finds the new records in the files of a table, for TAIL.
//
// It recognises a file by its content, so it keeps its position when the file is renamed, copied and truncated, or compressed. It reads the new bytes
// itself and embeds them in the file ranges that it emits. A scan therefore reads exactly those records, whatever happens to the file afterwards. The
// package does not decode records or run plans.
//
// Read Table first, then stream.
package follow

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Emit is a callback that receives a file range with new records. If it returns an error other than ErrUnread, following stops.
type Emit func(*winnowpb.FileRange) error

// ErrUnread is returned by an Emit callback if it failed to read a range from the file. The callback has to read the file itself when the range has no
// Excerpt. The file is tried again after it changes.
var ErrUnread = errors.New("the file was not read")

// Table follows the files of one scan. It is not safe for concurrent use, and must be closed.
type Table struct {
	// Order gives the dates in the paths, which order files better than modification times. It may be nil.
	Order *timecolumn.Column
	// TasksRead makes Old leave the reading of an object store to the tasks, which run on other nodes.
	TasksRead bool

	set    *connectors.Set
	now    func() time.Time
	warn   warning.Func
	format *serde.Table // nil for a columnar format
	spec   *winnowpb.Scan

	hasFallback bool

	source   *filesource.Source // of the last listing
	round    int
	replaced int     // how often the events of a file were read again
	files    []*file // of the last listing
	polled   []*file // of the last Poll
	remote   bool    // it had files in an object store
	versions map[version]*known
	latest   map[identity]*known
	hot      []*stream // those that are not cold
	holds    map[uint64]*hold
	names    map[string]time.Time       // when each path was last listed
	families map[string]layout.Rotation // by path
	// positions has the files that are followed by their events, by path. A position is nil if Skip has not read the file.
	positions map[string]*eventPosition

	oldFiles int // that Old has searched
	oldBytes int64
}

// known is the state of a file version that has already been processed.
type known struct {
	*file
	stream  *stream
	since   time.Time // when the version was first seen
	seen    time.Time
	waiting bool // it has an incomplete record or is not read yet, and more data may still arrive
}

// Size limits and timeouts for following files.
const (
	mostHot       = 256             // streams that are recognised by their content once they are quiet, and files that stay open
	mostHotRemote = 8               // files of an object store whose ends are read at the start
	entryQuiet    = time.Second     // how long a multi-line entry waits for more lines
	rotatedQuiet  = 5 * time.Second // how long an incomplete last line waits for its rest in a rotated file
	lineQuiet     = time.Minute     // the same in a file that has never grown, and in an append blob
	holdQuiet     = time.Minute
	remembered    = 5 * time.Minute // how long a file is remembered after it has left the listings
)

// New returns a Table that treats the contents of all files as new. It calls warn to report non-fatal problems.
func New(set *connectors.Set, now func() time.Time, warn warning.Func) *Table {
	return &Table{
		set: set, now: now, warn: warn, versions: map[version]*known{}, latest: map[identity]*known{}, holds: map[uint64]*hold{},
		names: map[string]time.Time{}, families: map[string]layout.Rotation{}, positions: map[string]*eventPosition{},
	}
}

// List starts a polling round by listing the files of src. spec is the scan that reads those files.
func (t *Table) List(ctx context.Context, src *winnowpb.ScanSource, spec *winnowpb.Scan, cfg splits.Config) (err error) {
	if t.format, err = scan.OpenFormat(spec); err != nil {
		return err
	}
	t.spec = spec
	t.round++
	cfg.Following = true
	t.files, err = t.list(ctx, src, cfg)
	return err
}

// Remote reports whether the table has had files in an object store, where a listing costs requests.
func (t *Table) Remote() bool { return t.remote }

// Files returns the number of files in the last listing.
func (t *Table) Files() int { return len(t.files) }

// Skip marks the existing records in the listed files as old, so that Poll does not emit them. It reads only the ends of the most recently modified
// files. If it returns ErrChanged, the caller must start over with a new Table.
func (t *Table) Skip(ctx context.Context) error {
	files := slices.Clone(t.files)
	slices.SortStableFunc(files, func(a, b *file) int { return b.ModTime.Compare(a.ModTime) })
	room := mostHot
	if t.remote {
		room = mostHotRemote
	}
	var batches *envelope.Format
	if t.format != nil && t.format.Envelope.HasBatches() {
		batches = t.format.Envelope
	}
	for i, f := range files {
		s := &stream{cold: true, file: f, live: !f.rotated, grew: true, read: f.ModTime}
		t.note(f, s)
		if batches != nil && f.Size > 0 {
			t.positions[f.Path] = nil
		}
		finished := textfile.HasCompressedName(f.Path) || f.IsArchived()
		// Azure writes to a blob for each interface until its hour ends.
		isCurrentBlob := batches == envelope.Azure && i < mostHot && files[0].ModTime.Sub(f.ModTime) < time.Hour
		hasRoom := room > 0 || isCurrentBlob
		if !hasRoom || t.format == nil || finished {
			continue
		}
		room--
		if err := t.warm(ctx, f, s); errors.Is(err, connectors.ErrChanged) {
			return err
		} else if err != nil {
			t.warn(warning.Following.New(err.Error()))
		}
	}
	return context.Cause(ctx)
}

func (t *Table) warm(ctx context.Context, f *file, s *stream) error {
	text, err := t.open(ctx, f)
	if err != nil {
		return err
	}
	defer text.close()
	switch {
	case text.Size < f.Size:
		return connectors.ErrChanged
	case f.Size == 0: // it is open now, and all that it gets is new
		t.note(f, nil)
		return nil
	}
	if err = text.inspect(); err != nil {
		return err
	}
	if text.isFollowedByEvents() {
		at := new(eventPosition)
		if _, err = text.passEvents(at, math.MaxInt64, func(*winnowpb.FileRange) error { return nil }); err == nil {
			t.positions[f.Path] = at
		}
		return err
	}
	if text.cut == serde.Uncut || (!text.plain && !f.grows()) {
		return nil
	}
	if err = s.warm(text, f.Size); err == nil {
		t.hot = append(t.hot, s)
	}
	return err
}

// note records that the current version of f has been processed and that its content belongs to the stream s.
func (t *Table) note(f *file, s *stream) *known {
	k := t.versions[f.version()]
	if k == nil {
		k = &known{since: t.now()}
		if old := t.latest[f.identity()]; old != nil && old.Path == f.Path {
			delete(t.versions, old.version())
		}
	}
	k.file, k.stream, k.waiting = f, s, false
	t.versions[f.version()] = k
	t.see(k, f)
	return k
}

// see records that the known file version k still exists, and now appears as f.
func (t *Table) see(k *known, f *file) {
	if k.Path != f.Path && t.positions[k.Path] != nil { // it was renamed
		t.positions[f.Path] = t.positions[k.Path]
		delete(t.positions, k.Path)
	}
	k.file, k.seen, t.latest[f.identity()] = f, t.now(), k
	if k.stream != nil {
		if k.stream.seen = k.seen; !t.unlisted(f) {
			k.stream.round = t.round
		}
	}
}

// Poll emits the new records, oldest first. It reads the listed files, and also the files that are still held open although they are no longer listed.
func (t *Table) Poll(ctx context.Context, emit Emit) error {
	t.skipMerged()
	t.polled = t.files
	var changed []*file
	for _, f := range slices.Concat(t.heldFiles(), t.files) {
		if k := t.versions[f.version()]; k != nil {
			if f.rotated && !k.rotated && k.stream != nil && k.stream.waits() {
				k.waiting, k.since = true, t.now()
			}
			if t.see(k, f); !k.waiting {
				continue
			}
		} else if k := t.latest[f.identity()]; k != nil && k.stream != nil && !t.unlisted(f) {
			k.stream.round = t.round
		}
		changed = append(changed, f)
	}
	slices.SortStableFunc(changed, byAge)
	for some := range slices.Chunk(changed, mostHot/4) {
		// Files are opened before the first is read, so that a rotation meanwhile changes nothing.
		texts, errs := make([]*text, len(some)), make([]error, len(some))
		for i, f := range some {
			texts[i], errs[i] = t.open(ctx, f)
		}
		for i, text := range texts {
			var failed error // of emit
			if errs[i] == nil {
				errs[i] = t.read(text, func(r *winnowpb.FileRange) error { failed = emit(r); return failed })
			}
			if err := t.excuse(ctx, some[i], warning.Following, errs[i], failed); err != nil {
				return err
			}
		}
		t.release()
	}
	return t.forget(emit)
}

// excuse decides whether an error stops following. err is the error from reading f, and ofEmit is the error from the Emit callback. It returns an error
// if ctx is done or the callback failed with anything but ErrUnread. Read errors become warnings with the given code.
func (t *Table) excuse(ctx context.Context, f *file, code warning.Code, err, ofEmit error) error {
	switch {
	case ofEmit != nil && !errors.Is(ofEmit, ErrUnread), ctx.Err() != nil:
		return cmp.Or(context.Cause(ctx), ofEmit)
	case err != nil && !errors.Is(err, ErrUnread) && !errors.Is(err, connectors.ErrChanged):
		t.warn(code.Newf("%s cannot be followed: %v", f.Path, err))
	}
	return nil
}

// forget drops state that is no longer needed. It emits the incomplete records of files that have disappeared.
func (t *Table) forget(emit Emit) error {
	now := t.now()
	t.release()
	for _, s := range t.hot {
		isListed := s.round == t.round // a round can take longer than rotatedQuiet
		if !s.waits() || isListed || now.Sub(s.seen) <= rotatedQuiet {
			continue
		}
		start := s.rest[:min(len(s.rest), headBytes)]
		if s.offset == 0 && slices.ContainsFunc(t.hot, func(other *stream) bool { return bytes.HasPrefix(other.head, start) }) {
			s.rest = nil // a first record, which was completed in a copy
		} else if err := s.pass(s.rest, emit); err != nil {
			return err
		} else if err := s.passParts(emit); err != nil {
			return err
		}
	}
	slices.SortStableFunc(t.hot, func(a, b *stream) int { return b.read.Compare(a.read) })
	kept := t.hot[:0]
	for _, s := range t.hot {
		if now.Sub(s.seen) > remembered || len(kept) >= mostHot && !s.waits() && (now.Sub(s.read) > holdQuiet || len(kept) >= 16*mostHot) {
			s.cool()
		} else {
			kept = append(kept, s)
		}
	}
	clear(t.hot[len(kept):])
	t.hot = kept
	if t.round%64 == 0 {
		gone := func(seen time.Time) bool { return now.Sub(seen) > remembered }
		maps.DeleteFunc(t.versions, func(_ version, k *known) bool { return gone(k.seen) })
		maps.DeleteFunc(t.latest, func(_ identity, k *known) bool { return gone(k.seen) })
		maps.DeleteFunc(t.names, func(_ string, seen time.Time) bool { return gone(seen) })
		maps.DeleteFunc(t.families, func(name string, _ layout.Rotation) bool { _, ok := t.names[name]; return !ok })
		maps.DeleteFunc(t.positions, func(name string, _ *eventPosition) bool { return t.names[name].IsZero() })
	}
	return nil
}
