package logsearch

import (
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/javaregex"
)

// Matcher applies a Pattern in this process, without its Invert. It is not safe for concurrent use.
type Matcher struct {
	searchers []*javaregex.Searcher
	perl      bool
}

// Matcher returns an error if p is not valid.
func (p Pattern) Matcher() (*Matcher, error) {
	expressions, err := p.expressions(true, true)
	if err != nil {
		return nil, err
	}
	m := &Matcher{perl: p.Syntax == Perl}
	for _, text := range expressions {
		re, err := javaregex.Compile(text, 0)
		if err != nil {
			return nil, err
		}
		m.searchers = append(m.searchers, re.Searcher())
	}
	return m, nil
}

// Match reports whether a record has a match.
func (m *Matcher) Match(record string) (bool, error) {
	for _, s := range m.searchers {
		if found, err := s.Match(record); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// Each calls f for the matches in a line that are not empty, from left to right.
func (m *Matcher) Each(line string, f func(start, end int)) error {
	if m.perl && len(m.searchers) == 1 {
		kept := max(0, m.searchers[0].GroupIndex(keptGroup))
		return m.searchers[0].Each(line, func(groups []int) bool {
			if start := max(groups[0], groups[2*kept]); start < groups[1] {
				f(start, groups[1])
			}
			return true
		})
	}
	for from := 0; from < len(line); {
		start, end, err := m.longest(line, from)
		if err != nil {
			return err
		}
		if start < end {
			f(start, end)
		}
		_, size := utf8.DecodeRuneInString(line[start:])
		from = max(end, start+size)
	}
	return nil
}

// longest returns the longest of the matches that begin first, or else the end of the line.
func (m *Matcher) longest(line string, from int) (start, end int, _ error) {
	start, end = len(line), len(line)
	for _, s := range m.searchers {
		a, b, err := s.Longest(line, from)
		if err != nil {
			return 0, 0, err
		}
		if isBetter := a < start || a == start && b > end; a >= 0 && isBetter {
			start, end = a, b
		}
	}
	return start, end, nil
}
