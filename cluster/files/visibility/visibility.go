package visibility

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Filter lists the files that are visible to one statement. Its methods may be called from several goroutines.
type Filter struct {
	Snapshot *catalog.Snapshot // nil: no write is known
	// Listed is called with each file that is not hidden while the listing runs; it may be nil.
	Listed func(connectors.Object)
	// Backup includes hidden files. It also makes it an error, in any location, to find a file that the catalog should know about but does not.
	Backup bool
	// Pending is shared by filters that must agree on which writes of other warehouses have committed. It may be nil.
	Pending *sync.Map
	// View detects the writes of other warehouses that overlap the listing. It is nil where that does no harm, as in
	// an estimate, or under a lease, whose claim finds them.
	View *View
	// SkipsClosed lets a query by path leave out, with a warning, the files and folders that may not be opened.
	SkipsClosed bool

	unconfirmed View // in place of a nil View

	mu   sync.Mutex
	told map[string]bool // warnings, by table and kind
}

// Table looks up a table in the snapshot by its qualified name. It returns nil if there is none.
func (f *Filter) Table(name string) *catalog.Table {
	if f.Snapshot == nil {
		return nil
	}
	for i := range name { // both parts can have dots
		if name[i] == '.' {
			if t := f.Snapshot.Table(name[:i], name[i+1:]); t != nil {
				return t
			}
		}
	}
	return nil
}

