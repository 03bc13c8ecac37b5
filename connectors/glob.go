package connectors

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// choice matches alternatives in a location: {one,other}. Braces without a comma are a part of a name.
var choice = lazyregexp.New(`\{[^{},]*,[^{}]*\}`)

// Glob splits a location with patterns into the folder above the first pattern, and a function that reports whether a path matches the location. *
// and ? match any text and any character within a name, ** matches any folders, and {one,other} matches either. For a location without patterns, it
// returns the location itself, and match is nil.
func Glob(location string) (folder string, match func(path string) bool) {
	first := strings.IndexAny(location, "*?")
	var choices [][]int
	if strings.Contains(location, "{") {
		choices = choice().FindAllStringIndex(location, -1)
	}
	if len(choices) > 0 && (first < 0 || choices[0][0] < first) {
		first = choices[0][0]
	}
	if first < 0 {
		return location, nil
	}
	pattern, at := "^", 0
	for _, c := range choices {
		braces := location[c[0]:c[1]]
		ways := append(strings.Split(braces[1:len(braces)-1], ","), braces) // a name may have the braces itself
		for i, way := range ways {
			ways[i] = wildcards(way)
		}
		pattern, at = pattern+wildcards(location[at:c[0]])+"(?:"+strings.Join(ways, "|")+")", c[1]
	}
	folder = location[:strings.LastIndexByte(location[:first], '/')+1]
	return folder, regexp.MustCompile(pattern + wildcards(location[at:]) + "(?:/.*)?$").MatchString
}

// wildcards returns the regular expression of a text with *, ? and **.
func wildcards(text string) string {
	var b strings.Builder
	for rest := text; rest != ""; {
		switch {
		case strings.HasPrefix(rest, "**/"):
			b.WriteString("(?:.*/)?")
			rest = rest[3:]
		case strings.HasPrefix(rest, "**"):
			b.WriteString(".*")
			rest = rest[2:]
		case rest[0] == '*':
			b.WriteString("[^/]*")
			rest = rest[1:]
		case rest[0] == '?':
			b.WriteString("[^/]")
			rest = rest[1:]
		default:
			n := strings.IndexAny(rest, "*?")
			if n < 0 {
				n = len(rest)
			}
			b.WriteString(regexp.QuoteMeta(strings.ToValidUTF8(rest[:n], "\uFFFD")))
			rest = rest[n:]
		}
	}
	return b.String()
}

// Absolute returns a local path as an absolute one, and any other location unchanged.
func Absolute(location string) (string, error) {
	location = strings.TrimPrefix(location, "file://")
	if Scheme(location) != "" || filepath.IsAbs(location) {
		return location, nil
	}
	abs, err := filepath.Abs(location)
	if err != nil {
		return "", fmt.Errorf("find %s: %w", location, err)
	}
	return filepath.ToSlash(abs), nil
}

// ReadPath returns the path from which a location is read: "-" is standard input.
func ReadPath(location string) string {
	if location == "-" {
		return Stdin
	}
	return location
}

// Below reports whether a path is folder or below it.
func Below(path, folder string) bool {
	folder = strings.TrimSuffix(folder, "/")
	return path == folder || strings.HasPrefix(path, folder+"/")
}
