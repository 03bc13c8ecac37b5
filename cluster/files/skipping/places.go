package skipping

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file finds a summary in its two places: the disk cache and the shared index.

var (
	// decoders is part of the digest of each summary that depends on how files are decoded.
	decoders = sharedindex.RevisionText(sharedindex.DecoderRevision)
	// cacheRevision lets a summary last as long in the cache as it does in the shared index.
	cacheRevision = fmt.Sprint("summaries ", sharedindex.Format)
)

// stored is a summary as it is kept.
type stored struct {
	notes  []byte         // see notesOf
	data   []byte         // valid until the next lookup; nil for a filter in the shared index
	filter summary.Filter // unless it is a range
}

// entryKey identifies the cache entry that holds one kind of summary of one column for a pack. A pack is a group of
// neighbouring file ranges that share their cache entries.
type entryKey struct {
	column *column
	need   bounds.Need
	pack   uint64
}

func (s *Scan) cacheKey(k entryKey) diskcache.Key {
	return diskcache.Key{
		Table: scan.CacheName(s.spec), Kind: diskcache.Statistics, Sum: k.column.sums[k.need], Pack: k.pack,
		Common: k.column.verbatim, Revision: cacheRevision,
	}
}

func (c *column) kind(need bounds.Need) sharedindex.Kind {
	sum := c.sums[need]
	return sharedindex.Kind(sum[:])
}

func indexKey(f *winnowpb.FileRange, m diskcache.Member) sharedindex.Key {
	modified := f.ModTimeUnixNanos / int64(time.Second)
	return sharedindex.Key{Member: m, Path: f.Path, Span: sharedindex.Span{From: modified, To: modified}}
}

// members returns the names that a summary of f can have. The second is for one with flaws, which hold only for this
// very definition: a further column may mend them, and a guessed table is corrected by them.
func (s *Scan) members(f *winnowpb.FileRange) [2]diskcache.Member {
	m := scan.Member(f)
	return [2]diskcache.Member{m, {Name: m.Name, Version: m.Version ^ s.definition}}
}

// entry returns the cache entry that has the given summary of file range i and its name there, or nil.
func (z *zones) entry(c *column, need bounds.Need, i int) (*diskcache.Entry, diskcache.Member) {
	f := z.files[i]
	in := func(k entryKey) (*diskcache.Entry, diskcache.Member) {
		e := z.open(k)
		if e == nil {
			return nil, diskcache.Member{}
		}
		for _, m := range z.s.members(f) {
			if e.Has(m) {
				return e, m
			}
		}
		return nil, diskcache.Member{}
	}
	k := entryKey{c, need, f.Pack}
	e, m := in(k)
	if e == nil {
		if k, ok := periodKey(k, f); ok {
			return in(k)
		}
	}
	return e, m
}

func (z *zones) open(k entryKey) *diskcache.Entry {
	e, ok := z.entries[k]
	if !ok && !z.skipsCache && k.pack != 0 && k.column.used&k.need != 0 {
		e = z.s.cache.Entry(z.s.cacheKey(k))
		z.entries[k] = e
	}
	return e
}

// cached returns a summary of file range i from the disk cache.
func (z *zones) cached(c *column, need bounds.Need, i int) (found stored, _ diskcache.Member, ok bool) {
	e, m := z.entry(c, need, i)
	if e == nil {
		return found, m, false
	}
	block, err := e.Blocks(m).Next()
	if errors.Is(err, diskcache.ErrDamaged) { // the entry is empty now, but another may have the summary
		return z.cached(c, need, i)
	}
	found.notes, found.data, _ = bytes.Cut(block, endOfNotes)
	if need != bounds.Range {
		found.filter = summary.Bloom(found.data)
		z.s.filterBytes += int64(len(block))
	}
	return found, m, err == nil
}

// asksIndex reports whether a summary is worth requests to the shared index.
func (s *Scan) asksIndex(c *column, need bounds.Need) bool {
	return s.index != nil && c.used&need != 0 && (c.decides || s.analyze)
}

// indexed returns a summary of file range i from the shared index.
func (z *zones) indexed(c *column, need bounds.Need, i int) (found stored, ok bool) {
	found, ok = z.inverted(c, need, i)
	if !ok {
		return z.entered(c, need, i)
	}
	if z.s.analyze { // which would drop a Bloom filter of the file that version 0.3.0 still needs
		z.s.entryOf(c.kind(need), z.files[i])
	}
	return found, true
}

