package chart

import (
	"slices"
	"strings"
	"unicode"
)

// outline is what a chart takes from the text of a query. It is only a hint, so it is found without the parser, which connectors may not import.
type outline struct {
	items     []string // the outermost select list
	unordered bool     // there is a query, and it has no ORDER BY
}

func outlineOf(query string) outline {
	var o outline
	depth, start, done := 0, -1, false
	endItem := func(at int) {
		if start >= 0 && !done {
			o.items, start = append(o.items, strings.Join(strings.Fields(query[start:at]), " ")), at+1
		}
	}
	for i := 0; i < len(query); {
		n := tokenLength(query[i:])
		switch token := strings.ToLower(query[i : i+n]); {
		case strings.HasPrefix(token, "--") || strings.HasPrefix(token, "/*"):
			query, n = query[:i]+" "+query[i+n:], 1
		case token == "(" || token == "[":
			depth++
		case token == ")" || token == "]":
			depth--
		case depth != 0:
		case token == "select" && start < 0:
			start, o.unordered = i+n, true
		case token == ",":
			endItem(i)
		case start >= 0 && slices.Contains([]string{"from", "union", ";"}, token):
			endItem(i)
			done = true
		case token == "order" || token == "sort":
			o.unordered = false
		}
		i += n
	}
	endItem(len(query))
	return o
}

// tokenLength returns the length of the word, quoted text, comment or other byte at the start of s.
func tokenLength(s string) int {
	through := func(end string) int {
		before, _, _ := strings.Cut(s[2:], end)
		return min(len(s), 2+len(before)+len(end))
	}
	switch {
	case strings.HasPrefix(s, "--"):
		return through("\n")
	case strings.HasPrefix(s, "/*"):
		return through("*/")
	case s[0] == '\'' || s[0] == '"' || s[0] == '`':
		for i := 1; i < len(s); i++ {
			if s[i] == '\\' {
				i++
			} else if s[i] == s[0] {
				return i + 1
			}
		}
		return len(s)
	}
	return max(1, len(s)-len(strings.TrimLeftFunc(s, func(r rune) bool { return r == '_' || r == '.' || unicode.IsLetter(r) || unicode.IsDigit(r) })))
}
