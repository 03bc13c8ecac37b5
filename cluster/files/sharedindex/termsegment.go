package sharedindex

import (
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/postings"
)

// termSegment is a segment of format 2. Its head has the length of the roster, the roster, and pageLengthBytes for each
// page of terms. So the length of the head is known for the name before any page is written.
type termSegment struct {
	segmentFile
	err error // why it is no longer used

	roster    *roster // nil until the head is read
	termPages []section
	used      bitset // by file: a listed file has needed it
	isNew     bool   // it is newer than the first listing, so all its files count as needed

	isAnnounced bool                       // it is asked along with the other such segments
	listedBytes int64                      // of the listed files that it may have
	found       map[postings.Term][]uint32 // the blocks of the terms that were looked up
	answers     map[xxh3.Uint128]*answer   // by summary.Lookup.Digest
}

const pageLengthBytes = 4

// relistedTerms returns the segment of a listed file. known has those of an earlier listing, or is nil.
func relistedTerms(f segmentFile, known map[Kind][]*termSegment) *termSegment {
	if i := slices.IndexFunc(known[f.kind], func(s *termSegment) bool { return s.object == f.object }); i >= 0 {
		return known[f.kind][i]
	}
	return &termSegment{segmentFile: f, isNew: known != nil}
}

// isReplaced reports whether a writer has merged s, and the index has been listed since then.
func (s *termSegment) isReplaced() bool {
	return isGone(s.err) && (!slices.Contains(s.index.terms[s.kind], s) || s.index.listAgain(s.err))
}

func (s *termSegment) layout() postings.Layout {
	return postings.Layout{Pages: len(s.termPages), Blocks: s.roster.blocks}
}

// open reads the head, unless that is done, and reports whether s can be used.
func (s *termSegment) open() bool {
	if s.roster == nil && s.err == nil {
		s.err = s.readHead()
	}
	return s.err == nil
}

func (s *termSegment) readHead() error {
	head := section{s.object.Size - s.head, s.head}
	contents, err := s.read(head)
	if err != nil {
		return err
	}
	f := fields{rest: contents}
	r, err := decodeRoster(f.bytes())
	if err != nil {
		return err
	}
	end := r.end()
	for lengths := f.rest; len(lengths) >= pageLengthBytes; lengths = lengths[pageLengthBytes:] {
		page := section{end, int64(binary.LittleEndian.Uint32(lengths))}
		s.termPages, end = append(s.termPages, page), page.end()
	}
	if end != head.offset || len(s.termPages) == 0 {
		return errDamaged
	}
	s.roster, s.used = r, newBitset(r.files)
	return nil
}

// readFiles reads those of the given pages of files that are not in memory, and reports whether s can be used.
func (s *termSegment) readFiles(pages ...int) bool {
	var missing []int
	var sections []section
	for _, page := range pages {
		if p := &s.roster.pages[page]; p.ids == nil {
			missing, sections = append(missing, page), append(sections, p.section)
		}
	}
	if len(missing) > 0 && s.err == nil {
		s.err = s.readScattered(sections, func(i int, contents []byte) error {
			page, f := missing[i], fields{rest: contents}
			s.roster.pages[page].ids = f.ids(min(filesPerPage, s.roster.files-page*filesPerPage))
			return f.err()
		})
	}
	return s.err == nil
}

func (s *termSegment) releaseFiles() {
	if s.roster == nil {
		return
	}
	for i := range s.roster.pages {
		s.roster.pages[i].ids = nil
	}
}

// recognize gets the pages of files that a listing needs. It reads only those that differ from the listing.
func (s *termSegment) recognize(l *listing) {
	var needed []int
	for page := range s.roster.pages {
		p := &s.roster.pages[page]
		listed, bytes := l.between(p.first, p.last)
		if bytes == 0 {
			continue
		}
		needed = append(needed, page)
		if p.ids == nil && xxh3.Hash(appendIDs(nil, listed...)) == p.digest {
			p.ids = listed
		}
	}
	s.readFiles(needed...)
}

// numberOf returns the number of a file.
func (s *termSegment) numberOf(id fileID) (file int, ok bool) {
	if !s.open() {
		return 0, false
	}
	page, ok := s.roster.pageOf(id)
	if !ok || !s.readFiles(page) {
		return 0, false
	}
	at, ok := slices.BinarySearchFunc(s.roster.pages[page].ids, id, fileID.compare)
	return page*filesPerPage + at, ok
}

// bitset is a set of numbers.
type bitset []uint64

func newBitset(limit int) bitset { return make(bitset, (limit+63)/64) }

func (b bitset) add(n int)      { b[n/64] |= 1 << (n % 64) }
func (b bitset) has(n int) bool { return b[n/64]>>(n%64)&1 != 0 }
