package filesource

import (
	"cmp"
	"context"
	"iter"
	"path"
	"slices"
	"sort"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
)

// batch is a callback that receives the next files. It may keep the slice.
type batch = func([]connectors.Object) error

// List implements origin.
func (s folders) List(ctx context.Context, location string, each batch) error {
	w, err := s.partition(location)
	if err != nil || w.passOver() {
		return err
	}
	return w.all(ctx, each)
}

// Expect implements origin.
func (s folders) Expect(ctx context.Context, locations []string) error {
	if len(locations) < 2 || s.Rest != nil {
		return nil
	}
	store, err := s.set.Store(locations[0])
	if _, ok := store.(connectors.Gatherer); !ok {
		return err
	}
	folders := gathering{}
	for _, location := range locations {
		if connectors.Scheme(location) != connectors.Scheme(locations[0]) {
			continue
		}
		w, err := s.partition(location)
		if err != nil {
			return err
		}
		if err := folders.add(ctx, w, w.root()); err != nil {
			return err
		}
	}
	folders.start()
	return nil
}

// gathering holds the folders that each store can list together.
type gathering map[connectors.Gatherer][]string

// add adds a branch of w, unless it is better listed by itself.
func (g gathering) add(ctx context.Context, w *walk, b branch) error {
	narrows, err := w.narrows(ctx, b)
	if many, ok := w.names.store.(connectors.Gatherer); ok && !narrows {
		g[many] = append(g[many], b.prefix)
	}
	return err
}

func (g gathering) start() {
	for many, folders := range g {
		many.Gather(folders)
	}
}

// walk lists one partition.
type walk struct {
	*Source
	names   names
	top     string // the folder or file of the partition, without a slash at its end
	found   bool   // top is known to be a folder
	aliases aliases
	waiting []connectors.Object // listed files that may have a twin among the next ones
	left    leftOut
	watch   *tableformat.Watch

	unwanted connectors.Unwanted // nil: listings enter all folders
}

func (s *Source) partition(location string) (*walk, error) {
	selector := s.Selector(location)
	if selector != s.selector || location == s.Table.Location {
		location = selector.Folder
	}
	return s.walk(selector, location)
}

func (s *Source) walk(selector *connectors.Selector, top string) (*walk, error) {
	store, err := s.set.Lister(top)
	w := &walk{Source: s, names: names{store: store, selector: selector, times: s.times}, top: top, watch: s.guard.Watch(top)}
	w.names.paths = s.paths()
	w.left.archived.table = s.Table
	w.avoidFolders()
	return w, err
}

func (w *walk) root() branch { return branch{prefix: w.top + "/"} }

// descends reports whether the files in subfolders count.
func (w *walk) descends() bool { return w.Recursive || w.names.selector.HasPattern() }

func (w *walk) all(ctx context.Context, each batch) error {
	if w.guard != nil && w.Table != nil && w.Table.Kind != catalog.Managed { // the files that winnow wrote need no look-up
		w.guard.Expect(ctx, w.top == w.guard.Folder)
	}
	w.names.inParts = true
	branches, err := w.wanted(ctx, []branch{w.root()})
	if err == nil {
		err = w.inOrder(ctx, level{branches: branches}, "", each)
	}
	if err == nil {
		w.tell()
		err = w.watch.End(ctx)
	}
	return err
}

// inOrder passes on the files of l and those in its branches. prefix is that of the branch of l.
func (w *walk) inOrder(ctx context.Context, l level, prefix string, each batch) error {
	for l.rest != nil {
		rest := *l.rest
		if err := w.passPart(ctx, l, rest.after, each); err != nil {
			return err
		}
		next, err := w.oneLevel(ctx, rest)
		if err != nil {
			return err
		}
		l = *next
	}
	return w.passPart(ctx, l, prefix, each)
}

