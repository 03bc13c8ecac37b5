package sample

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file finds common patterns in file names.

// rotation matches the suffix that logrotate and similar tools append to a name: access.log.1, syslog.2, access.log-20240501.
var rotation = lazyregexp.New(`(\.\d{1,3}|(\.[A-Za-z]+)[-._]\d[\d_.-]*)$`)

// unrotated returns a path without the suffixes of compression and rotation.
func unrotated(p string) string {
	p = textfile.UncompressedName(p)
	if last := p[len(p)-1]; last < '0' || last > '9' {
		return p
	}
	dir, name := path.Split(p)
	return dir + rotation().ReplaceAllString(name, "$2")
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
		} else {
			parts[i] = masked(part)
		}
	}
	return strings.Join(parts, "/")
}

// masked returns name with each run of numbers and identifiers, including the separators between them, replaced by one "*".
func masked(name string) string {
	var out []byte
	star := func() {
		if trimmed := strings.TrimRight(string(out), "-_.:"); strings.HasSuffix(trimmed, "*") {
			out = out[:len(trimmed)]
		} else {
			out = append(out, '*')
		}
	}
	for name != "" {
		n := strings.IndexFunc(name, func(r rune) bool { return !('0' <= r && r <= '9' || 'a' <= r|0x20 && r|0x20 <= 'z') })
		if n < 0 {
			n = len(name)
		}
		word := name[:max(n, 1)]
		name = name[len(word):]
		switch first, last := strings.IndexAny(word, digits), strings.LastIndexAny(word, digits); {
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

// locator builds locations (paths or glob patterns) that match a given subset of the files in a folder.
type locator struct {
	folder string              // ends with a slash
	files  []connectors.Object // all that are in it; nil: they are not known, so only exact names are safe
}

// newLocator returns the locator for files, which are at location.
func newLocator(ctx context.Context, store connectors.Store, location string, files []connectors.Object) (*locator, error) {
	folder, pattern := connectors.Glob(location)
	l := &locator{folder: strings.TrimSuffix(folder, "/") + "/", files: files}
	if pattern == nil {
		return l, nil
	}
	files, all, err := listFiles(ctx, store, folder, searchedFiles) // what the pattern leaves out must stay out
	if l.files = files; !all {
		l.files = nil
	}
	return l, err
}

// of returns the most general location that matches the given files and no others, or "" if there is none.
func (l *locator) of(files []connectors.Object) string {
	partitioned := slices.ContainsFunc(files, func(o connectors.Object) bool { return strings.Contains(path.Dir(o.Path[len(l.folder):]), "=") })
	if len(files) == 1 && !partitioned {
		return files[0].Path
	}
	folder := l.commonFolder(files)
	candidates := []string{strings.TrimSuffix(folder, "/")}
	above := folder
	if slices.ContainsFunc(files, func(o connectors.Object) bool { return strings.Contains(o.Path[len(folder):], "/") }) {
		above += "**/"
	}
	for _, pattern := range []func(name string) string{
		func(name string) string { return "*" + extension(name) + suffixStar(name) },
		func(name string) string { return strings.TrimSuffix(masked(plain(unrotated(name))), "*") + "*" },
		plain,
	} {
		candidates = append(candidates, above+oneOf(files, func(p string) string { return pattern(path.Base(p)) }))
	}
	exact := folder + oneOf(files, func(p string) string { return plain(p[len(folder):]) })
	if l.files == nil {
		return exact
	}
	if !partitioned { // the partitions of a table are found by the last part of its location alone
		candidates = append(candidates, folder+oneOf(files, func(p string) string { return namePattern(plain(p[len(folder):])) + "*" }), exact)
	}
	wanted := pathsOf([]*kind{{files: files}})
	for _, c := range candidates {
		_, matches := connectors.Glob(c)
		if matches == nil {
			matches = func(p string) bool { return strings.HasPrefix(p, c+"/") }
		}
		if !slices.ContainsFunc(l.files, func(o connectors.Object) bool { return matches(o.Path) != wanted[o.Path] }) {
			return c
		}
	}
	return ""
}

// suffixStar returns "*" if name has a compression or rotation suffix after its extension, and "" otherwise.
func suffixStar(name string) string {
	if extension(name) != "" && unrotated(name) != name {
		return "*"
	}
	return ""
}

// commonFolder returns the deepest folder that contains all files and is not a partition, with a trailing slash.
func (l *locator) commonFolder(files []connectors.Object) string {
	folder := l.folder
	for {
		next, _, deeper := strings.Cut(files[0].Path[len(folder):], "/")
		inside := folder + next + "/"
		if !deeper || strings.Contains(next, "=") || slices.ContainsFunc(files, func(o connectors.Object) bool { return !strings.HasPrefix(o.Path, inside) }) {
			return folder
		}
		folder = inside
	}
}

// plain replaces each character of name that is special in glob patterns or SQL statements with "?".
func plain(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("*{},$", r) {
			return '?'
		}
		return r
	}, name)
}

// oneOf returns a single pattern that is the union of the patterns of all files.
func oneOf(files []connectors.Object, pattern func(path string) string) string {
	list := make([]string, len(files))
	for i, f := range files {
		list[i] = pattern(f.Path)
	}
	slices.Sort(list)
	list = slices.Compact(list)
	all := slices.Clone(list)
	list = slices.DeleteFunc(list, func(p string) bool { _, wider := slices.BinarySearch(all, p+"*"); return wider })
	if len(list) == 1 {
		return list[0]
	}
	return "{" + strings.Join(list, ",") + "}"
}
