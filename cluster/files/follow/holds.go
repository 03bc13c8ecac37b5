package follow

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/warning"
)

// hold is a file that is kept open, because its writer may keep writing after the file has been moved or deleted.
type hold struct {
	connectors.Held
	file    *file
	round   int // the last one that listed it
	changed time.Time
}

// open returns a reader for the content of f. If the store supports it, the file is kept open, and the reader sees the file's current size instead of
// the listed size.
func (t *Table) open(ctx context.Context, f *file) (*text, error) {
	holder, ok := f.store.(connectors.Holder)
	if !ok || f.inode == 0 {
		return &text{file: f, ctx: ctx, format: t.format, warn: t.warn}, nil
	}
	h := t.holds[f.inode]
	if h == nil {
		held, err := holder.Hold(ctx, f.Object)
		if err != nil {
			return nil, err
		}
		h = &hold{Held: held, round: t.round}
		t.holds[f.inode] = h
	}
	o, err := h.Object()
	present := *f
	present.Size, present.ETag, present.ModTime = o.Size, o.ETag, o.ModTime
	h.file, h.changed = &present, t.now()
	return &text{file: &present, ctx: ctx, format: t.format, warn: t.warn, held: h}, err
}

// heldFiles returns the files that are still held open but are missing from the current listing.
func (t *Table) heldFiles() (files []*file) {
	for _, f := range t.files {
		if h := t.holds[f.inode]; h != nil {
			h.file, h.round = f, t.round
		}
	}
	for _, h := range t.holds {
		if h.round == t.round {
			continue
		}
		o, err := h.Object()
		if err != nil {
			t.warn(warning.Following.New(err.Error()))
			continue
		}
		f := *h.file
		f.Size, f.ETag, f.ModTime, f.outside, f.rotated, f.number = o.Size, o.ETag, o.ModTime, true, true, max(1, f.number)
		files = append(files, &f)
	}
	return files
}

// unlisted reports whether f is missing from the current listing and is followed only because it is still held open.
func (t *Table) unlisted(f *file) bool {
	h := t.holds[f.inode]
	return h != nil && h.round != t.round
}

// release closes the files that are unlikely to grow again, and the least recently changed files if too many are open.
func (t *Table) release() {
	holds := slices.SortedFunc(maps.Values(t.holds), func(a, b *hold) int { return b.file.ModTime.Compare(a.file.ModTime) })
	for i, h := range holds {
		done := (h.file.rotated || h.round != t.round) && t.now().Sub(h.changed) > holdQuiet
		if i >= mostHot || done || textfile.HasCompressedName(h.file.Path) {
			h.Close() // nothing was written
			delete(t.holds, h.file.inode)
		}
	}
}

// Close closes the open files.
func (t *Table) Close() {
	for _, h := range t.holds {
		h.Close() // nothing was written
	}
	clear(t.holds)
}
