package trash

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Entry is an item in the trash that no statement reads any more: either a dropped table or a set of replaced files.
type Entry struct {
	Name  string // db.table, or its folder
	When  time.Time
	Files int
	Bytes int64
	Left  string // a folder that is not deleted, because it belongs to another warehouse
	// Kept is set if the files are not deleted, because they belong to a table of a table format.
	Kept *tableformat.Found

	files, tombstones, paths []string // what to delete, in this order; paths can be folders

	known  *catalog.Discarded
	root   string           // of an entry outside the warehouse that is not known
	buried []catalog.Folder // its files, if they are still in the folder of a table
}

// List returns the entries that Vacuum can delete, oldest first. A folder that cannot be used must not keep the rest
// of the trash, so it can return both entries and an error.
func (t *Trash) List(ctx context.Context) ([]Entry, error) {
	if snap, err := t.Source.Load(ctx); err != nil {
		return nil, err
	} else if snap.Files != nil && snap.Files.Older { // the trash may have the only copy of rows that it expects in tables
		return nil, catalog.OlderError("nothing was deleted, because the catalog is older than the files of the warehouse")
	}
	errs := []error{t.tidyAll(ctx), t.forgetExpired(time.Now())}
	all, err := t.Source.Discarded(ctx)
	if err != nil {
		return nil, err
	}
	unreadable, err := t.unreadableRoots(ctx, all)
	if err != nil {
		return nil, err
	}
	var listed []Entry
	known := map[string]bool{}
	for _, d := range all {
		known[path.Base(EntryPath(d))] = true // a move may have stopped halfway
		for _, p := range d.Trash {
			known[t.entryOf(p)] = true
		}
		if mayBeRead := len(d.Trash) == 0 && !d.Stays; !mayBeRead {
			listed = append(listed, Entry{Name: d.Name, When: d.When, paths: d.Trash, known: d})
		}
	}
	more, err := t.unknown(ctx, known)
	errs = append(errs, err)
	outside, err := t.unlisted(ctx)
	errs = append(errs, err)
	var free []Entry
	for _, e := range slices.Concat(listed, more, outside) {
		switch used, err := t.examine(ctx, &e, unreadable); {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case err != nil:
			errs = append(errs, e.Failure(err))
		case !used: // a table that UNDROP has restored is read from the trash until no statement runs
			free = append(free, e)
		}
	}
	slices.SortStableFunc(free, func(a, b Entry) int { return a.When.Compare(b.When) })
	return free, errors.Join(errs...)
}

// Failure returns err as the reason why e stays in the trash.
func (e Entry) Failure(err error) error { return fmt.Errorf("%s is not deleted: %w", e.Name, err) }

// unreadableRoots returns the error of each folder whose owner cannot be read, and nil for the others. It fails if one
// has been taken over, since the heir may then need any part of the trash.
func (t *Trash) unreadableRoots(ctx context.Context, all []*catalog.Discarded) (map[string]error, error) {
	errs := map[string]error{}
	for _, d := range all {
		for _, root := range discardedRoots(d) {
			if _, seen := errs[root]; !seen {
				errs[root] = t.Fence(ctx, root)
			}
			if errors.Is(errs[root], ownership.ErrTakenOver) {
				return nil, errs[root]
			}
		}
	}
	return errs, nil
}

// examine completes e, and reports whether a table reads its files.
func (t *Trash) examine(ctx context.Context, e *Entry, unreadable map[string]error) (used bool, err error) {
	for _, root := range discardedRoots(e.known) {
		if err := unreadable[root]; err != nil {
			return false, err
		}
	}
	if e.known != nil {
		if err := t.addFiles(ctx, e, e.known); err != nil {
			return false, err
		}
	}
	if e.Kept, err = t.formatOf(ctx, *e); err != nil {
		return false, err
	}
	return t.used(ctx, e.folders())
}

// addFiles adds the files of d to e, wherever they are.
func (t *Trash) addFiles(ctx context.Context, e *Entry, d *catalog.Discarded) error {
	for _, p := range d.Trash {
		if err := t.measure(ctx, e, p); err != nil {
			return err
		}
	}
	switch {
	case !d.Stays:
		return nil
	case d.Table == nil:
		return t.stayed(ctx, e, d)
	}
	return t.stayedTable(ctx, e, d)
}

