package javaregex

import (
	"math"
	"slices"
	"sync"
	"unicode/utf8"
)

// maxCode is the size of the largest pattern that gets a tagNFA, and whose program is analysed thoroughly.
const maxCode = 8000

// byteSet records for each byte whether it is in a set.
type byteSet [256]bool

// bytesOf converts a character set to a byte set. The result out contains the ASCII members of s. If s has any non-ASCII member, high is true and out
// also contains all bytes of 0x80 and above. The result all reports whether s contains every non-ASCII character.
func bytesOf(s set) (out byteSet, high, all bool) {
	for i := 0; i < len(s); i += 2 {
		for r := s[i]; r <= min(s[i+1], utf8.RuneSelf-1); r++ {
			out[r] = true
		}
		if s[i+1] >= utf8.RuneSelf {
			high, all = true, s[i] <= utf8.RuneSelf && s[i+1] == anyRune[1]
		}
	}
	for b := utf8.RuneSelf; high && b < 256; b++ {
		out[b] = true
	}
	return out, high, all
}

type opcode uint8

const (
	codeText      opcode = iota // text
	codeByte                    // one byte of set
	codeRun                     // min to max bytes of a set
	codeRunes                   // min to max characters of node's set, for which bytes are not enough
	codeSplit                   // try at first, then at second
	codeJump                    // to first
	codeSave                    // the position in slot
	codeAssert                  // node
	codeInner                   // node, a look-around or an atomic group; its body follows, and the pattern continues at first
	codeReturn                  // the end of the body of node
	codeBackref                 // the text of the group in slot
	codeCopy                    // the slot first to slot
	codeProgress                // to first if the position is that in slot
	codeGrapheme                // \X
	codeResume                  // \G
	codeList                    // an item of node
	codeMemoSplit               // codeSplit that remembers failures
	codeMemoRun                 // codeRun or codeRunes that does so
	codeMemoList                // codeList that does so
	codeMatch
)

type instruction struct {
	op            opcode
	text          string
	first, second int // targets
	slot          int
	round         int // the slot with the start of the enclosing round, if that can be empty; else 0
	node          *node

	// These fields describe a run.
	set      *byteSet
	stop     int // the only byte that is not in set, or -1
	all      bool
	high     bool // set contains the non-ASCII bytes
	min, max int  // max -1: no limit; of a look-behind, the bytes that its body can match
	greed    greed
	sure     bool     // it ends where the set does: nothing that follows begins with a byte of set
	next     *byteSet // the bytes that can follow; of a split, those that its first branch can begin with
	endsHere bool     // the text may end after the run
}

func (in *instruction) isRun() bool { return in.op == codeRun || in.op == codeRunes }

// program is a pattern compiled to instructions for a Matcher.
type program struct {
	code  []instruction
	full  bool     // a match must reach the end of the text
	first *byteSet // the bytes that a match can begin with; nil if it can be empty
	lead  int      // the run without a limit that every match begins with, or -1
	// A slot holds a position. The first are the offsets of the groups.
	groupSlots, allSlots int

	// For hard texts; built on first use.
	memoCode  func() []instruction
	automaton func() *tagNFA
}

// compiler translates a parsed pattern into instructions for a Matcher.
type compiler struct {
	code   []instruction
	want   func(group int) bool
	groups int
	slots  int
	round  int // of the next instruction
	sets   byteSets
}

// byteSets lets instructions share equal sets.
type byteSets map[byteSet]*byteSet

// shared returns a copy of s that nobody may change.
func (all byteSets) shared(s *byteSet) *byteSet {
	known := all[*s]
	if known == nil {
		known = new(*s)
		all[*s] = known
	}
	return known
}

// compile compiles the pattern to a program for a Matcher. The program matches whole strings if full is set, and
// substrings otherwise. The function want selects the groups to capture.
func (re *Regexp) compile(full bool, want func(group int) bool) *program {
	backrefs := re.root.any(func(n *node) bool { return n.op == opBackref })
	if backrefs {
		want = everyGroup
	}
	p := &program{full: full, lead: -1, groupSlots: 2*re.groups + 2}
	c := &compiler{want: want, groups: re.groups, slots: p.groupSlots, sets: byteSets{}}
	c.code = make([]instruction, 0, min(re.size, len(re.pattern), maxCode)) // the size counts .{999} as many
	c.node(re.root)
	c.add(instruction{op: codeMatch})
	p.code, p.allSlots = c.code, c.slots
	p.analyse(c.sets, backrefs || re.looping)
	p.memoCode = sync.OnceValue(p.remembering)
	p.automaton = sync.OnceValue(func() *tagNFA { return re.simulation(full) })
	return p
}