// passPart is inOrder without the rest of l. next is as in pass.
func (w *walk) passPart(ctx context.Context, l level, next string, each batch) error {
	for some := range slices.Chunk(l.branches, listings) {
		below, err := w.listAhead(ctx, some)
		if err != nil {
			return err
		}
		for i, b := range some {
			n := sort.Search(len(l.files), func(i int) bool { return l.files[i].Path > b.prefix })
			if err := w.pass(ctx, l.files[:n:n], b.prefix, each); err != nil {
				return err
			}
			l.files = l.files[n:]
			if below[i] != nil {
				err = w.inOrder(ctx, *below[i], b.prefix, each)
			} else {
				err = w.passEverything(ctx, b, each)
			}
			if err != nil {
				return err
			}
		}
	}
	return w.pass(ctx, l.files, next, each)
}

func (w *walk) passEverything(ctx context.Context, b branch, each batch) error {
	err := w.everything(ctx, b, func(files []connectors.Object) error {
		if len(files) == 0 {
			return nil
		}
		return w.pass(ctx, files, files[len(files)-1].Path, each)
	})
	if err != nil {
		return err
	}
	return w.pass(ctx, nil, b.prefix, each)
}

// pass passes on the wanted files. The paths of later calls sort after next, which is "" in the last call.
func (w *walk) pass(ctx context.Context, files []connectors.Object, next string, each batch) error {
	if files = w.decided(files, next); len(files) == 0 {
		return nil
	}
	files, err := w.sieve(ctx, files)
	if err != nil || len(files) == 0 {
		return err
	}
	return each(files)
}

// listAhead lists one level of each branch for which that pays, and announces the others to the store.
func (w *walk) listAhead(ctx context.Context, branches []branch) ([]*level, error) {
	levels := make([]*level, len(branches))
	var whole []string
	var g errgroup.Group
	for i, b := range branches {
		narrows, err := w.narrows(ctx, b)
		switch {
		case err != nil:
			return nil, cmp.Or(g.Wait(), err)
		case narrows:
			g.Go(func() (err error) {
				levels[i], err = w.firstFork(ctx, b)
				return err
			})
		default:
			whole = append(whole, b.prefix)
		}
	}
	if many, ok := w.names.store.(connectors.Gatherer); ok && len(whole) > 1 {
		many.Gather(whole)
	}
	return levels, g.Wait()
}

// firstFork is like oneLevel, but descends while a level has nothing but one wanted branch. Long chains of folders,
// such as the IDs of Azure's resources, are thus listed side by side and not one after the other.
func (w *walk) firstFork(ctx context.Context, b branch) (*level, error) {
	l, err := w.oneLevel(ctx, b)
	if err != nil || l == nil {
		return nil, err
	}
	if isChain := len(l.branches) == 1 && len(l.files) == 0 && l.rest == nil; !isChain {
		return l, nil
	}
	if narrows, err := w.narrows(ctx, l.branches[0]); err != nil || !narrows {
		return l, err
	}
	return w.firstFork(ctx, l.branches[0])
}

// narrows reports whether b is better listed by itself than with everything below it.
func (w *walk) narrows(ctx context.Context, b branch) (bool, error) {
	if w.Rest != nil {
		return false, nil
	}
	if b.example != "" || !w.names.paths.All(b.prefix) {
		return true, nil
	}
	if _, narrows := w.names.selector.Starts(b.prefix); narrows {
		return true, nil
	}
	return w.times.divides(ctx, b.prefix)
}

// everything passes on the visible files at any depth in the folder b.
func (w *walk) everything(ctx context.Context, b branch, each batch) error {
	location := b.prefix
	if b.prefix == w.top+"/" && !w.isFolder() {
		location = w.top
	}
	list := connectors.WithClosed(w.names.store).List
	if w.Rest != nil {
		list = w.listRest
	}
	listed := list(w.unwanted.Context(w.forListing(ctx)), location)
	return w.visibleAmong(ctx, b.markers, w.watch.Listing(ctx, location, listed), each)
}

