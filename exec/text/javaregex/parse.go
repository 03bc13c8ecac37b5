package javaregex

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/proto/diag"
)

// The limits of a pattern. Compile returns a *diag.Error with the code Limit for a pattern that exceeds them.
const (
	maxPattern = 64 << 10 // bytes, without lists
	maxDepth   = 200      // groups and classes inside each other
	maxSize    = 500_000  // characters, with every repetition written out
)

type op uint8

const (
	opEmpty op = iota
	opSet
	opConcat
	opAlternate
	opRepeat
	opCapture
	opAssert
	opLook
	opAtomic
	opBackref
	opGrapheme
	opList // subs has its spelled-out form, if it is short, and max the length of its longest text
)

type greed uint8

const (
	greedy greed = iota
	lazy
	possessive
)

type assertion uint8

const (
	textStart  assertion = iota // \A, ^
	textEnd                     // \z
	finalEnd                    // \Z, $: at the end, or before a line terminator that ends the text
	lineStart                   // ^ under m
	lineEnd                     // $ under m
	wordEdge                    // \b
	noWordEdge                  // \B
	searchFrom                  // \G
)

// node is a part of a pattern, with its flags already applied to the sets.
type node struct {
	op       op
	set      set              // opSet
	list     *textsearch.List // opList
	subs     []*node
	min, max int // opRepeat; max -1 = no limit
	greed    greed
	group    int // opCapture, opBackref
	assert   assertion
	unix     bool // opAssert: only \n ends a line
	ahead    bool // opLook
	negative bool // opLook
	foldCase bool // opBackref
	foldAll  bool // opBackref: foldCase counts beyond ASCII
}

type flagSet struct{ icase, multi, dotall, ucase, comments, unix, uclass, trino bool }

type parser struct {
	pattern string
	in      []rune // pattern with \Q…\E written out
	at      []int  // byte offset in pattern of each rune of in
	i       int
	flags   flagSet
	uses    flagSet // of unix, ucase and trino, those on which the meaning depends
	groups  int
	names   map[string]int
	depth   int

	listed       int  // bytes of the pattern that are in lists
	noListBefore int  // an offset in pattern
	unquoted     int  // bytes of pattern that unquote has read
	quoted       bool // they end within \Q…\E
}

func (p *parser) fail(i int, format string, args ...any) *diag.Error {
	at := len(p.pattern)
	if i < len(p.at) {
		at = p.at[i]
	}
	err := diag.Errorf(diag.Syntax, format, args...)
	err.Msg = "regular expression " + quoteShort(p.pattern) + ": " + err.Msg + " at character " + itoa(1+utf8.RuneCountInString(p.pattern[:at]))
	return err
}

// unquote copies the pattern to p.in and replaces \Q…\E by escaped characters. java.util.regex does that first, too.
// It goes on where it has stopped, as far as the lists that have been found allow the pattern to be long.
func (p *parser) unquote() {
	s, i, quoted := p.pattern, p.unquoted, p.quoted
	end := min(len(s), maxPattern+p.listed)
	p.in, p.at = slices.Grow(p.in, max(0, end-i)), slices.Grow(p.at, max(0, end-i))
	put := func(at int, r rune) { p.in, p.at = append(p.in, r), append(p.at, at) }
	for i < end {
		r, n := utf8.DecodeRuneInString(s[i:])
		switch {
		case quoted && strings.HasPrefix(s[i:], `\E`):
			quoted = false
			i += 2
			continue
		case quoted:
			if r < utf8.RuneSelf && !isWordByte(r) {
				put(i, '\\')
			} else if isDigit(r) { // must not lengthen a number before it
				for _, c := range `\x3` {
					put(i, c)
				}
			}
		case strings.HasPrefix(s[i:], `\Q`):
			quoted = true
			i += 2
			continue
		case r == '\\' && i+1 < len(s):
			put(i, r)
			i++
			r, n = utf8.DecodeRuneInString(s[i:])
		}
		put(i, r)
		i += n
	}
	p.unquoted, p.quoted = i, quoted
}

// skipTo moves on to an offset of the pattern, after a list.
func (p *parser) skipTo(offset int) {
	p.i, _ = slices.BinarySearch(p.at, offset)
	p.unquoted = max(p.unquoted, offset)
	p.unquote()
}

