package bounds

import (
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// patternOf returns the constant pattern of a call such as LIKE.
func patternOf(e *expr.Call) (text string, ok bool) {
	if len(e.Args) != 2 && !hasUnusedEscape(e) {
		return "", false
	}
	text, ok = validText(e.Args[1])
	return text, ok && datatype.IsText(e.Args[0].Type())
}

// prefixOf returns how each string begins that matches such a call, and whether that is enough for a match.
func prefixOf(e *expr.Call) (prefix string, enough, ok bool) {
	text, ok := patternOf(e)
	switch name := nameOf(e); {
	case !ok:
	case name == "starts_with":
		return text, true, true
	case name == "like":
		prefix = likeParts(text)[0].Text
		return prefix, text[len(prefix):] == "%", true
	}
	return "", false, ok
}

// soughtByPattern returns what such a call seeks in its first argument.
func soughtByPattern(e *expr.Call) (sought words.Sought) {
	text, ok := patternOf(e)
	if !ok {
		return sought
	}
	var p words.Pattern
	switch nameOf(e) {
	case "like":
		p = likeParts(text)
	case "ilike":
		p, sought.Steps = likeParts(text), words.Cased
	case "starts_with":
		p = words.Pattern{{Text: text, Start: words.Anchored}}
	case "ends_with":
		p = words.Pattern{{Text: text, End: words.Anchored}}
	case "search":
		p, sought.AnyOrder = words.Pattern{{Text: text, Start: words.Bounded, End: words.Bounded}}, true
	default:
		if re, err := javaregex.Compile(text, 0); err == nil { // else the function reports it
			sought.AnyOf = re.WordPatterns()
		}
	}
	if sought.AnyOf == nil {
		sought.AnyOf = []words.Pattern{p}
	}
	return sought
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

// likeParts returns the texts between the wildcards of a LIKE pattern. It drops a backslash before a wildcard, which is
// safe whether or not the backslash escapes it. Any other backslash stands for itself.
func likeParts(text string) (parts words.Pattern) {
	for start := words.Anchored; ; start = words.Open {
		end := strings.IndexAny(text, `%_`)
		if end < 0 {
			return append(parts, words.Part{Text: text, Start: start, End: words.Anchored})
		}
		part := words.Part{Text: strings.TrimSuffix(text[:end], `\`), Start: start}
		if strings.HasSuffix(text[:end+1], `\%`) { // one of the two follows
			part.End = words.Bounded
		}
		parts = append(parts, part)
		text = text[end+1:]
	}
}

// match returns the possible truth values of a call with a pattern in each zone.
func (t *tester) match(e *expr.Call) []outcome {
	prefix, enough, ok := prefixOf(e)
	if !ok {
		return t.unknown()
	}
	s := t.summarize(e.Args[0])
	if s.promised && isNoTime(e.Args[1]) {
		return t.unknown()
	}
	least, _ := s.least.Array.(*array.String)
	largest, _ := s.largest.Array.(*array.String)
	head := func(text string) string { return text[:min(len(text), len(prefix))] }
	return t.each(func(i int) outcome {
		from, to := -1, 1 // how the beginnings of the bounds compare with the prefix
		if least != nil && has(s.least, i) {
			from = strings.Compare(head(least.Value(s.least.At(i))), prefix)
		}
		if largest != nil && has(s.largest, i) {
			to = strings.Compare(head(largest.Value(s.largest.At(i))), prefix)
		}
		possible := from <= 0 && to >= 0 && s.null(i) != All
		return (when(possible, isTrue) | when(!enough || from != 0 || to != 0, isFalse)).strict(s.null(i))
	})
}
