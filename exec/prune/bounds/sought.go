package bounds

import (
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/text/words"
)

// This file finds the words that lists of values and regular expressions require.

// mostSought limits the alternatives that are looked up in word filters. With more, most files would pass by chance.
const mostSought = 256

// anyOf returns the alternatives, or nil if one of them requires nothing.
func anyOf(all ...words.Sought) []words.Sought {
	if slices.ContainsFunc(all, func(s words.Sought) bool { return len(s.Words) == 0 }) {
		return nil
	}
	return all
}

// soughtValues returns what a string contains that equals one of the values.
func soughtValues(values ...expr.Expr) (all []words.Sought) {
	if len(values) > mostSought {
		return nil
	}
	for _, e := range values {
		text, ok := textOf(e)
		if !ok {
			return nil
		}
		all = append(all, words.InPieces(text))
	}
	return anyOf(all...)
}

// soughtByRegexp understands alternatives of literals, alone or as whole words, which is what winnow grep asks for.
func soughtByRegexp(re string) (all []words.Sought) {
	re = strings.TrimPrefix(strings.TrimPrefix(re, "(?dm)"), "(?dmiu)")
	before, after := words.Before, words.After
	if strings.HasPrefix(re, words.LookBefore) {
		before, after = words.LookBefore, words.LookAfter
	}
	re, beginsWord := strings.CutPrefix(re, before+"(?:")
	re, endsWord := strings.CutSuffix(re, ")"+after)
	if beginsWord != endsWord || strings.Count(re, "|") >= mostSought {
		return nil
	}
	for quoted := range strings.SplitSeq(re, "|") {
		literal := strings.ReplaceAll(quoted, `\`, "")
		if regexp.QuoteMeta(literal) != quoted {
			return nil
		}
		all = append(all, words.InPieces(words.Whole(literal, !beginsWord, !endsWord)))
	}
	return anyOf(all...)
}
