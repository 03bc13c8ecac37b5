// Package smallfiles decides which files CONCATENATE may merge, and what the result is called. It works on listings.
//
// A name can have a meaning: it holds a date, and the patterns of tables choose by it. Files are merged only if their
// names mean the same, and only under a name that means the same again.
//
// Read Groups first.
package smallfiles

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

const (
	mostFiles     = 200_000 // in a group, whose task is one message
	longestStart  = 140     // file systems allow 255 bytes for a name
	longestName   = 170     // likewise, for the copy of one file
	longestFormat = 8       // with its dot; a longer extension is taken for an ID

	// exampleMiddle has the form of what a task puts between the start and the end of a name.
	exampleMiddle = catalog.MergedMark + "tag-w000000000000000-0-0-0-0-00000"
)

// Group is files of one folder that one task merges.
type Group struct {
	Files      []connectors.Object
	Start, End string // of the names of the merged files
}

// Groups divides files into groups of at least two files, and of at most about mostBytes. It also returns the files for
// which there is no suitable name.
func Groups(files []connectors.Object, readers *Readers, mostBytes int64) (groups []Group, nameless []connectors.Object) {
	meaning := readers.meaningOfName
	var all []Group
	last, bytes := map[string]int{}, map[string]int64{} // of the newest group with a meaning
	for _, o := range files {
		key := meaning(o.Path)
		at, ok := last[key]
		if !ok || bytes[key] >= mostBytes || len(all[at].Files) == mostFiles {
			at = len(all)
			last[key], bytes[key] = at, 0
			all = append(all, Group{End: extension(o.Path)})
		}
		all[at].Files = append(all[at].Files, o)
		bytes[key] += o.Size
	}
	for _, g := range all {
		switch {
		case len(g.Files) == 1:
		case g.findName(meaning):
			groups = append(groups, g)
		default:
			nameless = append(nameless, g.Files...)
		}
	}
	return groups, nameless
}

func (all *Readers) meaningOfName(file string) string {
	return fmt.Sprintln(connectors.Parent(file), extension(file), dateOf(ownName(file)), all.meaning(file))
}

// Alone returns the Group for a copy of one file, which keeps the whole name if it can. ok is false if no name suits.
func Alone(o connectors.Object, readers *Readers) (g Group, ok bool) {
	g = Group{Files: []connectors.Object{o}, End: extension(o.Path)}
	if g.Start = ownName(o.Path); !catalog.IsMerged(o.Path) {
		g.Start = strings.TrimSuffix(strings.TrimSuffix(g.Start, g.End), "-") + "-"
	}
	whole := connectors.Parent(o.Path) + "/" + g.Start + exampleMiddle + g.End
	if len(g.Start+g.End) <= longestName && readers.meaningOfName(whole) == readers.meaningOfName(o.Path) {
		return g, true
	}
	ok = g.findName(readers.meaningOfName)
	return g, ok
}

// findName prefers what the names have in common, since the rest of a name is true of only some rows.
func (g *Group) findName(meaning func(string) string) bool {
	first := g.Files[0].Path
	stem := strings.TrimSuffix(ownName(first), g.End)
	start, end := stem, path.Base(first)
	for _, o := range g.Files {
		for name := ownName(o.Path); !strings.HasPrefix(name, start); {
			start = start[:len(start)-1]
		}
		for !strings.HasSuffix(o.Path, end) {
			end = end[1:]
		}
	}
	inWord := func(r rune) bool { return !strings.ContainsRune("-_.", r) }
	starts := []string{strings.TrimRightFunc(start, inWord)}
	whole := strings.TrimSuffix(stem, "-") + "-"
	for i, r := range whole { // the date can need more words
		if i >= len(starts[0]) && !inWord(r) {
			starts = append(starts, whole[:i+1])
		}
	}
	for _, end := range []string{g.End, strings.TrimLeftFunc(end, inWord)} {
		at := slices.IndexFunc(starts, func(start string) bool {
			merged := connectors.Parent(first) + "/" + start + exampleMiddle + end
			return len(start+end) <= longestStart && meaning(merged) == meaning(first)
		})
		if at >= 0 {
			g.Start, g.End = starts[at], end
			return true
		}
	}
	return false
}

// ownName returns the name of a file without the ID of its write, which could pass for a date.
func ownName(file string) string {
	start, write, rest := catalog.SplitName(file)
	switch {
	case write == "":
		return rest
	case catalog.IsMerged(file):
		return start
	}
	_, rest, _ = strings.Cut(rest, "-") // the target, with its stamp
	if dateOf(rest) == "" {             // LOAD DATA keeps the original name there
		rest = ""
	}
	return catalog.FilePrefix + rest
}

// extension returns the end of a name that tells the format and the codec, such as .json.gz.
func extension(file string) string {
	plain := textfile.UncompressedName(file)
	format := path.Ext(plain)
	if len(format) > longestFormat || strings.TrimRightFunc(format, unicode.IsLetter) != "." {
		format = ""
	}
	return format + file[len(plain):]
}

// dateOf returns what an inferred layout takes from a name: its period, and the text before it unless that has an ID.
func dateOf(name string) string {
	stamp := layout.FindStamp(name)
	isNumber := len(stamp.Ends) == 2 && stamp.Ends[1]-stamp.Ends[0] == len("MM") // six digits are often in IDs
	if stamp.Ends == nil || isNumber {
		return ""
	}
	series := name[:stamp.Ends[0]-len("yyyy")]
	if strings.ContainsFunc(series, unicode.IsDigit) {
		series = ""
	}
	return fmt.Sprint(series, stamp.Period())
}

// Rotating returns the paths of the logs among files that have rotations or compressed forms beside them, and the paths
// of those. Another program still renames them, and queries compare them by their names.
func Rotating(files []connectors.Object) map[string]bool {
	byName, rotating := map[string]string{}, map[string]bool{}
	for _, o := range files {
		byName[textfile.UncompressedName(o.Path)] = o.Path
	}
	for _, o := range files {
		for _, name := range []string{textfile.UncompressedName(o.Path), rotation.Of(o.Path).Origin} {
			if other, ok := byName[name]; ok && other != o.Path {
				rotating[other], rotating[o.Path] = true, true
			}
		}
	}
	return rotating
}
