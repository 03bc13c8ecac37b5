package javaregex

import (
	"strings"
	"sync"
	"unsafe"
)

// Searcher finds the matches of a pattern. It caches state about the pattern between calls, so it is not safe for concurrent use. The offsets that it
// returns are valid until its next call.
type Searcher struct {
	*Regexp
	// Pause, if set, is called now and then during a long search. It may end the search with a panic.
	Pause func()

	part, whole *Matcher // built on first use, like dfa
	dfa         *dfa
	sets        *literalSets
	dfaFirst    bool   // the last text had no match, and the matcher was slow to find that out
	lastMissed  bool   // the last text that Match gave to the DFA had no match
	place       [4]int // the offsets of a literal or of a run of a class, which may also be group 1

	runs   func() *classRuns   // returns nil if the pattern is more than a class
	filter func() *startFilter // may return nil
	starts *startFilter        // the filter, once it has marked the text at hand
	masked int                 // the length of the longest text that runs or filter has buffers for
}

// Searcher returns a new searcher for the pattern.
func (re *Regexp) Searcher() *Searcher {
	s := &Searcher{Regexp: re}
	s.runs = sync.OnceValue(func() *classRuns { return newClassRuns(re) })
	s.filter = sync.OnceValue(func() *startFilter { return newStartFilter(re) })
	return s
}

func (s *Searcher) matcher(p *program) *Matcher {
	m := &Matcher{program: p, slots: make([]int, p.allSlots), steps: maxSteps}
	m.group = m.slots[:p.groupSlots]
	m.pause = func() {
		if s.Pause != nil {
			s.Pause()
		}
	}
	m.forget()
	return m
}

