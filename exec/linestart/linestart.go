// Package linestart decides whether a line begins with a match of a regular expression in Go's syntax. It gives the
// answers of package regexp, but is fast enough to be asked about every line of a log.
//
// Read Pattern first.
package linestart

import (
	"encoding/binary"
	"regexp"
	"sync"
	"sync/atomic"
	"unicode/utf8"
)

// Pattern is a compiled pattern. It is safe for concurrent use.
type Pattern struct {
	plain   *regexp.Regexp
	dfa     func() *dfa
	usual   atomic.Pointer[shape]
	matches atomic.Uint32
}

// Compile returns the pattern that matches the lines which begin with a match of expr.
func Compile(expr string) (*Pattern, error) {
	plain, err := regexp.Compile("^(?:" + expr + ")")
	if err != nil {
		return nil, err
	}
	return &Pattern{plain: plain, dfa: sync.OnceValue(func() *dfa { return newDFA(plain.String()) })}, nil
}

// relearnAfter is the number of matches after which a Pattern replaces its shape.
const relearnAfter = 256

// Match reports whether line begins with a match.
func (p *Pattern) Match(line []byte) bool {
	d := p.dfa()
	switch d.run(line) {
	case rejected:
		return false
	case unbuilt:
		return p.plain.Match(line)
	}
	if p.matches.Add(1)%relearnAfter == 1 {
		p.usual.Store(d.shapeOf(line))
	}
	return true
}

// Excludes reports whether the first byte of a line proves that it does not match.
func (p *Pattern) Excludes(first byte) bool {
	d := p.dfa()
	return first < utf8.RuneSelf && d.next(initial, first) == rejected
}

// shapeBytes is the length of a shape.
const shapeBytes = 32

// shape has a range of ASCII bytes for each of the first positions of a line. All lines within these ranges take the
// same path through the DFA to a match. The entries of a log mostly have one shape.
type shape [shapeBytes / 8]ranges

// ranges describes eight positions, with one byte of each word.
type ranges struct {
	low, high uint64 // high has the top bit set
	used      uint64 // the top bit of the positions that count
}

// misses returns zero if the eight bytes of b are within the ranges. A byte beyond ASCII may disturb the result for
// the later ones, but then it is a miss itself, or they do not count.
func (r *ranges) misses(b []byte) uint64 {
	x := binary.LittleEndian.Uint64(b)
	return (x | (x - r.low) | ^(r.high - x)) & r.used
}

// Resembles reports whether the first line of text begins like a line that matched before, which proves that it
// matches too. It is several times faster than Match, and the end of the line need not be known.
func (p *Pattern) Resembles(text []byte) bool {
	s := p.usual.Load()
	if s == nil || len(text) < shapeBytes {
		return false
	}
	b := (*[shapeBytes]byte)(text)
	return s[0].misses(b[:])|s[1].misses(b[8:])|s[2].misses(b[16:])|s[3].misses(b[24:]) == 0
}

// shapeOf returns the shape of a matching line, or nil if its match is not decided by a few ASCII bytes.
func (d *dfa) shapeOf(line []byte) *shape {
	s, from := &shape{}, initial
	for i, c := range line[:min(len(line), shapeBytes)] {
		if !fitsShape(c) {
			break
		}
		to, low, high := d.next(from, c), c, c
		for fitsShape(low-1) && d.next(from, low-1) == to {
			low--
		}
		for fitsShape(high+1) && d.next(from, high+1) == to {
			high++
		}
		r, shift := &s[i/8], i%8*8
		r.low |= uint64(low) << shift
		r.high |= uint64(high|0x80) << shift
		r.used |= 0x80 << shift
		if from = to; to == accepted {
			return s
		}
	}
	return nil
}

func fitsShape(c byte) bool { return c < utf8.RuneSelf && c != '\n' && c != '\r' }
