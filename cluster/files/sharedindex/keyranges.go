package sharedindex

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// This file stores the key ranges of a table's folder; see package keyranges. They are a segment of format 3, whose name
// has the time of its writing. Its only section is compressed, and consists of varints and of bytes after their length:
//
//	the digest of all other segments of the folder
//	the number of its segments of terms, and for each its kind and the unique number in its name
//	Settings, Newest and Gone
//	the number of profiles, and for each the number of its kinds, and those kinds
//	for each range: Last, Digest and Covered

// KeyRanges is what one kind of ANALYZE has seen in the folder of a table.
type KeyRanges struct {
	Kind   Kind
	Ranges []KeyRange
	// Profiles has the combinations of kinds of terms. Each covered file has an entry of all kinds in one of them.
	Profiles [][]Kind
	Settings uint64 // a digest of what else must be equal for an ANALYZE to pass over covered files
	Newest   int64  // the last change of any object, in seconds since 1970
	Gone     int    // the number of objects that have left since an ANALYZE has looked up all files

	segments uint64      // the segmentsDigest at the time of its writing
	terms    []termsName // the segments that have the terms of the covered files
	file     segmentFile
	encoded  []byte
	isIntact bool // no segment has come, gone or changed since it was written
}

// KeyRange has the objects whose paths sort after the end of the previous range.
type KeyRange struct {
	Last   string // the path with which it ends; "" for the last range
	Digest uint64 // a hash of the paths, versions, sizes and storage classes of its objects
	// Covered has a byte for each object. It is 1 for a data file that has all its summaries, and no flaw in them.
	Covered []byte
}

// CoveredFiles returns the number of covered objects in r.
func (r KeyRange) CoveredFiles() int { return bytes.Count(r.Covered, []byte{1}) }

// termsName identifies a segment of terms.
type termsName struct {
	kind   Kind
	unique uint64
}

// FileHash identifies a version of a file in the result of Candidates.
func FileHash(m diskcache.Member) uint64 { return idOf(Key{Member: m}).hash }

// mostKeyRanges limits the kinds of KeyRanges of one folder, because a search reads them all.
const mostKeyRanges = 4

// KeyRanges returns the stored ranges of the table's folder, the newest first. ANALYZE must call it before it writes.
func (x *Index) KeyRanges() []*KeyRanges {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.keyRanges == nil {
		x.of(Kind{})
		x.keyRanges = x.readKeyRanges()
	}
	return x.keyRanges
}

// rangeFiles returns the listed segments of format 3 for the table's folder, the newest first.
func (x *Index) rangeFiles() []segmentFile {
	isOther := func(f segmentFile) bool { return f.format != rangesFormat || f.root != x.root }
	files := slices.DeleteFunc(slices.Clone(x.listed), isOther)
	slices.SortFunc(files, func(a, b segmentFile) int { return cmp.Or(cmp.Compare(b.from, a.from), cmp.Compare(b.to, a.to)) })
	return files
}

func (x *Index) readKeyRanges() []*KeyRanges {
	all := []*KeyRanges{}
	for _, f := range x.rangeFiles() {
		isOutdated := slices.ContainsFunc(all, func(newer *KeyRanges) bool { return newer.Kind == f.kind })
		if !isOutdated && len(all) < mostKeyRanges {
			all = append(all, &KeyRanges{Kind: f.kind, file: f})
		}
	}
	var reading sync.WaitGroup
	segments := x.segmentsDigest()
	for _, r := range all {
		reading.Go(func() {
			// Without the ranges a search only takes longer, and the next ANALYZE replaces them.
			if encoded, err := r.file.read(section{0, r.file.head}); err != nil || r.decode(encoded) != nil {
				r.Ranges = nil
			}
			r.isIntact = r.segments == segments
		})
	}
	reading.Wait()
	return slices.DeleteFunc(all, func(r *KeyRanges) bool { return r.Ranges == nil })
}

// IsIntact reports whether the index has exactly the segments that it had when r was written.
func (r *KeyRanges) IsIntact() bool { return r.isIntact }

// segmentsDigest identifies the listed segments that can have summaries of the table's files.
func (x *Index) segmentsDigest() (sum uint64) {
	for _, f := range x.listed {
		if o := f.object; f.format != rangesFormat && f.isAbove(x.rootPath) {
			sum += xxh3.Hash(fmt.Append(nil, f.name, o.ETag, o.Size, o.ModTime.UnixNano()))
		}
	}
	return sum
}

