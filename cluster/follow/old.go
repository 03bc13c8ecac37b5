package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Limits on how far back Old reads.
const (
	mostOldFiles = 1000
	mostOldBytes = 1 << 30
)

// Old emits the records that Skip has marked as old, or all records if Skip was not called. It emits them in parts, from the newest part to the oldest;
// within a part the records are in file order. After each part it calls enough(), and stops if the result is true.
func (t *Table) Old(ctx context.Context, emit Emit, enough func() bool) error {
	seen := map[identity]bool{} // a link is a second name of a file
	files := slices.DeleteFunc(slices.Clone(t.files), func(f *file) bool {
		again := seen[f.identity()]
		seen[f.identity()] = again || !f.outside
		return again || f.outside || f.Size == 0
	})
	slices.SortStableFunc(files, func(a, b *file) int { return byAge(b, a) })
	read, done := int64(0), false
	for i, f := range files {
		var failed error
		err := t.old(ctx, f, func(r *winnowpb.FileRange) error {
			read, failed = read+r.Length, emit(r)
			return failed
		}, func() bool {
			done = enough()
			return done || read >= mostOldBytes
		})
		if errors.Is(err, connectors.ErrChanged) {
			t.warn(fmt.Sprintf("%s was rotated while its last records were read, so earlier ones are not shown", f.Path))
			return nil
		}
		if err := t.excuse(ctx, f, err, failed); err != nil || done || enough() {
			return err
		}
		if t.release(); read >= mostOldBytes || i+1 == mostOldFiles && len(files) > mostOldFiles {
			t.warn(fmt.Sprintf("the search for the last records stopped after %d files and %d MB; winnow grep searches all files", i+1, read>>20))
			break
		}
	}
	return nil
}

// old implements Old for a single file.
func (t *Table) old(ctx context.Context, f *file, emit Emit, enough func() bool) error {
	text, err := t.open(ctx, f)
	if err != nil {
		return err
	}
	defer text.close()
	text.Size = min(text.Size, f.Size) // the rest is new
	if err := text.inspect(); err != nil {
		return err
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
