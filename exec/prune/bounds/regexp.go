package bounds

import (
	"strings"

	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file finds the substrings that a regular expression requires. It understands what grep, the Logs view and merged
// LIKEs produce: alternatives of literals and wildcards, alone or as whole words. Any other syntax ends up in
// regexpParts, which refuses it.

var (
	harmlessFlags = lazyregexp.New(`^(?:\(\?[dimsu]+\))+`)
	wildcard      = lazyregexp.New(`^(?:\(\?s:\.\*?\)|(?:\.|\\[dswDSW])[*+]?\??)`)
	// wordEdge matches the translations of grep's \< and \>, which only narrow \b.
	wordEdge = lazyregexp.New(`\(\?:\\b\(\?[=!]\[_(?:\\p\{\w+\})+\]\)\)`)
	// An iota in any case also matches the mark U+0345, which separates words.
	foldedIota = lazyregexp.New(`(?s)\(\?[dmsu]*i.*(?i:ι)`)
)

// regexpPatterns returns patterns of which each match of re has one, or nil. start and end are the edges around re.
func regexpPatterns(re string, start, end words.Edge) (anyOf []words.Pattern) {
	for _, branch := range branchesOf(re) {
		more := branchPatterns(branch, start, end)
		if more == nil {
			return nil
		}
		anyOf = append(anyOf, more...)
	}
	return anyOf
}

// branchesOf splits re at each | outside of groups.
func branchesOf(re string) (branches []string) {
	from, depth := 0, 0
	for i := 0; i < len(re); i++ {
		switch c := re[i]; {
		case c == '\\':
			i++
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == '|' && depth == 0:
			branches = append(branches, re[from:i])
			from = i + 1
		}
	}
	return append(branches, re[from:])
}

func branchPatterns(re string, start, end words.Edge) []words.Pattern {
	if strings.HasPrefix(re, "(?") {
		re = re[len(harmlessFlags().FindString(re)):]
	}
	if strings.Contains(re, `\b(`) {
		re = wordEdge().ReplaceAllLiteralString(re, `\b`)
	}
	for _, edge := range []string{words.Before, words.LookBefore, "^", `\b`} {
		if rest, ok := strings.CutPrefix(re, edge); ok {
			re, start = rest, words.Bounded
		}
	}
	for _, edge := range []string{words.After, words.LookAfter, `\r?$`, "$", `\z`, `\b`} {
		if rest, ok := strings.CutSuffix(re, edge); ok && !strings.HasSuffix(rest, `\`) {
			re, end = rest, words.Bounded
		}
	}
	if isGroup := strings.HasPrefix(re, "(") && strings.HasSuffix(re, ")"); isGroup {
		return regexpPatterns(strings.TrimPrefix(re[1:len(re)-1], "?:"), start, end)
	}
	if parts := regexpParts(re, start, end); parts != nil {
		return []words.Pattern{parts}
	}
	return nil
}

// regexpParts returns the literals between the wildcards of re, or nil if re has any other syntax.
func regexpParts(re string, start, end words.Edge) (parts words.Pattern) {
	const special = `\.+*?()|[]{}^$`
	var literal []byte
	for {
		at := strings.IndexAny(re, special)
		if at < 0 {
			return append(parts, words.Part{Text: string(literal) + re, Start: start, End: end})
		}
		literal, re = append(literal, re[:at]...), re[at:]
		if isQuoted := len(re) > 1 && re[0] == '\\' && strings.Contains(special+`-/:"`, re[1:2]); isQuoted {
			literal, re = append(literal, re[1]), re[2:]
			continue
		}
		size, edge := len(wildcard().FindString(re)), words.Open
		if strings.HasPrefix(re, `\b`) { // its word characters include those of package words
			size, edge = len(`\b`), words.Bounded
		}
		if size == 0 {
			return nil
		}
		parts = append(parts, words.Part{Text: string(literal), Start: start, End: edge})
		literal, re, start = literal[:0], re[size:], edge
	}
}
