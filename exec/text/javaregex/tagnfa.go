package javaregex

import (
	"slices"
	"unicode/utf8"
)

// tagNFA is an nfa that also locates groups: a branch prefers next to other, as Java does, and two more kinds of states
// exist. A state with a capture node sets the tag in other. A state with a look-around has the start of its body there.
type tagNFA struct {
	nfa
	want func(group int) bool

	// Facts about each state.
	ascii     []asciiSet // the members of its set
	tagsAhead []bool     // a path from it sets a tag
	peeks     []bool     // a path from it may look at the previous character before it reads one

	contextSets []set // all that assertions and look-behinds ask about a character
}

// tag is the index of an offset in a match, times two. It is odd if the offset is that of the end of the text, not the
// current one.
type tag = int32

// asciiSet has a bit for each ASCII character.
type asciiSet [2]uint64

func asciiOf(s set) (out asciiSet) {
	for i := 0; i < len(s); i += 2 {
		for r := s[i]; r <= min(s[i+1], utf8.RuneSelf-1); r++ {
			out[r/64] |= 1 << (r % 64)
		}
	}
	return out
}

func (s *asciiSet) has(r rune) bool { return uint32(r) < utf8.RuneSelf && s[r/64]>>(r%64)&1 == 1 }

// narrow keeps the characters that are in t if member is true, and the others if not.
func (s *asciiSet) narrow(t asciiSet, member bool) {
	if !member {
		t = asciiSet{^t[0], ^t[1]}
	}
	*s = asciiSet{s[0] & t[0], s[1] & t[1]}
}

// newTagNFA returns the automaton for matches that begin at the start of a text and, if full is set, reach its end. It
// returns nil if the pattern needs backtracking.
func newTagNFA(re *Regexp, full bool, want func(group int) bool) *tagNFA {
	if re.looping || re.size > maxCode || re.root.any(needsBacktracking) {
		return nil
	}
	a := &tagNFA{nfa: nfa{states: make([]nfaState, 1)}, want: want}
	if full {
		a.start = a.add(nfaState{node: &node{op: opAssert, assert: textEnd}})
	}
	a.start = a.compile(re.root, a.start)
	a.classify()
	a.analyse()
	return a
}

func needsBacktracking(n *node) bool {
	switch n.op {
	case opAtomic, opBackref, opGrapheme:
		return true
	case opList:
		return isLongList(n)
	case opAssert:
		return n.assert == searchFrom
	case opRepeat:
		return n.greed == possessive && (n.max >= 0 || n.subs[0].op != opSet)
	case opLook:
		nests := n.subs[0].any(func(s *node) bool {
			return s.op == opLook || s.op == opCapture || s.greed == possessive
		})
		return nests || n.behind() && n.subs[0].op != opSet
	}
	return false
}

// compile returns a state that matches n and continues at next.
func (a *tagNFA) compile(n *node, next int32) int32 {
	switch n.op {
	case opCapture:
		if !a.want(n.group) {
			return a.compile(n.subs[0], next)
		}
		end := a.add(nfaState{node: n, next: next, other: tag(4*n.group + 2)})
		return a.add(nfaState{node: n, next: a.compile(n.subs[0], end), other: tag(4 * n.group)})
	case opLook:
		return a.add(nfaState{node: n, next: next, other: a.compile(n.subs[0], 0)})
	case opRepeat:
		if takesAll := n.max < 0 && n.greed != lazy && slices.Equal(n.subs[0].set, anyRune); takesAll {
			if end, ok := a.atEnd(next); ok { // the rest of the text need not be read
				return a.compile(&node{op: opRepeat, subs: n.subs, min: n.min, max: n.min}, end)
			}
		}
		if n.greed == possessive {
			next = a.compile(&node{op: opLook, ahead: true, negative: true, subs: n.subs}, next)
		}
	}
	return a.compose(n, next, a.compile)
}

// atEnd returns a state that accepts at once and sets the tags that id would set at the end of the text. ok is false if
// id is not certain to accept there.
func (a *tagNFA) atEnd(id int32) (_ int32, ok bool) {
	switch s := a.states[id]; {
	case s.node == nil:
		return 0, id == 0
	case s.node.op == opAssert && (s.node.assert == textEnd || s.node.assert == finalEnd):
		return a.atEnd(s.next)
	case s.node.op == opCapture:
		if next, ok := a.atEnd(s.next); ok {
			return a.add(nfaState{node: s.node, next: next, other: s.other | 1}), true
		}
	}
	return 0, false
}

func (a *tagNFA) analyse() {
	a.ascii = make([]asciiSet, len(a.states))
	use := func(sets ...set) {
		for _, s := range sets {
			if !slices.ContainsFunc(a.contextSets, func(t set) bool { return slices.Equal(s, t) }) {
				a.contextSets = append(a.contextSets, s)
			}
		}
	}
	for id, s := range a.states {
		switch n := s.node; {
		case n == nil:
		case n.op == opSet:
			a.ascii[id] = asciiOf(n.set)
		case n.behind():
			use(n.subs[0].set)
		case n.assert == wordEdge || n.assert == noWordEdge:
			use(boundWords())
		case n.assert != textStart && n.assert != textEnd:
			use(terminators, newline, carriageReturn)
		}
	}
	a.tagsAhead = a.reaching(true, func(n *node) bool { return n.op == opCapture })
	a.peeks = a.reaching(false, func(n *node) bool { return n.op == opLook || n.op == opAssert })
}

// reaching reports for each state whether a path leads from it to a goal. If reads is false, the path must not read.
func (a *tagNFA) reaching(reads bool, goal func(*node) bool) []bool {
	out := make([]bool, len(a.states))
	for changed := true; changed; {
		changed = false
		for id, s := range a.states {
			reaches := out[s.next]
			if s.node == nil {
				reaches = reaches || out[s.other]
			} else {
				reaches = goal(s.node) || reaches && (reads || s.node.op != opSet)
			}
			changed = changed || reaches != out[id]
			out[id] = reaches
		}
	}
	return out
}
