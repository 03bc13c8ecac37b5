package connectors

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
)

// Glob splits a location with patterns into the folder above the first pattern, and a function that reports whether a path matches the location. *
// and ? match any text and any character within a name, and ** matches any folders. For a location without patterns, it returns the location
// itself, and match is nil.
func Glob(location string) (folder string, match func(path string) bool) {
	first := strings.IndexAny(location, "*?")
	if first < 0 {
		return location, nil
	}
	folder = location[:strings.LastIndexByte(location[:first], '/')+1]
	var b strings.Builder
	b.WriteString("^")
	for rest := location; rest != ""; {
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
			b.WriteString(regexp.QuoteMeta(rest[:n]))
			rest = rest[n:]
		}
	}
	return folder, regexp.MustCompile(b.String() + "(?:/.*)?$").MatchString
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
