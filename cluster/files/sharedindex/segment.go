package sharedindex

import (
	"io"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/prune/summary"
)

// segment is a listed segment, whose sections are read when they are needed.
type segment struct {
	name
	index  *Index
	object connectors.Object
	next   *segment // of its kind and root, in the order of time

	// directory and stripe may be called without the lock of the index, to read ahead.
	directory func() (*directory, error)
	stripes   sync.Map // of func() (*stripe, error), by number

	opened   bool
	places   map[diskcache.Member]int // of its entries; nil if it cannot be read
	used     []bool                   // by entry: a listed file has needed it
	expected []uint64                 // see expect
	probed   []uint64                 // the hashes for which the next segments were read ahead
}

// stripe is a stripe in memory.
type stripe struct {
	blocks  []byte
	offsets []int // see directory.offsets
}

// segmentsAhead is how many segments are read before a scan reaches their files. Each request would else wait for the
// one before it.
const segmentsAhead = 4

func (s *segment) ahead(read func(*segment)) {
	for n, next := 0, s.next; n < segmentsAhead && next != nil; n, next = n+1, next.next {
		go read(next)
	}
}

func (s *segment) openRange(offset, length int64) (io.ReadCloser, error) {
	s.index.read.Add(length)
	return s.index.store.OpenRange(s.index.ctx, s.object, offset, length)
}

func (s *segment) readDirectory() (*directory, error) {
	if s.head < checksumBytes || s.head > min(s.object.Size, mostDirectoryBytes) || s.object.Size > mostSegmentBytes {
		return nil, errDamaged
	}
	r, err := s.openRange(0, s.head)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	encoded, err := s.readSection(r, 0, s.head)
	if err != nil {
		return nil, err
	}
	return decodeDirectory(encoded, s.object.Size-s.head)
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
		s.places, s.used = make(map[diskcache.Member]int, len(d.entries)), make([]bool, len(d.entries))
		for i, e := range d.entries {
			s.places[e.member] = i
		}
	}
	return d
}

// stripe returns the stripe that has a hash.
func (s *segment) stripe(hash uint64) (*stripe, error) {
	d, err := s.directory()
	if err != nil {
		return nil, err
	}
	k := summary.BlockOf(hash, len(d.ends))
	read, ok := s.stripes.Load(k)
	if !ok {
		read, _ = s.stripes.LoadOrStore(k, sync.OnceValues(func() (*stripe, error) {
			length := d.ends[k] - d.start(k)
			s.index.held.Add(length)
			r, err := s.openRange(s.head+d.start(k), length)
			if err != nil {
				return nil, err
			}
			defer r.Close()
			return s.readStripe(r, d, k)
		}))
	}
	return read.(func() (*stripe, error))()
}

// prefetch reads the stripe that has a hash, if there is room. An error is kept for the probe.
func (s *segment) prefetch(hash uint64) {
	if s.index.held.Load() < s.index.room {
		_, _ = s.stripe(hash)
	}
}

func (s *segment) readStripe(r io.Reader, d *directory, k int) (*stripe, error) {
	blocks, err := s.readSection(r, s.head+d.start(k), d.ends[k]-d.start(k))
	offsets := d.offsets(k)
	if err == nil && len(blocks) != offsets[len(d.entries)] {
		err = errDamaged
	}
	return &stripe{blocks, offsets}, err
}

// mayHave tests the filter of entry i.
func (s *segment) mayHave(i int, hash uint64) bool {
	d := s.open()
	e := &d.entries[i]
	if e.blocks == 0 || s.places == nil {
		return true
	}
	s.index.prepareProbe(s, hash)
	found, err := s.stripe(hash)
	if err != nil {
		s.places = nil
		s.index.failed(s.object.Path, err)
		return true
	}
	first, _ := d.span(e, summary.BlockOf(hash, len(d.ends)))
	at := found.offsets[i] + (summary.BlockOf(hash, e.blocks)-first)*summary.BlockBytes
	return summary.Bloom(found.blocks[at : at+summary.BlockBytes]).MayHave(hash)
}

// readAll returns the entries with their filters.
func (s *segment) readAll() ([]entry, error) {
	d, err := s.directory()
	if err != nil {
		return nil, err
	}
	r, err := s.openRange(s.head, s.object.Size-s.head)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	entries := slices.Clone(d.entries)
	for i, e := range entries {
		entries[i].filter = make(summary.Bloom, e.blocks*summary.BlockBytes)
	}
	for k := range d.ends {
		found, err := s.readStripe(r, d, k)
		if err != nil {
			return nil, err
		}
		for i := range entries {
			copy(d.part(&entries[i], k), found.blocks[found.offsets[i]:])
		}
	}
	return entries, nil
}