// bytesIn returns the bytes of s without copying them. The caller must not modify them.
func bytesIn(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// Size estimates the memory of the searcher and its pattern, in bytes.
func (s *Searcher) Size() int {
	const fixed, perPart, perListed, perMasked = 8 << 10, 512, 16, 16
	n := fixed + perPart*s.size + perListed*s.listed + perMasked*s.masked
	if s.dfa != nil {
		n += s.dfa.bytes
	}
	if m := s.part; m != nil {
		n += 8*m.words + cap(m.retries)*int(unsafe.Sizeof(retry{}))
	}
	return n
}

// Trim frees the memory that a hard text has needed.
func (s *Searcher) Trim() {
	for _, m := range [...]*Matcher{s.part, s.whole} {
		if m != nil && m.remembers {
			m.forget()
		}
	}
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

func (s *Searcher) literals() *literalSets {
	if s.sets == nil {
		s.sets = s.literalSets()
	}
	return s.sets
}

// lacksLiterals reports whether text lacks the literals that a match needs.
func (s *Searcher) lacksLiterals(text string) bool {
	if s.literals().required == nil {
		return false
	}
	at, _ := s.literals().required.Index(bytesIn(text), 0)
	return at < 0
}

// Match reports whether the pattern matches a part of text (Java's Matcher.find).
func (s *Searcher) Match(text string) (bool, error) {
	if s.literals().onlyLiterals {
		return !s.lacksLiterals(text), nil
	}
	if s.literals().prefixes == nil { // else the matcher has few places to try
		if d := s.decider(text); d != nil && d.exact {
			if s.lastMissed && s.lacksStart(text) { // the DFA finds an early match sooner than the filter
				return false, nil
			}
			_, found := d.search(bytesIn(text), 0)
			s.lastMissed = !found
			return found, nil
		}
	}
	s.begin(text)
	v := s.next(text, 0, false)
	if v == Unsure {
		return false, s.tooHard(text)
	}
	return v == Matched, nil
}

// Find returns the byte offsets of the first match in text, or nil if there is no match. The result holds a start and an end offset for each group,
// beginning with group 0, the whole match. The offsets are -1 for a group that did not participate.
func (s *Searcher) Find(text string) ([]int, error) {
	if s.literal != "" {
		at := strings.Index(text, s.literal)
		if at < 0 {
			return nil, nil
		}
		s.place = [4]int{at, at + len(s.literal)}
		return s.place[:2], nil
	}
	if s.literals().required != s.literals().prefixes && s.lacksLiterals(text) {
		return nil, nil
	}
	return s.FindDirectly(text)
}

// FindDirectly is like Find, but does not first check that text has the literals that a match needs. For an anchored
// pattern with many alternatives, deriving those literals costs more than thousands of searches.
func (s *Searcher) FindDirectly(text string) ([]int, error) {
	s.begin(text)
	return s.result(s.part, s.next(text, 0, true), text)
}

func (s *Searcher) result(m *Matcher, v Verdict, text string) ([]int, error) {
	switch v {
	case Matched:
		return m.group, nil
	case NotMatched:
		return nil, nil
	}
	return nil, s.tooHard(text)
}

// FullMatch is like Find, but the pattern must match all of text (Java's Matcher.matches).
func (s *Searcher) FullMatch(text string) ([]int, error) {
	if s.whole == nil {
		s.whole = s.matcher(s.wholeProgram())
	}
	m := s.whole
	m.begin(text)
	v := m.attempt(0)
	if v == Unsure {
		if s.earliest(text, 0) != 0 {
			return nil, nil
		}
		m.remember()
		v = m.attempt(0)
	}
	if v == Unsure {
		v = m.simulate(0)
	}
	return s.result(m, v, text)
}

// Each calls f with the offsets of every match in text, from left to right, until f returns false. It finds the same matches as repeated calls of Java's
// Matcher.find, so an empty match may directly follow another match. f must not retain m.
func (s *Searcher) Each(text string, f func(m []int) bool) error {
	if runs, ok := s.findRuns(text); ok {
		for ; len(runs) > 0; runs = runs[2:] {
			from, to := int(runs[0]), int(runs[1])
			if s.place = [4]int{from, to, from, to}; !f(s.place[:2*s.groups+2]) {
				break
			}
		}
		return nil
	}
	return s.EachFrom(text, 0, f)
}

// EachFrom is like Each, but begins the search at a byte offset, and looks for no match before f has asked for it.
func (s *Searcher) EachFrom(text string, at int, f func(m []int) bool) error {
	if s.literals().required != s.literals().prefixes && s.lacksLiterals(text) {
		return nil
	}
	s.begin(text)
	s.part.resume = at
	for at <= len(text) {
		m, err := s.result(s.part, s.next(text, at, true), text)
		if m == nil || !f(m) {
			return err
		}
		if at = m[1]; at == m[0] {
			at = nextRune(bytesIn(text), at)
		}
	}
	return nil
}

// findRuns returns the starts and ends of all matches in text, if the pattern only repeats a class and text is not huge.
func (s *Searcher) findRuns(text string) (runs []int32, ok bool) {
	c := s.runs()
	if c == nil || len(text) > maxMaskedText {
		return nil, false
	}
	s.masked = max(s.masked, len(text))
	return c.find(text), true
}

// Split calls add with the parts of text between matches, as Java's Pattern.split(text, -1) does. It keeps empty parts at the end, and an empty
// match at the start does not split.
func (s *Searcher) Split(text string, add func(string)) error {
	if s.literal != "" {
		for {
			piece, rest, found := strings.Cut(text, s.literal)
			add(piece)
			if !found {
				return nil
			}
			text = rest
		}
	}
	from := 0
	err := s.Each(text, func(m []int) bool {
		if m[1] > 0 {
			add(text[from:m[0]])
			from = m[1]
		}
		return true
	})
	add(text[from:])
	return err
}

// earliest returns the DFA's lower bound on the start of a match at or after from, or -1 if there is no such match.
func (s *Searcher) earliest(text string, from int) int {
	d := s.decider(text)
	if d == nil {
		return from
	}
	at, found := d.search(bytesIn(text), from)
	if s.dfaFirst = !found; !found {
		return -1
	}
	return at
}

// begin prepares the backtracking matcher for text.
func (s *Searcher) begin(text string) {
	if s.part == nil {
		s.part = s.matcher(s.partProgram())
	}
	s.part.begin(text)
	s.starts = nil
}

// next finds the first match at or after from, and its groups if locate is set. It runs the backtracking matcher at
// each position where a match can begin, which is fastest as long as attempts succeed or fail early. Once they have
// cost more than a DFA scan would, the DFA decides whether any match remains, and skips text that cannot contain one.
func (s *Searcher) next(text string, from int, locate bool) Verdict {
	const allowance, perByte = 8 * retryCost, 4
	m, b := s.part, bytesIn(text)
	budget, earliest := m.budget, -1
	if s.dfaFirst { // it skips nothing yet, because the steps for a text must not depend on earlier texts
		if s.lacksStart(text) {
			return NotMatched
		}
		if earliest = s.earliest(text, from); earliest < 0 {
			return NotMatched
		}
	}
	for at := from; at <= len(b); {
		if at = s.candidate(b, at); at < 0 {
			break
		}
		v := m.attempt(at)
		switch {
		case v == Matched:
			return v
		case v == NotMatched && s.anchored:
			s.dfaFirst = earliest < 0 && budget-m.budget > allowance+perByte*len(b)
			return v
		case v == NotMatched:
			at = m.afterFailure(at)
			if s.starts == nil { // a match at the first candidate is found sooner without the filter
				if s.starts = s.markStarts(text); s.starts != nil {
					continue
				}
			}
			if isQuick := !m.remembers && budget-m.budget <= allowance+perByte*(at-from); isQuick {
				continue
			}
		}
		if earliest < 0 {
			if earliest = s.earliest(text, from); earliest < 0 {
				break
			}
		}
		at = max(at, earliest)
		switch {
		case v != Unsure:
		case !locate && s.decider(text) != nil && s.dfa.exact:
			return Matched
		case m.remembers:
			return m.simulate(at)
		default:
			m.remember()
		}
	}
	return NotMatched
}

// markStarts returns the filter with the possible starts in text, or nil if there is none or it does not pay.
func (s *Searcher) markStarts(text string) *startFilter {
	if s.anchored || len(text) > maxMaskedText || s.literals().prefixes != nil {
		return nil
	}
	f := s.filter()
	if f != nil {
		f.mark(text)
		s.masked = max(s.masked, len(text))
	}
	return f
}

// lacksStart reports whether the filter rules out a match in text.
func (s *Searcher) lacksStart(text string) bool {
	const shortText = 24 // a DFA reads it in the time that the filter needs
	if len(text) <= shortText {
		return false
	}
	f := s.markStarts(text)
	return f != nil && f.next(bytesIn(text), 0) < 0
}

// candidate returns the first position in b where a match may begin, or -1 if there is none. The search starts at the given offset.
func (s *Searcher) candidate(b []byte, at int) int {
	switch first := s.part.first; {
	case s.anchored:
		if at > 0 {
			return -1
		}
	case s.starts != nil:
		at = s.starts.next(b, at)
	case s.literals().prefixes != nil:
		behind := s.sets.behind
		if at, _ = s.sets.prefixes.Index(b, max(at-behind, 0)); at < 0 || at+behind > len(b) {
			return -1
		}
		at += behind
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
