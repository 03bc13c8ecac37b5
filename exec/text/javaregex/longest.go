package javaregex

import (
	"slices"
	"unicode/utf8"
)

// Longest returns the match of POSIX: the longest of those that begin first, at or after from. start is -1 if there is
// none. A pattern with back-references gets the end that Java finds.
func (s *Searcher) Longest(text string, from int) (start, end int, err error) {
	s.begin(text)
	m, err := s.result(s.part, s.next(text, from, true), text)
	if m == nil {
		return -1, -1, err
	}
	start, end = m[0], m[1]
	if !s.root.any(offersChoice) || s.root.any(dependsOnOrder) {
		return start, end, nil
	}
	for _, other := range s.root.ends(bytesIn(text), []int{start}) {
		end = max(end, other)
	}
	return start, end, nil
}

// offersChoice reports whether the first way to match n may be shorter than another.
func offersChoice(n *node) bool {
	return n.op == opAlternate || n.op == opList || n.op == opRepeat && n.subs[0].op != opSet
}

// dependsOnOrder reports whether positions alone do not decide where n matches.
func dependsOnOrder(n *node) bool {
	looksFarBack := n.behind() && n.subs[0].op != opSet
	return looksFarBack || n.greed != greedy || n.assert == searchFrom ||
		n.op == opBackref || n.op == opAtomic || n.op == opGrapheme
}

// ends returns the positions at which n can end if it begins at one of starts.
func (n *node) ends(text []byte, starts []int) (ends []int) {
	switch n.op {
	case opSet:
		for _, at := range starts {
			if r, size := utf8.DecodeRune(text[at:]); size > 0 && n.set.has(r) {
				ends = append(ends, at+size)
			}
		}
	case opAssert, opLook:
		ends = slices.DeleteFunc(slices.Clone(starts), func(at int) bool { return !n.allows(text, at) })
	case opAlternate:
		for _, sub := range n.subs {
			ends = append(ends, sub.ends(text, starts)...)
		}
		slices.Sort(ends)
		ends = slices.Compact(ends)
	case opList:
		for _, at := range starts {
			for m := n.list.At(text, at, 0); m.Number >= 0; m = n.list.At(text, at, m.Number+1) {
				ends = append(ends, m.End)
			}
		}
		slices.Sort(ends)
		ends = slices.Compact(ends)
	case opRepeat:
		ends = n.repeatedEnds(text, starts)
	default:
		ends = starts
		for i := 0; i < len(n.subs) && len(ends) > 0; i++ {
			ends = n.subs[i].ends(text, ends)
		}
	}
	return ends
}

// allows reports whether an assertion or a look-around holds at a position.
func (n *node) allows(text []byte, at int) bool {
	switch {
	case n.op == opAssert:
		return n.holdsAt(text, at)
	case n.ahead:
		return len(n.subs[0].ends(text, []int{at})) > 0 != n.negative
	}
	return (at > 0 && n.subs[0].set.has(runeBefore(text, at))) != n.negative
}

func (n *node) repeatedEnds(text []byte, starts []int) (ends []int) {
	for range n.min {
		starts = n.subs[0].ends(text, starts)
	}
	seen := map[int]bool{}
	for round := n.min; len(starts) > 0 && (n.max < 0 || round <= n.max); round++ {
		known := len(ends)
		for _, at := range starts {
			if !seen[at] {
				seen[at] = true
				ends = append(ends, at)
			}
		}
		starts = n.subs[0].ends(text, ends[known:])
	}
	return ends
}
