package follow

import (
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/settings"
)

// skipMerged marks the new files of CONCATENATE and DELETE as old, unless their records may not have been emitted.
func (t *Table) skipMerged() {
	var caughtUp map[string]bool
	var gone map[string][]string
	for _, f := range t.files {
		if t.versions[f.version()] != nil || !catalog.IsMerged(f.Path) {
			continue
		}
		if caughtUp == nil {
			caughtUp, gone = t.caughtUp()
		}
		folder := connectors.Parent(f.Path)
		start, _, _ := catalog.SplitName(f.Path)
		// DELETE can replace a file that no Poll has listed, so each new file needs a source of its own.
		source := slices.IndexFunc(gone[folder], func(name string) bool { return mayBeSource(name, start) })
		if caughtUp[folder] && source >= 0 {
			gone[folder] = slices.Delete(gone[folder], source, source+1)
			t.note(f, &stream{cold: true, file: f})
		}
	}
}

// mayBeSource reports whether a merged file whose name has the given start can have the records of the named file.
func mayBeSource(name, start string) bool {
	if strings.HasPrefix(start, catalog.FilePrefix) { // the names of winnow's files lose their IDs
		return strings.HasPrefix(name, catalog.FilePrefix)
	}
	stem, _ := strings.CutSuffix(start, "-")
	rest, hasStem := strings.CutPrefix(name, stem)
	return strings.HasPrefix(name, start) || (hasStem && (rest == "" || rest[0] == '.'))
}

// caughtUp returns the folders that have lost files since the last Poll, and whether all those had been read. It also
// returns the names of those files, by their folders.
func (t *Table) caughtUp() (folders map[string]bool, gone map[string][]string) {
	listed := map[string]bool{}
	folders, gone = map[string]bool{}, map[string][]string{}
	for _, f := range t.files {
		listed[f.Path] = true
	}
	for _, f := range t.polled {
		folder := connectors.Parent(f.Path)
		soFar, begun := folders[folder]
		if isGone := !listed[f.Path] && f.Size > 0; isGone && (soFar || !begun) {
			k := t.latest[f.identity()]
			wasRead := k != nil && k.stream != nil && t.versions[k.version()] != nil
			// After a long stop, the sources can include files that were never listed.
			wasStopped := t.now().Sub(t.names[f.Path]) >= settings.MergeAge.Get(nil)
			folders[folder] = wasRead && !wasStopped
			gone[folder] = append(gone[folder], path.Base(f.Path))
		}
	}
	return folders, gone
}