// inverted is like indexed, but only for the segments of terms.
func (z *zones) inverted(c *column, need bounds.Need, i int) (stored, bool) {
	if need == bounds.Range || z.files[i].Pack == 0 || !z.s.asksIndex(c, need) {
		return stored{}, false
	}
	listed, part := z.s.partOf(z.files[i])
	sum, ok := z.s.termsOf(c.kind(need), listed, part)
	return storedOf(sum, ok && (!z.noUnions || !sum.IsUnion()))
}

// termsOf returns the terms of a part of a listed range from the shared index.
func (s *Scan) termsOf(kind sharedindex.Kind, listed *winnowpb.FileRange, part sharedindex.Part) (sharedindex.Summary, bool) {
	for _, m := range s.members(listed) {
		if sum, ok := s.index.FindTerms(kind, indexKey(listed, m), part); ok {
			return sum, true
		}
	}
	return sharedindex.Summary{}, false
}

// entered is like indexed, but only for the segments of entries.
func (z *zones) entered(c *column, need bounds.Need, i int) (stored, bool) {
	f := z.files[i]
	if f.Pack == 0 || !z.s.asksIndex(c, need) {
		return stored{}, false
	}
	return storedOf(z.s.entryOf(c.kindOf(need, f), f))
}

func storedOf(sum sharedindex.Summary, ok bool) (stored, bool) {
	notes, data, _ := bytes.Cut(sum.Data, endOfNotes)
	return stored{notes, data, sum.Filter}, ok
}

// entryOf returns a range of f from the shared index, or a Bloom filter that version 0.3.0 has written.
func (s *Scan) entryOf(kind sharedindex.Kind, f *winnowpb.FileRange) (sum sharedindex.Summary, ok bool) {
	for _, m := range s.members(f) {
		if sum, ok = s.index.Find(kind, indexKey(f, m)); ok {
			break
		}
	}
	return sum, ok
}

// partOf returns the listed range of which f is a block, or else f and the zero Part.
func (s *Scan) partOf(f *winnowpb.FileRange) (listed *winnowpb.FileRange, part sharedindex.Part) {
	if b := f.Block; b != nil {
		return listedOf(f), sharedindex.Part{Cut: b.Cut, Index: int(b.Index), Count: int(b.Count)}
	}
	return f, sharedindex.Part{}
}

// find returns a summary of file range i from either place. The terms of the index come first, because a long list
// passes a Bloom filter by chance.
func (z *zones) find(c *column, need bounds.Need, i int) (stored, bool) {
	if z.assumed != nil {
		return z.assumed.find(c, need)
	}
	if found, ok := z.inverted(c, need, i); ok {
		return found, true
	}
	if found, _, ok := z.cached(c, need, i); ok {
		return found, true
	}
	found, ok := z.entered(c, need, i)
	if !ok && c.uncorrected != nil {
		return z.entered(c.uncorrected, need, i)
	}
	return found, ok
}

// has reports whether a summary of file range i need not be built. ANALYZE copies a range into the shared index if only
// the cache has it. A Bloom filter does not tell its terms.
func (z *zones) has(c *column, need bounds.Need, i int) bool {
	if !z.s.fillsIndex() {
		if e, _ := z.entry(c, need, i); e != nil || z.s.hasAsWhole(c, need, z.files[i]) {
			return true
		}
	}
	if _, ok := z.indexed(c, need, i); ok || !z.s.fillsIndex() || need != bounds.Range {
		return ok
	}
	found, m, ok := z.cached(c, need, i)
	if ok {
		z.s.shareRange(c, z.files[i], m, found.notes, found.data)
	}
	return ok
}

// fillsIndex reports whether new summaries go to the shared index, and not to the cache.
func (s *Scan) fillsIndex() bool { return s.analyze && s.index != nil }

// share adds a task's summary of f to the shared index, which retains its data.
func (s *Scan) share(c *column, need bounds.Need, f *winnowpb.FileRange, sum *winnowpb.FileSummary) {
	if need == bounds.Range {
		s.shareRange(c, f, s.memberFor(f, sum), notesOf(sum), sum.Data)
		return
	}
	listed, part := s.partOf(f)
	s.index.AddTerms(c.kind(need), indexKey(listed, s.memberFor(listed, sum)), part, notesOf(sum), sum.Data)
}

func (s *Scan) shareRange(c *column, f *winnowpb.FileRange, m diskcache.Member, notes, data []byte) {
	s.index.Add(c.kindOf(bounds.Range, f), indexKey(f, m), slices.Concat(notes, endOfNotes, data))
}
