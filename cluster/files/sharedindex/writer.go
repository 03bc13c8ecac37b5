package sharedindex

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

const (
	// A batch is written when it has so many bytes, entries, or files with terms.
	segmentBytes, segmentEntries, segmentLists = 64 << 20, 8192, 32768
	mostSegmentBytes                           = 2 * segmentBytes
)

// writer is the state of an Index that adds entries.
type writer struct {
	batches map[Kind]*batch // of all kinds that were looked up or added
	pending int64           // bytes of their entries
	written int             // entries
	err     error           // the first

	undeleted []uint64 // the IDs for the next tombstone
	refusal   error    // the error of the last refused deletion
}

// batch holds the entries or terms of one kind that are not yet written.
type batch struct {
	kind    Kind
	entries []entry
	added   map[diskcache.Member][]byte // the data of these, and of those that were written
	lists   map[fileID][]listedBlock
	bytes   int64
}

func (w *writer) batchOf(kind Kind) *batch {
	if w.batches[kind] == nil {
		w.batches[kind] = &batch{kind: kind, added: map[diskcache.Member][]byte{}, lists: map[fileID][]listedBlock{}}
	}
	return w.batches[kind]
}

func (b *batch) forgetWritten() {
	clear(b.added)
	for _, e := range b.entries {
		b.added[e.member] = e.data
	}
}

// Add adds a summary, and retains its data. It is stored by Commit at the latest, which also reports any error.
func (x *Index) Add(kind Kind, key Key, data []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.of(kind) // a later listing would show the segments of this Index, as if no file needed them
	x.add(x.batchOf(kind), entry{member: key.Member, Span: key.Span, data: data})
}

func (x *Index) add(b *batch, e entry) {
	if _, ok := b.added[e.member]; ok {
		return
	}
	b.added[e.member] = e.data
	b.entries = append(b.entries, e)
	x.hold(b, e.bytes())
}

// hold counts the bytes that were added to b, and writes a batch if that is due.
func (x *Index) hold(b *batch, bytes int64) {
	b.bytes += bytes
	x.pending += bytes
	if len(b.entries) == segmentEntries || len(b.lists) == segmentLists {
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

// flush writes b as a segment.
func (x *Index) flush(b *batch) {
	if len(b.entries) > 0 && x.writeError() == nil {
		x.err = x.write(b.kind, b.entries, noTag)
	}
	if len(b.lists) > 0 && x.writeError() == nil {
		x.err = x.writeLists(b)
	}
	clear(b.lists)
	x.pending -= b.bytes
	b.entries, b.bytes = nil, 0
}

func byTime(a, b entry) int { return cmp.Compare(a.From, b.From) }

func (x *Index) write(kind Kind, entries []entry, tag uint64) error {
	slices.SortFunc(entries, byTime)
	last := slices.MaxFunc(entries, func(a, b entry) int { return cmp.Compare(a.To, b.To) })
	stripe := windowsOf(entries)
	head := (&directory{entries: entries, ends: []int64{int64(len(stripe)) + checksumBytes}}).encode()
	n := x.newName(Format, kind, Span{entries[0].From, last.To}, len(head))
	if tag != noTag {
		n.unique = tag<<tagShift | n.unique>>(64-tagShift)
	}
	x.written += len(entries)
	return x.create(n, func(w *sectionWriter) error {
		w.write(head)
		w.write(stripe)
		return nil
	})
}

// EndRound merges the new segments of a long ANALYZE, and frees the memory for the files that were looked up so far.
// Commit still knows that they are needed. No task should be running, since a merge can hold up its result for minutes.
func (x *Index) EndRound() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for kind, b := range x.batches {
		b.forgetWritten()                                                     // the next listing shows them
		x.mergeDue(kind, false, func(s *termSegment) bool { return s.isNew }) // the others may have files that are gone
		for _, s := range x.terms[kind] {
			s.releaseFiles()
		}
		for _, s := range x.segments[kind] {
			s.trim()
		}
	}
	x.segments = nil
}

// Commit writes what was added, merges the table's small and overlapping segments, and removes the damaged ones. If
// allFiles is set, all files of the table were looked up, so the entries that were not returned are useless: segments
// that mostly consist of them are rewritten too.
func (x *Index) Commit(allFiles bool) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, b := range x.batches {
		x.commitEntries(b, allFiles)
	}
	for kind := range x.batches {
		x.tidyTerms(kind, allFiles)
	}
	x.sortSegments()
	x.writeTombstone()
	x.deleteLeftovers()
	return x.writeError()
}

// commitEntries writes b together with the useful entries of some segments, and removes those.
func (x *Index) commitEntries(b *batch, allFiles bool) {
	// A late segment may be one that b has written. Its entries would pass for repetitions.
	own := slices.DeleteFunc(slices.Clone(x.of(b.kind)), func(s *segment) bool { return s.owner != x.owner || s.isLate })
	slices.SortStableFunc(own, func(a, b *segment) int { return cmp.Compare(a.object.Size, b.object.Size) })
	allFiles = allFiles && !x.lostUsed
	var replaced []*segment
	usual := b.usualTime()
	for _, s := range own {
		isNear := s.head <= smallBytes || (s.from-segmentSeconds <= usual && usual <= s.to+segmentSeconds)
		if x.absorb(b, s, allFiles, isNear) {
			replaced = append(replaced, s)
			b.forgetWritten()
		}
		s.trim()
	}
	x.flush(b)
	for _, s := range replaced {
		x.remove(&s.segmentFile)
	}
}

// usualTime returns the median of the times of the entries, on which a few late files have no effect.
func (b *batch) usualTime() int64 {
	if len(b.entries) == 0 {
		return 0
	}
	slices.SortFunc(b.entries, byTime)
	return b.entries[len(b.entries)/2].From
}

// absorb adds the useful entries of s to b if that is due, and reports whether s can then be removed. It is due if they
// are no more than those of b, so an entry is written once more whenever its segment has doubled. isNear says that they
// would not undo the order of time.
func (x *Index) absorb(b *batch, s *segment, allFiles, isNear bool) bool {
	if s.used == nil { // the number of its entries is unknown
		mayBeSmall := isNear && len(b.entries) > 0 && s.object.Size <= b.bytes
		if !allFiles && !mayBeSmall && !s.opened {
			return false
		}
		if s.open() == nil {
			_, err := s.directory()
			return errors.Is(err, errDamaged)
		}
	}
	isUseful := func(i int) bool { return !allFiles || s.used[i] }
	useful := countOf(len(s.used), isUseful)
	isSmall := useful <= min(len(b.entries), segmentEntries-len(b.entries)) && s.object.Size <= segmentBytes-b.bytes
	if isMostlyUseful := 2*useful > len(s.used); isMostlyUseful && !(isSmall && isNear) {
		return false
	}
	return useful == 0 || x.copyEntries(b, s, isUseful)
}

// copyEntries adds some entries of s to b. It returns false if they cannot be read, or have Bloom filters.
func (x *Index) copyEntries(b *batch, s *segment, isUseful func(entry int) bool) bool {
	d := s.open()
	if d == nil || (d.hasFilters() && s.kind != layoutKind) {
		return false
	}
	entries, err := s.withWindows(d)
	if err != nil {
		x.failed(s.object.Path, err)
		return false
	}
	for i, e := range entries {
		if isUseful(i) {
			x.add(b, e)
		}
	}
	return true
}

func countOf(n int, holds func(int) bool) (count int) {
	for i := range n {
		if holds(i) {
			count++
		}
	}
	return count
}
