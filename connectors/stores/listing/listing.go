// Package listing caches the folder listings of one statement. Each folder is listed only once, either by itself or together with others in one
// request. That holds for the first KeptFiles objects (see also Enlarge); further folders are listed each time, as fast as they are read.
//
// Read Once first.
package listing

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
)

// Once returns a copy of set for use by one statement. In the copy, each store that is a Pager caches its listings, and serves List and ListDir from
// that cache until ctx ends. The other stores are unchanged.
func Once(ctx context.Context, set *connectors.Set) *connectors.Set {
	stores := maps.Clone(set.Stores)
	for scheme, s := range stores {
		if p, ok := s.(connectors.Pager); ok {
			stores[scheme] = newStore(ctx, p)
		}
	}
	return &connectors.Set{Stores: stores, Handlers: set.Handlers, Guard: set.Guard}
}

// Store wraps a Pager and caches its listings. Several statements can share the cached listings.
type Store struct {
	connectors.Pager
	ctx    context.Context
	memory *budget.Budget
	room   *atomic.Int64 // for further objects
	spare  *atomic.Int64 // the room that Enlarge adds
	// overdraft is the number of objects beyond room with which the listings that have begun may end.
	overdraft int64
	usual     int           // the files that a folder is expected to have, or 0
	opening   chan struct{} // has an element for each optional request of pageForCache
	paused    sync.Map      // *sequence, by folder; see uncached

	mu     sync.Mutex
	trees  map[string]*tree     // by folder, with its slash
	lists  map[string]*sequence // by prefix; nil in a Window
	sample connectors.Page      // the first page of a folder with several pages; it shows how full folders are
	of     string               // the folder of sample

	levels  map[string]subfolders // by parent
	markers *sync.Map             // []connectors.Object, by folder; see Markers

	partial  map[string]*Store // the results of Without, by key
	complete *Store            // the cache that this one adds to (see Without and Window), or nil
}

func newStore(ctx context.Context, p connectors.Pager) *Store {
	s := &Store{
		Pager: p, ctx: ctx, memory: budget.FromContext(ctx), markers: &sync.Map{},
		overdraft: KeptFiles, opening: make(chan struct{}, KeptFiles/PageSize),
		room: &atomic.Int64{}, spare: &atomic.Int64{}, partial: map[string]*Store{},
		trees: map[string]*tree{}, lists: map[string]*sequence{}, levels: map[string]subfolders{},
	}
	s.room.Store(KeptFiles)
	return s
}

// tree holds all objects below a folder. It is complete once ready is closed.
type tree struct {
	ready   chan struct{}
	objects []connectors.Object
	err     error

	mu    sync.Mutex
	early []connectors.Object // the first objects of a folder with several pages, before ready is closed
	grown chan struct{}       // closed when early grows; nil: nobody waits for that
}

// grow publishes the objects that have been listed so far, so that readers can start before the listing is complete.
func (t *tree) grow(early []connectors.Object) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.early = early; t.grown != nil {
		close(t.grown)
		t.grown = nil
	}
}

// yieldEarly yields the objects that grow publishes, until the listing is complete or ctx ends. It returns the objects yielded. goesOn is false if
// yield returned false.
func (t *tree) yieldEarly(ctx context.Context, yield func(connectors.Object, error) bool) (_ []connectors.Object, goesOn bool) {
	for n := 0; ; {
		t.mu.Lock()
		if t.grown == nil {
			t.grown = make(chan struct{})
		}
		early, grown := t.early, t.grown
		t.mu.Unlock()
		for ; n < len(early); n++ {
			if !yield(early[n], nil) {
				return nil, false
			}
		}
		select {
		case <-grown:
		case <-t.ready:
			return early, true
		case <-ctx.Done():
			return early, true
		}
	}
}

// Expect implements connectors.Expecter.
func (s *Store) Expect(ctx context.Context, ranges []connectors.Range, few bool) {
	if e, ok := s.Pager.(connectors.Expecter); ok {
		e.Expect(ctx, ranges, few)
	}
}

// Fetch implements connectors.Expecter.
func (s *Store) Fetch(ctx context.Context, r connectors.Range) connectors.Part {
	if e, ok := s.Pager.(connectors.Expecter); ok {
		return e.Fetch(ctx, r)
	}
	return nil
}

