package connectors

import (
	"context"
	"sync"
)

// Snapshot holds the listings of folders whose logs may be rotated at any time. A store that finds one in the context
// of a listing gives the same files each time, and keeps those versions readable until Reset. The zero value is empty.
type Snapshot struct {
	mu       sync.Mutex
	listings map[string][]Object
	releases []func()
	closed   bool
}

type snapshotKey struct{}

// Context returns a copy of ctx whose listings belong to s.
func (s *Snapshot) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, snapshotKey{}, s)
}

// SnapshotOf returns the Snapshot of ctx, or nil.
func SnapshotOf(ctx context.Context) *Snapshot {
	s, _ := ctx.Value(snapshotKey{}).(*Snapshot)
	return s
}

// Listing returns the entries that were added for path, or nil. s may be nil.
func (s *Snapshot) Listing(path string) []Object {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.listings[path]
}

// Add records the entries of path, and returns them, or those of a concurrent listing that came first. It calls
// release when they are no longer needed.
func (s *Snapshot) Add(path string, entries []Object, release func()) []Object {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.listings[path] != nil:
		release()
		return s.listings[path]
	case s.closed:
		release()
		return entries
	case s.listings == nil:
		s.listings = map[string][]Object{}
	}
	s.listings[path] = entries
	s.releases = append(s.releases, release)
	return entries
}

// Reset drops all listings.
func (s *Snapshot) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, release := range s.releases {
		release()
	}
	s.listings, s.releases = nil, nil
}

// Close is like Reset, and also drops the listings that are still under way.
func (s *Snapshot) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.Reset()
}
