package javaregex

import (
	"math/bits"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// maxMaskedText is the length of the longest text for which a Searcher builds bit masks, which need as much memory.
const maxMaskedText = 32 << 10

// classRuns finds all matches of a pattern that only repeats a class, such as [,;], \p{L}{4,} or \b\d+\b, in one pass.
type classRuns struct {
	set      set
	min, max int               // max -1: no limit
	classes  *textscan.Classes // class 0 has the bytes that may be part of a member, and class 1 those beyond ASCII
	mixed    bool              // set has some characters beyond ASCII, but not all
	wordEdge *node             // the \b on both sides of the run, or nil
	plane    []uint64          // a bit for each member below U+10000; built on first use

	blocks     []textscan.Block // buffer
	runs, cuts []int32          // buffers
}

// newClassRuns returns nil if re is not such a pattern. It may be one group as a whole.
func newClassRuns(re *Regexp) *classRuns {
	n, c := re.root, &classRuns{min: 1, max: 1}
	if n.op == opCapture {
		n = n.subs[0]
	}
	hasThreeParts := n.op == opConcat && len(n.subs) == 3
	if hasThreeParts && isWordEdge(n.subs[0]) && isWordEdge(n.subs[2]) {
		c.wordEdge, n = n.subs[0], n.subs[1]
	}
	if n.op == opCapture && re.groups == 1 {
		n = n.subs[0]
	}
	if n.op == opRepeat && n.min > 0 && n.greed != lazy {
		n, c.min, c.max = n.subs[0], n.min, n.max
	}
	if n.op != opSet || (c.wordEdge != nil && n.set.overlaps(wordSet.negate())) {
		return nil
	}
	members, high, allHigh := bytesOf(n.set)
	c.set, c.mixed = n.set, high && !allHigh
	c.classes = textscan.NewClasses(func(b byte) bool { return members[b] }, func(b byte) bool { return b >= utf8.RuneSelf })
	return c
}

func isWordEdge(n *node) bool { return n.op == opAssert && n.assert == wordEdge }

// find returns the start and the end of each match in text. They are valid until the next call.
func (c *classRuns) find(text string) []int32 {
	c.blocks = c.classes.Classify(c.blocks, bytesIn(text))
	var high uint64 // not 0 if a member may have several bytes
	for i := range c.blocks {
		high |= c.blocks[i][0] & c.blocks[i][1]
	}
	if high != 0 && c.mixed {
		c.unmarkOthers(text)
	}
	runs, before := c.runs[:0], uint64(0)
	isOneByte := c.max == 1 && high == 0 && c.wordEdge == nil
	for i := range c.blocks {
		members, start := c.blocks[i][0], int32(i*textscan.BlockSize)
		if isOneByte {
			for ; members != 0; members &= members - 1 {
				at := start + int32(bits.TrailingZeros64(members))
				runs = append(runs, at, at+1)
			}
			continue
		}
		for edges := members ^ (members<<1 | before); edges != 0; edges &= edges - 1 {
			runs = append(runs, start+int32(bits.TrailingZeros64(edges)))
		}
		before = members >> 63
	}
	if c.runs = runs; c.wordEdge != nil {
		return c.keepWords(bytesIn(text))
	}
	if isOneByte || (c.min == 1 && c.max < 0) {
		return runs
	}
	return c.cut(text, high == 0)
}

// planeSize is the number of characters in Unicode's basic plane.
const planeSize = 1 << 16

func (c *classRuns) has(r rune) bool {
	if r >= planeSize {
		return c.set.has(r)
	}
	return c.plane[r>>6]>>(r&63)&1 == 1
}

// unmarkOthers removes the characters beyond ASCII that are not in the set from class 0.
func (c *classRuns) unmarkOthers(text string) {
	if c.plane == nil {
		c.plane = make([]uint64, planeSize/64)
		for i := 0; i < len(c.set); i += 2 {
			for r := c.set[i]; r <= min(c.set[i+1], planeSize-1); r++ {
				c.plane[r/64] |= 1 << (r % 64)
			}
		}
	}
	for p := 0; p < len(text); {
		if text[p] < utf8.RuneSelf {
			p = textscan.Find(c.blocks, 1, p, len(text))
			continue
		}
		r, size := utf8.DecodeRuneInString(text[p:])
		if !c.has(r) {
			for q := uint(p); q < uint(p+size); q++ {
				c.blocks[q/textscan.BlockSize][0] &^= 1 << (q % textscan.BlockSize)
			}
		}
		p += size
	}
}

// keepWords keeps the runs that are whole words of min to max characters. No other part of a run lies between two edges.
func (c *classRuns) keepWords(b []byte) []int32 {
	words := c.runs[:0]
	for i := 0; i < len(c.runs); i += 2 {
		from, to := int(c.runs[i]), int(c.runs[i+1])
		fits := to-from >= c.min && (c.max < 0 || to-from <= c.max)
		if fits && c.wordEdge.holdsAt(b, from) && c.wordEdge.holdsAt(b, to) {
			words = append(words, int32(from), int32(to))
		}
	}
	return words
}

// cut divides the longest runs into matches of min to max characters.
func (c *classRuns) cut(text string, isASCII bool) []int32 {
	cuts, most := c.cuts[:0], c.max
	if most < 0 {
		most = len(text)
	}
	for i := 0; i < len(c.runs); i += 2 {
		for from, to := int(c.runs[i]), int(c.runs[i+1]); to-from >= c.min; {
			count := min(to-from, most)
			end := from + count
			if isLongEnough := c.max < 0 && to-from >= utf8.UTFMax*c.min; !isASCII && !isLongEnough {
				for count, end = 0, from; count < most && end < to; count++ {
					end = nextRune(bytesIn(text), end)
				}
			}
			if count >= c.min {
				cuts = append(cuts, int32(from), int32(end))
			}
			from = end
		}
	}
	c.cuts = cuts
	return cuts
}
