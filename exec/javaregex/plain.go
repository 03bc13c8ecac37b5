package javaregex

import (
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dlclark/regexp2/v2"

	"github.com/winnowdb/winnow/exec/textsearch"
)

// This file runs a pattern on Go's regexp or on regexp2, for strings on which a Searcher gives up. A few constructs have Java's meaning in Go's engine
// only for some strings: $ before a final line terminator, ^ and $ with the flag m next to \r, and \b next to non-ASCII letters. Other strings go to
// regexp2.

// These constants limit the time and stack size of one match on the backtracking engine. A match that exceeds them fails with ErrTooHard.
const (
	matchTimeout = 500 * time.Millisecond
	matchStack   = 1 << 20 // integers
)

// linearEngine is a pattern compiled for Go's regexp package, which matches in linear time.
type linearEngine struct {
	*regexp.Regexp
	need subjects
}

// linearEngine compiles the pattern for Go's regexp package. The two arguments are added to the pattern as a prefix and a suffix. It returns nil if that
// package cannot run the pattern.
func (re *Regexp) linearEngine(before, after string) *linearEngine {
	e := emit(re.root, re.groups, true)
	if !e.ok {
		return nil
	}
	compiled, err := regexp.Compile(before + string(e.out) + after)
	if err != nil { // too large for it
		return nil
	}
	return &linearEngine{compiled, e.need}
}

// backtracking compiles the pattern for regexp2. The two arguments are added to the pattern as a prefix and a suffix. It returns nil if compilation
// fails.
func (re *Regexp) backtracking(before, after string) *regexp2.Regexp {
	text := before + string(emit(re.root, re.groups, false).out) + after
	slow, err := regexp2.Compile(text, regexp2.OptionMaxBacktrackingStackSize(matchStack))
	if err != nil {
		return nil
	}
	slow.MatchTimeout = matchTimeout
	return slow
}

// suits reports whether e is non-nil and gives the same results as Java for s.
func (e *linearEngine) suits(s string) bool {
	if e == nil {
		return false
	}
	if e.need.noFinalTerminator && (endsLine(s) || e.need.lines && s == "") {
		return false
	}
	if e.need.plainLines && strings.ContainsAny(s, "\r\u0085\u2028\u2029") {
		return false
	}
	return !e.need.ascii || textsearch.ASCIIPrefix(bytesIn(s)) == len(s)
}

// endsLine reports whether s ends with one of Java's line terminators.
func endsLine(s string) bool {
	if s == "" {
		return false
	}
	switch last := s[len(s)-1]; {
	case last == '\n' || last == '\r':
		return true
	case last < utf8.RuneSelf:
		return false
	}
	return strings.HasSuffix(s, "\u0085") || strings.HasSuffix(s, "\u2028") || strings.HasSuffix(s, "\u2029")
}

// plainMatch is the fallback for Searcher.Match. It uses Go's regexp or regexp2.
func (re *Regexp) plainMatch(s string) (bool, error) {
	if fast := re.fast(); fast.suits(s) {
		return fast.MatchString(s), nil
	}
	slow := re.slow()
	if slow == nil {
		return false, ErrTooHard
	}
	var ok bool
	err := bounded(func() (err error) {
		ok, err = slow.MatchString(s)
		return err
	})
	return ok, err
}

// plainFind is the fallback for Searcher.Find. It uses Go's regexp or regexp2, and appends the offsets to dst.
func (re *Regexp) plainFind(dst []int, s string) ([]int, error) {
	return re.firstMatch(dst, s, re.fast(), re.slow)
}

// plainFullMatch is the fallback for Searcher.FullMatch. It uses Go's regexp or regexp2, and appends the offsets to dst.
func (re *Regexp) plainFullMatch(dst []int, s string) ([]int, error) {
	return re.firstMatch(dst, s, re.fastFull(), re.slowFull)
}

func (re *Regexp) firstMatch(dst []int, s string, fast *linearEngine, backtracking func() *regexp2.Regexp) ([]int, error) {
	if fast.suits(s) && !re.looping {
		m := fast.FindStringSubmatchIndex(s)
		if m == nil {
			return nil, nil
		}
		return append(dst, m...), nil
	}
	slow := backtracking()
	if slow == nil {
		return nil, ErrTooHard
	}
	var m *regexp2.Match
	err := bounded(func() (err error) {
		m, err = slow.FindStringMatch(s)
		return err
	})
	if err != nil || m == nil {
		return nil, err
	}
	return re.offsets(dst, m), nil
}

// plainEach is the fallback for Searcher.Each. It uses Go's regexp or regexp2.
func (re *Regexp) plainEach(s string, f func(m []int) bool) error {
	switch fast := re.fast(); {
	case !fast.suits(s) || re.looping || re.leftward && re.nullable:
		return re.eachBacktracking(s, f)
	case re.leftward:
		for _, m := range fast.FindAllStringSubmatchIndex(s, -1) {
			if !f(m) {
				break
			}
		}
	default:
		fast.each(s, f)
	}
	return nil
}

// each finds all matches in s. The pattern must have no lookbehind.
func (e *linearEngine) each(s string, f func(m []int) bool) {
	for at := 0; at <= len(s); {
		m := e.FindStringSubmatchIndex(s[at:])
		if m == nil {
			return
		}
		for i := range m {
			if m[i] >= 0 {
				m[i] += at
			}
		}
		if !f(m) {
			return
		}
		at = m[1]
		if m[0] == m[1] {
			_, n := utf8.DecodeRuneInString(s[at:])
			at += max(n, 1)
		}
	}
}

func (re *Regexp) eachBacktracking(s string, f func(m []int) bool) error {
	slow := re.slow()
	if slow == nil {
		return ErrTooHard
	}
	var buf []int
	passed := 0 // matches that f has got, also in the first run
	return bounded(func() error {
		start := time.Now()
		m, err := slow.FindStringMatch(s)
		for i := 0; err == nil && m != nil; i++ {
			if i == passed {
				passed++
				if buf = re.offsets(buf[:0], m); !f(buf) {
					return nil
				}
			}
			if time.Since(start) > matchTimeout { // the bound is for the whole text
				return ErrTooHard
			}
			m, err = slow.FindNextMatch(m)
		}
		return err
	})
}

// offsets appends the start and end offsets of each group of m to dst. If a group matched several times, its last match is used.
func (re *Regexp) offsets(dst []int, m *regexp2.Match) []int {
	for i, g := range m.Groups() {
		if i > re.groups {
			break
		}
		if len(g.Captures) == 0 {
			dst = append(dst, -1, -1)
			continue
		}
		start, n := g.ByteRange()
		dst = append(dst, start, start+n)
	}
	return dst
}

// bounded runs a search on the backtracking engine and retries it once if it exceeds its limits. It returns ErrTooHard if both attempts fail. A single
// timeout is not conclusive, because the clock keeps running while the process is suspended.
func bounded(search func() error) error {
	for range 2 {
		if search() == nil {
			return nil
		}
	}
	return ErrTooHard
}