// CachesRanges implements connectors.Expecter.
func (s *Store) CachesRanges() bool {
	e, ok := s.Pager.(connectors.Expecter)
	return ok && e.CachesRanges()
}

// above returns the parent folder of path, or "" if there is none. path may name a folder or an object.
func above(path string) string {
	i := strings.LastIndexByte(strings.TrimSuffix(path, "/"), '/')
	if i < 0 || strings.HasSuffix(path[:i], ":/") {
		return ""
	}
	return path[:i+1]
}

// known returns the cached listing that covers folder, and the root folder of that listing. It returns nil if there is none.
func (s *Store) known(folder string) (*tree, string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := folder; at != ""; at = above(at) {
		if t := s.trees[at]; t != nil {
			return t, at
		}
	}
	if s.complete != nil {
		return s.complete.known(folder)
	}
	return nil, ""
}

// wait waits until the listing is complete, and returns those of its objects that are below folder.
func (t *tree) wait(ctx context.Context, folder string) ([]connectors.Object, error) {
	select {
	case <-t.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return below(t.objects, folder), t.err
}

// below returns the part of objects whose paths begin with prefix.
func below(objects []connectors.Object, prefix string) []connectors.Object {
	by := func(o connectors.Object, to string) int { return strings.Compare(o.Path, to) }
	from, _ := slices.BinarySearchFunc(objects, prefix, by)
	n := sort.Search(len(objects)-from, func(i int) bool { return !strings.HasPrefix(objects[from+i].Path, prefix) })
	return objects[from : from+n]
}

// List implements connectors.Store. If prefix names a folder that Gather has listed, List looks for an object with exactly that name only if the folder
// is empty.
func (s *Store) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	folder := connectors.WithSlash(prefix)
	t, of := s.known(folder)
	if t == nil {
		return s.list(ctx, prefix)
	}
	return func(yield func(connectors.Object, error) bool) {
		yielded, goesOn := []connectors.Object(nil), true
		if of == folder {
			if yielded, goesOn = t.yieldEarly(ctx, yield); !goesOn {
				return
			}
		}
		objects, err := t.wait(ctx, folder)
		if err == errFull {
			s.listRest(ctx, prefix, yielded)(yield)
			return
		}
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		if prefix != folder && of != folder { // the object of that name is in the tree, if there is one
			if same := below(t.objects, prefix); len(same) > 0 && same[0].Path == prefix && !yield(same[0], nil) {
				return
			}
		}
		for _, o := range objects {
			for len(yielded) > 0 && yielded[0].Path < o.Path {
				yielded = yielded[1:]
			}
			if len(yielded) > 0 && yielded[0].Path == o.Path { // not always the first ones, if the server does not sort
				continue
			}
			if !yield(o, nil) {
				return
			}
		}
		if len(objects) == 0 && prefix != folder && of == folder {
			s.list(ctx, prefix)(yield)
		}
	}
}

// ListDir implements connectors.DirLister. If everything below dir fits in one page, it lists dir recursively and caches the result for later calls.
func (s *Store) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		entries, err := s.level(ctx, connectors.WithSlash(dir))
		for _, o := range entries {
			if !yield(o, nil) {
				return
			}
		}
		if err != nil {
			yield(connectors.Object{}, err)
		}
	}
}

func (s *Store) level(ctx context.Context, dir string) ([]connectors.Object, error) {
	if t, _ := s.known(dir); t != nil {
		if objects, err := t.wait(ctx, dir); err != errFull {
			return entries(objects, dir), err
		}
	}
	perPage, sampled := s.perPage(dir)
	fits := perPage > 0 && !s.isFull()
	type result struct {
		objects []connectors.Object
		err     error
	}
	folders := make(chan result, 1)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	listLevel := func() {
		objects, err := sorted(s.Pager.ListDir(ctx, dir))
		folders <- result{objects, err}
	}
	if !fits || !sampled {
		go listLevel() // ends with the listing, or with ctx
	}
	if fits || !sampled {
		page, err := s.pageForCache(ctx, dir, "", sampled)
		if markers := below(page.Objects, dir+connectors.WritingFolder+"/"); len(markers) > 0 {
			s.markers.LoadOrStore(dir, slices.Clone(markers))
		}
		if err == nil && page.Last {
			if !sampled && s.isFull() {
				level := entries(page.Objects, dir)
				s.noteLevel(dir, level)
				return level, nil
			}
			s.keep(page.Objects...)
			s.mu.Lock()
			defer s.mu.Unlock()
			t := &tree{ready: make(chan struct{}), objects: page.Objects}
			close(t.ready)
			s.trees[dir] = t
			return entries(page.Objects, dir), nil
		} else if answered := err == nil || errors.Is(err, errors.ErrUnsupported); answered && !sampled {
			s.setSample(dir, page)
		}
		if sampled {
			go listLevel()
		}
	}
	a := <-folders
	s.noteLevel(dir, a.objects)
	return a.objects, a.err
}

