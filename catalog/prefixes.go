package catalog

import (
	"slices"
	"sort"
	"strings"
	"unicode/utf8"
)

// AnyCharacter stands for one character in Prefixes, like _ in LIKE. It is not valid UTF-8, which all else in them is.
const AnyCharacter = "\xff"

// Prefixes is a sorted list of the texts with which the paths that a query wants can begin. nil allows all paths.
type Prefixes []string

// Some reports whether a path that begins with start can be wanted.
func (p Prefixes) Some(start string) bool { return p == nil || len(p.after(start)) > 0 }

// All reports whether every path that begins with start can be wanted.
func (p Prefixes) All(start string) bool { return p == nil || slices.Contains(p.after(start), "") }

// Starts returns the texts with which the wanted names in folder can begin. folder ends with a slash.
func (p Prefixes) Starts(folder string) (starts []string) {
	for _, rest := range p.after(folder) {
		name, _, _ := strings.Cut(rest, "/")
		start, _, _ := strings.Cut(name, AnyCharacter)
		starts = append(starts, start)
	}
	return starts
}

// after returns what is left of each prefix that agrees with start.
func (p Prefixes) after(start string) []string {
	if p == nil || !utf8.ValidString(start) {
		return []string{""}
	}
	return p.appendRests(nil, 0, start)
}

// appendRests compares text with the prefixes from the offset at, before which they are all equal.
func (p Prefixes) appendRests(rests []string, at int, text string) []string {
	switch {
	case len(p) == 0:
	case len(p[0]) == at:
		rests = append(rests, "")
	case text == "":
		for _, prefix := range p {
			rests = append(rests, prefix[at:])
		}
	default:
		_, n := utf8.DecodeRuneInString(text)
		for _, next := range []string{text[:n], AnyCharacter} {
			from := p[sort.Search(len(p), func(i int) bool { return p[i][at:] >= next }):]
			count := sort.Search(len(from), func(i int) bool { return !strings.HasPrefix(from[i][at:], next) })
			rests = from[:count].appendRests(rests, at+len(next), text[n:])
		}
	}
	return rests
}
