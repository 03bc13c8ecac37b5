package listing

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
)

// KeptFiles is the number of files up to which a listing is held in memory. Longer ones are streamed.
const KeptFiles = 100_000

// errFull ends a cached listing for which there is no room. Its readers go on by themselves.
var errFull = errors.New("the cache of listings is full")

func (s *Store) isFull() bool { return s.roomLeft() <= 0 }

// roomLeft returns the number of further objects that the cache takes.
func (s *Store) roomLeft() int64 {
	if spare := s.spare.Load(); spare > 0 && !s.memory.Short() {
		return s.room.Load() + spare
	}
	return s.room.Load()
}

// Enlarge makes room in the cache of the store of folder for a reader that cannot stream its files. The cache then
// grows until the process is short of memory.
func Enlarge(set *connectors.Set, folder string) {
	const mostFiles = 20 * KeptFiles
	if s, ok := set.Stores[connectors.Scheme(folder)].(*Store); ok {
		s.spare.Store(mostFiles - KeptFiles)
	}
}

// isOverdrawn reports whether even the listings that have begun must pause.
func (s *Store) isOverdrawn() bool { return s.roomLeft() <= -s.overdraft }

// keep counts objects that are cached until s.ctx ends. It never refuses them, because they would be listed again.
func (s *Store) keep(objects ...connectors.Object) {
	s.room.Add(-int64(len(objects)))
	const objectBytes = 80
	size := 0
	for _, o := range objects {
		size += objectBytes + len(o.Path) + len(o.ETag)
	}
	s.memory.Grow(int64(size))
}

// uncached lists prefix without the cache. It continues a gathered listing that has paused for lack of room.
func (s *Store) uncached(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	for cache := s; cache != nil; cache = cache.complete {
		if l, ok := cache.paused.LoadAndDelete(connectors.WithSlash(prefix)); ok {
			return l.(*sequence).from(ctx)
		}
	}
	return s.Pager.List(ctx, prefix)
}

// listRest lists prefix without the cache, and leaves out what the reader has had. It starts at the beginning, which
// is right in whatever order the server lists.
func (s *Store) listRest(ctx context.Context, prefix string, had []connectors.Object) iter.Seq2[connectors.Object, error] {
	known := make(map[string]bool, len(had))
	for _, o := range had {
		known[o.Path] = true
	}
	return func(yield func(connectors.Object, error) bool) {
		for o, err := range s.uncached(ctx, prefix) {
			if !known[o.Path] && !yield(o, err) {
				return
			}
		}
	}
}

// CountBelow returns about how many objects in folder, which ends with a slash, set has cached.
func CountBelow(set *connectors.Set, folder string) (objects int) {
	s, ok := set.Stores[connectors.Scheme(folder)].(*Store)
	if !ok {
		return 0
	}
	for _, cache := range s.withPartial() {
		objects += cache.countBelow(folder)
	}
	return objects
}

func (s *Store) countBelow(folder string) (objects int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.trees {
		select {
		case <-t.ready:
			objects += len(below(t.objects, folder))
		default:
		}
	}
	for prefix, l := range s.lists {
		if connectors.Below(prefix, folder) {
			l.mu.Lock()
			objects += len(l.objects)
			l.mu.Unlock()
		}
	}
	return objects
}

// withPartial returns s and the results of its method Without.
func (s *Store) withPartial() []*Store {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.AppendSeq([]*Store{s}, maps.Values(s.partial))
}

// Overflows reports whether set caches listings, but has no room for that of folder.
func Overflows(set *connectors.Set, folder string) bool {
	s, ok := set.Stores[connectors.Scheme(folder)].(*Store)
	if !ok || !s.isFull() {
		return false
	}
	return !slices.ContainsFunc(s.withPartial(), func(cache *Store) bool {
		t, _ := cache.known(connectors.WithSlash(folder))
		return t != nil
	})
}

// WindowFiles is the number of files for which a Window is meant.
const WindowFiles = 32_000

// Window returns a copy of set with further caches, which keep only what is gathered in them. A scan that has outgrown
// the caches of set has a few windows at a time, so that its folders still share requests and are listed ahead.
// usual is the number of files that the scan expects in a folder.
func Window(ctx context.Context, set *connectors.Set, usual int) *connectors.Set {
	stores := maps.Clone(set.Stores)
	for scheme, store := range stores {
		if s, ok := store.(*Store); ok {
			w := newStore(budget.NewContext(ctx, nil), s.Pager) // it is small, and does not last until ctx ends
			w.lists, w.markers, w.complete, w.usual = nil, s.markers, s, usual
			w.room.Store(WindowFiles * 3 / 2)
			w.overdraft = WindowFiles / 2
			stores[scheme] = w
		}
	}
	return &connectors.Set{Stores: stores, Handlers: set.Handlers, View: set.View, Guard: set.Guard}
}