func (c *compiler) add(in instruction) int {
	in.round = c.round
	c.code = append(c.code, in)
	return len(c.code) - 1
}

func (c *compiler) newSlot() int {
	c.slots++
	return c.slots - 1
}

func (c *compiler) node(n *node) {
	switch n.op {
	case opEmpty:
	case opSet:
		c.set(n, 1, 1, greedy)
	case opConcat:
		c.sequence(n.subs)
	case opAlternate:
		c.alternate(n.subs)
	case opRepeat:
		c.repeat(n)
	case opCapture:
		c.capture(n)
	case opAssert:
		if n.assert == searchFrom {
			c.add(instruction{op: codeResume})
		} else {
			c.add(instruction{op: codeAssert, node: n})
		}
	case opLook, opAtomic:
		c.inner(n)
	case opBackref:
		if n.group > c.groups { // in Java it never matches
			c.node(setNode(nil))
		} else {
			c.add(instruction{op: codeBackref, slot: 2 * n.group, node: n})
		}
	case opList:
		c.add(instruction{op: codeList, node: n})
	case opGrapheme:
		c.add(instruction{op: codeGrapheme})
	}
}

func (c *compiler) capture(n *node) {
	if !c.want(n.group) {
		c.node(n.subs[0])
		return
	}
	start := 2 * n.group
	refersToItself := n.any(func(s *node) bool { return s.op == opBackref && s.group == n.group })
	if refersToItself { // the group keeps its old text until it ends
		start = c.newSlot()
	}
	c.add(instruction{op: codeSave, slot: start})
	c.node(n.subs[0])
	if refersToItself {
		c.add(instruction{op: codeCopy, first: start, slot: 2 * n.group})
	}
	c.add(instruction{op: codeSave, slot: 2*n.group + 1})
}

// sequence compiles a concatenation of subpatterns, combining consecutive literal characters into one instruction.
func (c *compiler) sequence(subs []*node) {
	text := ""
	for _, s := range subs {
		if t, ok := literal(s); ok {
			text += t
			continue
		}
		if text != "" {
			c.add(instruction{op: codeText, text: text})
			text = ""
		}
		c.node(s)
	}
	if text != "" {
		c.add(instruction{op: codeText, text: text})
	}
}

func (c *compiler) set(n *node, min, max int, g greed) {
	once := min == 1 && max == 1
	if text, ok := literal(n); ok && once {
		c.add(instruction{op: codeText, text: text})
		return
	}
	bytes, high, allHigh := bytesOf(n.set)
	in := instruction{op: codeRun, node: n, min: min, max: max, greed: g, stop: -1}
	in.set, in.high = c.sets.shared(&bytes), high
	switch {
	case in.high && (!allHigh || min > 1 || max >= 0):
		in.op = codeRunes
	case once:
		in.op = codeByte
	case in.high:
		others := n.set.negate()
		in.all = len(others) == 0
		if r, ok := others.single(); ok {
			in.stop = int(r)
		}
	}
	c.add(in)
}

// inner compiles a look-around or an atomic group.
func (c *compiler) inner(n *node) {
	in, body := instruction{op: codeInner, node: n}, n.subs[0]
	if n.behind() {
		body = shortestStart(body)
		in.min, in.max = width(body)
	}
	at := c.add(in)
	c.node(body)
	c.add(instruction{op: codeReturn, node: n})
	c.code[at].first = len(c.code)
}

// shortestStart returns the body of a look-behind without the optional part of a run at its start. That part does not
// change the result, but would make each attempt search all earlier text.
func shortestStart(n *node) *node {
	short := *n
	switch {
	case n.op == opConcat:
		short.subs = slices.Concat([]*node{shortestStart(n.subs[0])}, n.subs[1:])
	case n.op == opRepeat && n.subs[0].op == opSet && n.greed != possessive:
		short.max = n.min
	}
	return &short
}

func (n *node) behind() bool { return n.op == opLook && !n.ahead }

// endless is the greatest width.
const endless = math.MaxInt32