// isFolder reports whether the partition is known not to be a single file, which saves a request.
func (w *walk) isFolder() bool {
	if w.names.selector.HasPattern() && w.top == w.names.selector.Folder {
		return true
	}
	return w.top == "" || w.found
}

// oneLevel returns the visible files and the wanted branches directly in b. It returns nil if b may be a file.
func (w *walk) oneLevel(ctx context.Context, b branch) (*level, error) {
	if !w.names.paths.Some(b.prefix) {
		return &level{}, nil
	}
	l, whole, err := w.names.withClosed().list(w.forListing(ctx), b)
	mayBeFile := whole && len(l.files)+len(l.branches) == 0 && b.prefix == w.top+"/"
	if err != nil || mayBeFile {
		return nil, err
	}
	markers, err := w.markers(ctx, b, l, whole)
	if err != nil {
		return nil, err
	}
	for i := range l.branches {
		l.branches[i].markers = markers
		if err := w.watch.Saw(ctx, l.branches[i].folder()); err != nil {
			return nil, err
		}
	}
	if l.rest != nil {
		l.rest.markers = markers
	}
	out := &level{rest: l.rest}
	if out.branches, err = w.wanted(ctx, l.branches); err != nil {
		return nil, err
	}
	return out, w.visibleAmong(ctx, markers, objects(l.files), func(files []connectors.Object) error {
		out.files = append(out.files, files...)
		return nil
	})
}

// markerStart begins the names of the files and folders with which writes hide files.
const markerStart = ".winnow-"

// markers returns the markers of writes that apply in b, whose listing is l.
func (w *walk) markers(ctx context.Context, b branch, l level, whole bool) ([]connectors.Object, error) {
	if b.example != "" || b.after != "" || w.visible == nil {
		return b.markers, nil
	}
	start := b.prefix + markerStart
	if !whole {
		var err error
		all := w.names
		all.inParts = false
		if l, _, err = all.list(ctx, branch{prefix: start, example: start}); err != nil {
			return nil, err
		}
	}
	markers := slices.Clip(b.markers)
	for _, o := range l.files {
		if strings.HasPrefix(o.Path, start) {
			markers = append(markers, o)
		}
	}
	for _, hidden := range l.branches {
		if visibility.IsTombstoneEntry(hidden.prefix) {
			markers = append(markers, connectors.Object{Path: hidden.prefix})
		}
		if hidden.prefix != b.prefix+connectors.WritingFolder+"/" {
			continue
		}
		for o, err := range w.names.store.List(ctx, hidden.prefix) {
			if err != nil {
				return nil, err
			}
			markers = append(markers, o)
		}
	}
	return markers, nil
}

// wanted returns the branches that can hold wanted files.
func (w *walk) wanted(ctx context.Context, branches []branch) ([]branch, error) {
	branches = slices.DeleteFunc(branches, func(b branch) bool {
		switch {
		case !w.names.paths.Some(b.prefix):
			return true
		case b.folder() == w.top+"/":
			return false
		case w.visible != nil && connectors.Hidden(path.Base(b.prefix)):
			return true
		case !w.descends():
			w.left.folders.Add(1)
			return true
		}
		return !w.names.selector.MayHold(b.folder())
	})
	return keepInTime(ctx, w.times, branches, branch.dated)
}

func (w *walk) visibleAmong(
	ctx context.Context, markers []connectors.Object, listed iter.Seq2[connectors.Object, error], each batch,
) error {
	if w.visible != nil {
		return w.visible.Among(ctx, w.set, w.Table, w.top, markers, w.notingDotFiles(listed), w.warn, each)
	}
	for o, err := range visibility.Guarded(ctx, w.set, w.Table, listed) {
		if err == nil {
			err = each([]connectors.Object{o})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func objects(list []connectors.Object) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		for _, o := range list {
			if !yield(o, nil) {
				return
			}
		}
	}
}
