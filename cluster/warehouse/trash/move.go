package trash

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

const foldersAtOnce = 8

// destination is a place in a trash for the files of one folder.
type destination struct {
	bin    string // "" in the warehouse
	entry  string // what the catalog records
	folder string // at or below entry
	suffix string
}

// move takes one set of replaced files to the trash. Its steps can be repeated after a kill, and another
// process may take the same files to another entry meanwhile.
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
	groups, err := m.groups()
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(atOnce)
	for _, parts := range groups {
		g.Go(func() error {
			if err := m.clear(ctx, parts); err != nil {
				return fmt.Errorf("cannot move files of %s to the trash: %w", parts[0].Path, err)
			}
			return nil
		})
	}
	err = g.Wait()
	slices.Sort(d.Trash)
	d.Trash = slices.Compact(d.Trash)
	return err
}

// groups returns the folders that move together. In an object store, those of one table share their requests.
func (m *move) groups() (groups [][]*part, _ error) {
	shared := map[string]int{} // indexes of groups
	for i, f := range m.d.Folders {
		store, err := m.Set.Store(f.Path)
		if err != nil {
			return nil, err
		}
		key := connectors.Scheme(f.Path) + " " + f.RootFolder() // partitions can differ in the spelling of the scheme
		_, copies := store.(relocator)
		if _, begun := shared[key]; !begun || !copies {
			shared[key] = len(groups)
			groups = append(groups, nil)
		}
		destinations := m.destinations(m.d, i, m.beside[catalog.Canonical(f.RootFolder())])
		groups[shared[key]] = append(groups[shared[key]], &part{Folder: f, destinations: destinations})
	}
	return groups, nil
}

func isRemote(f catalog.Folder) bool { return connectors.Scheme(catalog.Canonical(f.Path)) != "" }

// destinations returns where the files of the i-th folder of d can go, best first, given the bins beside its root. The
// last ones are for credentials that cover only the table or the partition.
func (t *Trash) destinations(d *catalog.Discarded, i int, beside []string) (all []destination) {
	f := d.Folders[i]
	if t.InWarehouse(f.Path) {
		to := t.pathOf(d, f.Path)
		return []destination{{entry: to, folder: to}}
	}
	if f.Copy && !isRemote(f) {
		to := fmt.Sprint(strings.TrimSuffix(t.Warehouse, "/"), EntryPath(d), "/", i)
		all = append(all, destination{entry: to, folder: to})
	}
	root, folder := catalog.Canonical(f.RootFolder()), catalog.Canonical(f.Path)
	inside := slices.Compact([]string{root + "/" + OutsideFolder, folder + "/" + OutsideFolder})
	below := strings.TrimPrefix(folder, root)
	if f.Gone && below != "" {
		below += "/" + goneFolder
	}
	for _, bin := range slices.Concat(beside, inside) {
		entry := bin + "/" + binEntry(d)
		all = append(all, destination{bin, entry, entry + below, Suffix})
	}
	return all
}

// destination returns the destination of a rank, or the last one.
func (p *part) destination(rank int) destination {
	return p.destinations[min(rank, len(p.destinations)-1)]
}

// clear moves the files of a group, and then removes their tombstones.
func (m *move) clear(ctx context.Context, parts []*part) error {
	store, err := m.Set.Store(parts[0].Path)
	if err != nil {
		return err
	}
	others, err := m.survey(ctx, m.visible, parts)
	if err != nil {
		return err
	}
	tombstones, err := m.spent(ctx, m.d.Write, others)
	if err != nil {
		return err
	}
	var earlier []destination
	for _, p := range parts {
		if resumed := len(p.files) < len(p.Files); resumed {
			earlier = append(earlier, p.destinations...)
		}
	}
	if err := m.recordUsed(ctx, store, earlier); err != nil {
		return err
	}
	if err := m.toFirst(ctx, store, parts); err != nil {
		return err
	}
	var staying []catalog.Folder
	for _, p := range parts {
		stays := len(p.files) > 0
		if err := m.keepAppended(ctx, p.Folder, p.destinations, stays); err != nil {
			return err
		}
		if stays {
			staying = append(staying, p.Folder)
		}
	}
	m.mu.Lock()
	m.d.Stays = m.d.Stays || len(staying) > 0
	m.mu.Unlock()
	err = m.Set.RemoveFiles(ctx, slices.DeleteFunc(tombstones, visibility.FoldersOf(staying...).Contains)...)
	if dirs, ok := store.(connectors.DirMaker); ok && parts[0].Gone && len(staying) == 0 && err == nil {
		return removeEmptied(ctx, dirs, parts[0].Folder)
	}
	return err
}

// toFirst moves the files of a group to the first destination that takes them. The parts keep those that cannot move.
func (m *move) toFirst(ctx context.Context, store connectors.Store, parts []*part) (refusal error) {
	_, renames := store.(connectors.Mover)
	for rank := 0; ; {
		parts = slices.DeleteFunc(slices.Clone(parts), func(p *part) bool { return len(p.files) == 0 })
		if len(parts) == 0 {
			return nil
		}
		if !slices.ContainsFunc(parts, func(p *part) bool { return rank < len(p.destinations) }) {
			break
		}
		complete, err := m.transfer(ctx, store, parts, rank)
		if complete {
			for _, p := range parts {
				m.record(p.destination(rank))
				p.files = nil
			}
			return nil
		}
		refusal = err
		// A rename can fail for many lasting reasons: other disks, encryption zones, quotas.
		lasting := refusal == nil || diag.KindOf(refusal) == diag.Denied || renames && !connectors.IsOutage(refusal)
		if !lasting {
			return refusal
		}
		var tried []destination
		for _, p := range parts {
			tried = append(tried, p.destination(rank))
		}
		if err := m.recordUsed(ctx, store, tried); err != nil {
			return err
		}
		before := len(parts[0].files)
		if _, err := m.survey(ctx, m.visible, parts); err != nil || refusal == nil {
			return err
		}
		if raced := errors.Is(refusal, fs.ErrNotExist) && len(parts[0].files) < before; !raced {
			rank++
		}
	}
	if !renames || errors.Is(refusal, syscall.EXDEV) || errors.Is(refusal, syscall.ENAMETOOLONG) {
		return nil
	}
	return refusal
}

// transfer moves the files of a group to the destinations of a rank, and reports whether all have arrived.
func (m *move) transfer(ctx context.Context, store connectors.Store, parts []*part, rank int) (bool, error) {
	switch s := store.(type) {
	case relocator:
		return m.relocate(ctx, s, parts, rank)
	case connectors.Mover:
		err := m.rename(ctx, s, parts[0].Folder, parts[0].files, parts[0].destination(rank))
		return err == nil, err
	}
	return false, nil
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
func (m *move) recordUsed(ctx context.Context, store connectors.Store, destinations []destination) error {
	seen := map[string]bool{}
	for _, to := range m.used(destinations) {
		seen[to.entry] = true
	}
	for _, to := range destinations {
		if seen[to.entry] {
			continue
		}
		seen[to.entry] = true
		for _, err := range store.List(ctx, to.entry+"/") {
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
