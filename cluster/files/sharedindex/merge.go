package sharedindex

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/winnowdb/winnow/cluster/files/postings"
)

// This file merges the segments of terms, so that there are few, and drops the files that are gone.

const (
	mostInputs      = 32
	mostMergedBytes = 32 << 30 // an upload to S3 has at most 10,000 parts
	// A segment is merged once the smaller ones together are mergeRatio times its size. So three equal ones become one,
	// and a posting is written once more whenever the index has tripled.
	mergeRatio = 1.5
)

// ownTerms returns the segments of a kind that x may merge and remove, the smallest first.
func (x *Index) ownTerms(kind Kind) []*termSegment {
	own := slices.DeleteFunc(slices.Clone(x.termsOf(kind)), func(s *termSegment) bool { return s.owner != x.owner })
	slices.SortStableFunc(own, func(a, b *termSegment) int { return cmp.Compare(a.object.Size, b.object.Size) })
	return own
}

// mergeDue merges those of the chosen segments of a kind that are due.
func (x *Index) mergeDue(kind Kind, allFiles bool, isChosen func(*termSegment) bool) {
	isLeftOut := func(s *termSegment) bool { return !isChosen(s) || !s.mayGrow() }
	for x.writeError() == nil {
		due := dueForMerge(slices.DeleteFunc(x.ownTerms(kind), isLeftOut))
		if due == nil {
			return
		}
		x.merge(due, allFiles)
	}
}

// tidyTerms is the part of Commit for the terms of a kind.
func (x *Index) tidyTerms(kind Kind, allFiles bool) {
	own := x.ownTerms(kind)
	x.inAll(own, func(*termSegment) {})
	for _, s := range own {
		if s.err == nil && 2*countOf(s.roster.files, s.needs(allFiles)) <= s.roster.files {
			x.merge([]*termSegment{s}, allFiles)
		}
	}
	x.mergeDue(kind, allFiles, func(*termSegment) bool { return true })
	for _, s := range own {
		if errors.Is(s.err, errDamaged) {
			x.remove(&s.segmentFile)
		}
	}
}

func (s *termSegment) mayGrow() bool {
	return s.err == nil && s.object.Size <= mostMergedBytes/3 && s.roster.bytes <= mostRosterBytes/3
}

// needs returns a test whether a file of s is worth keeping; see Commit.
func (s *termSegment) needs(allFiles bool) func(file int) bool {
	return func(file int) bool { return !allFiles || s.isNew || s.used.has(file) }
}

// dueForMerge returns the first of the segments, which are sorted by size, or nil.
func dueForMerge(segments []*termSegment) (due []*termSegment) {
	bytes, rosterBytes := int64(0), 0
	for i, s := range segments[:min(len(segments), mostInputs)] {
		isOutweighed := float64(bytes) >= mergeRatio*float64(s.object.Size)
		bytes += s.object.Size
		rosterBytes += s.roster.bytes
		if fits := bytes <= mostMergedBytes && rosterBytes <= mostRosterBytes; fits && isOutweighed {
			due = segments[:i+1]
		}
	}
	return due
}

// merge replaces segments with one that has their needed files. If one cannot be read, as when another writer has
// merged it, it gets an error and all stay as they are.
func (x *Index) merge(inputs []*termSegment, allFiles bool) {
	if x.writeError() != nil {
		return
	}
	err := x.writeMerged(inputs, allFiles)
	if i := slices.IndexFunc(inputs, func(s *termSegment) bool { return s.err != nil }); i >= 0 {
		inputs[i].warn()
		return
	}
	x.err = err
	for _, s := range inputs {
		x.remove(&s.segmentFile)
		x.terms[s.kind] = slices.DeleteFunc(x.terms[s.kind], func(other *termSegment) bool { return other == s })
	}
}

func (x *Index) writeMerged(inputs []*termSegment, allFiles bool) error {
	x.inAll(inputs, (*termSegment).readAllFiles)
	var blocks []fileBlock
	bytes := int64(0)
	for _, s := range inputs {
		if s.err != nil {
			return s.err
		}
		s.eachNeeded(allFiles, func(_ int, b fileBlock) { blocks = append(blocks, b) })
		x.hasDroppedTerms = x.hasDroppedTerms || countOf(s.roster.files, s.needs(allFiles)) < s.roster.files
		bytes += s.object.Size
	}
	if len(blocks) == 0 {
		return nil
	}
	slices.SortFunc(blocks, fileBlock.compare)
	blocks = slices.CompactFunc(blocks, func(a, b fileBlock) bool { return a.compare(b) == 0 })
	sources := make([]*source, len(inputs))
	for i, s := range inputs {
		numbers := slices.Repeat([]uint32{dropped}, s.roster.blocks)
		s.eachNeeded(allFiles, func(number int, b fileBlock) {
			at, _ := slices.BinarySearchFunc(blocks, b, fileBlock.compare)
			numbers[number] = uint32(at)
		})
		in := &mergeInput{termSegment: s, numbers: numbers, aheadBytes: x.room / 2 / int64(len(inputs))}
		sources[i] = &source{parts: len(s.termPages), part: in.page}
	}
	kind := inputs[0].kind
	return x.writeTerms(kind, blocks, pagesFor(bytes, x.ownBytes(kind)), sources...)
}

func (s *termSegment) readAllFiles() {
	pages := make([]int, len(s.roster.pages))
	for i := range pages {
		pages[i] = i
	}
	s.readFiles(pages...)
}

// eachNeeded passes on the blocks of the needed files, with their numbers.
func (s *termSegment) eachNeeded(allFiles bool, each func(number int, b fileBlock)) {
	isNeeded := s.needs(allFiles)
	for file := range s.roster.files {
		if !isNeeded(file) {
			continue
		}
		id := s.roster.pages[file/filesPerPage].ids[file%filesPerPage]
		blocks, first := s.roster.blocksOf(file)
		for i, b := range blocks {
			each(first+i, fileBlock{id, b})
		}
	}
}

// dropped is the new number of a block that is not needed.
const dropped = math.MaxUint32

// mergeInput reads a segment for a merge. It keeps no request open, since a merge can take minutes.
type mergeInput struct {
	*termSegment
	numbers    []uint32 // that its blocks get, in the same order
	aheadBytes int64    // of one request
	ahead      [][]byte // the next pages
	decoded    []postings.Posting
}

// page implements source.part.
func (in *mergeInput) page(page int) ([]postings.Posting, error) {
	if len(in.ahead) == 0 {
		if in.err = in.readAhead(in.termPages[page:]); in.err != nil {
			return nil, in.err
		}
	}
	var ok bool
	if in.decoded, ok = in.layout().Decode(in.decoded[:0], page, in.ahead[0]); !ok {
		in.err = errDamaged
		return nil, in.err
	}
	in.ahead = in.ahead[1:]
	kept := in.decoded[:0]
	for _, p := range in.decoded {
		if number := in.numbers[p.Block()]; number != dropped {
			kept = append(kept, p.Term().In(number))
		}
	}
	return kept, nil
}

func (in *mergeInput) readAhead(pages []section) error {
	count := 1
	for count < len(pages) && pages[count].end()-pages[0].offset <= in.aheadBytes {
		count++
	}
	in.ahead = make([][]byte, count)
	return in.readRun(pages[:count], func(i int, contents []byte) error {
		in.ahead[i] = contents
		return nil
	})
}
