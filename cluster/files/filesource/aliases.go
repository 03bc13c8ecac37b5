package filesource

import (
	"cmp"
	"path"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

// aliases finds further names of a file, such as a link to the current log. Declared partitions each have their own,
// because a link such as dt=latest is meant to have rows. The levels of a layout share one.
type aliases struct {
	mu       sync.Mutex
	first    map[uint64]firstName // by the ID of the file
	resolver catalog.Resolver
	told     map[bool]bool // the warnings, by whether the file is read once
}

// firstName is what connectors.Holder.SameFile needs of an Object. One is kept for each listed file.
type firstName struct{ path, etag string }

// isAlias reports whether the file o is read under another name.
func (w *walk) isAlias(o connectors.Object) bool {
	store, ok := w.names.store.(connectors.Holder)
	if !ok || w.Following || w.everyName || o.Size == 0 {
		return false
	}
	a := cmp.Or(w.shared, &w.aliases)
	a.mu.Lock()
	defer a.mu.Unlock()
	id := store.FileID(o)
	if first, ok := a.first[id]; ok {
		isSame := id != 0 && store.SameFile(connectors.Object{Path: first.path, ETag: first.etag}, o)
		return isSame && a.readsOnce(first.path, o.Path, w.warn)
	}
	if a.first == nil {
		a.first, a.told = map[uint64]firstName{}, map[bool]bool{}
	}
	a.first[id] = firstName{o.Path, o.ETag}
	return false
}

// readsOnce decides about two names of one file. Across folders either choice can surprise, so it comes with a warning.
// Hard links there are how backup tools store equal copies.
func (a *aliases) readsOnce(first, second string, warn warning.Func) bool {
	if path.Dir(first) == path.Dir(second) {
		return true
	}
	once := a.resolver.Folder(first) == a.resolver.Folder(second)
	code, outcome := warning.ReadTwice, "twice"
	if once {
		code, outcome = warning.LinkedFile, "only under the first name"
	}
	if !a.told[once] {
		a.told[once] = true
		warn(code.Newf("%s and %s are the same file, so its rows are read %s: use a pattern in the location to exclude one",
			first, second, outcome).InFile(second))
	}
	return once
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
