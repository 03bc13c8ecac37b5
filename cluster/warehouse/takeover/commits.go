package takeover

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
)

// write is what the places show of one write of a former owner.
type write struct {
	name     string
	recorded catalog.State
	markers  map[string][]connectors.Object // by folder
	files    []file                         // with tombstones
	replaced []file
}

// file is an object with the innermost place that contains it.
type file struct {
	connectors.Object
	in *place
}

// rollForward decides the outcome of each write that has left files or markers.
func (t *takeover) rollForward(ctx context.Context) error {
	if err := t.each(ctx, t.scan); err != nil {
		return err
	}
	writes, err := t.gather(ctx)
	if err != nil {
		return err
	}
	var missed []*write
	for _, w := range writes {
		pending, void := w.outcome()
		switch {
		case void && w.recorded == catalog.Uncommitted: // by an earlier take-over
		case void, pending && w.recorded != catalog.Committed:
			err = t.abort(ctx, w)
		case w.recorded == catalog.Unknown && len(w.files) > 0:
			t.commit(w)
			missed = append(missed, w)
			fallthrough
		default:
			err = t.publish(ctx, w)
		}
		if err != nil {
			return err
		}
	}
	return t.followPartitions(missed)
}

// scan lists a place. The markers come first, because a write that fails removes its marker after its files.
func (t *takeover) scan(ctx context.Context, p *place) error {
	if err := t.machine.Fault("takeover.scan"); err != nil {
		return err
	}
	store, err := t.set.Store(p.folder)
	if err != nil {
		return err
	}
	marks, err := visibility.MarksIn(ctx, t.set, p.folder)
	if err != nil {
		return err
	}
	for _, m := range marks {
		p.found = slices.AppendSeq(p.found, maps.Values(m))
	}
	for o, err := range store.List(ctx, p.folder+"/") {
		if err != nil {
			return err
		}
		if visibility.IsTombstoneEntry(o.Path) {
			o.Path = strings.TrimSuffix(o.Path, "/")
		}
		if !trash.Contains(o.Path[len(p.folder):]) {
			p.found = append(p.found, o)
		}
	}
	if !slices.ContainsFunc(p.tables, registers) {
		return nil
	}
	left, err := t.trash().Tombstones(ctx, p.folder)
	p.found = append(p.found, left...)
	return err
}

// gather sorts the objects of all places by write, and returns the writes in the order in which they began.
func (t *takeover) gather(ctx context.Context) ([]*write, error) {
	files := map[string]file{}
	for _, p := range t.places { // inner ones come later
		for _, o := range p.found {
			files[o.Path] = file{o, p}
		}
	}
	paths := slices.Sorted(maps.Keys(files))
	writes := map[string]*write{}
	var objects, tombstones []connectors.Object
	for _, p := range paths {
		objects = append(objects, files[p].Object)
		name := visibility.WriterOf(p)
		if !t.isFormer(name) {
			continue
		}
		if writes[name] == nil {
			commit, err := t.snap.Files.Recorded(name)
			if err != nil {
				return nil, err
			}
			writes[name] = &write{name: name, recorded: commit.State, markers: map[string][]connectors.Object{}}
		}
		w := writes[name]
		if marker := strings.TrimSuffix(p, "/"); trash.Transient(marker) {
			root := connectors.Parent(connectors.Parent(marker))
			w.markers[root] = append(w.markers[root], files[p].Object)
			continue
		}
		w.files = append(w.files, files[p])
		if visibility.Replaces(p) && w.recorded == catalog.Unknown {
			tombstones = append(tombstones, files[p].Object)
		}
	}
	for _, b := range visibility.Burials(ctx, t.set, tombstones, slices.Values(objects)) {
		if b.Err != nil {
			return nil, connectors.ExplainChange(b.Err)
		}
		w := writes[visibility.WriterOf(b.Tombstone.Path)]
		for _, o := range b.Files {
			w.replaced = append(w.replaced, files[o.Path])
		}
	}
	return slices.SortedFunc(maps.Values(writes), func(a, b *write) int {
		x, _ := catalog.ParseWrite(a.name)
		y, _ := catalog.ParseWrite(b.name)
		return cmp.Compare(x.ID, y.ID)
	}), nil
}

