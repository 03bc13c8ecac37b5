package javaregex

import (
	"slices"
	"unicode/utf8"
)

// maxNFA is the maximum number of states of an NFA.
const maxNFA = 100_000

// nfa is a nondeterministic automaton that decides whether a string contains a match. It does not locate the match, so the order of alternatives does
// not matter. Constructs that it cannot express are approximated by constructs that match more strings.
type nfa struct {
	states   []nfaState // state 0 accepts
	start    int32
	anchored bool
	exact    bool // no part was replaced
	finalEnd bool // has $, which it takes for the end of the text
	asserts  bool

	// Characters that no part of the pattern tells apart form a class.
	bounds  []rune  // the first characters of ranges that are in one class each, ascending
	classes []int32 // of each range
	samples []rune  // a character of each class
}

// nfaState is a state of an nfa. Depending on its node, it consumes a character of a set or checks an assertion. If node is nil, it branches to both
// next and other.
type nfaState struct {
	node        *node
	next, other int32
}

// newNFA builds the NFA for a parsed pattern. It returns nil if the pattern is too large.
func newNFA(root *node) *nfa {
	if size(root) > maxNFA {
		return nil
	}
	a := &nfa{states: make([]nfaState, 1), anchored: anchored(root), exact: !root.any(isApproximated)}
	a.start = a.compile(root, 0)
	a.classify()
	return a
}

// isApproximated reports whether an nfa cannot express the operator of n.
func isApproximated(n *node) bool {
	endsEarly := n.min > 1 && mayLoopEmpty(n)
	return endsEarly || n.op == opLook || n.greed == possessive || needsBacktracking(n)
}

func (a *nfa) add(s nfaState) int32 {
	a.states = append(a.states, s)
	return int32(len(a.states) - 1)
}

// compile returns a state that matches n and continues at next.
func (a *nfa) compile(n *node, next int32) int32 {
	switch {
	case n.op == opBackref || n.op == opGrapheme || isLongList(n):
		n = &node{op: opRepeat, subs: []*node{setNode(anyRune)}, max: -1}
	case n.op == opLook || n.assert == searchFrom:
		return next
	case n.op == opAssert:
		a.asserts = true
		a.finalEnd = a.finalEnd || n.assert == finalEnd
	}
	return a.compose(n, next, a.compile)
}

// compose is compile for the operators that all automata treat alike. part compiles their operands.
func (a *nfa) compose(n *node, next int32, part func(*node, int32) int32) int32 {
	switch n.op {
	case opSet, opAssert:
		return a.add(nfaState{node: n, next: next})
	case opAlternate:
		first := part(n.subs[0], next)
		for _, s := range n.subs[1:] {
			first = a.add(nfaState{next: first, other: part(s, next)})
		}
		return first
	case opRepeat:
		return a.repeat(n, next, part)
	}
	for _, s := range slices.Backward(n.subs) {
		next = part(s, next)
	}
	return next
}

func (a *nfa) repeat(n *node, next int32, part func(*node, int32) int32) int32 {
	optional := func(round int32) nfaState {
		if n.greed == lazy {
			return nfaState{next: next, other: round}
		}
		return nfaState{next: round, other: next}
	}
	first, body, least := next, n.subs[0], n.min
	if n.max < 0 {
		loop := a.add(nfaState{})
		round := part(body, loop)
		a.states[loop] = optional(round)
		if first = loop; least > 0 {
			first, least = round, least-1
		}
	}
	for range n.max - least {
		first = a.add(optional(part(body, first)))
	}
	for range least {
		first = part(body, first)
	}
	return first
}

// classify partitions the characters into equivalence classes, so that no part of the pattern distinguishes two characters of the same class.
func (a *nfa) classify() {
	var sets []set
	seen := map[*rune]bool{}
	use := func(s set) {
		if len(s) > 0 && !seen[&s[0]] {
			seen[&s[0]] = true
			sets = append(sets, s)
		}
	}
	for _, s := range a.states {
		switch n := s.node; {
		case n == nil:
		case n.op == opSet:
			use(n.set)
		case n.assert == wordEdge || n.assert == noWordEdge:
			use(boundWords())
		default:
			use(terminators)
			use(newline)
			use(carriageReturn)
		}
	}
	a.bounds = boundsOf(sets)
	a.classes = make([]int32, len(a.bounds))
	successors := []int32{0} // by class: the latest class that was split from it
	for _, s := range sets { // the members of s leave their classes for new ones
		firstNew := int32(len(successors))
		for i, k := 0, 0; i < len(s); i += 2 {
			if k = min(k+1, len(a.bounds)-1); a.bounds[k] != s[i] { // in a long set it mostly is the next bound
				k, _ = slices.BinarySearch(a.bounds, s[i])
			}
			for ; a.bounds[k] <= s[i+1]; k++ {
				if successors[a.classes[k]] < firstNew {
					successors[a.classes[k]] = int32(len(successors))
					successors = append(successors, 0)
				}
				a.classes[k] = successors[a.classes[k]]
			}
		}
	}
	numbers := make([]int32, len(successors)) // by class: 1 + its final number
	for k, class := range a.classes {
		if numbers[class] == 0 {
			a.samples = append(a.samples, a.bounds[k])
			numbers[class] = int32(len(a.samples))
		}
		a.classes[k] = numbers[class] - 1
	}
}

// boundsOf returns 0 and the characters at which one of sets begins or has ended, ascending. One set of Unicode often
// has most of them, so the longest set is merged in without being sorted again.
func boundsOf(sets []set) []rune {
	var longest set
	others := []rune{0}
	for _, s := range sets {
		if len(s) > len(longest) {
			s, longest = longest, s
		}
		for i := 0; i < len(s); i += 2 {
			others = append(others, s[i], s[i+1]+1)
		}
	}
	slices.Sort(others)
	bounds := make([]rune, 0, len(others)+len(longest))
	for i, bound := range longest {
		bound += rune(i % 2)
		for ; len(others) > 0 && others[0] < bound; others = others[1:] {
			bounds = append(bounds, others[0])
		}
		bounds = append(bounds, bound)
	}
	return slices.Compact(append(bounds, others...))
}

// classOf returns the class of r.
func (a *nfa) classOf(r rune) int32 {
	k, found := slices.BinarySearch(a.bounds, r)
	if !found {
		k--
	}
	return a.classes[k]
}

// contexts holds a sample character for each category of preceding character that assertions distinguish.
var contexts = [...]rune{' ', noRune, 'a', '\n', '\r', 0x85}

// contextOf returns the index in contexts of the category that r belongs to.
func (a *nfa) contextOf(r rune) int32 {
	switch {
	case !a.asserts:
		return 0
	case r == noRune:
		return 1
	case isBoundWord(r):
		return 2
	case r == '\n':
		return 3
	case r == '\r':
		return 4
	case r >= utf8.RuneSelf && terminators.has(r):
		return 5
	}
	return 0
}
