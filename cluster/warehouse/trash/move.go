package trash

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	foldersAtOnce = 8
	copiesAtOnce  = 8 // in each folder
)

// relocator is an object store, which moves a file by copying it. pinned means that no destination would do.
type relocator interface {
	Relocate(ctx context.Context, from connectors.Object, to string) (pinned bool, err error)
}

// destination is a place in a trash for the files of one folder.
type destination struct {
	bin    string // "" in the warehouse
	entry  string // what the catalog records
	folder string // at or below entry
	suffix string
}

// move takes one set of replaced files to the trash. Its steps can be repeated after a kill.
type move struct {
	*Trash
	d       *catalog.Discarded
	visible *visibility.Filter
	beside  map[string][]string // bins, by root

	mu      sync.Mutex              // also for d.Trash and d.Stays
	deletes map[string]func() error // by entry: whether files may be deleted there
}

// discardFiles moves the replaced files of d to the trash, unless they have changed since they were replaced.
func (t *Trash) discardFiles(ctx context.Context, d *catalog.Discarded) (err error) {
	m := &move{Trash: t, d: d, beside: map[string][]string{}, deletes: map[string]func() error{}}
	if m.visible, err = t.visible(ctx); err != nil {
		return err
	}
	atOnce := foldersAtOnce
	seen := map[string]bool{}
	for _, f := range d.Folders {
		if !isRemote(f) || seen[f.Path] {
			atOnce = 1
		}
		seen[f.Path] = true
		root := catalog.Canonical(f.RootFolder())
		if _, known := m.beside[root]; !known && !t.InWarehouse(f.Path) {
			if m.beside[root], err = t.binsBeside(ctx, root); err != nil {
				return err
			}
		}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(atOnce)
	for i, f := range d.Folders {
		g.Go(func() error {
			if err := m.clear(ctx, f, m.destinations(i)); err != nil {
				return fmt.Errorf("cannot move files of %s to the trash: %w", f.Path, err)
			}
			return nil
		})
	}
	err = g.Wait()
	slices.Sort(d.Trash)
	d.Trash = slices.Compact(d.Trash)
	return err
}

func isRemote(f catalog.Folder) bool { return connectors.Scheme(catalog.Canonical(f.Path)) != "" }

// destinations returns where the files of the i-th folder can go, best first. The last ones are for credentials that
// cover only the table or the partition.
func (m *move) destinations(i int) (all []destination) {
	f := m.d.Folders[i]
	if m.InWarehouse(f.Path) {
		to := m.pathOf(m.d, f.Path)
		return []destination{{entry: to, folder: to}}
	}
	if f.Copy && !isRemote(f) {
		to := fmt.Sprint(strings.TrimSuffix(m.Warehouse, "/"), EntryPath(m.d), "/", i)
		all = append(all, destination{entry: to, folder: to})
	}
	root, folder := catalog.Canonical(f.RootFolder()), catalog.Canonical(f.Path)
	inside := slices.Compact([]string{root + "/" + OutsideFolder, folder + "/" + OutsideFolder})
	below := strings.TrimPrefix(folder, root)
	if f.Gone && below != "" {
		below += "/" + goneFolder
	}
	for _, bin := range slices.Concat(m.beside[root], inside) {
		entry := bin + "/" + binEntry(m.d)
		all = append(all, destination{bin, entry, entry + below, Suffix})
	}
	return all
}

// clear moves the files of f, and then removes their tombstones.
func (m *move) clear(ctx context.Context, f catalog.Folder, destinations []destination) error {
	store, err := m.Set.Store(f.Path)
	if err != nil {
		return err
	}
	stays, err := m.toFirst(ctx, store, f, destinations)
	if err == nil {
		err = m.keepAppended(ctx, f, destinations, stays)
	}
	if stays || err != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.d.Stays = m.d.Stays || stays
		return err
	}
	var removals errgroup.Group
	removals.SetLimit(copiesAtOnce)
	for _, p := range m.tombstones(m.d, f) {
		removals.Go(func() error { return m.Set.Remove(ctx, p) })
	}
	err = removals.Wait()
	if dirs, ok := store.(connectors.DirMaker); ok && f.Gone && err == nil {
		return dirs.RemoveDir(ctx, f.Path)
	}
	return err
}

