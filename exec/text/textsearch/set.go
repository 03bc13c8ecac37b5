// Package textsearch implements the steps of string functions that work on whole buffers with vector instructions: it searches for several literals at
// once, and converts the case of ASCII letters. It knows nothing of patterns or arrays.
//
// Read Set first.
package textsearch

import (
	"math/bits"
	"slices"
	"strings"
)

// Limits of a Set. They bound the work at one position, so a search takes linear time.
const (
	MaxLiterals = 48
	MaxLength   = 32 // bytes of a literal
)

const (
	blockSize = 32 // positions that are tested together
	probes    = 4  // bytes that are tested for each position
	maxReach  = 15 // distance from the first probe to the last
	buckets   = 8
)

// Literal is a string to search for.
type Literal struct {
	Text string
	// Ignore is as long as Text. It holds the bits of each byte that may have any value, such as 0x20 for a letter in either case.
	Ignore string
	// List is set if the literal stands for any of its texts. Text is then empty.
	List *List
}

// Exact returns the literal that matches only text.
func Exact(text string) Literal {
	return Literal{Text: text, Ignore: strings.Repeat("\x00", len(text))}
}

// begins reports whether b begins with the literal.
func (l *Literal) begins(b []byte) bool {
	text := l.Text
	if len(b) < len(text) {
		return false
	}
	ignore := l.Ignore[:len(text)]
	for i := range len(text) {
		if (b[i]^text[i])&^ignore[i] != 0 {
			return false
		}
	}
	return true
}

// Set searches for the first of several literals. The literals are divided into eight buckets. For each position, four bytes are looked up in tables
// with a bit for each bucket, and only the literals of buckets that pass all four are compared. It is safe for concurrent use.
type Set struct {
	nibbles [probes][2][16]byte // buckets by the low and by the high half of a byte, for the vector kernel
	offsets [probes]int         // of the probes from the start of a literal, ascending
	bytes   [probes][256]byte   // buckets by the whole byte
	members [buckets][]Literal
	lists   []Literal // they are in no bucket
}

// NewSet returns a set of 1 to MaxLiterals literals of 1 to MaxLength bytes. A list counts as one.
func NewSet(literals []Literal) *Set {
	s := &Set{}
	for _, l := range literals {
		if l.List != nil {
			s.lists = append(s.lists, l)
		}
	}
	literals = slices.DeleteFunc(slices.Clone(literals), func(l Literal) bool { return l.List != nil })
	// Neighbours in this order are similar, so a bucket of neighbours yields fewer false candidates.
	slices.SortFunc(literals, func(a, b Literal) int { return strings.Compare(a.Text, b.Text) })
	reach := maxReach
	for _, l := range literals {
		reach = min(reach, len(l.Text)-1)
	}
	for k := range s.offsets {
		s.offsets[k] = k * reach / (probes - 1)
	}
	for i, l := range literals {
		bucket := i * buckets / len(literals)
		s.members[bucket] = append(s.members[bucket], l)
		for k, at := range s.offsets {
			for c := range 256 {
				if (byte(c)^l.Text[at])&^l.Ignore[at] == 0 {
					s.bytes[k][c] |= 1 << bucket
					s.nibbles[k][0][c&15] |= 1 << bucket
					s.nibbles[k][1][c>>4] |= 1 << bucket
				}
			}
		}
	}
	return s
}

// Index returns the range of the earliest occurrence of any literal in b, at or after from. start is -1 if there is none.
func (s *Set) Index(b []byte, from int) (start, end int) {
	if s.lists != nil {
		return s.indexWithLists(b, from)
	}
	return s.indexInBuckets(b, from)
}

// indexWithLists lets the searches take turns on growing windows. Otherwise each call for the next occurrence of a
// frequent literal would search the rest of b for a rare one.
func (s *Set) indexWithLists(b []byte, from int) (start, end int) {
	start, end = -1, -1
	for window := 4 * blockSize; from < len(b) && start < 0; window *= 2 {
		to := min(from+window, len(b))
		if s.members[0] != nil {
			if i, j := s.indexInBuckets(b[:min(to+MaxLength, len(b))], from); 0 <= i && i < to {
				start, end, to = i, j, i
			}
		}
		for _, l := range s.lists {
			if i, j := l.List.index(b, from, to); i >= 0 {
				start, end, to = i, j, i
			}
		}
		from = to
	}
	return start, end
}

func (s *Set) indexInBuckets(b []byte, from int) (start, end int) {
	limit := len(b) - s.offsets[probes-1] // no literal begins here or later
	for from < limit {
		var candidates uint32
		switch left := limit - from; {
		case left >= blockSize:
			var skipped int
			skipped, candidates = s.scan(b[from:], left/blockSize)
			if from += skipped; candidates == 0 {
				continue
			}
		case limit >= blockSize: // the last block overlaps the bytes before it
			_, candidates = s.scan(b[limit-blockSize:], 1)
			candidates >>= blockSize - left
		default:
			var padded [blockSize + maxReach]byte
			copy(padded[:], b[from:])
			_, candidates = s.scan(padded[:], 1)
			candidates &= 1<<left - 1
		}
		for ; candidates != 0; candidates &= candidates - 1 {
			at := from + bits.TrailingZeros32(candidates)
			for in := s.bucketsAt(b, at); in != 0; in &= in - 1 {
				members := s.members[bits.TrailingZeros8(in)%buckets]
				for i := range members {
					if members[i].begins(b[at:]) {
						return at, at + len(members[i].Text)
					}
				}
			}
		}
		from += blockSize
	}
	return -1, -1
}

func (s *Set) bucketsAt(b []byte, at int) byte {
	return s.bytes[0][b[at]] & s.bytes[1][b[at+s.offsets[1]]] & s.bytes[2][b[at+s.offsets[2]]] & s.bytes[3][b[at+s.offsets[3]]]
}

// scanGo finds the first block of b in which a literal may begin. blocks is the number of blocks to search. It returns the offset of that block and a
// bit mask of the candidate positions in it. If no block has a candidate, it returns the total size of the blocks and 0.
func (s *Set) scanGo(b []byte, blocks int) (skipped int, candidates uint32) {
	for ; skipped < blocks*blockSize; skipped += blockSize {
		for i := range blockSize {
			if s.bucketsAt(b, skipped+i) != 0 {
				candidates |= 1 << i
			}
		}
		if candidates != 0 {
			break
		}
	}
	return skipped, candidates
}
