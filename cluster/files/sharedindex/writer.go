package sharedindex

import (
	"cmp"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

const (
	// A segment is complete with so many bytes or entries.
	segmentBytes, segmentEntries = 64 << 20, 8192
	mostSegmentBytes             = 2 * segmentBytes
	// A segment is merged into a new one unless it is growth times as large. So there are few small segments, and
	// each entry is rewritten only a few times.
	growth = 4
	// smallSegment is the size up to which a segment is always merged.
	smallSegment = 1 << 20
)

// writer is the state of an Index that adds entries.
type writer struct {
	batches map[Kind]*batch // of all kinds that were looked up or added
	pending int64           // bytes of their entries
	err     error           // the first
}

// batch holds the entries of one kind that are not yet written.
type batch struct {
	kind    Kind
	entries []entry
	bytes   int64
	added   map[diskcache.Member][]byte // the data of these, and of those that were written
}

func (w *writer) batchOf(kind Kind) *batch {
	if w.batches[kind] == nil {
		w.batches[kind] = &batch{kind: kind, added: map[diskcache.Member][]byte{}}
	}
	return w.batches[kind]
}

// Add adds a summary, which consists of data and a filter. It retains both, and either may be empty. The summary is
// stored by Commit at the latest, which also reports any error.
func (x *Index) Add(kind Kind, key Key, data []byte, filter summary.Bloom) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.of(kind) // a later listing would show the segments of this Index, as if no file needed them
	x.add(x.batchOf(kind), entry{key.Member, key.Span, data, len(filter) / summary.BlockBytes, filter})
}

func (x *Index) add(b *batch, e entry) {
	if _, ok := b.added[e.member]; ok {
		return
	}
	b.added[e.member] = e.data
	b.entries = append(b.entries, e)
	b.bytes += e.bytes()
	x.pending += e.bytes()
	if len(b.entries) == segmentEntries {
		x.flush(b)
	}
	if x.pending >= x.room {
		bySize := func(a, b *batch) int { return cmp.Compare(a.bytes, b.bytes) }
		x.flush(slices.MaxFunc(slices.Collect(maps.Values(x.batches)), bySize))
	}
}

// Err returns the error that keeps the index from being written, if one is known.
func (x *Index) Err() error {
	if x == nil {
		return nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.writeError()
}

func (x *Index) writeError() error {
	if err := cmp.Or(x.unlisted, x.err); err != nil {
		return diag.Errorf(diag.KindOf(err), "write the index at %s: %w", redact.Text(x.folder), err)
	}
	return nil
}

// flush writes the entries of b as a segment.
func (x *Index) flush(b *batch) {
	if len(b.entries) > 0 && x.writeError() == nil {
		x.err = x.write(b.kind, b.entries)
	}
	x.pending -= b.bytes
	b.entries, b.bytes = nil, 0
}

func (x *Index) write(kind Kind, entries []entry) error {
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.From, b.From) })
	last := slices.MaxFunc(entries, func(a, b entry) int { return cmp.Compare(a.To, b.To) })
	d := newDirectory(entries)
	head := d.encode()
	n := name{
		kind: kind, root: x.root, owner: x.owner, from: entries[0].From, to: last.To,
		head: int64(len(head)) + checksumBytes, unique: rand.Uint64(),
	}
	w, err := x.store.Create(x.ctx, x.folder+n.String())
	if err != nil {
		return err
	}
	if err := d.write(w, n, head); err != nil {
		if a, ok := w.(connectors.Aborter); ok {
			return errors.Join(err, a.Abort())
		}
		return errors.Join(err, w.Close()) // readers notice that it is cut
	}
	return w.Close()
}

// Commit writes what was added, together with the table's small segments, and removes those and the damaged ones. If
// allFiles is set, Find was called for all files of the table, so the entries that it has not returned are useless:
// segments that mostly consist of them are rewritten too.
func (x *Index) Commit(allFiles bool) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	var replaced []*segment
	for _, b := range x.batches {
		replaced = append(replaced, x.absorb(b, allFiles)...)
		x.flush(b)
	}
	remover, removes := x.store.(connectors.Remover)
	for _, s := range replaced {
		if removes && x.writeError() == nil {
			x.err = remover.Remove(x.ctx, s.object.Path)
		}
	}
	return x.writeError()
}

// absorb adds the useful entries of some segments to b, and returns those segments.
func (x *Index) absorb(b *batch, allFiles bool) (replaced []*segment) {
	own := slices.DeleteFunc(slices.Clone(x.of(b.kind)), func(s *segment) bool { return s.owner != x.owner })
	slices.SortStableFunc(own, func(a, b *segment) int { return cmp.Compare(a.object.Size, b.object.Size) })
	for _, s := range own {
		isSmall := b.bytes > 0 && s.object.Size <= min(max(smallSegment, growth*b.bytes), x.room-b.bytes)
		if !allFiles && !isSmall && !s.opened {
			continue
		}
		d := s.open()
		isUseful := func(i int) bool { return !allFiles || s.used[i] }
		useful, all := 0, 0
		if d != nil {
			useful, all = countOf(len(d.entries), isUseful), len(d.entries)
		}
		fits := isSmall && len(b.entries)+useful <= segmentEntries
		if mostlyUseful := 2*useful > all; mostlyUseful && !fits {
			continue
		}
		var entries []entry
		var err error
		if useful > 0 || d == nil {
			entries, err = s.readAll()
		}
		if err != nil && !errors.Is(err, errDamaged) { // it stays as it is
			x.failed(s.object.Path, err)
			continue
		}
		for i, e := range entries {
			if isUseful(i) {
				x.add(b, e)
			}
		}
		replaced = append(replaced, s)
	}
	return replaced
}

func countOf(n int, holds func(int) bool) (count int) {
	for i := range n {
		if holds(i) {
			count++
		}
	}
	return count
}
