package tableformat

import (
	"context"
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/winnowdb/winnow/connectors"
)

// Guard keeps the files of table formats out of the listings of one plain table.
//
// Markers that a listing passes cost nothing. Those that it cannot show in time, because they are above it, outside its
// pattern or on a later page, are looked up. In a remote store that happens only for files that a table format may have
// written, so ordinary logs need no further request.
type Guard struct {
	Set      *connectors.Set
	Folder   string             // of the table, above any wildcard
	Columnar bool               // its files are, whatever their names
	Refuse   func(*Found) error // such as Found.Unread; a nil result accepts the files

	once     sync.Once
	judge    *Judge
	roots    []candidate // for Folder, which is the first
	expected atomic.Bool
	plain    atomic.Bool // none of roots has a marker

	mu    sync.Mutex
	asked map[string]bool // the roots that only the paths of files have suggested
}

// mostAsked limits Guard.asked in a remote store. Beyond it, only the markers in listings count.
const mostAsked = 16

func (g *Guard) begin(ctx context.Context) {
	g.once.Do(func() {
		g.judge, g.asked = FromContext(ctx), map[string]bool{}
		g.roots = append(around(g.Folder), g.judge.behindLinks(g.Folder)...)
	})
}

// Expect starts the look-ups that the files of the table will need, so that they overlap its listing. listed says that
// the listing covers all of Folder.
func (g *Guard) Expect(ctx context.Context, listed bool) {
	if !g.Columnar || isLocal(g.Folder) || g.expected.Swap(true) {
		return
	}
	g.begin(ctx)
	roots := g.roots
	if listed {
		roots = roots[1:]
	}
	go g.judge.among(ctx, g.Set, roots) // ends with ctx; after an error, whoever needs the verdict asks again
}

// affords reports whether c may be looked up.
func (g *Guard) affords(c candidate) bool {
	if isLocal(c.root) {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.asked) < mostAsked {
		g.asked[c.root] = true
	}
	return g.asked[c.root]
}

// isPlainPartition reports whether folder is a partition of a table whose roots are known to have no marker. A table
// can have many thousands, so this takes no lock and allocates nothing.
func (g *Guard) isPlainPartition(folder string) bool {
	rest, inside := strings.CutPrefix(folder, g.Folder)
	if !inside || !strings.HasPrefix(rest, "/") || !g.plain.Load() {
		return false
	}
	for name := range strings.SplitSeq(rest[1:], "/") {
		if !isPartition(name) {
			return false
		}
	}
	return true
}

// Watch returns the Watch for the listings at and below top, such as a partition. g may be nil.
func (g *Guard) Watch(top string) *Watch {
	if g == nil {
		return nil
	}
	return &Watch{guard: g, top: top}
}

// Watch refuses a listing if it is inside the folder of a table format, or if files in such a folder are wanted. A nil
// Watch accepts everything.
type Watch struct {
	guard *Guard
	top   string

	mu     sync.Mutex
	found  []*Found // below top
	wanted []string // the folders of the files that Check has seen
	listed string   // the last folder that was listed completely
}

// Listing returns listed, which has everything below folder, with an error in place of a marker that refuses it.
func (w *Watch) Listing(
	ctx context.Context, folder string, listed iter.Seq2[connectors.Object, error],
) iter.Seq2[connectors.Object, error] {
	if w == nil {
		return listed
	}
	return func(yield func(connectors.Object, error) bool) {
		plain := "" // the last folder that cannot have markers
		for o, err := range listed {
			if in := connectors.Parent(o.Path); err == nil && in != plain {
				if in != w.top && mayMark(in) || mayBeACID(in) { // other markers count only below top
					err = w.Saw(ctx, o.Path)
				} else {
					plain = in
				}
			}
			if !yield(o, err) || err != nil {
				return
			}
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.listed = strings.TrimSuffix(folder, "/")
	}
}

// Saw notes a listed file, or a folder with its slash.
func (w *Watch) Saw(ctx context.Context, p string) error {
	if w == nil || p == w.top || !mayMark(p) {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.tableOf(p) != nil {
		return nil
	}
	store, err := w.guard.Set.Store(p)
	if err != nil {
		return err
	}
	found, err := markedBy(ctx, store, w.top, p)
	if found == nil {
		return err
	}
	w.found = append(w.found, found)
	inside := func(folder string) bool { return connectors.Below(folder, found.Root) }
	if inside(w.top) || slices.ContainsFunc(w.wanted, inside) {
		return w.guard.Refuse(found)
	}
	return nil
}

func (w *Watch) tableOf(p string) *Found {
	for _, t := range w.found {
		if connectors.Below(p, t.Root) {
			return t
		}
	}
	return nil
}

// Check returns an error if one of the wanted files belongs to a table format. A location that names a single file
// means that file, so it is accepted.
func (w *Watch) Check(ctx context.Context, files []connectors.Object) error {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	lookedUp, local := "", isLocal(w.top)
	for _, o := range files {
		if isMetadata(o.Path) {
			continue
		}
		folder := connectors.Parent(o.Path)
		if n := len(w.wanted); n == 0 || w.wanted[n-1] != folder {
			w.wanted = append(w.wanted, folder)
			if found := w.tableOf(folder); found != nil {
				return w.guard.Refuse(found)
			}
		}
		if folder == lookedUp || o.Path == w.top {
			continue
		}
		if found := acidAt(o.Path); found != nil {
			return w.guard.Refuse(found)
		}
		if local || isSuspect(o.Path, w.guard.Columnar) {
			lookedUp = folder
			named := byName(o.Path)
			if named == nil && w.guard.isPlainPartition(folder) {
				continue
			}
			if err := w.lookUp(ctx, append(above(folder), named...)); err != nil {
				return err
			}
		}
	}
	return nil
}

// End is called after the last Check. A table without files may just not fit the layout of a table format.
func (w *Watch) End(ctx context.Context) error {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.wanted) > 0 || !w.guard.Columnar && !isLocal(w.top) {
		return nil
	}
	return w.lookUp(ctx, nil)
}

// lookUp looks for markers around the folder of the table and in further roots, unless the listing has covered them.
func (w *Watch) lookUp(ctx context.Context, roots []candidate) error {
	g := w.guard
	g.begin(ctx)
	covered := func(c candidate) bool { return w.listed != "" && connectors.Below(c.root, w.listed) }
	var own []candidate
	if connectors.Below(w.top, g.Folder) {
		own = g.roots
	}
	roots = slices.DeleteFunc(roots, func(c candidate) bool { return covered(c) || slices.Contains(own, c) || !g.affords(c) })
	found, err := g.judge.among(ctx, g.Set, slices.DeleteFunc(slices.Concat(own, roots), covered))
	if found != nil {
		return g.Refuse(found)
	}
	if askedAll := own != nil && !slices.ContainsFunc(own, covered); askedAll && err == nil {
		g.plain.Store(true)
	}
	return err
}
