package follow

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Limits on how far back Old reads.
const (
	mostOldFiles = 1000
	mostOldBytes = 1 << 30
	mostRange    = 16 << 20 // of a plain file in one task
)

// Old emits the records that Skip has marked as old, or all records if Skip was not called. It emits them in parts, from the newest part to the oldest;
// within a part the records are in file order. After each part it calls enough(), and stops if the result is true.
// done is false if the search should go on in older files than those listed.
func (t *Table) Old(ctx context.Context, emit Emit, enough func() bool) (done bool, _ error) {
	seen := map[identity]bool{} // a link is a second name of a file
	files := slices.DeleteFunc(slices.Clone(t.files), func(f *file) bool {
		again := seen[f.identity()]
		seen[f.identity()] = again || !f.outside
		return again || f.outside || f.Size == 0
	})
	slices.SortStableFunc(files, func(a, b *file) int { return byAge(b, a) })
	related := relatives(files)
	for _, f := range files {
		if t.oldFiles == mostOldFiles {
			t.warnGivenUp()
			return true, nil
		}
		t.oldFiles++
		var failed error
		err := t.old(ctx, f, related[textfile.UncompressedName(f.Path)], func(r *winnowpb.FileRange) error {
			t.oldBytes += r.Length
			failed = emit(r)
			return failed
		}, func() bool {
			done = enough()
			return done || t.oldBytes >= mostOldBytes
		})
		if errors.Is(err, connectors.ErrChanged) {
			t.warn(warning.Following.Newf("%s was rotated while its last records were read, so earlier ones are not shown",
				f.Path))
			return true, nil
		}
		// Unlike new records, old ones are not tried again in the next round.
		if err := t.excuse(ctx, f, warning.DamagedFile, err, failed); err != nil || done || enough() {
			return true, err
		}
		t.release()
		if t.oldBytes >= mostOldBytes {
			t.warnGivenUp()
			return true, nil
		}
	}
	return false, nil
}

func (t *Table) warnGivenUp() {
	t.warn(warning.Following.Newf("the search for the last records stopped after %d files and %d MB; "+
		"winnow grep searches all files", t.oldFiles, t.oldBytes>>20))
}

// Behind returns a Table in which Old continues the search of t, in files that t does not follow.
func (t *Table) Behind() *Table {
	behind := New(t.set, t.now, t.warn)
	behind.oldFiles, behind.oldBytes = t.oldFiles, t.oldBytes
	behind.TasksRead = t.TasksRead
	return behind
}

// relatives returns, by uncompressed name, the files that decide whether one of that name is a twin: its other forms,
// and for a log and its two newest rotations, each other. files are sorted from the newest to the oldest.
func relatives(files []*file) map[string][]connectors.Object {
	related := map[string][]connectors.Object{}
	newest := map[string][]string{} // by family
	for _, f := range files {
		name := textfile.UncompressedName(f.Path)
		isRotation := name != f.family && related[name] == nil
		if isRotation && len(newest[f.family]) < 2 {
			newest[f.family] = append(newest[f.family], name)
		}
		related[name] = append(related[name], f.Object)
	}
	for log, names := range newest {
		if related[log] == nil {
			continue
		}
		for _, name := range names {
			related[log] = slices.Concat(related[log], related[name])
		}
		for _, name := range names {
			related[name] = related[log]
		}
	}
	return related
}

// isTwin reports whether a query would leave out f, because another file has its records.
func (t *Table) isTwin(ctx context.Context, f *file, related []connectors.Object) (bool, error) {
	related = slices.Clone(related)
	slices.SortFunc(related, func(a, b connectors.Object) int { return strings.Compare(a.Path, b.Path) })
	read, err := t.source.WithoutTwins(ctx, f.store, related)
	return !slices.ContainsFunc(read, func(o connectors.Object) bool { return o.Path == f.Path }), err
}

