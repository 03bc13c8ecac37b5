package postings

import (
	"encoding/binary"
	"math/bits"
)

// Layout divides the postings of so many blocks into pages with equal shares of all possible terms. A term alone
// therefore tells its page.
//
// A page has the number of its terms as a varint, and then these codes for each term, from the lowest bit of each byte:
//
//	Rice              the gap since the last term, or since the first that the page could have
//	Elias gamma       the number of its blocks
//	truncated binary  the block, if there is one
//	Rice              else the gap before each block
//
// The parameter of a Rice code follows from the number of values and their range; see riceBits.
type Layout struct{ Pages, Blocks int }

// PageOf returns the page that has t.
func (l Layout) PageOf(t Term) int { return int(t * Term(l.Pages) >> TermBits) }

// FirstTerm returns the least term that a page can have. The page may be the one after the last.
func (l Layout) FirstTerm(page int) Term {
	pages := Term(l.Pages)
	return (Term(page)<<TermBits + pages - 1) / pages
}

// riceBits returns the best parameter for the gaps between count random values in a range of the given width.
func riceBits(width, count uint64) uint { return log2(width/(count+1) | 1) }

func log2(n uint64) uint { return uint(bits.Len64(n) - 1) }

// Encode appends a page to dst. Its postings are sorted and distinct.
func (l Layout) Encode(dst []byte, page int, list []Posting) []byte {
	terms := uint64(0)
	for i, p := range list {
		if i == 0 || p.Term() != list[i-1].Term() {
			terms++
		}
	}
	w := bitWriter{out: binary.AppendUvarint(dst, terms)}
	next := l.FirstTerm(page)
	gapBits := riceBits(uint64(l.FirstTerm(page+1)-next), terms)
	for len(list) > 0 {
		term, count := list[0].Term(), 1
		for count < len(list) && list[count].Term() == term {
			count++
		}
		w.rice(uint64(term-next), gapBits)
		l.encodeBlocks(&w, list[:count])
		next, list = term+1, list[count:]
	}
	return w.finish()
}

func (l Layout) encodeBlocks(w *bitWriter, ofTerm []Posting) {
	count, blocks := uint64(len(ofTerm)), uint64(l.Blocks)
	w.gamma(count)
	if count == 1 {
		w.below(uint64(ofTerm[0].Block()), blocks)
		return
	}
	next, gapBits := uint32(0), riceBits(blocks-count, count)
	for _, p := range ofTerm {
		w.rice(uint64(p.Block()-next), gapBits)
		next = p.Block() + 1
	}
}

// Decode appends the postings of a page to dst. ok is false if Encode cannot have written it.
func (l Layout) Decode(dst []Posting, page int, encoded []byte) (_ []Posting, ok bool) {
	terms, size := binary.Uvarint(encoded)
	next, end := l.FirstTerm(page), l.FirstTerm(page+1)
	if size <= 0 || terms > uint64(end-next) {
		return dst, false
	}
	r := bitReader{in: encoded[size:]}
	gapBits := riceBits(uint64(end-next), terms)
	for range terms {
		term := next + Term(r.rice(gapBits))
		dst, ok = l.decodeBlocks(dst, &r, term)
		if !ok || term >= end || r.isBeyondEnd() {
			return dst, false
		}
		next = term + 1
	}
	return dst, true
}

func (l Layout) decodeBlocks(dst []Posting, r *bitReader, term Term) (_ []Posting, ok bool) {
	count, blocks := r.gamma(), uint64(l.Blocks)
	switch {
	case count > blocks:
		return dst, false
	case count == 1:
		return append(dst, term.In(uint32(r.below(blocks)))), true
	}
	next, gapBits := uint64(0), riceBits(blocks-count, count)
	for range count {
		next += r.rice(gapBits)
		dst = append(dst, term.In(uint32(next)))
		next++
	}
	return dst, next <= blocks
}
