package sharedindex

import (
	"io"
	"slices"

	"github.com/zeebo/xxh3"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file stores where the blocks of large files begin. The package comment has the format.

// layoutKind is the kind of all layouts, which depend on no table.
var layoutKind = Kind([]byte("block layouts 1 "))

// AddLayout adds the layout of a listed range, and takes its windows out of it. It is found after CommitLayouts.
func (x *Index) AddLayout(key Key, layout *winnowpb.Layout) {
	var windows []byte
	for _, p := range layout.Points {
		if n := int64(len(p.Window)); n > 0 {
			p.Stored = &winnowpb.StoredWindow{Offset: int64(len(windows)), Length: n, Checksum: xxh3.Hash(p.Window)}
			windows = append(windows, p.Window...)
			p.Window = nil
		}
	}
	e := entry{member: key.Member, Span: key.Span, blocks: (len(windows) + summary.BlockBytes - 1) / summary.BlockBytes}
	e.data, _ = proto.Marshal(layout) // the name of its codec is valid UTF-8
	e.windows = make([]byte, e.blocks*summary.BlockBytes)
	copy(e.windows, windows)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.of(layoutKind) // as in Add
	x.add(x.batchOf(layoutKind), e)
}

// CommitLayouts writes the layouts that were added.
func (x *Index) CommitLayouts() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	b := x.batchOf(layoutKind)
	x.commitEntries(b, false)
	clear(b.added)
	x.segments = nil
	return x.writeError()
}

// windowsOf returns the stripe of a new segment, which is empty unless it has layouts.
func windowsOf(entries []entry) []byte {
	size := checksumBytes
	for _, e := range entries {
		size += len(e.windows)
	}
	stripe := make([]byte, 0, size)
	for _, e := range entries {
		stripe = append(stripe, e.windows...)
	}
	return stripe
}

// withWindows returns the entries of s as they were added.
func (s *segment) withWindows(d *directory) ([]entry, error) {
	if !d.hasFilters() {
		return d.entries, nil
	}
	entries, offsets := slices.Clone(d.entries), d.offsets(0)
	stripe, err := s.readUnchecked(0, int64(offsets[len(entries)]))
	if err != nil {
		return nil, err
	}
	for i := range entries {
		entries[i].windows = slices.Clone(stripe[offsets[i]:offsets[i+1]])
	}
	return entries, nil
}

// readUnchecked returns a part of the only stripe. Its windows have their own checksums.
func (s *segment) readUnchecked(offset, length int64) ([]byte, error) {
	if length <= 0 || s.head+offset+length > s.object.Size {
		return nil, errDamaged
	}
	s.index.read.Add(length)
	r, err := s.index.store.OpenRange(s.index.ctx, s.object, s.head+offset, length)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	part := make([]byte, length)
	_, err = io.ReadFull(r, part)
	return part, err
}

// HasLayouts reports whether FindLayout may find any.
func (x *Index) HasLayouts() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.of(layoutKind)) > 0
}

// FindLayout returns the layout of a listed range without its windows, or nil.
func (x *Index) FindLayout(key Key) *winnowpb.Layout {
	layout := &winnowpb.Layout{}
	if found, ok := x.layoutEntry(key); !ok || proto.Unmarshal(found.data, layout) != nil {
		return nil
	}
	return layout
}

func (x *Index) layoutEntry(key Key) (_ located, ok bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.batchOf(layoutKind) // so that Commit removes the layouts of files that are gone
	return x.locate(layoutKind, key)
}

// LoadWindows sets the windows of some points of a layout, in one request. The points are in their order, and all have
// a stored window. One that cannot be read stays unset, and Warnings says why.
func (x *Index) LoadWindows(key Key, points []*winnowpb.RestartPoint) {
	for range mostListings {
		found, ok := x.layoutEntry(key)
		if !ok {
			return
		}
		if err := found.segment.readWindows(found.entry, points); err == nil || !x.recoversFrom(found.segment, err) {
			return
		}
	}
}

// recoversFrom notes that a segment of layouts cannot be read, and reports whether another may have its entries now. A
// long scan outlasts the merges of a scheduled ANALYZE, and without windows it would read each file many times.
func (x *Index) recoversFrom(s *segment, err error) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !isGone(err) {
		x.failed(s.object.Path, err)
		return false
	}
	if isListed := slices.Contains(x.of(layoutKind), s); isListed {
		x.segments = nil
	}
	return true
}

func (s *segment) readWindows(entry int, points []*winnowpb.RestartPoint) error {
	d, err := s.directory()
	if err != nil {
		return err
	}
	first, last := points[0].Stored, points[len(points)-1].Stored
	windows, err := s.readUnchecked(int64(d.offsets(0)[entry])+first.Offset, last.Offset+last.Length-first.Offset)
	if err != nil {
		return err
	}
	for _, p := range points {
		if window := windows[p.Stored.Offset-first.Offset:][:p.Stored.Length]; xxh3.Hash(window) == p.Stored.Checksum {
			p.Window = slices.Clone(window)
		} else {
			err = errDamaged
		}
	}
	return err
}
