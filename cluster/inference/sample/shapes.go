package sample

import (
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file finds the shapes of paths. A shape is a glob pattern with a star for each part of a path that is expected
// to vary, such as a date, an account or a random ending.

// unrotated returns a path without the suffixes of compression and rotation. Other numbers and dates stay, because a
// pattern needs a star in their place.
func unrotated(p string) string {
	p = textfile.UncompressedName(p)
	if r := layout.RotationOf(p); r.Certain {
		return r.Origin
	}
	return p
}

// extension returns the extension that indicates the format of a file, in lower case, or "".
func extension(p string) string {
	if ext := path.Ext(unrotated(p)); !strings.ContainsAny(ext, digits) {
		return strings.ToLower(ext)
	}
	return ""
}

const digits = "0123456789"

// namePattern returns the path p with each number, identifier and partition value replaced by "*".
func namePattern(p string) string {
	parts := strings.Split(unrotated(p), "/")
	for i, part := range parts {
		if key, _, ok := strings.Cut(part, "="); ok && i < len(parts)-1 {
			parts[i] = key + "=*"
		} else if isOrganization(part) {
			parts[i] = "*"
		} else {
			parts[i] = masked(part)
		}
	}
	return strings.Join(parts, "/")
}

// masked returns name with each run of numbers and identifiers, including the separators between them, replaced by one "*".
func masked(name string) string {
	name = withoutRegions(name)
	var out []byte
	star := func() {
		if trimmed := strings.TrimRight(string(out), "-_.:"); strings.HasSuffix(trimmed, "*") {
			out = out[:len(trimmed)]
		} else {
			out = append(out, '*')
		}
	}
	for name != "" {
		word := firstWord(name)
		name = name[len(word):]
		switch first, last := strings.IndexAny(word, digits), strings.LastIndexAny(word, digits); {
		case word == "*", len(word) >= 4 && strings.Trim(word, digits+"ABCDEF") == "":
			star()
		case len(word) >= 4 && strings.Trim(word, digits+"abcdef") == "", first >= 0 && strings.Trim(word[first:last], digits) != "":
			star()
		case first >= 0:
			out = append(out, word[:first]...)
			star()
			out = append(out, word[last+1:]...)
		default:
			out = append(out, word...)
		}
	}
	return string(out)
}

// firstWord returns the letters, digits and stars with which text begins, or else its first byte.
func firstWord(text string) string {
	n := strings.IndexFunc(text, func(r rune) bool { return !isLetter(r) && (r < '0' || r > '9') && r != '*' })
	if n < 0 {
		return text
	}
	return text[:max(n, 1)]
}

func isLetter(r rune) bool { return 'a' <= r|0x20 && r|0x20 <= 'z' }

var organization = lazyregexp.New(`^o-[a-z0-9]{10,32}$`)

func isOrganization(name string) bool {
	return strings.HasPrefix(name, "o-") && organization().MatchString(name)
}

func withoutRegions(name string) string {
	for part := range strings.SplitSeq(name, "_") {
		if strings.Count(part, "-") > 1 && layout.IsRegion(part) {
			name = strings.Replace(name, part, "*", 1)
		}
	}
	return name
}

// varies reports whether the name of a folder is only a date, a region or an identifier, with or without a key.
func varies(folder string) bool {
	value := folder[strings.IndexByte(folder, '=')+1:]
	return masked(value) == "*" || isOrganization(value)
}

// crowd is the number of different words in one place of a path above which they may be taken for identifiers.
const crowd = 8

// longestExtension is the most bytes that count as the extension of a name, with the dot.
const longestExtension = 8

// shapesOf returns the shapes of files, relative to folder, by their paths. If there are more files than most, their
// words show what else varies: first random endings, and then, while there are still too many shapes, names such as
// those of hosts.
func shapesOf(folder string, files []connectors.Object, most int) map[string]string {
	byPattern := map[string][]string{}
	for _, f := range files {
		pattern := namePattern(plain(strings.TrimPrefix(f.Path, folder)))
		byPattern[pattern] = append(byPattern[pattern], f.Path)
	}
	var groups []partShape
	for pattern, paths := range byPattern {
		ext := path.Ext(pattern)
		if len(ext) > longestExtension || strings.Contains(ext, "*") {
			ext = ""
		}
		groups = append(groups, partShape{paths, strings.TrimSuffix(pattern, ext), ext})
	}
	s := shaper{shapes: make(map[string]string, len(files)), endings: len(files) > most}
	for _, s.widest = range []int{len(files), most, crowd} {
		s.distinct = map[string]bool{}
		if s.extend("", groups); len(s.distinct) <= most {
			break
		}
	}
	return s.shapes
}

// partShape holds the files with one name pattern, whose shape is known up to rest.
type partShape struct {
	paths           []string
	rest, extension string
}

// shaper builds shapes word by word.
type shaper struct {
	endings  bool // whether to look for random words in file names
	widest   int  // the number of different words that are told apart in one place
	shapes   map[string]string
	distinct map[string]bool
}

var stars = lazyregexp.New(`\*([-_.:]*\*)+`)

// extend completes the shapes of files, which all begin with start.
func (s *shaper) extend(start string, files []partShape) {
	uses, single := map[string]int{}, 0
	for _, f := range files {
		uses[firstWord(f.rest)] += len(f.paths)
	}
	for _, n := range uses {
		if n == 1 {
			single++
		}
	}
	_, name := path.Split(start)
	random := s.endings && single > crowd && strings.Contains(name, "*")
	whole, next := stars().ReplaceAllString(start, "*"), map[string][]partShape{}
	for _, f := range files {
		word := firstWord(f.rest)
		if word == "" {
			shape := whole + f.extension
			s.distinct[shape] = true
			for _, p := range f.paths {
				s.shapes[p] = shape
			}
			continue
		}
		f.rest = f.rest[len(word):]
		isID := len(uses) > s.widest || random && (uses[word] == 1 || strings.Contains(word, "*"))
		if isID && strings.ContainsFunc(word, isLetter) {
			word = "*"
		}
		next[word] = append(next[word], f)
	}
	for word, files := range next {
		s.extend(start+word, files)
	}
}
