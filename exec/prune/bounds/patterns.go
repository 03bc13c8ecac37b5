package bounds

import (
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// pattern holds what every string has that matches a call such as LIKE.
type pattern struct {
	prefix string
	enough bool           // every text with the prefix matches
	sought []words.Sought // it contains one of these; nil: nothing is known
}

// patternOf returns the pattern of such a call. It returns false if the pattern argument is not a constant.
func patternOf(e *expr.Call) (pattern, bool) {
	if len(e.Args) != 2 && !hasUnusedEscape(e) {
		return pattern{}, false
	}
	text, ok := textOf(e.Args[1])
	if !ok || !utf8.ValidString(text) || !datatype.IsText(e.Args[0].Type()) {
		return pattern{}, false
	}
	switch nameOf(e) {
	case "search":
		return pattern{sought: anyOf(words.InAnyOrder(text))}, true
	case "contains":
		return pattern{sought: anyOf(words.InPieces(words.Whole(text, true, true)))}, true
	case "rlike", "regexp_like":
		sought := soughtByRegexp(text)
		return pattern{sought: sought}, sought != nil
	case "starts_with":
		return pattern{prefix: text, enough: true, sought: anyOf(words.InPieces(words.Whole(text, false, true)))}, true
	}
	return likePattern(text), true
}

// hasUnusedEscape reports whether e is a LIKE whose pattern lacks its ESCAPE. In Athena's dialect every LIKE has one.
func hasUnusedEscape(e *expr.Call) bool {
	if nameOf(e) != "like" || len(e.Args) != 3 {
		return false
	}
	text, _ := textOf(e.Args[1])
	escape, ok := textOf(e.Args[2])
	return ok && utf8.RuneCountInString(escape) <= 1 && !strings.ContainsAny(text, escape)
}

// likePattern extracts the prefix and the words from a LIKE pattern. It treats a backslash as a wildcard, which is safe whether or not the backslash
// escapes the next character.
func likePattern(text string) pattern {
	var p pattern
	var pieces []string
	for first := true; ; first = false {
		end := strings.IndexAny(text, `%_\`)
		piece := text
		if end >= 0 {
			piece = text[:end]
		}
		if first {
			p.prefix, p.enough = piece, text[len(piece):] == "%"
		}
		pieces = append(pieces, words.Whole(piece, !first, end >= 0))
		if end < 0 {
			p.sought = anyOf(words.InPieces(pieces...))
			return p
		}
		text = text[end+1:]
	}
}

// match returns the possible truth values of a call with a pattern in each zone.
func (t *tester) match(e *expr.Call) []outcome {
	p, ok := patternOf(e)
	if !ok {
		return t.unknown()
	}
	s, mayHave := t.summarize(e.Args[0]), t.lookup(e.Args[0], nil, p.sought)
	if s.promised && isNoTime(e.Args[1]) {
		return t.unknown()
	}
	least, _ := s.least.Array.(*array.String)
	largest, _ := s.largest.Array.(*array.String)
	head := func(text string) string { return text[:min(len(text), len(p.prefix))] }
	return t.each(func(i int) outcome {
		from, to := -1, 1 // how the beginnings of the bounds compare with the prefix
		if least != nil && has(s.least, i) {
			from = strings.Compare(head(least.Value(s.least.At(i))), p.prefix)
		}
		if largest != nil && has(s.largest, i) {
			to = strings.Compare(head(largest.Value(s.largest.At(i))), p.prefix)
		}
		possible := from <= 0 && to >= 0 && s.null(i) != All && mayHave(i)
		return (when(possible, isTrue) | when(!p.enough || from != 0 || to != 0, isFalse)).strict(s.null(i))
	})
}