func (w *write) marksIn(root string) visibility.Marks {
	return visibility.ByWrite(w.markers[root])[w.name]
}

// outcome reports whether w is uncommitted in any folder, and whether it is aborted in any.
func (w *write) outcome() (pending, void bool) {
	for root := range w.markers {
		pending = pending || w.marksIn(root).Uncommitted()
		void = void || w.marksIn(root).Aborted()
	}
	return pending, void
}

// publish removes the markers of a write that the catalog has committed.
func (t *takeover) publish(ctx context.Context, w *write) error {
	var paths []string
	for root := range w.markers {
		if w.marksIn(root).Has(visibility.Lease) {
			paths = append(paths, visibility.Lease.Path(root, w.name))
		}
		if w.marksIn(root).Unpublished() {
			paths = append(paths, visibility.Pending.Path(root, w.name))
		}
	}
	return t.trash().Complete(ctx, &catalog.Write{Name: w.name}, paths)
}

func (t *takeover) trash() *trash.Trash { return trash.New(t.set, t.store.Warehouse(), t.store) }

// abort hides a write from all warehouses, even if its writer is alive and removes its markers. Its files are left for
// winnow vacuum.
func (t *takeover) abort(ctx context.Context, w *write) error {
	roots := slices.Sorted(maps.Keys(w.markers))
	for _, f := range w.files {
		if !slices.ContainsFunc(roots, func(root string) bool { return connectors.Below(f.Path, root) }) {
			roots = append(roots, f.in.folder)
		}
	}
	for _, root := range roots {
		if w.marksIn(root).Has(visibility.Void) {
			continue
		}
		if err := visibility.PutEntry(ctx, t.set, visibility.Void.Path(root, w.name)); err != nil {
			return err
		}
	}
	t.Unfinished++
	t.next.Aborted = append(t.next.Aborted, w.name)
	if len(w.files) > 0 {
		d := t.discard(w.files)
		d.Stays = true
		w.files[0].in.warn("an unfinished write is left out, and other engines see its files %s%s-* until winnow vacuum "+
			"deletes them: if its statement succeeded with a warning about its marker, repeat it first",
			catalog.FilePrefix, w.name)
	}
	return nil
}

// commit adds a write that the catalog has missed.
func (t *takeover) commit(w *write) {
	record := &catalog.Write{Name: w.name}
	for _, f := range w.files {
		record.Files = append(record.Files, f.Path)
		record.Roots = append(record.Roots, f.in.folder)
		record.User = cmp.Or(record.User, f.in.user)
	}
	record.Roots = slices.Compact(record.Roots)
	record.Export = record.User != ""
	t.Commits++
	t.next.Committed = append(t.next.Committed, record)
	if len(w.replaced) == 0 {
		return
	}
	d := t.discard(w.replaced)
	d.Write = w.name
	gone := w.gone()
	for i, f := range d.Folders {
		d.Folders[i].Gone = gone[f.Path]
	}
}

// gone returns the folders of the partitions that w has dropped.
func (w *write) gone() map[string]bool {
	folders := map[string]bool{}
	for _, f := range w.files {
		if folder := connectors.Parent(f.Path); f.Path == visibility.Gone(folder, w.name) {
			folders[folder] = true
		}
	}
	return folders
}

// discard adds an entry of the trash for files, which are sorted.
func (t *takeover) discard(files []file) *catalog.Discarded {
	d := &catalog.Discarded{Name: files[0].in.name(), When: t.machine.Now()}
	for i, f := range files {
		if i == 0 || connectors.Parent(f.Path) != connectors.Parent(files[i-1].Path) {
			d.Folders = append(d.Folders, catalog.Folder{Path: connectors.Parent(f.Path), Root: f.in.folder, Copy: !f.in.managed})
		}
		last := &d.Folders[len(d.Folders)-1]
		last.Files = append(last.Files, catalog.FileOf(f.Object))
		last.Copy = last.Copy && catalog.WriteOf(f.Path) != ""
	}
	t.next.Discarded = append(t.next.Discarded, d)
	return d
}
