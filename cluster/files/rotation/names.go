// Package rotation decides which files are one log, for queries, grep and tail.
//
// A file is a twin if its name is a rotation of another file's, and all its decoded bytes are a prefix of that file.
// Rotation leaves twins while it compresses or copies, and uploads keep them for good. Names only choose the files to
// compare, so an archive without such names costs no request.
//
// A Scope gives all listings of a statement, or of the statements of one search, the same state of a local folder.
//
// Read Twins first, then Scope.
package rotation

import (
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

// Of returns what the path of a file, compressed or not, says about its rotation.
func Of(file string) layout.Rotation { return layout.RotationOf(plainName(file)) }

// movedSuffix ends the name of a log while logrotate's renamecopy copies it.
const movedSuffix = ".tmp"

// plainName returns the name of a file before its compression. Kubernetes compresses a rotated log into NAME.tmp.
func plainName(file string) string {
	if name, ok := strings.CutSuffix(file, movedSuffix); ok && Of(name).Origin != name {
		file = name
	}
	return textfile.UncompressedName(file)
}

// Rules implements local.Rotations.
type Rules struct{}

// Origin implements local.Rotations.
func (Rules) Origin(name string) string { return Of(name).Origin }

// IsCompressed implements local.Rotations.
func (Rules) IsCompressed(name string) bool { return textfile.HasCompressedName(name) }

// Logs implements local.Rotations.
func (Rules) Logs(names []string) (logs []string) {
	isFirst := func(name string) bool { return strings.HasSuffix(stem(name), ".1") } // its log may be in another folder
	mayHaveLogs := len(names) == 1 || anyRelated(names, func(name string) string { return name }) ||
		slices.ContainsFunc(names, isFirst)
	if !mayHaveLogs {
		return nil
	}
	for _, name := range names {
		r := Of(name)
		if _, exists := slices.BinarySearch(names, r.Origin); exists && r.Origin != name {
			logs = append(logs, name, r.Origin)
		} else if r.Certain || strings.HasSuffix(name, "log"+movedSuffix) {
			logs = append(logs, name)
		}
	}
	return logs
}

// anyRelated is false if no path in a sorted list can be a rotation of another. It is much cheaper than Of.
func anyRelated[T any](sorted []T, pathOf func(T) string) bool {
	for i := 1; i < len(sorted); i++ {
		if AreRelated(pathOf(sorted[i-1]), pathOf(sorted[i])) {
			return true
		}
	}
	return false
}

// AreRelated reports whether two neighbours in a sorted list of paths can be names of one log.
func AreRelated(a, b string) bool { return extends(b, stem(a)) || extends(a, stem(b)) }

func stem(file string) string { return file[:len(file)-len(path.Ext(file))] }

// extends reports whether file is start with more characters, of which the first may begin the mark of a rotation.
func extends(file, start string) bool {
	return len(file) > len(start) && strings.IndexByte("._-", file[len(start)]) >= 0 && strings.HasPrefix(file, start)
}