// Markers returns what ListDir has happened to see in the connectors.WritingFolder of dir. It makes no request.
func (s *Store) Markers(dir string) []connectors.Object {
	seen, _ := s.markers.Load(connectors.WithSlash(dir))
	markers, _ := seen.([]connectors.Object)
	return markers
}

// sorted returns the objects of a listing, sorted by path.
func sorted(listed iter.Seq2[connectors.Object, error]) (objects []connectors.Object, _ error) {
	for o, err := range listed {
		if err != nil {
			return nil, err
		}
		objects = append(objects, o)
	}
	slices.SortFunc(objects, byPath)
	return objects, nil
}

func byPath(a, b connectors.Object) int { return strings.Compare(a.Path, b.Path) }

// first returns the first page of objects below folder whose paths sort after the given path.
func (s *Store) first(ctx context.Context, folder, after string) (connectors.Page, error) {
	for page, err := range s.ListPages(ctx, folder, after) {
		return page, err
	}
	return connectors.Page{Last: true}, nil
}

// pageForCache is like first. If the page is optional, it waits until the cache is sure to take it, or returns errFull.
func (s *Store) pageForCache(ctx context.Context, folder, after string, optional bool) (connectors.Page, error) {
	if optional {
		select {
		case s.opening <- struct{}{}:
			defer func() { <-s.opening }()
		case <-ctx.Done():
			return connectors.Page{}, ctx.Err()
		}
		if s.isFull() {
			return connectors.Page{}, errFull
		}
	}
	return s.first(ctx, folder, after)
}

func (s *Store) setSample(dir string, page connectors.Page) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sample, s.of = page, dir
}

// perPage estimates how many folders of the same depth as dir fit in one page, with everything below them. It counts them in s.sample, the first page
// of a parent folder's listing. sampled is false if there is no such page for dir.
func (s *Store) perPage(dir string) (n int, sampled bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.of == "" || !strings.HasPrefix(dir, s.of) {
		return 0, false
	}
	depth := strings.Count(dir[len(s.of):], "/")
	folders, last := 0, ""
	for _, o := range s.sample.Objects {
		end := len(s.of)
		for range depth {
			n := strings.IndexByte(o.Path[end:], '/')
			if n < 0 {
				end = 0
				break
			}
			end += n + 1
		}
		if end > 0 && o.Path[:end] != last {
			last = o.Path[:end]
			folders++
		}
	}
	return max(0, folders-1), true // the last may go on
}

// entries returns the direct children of dir, given all objects below dir.
func entries(objects []connectors.Object, dir string) []connectors.Object {
	var out []connectors.Object
	for _, o := range objects {
		if i := strings.IndexByte(o.Path[len(dir):], '/'); i >= 0 {
			o = connectors.Object{Path: o.Path[:len(dir)+i+1]}
			if len(out) > 0 && out[len(out)-1].Path == o.Path {
				continue
			}
		}
		out = append(out, o)
	}
	return out
}

// list yields the objects that the underlying store's List returns for prefix. Callers with the same prefix share one listing, and each reads it from
// the start.
func (s *Store) list(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.lists[prefix]
	if l == nil && (s.isFull() || s.lists == nil) {
		return s.uncached(ctx, prefix)
	}
	if l == nil {
		l = newSequence(s, prefix)
		go l.run() // ends with the listing, or with s.ctx
		s.lists[prefix] = l
	}
	return l.from(ctx)
}
