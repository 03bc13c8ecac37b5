package javaregex

import (
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/text/words"
)

// This file finds the substrings that a match must have and the word boundaries around them, for word filters.
//
// A template stands for some of the matches of a node. It has their literal text, apart from case, and these marks,
// which are not valid UTF-8.
const (
	gapMark      = "\xff" // any text
	boundaryMark = "\xfe" // no word goes on into this place from either side
	optionalMark = "\xfd" // a boundary, or nothing
)

// maxProduct is the largest number of templates that result from alternations in a row. Each can cost a request.
const maxProduct = 64

// wordCharacters are those of package words.
var wordCharacters = sync.OnceValue(func() set { return table(unicode.L, unicode.Nd).union(one('_')) })

// WordPatterns returns patterns of which each text with a match has one, apart from case.
func (re *Regexp) WordPatterns() (anyOf []words.Pattern) {
	f := templateFinder{room: 16*len(re.pattern) + maxPattern}
	for _, template := range f.templates(re.root) {
		anyOf = append(anyOf, partsOf(template))
	}
	return anyOf
}

// templateFinder limits the work on one pattern.
type templateFinder struct {
	room int // bytes that concatenations may still write
}

// templates returns templates of which one fits each match of n.
func (f *templateFinder) templates(n *node) (all []string) {
	switch n.op {
	case opEmpty:
		return []string{""}
	case opSet:
		return []string{templateOfSet(n.set)}
	case opAssert, opLook:
		if isBoundary(n) {
			return []string{boundaryMark}
		}
		return []string{""}
	case opConcat:
		return f.sequence(n.subs)
	case opCapture, opAtomic:
		return f.templates(n.subs[0])
	case opList:
		return templatesOfList(n.list)
	case opAlternate:
		for _, sub := range n.subs {
			all = append(all, f.templates(sub)...)
		}
		if mark, ok := separatorOf(all); ok {
			return []string{mark}
		}
		return slices.Compact(all)
	case opRepeat:
		all = f.templates(n.subs[0])
		switch mark, isSeparator := separatorOf(all); {
		case isSeparator && n.min == 0:
			return []string{optionalMark}
		case isSeparator:
			return []string{mark}
		case n.min > 0 && !slices.Contains(all, gapMark):
			return f.product(all, []string{gapMark})
		}
	}
	return []string{gapMark}
}

func (f *templateFinder) sequence(parts []*node) []string {
	all, tail := []string{""}, []byte(nil) // the tail is yet to be added to each of all
	for _, part := range parts {
		next := f.templates(part)
		switch {
		case len(next) == 1:
			tail = append(tail, next[0]...)
		case len(all) > 1 && len(all)*len(next) > maxProduct:
			tail = append(tail, gapMark...)
		default:
			all, tail = f.product(f.product(all, []string{string(tail)}), next), nil
		}
	}
	return f.product(all, []string{string(tail)})
}

// product returns each of heads followed by each of tails.
func (f *templateFinder) product(heads, tails []string) (all []string) {
	for _, head := range heads {
		for _, tail := range tails {
			if f.room -= len(head) + len(tail) + 1; f.room < 0 {
				return []string{gapMark}
			}
			all = append(all, head+tail)
		}
	}
	return all
}

// isBoundary reports whether an assertion or a look-around fails between two word characters.
func isBoundary(n *node) bool {
	if n.op == opAssert {
		return n.assert != noWordEdge && n.assert != searchFrom
	}
	return n.negative && n.subs[0].op == opSet && !n.subs[0].set.negate().overlaps(wordCharacters())
}

// separatorOf returns one mark for all the templates, if none of them can match a word character.
func separatorOf(templates []string) (mark string, ok bool) {
	mark = boundaryMark
	for _, template := range templates {
		if strings.Contains(template, gapMark) || strings.ContainsFunc(template, wordCharacters().has) {
			return "", false
		}
		if strings.ReplaceAll(template, optionalMark, "") == "" {
			mark = optionalMark
		}
	}
	return mark, true
}

func templateOfSet(s set) string {
	switch r, isSingle := s.single(); {
	case isSingle && string(r) != string(utf8.RuneError): // invalid bytes match that one too
		return string(r)
	case len(s) > 0 && !isSingle && isOneLetter(s):
		return string(unicode.ToLower(s[0]))
	case s.overlaps(wordCharacters()):
		return gapMark
	}
	return boundaryMark
}

// isOneLetter reports whether s has only cases of one letter, which package words does not tell apart. It does tell
// iota from the mark U+0345, which is one of its cases.
func isOneLetter(s set) bool {
	first := string(s[0])
	for span := range slices.Chunk(s, 2) {
		for r := span[0]; r <= span[1]; r++ {
			isCase := utf8.ValidRune(r) && strings.EqualFold(string(r), first)
			if !isCase || !slices.Equal(words.Of(string(r)), words.Of(first)) {
				return false
			}
		}
	}
	return true
}

func templatesOfList(list *textsearch.List) (all []string) {
	for _, text := range list.Texts {
		var template strings.Builder
		for _, r := range text {
			switch {
			case r == textsearch.Wildcard:
				template.WriteString(gapMark)
			case r >= utf8.RuneSelf && list.Folding == textsearch.FoldUnicode:
				template.WriteString(templateOfSet(one(r).fold(true)))
			default:
				template.WriteRune(r)
			}
		}
		all = append(all, template.String())
	}
	return all
}

// partsOf returns the literal texts of a template, or one empty text if it has none.
func partsOf(template string) (parts words.Pattern) {
	start, followsText := words.Open, false // optional marks change neither
	for template != "" {
		size := 1
		switch template[:1] {
		case optionalMark:
		case gapMark:
			start, followsText = words.Open, false
		case boundaryMark:
			if start = words.Bounded; followsText {
				parts[len(parts)-1].End = words.Bounded
			}
		default:
			if size = strings.IndexRune(template, utf8.RuneError); size < 0 { // it finds the next mark
				size = len(template)
			}
			parts = append(parts, words.Part{Text: template[:size], Start: start})
			start, followsText = words.Open, true
		}
		template = template[size:]
	}
	if parts == nil {
		return words.Pattern{{}}
	}
	return parts
}