// used reports whether any of the folders contains files that a table reads, or contains the warehouse.
func (t *Trash) used(ctx context.Context, folders []string) (bool, error) {
	for _, folder := range folders {
		hidden := Contains(folder) // tables above do not read it, and no other catalog knows it
		depth := catalog.Exhaustive
		if hidden {
			depth = catalog.Indexed
		}
		keepers, err := t.keepers(ctx, folder, depth)
		resolved := new(catalog.Resolver).Folder(folder)
		if err != nil || slices.ContainsFunc(keepers, func(o catalog.Owner) bool {
			return o.Kind != catalog.OfDropped && (!hidden || connectors.Below(o.Folder, resolved))
		}) {
			return true, err
		}
	}
	return false, nil
}

// folders returns the folders to check before Vacuum deletes e, because a table might still read the files in them. Replaced files that were left in
// place need no such check, since no table reads them.
func (e Entry) folders() []string {
	switch {
	case e.buried != nil:
		return nil
	case e.known == nil || len(e.paths)+len(e.files) == 0:
		return e.paths
	case e.known.Stays && e.known.Table != nil:
		return []string{e.known.Table.Location}
	}
	return e.known.Trash
}

// entryOf returns the name of the entry in the warehouse's trash that contains the path p, or "" if p is not in that trash.
func (t *Trash) entryOf(p string) string {
	rest, ok := strings.CutPrefix(p, t.root()+"/")
	if !ok {
		return ""
	}
	entry, _, _ := strings.Cut(rest, "/")
	return entry
}

// measure adds the number and size of the files below p to e.
func (t *Trash) measure(ctx context.Context, e *Entry, p string) error {
	store, err := t.Set.Store(p)
	if err != nil {
		return err
	}
	for o, err := range store.List(ctx, p) {
		if err != nil {
			return fmt.Errorf("list %s: %w", p, err)
		}
		e.Files++
		e.Bytes += o.Size
	}
	return nil
}

// stayed adds to e the replaced files of d that could not be moved and have not changed.
func (t *Trash) stayed(ctx context.Context, e *Entry, d *catalog.Discarded) error {
	visible, err := t.visible(ctx)
	if err != nil {
		return err
	}
	var parts []*part
	for _, f := range d.Folders {
		parts = append(parts, &part{Folder: f})
	}
	others, err := t.survey(ctx, visible, parts)
	if err != nil {
		return err
	}
	if d.Removal != nil {
		t.withoutRevealed(d, parts, others)
	}
	for _, p := range parts {
		for _, o := range p.files {
			if !p.grown[o.Path] {
				e.Files++
				e.Bytes += o.Size
				e.files = append(e.files, o.Path)
			}
		}
	}
	e.tombstones, err = t.spent(ctx, d.Write, others)
	return err
}

// stayedTable adds to e the folder of the dropped table d, which could not be moved to the trash. If files have been put in that folder since the drop,
// it adds only the files that the table had. Like DROP, it can spare those that the table has only found.
func (t *Trash) stayedTable(ctx context.Context, e *Entry, d *catalog.Discarded) error {
	folder := strings.TrimSuffix(d.Table.Location, "/")
	files, err := t.FilesBelow(ctx, folder)
	if err != nil {
		return err
	}
	if foreign, err := t.foreign(ctx, folder, files); foreign || err != nil {
		e.Left = folder
		return err
	}
	if used, err := t.used(ctx, []string{folder}); used {
		return err
	}
	snap, err := t.Source.Load(ctx)
	if err != nil {
		return err
	}
	own, found := slices.Collect(maps.Values(files)), []connectors.Object(nil)
	if ownership.SparesOthers(snap, d.Table) {
		if own, found, err = ownership.OwnFiles(ctx, t.Set, snap.Files, d.Table, own); err != nil {
			return err
		}
	}
	whole := true
	for _, o := range own {
		if had, err := d.Had(snap.Files, o); err != nil {
			return err
		} else if !had {
			whole = false
			continue
		}
		e.Files++
		e.Bytes += o.Size
		e.files = append(e.files, o.Path)
	}
	isData := func(o connectors.Object) bool { return !visibility.Hidden(strings.TrimPrefix(o.Path, folder+"/")) }
	if slices.ContainsFunc(found, isData) { // the markers may be those of another table
		return nil
	}
	e.paths = append(e.paths, folder+"/"+ownership.Folder, folder+"/"+visibility.RunsFolder)
	if whole {
		e.files = nil
		e.paths = []string{folder + "/"} // an object with the folder's name is not the table's
	}
	return nil
}

