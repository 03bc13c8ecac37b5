package javaregex

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textsearch"
)

// This file handles lists: long runs of alternatives, called items, that have only literal characters and dots. A list
// is one node and one instruction, and does not count towards maxPattern.

const (
	// LeastItems is the number of items from which they form a list.
	LeastItems = textsearch.MaxLiterals + 1
	// MaxWithLists is the length in bytes of the longest pattern, including its lists.
	MaxWithLists = 16 << 20
	// maxItem is the length of the longest item as it is written. It bounds the work at one position of a text.
	maxItem = 2 << 10
	// maxSpelledOut is the length of the longest list that the automata get. A DFA has no room for the states of more.
	maxSpelledOut = 4 << 10
)

// IsItem reports whether a pattern can be an alternative in a list.
func IsItem(pattern string) bool {
	r := itemReader{rest: pattern, text: make([]byte, 0, 64)}
	return r.item() && r.rest == ""
}

// HasList reports whether the pattern has at least LeastItems items in a row.
func (re *Regexp) HasList() bool { return re.listed > 0 }

// itemReader reads the items of one list.
type itemReader struct {
	rest string
	text []byte // of the items, as textsearch.List wants them
	dot  string // how they write a wildcard; "": they have none
}

// item reads an item up to the end of its alternative, and reports whether there is one.
func (r *itemReader) item() bool {
	s, text, dot := r.rest, r.text, r.dot
	for s != "" && s[0] != '|' && s[0] != ')' {
		c, size := utf8.DecodeRuneInString(s)
		switch c {
		case '\\':
			if len(s) < 2 || s[1] >= utf8.RuneSelf || isWordByte(rune(s[1])) {
				return false
			}
			c, size = rune(s[1]), 2
		case '.', '(':
			written := "."
			if c == '(' {
				written = "(?s:.)"
			}
			isFirst, differs := len(text) == len(r.text), dot != "" && dot != written
			if isFirst || differs || !strings.HasPrefix(s, written) {
				return false
			}
			c, size, dot = textsearch.Wildcard, len(written), written
		case '[', '{', '*', '+', '?', '^', '$', utf8.RuneError, textsearch.Wildcard:
			return false
		}
		text, s = utf8.AppendRune(text, c), s[size:]
	}
	if n := len(r.rest) - len(s); n == 0 || n > maxItem {
		return false
	}
	r.rest, r.text, r.dot = s, text, dot
	return true
}

// list parses a list at the start of an alternative. It returns nil if there is none.
func (p *parser) list() *node {
	from := 0
	if p.i > 0 {
		from = p.at[p.i-1] + 1 // the last character was a bracket or the like, so no quotation is open
	}
	if from < p.noListBefore || p.flags.comments || len(p.pattern)-from < 2*LeastItems-1 {
		return nil
	}
	r, to := itemReader{rest: p.pattern[from:]}, from
	bounds := []int{0}
	for more := true; more && r.item(); r.rest, more = strings.CutPrefix(r.rest, "|") {
		bounds, to = append(bounds, len(r.text)), len(p.pattern)-len(r.rest)
	}
	if len(bounds) <= LeastItems {
		p.noListBefore = to
		return nil
	}
	p.listed += to - from
	p.skipTo(to)

	list, all := &textsearch.List{Texts: make([]string, len(bounds)-1), Folding: p.folding()}, string(r.text)
	n := &node{op: opList, list: list}
	for i := range list.Texts {
		list.Texts[i] = all[bounds[i]:bounds[i+1]]
		n.max = max(n.max, len(list.Texts[i]))
	}
	dot := anyRune
	if r.dot == "." {
		dot = p.dot()
	}
	for excluded := range slices.Chunk(dot.negate(), 2) {
		for c := excluded[0]; c <= excluded[1]; c++ {
			list.NotWild += string(c)
		}
	}
	if to-from <= maxSpelledOut {
		n.subs = []*node{p.spelledOut(list.Texts, dot)}
	}
	return n
}

func (p *parser) folding() textsearch.Folding {
	switch {
	case !p.flags.icase:
		return textsearch.FoldNone
	case p.flags.ucase:
		return textsearch.FoldUnicode
	}
	return textsearch.FoldASCII
}

// spelledOut returns the texts of a list as an ordinary alternation.
func (p *parser) spelledOut(texts []string, dot set) *node {
	alt := &node{op: opAlternate}
	for _, text := range texts {
		seq := &node{op: opConcat}
		for _, c := range text {
			s := dot
			if c != textsearch.Wildcard {
				s = p.char(c)
			}
			seq.subs = append(seq.subs, setNode(s))
		}
		alt.subs = append(alt.subs, seq)
	}
	return alt
}

// isLongList reports whether n is a list that is not spelled out.
func isLongList(n *node) bool { return n.op == opList && n.subs == nil }

// item matches the first item, from the number least on, of the list at pc. It returns the position after it.
func (m *Matcher) item(pc, p, least int) (int, bool) {
	found := m.code[pc].node.list.At(m.b, p, least)
	m.budget -= found.Steps
	if found.Number >= 0 {
		m.push(tryItems, pc, p, found.Number+1)
	}
	return found.End, found.Number >= 0
}
