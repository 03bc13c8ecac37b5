package sharedindex

import (
	"math"
	"slices"
	"strings"
	"sync"
)

// This file finds the blocks of listed files in the segments of terms.

// termsOf returns the segments of terms of a kind.
func (x *Index) termsOf(kind Kind) []*termSegment {
	x.of(kind)
	return x.terms[kind]
}

// HasTerms reports whether there are segments of terms of a kind.
func (x *Index) HasTerms(kind Kind) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.termsOf(kind)) > 0
}

// inAll calls read for all segments at once, so that they cost one round trip.
func (x *Index) inAll(segments []*termSegment, read func(*termSegment)) {
	var reading sync.WaitGroup
	for _, s := range segments {
		reading.Go(func() {
			if s.open() {
				read(s)
			}
		})
	}
	reading.Wait()
	for _, s := range segments {
		s.warn()
	}
}

func (s *termSegment) warn() {
	if s.err != nil {
		s.index.failed(s.object.Path, s.err)
	}
}

// Listed is a range of a file that a scan has listed.
type Listed struct {
	Key
	// Bytes is 0 for a range that will be announced again. It then only helps to recognize the files before it.
	Bytes int64
}

// listing is a sorted list of files.
type listing struct {
	ids         []fileID
	bytesBefore []int64 // for each file and for the end
}

// between returns the files from least to largest, and their size.
func (l *listing) between(least, largest fileID) (_ []fileID, bytes int64) {
	first, _ := slices.BinarySearchFunc(l.ids, least, fileID.compare)
	count, hasLargest := slices.BinarySearchFunc(l.ids[first:], largest, fileID.compare)
	if hasLargest {
		count++
	}
	return l.ids[first : first+count], l.bytesBefore[first+count] - l.bytesBefore[first]
}

// Announce says for which files FindTerms will be called, and reorders them. It only saves requests: their segments are
// then asked at once, and the more complete the list is, the less is read of them.
func (x *Index) Announce(kinds []Kind, files []Listed) {
	x.mu.Lock()
	defer x.mu.Unlock()
	slices.SortFunc(files, func(a, b Listed) int { return idOf(a.Key).compare(idOf(b.Key)) })
	x.announced = announcement{kinds, files}
	x.announce(x.announced)
}

// announcement has the arguments of Announce, with the files in order.
type announcement struct {
	kinds []Kind
	files []Listed
}

func (x *Index) announce(a announcement) {
	byRoot := map[uint64]*listing{}
	var concerned []*termSegment
	for _, kind := range a.kinds {
		segments := x.termsOf(kind)
		announced := countOf(len(segments), func(i int) bool { return segments[i].isAnnounced })
		ahead := 0 // so many further segments are asked without listed files
		for _, s := range segments {
			if byRoot[s.root] == nil {
				byRoot[s.root] = s.below(a.files)
			}
			_, bytes := byRoot[s.root].between(fileID{s.from, 0}, fileID{s.to, math.MaxUint64})
			isListed, isAhead := bytes > 0, ahead > 0 && len(byRoot[s.root].ids) > 0
			if !(isListed || isAhead) || slices.Contains(concerned, s) {
				continue
			}
			if !isListed {
				ahead--
			} else if !s.isAnnounced {
				ahead = announcedAhead * announced
			}
			s.isAnnounced = true
			s.listedBytes += bytes
			clear(s.answers) // more terms may be worth their requests now
			concerned = append(concerned, s)
		}
	}
	x.inAll(concerned, func(s *termSegment) { s.recognize(byRoot[s.root]) })
}

// When a later part of a listing reaches a new segment, so many of the following ones are asked with it for each that
// was asked before. The round trips then grow only with the logarithm of the listing.
const announcedAhead = 3

// below returns those of the sorted files that are in the folder of s.
func (s *termSegment) below(files []Listed) *listing {
	l := &listing{bytesBefore: []int64{0}}
	for _, f := range files {
		if s.hasFolderOf(f.Path) {
			l.bytesBefore = append(l.bytesBefore, l.bytesBefore[len(l.ids)]+f.Bytes)
			l.ids = append(l.ids, idOf(f.Key))
		}
	}
	return l
}

// storedBlock is a block in its segment.
type storedBlock struct {
	block
	segment      *termSegment // nil: it is not yet written
	file, number int
	key          Key // the key by which the block was found
}

// FindTerms returns the notes and the terms of a block of a listed range. For the zero Part it returns those of the
// whole range, also if they were added as blocks whose notes are equal, except that those of the first may go on.
func (x *Index) FindTerms(kind Kind, key Key, part Part) (_ Summary, ok bool) {
	if x == nil {
		return Summary{}, false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	blocks := covering(x.blocksOf(kind, key), part)
	if blocks == nil {
		return Summary{}, false
	}
	for _, b := range blocks {
		if b.segment != nil {
			b.segment.used.add(b.file)
		}
	}
	return Summary{[]byte(blocks[0].notes), blocks}, true
}

// IsUnion reports whether FindTerms has answered for a whole range with the terms of its blocks.
func (s Summary) IsUnion() bool {
	blocks, _ := s.Filter.(blockFilter)
	return len(blocks) > 1
}

// blocksOf returns all known blocks of a range.
func (x *Index) blocksOf(kind Kind, key Key) (all []storedBlock) {
	id := idOf(key)
	for _, s := range x.termsOf(kind) {
		if !s.mayKnow(key) {
			continue
		}
		file, ok := s.numberOf(id)
		if s.isReplaced() {
			return x.blocksOf(kind, key)
		}
		if !ok {
			s.warn()
			continue
		}
		blocks, first := s.roster.blocksOf(file)
		for i, b := range blocks {
			all = append(all, storedBlock{b, s, file, first + i, key})
		}
	}
	for _, b := range x.batchOf(kind).lists[id] {
		all = append(all, storedBlock{block: b.block})
	}
	return all
}

// covering returns blocks that make up a part, or nil.
func covering(all []storedBlock, part Part) blockFilter {
	if i := slices.IndexFunc(all, func(b storedBlock) bool { return b.Part == part }); i >= 0 {
		return all[i : i+1]
	}
	if part != (Part{}) {
		return nil
	}
	slices.SortStableFunc(all, func(a, b storedBlock) int { return a.Index - b.Index })
	for _, first := range all {
		if first.Index > 0 {
			break
		}
		var cut blockFilter
		for _, b := range all {
			if b.Part == (Part{first.Cut, len(cut), first.Count}) && strings.HasPrefix(first.notes, b.notes) {
				cut = append(cut, b)
			}
		}
		if len(cut) == first.Count {
			return cut
		}
	}
	return nil
}
