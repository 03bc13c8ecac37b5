package filesource

import (
	"strings"

	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/connectors/stores/listing"
)

// avoidFolders keeps the listings of whole trees out of the folders that a pattern or an exclusion rules out.
func (w *walk) avoidFolders() {
	selector := w.names.selector
	if !selector.Filters() && w.selector != nil { // a registered partition has the exclusions of its table
		selector = w.selector.Exclusions()
	}
	if !selector.Filters() {
		return
	}
	w.unwanted = func(folder string) bool {
		if selector.MayHold(folder) {
			return false
		}
		// Markers decide about the files beside them.
		relative := strings.TrimPrefix(folder, selector.Folder)
		return !strings.Contains(relative, "/"+markerStart) && !tableformat.HoldsMarkers(relative)
	}
	if cache, ok := w.names.store.(*listing.Store); ok {
		w.names.store = cache.Without(selector.Key(), w.unwanted)
	}
}
