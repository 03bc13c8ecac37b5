package filesource

import (
	"cmp"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/visibility"
	"github.com/winnowdb/winnow/connectors"
)

// aliases finds further names of a file, such as a link to the current log. Declared partitions each have their own,
// because a link such as dt=latest is meant to have rows. The levels of a layout share one.
type aliases struct {
	mu       sync.Mutex
	first    map[uint64]connectors.Object // the first name of each file, by its ID
	resolver catalog.Resolver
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
	if a == w.shared && a.leadsInside(o.Path, w.selector) {
		return true
	}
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

// leadsInside reports whether path has a symbolic link to another path of the table. Preferring that one keeps the
// partition of a file independent of which partitions are listed, and in which order.
func (a *aliases) leadsInside(path string, table *connectors.Selector) bool {
	if folder, _ := connectors.Glob(path); folder != path { // the resolver would take the name for a pattern
		return false
	}
	rest, inside := strings.CutPrefix(a.resolver.Folder(path), a.resolver.Folder(table.Folder)+"/")
	target := table.Folder + "/" + rest
	return inside && target != path && table.Match(target) && !visibility.Hidden(rest)
}