func isDigit(r rune) bool    { return '0' <= r && r <= '9' }
func isLetter(r rune) bool   { return 'a' <= r|0x20 && r|0x20 <= 'z' }
func isWordByte(r rune) bool { return isDigit(r) || isLetter(r) }

func parse(pattern string, flags flagSet) (*parser, *node, error) {
	p := &parser{pattern: pattern, flags: flags, names: map[string]int{}}
	const tooLong = "the regular expression is too long: %d bytes; the limit is %d"
	if len(pattern) > MaxWithLists {
		return nil, nil, diag.Errorf(diag.Limit, tooLong, len(pattern), MaxWithLists)
	}
	p.unquote()
	n, err := p.alternation()
	if len(pattern)-p.listed > maxPattern {
		return nil, nil, diag.Errorf(diag.Limit, tooLong, len(pattern)-p.listed, maxPattern)
	}
	if err != nil {
		return nil, nil, err
	}
	if p.i < len(p.in) {
		return nil, nil, p.fail(p.i, "unmatched closing )")
	}
	if size(n) > maxSize {
		return nil, nil, diag.Errorf(diag.Limit, "regular expression %s: its repetitions make it longer than %d characters", quoteShort(pattern), maxSize)
	}
	return p, n, nil
}

// peek returns the next character, or -1 at the end. Under the flag x it skips whitespace and comments.
func (p *parser) peek() rune {
	if p.flags.comments {
		for p.i < len(p.in) {
			if c := p.in[p.i]; c == '#' {
				for p.i < len(p.in) && !p.lineEnd(p.in[p.i]) {
					p.i++
				}
			} else if c == ' ' || '\t' <= c && c <= '\r' {
				p.i++
			} else {
				break
			}
		}
	}
	return p.look(0)
}

func (p *parser) lineEnd(c rune) bool {
	if p.flags.unix {
		return c == '\n'
	}
	return c == '\n' || c == '\r' || c == 0x85 || c == 0x2028 || c == 0x2029
}

// look returns the character k positions ahead, or -1.
func (p *parser) look(k int) rune {
	if p.i+k < len(p.in) {
		return p.in[p.i+k]
	}
	return -1
}

func (p *parser) accept(c rune) bool {
	if p.peek() == c {
		p.i++
		return true
	}
	return false
}

func (p *parser) enter() error {
	if p.depth++; p.depth > maxDepth {
		return diag.Errorf(diag.Limit, "regular expression %s: groups nest deeper than %d", quoteShort(p.pattern), maxDepth)
	}
	return nil
}

func (p *parser) alternation() (*node, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	alt := &node{op: opAlternate}
	for {
		n, err := p.sequence()
		if err != nil {
			return nil, err
		}
		alt.subs = append(alt.subs, n)
		if !p.accept('|') {
			break
		}
	}
	if len(alt.subs) == 1 {
		return alt.subs[0], nil
	}
	return alt, nil
}

func (p *parser) sequence() (*node, error) {
	var items []*node
	for {
		if len(items) == 0 { // only flags have come before
			if list := p.list(); list != nil {
				return list, nil
			}
		}
		c := p.peek()
		if c < 0 || c == '|' || c == ')' {
			break
		}
		start := p.i
		if c == '*' || c == '+' || c == '?' {
			return nil, p.fail(start, "%c has nothing to repeat", c)
		}
		var n *node
		var err error
		if c == '{' && !p.literalBrace() { // a brace without an atom repeats the empty string
			n = &node{op: opEmpty}
		} else if n, err = p.atom(); err != nil {
			return nil, err
		}
		if n == nil { // a flag group
			continue
		}
		if n, err = p.closure(n); err != nil {
			return nil, err
		}
		items = append(items, n)
	}
	switch len(items) {
	case 0:
		return &node{op: opEmpty}, nil
	case 1:
		return items[0], nil
	}
	return &node{op: opConcat, subs: items}, nil
}

