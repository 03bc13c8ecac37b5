// Package pinned gives the scans of a statement and its replacement of files the same listing. With two listings, a
// file that another program delivers between them would be replaced unread, or be read and stay.
//
// Read Folders first.
//
// The entries of a folder are pinned by whoever lists it first, always all of them. Folders are pinned only as they are
// needed, so overwriting one partition does not list a whole archive.
package pinned

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// Folders holds the listings of one attempt of a statement. Its methods may be called from several goroutines.
//
// Its maps have resolved paths as keys, because another table or a path can spell a folder differently.
type Folders struct {
	// Pending is for visibility.Filter, which must also come to the same result each time.
	Pending sync.Map

	earlier *Folders // of the previous attempt, or nil

	mu         sync.Mutex
	resolver   catalog.Resolver
	targets    region // where the statement may replace files
	unpinned   region // what it has listed elsewhere
	missed     string // a target that was named after such a listing, or ""
	levels     map[string]level
	read       region                // the levels that a query has seen
	registries map[string][]registry // by the full name of the table
}

// New returns Folders without listings. They keep the targets of the earlier attempt, which may be nil.
func New(earlier *Folders) *Folders {
	f := &Folders{
		earlier: earlier, targets: region{}, unpinned: region{},
		levels: map[string]level{}, read: region{}, registries: map[string][]registry{},
	}
	if earlier != nil {
		earlier.mu.Lock()
		defer earlier.mu.Unlock()
		maps.Copy(f.targets, earlier.targets)
	}
	return f
}

// Target declares that the statement may replace files in or below a folder.
func (f *Folders) Target(folder string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := f.resolver.Literal(folder)
	if f.targets.contains(key) {
		return
	}
	f.targets.add(key)
	if f.unpinned.overlaps(key) {
		f.missed = folder
	}
}

// Missed returns connectors.ErrChanged if a query has listed a folder before it was known to be a target, as WITH
// RECURSIVE does. The next attempt knows it from the start.
func (f *Folders) Missed() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.missed == "" {
		return nil
	}
	return fmt.Errorf("%s: %w", f.missed, connectors.ErrChanged)
}

// WasRead reports whether a query has listed a pinned folder, or one below it.
func (f *Folders) WasRead(folder string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, read := f.read[f.resolver.Literal(folder)]
	return read
}

// HasChanged reports whether an earlier attempt has listed o with another size or modification time.
func (f *Folders) HasChanged(o connectors.Object) bool {
	folder, name := path.Split(o.Path)
	for e := f.earlier; e != nil; e = e.earlier {
		l, _, _ := view{folders: e}.level(folder, nil)
		i, listed := slices.BinarySearchFunc(l, name, comparePath)
		if listed && (l[i].Size != o.Size || !l[i].ModTime.Equal(o.ModTime)) {
			return true
		}
	}
	return false
}

// ForQueries returns a copy of set whose method Lister pins the targets. It returns set itself if f is nil.
func (f *Folders) ForQueries(set *connectors.Set) *connectors.Set {
	if f == nil {
		return set
	}
	return &connectors.Set{Stores: set.Stores, Handlers: set.Handlers, View: f.viewOf, Guard: set.Guard}
}

// ForReplacing makes folder a target, and returns a store that lists it as queries do.
func (f *Folders) ForReplacing(store connectors.Store, folder string) connectors.Store {
	f.Target(folder)
	return view{Store: store, folders: f}
}

func (f *Folders) viewOf(store connectors.Store, location string) connectors.Store {
	if !f.covers(location, region.overlaps) {
		return store
	}
	v := view{Store: store, folders: f, reads: true}
	if holder, ok := store.(connectors.Holder); ok {
		return holdingView{v, holder}
	}
	return v
}

// covers reports whether a path has the given relation to the targets. If not, the caller is going to list it without
// pinning it.
func (f *Folders) covers(path string, related func(region, string) bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := f.resolver.Literal(path)
	if related(f.targets, key) {
		return true
	}
	f.unpinned.add(key)
	return false
}

// region is a set of folders with all that is below them. The folders above them have the value false.
type region map[string]bool

func (r region) add(folder string) {
	for _, at := range catalog.Upwards(folder) {
		r[at] = r[at] || at == folder
	}
}

func (r region) contains(path string) bool {
	return slices.ContainsFunc(catalog.Upwards(path), func(at string) bool { return r[at] })
}

func (r region) overlaps(folder string) bool {
	_, leadsThere := r[folder]
	return leadsThere || r.contains(folder)
}
