package sharedindex

import (
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/postings"
	"github.com/winnowdb/winnow/exec/prune/summary"
)

// This file looks up terms. A term that is not in termSegment.found may be in any block.

// cheapBytes is how much of a segment a lookup may read even if the listed files are smaller.
const cheapBytes = 8 << 20

// answer is the result of a lookup for all blocks of a segment.
type answer struct {
	matching bitset // the blocks that have all terms of an alternative
	touched  bitset // those that have the first term of one
}

// blockFilter has the terms of one or more blocks.
type blockFilter []storedBlock

// MayMatch implements summary.Filter.
func (f blockFilter) MayMatch(l *summary.Lookup) bool {
	if f.passesAll() {
		return true
	}
	x := f[0].segment.index
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.mayMatch(f, l)
}

func (f blockFilter) passesAll() bool {
	return f == nil || slices.ContainsFunc(f, func(b storedBlock) bool { return b.segment == nil || b.overfull })
}

func (x *Index) mayMatch(f blockFilter, l *summary.Lookup) bool {
	isTouched := false
	for _, b := range f {
		a := x.answerOf(b.segment, l)
		if b.segment.isReplaced() {
			part := b.Part
			if len(f) > 1 {
				part = Part{}
			}
			again := covering(x.blocksOf(b.segment.kind, b.key), part)
			return again.passesAll() || x.mayMatch(again, l)
		}
		if a == nil || a.matching.has(b.number) {
			return true
		}
		isTouched = isTouched || a.touched.has(b.number)
	}
	// A table with other records than the writer's may have one whose terms are in two blocks.
	return len(f) > 1 && isTouched && l.Matches(func(hash uint64) bool {
		return slices.ContainsFunc(f, func(b storedBlock) bool { return b.segment.mayHave(uint32(b.number), hash) })
	})
}

// answerOf returns the answer of s, or nil if any block may match. It asks the other announced segments along with s.
func (x *Index) answerOf(s *termSegment, l *summary.Lookup) *answer {
	if a, ok := s.answers[l.Digest]; ok || s.err != nil {
		return a
	}
	asked := []*termSegment{s}
	for _, other := range x.terms[s.kind] {
		if _, ok := other.answers[l.Digest]; !ok && other != s && other.isAnnounced {
			asked = append(asked, other)
		}
	}
	terms := termsOf(l)
	x.inAll(asked, func(s *termSegment) {
		if s.answers == nil {
			s.answers, s.found = map[xxh3.Uint128]*answer{}, map[postings.Term][]uint32{}
		}
		s.err = s.find(terms)
		s.answers[l.Digest] = s.evaluate(l)
	})
	return s.answers[l.Digest]
}

// termsOf returns the sorted terms of a lookup.
func termsOf(l *summary.Lookup) (terms []postings.Term) {
	for _, hash := range slices.Concat(l.AnyOf...) {
		terms = append(terms, postings.TermOf(hash))
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

// find reads the blocks of sorted terms, unless reading the listed files costs less.
func (s *termSegment) find(terms []postings.Term) error {
	var pages []section
	var termsByPage [][]postings.Term
	bytes := int64(0)
	for _, t := range terms {
		if _, ok := s.found[t]; ok {
			continue
		}
		if page := s.termPages[s.layout().PageOf(t)]; len(pages) == 0 || pages[len(pages)-1] != page {
			pages, termsByPage = append(pages, page), append(termsByPage, nil)
			bytes += page.length
		}
		termsByPage[len(pages)-1] = append(termsByPage[len(pages)-1], t)
	}
	if bytes > max(s.listedBytes, cheapBytes) {
		return nil
	}
	return s.readScattered(pages, func(i int, page []byte) error { return s.findInPage(termsByPage[i], page) })
}

// fewBlocks is the number of blocks of a term that are kept even if the memory is used up.
const fewBlocks = 16

func (s *termSegment) findInPage(terms []postings.Term, page []byte) error {
	x, layout := s.index, s.layout()
	x.decoding.Lock()
	defer x.decoding.Unlock()
	var ok bool
	if x.decoded, ok = layout.Decode(x.decoded[:0], layout.PageOf(terms[0]), page); !ok {
		return errDamaged
	}
	for _, t := range terms {
		_, rest := postings.Cut(x.decoded, t)
		ofTerm, _ := postings.Cut(rest, t+1)
		bytes := int64(4 * len(ofTerm))
		if len(ofTerm) > fewBlocks && x.foundBytes+bytes > x.room {
			continue
		}
		blocks := make([]uint32, len(ofTerm))
		for i, p := range ofTerm {
			blocks[i] = p.Block()
		}
		s.found[t] = blocks
		x.foundBytes += bytes
	}
	return nil
}

func (s *termSegment) mayHave(block uint32, hash uint64) bool {
	blocks, isKnown := s.found[postings.TermOf(hash)]
	_, has := slices.BinarySearch(blocks, block)
	return has || !isKnown
}

// evaluate returns the answer that follows from the terms that were found, or nil if any block may match.
func (s *termSegment) evaluate(l *summary.Lookup) *answer {
	a := &answer{newBitset(s.roster.blocks), newBitset(s.roster.blocks)}
	firstTerms := map[postings.Term]bool{}
	for _, hashes := range l.AnyOf {
		candidates, ok := s.rarest(hashes)
		if !ok {
			return nil
		}
		for _, block := range candidates {
			if !slices.ContainsFunc(hashes, func(hash uint64) bool { return !s.mayHave(block, hash) }) {
				a.matching.add(int(block))
			}
		}
		firstTerms[postings.TermOf(hashes[0])] = true
	}
	for t := range firstTerms {
		blocks, isKnown := s.found[t]
		if !isKnown {
			a.touched = slices.Repeat(bitset{1<<64 - 1}, len(a.touched))
			break
		}
		for _, block := range blocks {
			a.touched.add(int(block))
		}
	}
	return a
}

// rarest returns the blocks of the term that has the fewest. ok is false if none of the terms was found.
func (s *termSegment) rarest(hashes []uint64) (fewest []uint32, ok bool) {
	for _, hash := range hashes {
		blocks, isKnown := s.found[postings.TermOf(hash)]
		if isKnown && (!ok || len(blocks) < len(fewest)) {
			fewest, ok = blocks, true
		}
	}
	return fewest, ok
}
