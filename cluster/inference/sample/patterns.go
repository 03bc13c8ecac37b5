package sample

import (
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
)

// This file selects the files of a kind. The first kind is everything at the location except the others, so that a
// file which was not listed, or arrives later, is in some table. The others are selected by the shapes of their paths.

// mostPatterns is the number of patterns above which a kind counts as inseparable.
const mostPatterns = 512

// selection returns what selects the files of k. ok is false if no patterns separate them from the others.
func (t *tree) selection(k *kind) (sel filesource.Selection, ok bool) {
	if k.class == workbookFile {
		return filesource.Selection{Location: k.files[0].Path}, true
	}
	if k == t.first() {
		return t.withoutOthers(k)
	}
	patterns := t.patterns(k)
	if slices.ContainsFunc(patterns, t.exceeds) {
		return t.withoutOthers(k)
	}
	return filesource.Selection{Location: t.folder + oneOf(patterns), Exclude: t.Exclude}, patterns != nil
}

// exceeds reports whether pattern may match a file that the location does not name.
func (t *tree) exceeds(pattern string) bool {
	if t.matches == nil {
		return false
	}
	starForOne := strings.Contains(t.Location, "?") && strings.Contains(pattern, "*")
	return starForOne || !t.matches(t.folder+pattern)
}

// withoutOthers selects k by excluding all other files.
func (t *tree) withoutOthers(k *kind) (sel filesource.Selection, ok bool) {
	sel = filesource.Selection{Location: t.Location, Exclude: slices.Clone(t.Exclude)}
	root := t.partitionRoot(k)
	isAnchored := func(pattern string) bool { return !strings.HasPrefix(pattern, "**/") }
	if t.matches != nil || slices.ContainsFunc(t.Exclude, isAnchored) {
		root = ""
	} else if root != "" {
		sel.Location = t.folder + strings.TrimSuffix(root, "/")
	}
	for _, other := range append(slices.Clip(t.kinds), t.strays) {
		below := &kind{look: other.look, files: slices.DeleteFunc(slices.Clone(other.files), func(o connectors.Object) bool {
			return !strings.HasPrefix(o.Path, t.folder+root)
		})}
		if other == k || len(below.files) == 0 {
			continue
		}
		patterns := t.patterns(below)
		if patterns == nil {
			return sel, false
		}
		for _, p := range patterns {
			if names := strings.Split(p, "/"); names[0] != "**" {
				p = strings.Join(names[strings.Count(root, "/"):], "/")
			}
			sel.Exclude = append(sel.Exclude, p)
		}
	}
	return sel, true
}

// partitionRoot returns the relative path of the folder that has the key=value folders of k, or "". Only a table at
// that folder has them as columns.
func (t *tree) partitionRoot(k *kind) string {
	root := ""
	for _, name := range t.sharedFolders(k) {
		if strings.Contains(name, "=") {
			return root
		}
		if strings.ContainsAny(name, "*?") {
			break
		}
		root += name + "/"
	}
	return ""
}

// sharedFolders returns a pattern for each level of folders that all files of k have: the name, if it is the same for
// all and is not expected to vary.
func (t *tree) sharedFolders(k *kind) (shared []string) {
	for i, f := range k.files {
		names := strings.Split(t.relative(f), "/")
		if i == 0 {
			shared = names
		}
		shared = shared[:min(len(shared), len(names)-1)]
		for level, known := range shared {
			key, _, keyed := strings.Cut(names[level], "=")
			if keyed && strings.HasPrefix(known, key+"=") {
				shared[level] = key + "=*"
			} else if known != names[level] || i == 0 && varies(known) {
				shared[level] = "*"
			}
		}
	}
	return shared
}

func (t *tree) relative(o connectors.Object) string {
	return plain(strings.TrimPrefix(o.Path, t.folder))
}

