package textsearch

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Wildcard stands for one character in the texts of a List. It sorts after all others.
const Wildcard = unicode.MaxRune

// Folding says which letters match in either case.
type Folding uint8

// The values of Folding.
const (
	FoldNone Folding = iota
	FoldASCII
	FoldUnicode // as in unicode.SimpleFold
)

// List matches any number of texts at a cost that hardly depends on their number. Its automaton is a radix tree, which
// runs only at the positions that a headFilter lets pass. An Aho-Corasick automaton has a state for each byte of the
// texts, so for long lists it takes far more time to build, and misses the CPU's caches at each byte that it reads.
//
// The exported fields must not change after the first search. A List is safe for concurrent use.
type List struct {
	// Texts are valid UTF-8 without U+FFFD. None is empty or begins with Wildcard.
	Texts   []string
	Folding Folding
	NotWild string // the characters that Wildcard does not match

	surveyed sync.Once
	alphabet Literal
	shortest int // of the heads

	once    sync.Once // planning makes lists that it never searches
	nodes   []treeNode
	edges   string // for each node, the low byte of its first character
	folded  []rune // by character, the form that the tree has; 0 or beyond the end: the same
	filters []*headFilter
}

// treeNode stands for the texts that begin with the labels on the path to it.
type treeNode struct {
	label       string
	first, last int32 // its children are nodes[first:last]
	number      int32 // of the first text that ends here, or -1
	hasWild     bool  // its last child begins with Wildcard
}

type numberedText struct {
	text   string
	number int32
}

// head returns the part of a text before its first Wildcard.
func head(text string) string {
	before, _, _ := strings.Cut(text, string(Wildcard))
	return before
}

func (l *List) build() {
	all := make([]numberedText, len(l.Texts))
	for i, text := range l.Texts {
		if l.Folding != FoldNone {
			text = strings.Map(l.learnFolded, text)
		}
		all[i] = numberedText{text, int32(i)}
	}
	l.filters = newHeadFilters(all, l.Folding)
	slices.SortFunc(all, func(a, b numberedText) int {
		return cmp.Or(strings.Compare(a.text, b.text), cmp.Compare(a.number, b.number))
	})
	l.nodes = make([]treeNode, 1, 2*len(all)+1)
	l.buildNode(0, all, 0)
	edges := make([]byte, len(l.nodes))
	for i, n := range l.nodes {
		r, _ := utf8.DecodeRuneInString(n.label)
		edges[i] = byte(r)
	}
	l.edges = string(edges)
}

// learnFolded returns the least of the characters that match r, and records it for all of them.
func (l *List) learnFolded(r rune) rune {
	if int(r) < len(l.folded) && l.folded[r] != 0 {
		return l.folded[r]
	}
	forms := append(make([]rune, 0, 4), r)
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		if l.Folding == FoldUnicode || r|other < utf8.RuneSelf {
			forms = append(forms, other)
		}
	}
	if len(forms) == 1 && r >= utf8.RuneSelf {
		return r
	}
	missing := max(0, int(slices.Max(forms))+1-len(l.folded))
	l.folded = append(l.folded, make([]rune, missing)...)
	for _, form := range forms {
		l.folded[form] = slices.Min(forms)
	}
	return l.folded[r]
}

// buildNode fills in a node for sorted texts, of which its ancestors have the first bytes up to depth.
func (l *List) buildNode(id int32, texts []numberedText, depth int) {
	first, last := texts[0].text, texts[len(texts)-1].text
	end := depth
	for end < len(first) && first[end] == last[end] {
		end++
	}
	for end < len(first) && !utf8.RuneStart(first[end]) {
		end--
	}
	n := treeNode{label: first[depth:end], number: -1, hasWild: strings.HasPrefix(last[end:], string(Wildcard))}
	if len(first) == end {
		n.number = texts[0].number
	}
	for len(texts) > 0 && len(texts[0].text) == end {
		texts = texts[1:]
	}
	n.first = int32(len(l.nodes))
	for rest := texts; len(rest) > 0; rest = rest[countAlike(rest, end):] {
		l.nodes = append(l.nodes, treeNode{})
	}
	n.last = int32(len(l.nodes))
	l.nodes[id] = n
	for child := n.first; child < n.last; child++ {
		count := countAlike(texts, end)
		l.buildNode(child, texts[:count], end)
		texts = texts[count:]
	}
}

