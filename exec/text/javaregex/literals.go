package javaregex

import (
	"math/bits"
	"slices"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textsearch"
)

// These constants limit the analysis that extracts literals from a pattern.
const (
	maxAnalysed  = 5000 // size of the pattern
	maxSpellings = 4    // of one character; more make too many literals that are too short
)

// beginnings is a set of literals such that every match of a subpattern begins with one of them.
type beginnings struct {
	literals []textsearch.Literal // one of them is empty if nothing is known
	complete bool                 // every match is one of the literals
}

func anyBeginning() beginnings { return beginnings{literals: []textsearch.Literal{{}}} }

func emptyBeginning() beginnings {
	return beginnings{literals: []textsearch.Literal{{}}, complete: true}
}

// shortest returns the length of the shortest literal.
func shortest(literals []textsearch.Literal) int {
	if len(literals) == 0 {
		return 0
	}
	return slices.MinFunc(literals, func(a, b textsearch.Literal) int { return a.Len() - b.Len() }).Len()
}

// rarity estimates how selective a set of literals is: the fewer strings contain one of them, the higher the score. The score is zero if every string
// contains one.
func rarity(literals []textsearch.Literal) int {
	return max(min(shortest(literals), 8)*textsearch.MaxLiterals*2-len(literals), 0)
}

// literalFinder finds the literals of a pattern. It caches the beginnings of each subpattern.
type literalFinder map[*node]beginnings

func (f literalFinder) beginnings(n *node) beginnings {
	b, ok := f[n]
	if ok {
		return b
	}
	switch n.op {
	case opEmpty, opAssert, opLook:
		b = emptyBeginning()
	case opSet:
		b = spellings(n.set)
	case opList:
		b = beginnings{[]textsearch.Literal{{List: n.list}}, true}
	case opConcat, opCapture, opAtomic:
		b = f.sequence(n.subs)
	case opAlternate:
		b.complete = true
		for _, s := range n.subs {
			b = b.or(f.beginnings(s))
		}
	case opRepeat:
		rounds := min(max(n.min, 1), textsearch.MaxLength)
		b = f.sequence(slices.Repeat(n.subs, rounds))
		if b.complete = b.complete && n.max == rounds; n.min == 0 {
			b = b.or(emptyBeginning())
		}
	default:
		b = anyBeginning()
	}
	f[n] = b
	return b
}

func (b beginnings) or(c beginnings) beginnings {
	if len(b.literals)+len(c.literals) > textsearch.MaxLiterals {
		return anyBeginning()
	}
	return beginnings{slices.Concat(b.literals, c.literals), b.complete && c.complete}
}

func (f literalFinder) sequence(parts []*node) beginnings {
	b := emptyBeginning()
	for i, part := range parts {
		next := f.beginnings(part)
		if slices.ContainsFunc(next.literals, isList) { // it cannot be joined with other literals
			if isFirst := len(b.literals) == 1 && b.literals[0].Text == ""; isFirst {
				return beginnings{next.literals, next.complete && i == len(parts)-1}
			}
			return beginnings{literals: b.literals}
		}
		if i > 2*textsearch.MaxLength || len(b.literals)*len(next.literals) > textsearch.MaxLiterals {
			return beginnings{literals: b.literals}
		}
		var joined []textsearch.Literal
		for _, x := range b.literals {
			for _, y := range next.literals {
				l := textsearch.Literal{Text: x.Text + y.Text, Ignore: x.Ignore + y.Ignore}
				if len(l.Text) > textsearch.MaxLength {
					l.Text, l.Ignore, next.complete = l.Text[:textsearch.MaxLength], l.Ignore[:textsearch.MaxLength], false
				}
				joined = append(joined, l)
			}
		}
		if b = (beginnings{joined, next.complete}); !b.complete {
			break
		}
	}
	return b
}

// spellings returns the characters of a small set as literals. Two characters that differ in only one bit, as the upper and lower case of most letters
// do, are merged into one literal that ignores that bit.
func spellings(s set) beginnings {
	var out []textsearch.Literal
	for i := 0; i < len(s); i += 2 {
		for r := s[i]; r <= s[i+1]; r++ {
			if !utf8.ValidRune(r) || r == utf8.RuneError { // invalid bytes match it too
				return anyBeginning()
			}
			l := textsearch.Exact(string(r))
			if k := slices.IndexFunc(out, func(x textsearch.Literal) bool { return oneBitApart(x, l) }); k >= 0 {
				last := len(l.Text) - 1
				out[k].Ignore = l.Ignore[:last] + string([]byte{out[k].Text[last] ^ l.Text[last]})
			} else if out = append(out, l); len(out) > maxSpellings {
				return anyBeginning()
			}
		}
	}
	if len(out) == 0 {
		return anyBeginning()
	}
	return beginnings{out, true}
}

