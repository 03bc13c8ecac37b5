package sharedindex

import (
	"sort"
	"sync"
	"sync/atomic"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// segment is a listed segment of format 1, whose sections are read when they are needed.
type segment struct {
	segmentFile
	usage
	next  *segment // of its kind and root, in the order of time
	reach int64    // the latest time of it and the segments of its kind before it

	// The directory and the stripes may be read without the lock of the index, to read ahead.
	loaded  atomic.Pointer[func() (*directory, error)]
	stripes sync.Map // of func() (*stripe, error), by number

	opened, isUnusable bool
	// Once a lookup has needed the segment, one of these two finds its entries.
	places     map[diskcache.Member]int
	inOverflow int // its number there

	expected []uint64 // see expect
	probed   []uint64 // the hashes for which the next segments were read ahead
}

// usage says which parts of a segment are needed.
type usage struct {
	used   []bool // by entry: a listed file has needed it; nil until the segment is opened
	isLate bool   // it was listed after some lookups, so used is incomplete
}

// relisted returns the segment of a listed file, with what an earlier listing has learnt about it.
func (x *Index) relisted(f segmentFile) *segment {
	known := x.byName[f.name]
	if known != nil && known.isSearchable() && known.object == f.object {
		known.next = nil
		return known
	}
	s := &segment{segmentFile: f, usage: usage{isLate: x.byName != nil}}
	if known != nil {
		s.usage = known.usage
	}
	s.releaseDirectory()
	return s
}

func (s *segment) directory() (*directory, error) { return (*s.loaded.Load())() }

// releaseDirectory makes the next call of directory read it.
func (s *segment) releaseDirectory() { s.loaded.Store(new(sync.OnceValues(s.readDirectory))) }

// segmentsAhead is how many segments are read before a scan reaches their files. Each request would else wait for the
// one before it.
const segmentsAhead = 4

// ahead passes on the segments after s.
func (s *segment) ahead(yield func(*segment) bool) {
	for n, next := 0, s.next; n < segmentsAhead && next != nil; n, next = n+1, next.next {
		if !yield(next) {
			return
		}
	}
}

func (f *segmentFile) readDirectory() (*directory, error) {
	if f.object.Size > mostSegmentBytes {
		return nil, errDamaged
	}
	encoded, err := f.read(section{0, f.head})
	if err != nil {
		return nil, err
	}
	return decodeDirectory(encoded, f.object.Size-f.head)
}

// fetch starts to read the directories of segments, so that they cost one round trip.
func fetch(segments ...*segment) {
	for _, s := range segments {
		read := *s.loaded.Load() // now, since the goroutine may start after the directory's release
		go read()                // open gets the error
	}
}

// readAhead starts to read the segments that a lookup of key may need after s. Those of later times are included if they
// are small, or once the scan has needed more than the two segments that a short period can touch.
func (s *segment) readAhead(key Key) {
	s.index.opened[s.kind]++
	isLongScan := s.index.opened[s.kind] > 2
	for n, next := 0, s.next; n < 2*segmentsAhead && next != nil; n, next = n+1, next.next {
		isCheap := next.head <= smallBytes && n < segmentsAhead
		if !next.opened && (isLongScan || isCheap || next.mayKnow(key)) {
			fetch(next)
		}
	}
}

// open returns the directory, or nil if it cannot be read.
func (s *segment) open() *directory {
	s.opened = true
	d, err := s.directory()
	if err != nil {
		s.fail(err)
	} else if s.used == nil {
		s.used = make([]bool, len(d.entries))
	}
	return d
}

func (s *segment) fail(err error) {
	s.isUnusable = true
	s.index.failed(s.object.Path, err)
}

func (s *segment) isSearchable() bool { return !s.isUnusable && (s.places != nil || s.inOverflow != 0) }

// makeSearchable reads the directory, and keeps its entries in memory while there is room.
func (s *segment) makeSearchable() error {
	x, d := s.index, s.open()
	if d == nil {
		_, err := s.directory()
		return err
	}
	if x.searchableBytes += d.bytes(); x.searchableBytes <= x.room/2 {
		s.places = make(map[diskcache.Member]int, len(d.entries))
		for i, e := range d.entries {
			s.places[e.member] = i
		}
		return nil
	}
	if x.overflow == nil {
		x.overflow = newOverflow(x.ctx, x.spill, x.room/4)
	}
	s.inOverflow = x.overflow.add(s.kind, d.entries)
	if !d.hasFilters() { // a search would need the directory again at once
		s.releaseDirectory()
	}
	return nil
}

// located is a stored entry.
type located struct {
	segment *segment
	entry   int
	data    []byte
}

// locate returns the stored entry with a key, and marks it as used.
func (x *Index) locate(kind Kind, key Key) (_ located, ok bool) {
	var overflowed []overflowed
	asked := 0 // the segments that the overflow had when it returned those
	all := x.of(kind)
	first := sort.Search(len(all), func(i int) bool { return all[i].reach >= key.To })
	for _, s := range all[first:] {
		if s.from > key.From && s.root == all[len(all)-1].root {
			break // all further ones begin later too
		}
		if s.isUnusable || !s.mayKnow(key) {
			continue
		}
		if !s.isSearchable() {
			s.readAhead(key)
			if err := s.makeSearchable(); x.listAgain(err) {
				return x.locate(kind, key)
			}
		}
		if i, ok := s.places[key.Member]; ok {
			return s.use(i, s.open().entries[i].data), true
		}
		if s.inOverflow > asked {
			overflowed, asked = x.findOverflowed(kind, key), x.overflow.segments
		}
		for _, found := range overflowed {
			if found.segment == s.inOverflow {
				return s.use(found.entry, found.data), true
			}
		}
	}
	return located{}, false
}

func (x *Index) findOverflowed(kind Kind, key Key) []overflowed {
	all, err := x.overflow.find(kind, key.Member)
	if err != nil {
		x.failed(x.overflow.file.Name(), err)
	}
	return all
}

func (s *segment) use(entry int, data []byte) located {
	s.used[entry] = true
	return located{s, entry, data}
}

// trim frees the directory of s unless lookups need it.
func (s *segment) trim() {
	if s.places == nil && !s.isUnusable {
		s.releaseDirectory()
	}
}
