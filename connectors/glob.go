package connectors

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// choice matches alternatives in a location: {one,other}. Braces without a comma are a part of a name.
var choice = lazyregexp.New(`\{[^{},]*,[^{}]*\}`)

// Glob splits a location with patterns into the folder above the first pattern, and a function that reports whether a path matches the location or
// is below a match. * and ? match any text and any character within a name, ** matches any folders, and {one,other} matches either. For a location
// without patterns, it returns the location itself, and match is nil.
func Glob(location string) (folder string, match func(path string) bool) {
	first := strings.IndexAny(location, "*?")
	if strings.Contains(location, "{") {
		if at := choice().FindStringIndex(location); at != nil && (first < 0 || at[0] < first) {
			first = at[0]
		}
	}
	if first < 0 {
		return location, nil
	}
	return folderBefore(location, first), regexp.MustCompile("^" + globRegexp(location, false) + "(?:/.*)?$").MatchString
}

// HadoopGlob is Glob for Hadoop's notation, which LOAD DATA accepts. It also supports [a-c], [^a] and nested braces, and \ escapes the next character;
// in the location of a table these are parts of a name. ** is the same as *, and paths below a match do not match.
func HadoopGlob(location string) (folder string, match func(path string) bool, err error) {
	first := strings.IndexAny(location, `*?[{\`)
	if first < 0 {
		return location, nil, nil
	}
	pattern, err := regexp.Compile("^" + globRegexp(strings.TrimSuffix(location, "/"), true) + "$")
	if err != nil {
		return "", nil, err
	}
	return folderBefore(location, first), pattern.MatchString, nil
}

// folderBefore returns location up to the last slash before offset i.
func folderBefore(location string, i int) string {
	return location[:strings.LastIndexByte(location[:i], '/')+1]
}

// globRegexp translates a glob into a regular expression. hadoop selects the notation of HadoopGlob instead of that of Glob.
func globRegexp(glob string, hadoop bool) string {
	var b strings.Builder
	braces, inClass := 0, false
	for rest := glob; rest != ""; {
		c, n := utf8.DecodeRuneInString(rest)
		out := regexp.QuoteMeta(string(c))
		switch {
		case hadoop && c == '\\' && len(rest) > 1:
			escaped, size := utf8.DecodeRuneInString(rest[1:])
			out, n = regexp.QuoteMeta(string(escaped)), 1+size
		case inClass:
			if inClass = c != ']'; c != '[' {
				out = string(c)
			}
		case hadoop && strings.HasPrefix(rest, "[!"):
			out, n, inClass = "[^", 2, true
		case hadoop && c == '[':
			out, inClass = "[", true
		case !hadoop && strings.HasPrefix(rest, "**/"):
			out, n = "(?:.*/)?", 3
		case !hadoop && strings.HasPrefix(rest, "**"):
			out, n = ".*", 2
		case c == '*':
			out = "[^/]*"
		case c == '?':
			out = "[^/]"
		case c == '{' && hadoop:
			out, braces = "(?:", braces+1
		case c == '{':
			if at := choice().FindStringIndex(rest); at != nil && at[0] == 0 { // a name may also have the braces themselves
				out, braces = `(?:\{`+globRegexp(rest[1:at[1]-1], false)+`\}|`, 1
			}
		case c == ',' && braces > 0:
			out = "|"
		case c == '}' && braces > 0:
			out, braces = ")", braces-1
		}
		b.WriteString(out)
		rest = rest[n:]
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

// Below reports whether path is equal to folder or inside it.
func Below(path, folder string) bool {
	folder = strings.TrimSuffix(folder, "/")
	return path == folder || strings.HasPrefix(path, folder+"/")
}
