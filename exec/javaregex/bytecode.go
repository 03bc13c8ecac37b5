package javaregex

import "unicode/utf8"

// Limits of a program.
const (
	maxCode   = 8000 // instructions
	maxBehind = 1000 // bytes that a look-behind may match
)

// byteSet records for each byte whether it is in a set.
type byteSet [256]bool

// bytesOf converts a character set to a byte set. The result out contains the ASCII members of s. If s has any non-ASCII member, high is true and out
// also contains all bytes of 0x80 and above. The result all reports whether s contains every non-ASCII character.
func bytesOf(s set) (out *byteSet, high, all bool) {
	out = &byteSet{}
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
	codeText    opcode = iota // text
	codeByte                  // one byte of set
	codeRun                   // min to max bytes of a set
	codeRunes                 // min to max characters of node's set, for which bytes are not enough
	codeSplit                 // try at first, then at second
	codeJump                  // to first
	codeSave                  // the position in slot
	codeAssert                // node
	codeInner                 // node, a look-around or an atomic group; its body follows, and the pattern continues at first
	codeReturn                // the end of the body of node
	codeBackref               // the text of the group in slot
	codeMatch
)

type instruction struct {
	op            opcode
	text          string
	first, second int // targets
	slot          int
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

// program is a pattern compiled to instructions for a Matcher.
type program struct {
	code  []instruction
	full  bool     // a match must reach the end of the text
	first *byteSet // the bytes that a match can begin with; nil if it can be empty
	lead  int      // the run without a limit that every match begins with, or -1
	spare int      // budget besides that for the length of the text
}

// compiler translates a parsed pattern into instructions for a Matcher.
type compiler struct {
	code []instruction
	want func(group int) bool
	ok   bool
}

// compile compiles the pattern to a program for a Matcher. The program matches whole strings if full is set, and substrings otherwise. The function want
// selects the groups to capture. compile returns nil if the pattern uses a construct that a Matcher does not support, such as \G, \X, or the repetition
// of a subpattern that can match the empty string.
func (re *Regexp) compile(full bool, want func(group int) bool) *program {
	if re.looping {
		return nil
	}
	backrefs := re.root.any(func(n *node) bool { return n.op == opBackref })
	if backrefs {
		want = everyGroup
	}
	c := &compiler{want: want, ok: !re.root.any(re.unusualBackref)}
	c.node(re.root)
	c.add(instruction{op: codeMatch})
	if !c.ok {
		return nil
	}
	p := &program{code: c.code, full: full, lead: -1}
	p.analyse(backrefs)
	return p
}

// unusualBackref reports whether n involves a back-reference that a Matcher does not support. That is the case if n is a case-insensitive
// back-reference, a back-reference to a group that does not exist, or a group that contains a reference to itself.
func (re *Regexp) unusualBackref(n *node) bool {
	if n.op == opCapture {
		return n.any(func(s *node) bool { return s.op == opBackref && s.group == n.group })
	}
	return n.op == opBackref && (n.foldCase || n.group > re.groups)
}

func (c *compiler) add(in instruction) int {
	if len(c.code) >= maxCode {
		c.ok = false
	} else {
		c.code = append(c.code, in)
	}
	return len(c.code) - 1
}

func (c *compiler) node(n *node) {
	if !c.ok {
		return
	}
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
		if !c.want(n.group) {
			c.node(n.subs[0])
			return
		}
		c.add(instruction{op: codeSave, slot: 2 * n.group})
		c.node(n.subs[0])
		c.add(instruction{op: codeSave, slot: 2*n.group + 1})
	case opAssert:
		c.ok = n.assert != searchFrom
		c.add(instruction{op: codeAssert, node: n})
	case opLook, opAtomic:
		c.inner(n)
	case opBackref:
		c.add(instruction{op: codeBackref, slot: 2 * n.group})
	default:
		c.ok = false
	}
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
	in := instruction{op: codeRun, node: n, min: min, max: max, greed: g, stop: -1}
	var allHigh bool
	switch in.set, in.high, allHigh = bytesOf(n.set); {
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
	in := instruction{op: codeInner, node: n}
	if n.behind() {
		// These parts give other results if the body is matched from the right, as regexp2 does.
		ordered := n.any(func(s *node) bool {
			return s.op == opCapture || s.op == opAtomic || s.op == opBackref || s.greed == possessive
		})
		if in.min, in.max = width(n.subs[0]); ordered || in.max > maxBehind {
			c.ok = false
		}
	}
	at := c.add(in)
	c.node(n.subs[0])
	c.add(instruction{op: codeReturn, node: n})
	c.code[at].first = len(c.code)
}

func (n *node) behind() bool { return n.op == opLook && !n.ahead }

// width returns lower and upper bounds on the number of bytes that n matches. If there is no upper bound, most is greater than maxBehind.
func width(n *node) (least, most int) {
	switch n.op {
	case opLook:
	case opSet:
		if len(n.set) > 0 && n.set[len(n.set)-1] >= utf8.RuneSelf {
			return 1, utf8.UTFMax
		}
		return 1, 1
	case opRepeat:
		if least, most = width(n.subs[0]); n.max < 0 {
			return least * n.min, maxBehind + 1
		}
		return least * n.min, most * n.max
	default:
		for i, s := range n.subs {
			if lo, hi := width(s); n.op == opAlternate && i > 0 {
				least, most = min(least, lo), max(most, hi)
			} else {
				least, most = least+lo, most+hi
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
		if !c.ok {
			return
		}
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
	if (nullable(body) && n.max != 1) || max(n.min, n.max) > maxCode {
		c.ok = false
		return
	}
	for range n.min {
		c.node(body)
	}
	var splits []int
	for range max(n.max-n.min, 0) {
		splits = append(splits, c.add(instruction{op: codeSplit}))
		c.node(body)
	}
	if n.max < 0 {
		split := c.add(instruction{op: codeSplit})
		splits = append(splits, split)
		c.node(body)
		c.add(instruction{op: codeJump, first: split})
	}
	if !c.ok {
		return
	}
	for _, s := range splits {
		in := &c.code[s]
		if in.first, in.second = s+1, len(c.code); n.greed == lazy {
			in.first, in.second = in.second, in.first
		}
	}
}
