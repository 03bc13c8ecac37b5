// Package linestart decides whether a line begins with a match of a regular expression. For Go's syntax it gives the
// answers of package regexp, but is fast enough to be asked about every line of a log. Only what that package refuses
// is read in Java's syntax, because stored patterns rely on Go's meaning.
//
// Read Pattern first.
package linestart

import (
	"encoding/binary"
	"regexp"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/ansi"
)

// Pattern is a compiled pattern. It is safe for concurrent use.
type Pattern struct {
	// SkipsColours makes the DFA pass over colour codes, which spares the caller removing them from the lines that
	// match. Set it before the first Match.
	SkipsColours bool

	plain   *regexp.Regexp
	java    *javaPattern // set instead of plain
	dfa     func() *dfa
	usual   atomic.Pointer[shape]
	matches atomic.Uint32
}

// latest is the last pattern in Go's syntax that was compiled. A statement compiles that of its table a dozen times.
var latest atomic.Pointer[Pattern]

// Compile returns the pattern that matches the lines which begin with a match of expr.
func Compile(expr string) (*Pattern, error) {
	anchored := "^(?:" + expr + ")"
	if known := latest.Load(); known != nil && known.plain.String() == anchored {
		return &Pattern{plain: known.plain, dfa: known.dfa}, nil
	}
	plain, err := regexp.Compile(anchored)
	if err == nil {
		p := &Pattern{plain: plain, dfa: sync.OnceValue(func() *dfa { return newDFA(anchored) })}
		latest.Store(p)
		return p, nil
	}
	java, err := compileJava(expr)
	if err != nil {
		return nil, err
	}
	return &Pattern{java: java, dfa: sync.OnceValue(undecided)}, nil
}

// relearnAfter is the number of matches after which a Pattern replaces its shape.
const relearnAfter = 256

// Match reports whether line begins with a match.
func (p *Pattern) Match(line []byte) bool {
	d := p.dfa()
	switch d.run(line, p.SkipsColours) {
	case rejected:
		return false
	case unbuilt:
		if p.java != nil {
			return p.java.match(line)
		}
		return p.plain.Match(line)
	}
	if p.matches.Add(1)%relearnAfter == 1 {
		p.usual.Store(d.shapeOf(line, p.SkipsColours))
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
type shape struct {
	low, high [shapeBytes / 8]uint64 // a byte for each position; high has the top bit set
	used      [shapeBytes / 8]uint64 // the top bit of the positions that count
	indents   [256]bool              // the space and the tab, unless a match may begin with them
}

// misses returns zero if the bytes of word i of b are within their ranges. A byte beyond ASCII may disturb the result
// for the later ones, but then it is a miss itself, or they do not count.
func (s *shape) misses(b *[shapeBytes]byte, i int) uint64 {
	x := binary.LittleEndian.Uint64(b[8*i:])
	return (x | (x - s.low[i]) | ^(s.high[i] - x)) & s.used[i]
}

func (s *shape) fits(b *[shapeBytes]byte) bool {
	return s.misses(b, 0)|s.misses(b, 1)|s.misses(b, 2)|s.misses(b, 3) == 0
}

// Resembles reports whether the first line of text begins like a line that matched before, which proves that it
// matches too. It is several times faster than Match, and the end of the line need not be known.
func (p *Pattern) Resembles(text []byte) bool {
	s := p.usual.Load()
	return s != nil && len(text) >= shapeBytes && s.fits((*[shapeBytes]byte)(text))
}

// AppendObvious examines the lines of text that follow the bytes at the offsets in breaks. It appends the start of each
// one that Resembles a match, and skips indented ones that cannot match. It stops at any other line, and returns the
// breaks from there on. starts must have room for all breaks, and may end where they begin in memory, or earlier.
func (p *Pattern) AppendObvious(starts []uint32, text []byte, breaks []uint32) (_, rest []uint32) {
	s := p.usual.Load()
	if s == nil {
		return starts, breaks
	}
	read, written := s.obvious(starts[len(starts):][:len(breaks)], text, breaks)
	return starts[:len(starts)+written], breaks[read:]
}

func (s *shape) obviousGo(starts []uint32, text []byte, breaks []uint32) (read, written int) {
	for i, last := range breaks {
		switch line := text[last+1:]; {
		case len(line) < shapeBytes:
			return i, written
		case s.indents[line[0]]:
		case s.fits((*[shapeBytes]byte)(line)):
			starts[written] = last + 1
			written++
		default:
			return i, written
		}
	}
	return len(breaks), written
}

// shapeOf returns the shape of a matching line, or nil if its match is not decided by a few ASCII bytes.
func (d *dfa) shapeOf(line []byte, skipsColours bool) *shape {
	s, from := &shape{}, initial
	for _, c := range []byte(" \t") {
		s.indents[c] = d.next(initial, c) == rejected
	}
	codeEnd := 0
	for i, c := range line[:min(len(line), shapeBytes)] {
		if !fitsShape(c) {
			break
		}
		if skipsColours && i >= codeEnd {
			codeEnd = i + ansi.CodeLength(line[i:])
		}
		if i < codeEnd && ansi.IsParameter(c) {
			s.allow(i, ansi.FirstParameter, ansi.LastParameter)
			continue
		}
		if i < codeEnd {
			s.allow(i, c, c)
			continue
		}
		to, low, high := d.next(from, c), c, c
		for fitsShape(low-1) && d.next(from, low-1) == to {
			low--
		}
		for fitsShape(high+1) && d.next(from, high+1) == to {
			high++
		}
		if skipsColours && low <= ansi.Escape[0] && high > ansi.Escape[0] { // another line could have a code here
			low = ansi.Escape[0] + 1
		}
		s.allow(i, low, high)
		if from = to; to == accepted {
			return s
		}
	}
	return nil
}

// allow sets the range of the bytes at position i.
func (s *shape) allow(i int, low, high byte) {
	word, shift := i/8, i%8*8
	s.low[word] |= uint64(low) << shift
	s.high[word] |= uint64(high|0x80) << shift
	s.used[word] |= 0x80 << shift
}

func fitsShape(c byte) bool { return c < utf8.RuneSelf && c != '\n' && c != '\r' }