// unknown returns the entries in the warehouse's trash folder that the catalog does not list. Earlier versions of winnow did not record trash entries in
// the catalog.
func (t *Trash) unknown(ctx context.Context, known map[string]bool) ([]Entry, error) {
	base := t.root() + "/"
	store, err := t.Set.Store(base)
	if err != nil {
		return nil, err
	}
	found := map[string]*Entry{}
	for o, err := range store.List(ctx, base) {
		if err != nil {
			return nil, err
		}
		entry := t.entryOf(o.Path)
		when, table, ok := strings.Cut(entry, "-")
		at, perr := time.Parse(timeFormat, when) // also with a fraction of a second
		if !ok || perr != nil || known[entry] {
			continue
		}
		if found[entry] == nil {
			found[entry] = &Entry{Name: table, When: at, paths: []string{base + entry}}
		}
		found[entry].Files++
		found[entry].Bytes += o.Size
	}
	var out []Entry
	for _, e := range found {
		out = append(out, *e)
	}
	return out, nil
}

// Vacuum deletes an entry that List has returned. If e.Left or e.Kept is set, it does nothing. The entry then stays on record, so that a new table in the same
// folder does not pick up the old rows.
func (t *Trash) Vacuum(ctx context.Context, e Entry) error {
	if e.Left != "" || e.Kept != nil {
		return nil
	}
	roots := discardedRoots(e.known)
	if e.root != "" {
		roots = []string{e.root}
	}
	if err := t.Fence(ctx, roots...); err != nil {
		return err
	}
	if used, err := t.used(ctx, e.folders()); used {
		return cmp.Or[error](err, diag.Errorf(diag.Conflict, "cannot delete %s: a table has started to use its files since they were listed", e.Name).WithHint("run winnow vacuum again"))
	}
	if e.known != nil && (e.known.Table != nil || e.known.Dropped != nil) { // this fails if UNDROP has come first
		if err := t.Source.Apply(ctx, nil, catalog.BeginDelete{Of: e.known}); err != nil {
			return err
		}
	}
	if e.known != nil && e.known.Removal != nil {
		unlock, err := t.lockRemoval(ctx, e.known)
		if err != nil {
			return err
		}
		defer unlock()
	}
	if err := t.removeFiles(ctx, e.files); err != nil {
		return err
	}
	if err := t.removeFiles(ctx, e.tombstones); err != nil {
		return err
	}
	for _, p := range e.paths {
		if err := t.Set.Remove(ctx, p); err != nil {
			return err
		}
		p = strings.TrimSuffix(p, "/")
		above := connectors.Parent(p)
		if err := t.removeEmptyBin(ctx, above); err != nil {
			return err
		}
		if entry := t.entryOf(p); entry != "" { // with the folders above
			if err := t.Set.RemoveEmpty(ctx, path.Dir(p), t.root()); err != nil {
				return err
			}
		}
	}
	if e.known == nil {
		return nil
	}
	if err := t.removeRecord(ctx, e.known); err != nil {
		return err
	}
	return t.Source.Forget(ctx, e.known)
}

// removeFiles deletes files in batches. The partitions of a table can be in several buckets.
func (t *Trash) removeFiles(ctx context.Context, paths []string) error {
	byStorage := map[string][]string{}
	for _, p := range paths {
		scheme := connectors.Scheme(p)
		host, _, _ := strings.Cut(strings.TrimPrefix(p, scheme+"://"), "/")
		storage := scheme + "://" + host
		byStorage[storage] = append(byStorage[storage], p)
	}
	for _, files := range byStorage {
		if err := t.Set.RemoveFiles(ctx, files...); err != nil {
			return err
		}
	}
	return nil
}