// width returns lower and upper bounds on the number of bytes that n matches.
func width(n *node) (least, most int) {
	switch n.op {
	case opLook:
	case opList:
		return 1, n.max * utf8.UTFMax
	case opBackref, opGrapheme:
		return 0, endless
	case opSet:
		if len(n.set) > 0 && n.set[len(n.set)-1] >= utf8.RuneSelf {
			return 1, utf8.UTFMax
		}
		return 1, 1
	case opRepeat:
		if least, most = width(n.subs[0]); n.max < 0 {
			return least * n.min, endless
		}
		return least * n.min, min(most*n.max, endless)
	default:
		for i, s := range n.subs {
			if lo, hi := width(s); n.op == opAlternate && i > 0 {
				least, most = min(least, lo), max(most, hi)
			} else {
				least, most = least+lo, min(most+hi, endless)
			}
		}
	}
	return least, most
}

func (c *compiler) alternate(subs []*node) {
	var ends []int
	for i, s := range subs {
		if i == len(subs)-1 {
			c.node(s)
			break
		}
		split := c.add(instruction{op: codeSplit})
		c.node(s)
		ends = append(ends, c.add(instruction{op: codeJump}))
		c.code[split].first, c.code[split].second = split+1, len(c.code)
	}
	for _, e := range ends {
		c.code[e].first = len(c.code)
	}
}

func (c *compiler) repeat(n *node) {
	body := n.subs[0]
	if body.op == opSet {
		c.set(body, n.min, n.max, n.greed)
		return
	}
	if n.greed == possessive { // Java does not go back into a round either
		rounds := &node{op: opRepeat, min: n.min, max: n.max, subs: []*node{{op: opAtomic, subs: n.subs}}}
		c.inner(&node{op: opAtomic, subs: []*node{rounds}})
		return
	}
	if unrolled := unrollLoop(n); unrolled != nil {
		c.node(unrolled)
		return
	}
	if body.op == opCapture && n.min == 0 && n.max != 1 && onlyAsserts(body.subs[0]) { // Java leaves the group unset
		return
	}
	outer, start := c.round, 0
	if mayLoopEmpty(n) {
		start = c.newSlot()
	}
	rounds := n.max
	if n.max < 0 {
		rounds = max(n.min, 1)
	}
	var exits []int
	last := 0
	for i := range rounds {
		if i >= n.min {
			exits = append(exits, c.add(instruction{op: codeSplit, first: len(c.code) + 1}))
		}
		last = len(c.code)
		if start == 0 {
			c.node(body)
			continue
		}
		c.add(instruction{op: codeSave, slot: start})
		c.round = start
		c.node(body)
		c.round = outer
		exits = append(exits, c.add(instruction{op: codeProgress, slot: start}))
	}
	if n.max < 0 {
		exits = append(exits, c.add(instruction{op: codeSplit, first: last}))
	}
	for _, exit := range exits {
		in := &c.code[exit]
		in.second = len(c.code)
		if in.op == codeProgress || n.greed == lazy {
			in.first, in.second = in.second, in.first
		}
	}
}

// unrollLoop rewrites the usual pattern for quoted text, (?:[^"\\]|\\.)*, as [^"\\]*(?:\\.[^"\\]*)*. That tries the same
// matches in the same order, but in runs and not a character at a time. It returns nil for other repetitions.
func unrollLoop(n *node) *node {
	body := n.subs[0]
	isStar := n.min == 0 && n.max < 0 && n.greed == greedy
	if !isStar || body.op != opAlternate || len(body.subs) != 2 {
		return nil
	}
	plain, escape := body.subs[0], body.subs[1]
	if plain.op != opSet {
		plain, escape = escape, plain
	}
	if plain.op != opSet || escape.op != opConcat {
		return nil
	}
	if first := escape.subs[0]; first.op != opSet || first.set.overlaps(plain.set) {
		return nil
	}
	run := &node{op: opRepeat, max: -1, subs: []*node{plain}}
	escapes := &node{op: opRepeat, max: -1, subs: []*node{{op: opConcat, subs: []*node{escape, run}}}}
	return &node{op: opConcat, subs: []*node{run, escapes}}
}

// mayLoopEmpty reports whether n repeats something that can be empty. Java ends a repetition after an empty round.
func mayLoopEmpty(n *node) bool {
	return n.op == opRepeat && n.max != 1 && n.max != 0 && nullable(n.subs[0])
}

// onlyAsserts reports whether n is a sequence of assertions and look-arounds that sets no group.
func onlyAsserts(n *node) bool {
	if n.op == opConcat {
		return !slices.ContainsFunc(n.subs, func(s *node) bool { return !onlyAsserts(s) })
	}
	captures := n.any(func(s *node) bool { return s.op == opCapture })
	return n.op == opEmpty || n.op == opAssert || n.op == opLook && !captures
}
