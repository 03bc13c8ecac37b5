package visibility

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	cached "github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// The time of a file can be this much earlier than its creation, because of rounding and of other clocks.
	localLag, remoteLag = 20 * time.Millisecond, 3 * time.Second
	// lastingAge is the age from which a tombstone without markers is taken to hide files that cannot be moved.
	lastingAge = time.Hour
)

// watch follows the writes of other warehouses to one Root while it is listed.
type watch struct {
	set   *connectors.Set // without cached listings
	files *catalog.Files
	root  string
	local bool
	begun time.Time
	long  *atomic.Bool // of its View

	mu       sync.Mutex
	homes    map[string]bool     // the folders with markers
	early    []connectors.Object // markers from the discovery of partitions, until they are noted
	listed   map[string]bool
	writes   map[string]*otherWrite
	marks    map[string]Marks // of the last look
	looked   time.Time        // before the markers were last read; zero: never
	due      bool             // something was listed after the last look
	prepared bool             // the first look came before all listings
	wary     bool             // the times of files have failed to reveal a new write
	torn     bool
	removals removals
	waited   time.Time // when the listing began to wait for its tasks, if it had reached root

	hasUnseenWrites bool // a listing has passed over files that winnow has written
}

// otherWrite is what a watch knows about a write.
type otherWrite struct {
	marks    Marks // the first that were seen, or nil
	met      bool  // a file or tombstone was listed, so skipped is final
	skipped  bool
	earlier  bool // it was known before the restart, so it has markers or has ended, whatever the times of its files
	overlaps bool // it may have replaced files during the listing
	doubtful bool // it counts, but may have appended to folders that had been listed
}

func newWatch(set *connectors.Set, snap *catalog.Snapshot, root string, begun time.Time) *watch {
	w := &watch{
		set: &connectors.Set{Stores: maps.Clone(set.Stores)}, root: root, begun: begun,
		local: connectors.Scheme(catalog.Canonical(root)) == "",
		homes: map[string]bool{root: true}, listed: map[string]bool{}, writes: map[string]*otherWrite{},
		removals: removals{set: set, samples: map[string]string{}, empty: map[string]bool{}, passed: map[string]bool{}},
	}
	for scheme, store := range set.Stores {
		if cache, ok := store.(*cached.Store); ok {
			w.set.Stores[scheme] = cache.Pager
			w.early = append(w.early, cache.Markers(root)...)
		}
	}
	if snap != nil {
		w.files = snap.Files
	}
	return w
}

// mayFollow reports whether o can have been written after t.
func (w *watch) mayFollow(o connectors.Object, t time.Time) bool {
	return o.ModTime.Add(w.lag()).After(t)
}

func (w *watch) lag() time.Duration {
	if w.local {
		return localLag
	}
	return remoteLag
}

// lookIfDue finds the running writes for View.Prolong. The times of their files reveal later ones.
func (w *watch) lookIfDue(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waited.IsZero() {
		w.waited = time.Now()
	}
	if !w.due { // a listing that has been confirmed must not fail now
		return nil
	}
	return w.look(ctx)
}

// isNew reports whether the time of o lies within the listing.
func (w *watch) isNew(o connectors.Object) bool {
	return o.ModTime.After(w.begun) && o.ModTime.Before(time.Now())
}

func (w *watch) write(name string) *otherWrite {
	if w.writes[name] == nil {
		w.writes[name] = &otherWrite{}
	}
	return w.writes[name]
}

// lookOnce returns the markers of the last look, or of a first one.
func (w *watch) lookOnce(ctx context.Context) (_ map[string]Marks, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.marks == nil {
		err = w.look(ctx)
	}
	return w.marks, err
}

// look reads the markers from the store.
func (w *watch) look(ctx context.Context) error {
	now := time.Now()
	var markers []connectors.Object
	for home := range w.homes {
		some, err := children(ctx, w.set, home+"/"+connectors.WritingFolder)
		if err != nil && diag.KindOf(err) != diag.Denied { // the user may read only a partition
			return listError(home, err)
		}
		markers = append(markers, some...)
	}
	w.marks = ByWrite(markers)
	if err := w.note(w.marks, !w.looked.IsZero()); err != nil {
		return err
	}
	for name, write := range w.writes {
		if ended := write.skipped && !w.marks[name].Uncommitted(); ended && !catalog.OnlyAppends(name) {
			write.overlaps = true
		}
	}
	w.looked, w.due = now, false
	return nil
}

