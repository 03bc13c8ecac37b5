package follow

import (
	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/settings"
)

// skipMerged marks the new files of CONCATENATE and DELETE as old, unless their records may not have been emitted.
func (t *Table) skipMerged() {
	var caughtUp map[string]bool
	for _, f := range t.files {
		if t.versions[f.version()] != nil || !catalog.IsMerged(f.Path) {
			continue
		}
		if caughtUp == nil {
			caughtUp = t.caughtUp()
		}
		if caughtUp[connectors.Parent(f.Path)] {
			t.note(f, &stream{cold: true, file: f})
		}
	}
}

// caughtUp returns the folders that have lost files since the last Poll, and whether all those had been read.
func (t *Table) caughtUp() map[string]bool {
	listed, folders := map[string]bool{}, map[string]bool{}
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
		}
	}
	return folders
}
