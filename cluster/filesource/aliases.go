package filesource

import (
	"cmp"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/connectors"
)

// aliases finds further names of a file, such as a link to the current log. Declared partitions each have their own,
// because a link such as dt=latest is meant to have rows. The levels of a layout share one.
type aliases struct {
	mu    sync.Mutex
	first map[uint64]connectors.Object // the first name of each file, by its ID
}

// isAlias reports whether the file o is read under another name.
func (w *walk) isAlias(o connectors.Object) bool {
	store, ok := w.names.store.(connectors.Holder)
	if !ok || w.Following {
		return false
	}
	a := cmp.Or(w.shared, &w.aliases)
	a.mu.Lock()
	defer a.mu.Unlock()
	id := store.FileID(o)
	if first, ok := a.first[id]; ok {
		return id != 0 && store.SameFile(first, o)
	}
	if a.first == nil {
		a.first = map[uint64]connectors.Object{}
	}
	a.first[id] = o
	return false
}

// Sequential reports whether partitions must be listed one after the other, so that a file which is in several of
// them always comes out of the first.
func (s *Source) Sequential() bool { return s.shared != nil }

// sharesAliases reports whether the partitions of t are levels of a layout, in a store that has links.
func sharesAliases(set *connectors.Set, t *catalog.Table) bool {
	l, _ := layout.Of(t) // the listing reports both errors
	store, _ := set.Store(t.Location)
	_, hasLinks := store.(connectors.Holder)
	return hasLinks && l.Columns() != nil
}
