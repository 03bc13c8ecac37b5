package javaregex

import (
	"strings"
	"unsafe"
)

// Searcher finds the matches of a pattern. It caches state about the pattern between calls, so it is not safe for concurrent use. The offsets that it
// returns are valid until its next call.
type Searcher struct {
	*Regexp
	part, whole *Matcher // built on first use, like dfa
	dfa         *dfa
	dfaFirst    bool // the last text had no match, and the matcher was slow to find that out
	group       []int
}

// Searcher returns a new searcher for the pattern.
func (re *Regexp) Searcher() *Searcher {
	return &Searcher{Regexp: re, group: make([]int, 2*re.groups+2)}
}

// bytesIn returns the bytes of s without copying them. The caller must not modify them.
func bytesIn(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// Size estimates the memory of the searcher and its pattern, in bytes.
func (s *Searcher) Size() int {
	const fixed, perPart = 8 << 10, 512
	n := fixed + perPart*s.size
	if s.dfa != nil {
		n += s.dfa.bytes
	}
	return n
}

// decider returns the DFA that decides whether text contains a match. It returns nil if the pattern has no DFA or the DFA cannot be used for this text.
func (s *Searcher) decider(text string) *dfa {
	if s.dfa == nil {
		a := s.nfa()
		if a == nil {
			return nil
		}
		s.dfa = newDFA(a)
	}
	if s.dfa.finalEnd && endsLine(text) {
		return nil
	}
	return s.dfa
}

// lacksLiterals reports whether text lacks the literals that a match needs.
func (s *Searcher) lacksLiterals(text string) bool {
	if s.required == nil {
		return false
	}
	at, _ := s.required.Index(bytesIn(text), 0)
	return at < 0
}

// Match reports whether the pattern matches a part of text (Java's Matcher.find).
func (s *Searcher) Match(text string) (bool, error) {
	if s.onlyLiterals {
		return !s.lacksLiterals(text), nil
	}
	if s.prefixes == nil { // else the matcher has few places to try
		if d := s.decider(text); d != nil && d.exact {
			_, found := d.search(bytesIn(text), 0)
			return found, nil
		}
	}
	if s.begin(text) {
		if v := s.next(text, 0); v != Unsure {
			return v == Matched, nil
		}
	}
	if d := s.decider(text); d != nil {
		if _, found := d.search(bytesIn(text), 0); !found || d.exact {
			return found, nil
		}
	}
	return s.plainMatch(text)
}

// Find returns the byte offsets of the first match in text, or nil if there is no match. The result holds a start and an end offset for each group,
// beginning with group 0, the whole match. The offsets are -1 for a group that did not participate.
func (s *Searcher) Find(text string) ([]int, error) {
	if s.literal != "" {
		at := strings.Index(text, s.literal)
		if at < 0 {
			return nil, nil
		}
		s.group[0], s.group[1] = at, at+len(s.literal)
		return s.group, nil
	}
	if s.required != s.prefixes && s.lacksLiterals(text) {
		return nil, nil
	}
	if s.begin(text) {
		switch s.next(text, 0) {
		case Matched:
			return s.group, nil
		case NotMatched:
			return nil, nil
		}
	}
	if s.refutes(text, 0) {
		return nil, nil
	}
	return s.plainFind(s.group[:0], text)
}

// FullMatch is like Find, but the pattern must match all of text (Java's Matcher.matches).
func (s *Searcher) FullMatch(text string) ([]int, error) {
	if s.whole == nil {
		s.whole = s.wholeProgram().matcher()
	}
	if s.whole != nil {
		s.whole.b = bytesIn(text)
		switch s.whole.Match(s.group, 0, len(text)) {
		case Matched:
			return s.group, nil
		case NotMatched:
			return nil, nil
		}
	}
	if s.refutes(text, 0) {
		return nil, nil
	}
	return s.plainFullMatch(s.group[:0], text)
}

// Each calls f with the offsets of every match in text, from left to right, until f returns false. It finds the same matches as repeated calls of Java's
// Matcher.find, so an empty match may directly follow another match. f must not retain m.
func (s *Searcher) Each(text string, f func(m []int) bool) error {
	if s.required != s.prefixes && s.lacksLiterals(text) {
		return nil
	}
	done, at := 0, 0
	for usable := s.begin(text); usable; done++ {
		v := s.next(text, at)
		if v == Unsure {
			break
		}
		if v == NotMatched || !f(s.group) {
			return nil
		}
		if at = s.group[1]; at == s.group[0] {
			at = nextRune(bytesIn(text), at)
		}
		if at > len(text) {
			return nil
		}
	}
	if s.refutes(text, at) {
		return nil
	}
	return s.plainEach(text, func(m []int) bool {
		done--
		return done >= 0 || f(m)
	})
}

// Split appends to dst the parts of text between matches, as Java's Pattern.split(text, -1) does. It keeps empty parts at the end, and an empty
// match at the start does not split.
func (s *Searcher) Split(dst []string, text string) ([]string, error) {
	if s.literal != "" {
		for {
			piece, rest, found := strings.Cut(text, s.literal)
			dst = append(dst, piece)
			if !found {
				return dst, nil
			}
			text = rest
		}
	}
	from := 0
	err := s.Each(text, func(m []int) bool {
		if m[1] > 0 {
			dst = append(dst, text[from:m[0]])
			from = m[1]
		}
		return true
	})
	return append(dst, text[from:]), err
}

// refutes reports whether the DFA shows that no match begins at or after from.
func (s *Searcher) refutes(text string, from int) bool {
	d := s.decider(text)
	if d == nil {
		return false
	}
	_, found := d.search(bytesIn(text), from)
	return !found
}

// begin prepares the backtracking matcher for text. All matches in text share one work budget. It returns false if a Matcher cannot run the pattern.
func (s *Searcher) begin(text string) bool {
	if s.part == nil {
		if s.part = s.partProgram().matcher(); s.part == nil {
			return false
		}
	}
	s.part.b = bytesIn(text)
	s.part.begin(0, len(text))
	return true
}

// next finds the first match at or after the given position. It runs the backtracking matcher at each position where a match can begin, which is fastest
// as long as attempts succeed or fail early. Once the attempts have cost more than a DFA scan would, it uses the DFA to decide whether any match remains
// and to skip text that cannot contain one.
func (s *Searcher) next(text string, at int) Verdict {
	m, b := s.part, bytesIn(text)
	from, budget, decided := at, m.budget, false
	for slow := s.dfaFirst; ; {
		if slow && !decided {
			decided = true
			if d := s.decider(text); d != nil {
				var found bool
				at, found = d.search(b, at)
				if s.dfaFirst = !found; !found {
					return NotMatched
				}
			}
		}
		if at = s.candidate(b, at); at < 0 {
			return NotMatched
		}
		if v := m.attempt(s.group, at); v != NotMatched {
			return v
		}
		const allowance, perByte = 8 * retryCost, 4
		if s.anchored {
			s.dfaFirst = !decided && budget-m.budget > allowance+perByte*len(b)
			return NotMatched
		}
		if at = m.afterFailure(at); at > len(b) {
			return NotMatched
		}
		slow = budget-m.budget > allowance+perByte*(at-from)
	}
}

// candidate returns the first position in b where a match may begin, or -1 if there is none. The search starts at the given offset.
func (s *Searcher) candidate(b []byte, at int) int {
	switch first := s.part.first; {
	case s.anchored:
		if at > 0 {
			return -1
		}
	case s.prefixes != nil:
		at, _ = s.prefixes.Index(b, at)
	case first != nil:
		for at < len(b) && (!first[b[at]] || insideRune(b, at)) {
			at++
		}
		if at == len(b) {
			return -1
		}
	}
	return at
}