// oneBitApart reports whether two literals ignore the same bits and differ in one bit of their last byte.
func oneBitApart(a, b textsearch.Literal) bool {
	last := len(a.Text) - 1
	return a.Ignore == b.Ignore && a.Text[:last] == b.Text[:last] && bits.OnesCount8(a.Text[last]^b.Text[last]) == 1
}

// required returns a set of literals such that every string matching n contains at least one of them, at or after the start of the match. If there are
// several such sets, it returns the most selective.
func (f literalFinder) required(n *node) []textsearch.Literal {
	best := f.beginnings(n).literals
	consider := func(literals []textsearch.Literal) {
		if rarity(literals) > rarity(best) {
			best = literals
		}
	}
	switch n.op {
	case opConcat, opCapture, opAtomic:
		for i, s := range n.subs {
			consider(f.required(s))
			if i > 0 && !isOneLiteral(f.beginnings(n.subs[i-1])) { // else the literals from the part before are longer
				consider(f.sequence(n.subs[i:]).literals)
			}
		}
	case opRepeat:
		if n.min > 0 {
			consider(f.required(n.subs[0]))
		}
	case opLook:
		if n.ahead && !n.negative {
			consider(f.required(n.subs[0]))
		}
	case opAlternate:
		var all beginnings
		for _, s := range n.subs {
			all = all.or(beginnings{literals: f.required(s)})
		}
		consider(all.literals)
	}
	return best
}

func isOneLiteral(b beginnings) bool {
	return b.complete && len(b.literals) == 1 && !isList(b.literals[0])
}

func isList(l textsearch.Literal) bool { return l.List != nil }

// isSlowList reports whether l is a list whose filter may pass so many positions that a DFA is faster.
func isSlowList(l textsearch.Literal) bool {
	return isList(l) && (l.Len() < 4 || l.List.Folding == textsearch.FoldUnicode)
}

// literalSets holds the literals that searches use to skip text that cannot match.
type literalSets struct {
	prefixes     *textsearch.Set // every match begins with one of them; nil: not known
	behind       int             // the prefixes begin this many bytes before the match
	required     *textsearch.Set // every text with a match has one of them; nil: not known
	onlyLiterals bool            // the pattern matches the prefixes and nothing else
}

func (re *Regexp) findLiterals() *literalSets {
	sets := &literalSets{}
	if size(re.root) > maxAnalysed {
		return sets
	}
	f := literalFinder{}
	root := re.root
	if joined, behind := joinLookBehind(root); rarity(f.beginnings(joined).literals) > rarity(f.beginnings(root).literals) {
		root, sets.behind = joined, behind
	}
	first, required := f.beginnings(root), f.required(root)
	if slices.ContainsFunc(required, isSlowList) && !re.root.any(isApproximated) {
		return sets
	}
	if !re.anchored && shortest(first.literals) > 0 {
		sets.prefixes = textsearch.NewSet(first.literals)
		sets.onlyLiterals = first.complete && !re.root.any(func(n *node) bool {
			return n.op == opAssert || n.op == opLook || n.op == opAtomic || n.greed == possessive
		})
	}
	switch {
	case sets.prefixes != nil && (sets.onlyLiterals || rarity(required) <= rarity(first.literals)):
		sets.required = sets.prefixes
	case re.anchored && (shortest(required) < 3 || rarity(required) <= rarity(first.literals)): // a match at the start fails sooner than a search
	case shortest(required) > 0:
		sets.required = textsearch.NewSet(required)
	}
	return sets
}

// joinLookBehind turns a pattern that begins with a look-behind of a fixed number of bytes, such as (?<=id=)\d+, into one
// that begins with its body. It returns other patterns as they are.
func joinLookBehind(root *node) (joined *node, behind int) {
	if root.op != opConcat || !root.subs[0].behind() || root.subs[0].negative {
		return root, 0
	}
	body := root.subs[0].subs[0]
	least, most := width(body)
	if least != most {
		return root, 0
	}
	return &node{op: opConcat, subs: slices.Concat([]*node{body}, root.subs[1:])}, least
}

// Required returns a set of literals such that every matching string contains one of them, or nil. If sufficient is true, every string that contains one
// of them matches.
func (re *Regexp) Required() (literals *textsearch.Set, sufficient bool) {
	sets := re.literalSets()
	return sets.required, sets.onlyLiterals
}
