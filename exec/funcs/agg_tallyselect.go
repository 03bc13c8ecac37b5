package funcs

import (
	"math/bits"
	"slices"
	"sort"
)

// selector finds words by their rank with quickselect, which takes a fraction of the time of sorting them.
type selector struct {
	words  []uint64
	placed []placedRun // ascending
}

// placedRun is a range of words that are where sorting would put them.
type placedRun struct{ from, to int }

func (s *selector) reset(words []uint64) {
	s.words, s.placed = words, append(s.placed[:0], placedRun{0, 0}, placedRun{len(words), len(words)})
}

// at returns the word of the given rank. Later calls profit from the order that it leaves.
func (s *selector) at(rank int) uint64 {
	const fewWords = 8
	for tries := 2 * bits.Len(uint(len(s.words))); ; tries-- {
		next := sort.Search(len(s.placed), func(i int) bool { return s.placed[i].to > rank })
		if s.placed[next].from <= rank {
			return s.words[rank]
		}
		from := s.placed[next-1].to
		part := s.words[from:s.placed[next].from]
		below, equal := 0, len(part)
		if len(part) <= fewWords || tries == 0 { // bad pivots would take quadratic time
			slices.Sort(part)
		} else {
			below, equal = partitionWords(part)
		}
		s.placed = slices.Insert(s.placed, next, placedRun{from + below, from + below + equal})
	}
}

// partitionWords moves the words below a pivot to the front. It returns their number, and that of the copies of the
// pivot that are known to follow. One of the two is positive.
func partitionWords(words []uint64) (below, equal int) {
	a, b, c := words[len(words)/4], words[len(words)/2], words[3*len(words)/4]
	pivot := max(min(a, b), min(max(a, b), c))
	if pivot > 0 {
		below = moveToFront(words, pivot-1)
	}
	if below == 0 {
		equal = moveToFront(words, pivot)
	}
	return below, equal
}

// moveToFront moves the n words up to most to the front, without a branch.
//
//go:noinline
func moveToFront(words []uint64, most uint64) (n int) {
	for i, w := range words {
		words[i], words[n] = words[n], w
		n += b2i(w <= most)
	}
	return n
}