// toFirst moves the files of f to the first destination that takes them. stays reports that some cannot be moved.
func (m *move) toFirst(
	ctx context.Context, store connectors.Store, f catalog.Folder, destinations []destination,
) (stays bool, refusal error) {
	_, renames := store.(connectors.Mover)
	for i, to := range destinations {
		files, continued, err := m.inPlace(ctx, m.visible, f)
		files = append(files, continued...)
		if resumed := i == 0 && len(files) < len(f.Files); resumed && err == nil {
			err = m.recordUsed(ctx, store, destinations...)
		}
		if len(files) == 0 || err != nil {
			return false, err
		}
		if renames {
			refusal = m.rename(ctx, store.(connectors.Mover), f, files, to)
		} else {
			stays, refusal = m.relocate(ctx, store, f, files, to)
		}
		if refusal == nil && !stays {
			m.record(to)
			return false, nil
		}
		// A rename can fail for many lasting reasons: other disks, encryption zones, quotas.
		lasting := refusal == nil || diag.KindOf(refusal) == diag.Denied || renames && !connectors.IsOutage(refusal)
		if !lasting {
			return false, refusal
		}
		if err := m.recordUsed(ctx, store, to); err != nil || refusal == nil {
			return stays, err
		}
	}
	if !renames || errors.Is(refusal, syscall.EXDEV) || errors.Is(refusal, syscall.ENAMETOOLONG) {
		return true, nil
	}
	return false, refusal
}

func (to destination) pathOf(f catalog.Folder, o connectors.Object) string {
	return to.folder + strings.TrimPrefix(o.Path, f.Path) + to.suffix
}

func (m *move) rename(
	ctx context.Context, store connectors.Mover, f catalog.Folder, files []connectors.Object, to destination,
) error {
	if to.bin != "" && !isRemote(f) {
		if err := makePrivate(to.bin, catalog.Canonical(f.RootFolder())); err != nil {
			return err
		}
	}
	var renames []connectors.Rename
	for _, o := range files {
		renames = append(renames, connectors.Rename{From: o.Path, To: to.pathOf(f, o)})
	}
	_, err := store.MoveAll(ctx, renames)
	if errors.Is(err, syscall.EXDEV) {
		return errors.Join(err, m.removeEmptyBin(ctx, to.folder))
	}
	return err
}

func (m *move) relocate(
	ctx context.Context, store connectors.Store, f catalog.Folder, files []connectors.Object, to destination,
) (stays bool, err error) {
	r, ok := store.(relocator)
	if !ok {
		return true, nil
	}
	if err := m.mayDelete(ctx, to.entry); err != nil {
		return false, err
	}
	var anyPinned atomic.Bool
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(copiesAtOnce)
	for _, o := range files {
		g.Go(func() error {
			pinned, err := r.Relocate(ctx, o, to.pathOf(f, o))
			anyPinned.CompareAndSwap(false, pinned)
			return err
		})
	}
	err = g.Wait()
	return anyPinned.Load(), err
}

// mayDelete returns an error if vacuum could not delete the copies in an entry.
func (m *move) mayDelete(ctx context.Context, entry string) error {
	m.mu.Lock()
	if m.deletes[entry] == nil {
		m.deletes[entry] = sync.OnceValue(func() error { return m.Set.Remove(ctx, entry+"/.absent") })
	}
	try := m.deletes[entry]
	m.mu.Unlock()
	return try()
}

func (m *move) record(to destination) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.d.Trash = append(m.d.Trash, to.entry)
}

// used returns the destinations that have been recorded.
func (m *move) used(destinations []destination) []destination {
	m.mu.Lock()
	defer m.mu.Unlock()
	unused := func(to destination) bool { return !slices.Contains(m.d.Trash, to.entry) }
	return slices.DeleteFunc(slices.Clone(destinations), unused)
}

// recordUsed records the destinations to which an incomplete attempt has moved files.
func (m *move) recordUsed(ctx context.Context, store connectors.Store, destinations ...destination) error {
	for _, to := range destinations {
		for _, err := range store.List(ctx, to.folder+"/") {
			if err == nil {
				m.record(to)
			} else if connectors.IsOutage(err) || ctx.Err() != nil { // otherwise it cannot be used at all
				return err
			}
			break
		}
	}
	return nil
}
