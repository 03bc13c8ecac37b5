package javaregex

import (
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/winnowdb/winnow/proto/diag"
)

// Flags are the compile flags of java.util.regex.Pattern that callers need.
type Flags uint8

// These flags have the same effect as the inline flags (?i), (?s) and so on.
const (
	CaseInsensitive Flags = 1 << iota // ASCII letters only, unless UnicodeCase
	DotAll                            // . also matches line terminators
	Multiline                         // ^ and $ match at lines
	UnicodeCase                       // CaseInsensitive counts for all letters
)

// Regexp is a compiled pattern. It is safe for concurrent use.
type Regexp struct {
	// Written is the pattern as errors quote it. Code that generates patterns may set it before the first search.
	Written string

	pattern  string
	groups   int
	names    map[string]int
	root     *node
	size     int
	listed   int    // bytes of the pattern that are in lists
	literal  string // the text itself, if the pattern is nothing but literal characters
	anchored bool   // matches only at the start of a string
	looping  bool   // a repetition of something nullable, which ends after an empty round

	literalSets func() *literalSets // found on first use, since whole matches need none

	// The engines are built on first use. nfa returns nil if the pattern is too large.
	nfa                       func() *nfa
	partProgram, wholeProgram func() *program
}

// Compile parses pattern, a regular expression in Java's syntax. The error is a *diag.Error with the code Syntax (including the position in the
// pattern), Unsupported, or Limit for a pattern that is too large.
func Compile(pattern string, flags Flags) (*Regexp, error) {
	if len(pattern) >= leastInterned {
		return compileOnce(source{pattern, flags})
	}
	return compile(pattern, flags)
}

func compile(pattern string, flags Flags) (*Regexp, error) {
	p, root, err := parse(pattern, flagSet{icase: flags&CaseInsensitive != 0, dotall: flags&DotAll != 0,
		multi: flags&Multiline != 0, ucase: flags&UnicodeCase != 0})
	if err != nil {
		return nil, err
	}
	re := &Regexp{pattern: pattern, groups: p.groups, names: p.names, root: root, listed: p.listed}
	re.Written, _ = ToTrino(pattern)
	re.literal, _ = literal(root)
	re.looping = root.any(mayLoopEmpty)
	re.size, re.anchored = size(root), anchored(root)
	re.literalSets = sync.OnceValue(re.findLiterals)
	re.nfa = sync.OnceValue(func() *nfa { return newNFA(root) })
	re.partProgram = sync.OnceValue(func() *program { return re.compile(false, everyGroup) })
	re.wholeProgram = sync.OnceValue(func() *program { return re.compile(true, everyGroup) })
	return re, nil
}

// literal returns the string that n matches, if n can match only one string.
func literal(n *node) (string, bool) {
	switch n.op {
	case opSet:
		if r, ok := n.set.single(); ok && utf8.ValidRune(r) && r != utf8.RuneError {
			return string(r), true
		}
	case opConcat:
		var b strings.Builder
		for _, s := range n.subs {
			t, ok := literal(s)
			if !ok {
				return "", false
			}
			b.WriteString(t)
		}
		return b.String(), true
	}
	return "", false
}

func everyGroup(int) bool { return true }

// Literal returns the only string that the pattern matches, or "" if it is not a sequence of literal characters.
func (re *Regexp) Literal() string { return re.literal }

// String returns the pattern.
func (re *Regexp) String() string { return re.pattern }

// Engine returns the kind of the pattern: "literal", "linear", "list" if it has one, or "backtracking" if a DFA alone
// cannot decide whether it matches.
func (re *Regexp) Engine() string {
	switch {
	case re.literal != "":
		return "literal"
	case re.size > maxNFA || re.root.any(func(n *node) bool { return n.op != opList && isApproximated(n) }):
		return "backtracking"
	case re.HasList():
		return "list"
	}
	return "linear"
}

// tooHard returns the error for a text on which a search has reached its limits.
func (re *Regexp) tooHard(text string) error {
	return diag.Errorf(diag.Limit, "regular expression %s needs too many steps for a value of %d bytes",
		quoteShort(re.Written), len(text)).
		WithHint("avoid back-references and repetitions inside of repetitions, or begin the pattern with ^")
}

// NumGroups returns the number of capturing groups, without group 0.
func (re *Regexp) NumGroups() int { return re.groups }

// Parents returns, by the number of each group, that of the innermost group around it, or 0.
func (re *Regexp) Parents() []int {
	parents := make([]int, re.groups+1)
	var visit func(n *node, parent int)
	visit = func(n *node, parent int) {
		if n.op == opCapture {
			parents[n.group] = parent
			parent = n.group
		}
		for _, sub := range n.subs {
			visit(sub, parent)
		}
	}
	visit(re.root, 0)
	return parents
}

// EndsWithGroup reports whether the last group is part of every match, and begins after all the others have ended.
func (re *Regexp) EndsWithGroup() bool {
	if re.root.op != opConcat || re.root.any(needsBacktracking) {
		return false
	}
	last := re.root.subs[len(re.root.subs)-1]
	return last.op == opCapture && last.group == re.groups
}

// GroupIndex returns the number of the group called name, or -1.
func (re *Regexp) GroupIndex(name string) int {
	if n, ok := re.names[name]; ok {
		return n
	}
	return -1
}

// GroupNames returns the name of each group starting at group 1, with "" for an unnamed group.
func (re *Regexp) GroupNames() []string {
	names := make([]string, re.groups)
	for name, g := range re.names {
		names[g-1] = name
	}
	return names
}

func itoa(n int) string { return strconv.Itoa(n) }

// quoteShort quotes a pattern for an error, cut to a readable length.
func quoteShort(s string) string {
	const most = 80
	if len(s) > most {
		cut := most
		for cut > 0 && !utf8.RuneStart(s[cut]) {
			cut--
		}
		s = s[:cut] + "…"
	}
	return `"` + s + `"`
}
