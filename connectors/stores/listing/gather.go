package listing

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
)

// listings is the maximum number of concurrent listings, each of which covers one folder or a sequence of folders. The store's own limit may allow
// fewer.
const listings = 256

// PageSize is the usual number of objects in a full page.
const PageSize = 1000

// Gather starts listing folders in the background, in anticipation of List calls for them. If one page of a listing covers several of the folders, they
// are listed together, in a single listing that begins at the first of them. Other folders are listed one by one.
func (s *Store) Gather(folders []string) {
	wanted := s.unknown(folders)
	// List is just as fast for one folder, but a Window is gathered long before it is read.
	isWindow := s.lists == nil
	gainsNothing := len(wanted) == 0 || (len(wanted) == 1 && !isWindow)
	if gainsNothing || s.isFull() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r := run{folders: wanted, parent: common(wanted[0], wanted[len(wanted)-1])}
	for _, f := range wanted {
		t := &tree{ready: make(chan struct{})}
		s.trees[f] = t
		r.trees = append(r.trees, t)
	}
	from := 0
	for i := 1; i <= len(wanted); i++ {
		if i == len(wanted) || !precedes(wanted[i-1], wanted[i]) {
			go s.gather(r.cut(from, i)) // ends when all are listed, or with s.ctx
			from = i
		}
	}
}

// unknown returns those of the folders that are not listed yet, in order and with their slashes.
func (s *Store) unknown(folders []string) (wanted []string) {
	for _, f := range folders {
		if t, _ := s.known(connectors.WithSlash(f)); t == nil {
			wanted = append(wanted, connectors.WithSlash(f))
		}
	}
	slices.Sort(wanted)
	return slices.Compact(wanted)
}

// GatherDirs implements connectors.DirGatherer. It requests one page for each run of folders that should fit in it.
// Those that do not are left to ListDir, because most of what is in them may not be wanted. So are errors.
func (s *Store) GatherDirs(ctx context.Context, folders []string) {
	wanted := s.unknown(folders)
	if len(wanted) == 0 {
		return
	}
	size, sampled := s.perPage(wanted[0])
	if !sampled && len(wanted) > 1 {
		parent := common(wanted[0], wanted[len(wanted)-1])
		if page, err := s.first(ctx, parent, wanted[0]); err == nil {
			s.setSample(parent, page)
			size, _ = s.perPage(wanted[0])
		}
	}
	var g errgroup.Group
	g.SetLimit(listings)
	for len(wanted) > 0 && !s.isFull() {
		n := 1
		for n < min(size, len(wanted)) && precedes(wanted[n-1], wanted[n]) {
			n++
		}
		if together := wanted[:n]; n > 1 {
			g.Go(func() error { return s.listInOnePage(ctx, together) })
		}
		wanted = wanted[n:]
	}
	g.Wait()
}

