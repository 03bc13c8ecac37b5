package sharedindex

import (
	"sync"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// segment is a listed segment of format 1, whose sections are read when they are needed.
type segment struct {
	segmentFile
	*usage
	next *segment // of its kind and root, in the order of time

	// directory and stripe may be called without the lock of the index, to read ahead.
	directory func() (*directory, error)
	stripes   sync.Map // of func() (*stripe, error), by number

	opened   bool
	places   map[diskcache.Member]int // of its entries; nil if it cannot be read
	expected []uint64                 // see expect
	probed   []uint64                 // the hashes for which the next segments were read ahead
}

// usage says which parts of a segment are needed.
type usage struct {
	used   []bool // by entry: a listed file has needed it; nil until the segment is opened
	isLate bool   // it was listed after some lookups, so used is incomplete
	// recent is its directory, if the last round has needed it. With a folder for each account, the next does too.
	recent func() (*directory, error)
}

// segmentsAhead is how many segments are read before a scan reaches their files. Each request would else wait for the
// one before it.
const segmentsAhead = 4

func (s *segment) ahead(read func(*segment)) {
	for n, next := 0, s.next; n < segmentsAhead && next != nil; n, next = n+1, next.next {
		go read(next)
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

// open returns the directory, or nil if it cannot be read.
func (s *segment) open() *directory {
	first := !s.opened
	if first {
		s.opened = true
		s.ahead(func(next *segment) { _, _ = next.directory() }) // its own open gets the error
	}
	d, err := s.directory()
	switch {
	case !first:
	case err != nil:
		s.index.failed(s.object.Path, err)
	default:
		if s.used == nil {
			s.used = make([]bool, len(d.entries))
		}
		s.places = make(map[diskcache.Member]int, len(d.entries))
		for i, e := range d.entries {
			s.places[e.member] = i
		}
	}
	return d
}