// CommitKeyRanges follows Commit. It stores the given ranges, and removes those that no longer describe the index.
// Intact ranges of other kinds are stored again with the present segments, unless they may have lost an entry.
func (x *Index) CommitKeyRanges(fresh ...*KeyRanges) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	obsolete := x.rangeFiles()
	if len(fresh)+len(obsolete) == 0 || x.writeError() != nil {
		return x.writeError()
	}
	all := slices.Clone(fresh)
	for _, old := range x.keyRanges {
		isReplaced := slices.ContainsFunc(fresh, func(r *KeyRanges) bool { return r.Kind == old.Kind })
		if old.isIntact && !isReplaced && !x.hasDroppedTerms {
			all = append(all, old)
		}
	}
	if hasLostEntries := x.hasFailed; hasLostEntries {
		all = nil
	}
	x.segments = nil
	x.of(Kind{})
	for _, r := range all {
		if stored := x.writeKeyRanges(r); stored != nil {
			obsolete = slices.DeleteFunc(obsolete, func(f segmentFile) bool { return f.name == stored.file.name })
		}
	}
	for _, f := range obsolete {
		x.remove(&f)
	}
	x.writeTombstone()
	return x.writeError()
}

// writeKeyRanges stores r, unless equal ranges are stored already. It returns those, or nil.
func (x *Index) writeKeyRanges(r *KeyRanges) (stored *KeyRanges) {
	// The segments of terms are those that this Index has read or written. A listing would not show that one was lost.
	r.segments, r.terms = x.segmentsDigest(), nil
	for _, kind := range slices.Concat(r.Profiles...) {
		for _, s := range x.terms[kind] {
			if name := (termsName{kind, s.unique}); !slices.Contains(r.terms, name) {
				r.terms = append(r.terms, name)
			}
		}
	}
	slices.SortFunc(r.terms, func(a, b termsName) int { return cmp.Compare(a.unique, b.unique) })
	encoded := r.encode()
	for _, old := range x.keyRanges {
		if old.Kind == r.Kind && bytes.Equal(old.encoded, encoded) {
			return old
		}
	}
	now := time.Now().UnixMicro()
	span := Span{From: cmp.Or(r.file.from, now), To: now} // ranges that are only carried over keep their rank
	if x.writeError() == nil {
		x.err = x.create(x.newName(rangesFormat, r.Kind, span, len(encoded)), func(w *sectionWriter) error {
			w.write(encoded)
			return nil
		})
	}
	return nil
}

func (r *KeyRanges) encode() []byte {
	b := appendNumbers(nil, r.segments, uint64(len(r.terms)))
	for _, s := range r.terms {
		b = appendNumbers(appendBytes(b, s.kind[:]), s.unique)
	}
	b = appendNumbers(b, r.Settings, uint64(r.Newest), uint64(r.Gone), uint64(len(r.Profiles)))
	for _, profile := range r.Profiles {
		b = appendNumbers(b, len(profile))
		for _, kind := range profile {
			b = appendBytes(b, kind[:])
		}
	}
	for _, one := range r.Ranges {
		b = appendBytes(appendNumbers(appendBytes(b, []byte(one.Last)), one.Digest), one.Covered)
	}
	//lint:ignore SA1019 stored indexes are in S2
	return s2.EncodeBetter(nil, b)
}

func (r *KeyRanges) decode(encoded []byte) error {
	f := compressedFields(encoded)
	kind := func() (k Kind) {
		copy(k[:], f.bytes())
		return k
	}
	r.encoded, r.segments = encoded, f.number()
	for range f.upTo(len(f.rest)) {
		r.terms = append(r.terms, termsName{kind(), f.number()})
	}
	r.Settings, r.Newest, r.Gone = f.number(), int64(f.number()), int(f.number())
	r.Profiles = make([][]Kind, f.upTo(len(f.rest)))
	for i := range r.Profiles {
		for range f.upTo(len(f.rest)) {
			r.Profiles[i] = append(r.Profiles[i], kind())
		}
	}
	for f.hasMore() {
		r.Ranges = append(r.Ranges, KeyRange{string(f.bytes()), f.number(), f.bytes()})
	}
	if len(r.Ranges) == 0 || r.Ranges[len(r.Ranges)-1].Last != "" {
		return errDamaged
	}
	return f.err()
}