func (s *Store) listInOnePage(ctx context.Context, folders []string) error {
	page, err := s.pageForCache(ctx, common(folders[0], folders[len(folders)-1]), folders[0], true)
	if err != nil {
		return err
	}
	r := run{folders: folders}
	for range folders {
		r.trees = append(r.trees, &tree{ready: make(chan struct{})})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.fill(r, page, nil) {
		s.trees[folders[i]] = cmp.Or(s.trees[folders[i]], r.trees[i]) // a statement sees one listing of a folder
	}
	return nil
}

// precedes reports whether a is listed before b both in byte order and by a server that goes folder by folder. The
// two differ for names such as api/ and api-gateway/, and earlier pages need not show which of them a server uses.
func precedes(a, b string) bool {
	return a < b && strings.ReplaceAll(a, "/", "\x00") < strings.ReplaceAll(b, "/", "\x00")
}

// common returns the deepest folder that contains both a and b.
func common(a, b string) string {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return a[:strings.LastIndexByte(a[:n], '/')+1]
}

// run is a sorted sequence of folders that are listed together. trees receives the objects of each folder.
type run struct {
	folders []string
	trees   []*tree
	parent  string
}

func (r run) cut(from, to int) run { return run{r.folders[from:to], r.trees[from:to], r.parent} }

// leastRuns is the number of runs that are listed together whatever their size. The first readers wait for them, so
// they may use the overdraft.
const leastRuns = 16

func (s *Store) gather(r run) {
	done, objects := 0, max(s.usual, PageSize) // objects of a run
	if len(r.folders) > 1 && s.usual < PageSize/2 {
		if page, err := s.first(s.ctx, r.parent, r.folders[0]); err == nil {
			done, objects = s.fill(r, page, nil), 1
			for _, folder := range r.folders[:max(1, done)] {
				objects += len(below(page.Objects, folder))
			}
		}
	}
	size := max(1, done)
	for done < len(r.folders) && !s.isFull() {
		fitting := max(leastRuns, int(s.roomLeft())/objects)
		end := min(done+fitting*size, len(r.folders))
		s.listRuns(r.cut(done, end), size)
		done = end
	}
	s.fail(r.cut(done, len(r.folders)), errFull)
}

// listRuns lists r in concurrent runs of size folders.
func (s *Store) listRuns(r run, size int) {
	var g errgroup.Group
	g.SetLimit(listings)
	for from := 0; from < len(r.folders); from += size {
		one := r.cut(from, min(from+size, len(r.folders)))
		g.Go(func() error {
			if size == 1 {
				s.listFolder(one, from < leastRuns)
			} else {
				s.listRun(one)
			}
			return nil
		})
	}
	g.Wait() // the errors are in the trees
}

// listFolder lists the one folder of r by itself, which is right in whatever order the server lists. When there is no
// more room, the listing pauses until somebody continues it; see uncached.
func (s *Store) listFolder(r run, mayOverdraw bool) {
	if s.isOverdrawn() {
		s.fail(r, errFull)
		return
	}
	t, l := r.trees[0], newSequence(s, r.folders[0])
	l.wanted = math.MaxInt - runAhead
	l.goesOn = func(listed []connectors.Object) bool {
		if len(listed)%PageSize != 0 { // the rest of the page is in memory anyway
			return true
		}
		t.grow(listed)
		return !s.isFull() || mayOverdraw && !s.isOverdrawn()
	}
	if l.run(); l.err == errFull {
		s.paused.Store(r.folders[0], l)
	}
	if l.err != errEnd {
		s.fail(r, l.err)
		return
	}
	if t.objects = l.objects; !slices.IsSortedFunc(t.objects, byPath) {
		t.objects = slices.SortedFunc(slices.Values(l.objects), byPath) // readers may be at the early objects
	}
	close(t.ready)
}

// fill distributes the objects in page to the folders of r, and keeps them. It handles only the folders whose listings
// end within the page, and returns their number. The argument before holds any objects of the first folder from the
// previous pages.
func (s *Store) fill(r run, page connectors.Page, before []connectors.Object) int {
	all := append(before, page.Objects...)
	for i, f := range r.folders {
		if !page.Last && (len(all) == 0 || !precedes(f, all[len(all)-1].Path) || strings.HasPrefix(all[len(all)-1].Path, f)) {
			return i
		}
		r.trees[i].objects = slices.Clone(below(all, f)) // the rest of the page need not stay in memory
		s.keep(below(page.Objects, f)...)
		close(r.trees[i].ready)
	}
	return len(r.folders)
}

// listRun lists the folders of r one after the other.
func (s *Store) listRun(r run) {
	for len(r.folders) > 1 {
		left, err := s.listRunStart(r)
		if errors.Is(err, errors.ErrUnsupported) {
			s.listRuns(left, 1)
			return
		}
		if err != nil {
			s.fail(left, err)
			return
		}
		r = left
	}
	s.listRuns(r, 1)
}

// listRunStart lists the folders of r in one continuous listing, and stops at the first page that contains none of their objects. It returns the folders
// that remain to be listed.
func (s *Store) listRunStart(r run) (run, error) {
	if s.isOverdrawn() {
		return r, errFull
	}
	var rest []connectors.Object
	for page, err := range s.ListPages(s.ctx, r.parent, r.folders[0]) {
		if err != nil {
			return r, err
		}
		n := s.fill(r, page, rest)
		if r = r.cut(n, len(r.folders)); len(r.folders) == 0 {
			break
		}
		if k := len(page.Objects); k > 0 && page.Objects[k-1].Path < r.folders[0] {
			break
		} else if k > 0 && !strings.HasPrefix(page.Objects[k-1].Path, r.folders[0]) {
			return r, errors.ErrUnsupported // the folder has been passed in byte order, but may still follow
		}
		rest = below(append(rest, page.Objects...), r.folders[0])
		r.trees[0].grow(rest)
		if s.keep(below(page.Objects, r.folders[0])...); s.isOverdrawn() {
			return r, errFull
		}
	}
	return r, s.ctx.Err()
}

func (s *Store) fail(r run, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, t := range r.trees {
		if err == errFull {
			delete(s.trees, r.folders[i])
		}
		t.err = err
		close(t.ready)
	}
}
