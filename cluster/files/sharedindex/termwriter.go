package sharedindex

import (
	"encoding/binary"
	"io/fs"
	"math"
	"slices"

	"github.com/winnowdb/winnow/cluster/files/postings"
	"github.com/winnowdb/winnow/exec/prune/summary"
)

// This file writes segments of terms.

// listedBlock is a block that is not yet written.
type listedBlock struct {
	fileBlock
	terms summary.List
}

// AddTerms adds the terms of a block, and retains them. They are stored by Commit at the latest, which also reports any
// error.
func (x *Index) AddTerms(kind Kind, key Key, part Part, notes []byte, terms summary.List) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.of(kind) // see Add
	b, id := x.batchOf(kind), idOf(key)
	if slices.ContainsFunc(b.lists[id], func(added listedBlock) bool { return added.Part == part }) {
		return
	}
	added := fileBlock{id, block{part, string(notes), summary.IsOverfull(terms)}}
	b.lists[id] = append(b.lists[id], listedBlock{added, terms})
	x.hold(b, int64(listedBlockBytes+len(notes)+len(terms)))
}

// listedBlockBytes is about what a listedBlock takes besides its notes and terms. It keeps a batch below mostBlocks.
const listedBlockBytes = 256

// writeLists writes the blocks of b as a segment. It sorts a part of the terms at a time.
func (x *Index) writeLists(b *batch) error {
	var lists []listedBlock
	for _, ofFile := range b.lists {
		lists = append(lists, ofFile...)
	}
	slices.SortFunc(lists, func(a, b listedBlock) int { return a.compare(b.fileBlock) })
	blocks, terms := make([]fileBlock, len(lists)), 0
	for i, l := range lists {
		blocks[i] = l.fileBlock
		terms += l.terms.Len()
	}
	var sorter postings.Sorter
	var unsorted []postings.Posting
	in := &source{parts: summary.Buckets, part: func(bucket int) ([]postings.Posting, error) {
		unsorted = unsorted[:0]
		for i, l := range lists {
			for hash := range l.terms.Bucket(bucket) {
				unsorted = append(unsorted, postings.TermOf(hash).In(uint32(i)))
			}
		}
		return sorter.Sort(unsorted), nil
	}}
	const usualPostingBits = 20
	bytes := int64(terms) * usualPostingBits / 8
	return x.writeTerms(b.kind, blocks, pagesFor(bytes, x.ownBytes(b.kind)+bytes), in)
}

// source yields sorted postings in parts.
type source struct {
	parts int
	part  func(i int) ([]postings.Posting, error) // is called in order, and may reuse its result

	next        int
	rest, taken []postings.Posting
}

// before returns the next postings whose terms are below end. They are valid until the next call.
func (in *source) before(end postings.Term) (_ []postings.Posting, err error) {
	for in.taken = in.taken[:0]; ; in.next++ {
		var some []postings.Posting
		some, in.rest = postings.Cut(in.rest, end)
		in.taken = append(in.taken, some...)
		if len(in.rest) > 0 || in.next == in.parts {
			return in.taken, nil
		}
		if in.rest, err = in.part(in.next); err != nil {
			return nil, err
		}
	}
}

// termBytes is about what one term costs a lookup in all segments together. Less would be no faster.
const termBytes = 64 << 10

// pagesFor returns the number of pages for a segment of about the given size. total is the size of all segments of its
// kind once it is written. A page has the share of termBytes that the segment has of them.
func pagesFor(bytes, total int64) int {
	withHeadOfOnePage := int(math.Sqrt(float64(bytes / pageLengthBytes))) // more would make a lookup read more
	return max(1, min(int(total/termBytes), withHeadOfOnePage))
}

func (x *Index) ownBytes(kind Kind) (bytes int64) {
	for _, s := range x.ownTerms(kind) {
		bytes += s.object.Size
	}
	return bytes
}

// writeTerms writes a segment with so many pages of terms. The sources refer to the blocks by their positions.
func (x *Index) writeTerms(kind Kind, blocks []fileBlock, pages int, sources ...*source) error {
	r := newRoster(blocks)
	s := &termSegment{roster: r, termPages: make([]section, pages), used: newBitset(r.files), isNew: true}
	head := appendBytes(nil, r.encode())
	span := Span{blocks[0].file.modified, blocks[len(blocks)-1].file.modified}
	s.index, s.name = x, x.newName(termsFormat, kind, span, len(head)+pageLengthBytes*len(s.termPages))
	if err := x.create(s.name, func(w *sectionWriter) error { return s.write(w, head, sources) }); err != nil {
		return err
	}
	for o, err := range x.store.List(x.ctx, x.folder+s.String()) { // a merge needs its version
		if err != nil {
			return err
		}
		s.object = o
	}
	if isMergedAlready := s.object.Path == ""; isMergedAlready {
		s.object.Path = x.folder + s.String()
		s.err = fs.ErrNotExist
	}
	x.terms[kind] = append(x.terms[kind], s)
	return nil
}

func (s *termSegment) write(w *sectionWriter, head []byte, sources []*source) (err error) {
	for _, p := range s.roster.pages {
		w.write(appendIDs(nil, p.ids...))
	}
	var merger postings.Sorter
	var contents []byte
	layout, lists := s.layout(), make([][]postings.Posting, len(sources))
	for page := 0; page < layout.Pages && w.err == nil; page++ {
		for i, in := range sources {
			if lists[i], err = in.before(layout.FirstTerm(page + 1)); err != nil {
				return err
			}
		}
		contents = layout.Encode(contents[:0], page, merger.Merge(lists))
		s.termPages[page] = w.write(contents)
		head = binary.LittleEndian.AppendUint32(head, uint32(s.termPages[page].length))
	}
	w.write(head)
	return nil
}