// patterns returns relative patterns that match the files of k and no other listed file, or nil if there are none.
func (t *tree) patterns(k *kind) (patterns []string) {
	own, foreignShapes := pathsOf([]*kind{k}), map[string]bool{}
	var foreign []string
	for _, f := range t.files {
		if !own[f.Path] {
			foreign, foreignShapes[t.shapes[f.Path]] = append(foreign, f.Path), true
		}
	}
	tried := map[string]bool{}
	separates := func(pattern string) bool {
		if _, known := tried[pattern]; !known {
			tried[pattern] = !slices.ContainsFunc(foreign, connectors.NewSelector(t.folder, pattern).Excludes)
		}
		return tried[pattern]
	}
	shared, rootDepth := t.sharedFolders(k), strings.Count(t.partitionRoot(k), "/")
	for _, f := range k.files {
		var candidates []string
		switch {
		case k.class == workbookFile:
		case k.class == noData && isNoDataExtension(path.Ext(f.Path)):
			candidates = []string{"**/*" + path.Ext(f.Path)}
		case k.class == noData:
			candidates = t.byName(f, shared)
		default:
			general, literal := t.byFolder(f, shared, rootDepth)
			if !foreignShapes[t.shapes[f.Path]] {
				general = append(general, t.byName(f, shared)...)
			}
			candidates = append(general, literal...)
		}
		// Like-named files in partitions are one table, even if some of them look different.
		partOfTable := strings.Contains(path.Dir(t.relative(f)), "=") && foreignShapes[t.shapes[f.Path]]
		standsForMore := !t.complete && len(k.files) > crowd && k.class != noData
		if !partOfTable && !standsForMore {
			candidates = append(candidates, t.relative(f))
		}
		i := slices.IndexFunc(candidates, separates)
		if i < 0 || len(patterns) > mostPatterns {
			return nil
		}
		if !slices.Contains(patterns, candidates[i]) {
			patterns = append(patterns, candidates[i])
		}
	}
	all := slices.Clone(patterns)
	return slices.DeleteFunc(patterns, func(p string) bool { return slices.Contains(all, p+"*") })
}

// byFolder returns patterns for the folders above f that have a telling name and at least the given depth. The literal
// ones keep the numbers in that name.
func (t *tree) byFolder(f connectors.Object, shared []string, depth int) (general, literal []string) {
	names, shape := strings.Split(t.relative(f), "/"), strings.Split(t.shapes[f.Path], "/")
	above := ""
	for level, name := range names[:len(names)-1] {
		if level < len(shared) && shared[level] == name {
			shape[level] = name
		}
		telling := !varies(name) && shape[level] != "*" && !strings.Contains(name, "=")
		if telling && level+1 >= depth {
			general, literal = append(general, above+shape[level]), append(literal, above+name)
		}
		above += shape[level] + "/"
	}
	return general, literal
}

// byName returns patterns for the files that are named like f, the most general first.
func (t *tree) byName(f connectors.Object, shared []string) (patterns []string) {
	folders, shape := path.Split(t.shapes[f.Path])
	name := path.Base(t.relative(f))
	ext, suffix := path.Ext(shape), ""
	if !strings.EqualFold(ext, extension(name)) {
		ext = ""
	}
	if mayRotate := ext == ".log" && t.matches == nil; mayRotate || unrotated(name) != name {
		suffix = "*"
	}
	names := withOpenEnds(shape, ext)
	if stem := strings.TrimSuffix(unrotated(name), ext); masked(stem) != stem {
		names = append(names, withOpenEnds(fixedWidth(stem)+ext, ext)...)
	}
	anywhere := strings.Split(folders, "/")
	copy(anywhere, shared)
	for _, above := range []string{strings.Join(anywhere, "/"), folders} {
		for _, name := range names {
			if name != "*" {
				patterns = append(patterns, above+strings.TrimSuffix(name, suffix)+suffix)
			}
		}
	}
	return patterns
}

// fixedWidth is like masked, but keeps the width of the first number, and the century of a date. It tells app-2024
// from app-events-2024, which a star cannot.
func fixedWidth(name string) string {
	start, _, _ := strings.Cut(masked(name), "*")
	rest := name[len(start):]
	n := len(firstWord(rest))
	number := strings.Repeat("?", n)
	if stamp := layout.FindStamp(rest); stamp.Ends != nil && stamp.Ends[0] == len("2024") {
		number = rest[:2] + number[2:]
	}
	return start + number + masked(rest[n:])
}

// withOpenEnds returns the shape of a file name, and before it those that end after each of its words. The first
// words of a generated name tell its kind, and later ones its source, such as a load balancer.
func withOpenEnds(shape, ext string) (patterns []string) {
	stem := strings.TrimSuffix(shape, ext)
	for i := 1; i < len(stem) && strings.Contains(stem, "*"); i++ {
		if isLetter(rune(stem[i-1])) && strings.Contains("-_.", stem[i:i+1]) {
			patterns = append(patterns, stem[:i+1]+"*"+ext)
		}
	}
	return append(patterns, shape)
}

// plain replaces each character of name that is special in a list of glob patterns or in SQL statements with "?".
func plain(name string) string {
	outerBlanks := strings.TrimSpace(name) != name
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("*{},$", r) || outerBlanks && r <= ' ' {
			return '?'
		}
		return r
	}, name)
}

// oneOf returns the union of patterns, with their common folders before the braces.
func oneOf(patterns []string) string {
	if len(patterns) < 2 {
		return strings.Join(patterns, "")
	}
	list := slices.Sorted(slices.Values(patterns))
	common, _ := path.Split(list[0])
	for !strings.HasPrefix(list[len(list)-1], common) {
		common, _ = path.Split(strings.TrimSuffix(common, "/"))
	}
	for i := range list {
		list[i] = list[i][len(common):]
	}
	return common + "{" + strings.Join(list, ",") + "}"
}