// old implements Old for a single file.
func (t *Table) old(ctx context.Context, f *file, related []connectors.Object, emit Emit, enough func() bool) error {
	if isTwin, err := t.isTwin(ctx, f, related); isTwin || err != nil {
		return err
	}
	position := t.positions[f.Path]
	isFixed := !f.grows() && position == nil
	if t.TasksRead && t.format != nil && isFixed {
		if done, err := t.oldRanges(ctx, f, emit, enough); done || err != nil {
			return err
		}
	}
	text, err := t.open(ctx, f)
	if err != nil {
		return err
	}
	defer text.close()
	present := text.Size
	text.Size = min(text.Size, f.Size) // the rest is new
	if err := text.inspect(); err != nil {
		return err
	}
	if text.isFollowedByEvents() {
		text.Size = present // the listed size may end within an event
		return text.oldEvents(position, emit)
	}
	if text.cut == serde.Uncut {
		return emit(f.whole())
	}
	at := &stream{}
	if k := t.versions[f.version()]; k != nil && k.stream != nil && !k.stream.cold && text.plain {
		at = k.stream
		text.Size = min(text.Size, text.begin+at.offset)
	}
	if _, entries := text.framing.(textfile.Entries); !text.plain || text.framing.Overlap() < 0 && !entries {
		_, err := new(stream).advance(text, func([]byte) bool { return true }, emit)
		return err
	}
	s := &stream{form: text.form, file: f, head: text.head}
	directiveFrom := text.length() + 1
	for end, size := text.length(), int64(64<<10); end > 0; size = min(4*size, pieceBytes) {
		records, err := text.eventsBefore(end, size)
		if end -= int64(len(records)); err == nil && end < directiveFrom {
			s.directive, directiveFrom, err = text.directiveBefore(end)
		}
		if err == nil {
			err = at.check(text, nil)
		}
		if err != nil {
			return err
		}
		if err := emit(s.excerpt(end, records)); err != nil || enough() {
			return err
		}
	}
	return nil
}

// oldRanges is like old, but emits ranges without their text. That is safe for objects, which are read by version.
// done is false if nothing was emitted, because the file needs excerpts.
func (t *Table) oldRanges(ctx context.Context, f *file, emit Emit, enough func() bool) (done bool, err error) {
	end := f.Size
	if k := t.versions[f.version()]; k != nil && k.stream != nil && !k.stream.cold && k.stream.plain {
		end = k.stream.offset // before an incomplete line
	}
	if end == f.Size && (f.Size <= pieceBytes || textfile.HasCompressedName(f.Path)) {
		return t.emitWhole(f, emit)
	}
	divisible, err := t.isDivisible(ctx, f)
	switch {
	case err != nil:
		return false, err
	case !divisible && end == f.Size && f.Size <= mostRange:
		return t.emitWhole(f, emit)
	case !divisible:
		return false, nil
	}
	for size := int64(256 << 10); end > 0; size = min(4*size, mostRange) {
		r := f.whole()
		if end >= 2*size { // the first range must be long enough for the header
			r.Offset = end - size
		}
		r.Length, end = end-r.Offset, r.Offset
		if err := emit(r); err != nil || enough() {
			return true, err
		}
	}
	return true, nil
}

// emitWhole returns false for a damaged file, whose first records excerpts can still show.
func (t *Table) emitWhole(f *file, emit Emit) (done bool, _ error) {
	t.hasFallback = true
	defer func() { t.hasFallback = false }()
	if err := emit(f.whole()); !errors.Is(err, ErrUnread) {
		return true, err
	}
	return false, nil
}

// HasFallback tells an Emit whether t responds to ErrUnread by reading the file itself, with warnings of its own.
func (t *Table) HasFallback() bool { return t.hasFallback }

// isDivisible reports whether a scan can begin in the middle of f.
func (t *Table) isDivisible(ctx context.Context, f *file) (bool, error) {
	if !serde.Splittable(t.spec.Format, t.spec.Properties, f.Path) {
		return false, nil
	}
	text, err := t.open(ctx, f)
	if err != nil {
		return false, err
	}
	defer text.close()
	start, err := text.start(t.format.HeadBytes())
	if err != nil {
		return false, err
	}
	undivided, err := t.format.JoinFile(f.Path, start)
	return !undivided, err
}