// atom parses an element that can have a quantifier. It returns nil for a group that only sets flags.
func (p *parser) atom() (*node, error) {
	switch c := p.peek(); c {
	case '(':
		return p.group()
	case '[':
		s, err := p.class(true)
		return setNode(s), err
	case '\\':
		return p.escapeNode()
	case '^':
		p.i++
		if p.flags.multi {
			return &node{op: opAssert, assert: lineStart, unix: p.unixLines()}, nil
		}
		return &node{op: opAssert, assert: textStart}, nil
	case '$':
		p.i++
		if p.flags.multi {
			return &node{op: opAssert, assert: lineEnd, unix: p.unixLines()}, nil
		}
		return &node{op: opAssert, assert: finalEnd, unix: p.unixLines()}, nil
	case '.':
		p.i++
		return setNode(p.dot()), nil
	default:
		p.i++
		return setNode(p.char(c)), nil
	}
}

// dot returns the set that . matches.
func (p *parser) dot() set {
	switch {
	case p.flags.dotall:
		return anyRune
	case p.unixLines():
		return newline.negate()
	}
	return terminators.negate()
}

// char returns the set that the literal character c matches: only c, or all its case variants in case-insensitive mode.
func (p *parser) char(c rune) set {
	if p.flags.icase {
		return one(c).fold(p.flags.ucase)
	}
	return one(c)
}

func setNode(s set) *node { return &node{op: opSet, set: s} }

// closure parses the quantifier after n, if there is one.
func (p *parser) closure(n *node) (*node, error) {
	start := p.i
	mark := p.peek()
	isQuantifier := mark == '?' || mark == '*' || mark == '+' || mark == '{' && !p.literalBrace()
	if !isQuantifier {
		return n, nil
	}
	r := &node{op: opRepeat, subs: []*node{n}, max: -1}
	switch mark {
	case '?':
		r.max = 1
	case '+':
		r.min = 1
	case '{':
		if err := p.braces(r); err != nil {
			return nil, err
		}
	}
	p.i++
	if r.max >= 0 && r.min > r.max {
		return nil, p.fail(start, "repetition {%d,%d} has its bounds reversed", r.min, r.max)
	}
	switch p.peek() {
	case '?':
		p.i++
		r.greed = lazy
	case '+':
		p.i++
		r.greed = possessive
	}
	return r, nil
}

// braces parses {n}, {n,} or {n,m} up to the closing brace.
func (p *parser) braces(r *node) error {
	start := p.i
	p.i++
	min, ok := p.number()
	if !ok {
		return p.fail(start, "illegal repetition").WithHint(`write \\{ for the brace itself, {0,n} for at most n times`)
	}
	r.min, r.max = min, min
	if p.look(0) == ',' {
		p.i++
		r.max = -1
		if p.look(0) != '}' {
			if r.max, ok = p.number(); !ok {
				return p.fail(start, "illegal repetition")
			}
		}
	}
	if p.look(0) != '}' {
		return p.fail(start, "unclosed repetition")
	}
	return nil
}

func (p *parser) number() (int, bool) {
	start, n := p.i, 0
	for isDigit(p.look(0)) {
		n = min(n*10+int(p.in[p.i]-'0'), 1<<31-1)
		p.i++
	}
	return n, p.i > start
}

// size returns the number of nodes in n after expanding all counted repetitions, or maxSize+1 if that number exceeds maxSize.
func size(n *node) int {
	total := 1
	for _, s := range n.subs {
		total += size(s)
	}
	if n.op == opRepeat {
		times := max(n.min, n.max, 1)
		if total > maxSize/times {
			return maxSize + 1
		}
		total *= times
	}
	return min(total, maxSize+1)
}

// nullable reports whether n can match the empty string.
func nullable(n *node) bool {
	switch n.op {
	case opSet, opGrapheme, opList:
		return false
	case opCapture, opAtomic:
		return nullable(n.subs[0])
	case opRepeat:
		return n.min == 0 || nullable(n.subs[0])
	case opConcat:
		return !slices.ContainsFunc(n.subs, func(s *node) bool { return !nullable(s) })
	case opAlternate:
		return slices.ContainsFunc(n.subs, nullable)
	}
	return true
}

// any reports whether f returns true for n or a part of it.
func (n *node) any(f func(*node) bool) bool {
	return f(n) || slices.ContainsFunc(n.subs, func(s *node) bool { return s.any(f) })
}