// note records markers. If again is set, the writes that had none so far have begun during the listing.
func (w *watch) note(all map[string]Marks, again bool) error {
	for name, m := range all {
		uncommitted := m.Uncommitted()
		if !uncommitted && !m.Has(Outcome) {
			continue
		}
		commit, err := w.files.Commit(name, w.root)
		if err != nil {
			return err
		}
		if !ofOther(commit) {
			continue
		}
		write := w.write(name)
		first := write.marks == nil
		if first {
			write.marks = m
		}
		for _, o := range m {
			w.homes[homeOf(o.Path)] = true
		}
		counted := write.met && !write.skipped
		decidedBefore := counted || !first || w.prepared && w.looked.IsZero()
		switch {
		case counted && (uncommitted || first && again):
			w.torn, w.wary = true, true
		case uncommitted:
			write.skipped = true
		case decidedBefore:
		case catalog.OnlyAppends(name):
			unacknowledged := m.Has(Lease) && !m.Has(Done)
			write.skipped = unacknowledged && (again || w.isNew(m[Outcome]))
		default:
			write.overlaps = again || w.mayFollow(m[Outcome], w.begun)
		}
	}
	return nil
}

func ofOther(c catalog.Commit) bool { return c.State == catalog.Foreign || c.State == catalog.Unknown }

func homeOf(marker string) string {
	return connectors.Parent(connectors.Parent(strings.TrimSuffix(marker, "/")))
}

// advance records a part of the listing of a folder, with the markers in it.
func (w *watch) advance(folder string, markers []connectors.Object) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.listed[folder], w.due = true, true
	store, _ := w.set.Store(folder) // it has been listed
	_, omitsEntries := store.(connectors.DirMaker)
	if hasAllMarkers := folder == w.root && !omitsEntries; hasAllMarkers && w.looked.IsZero() {
		w.looked = w.begun
	}
	markers, w.early = append(w.early, markers...), nil
	return w.note(ByWrite(markers), false)
}

// meet decides about the write of a file or tombstone that was listed before the given time.
func (w *watch) meet(ctx context.Context, name string, o connectors.Object, listed time.Time) (otherWrite, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	write := w.write(name)
	isStranger := func() bool { return !write.met && write.marks == nil }
	transient := w.files != nil && Replaces(o.Path) && time.Since(o.ModTime) < lastingAge
	mayHaveBegun := w.looked.IsZero() || w.wary || transient || w.mayFollow(o, w.looked)
	if isStranger() && mayHaveBegun && w.looked.Before(listed) {
		if err := w.look(ctx); err != nil {
			return otherWrite{}, err
		}
	}
	if isStranger() && transient { // a write that fails removes its tombstones, and then its markers
		store, _ := w.set.Store(o.Path) // it has been listed
		if found, err := connectors.Find(ctx, store, o.Path); err != nil {
			return otherWrite{}, err
		} else if found == nil {
			w.torn = true
			return otherWrite{}, w.changed()
		}
	}
	if write.marks == nil && !write.earlier && w.isNew(o) && !catalog.OnlyAppends(name) {
		write.overlaps = true
	}
	if w.long.Load() && !write.met && catalog.OnlyAppends(name) {
		isLater := w.isNew(o) && o.ModTime.After(w.begun.Add(w.lag()))
		write.skipped = write.skipped || isLater
		write.doubtful = !write.skipped && !w.waited.IsZero() && w.mayFollow(o, w.waited)
	}
	write.met = true
	w.torn = w.torn || write.overlaps
	return *write, nil
}

// confirm implements View.Confirm.
func (w *watch) confirm(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	worthLooking := w.local || w.hasUnseenWrites || len(w.writes) > 0 || len(w.removals.empty) > 0
	if w.due && worthLooking && !w.torn {
		if err := w.look(ctx); err != nil {
			return err
		}
	}
	for name, write := range w.writes {
		if write.overlaps && !w.torn {
			w.torn = write.met || !w.isElsewhere(ctx, w.marks[name])
		}
	}
	if w.torn {
		return w.changed()
	}
	return w.checkRemovals(ctx)
}

// isElsewhere reports whether the claim of a write proves that it has changed none of the listed folders.
func (w *watch) isElsewhere(ctx context.Context, m Marks) bool {
	if !m.Has(Claim) {
		return false
	}
	var claim catalog.Access
	lines, err := w.set.Lines(ctx, m[Claim])
	if err != nil || json.Unmarshal([]byte(strings.Join(lines, "")), &claim) != nil {
		return false
	}
	for _, relative := range slices.Concat(claim.Added, claim.Replaced, claim.Moved) {
		changed := catalog.Canonical(homeOf(m[Claim].Path) + strings.TrimPrefix(relative, "."))
		for folder := range w.listed {
			folder = catalog.Canonical(folder)
			if connectors.Below(changed, folder) || connectors.Below(folder, changed) {
				return false
			}
		}
	}
	return true
}

func (w *watch) changed() error {
	return fmt.Errorf("another warehouse has written to %s: %w", w.root, connectors.ErrChanged)
}
