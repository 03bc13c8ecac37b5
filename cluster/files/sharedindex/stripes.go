package sharedindex

import (
	"cmp"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/exec/prune/summary"
)

// This file reads the Bloom filters that version 0.3.0 has written. A lookup needs one block of each, so they are stored
// in stripes: stripe k has the blocks of all filters for the k-th part of the hashes, in the order of their entries. A
// block on the edge of two stripes is in both.

// stripe is a stripe in memory.
type stripe struct {
	blocks  []byte
	offsets []int // see directory.offsets
}

// span returns the blocks of e that are in a stripe.
func (d *directory) span(e *entry, stripe int) (first, end int) {
	n := len(d.ends)
	return stripe * e.blocks / n, ((stripe+1)*e.blocks + n - 1) / n
}

// offsets returns where the blocks of each entry begin in a stripe, and then where they end.
func (d *directory) offsets(stripe int) []int {
	all := make([]int, len(d.entries)+1)
	for i := range d.entries {
		first, end := d.span(&d.entries[i], stripe)
		all[i+1] = all[i] + (end-first)*summary.BlockBytes
	}
	return all
}

// filter is the Bloom filter of an entry.
type filter struct {
	segment *segment
	entry   int
}

// mostAlternatives limits what is looked up in stripes. With more, most files would pass by chance.
const mostAlternatives = 256

// MayMatch implements summary.Filter.
func (f filter) MayMatch(l *summary.Lookup) bool {
	if len(l.AnyOf) > mostAlternatives {
		return true
	}
	f.segment.index.mu.Lock()
	defer f.segment.index.mu.Unlock()
	for _, hashes := range l.AnyOf {
		f.segment.expect(hashes[:min(1, len(hashes))])
	}
	return slices.ContainsFunc(l.AnyOf, f.mayHaveAll)
}

// mayHaveAll tests each hash. Chance rarely lets two pass, so the stripes of the others are then fetched together.
func (f filter) mayHaveAll(hashes []uint64) bool {
	for i, hash := range hashes {
		if i == hashesAhead {
			f.segment.expect(hashes[i:])
		}
		if !f.segment.mayHave(f.entry, hash) {
			return false
		}
	}
	return true
}

// expect starts to read the stripes of some hashes.
func (s *segment) expect(hashes []uint64) {
	for _, hash := range hashes {
		if len(s.expected) < mostExpected && !slices.Contains(s.expected, hash) {
			s.expected = append(s.expected, hash)
			go s.prefetch(hash)
		}
	}
}

// mostExpected limits the requests that expect makes for one segment.
const mostExpected = 32

// hashesAhead is the number of hashes that are read ahead. Nearly all files fail the first two.
const hashesAhead = 2

// prepareProbe makes room for the stripe of s with a hash, and reads ahead once a scan has gone beyond one segment.
func (x *Index) prepareProbe(s *segment, hash uint64) {
	if x.held.Load() > x.room {
		x.held.Store(0)
		for _, ofKind := range x.segments {
			for _, other := range ofKind {
				if other != s {
					other.stripes.Clear()
				}
			}
		}
	}
	x.first = cmp.Or(x.first, s)
	if s != x.first && len(s.probed) < hashesAhead && !slices.Contains(s.probed, hash) {
		s.probed = append(s.probed, hash)
		for next := range s.ahead {
			go next.prefetch(hash)
		}
	}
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
		read, _ = s.stripes.LoadOrStore(k, sync.OnceValues(func() (*stripe, error) { return s.readStripe(d, k) }))
	}
	return read.(func() (*stripe, error))()
}

// prefetch reads the stripe that has a hash, if there is room. An error is kept for the probe.
func (s *segment) prefetch(hash uint64) {
	if s.index.held.Load() < s.index.room {
		_, _ = s.stripe(hash)
	}
}

func (s *segment) readStripe(d *directory, k int) (*stripe, error) {
	length, offsets := d.ends[k]-d.start(k), d.offsets(k)
	s.index.held.Add(length)
	blocks, err := s.read(section{s.head + d.start(k), length})
	if err == nil && len(blocks) != offsets[len(d.entries)] {
		err = errDamaged
	}
	return &stripe{blocks, offsets}, err
}

// mayHave tests the filter of entry i.
func (s *segment) mayHave(i int, hash uint64) bool {
	d := s.open()
	if s.isUnusable || d.entries[i].blocks == 0 {
		return true
	}
	e := &d.entries[i]
	s.index.prepareProbe(s, hash)
	found, err := s.stripe(hash)
	if err != nil {
		s.fail(err)
		return true
	}
	first, _ := d.span(e, summary.BlockOf(hash, len(d.ends)))
	at := found.offsets[i] + (summary.BlockOf(hash, e.blocks)-first)*summary.BlockBytes
	return summary.Bloom(found.blocks[at : at+summary.BlockBytes]).MayHave(hash)
}