// List returns the visible files at and below location. t is the table that reads them, or nil if there is none.
func (f *Filter) List(ctx context.Context, set *connectors.Set, t *catalog.Table, location string, warn warning.Func) (all []connectors.Object, err error) {
	store, err := set.Store(location)
	if err != nil {
		return nil, err
	}
	err = f.Among(ctx, set, t, location, nil, store.List(ctx, location), warn, func(files []connectors.Object) error {
		all = append(all, files...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// partFiles is how many files Among gathers before it passes them on.
const partFiles = 512

// Among is like List, but filters a listing of the caller, which may cover only a part of location. markers are those
// that the caller has found outside that part. Among passes the files to the callback in batches while the listing
// continues, and stops if the callback returns an error. The callback may retain the slices.
//
// The markers that hide a file are in its folder or above it, and their names begin with a dot. A sorted listing therefore returns them before the file,
// unless a name in the file's path sorts just as early. Such a file is held back until the listing has passed the markers.
func (f *Filter) Among(
	ctx context.Context, set *connectors.Set, t *catalog.Table, location string, markers []connectors.Object,
	listed iter.Seq2[connectors.Object, error], warn warning.Func, each func([]connectors.Object) error,
) error {
	l := &listing{Filter: f, set: set, table: t, folder: strings.TrimSuffix(location, "/"), warn: warn}
	l.buriers = map[catalog.WriteIn]bool{}
	l.watch = l.watchOf(Root(t, l.folder))
	if f.View != nil && l.watch.local { // it costs no request there, and a whole commit takes only milliseconds
		if _, err := l.watch.lookOnce(ctx); err != nil {
			return err
		}
	}
	for _, o := range markers {
		l.add(o)
	}
	for o, err := range Guarded(ctx, set, t, listed) {
		if err != nil {
			return listError(location, err)
		}
		if len(l.found) >= partFiles && o.Path > l.waitsFor {
			if err := l.pass(ctx, each); err != nil {
				return err
			}
		}
		l.add(o)
	}
	return l.pass(ctx, each)
}

// PassOver tells the View that the listing of location lacks files which need not be read. hasWrites says that winnow
// may have written some of them, so that the markers of other warehouses are worth reading.
func (f *Filter) PassOver(set *connectors.Set, t *catalog.Table, location string, hasWrites bool) {
	l := &listing{Filter: f, set: set, table: t, folder: strings.TrimSuffix(location, "/")}
	w := l.watchOf(Root(t, l.folder))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.removals.passed[l.folder], w.listed[l.folder], w.due = true, true, true
	w.hasUnseenWrites = w.hasUnseenWrites || hasWrites
}

// watchOf returns the watch that the listings of root share.
func (l *listing) watchOf(root string) *watch {
	if l.View == nil {
		return l.unconfirmed.watch(l.set, l.Snapshot, root, time.Now())
	}
	store, _ := l.set.Store(root) // the listing reports the error
	_, isCached := store.(connectors.Pager)
	if mayHaveBegun := isCached || l.table != nil && l.table.IsPartitioned(); mayHaveBegun {
		return l.View.watch(l.set, l.Snapshot, root, l.View.begun)
	}
	return l.View.watch(l.set, l.Snapshot, root, time.Now())
}

// listError adds the location to an error from a listing. It returns a diag.Error unchanged, because that already names its path and its message must
// still begin with the error code.
func listError(location string, err error) error {
	if _, ok := errors.AsType[*diag.Error](err); ok {
		return err
	}
	return fmt.Errorf("list %s: %w", location, err)
}

// add notes the next object of the listing.
func (l *listing) add(o connectors.Object) {
	if IsTombstoneEntry(o.Path) {
		o.Path = strings.TrimSuffix(o.Path, "/")
	}
	rest := strings.TrimPrefix(strings.TrimPrefix(o.Path, l.folder), "/")
	switch {
	case !l.hides(rest):
		if l.found = append(l.found, o); l.Listed != nil {
			l.Listed(o)
		}
	case strings.HasPrefix(path.Base(rest), tombstonePrefix) && !l.hides(rest[:strings.LastIndexByte(rest, '/')+1]):
		l.tombstones = append(l.tombstones, o)
	case strings.Contains(rest, connectors.WritingFolder):
		l.markers = append(l.markers, o)
	case l.Backup:
		l.found = append(l.found, o)
	}
	for ; rest != ""; _, rest, _ = strings.Cut(rest, "/") {
		if rest[0] <= '.' {
			l.waitsFor = max(l.waitsFor, o.Path[:len(o.Path)-len(rest)]+"/") // a slash is the character after the dot
			return
		}
	}
}

// pass filters the files found since its last call, and passes the visible ones to the callback.
func (l *listing) pass(ctx context.Context, each func([]connectors.Object) error) error {
	l.passed = time.Now()
	if err := l.watch.advance(l.folder, l.markers); err != nil {
		return err
	}
	files, err := l.filter(ctx, l.found, l.tombstones)
	if err != nil {
		return err
	}
	if l.View != nil {
		l.watch.sample(l.folder, files)
	}
	l.found, l.tombstones, l.markers = nil, nil, nil
	return each(files)
}

// hides is like Hidden, but passes over the leading folders of partitions.
func (l *listing) hides(relative string) bool {
	for Hidden(relative) {
		folder, rest, ok := strings.Cut(relative, "/")
		if !ok || !l.table.IsPartitionFolder(folder) {
			return true
		}
		relative = rest
	}
	return false
}

// Hidden reports whether any component of a relative path is hidden.
func Hidden(relative string) bool {
	for part := range strings.SplitSeq(relative, "/") {
		if part != "" && connectors.Hidden(part) {
			return true
		}
	}
	return false
}

func (f *Filter) files() *catalog.Files {
	if f.Snapshot == nil {
		return nil
	}
	return f.Snapshot.Files
}

// listing holds the state of one call of Among.
type listing struct {
	*Filter
	set    *connectors.Set
	table  *catalog.Table
	folder string
	warn   warning.Func
	watch  *watch

	found, tombstones []connectors.Object // since the last part was passed on
	waitsFor          string              // the markers that can hide them have paths before this one
	replaced          map[target]bool
	markers           []connectors.Object
	passed            time.Time                // when the last part was complete
	buriers           map[catalog.WriteIn]bool // the writes with tombstones
	counted           map[string]bool          // by write; each is decided once, so that its files count together
}

// bury notes the targets of the tombstones that are in effect.
func (l *listing) bury(ctx context.Context, tombstones []connectors.Object) error {
	var effective []connectors.Object
	for _, o := range tombstones {
		l.buriers[writeIn(o.Path)] = true
		counts, err := l.counts(ctx, WriterOf(o.Path), o)
		if err != nil {
			return err
		}
		if counts && !l.inSnapshot(o.Path) {
			effective = append(effective, o)
		}
	}
	if len(effective) == 0 {
		return nil
	}
	if l.replaced == nil {
		l.replaced = map[target]bool{}
	}
	keys, errs := readKeys(ctx, l.set, effective)
	for i, o := range effective {
		folder := path.Dir(o.Path)
		for _, key := range keys[i] {
			l.replaced[target{folder, key}] = true
		}
	}
	return cmp.Or(errs...)
}

// inSnapshot reports whether p is a list whose files the snapshot hides anyway. The queries of the writer's own
// warehouse thus need no request for it, and no restart when it is removed.
func (l *listing) inSnapshot(p string) bool {
	replacer := catalog.WriteIn{Write: WriterOf(p), Folder: catalog.Canonical(connectors.Parent(p))}
	return isList(p) && l.files() != nil && l.files().Replacers[replacer]
}

func (l *listing) filter(ctx context.Context, files, tombstones []connectors.Object) ([]connectors.Object, error) {
	if err := l.bury(ctx, tombstones); err != nil {
		return nil, err
	}
	isReplaced := func(t target) bool { return l.replaced[t] }
	out := files[:0]
	for _, o := range files {
		if len(l.replaced) > 0 && slices.ContainsFunc(targetsOf(o), isReplaced) {
			continue
		}
		if len(l.replaced) > 0 && l.replaced[asAttempt(o.Path)] {
			l.tell(o.Path, warning.OldFiles.Newf("%s is skipped, because a lost worker wrote it after its task was "+
				"repeated: delete it, or other programs read its rows twice", o.Path).InFile(o.Path))
			continue
		}
		counts, err := l.counts(ctx, catalog.WriteOf(o.Path), o)
		if known := l.files(); counts && known != nil && len(known.Replaced) > 0 {
			if was, ok := known.Replaced[catalog.Canonical(o.Path)]; ok {
				counts, err = l.succeeds(ctx, was, o)
			}
		}
		if err != nil {
			return nil, err
		}
		if counts {
			out = append(out, o)
		}
	}
	return out, nil
}

// isRestored reports whether another warehouse has undone the write that has replaced the file at p, after this
// catalog had committed it. Only then does a file outlast its tombstones, so the usual case needs no request.
func (l *listing) isRestored(ctx context.Context, p string) (bool, error) {
	lease, ok := l.files().Leases[catalog.Canonical(p)]
	if !ok || l.buriers[catalog.WriteIn{Write: lease.Write, Folder: connectors.Parent(p)}] {
		return false, nil
	}
	marks, err := l.watchOf(lease.Folder).lookOnce(ctx)
	return marks[lease.Write].Aborted(), err
}

// succeeds reports whether o counts although it is at the path of a replaced file.
func (l *listing) succeeds(ctx context.Context, was catalog.File, o connectors.Object) (bool, error) {
	if restored, err := l.isRestored(ctx, o.Path); restored || err != nil {
		return restored, err
	}
	if same, err := l.Same(ctx, l.set, was, o); same || err != nil {
		return false, err
	}
	continued, err := Continues(ctx, l.set, was, o)
	if continued {
		l.warn(warning.ContinuedFile.Newf("%s has grown since its rows were replaced: the new lines are read "+
			"once the statements that began before have ended", o.Path).InFile(o.Path))
	}
	return !continued, err
}

// counts reports whether the files and tombstones of a write are in effect. o is one of them.
func (l *listing) counts(ctx context.Context, write string, o connectors.Object) (bool, error) {
	if write == "" {
		return true, nil
	}
	counts, decided := l.counted[write]
	if decided && !l.watch.isNew(o) {
		return counts, nil
	}
	commit, err := l.files().Commit(write, o.Path)
	if err != nil {
		return false, err
	}
	if !decided {
		counts = commit.State == catalog.Committed
	}
	if ofOther(commit) {
		if counts, err = l.other(ctx, write, o, commit.State == catalog.Unknown); err != nil {
			return false, err
		}
	}
	if l.counted == nil {
		l.counted = map[string]bool{}
	}
	l.counted[write] = counts
	return counts, nil
}

// other implements listing.counts for a write that is not recorded in the catalog. The argument unknown is true if the write's name nevertheless
// contains this catalog's tag, as happens when a newer version or a copy of the catalog made the write.
func (l *listing) other(ctx context.Context, write string, o connectors.Object, unknown bool) (bool, error) {
	what := l.folder
	if l.table != nil {
		what = l.table.FullName()
	}
	if name, _ := catalog.ParseWrite(write); name.ID != "" {
		if skipped, err := l.skips(ctx, write, o, what); skipped || err != nil {
			return false, err
		}
	}
	if !unknown {
		return true, nil
	}
	older := catalog.OlderError(fmt.Sprintf("%s contains files written by a newer state or a copy of this catalog, such as %s", what, o.Path))
	if t := l.table; l.Backup || t != nil && t.Kind == catalog.Managed && t.Catalog == "" {
		return false, older // its partitions and columns may have changed with them
	}
	l.tell(what+" unknown", warning.StaleCatalog.New(older.Msg+"; these files are read: "+older.Hint))
	return true, nil
}

// tell emits a warning, unless one of the same kind has been emitted already.
func (l *listing) tell(kind string, w warning.Warning) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.told == nil {
		l.told = map[string]bool{}
	}
	if !l.told[kind] {
		l.told[kind] = true
		l.warn(w)
	}
}

// skips reports whether a write of another warehouse is left out. o is one of its files in the table called what.
func (l *listing) skips(ctx context.Context, name string, o connectors.Object, what string) (bool, error) {
	if singleFile := o.Path == l.watch.root; singleFile {
		return false, nil
	}
	write, err := l.watch.meet(ctx, name, o, l.passed)
	if err != nil {
		return false, err
	}
	if write.overlaps && l.View != nil { // at once, while the statement can still restart
		return false, l.watch.changed()
	}
	if write.doubtful {
		l.tell(what+" doubtful", warning.SharedFolder.Newf("another warehouse added files to %s at about the start of "+
			"the query, such as %s, and the result may have only some of them: run the query again", what, o.Path))
	}
	if write.marks.unattended() {
		l.tell(what+" pending", warning.UncommittedFiles.Newf("files of %s are skipped because another warehouse has "+
			"not committed them, such as %s: if its job has ended, run a statement in that warehouse, or overwrite them",
			what, o.Path))
	}
	if l.Pending == nil {
		return write.skipped, nil
	}
	first, _ := l.Pending.LoadOrStore(name, write.skipped)
	return first.(bool), nil
}
