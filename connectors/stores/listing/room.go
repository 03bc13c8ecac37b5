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

// keep counts objects that are cached until s.ctx ends, or returns errFull.
func (s *Store) keep(objects ...connectors.Object) error {
	if s.isFull() {
		return errFull
	}
	s.room.Add(-int64(len(objects)))
	const objectBytes = 80
	size := 0
	for _, o := range objects {
		size += objectBytes + len(o.Path) + len(o.ETag)
	}
	s.memory.Grow(int64(size))
	return nil
}

// keeping lists prefix for the cache. It ends with errFull when there is no more room.
func (s *Store) keeping(prefix string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		if s.isFull() {
			yield(connectors.Object{}, errFull)
			return
		}
		for o, err := range s.Pager.List(s.ctx, prefix) {
			if err == nil {
				err = s.keep(o)
			}
			if !yield(o, err) || err != nil {
				return
			}
		}
	}
}

// listRest lists prefix without the cache, and leaves out what the reader has had. It starts at the beginning, which
// is right in whatever order the server lists.
func (s *Store) listRest(ctx context.Context, prefix string, had []connectors.Object) iter.Seq2[connectors.Object, error] {
	known := make(map[string]bool, len(had))
	for _, o := range had {
		known[o.Path] = true
	}
	return func(yield func(connectors.Object, error) bool) {
		for o, err := range s.Pager.List(ctx, prefix) {
			if !known[o.Path] && !yield(o, err) {
				return
			}
		}
	}
}

// Overflows reports whether set caches listings, but has no room for that of folder.
func Overflows(set *connectors.Set, folder string) bool {
	s, ok := set.Stores[connectors.Scheme(folder)].(*Store)
	if !ok || !s.isFull() {
		return false
	}
	s.mu.Lock()
	caches := slices.AppendSeq([]*Store{s}, maps.Values(s.partial))
	s.mu.Unlock()
	return !slices.ContainsFunc(caches, func(cache *Store) bool {
		t, _ := cache.known(connectors.WithSlash(folder))
		return t != nil
	})
}

// Window returns a copy of set with empty caches, which keep only what is gathered. A long scan takes one after the
// other, so that its folders still share requests.
func Window(ctx context.Context, set *connectors.Set) *connectors.Set {
	stores := maps.Clone(set.Stores)
	for scheme, store := range stores {
		if s, ok := store.(*Store); ok {
			w := newStore(budget.NewContext(ctx, nil), s.Pager) // it is small, and does not last until ctx ends
			w.lists, w.markers = nil, s.markers
			stores[scheme] = w
		}
	}
	return &connectors.Set{Stores: stores, Handlers: set.Handlers, View: set.View, Guard: set.Guard}
}
