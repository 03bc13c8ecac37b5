// Package postings sorts, merges and encodes the lists that say which blocks of files have a term. It knows terms and
// blocks only as numbers, and does no I/O.
//
// Read Posting first, then Layout.
package postings

import "slices"

const (
	// TermBits is how much of its hash identifies a term. An absent term finds one block in 2^TermBits postings, which
	// is about 1 TB of JSON logs, and each further bit makes the index 3 % larger.
	TermBits  = 36
	blockBits = 64 - TermBits
	blockMask = 1<<blockBits - 1
)

// Term is the start of a hash.
type Term uint64

// TermOf returns the term with a hash.
func TermOf(hash uint64) Term { return Term(hash >> blockBits) }

// Posting says that a block has a term. Postings sort by term, and then by block.
type Posting uint64

// In returns the posting of t in a block.
func (t Term) In(block uint32) Posting { return Posting(t)<<blockBits | Posting(block) }

// Term returns the term of p.
func (p Posting) Term() Term { return Term(p >> blockBits) }

// Block returns the block of p.
func (p Posting) Block() uint32 { return uint32(p & blockMask) }

// Cut divides sorted postings into those before the term t, and the others.
func Cut(sorted []Posting, t Term) (before, rest []Posting) {
	if t == 1<<TermBits {
		return sorted, nil
	}
	at, _ := slices.BinarySearch(sorted, t.In(0))
	return sorted[:at], sorted[at:]
}

// Sorter sorts and merges postings, and reuses its buffers. Each result is valid until the next call.
type Sorter struct{ buffers [2][]Posting }

func (s *Sorter) buffer(i, length int) []Posting {
	s.buffers[i] = slices.Grow(s.buffers[i][:0], length)
	return s.buffers[i][:length]
}

// Sort sorts postings that are in the order of their blocks, and overwrites its argument.
func (s *Sorter) Sort(list []Posting) []Posting {
	const passes, digitBits = 3, 12
	const digitMask = 1<<digitBits - 1
	if len(list) < digitMask/8 { // the counters would cost more than the comparisons
		slices.Sort(list)
		return list
	}
	other := s.buffer(0, len(list))
	for shift := 64 - passes*digitBits; shift < 64; shift += digitBits {
		var next [digitMask + 1]uint32
		for _, p := range list {
			next[p>>(shift&63)&digitMask]++
		}
		start := uint32(0)
		for digit, count := range &next {
			next[digit] = start
			start += count
		}
		for _, p := range list {
			at := &next[p>>(shift&63)&digitMask]
			other[*at] = p
			*at++
		}
		list, other = other, list
	}
	return list
}

// Merge merges one or more sorted lists without repetitions, and overwrites them.
func (s *Sorter) Merge(lists [][]Posting) []Posting {
	total := 0
	for _, list := range lists {
		total += len(list)
	}
	for round := 0; len(lists) > 1; round++ {
		free, merged := s.buffer(round%2, total), lists[:0]
		for pair := range slices.Chunk(lists, 2) {
			var second []Posting
			if len(pair) == 2 {
				second = pair[1]
			}
			length := len(pair[0]) + len(second)
			mergeTwo(free[:length], pair[0], second)
			merged, free = append(merged, free[:length]), free[length:]
		}
		lists = merged
	}
	return slices.Compact(lists[0])
}

// mergeTwo has no branch on the order, which the CPU could not predict.
func mergeTwo(dst, a, b []Posting) {
	i, k := 0, 0
	for i < len(a) && k < len(b) {
		fromA := 0
		if a[i] <= b[k] {
			fromA = 1
		}
		dst[i+k] = min(a[i], b[k])
		i, k = i+fromA, k+1-fromA
	}
	copy(dst[i+k:], a[i:])
	copy(dst[i+k:], b[k:])
}