// countAlike returns the number of leading texts that have the same character at an offset.
func countAlike(texts []numberedText, at int) int {
	first, _ := utf8.DecodeRuneInString(texts[0].text[at:])
	for i, t := range texts {
		if r, _ := utf8.DecodeRuneInString(t.text[at:]); r != first {
			return i
		}
	}
	return len(texts)
}

// Match is an occurrence of a text of a List.
type Match struct {
	Number int // the index of the text; -1: there is no occurrence
	End    int
	Steps  int // characters that were compared
}

// At returns the first text from the index least on that occurs at an offset of b. Of equal texts it knows only the
// first.
func (l *List) At(b []byte, at, least int) Match {
	l.once.Do(l.build)
	m := Match{Number: -1}
	l.walk(&l.nodes[0], b, at, least, &m)
	return m
}

// walk follows the tree from n, and keeps the best match in m.
func (l *List) walk(n *treeNode, b []byte, at, least int, m *Match) {
	for n != nil {
		for _, want := range n.label {
			r, size := utf8.DecodeRune(b[at:])
			m.Steps++
			fits := l.fold(r) == want || want == Wildcard && !strings.ContainsRune(l.NotWild, r)
			if size == 0 || !fits {
				return
			}
			at += size
		}
		if number := int(n.number); number >= least && (m.Number < 0 || number < m.Number) {
			m.Number, m.End = number, at
		}
		last := n.last
		if n.hasWild {
			last--
			l.walk(&l.nodes[last], b, at, least, m)
		}
		r, _ := utf8.DecodeRune(b[at:])
		n = l.child(n.first, last, l.fold(r))
	}
}

func (l *List) fold(r rune) rune {
	if int(r) < len(l.folded) && l.folded[r] != 0 {
		return l.folded[r]
	}
	return r
}

// child returns the one of nodes[from:to] that begins with r, or nil.
func (l *List) child(from, to int32, r rune) *treeNode {
	for from < to {
		i := strings.IndexByte(l.edges[from:to], byte(r))
		if i < 0 {
			break
		}
		n := &l.nodes[from+int32(i)]
		if first, _ := utf8.DecodeRuneInString(n.label); first == r {
			return n
		}
		from += int32(i) + 1
	}
	return nil
}

// index returns the earliest occurrence that begins in b[from:to]. start is -1 if there is none.
func (l *List) index(b []byte, from, to int) (start, end int) {
	l.once.Do(l.build)
	start, end = -1, -1
	for _, f := range l.filters {
		for at := f.next(b, from, to); at < to; at = f.next(b, at, to) {
			for stop := at + f.stride; at < min(stop, to); at++ {
				if !utf8.RuneStart(b[at]) {
					continue
				}
				if m := l.At(b, at, 0); m.Number >= 0 {
					start, end, to = at, m.End, at
				}
			}
		}
	}
	return start, end
}

// Alphabet returns a literal that has each byte that an occurrence may have.
func (l *List) Alphabet() Literal {
	l.surveyed.Do(l.survey)
	return l.alphabet
}

func (l *List) survey() {
	var has [256]bool
	l.shortest = len(l.Texts[0])
	for _, text := range l.Texts {
		l.shortest = min(l.shortest, len(head(text)))
		for i := range len(text) {
			has[text[i]] = true
		}
	}
	var bytes []byte
	hasWild := has[string(Wildcard)[0]]
	for c, occurs := range has {
		if occurs || hasWild || l.Folding == FoldUnicode && c >= utf8.RuneSelf {
			bytes = append(bytes, byte(c))
		}
	}
	if l.alphabet = Exact(string(bytes)); l.Folding != FoldNone {
		l.alphabet = l.alphabet.AnyCase()
	}
}
