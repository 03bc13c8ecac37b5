package connectors

import (
	"context"
	"iter"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// NameLister is a Store that can list a part of a folder without the rest.
type NameLister interface {
	// ListNames is like ListDir for the folder that ends at the last slash of prefix, but yields only the children
	// whose paths begin with prefix. If after is not empty, the listing continues behind that path.
	ListNames(ctx context.Context, prefix, after string) iter.Seq2[NamePage, error]
}

// NamePage is one page of ListNames.
type NamePage struct {
	Objects []Object
	// Seekable is set if more pages follow and the server sorts them, so that a new listing can jump ahead.
	Seekable bool
}

// Selector decides which paths a location names, and which folders must be listed to find them.
type Selector struct {
	// Folder is the folder above the first wildcard, or the location if it has none. It has no slash at its end.
	Folder string

	location string
	exclude  []string
	match    func(string) bool // nil: the location has no wildcards
	choices  [][]segment       // the pattern below Folder, once for each choice among its braces
	excluded []func(string) bool
}

// segment is the part of a pattern between two slashes.
type segment struct {
	text    string
	pattern func() *regexp.Regexp
}

// Beyond these numbers, listing more files costs less than following each alternative.
const (
	mostChoices = 1024
	mostStarts  = 32
)

// NewSelector returns the Selector of a location in the notation of Glob. The patterns in exclude are relative to the
// folder of the location.
func NewSelector(location string, exclude ...string) *Selector {
	folder, match := Glob(location)
	s := &Selector{Folder: strings.TrimSuffix(folder, "/"), location: location, exclude: exclude, match: match}
	if match != nil {
		for _, text := range expandBraces(strings.TrimSuffix(location[len(folder):], "/")) {
			s.choices = append(s.choices, segmentsOf(text))
		}
	}
	for _, pattern := range exclude {
		s.excluded = append(s.excluded, globMatcher(pattern))
	}
	return s
}

// Exclusions returns s without its pattern.
func (s *Selector) Exclusions() *Selector {
	return &Selector{Folder: s.Folder, location: s.Folder, exclude: s.exclude, excluded: s.excluded}
}

// Key returns a text that only Selectors of the same files have in common.
func (s *Selector) Key() string { return s.location + "\x00" + strings.Join(s.exclude, "\x00") }

// SplitPatterns splits a list of patterns at the commas outside braces.
func SplitPatterns(list string) (patterns []string) {
	from, inBraces := 0, false
	for i, c := range list + "}," {
		switch {
		case c == '{' || c == '}':
			inBraces = c == '{'
		case c == ',' && !inBraces:
			if pattern := strings.TrimSpace(list[from:min(i, len(list))]); pattern != "" {
				patterns = append(patterns, pattern)
			}
			from = i + 1
		}
	}
	return patterns
}

// expandBraces returns patterns without alternatives that together match at least what pattern matches.
func expandBraces(pattern string) []string {
	at := choice().FindStringIndex(pattern)
	if at == nil {
		return []string{pattern}
	}
	braces, ends := pattern[at[0]:at[1]], expandBraces(pattern[at[1]:])
	middles := append(strings.Split(braces[1:len(braces)-1], ","), braces) // a name may have the braces themselves
	if len(middles)*len(ends) > mostChoices {
		return []string{pattern[:at[0]] + "**"}
	}
	var all []string
	for _, middle := range middles {
		for _, end := range ends {
			all = append(all, pattern[:at[0]]+middle+end)
		}
	}
	return all
}

func segmentsOf(pattern string) (segments []segment) {
	for text := range strings.SplitSeq(pattern, "/") {
		segments = append(segments, segment{text, sync.OnceValue(func() *regexp.Regexp {
			return regexp.MustCompile("^" + globRegexp(text, false) + "$")
		})})
	}
	return segments
}

// start returns the text before the first wildcard.
func (g segment) start() string { return g.text[:strings.IndexAny(g.text+"*", "*?")] }

// deep reports whether g can match several levels of folders.
func (g segment) deep() bool { return strings.Contains(g.text, "**") }

// selective reports whether g is likely to reject some names of a folder.
func (g segment) selective() bool {
	if g.deep() {
		return g.start() != ""
	}
	return g.text != "*" && !strings.HasSuffix(g.text, "=*")
}

// HasPattern reports whether the location has wildcards.
func (s *Selector) HasPattern() bool { return s.match != nil }

// Filters reports whether s can reject a file below Folder.
func (s *Selector) Filters() bool { return s.match != nil || s.excluded != nil }

// Match reports whether the location names the file at path, which is at or below Folder.
func (s *Selector) Match(path string) bool {
	return (s.match == nil || s.match(path)) && !s.Excludes(path)
}

// Excludes reports whether an exclusion covers the file or folder at path.
func (s *Selector) Excludes(path string) bool {
	if s.excluded == nil {
		return false
	}
	rest, below := strings.CutPrefix(path, s.Folder+"/")
	rest = strings.TrimSuffix(rest, "/")
	return below && rest != "" && slices.ContainsFunc(s.excluded, func(match func(string) bool) bool { return match(rest) })
}

// MayHold reports whether files below folder can match. Here and in Starts, folder ends with a slash.
func (s *Selector) MayHold(folder string) bool {
	rest, below := strings.CutPrefix(folder, s.Folder+"/")
	coversAll := func(match func(string) bool) bool { // as tmp/ and tmp/** do
		return below && match(rest) && match(rest+AnyName)
	}
	return s.Reaches(folder) && !slices.ContainsFunc(s.excluded, coversAll)
}

// Reaches is like MayHold, but also true of a folder whose contents alone are excluded. It can still be a partition.
func (s *Selector) Reaches(folder string) bool {
	return len(s.remaining(folder)) > 0 && !s.Excludes(folder)
}

// remaining returns what is left to match below folder, for each choice that leads there. An empty list of segments
// stands for any path.
func (s *Selector) remaining(folder string) (left [][]segment) {
	if s.match == nil {
		return [][]segment{nil}
	}
	names := strings.Split(strings.TrimPrefix(folder, s.Folder+"/"), "/")
	for _, segments := range s.choices {
		if rest, ok := descend(segments, names[:len(names)-1]); ok {
			left = append(left, rest)
		}
	}
	return left
}

func descend(segments []segment, names []string) (rest []segment, ok bool) {
	for _, name := range names {
		switch {
		case len(segments) == 0:
			return nil, true
		case !strings.HasPrefix(name, segments[0].start()):
			return nil, false
		case segments[0].deep():
			return nil, true
		case !segments[0].pattern().MatchString(name):
			return nil, false
		}
		segments = segments[1:]
	}
	return segments, true
}

// Starts returns the texts with which the names in folder must begin; none of them begins with another. narrows
// reports whether listing the folder by itself is likely to cost less than listing everything below it.
func (s *Selector) Starts(folder string) (starts []string, narrows bool) {
	for _, segments := range s.remaining(folder) {
		if len(segments) == 0 {
			return []string{""}, false
		}
		starts = append(starts, segments[0].start())
		narrows = narrows || narrowing(segments)
	}
	return FewStarts(starts, mostStarts), narrows
}

// FewStarts returns at most limit texts such that each of starts begins with exactly one of them.
func FewStarts(starts []string, limit int) (shortest []string) {
	for _, start := range slices.Sorted(slices.Values(starts)) {
		if len(shortest) == 0 || !strings.HasPrefix(start, shortest[len(shortest)-1]) {
			shortest = append(shortest, start)
		}
	}
	if len(shortest) <= limit {
		return shortest
	}
	common, last := shortest[0], shortest[len(shortest)-1]
	for !strings.HasPrefix(last, common) {
		common = common[:len(common)-1]
	}
	return []string{strings.ToValidUTF8(common, "")}
}

// narrowing reports whether segments select among folders, or among the files of the first folder. A pattern for the
// files of deeper folders does not count, because each of those folders would need a request.
func narrowing(segments []segment) bool {
	if len(segments) == 1 {
		return segments[0].start() != ""
	}
	for _, g := range segments[:len(segments)-1] {
		if g.selective() || g.deep() {
			return g.selective()
		}
	}
	return false
}
