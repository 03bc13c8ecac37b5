package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// Apply commits catalog changes that involve no new files, in one transaction.
func (s *Statement) Apply(ctx context.Context, changes ...catalog.Change) error {
	t := s.begin()
	defer t.end()
	t.change(changes...)
	return t.commit(ctx)
}

// commit moves the new files to their final locations and commits all changes.
func (t *transaction) commit(ctx context.Context) (err error) {
	var files []string
	defer func() {
		if err == nil {
			t.s.Changed = true
			t.s.Files = append(t.s.Files, files...)
		}
	}()
	if err := t.checkOwners(ctx); err != nil {
		return err
	}
	if err := t.checkCase(ctx); err != nil {
		return err
	}
	if err := t.checkLeftovers(ctx); err != nil {
		return err
	}
	if err := t.checkOwnership(ctx); err != nil {
		return err
	}
	if err := t.checkRewritten(ctx); err != nil {
		return err
	}
	if err := t.dropStatistics(ctx); err != nil {
		return err
	}
	if err := t.s.Refusal(); err != nil {
		return err
	}
	if err := t.recordUndoable(ctx); err != nil {
		return err
	}
	receipts, err := t.describeTrashed(ctx)
	if err != nil {
		return err
	}
	if run := t.s.Scheduled; run != nil && t.unpublished == nil {
		if err := t.s.deliver(ctx); err != nil {
			return err
		}
		t.change(run.Commit(receipts))
	}
	if t.write == nil && len(t.changes) == 0 {
		return nil
	}
	if err := t.place(ctx); err != nil {
		return err
	}
	files = t.placed // before markers are added
	if t.unrecorded {
		return t.commitUnrecorded(ctx, files)
	}
	if t.write != nil {
		t.keepEmptied(ctx)
	}
	if t.unpublished != nil {
		t.keepUnpublished()
	}
	if t.write != nil {
		if err := t.markReplaced(ctx); err != nil {
			return err
		}
		t.declare()
		if err := t.markRuns(ctx); err != nil {
			return err
		}
		if err := t.claim(ctx, files); err != nil {
			return err
		}
	}
	t.tried = true
	if err := t.s.Source.Apply(ctx, t.write, t.changes...); err != nil {
		return err
	}
	for _, w := range receipts {
		t.s.Warn(w)
	}
	t.warnDiscoveryOff()
	err = t.finish(context.WithoutCancel(ctx))
	t.makeEmptyPartitions(ctx)
	t.s.Changed = true
	return cmp.Or(t.confirm(context.WithoutCancel(ctx)), err)
}

// finish completes what the catalog has committed. An error means that other warehouses may not count the write.
func (t *transaction) finish(ctx context.Context) (err error) {
	t.relabel(ctx)
	w, settled := t.write, true
	if w != nil {
		t.sign(ctx)
		t.write = nil
		settled, err = t.commitLeases(ctx, w)
		hasOldFiles := slices.ContainsFunc(t.replaced(), func(r catalog.Replace) bool { return len(r.Files) > 0 })
		if settled && !hasOldFiles { // otherwise a lease tells the next writer to finish the moves
			t.releaseLeases(ctx)
		}
		t.s.warnCleanUp(t.s.Source.End(ctx, w, true, settled))
	}
	t.s.Release()
	if w != nil && len(t.replaced()) > 0 {
		if left := t.s.Trash.Clear(ctx, w, t.s.Warn); left != nil {
			t.s.warnCleanUp(fmt.Errorf("other programs may still see the old files: %w", left))
			return err
		}
	}
	if settled {
		t.releaseLeases(ctx)
	}
	t.s.warnCleanUp(errors.Join(t.s.Trash.Background.Failure(), t.s.Trash.Tidy(ctx)))
	return err
}

// declare fills in the write's list of new files and the folders that it has read, added to and replaced. The catalog uses these to detect conflicts.
func (t *transaction) declare() {
	t.write.Files = t.placed
	access := &t.write.Access
	access.Read, access.Added, access.Replaced = t.s.read, nil, nil
	for _, p := range t.placed {
		access.Added = append(access.Added, connectors.Parent(p))
	}
	slices.Sort(access.Added)
	access.Added = slices.Compact(access.Added)
	for _, r := range t.replaced() {
		access.Replaced = append(access.Replaced, r.Path)
	}
	t.write.Export = len(t.exports) > 0 && !t.tables
	if r := t.s.env.Bind.Rights; r != nil && len(t.exports) > 0 {
		t.write.User = r.User()
	}
}

func (t *transaction) replaced() (all []catalog.Replace) {
	for _, c := range t.changes {
		if r, ok := c.(catalog.Replace); ok {
			all = append(all, r)
		}
	}
	return all
}

func (t *transaction) replacedPaths() map[string]bool {
	paths := map[string]bool{}
	for _, r := range t.replaced() {
		for _, f := range r.Files {
			paths[r.Path+"/"+f.Name] = true
		}
	}
	return paths
}

// keepEmptied keeps the folders that the transaction leaves without files, because a query of an external table fails
// if its folder does not exist.
func (t *transaction) keepEmptied(ctx context.Context) {
	needsFolder := func(table *catalog.Table) bool { return table.Kind == catalog.External && !table.IsPartitioned() }
	seen := map[string]bool{}
	keep := func(folder string) {
		if !seen[folder] && !t.writesTo(folder) {
			// Credentials can be limited to partitions.
			if err := visibility.KeepFolder(ctx, t.s.Set, folder); diag.KindOf(err) != diag.Denied {
				t.s.warnCleanUp(err)
			}
		}
		seen[folder] = true
	}
	for _, change := range t.changes {
		switch c := change.(type) {
		case catalog.Replace:
			emptiedExport := c.Of == nil && len(c.Files) > 0
			if emptiedExport || (c.Of != nil && needsFolder(c.Of)) {
				keep(c.Path)
			} else if len(c.Files) > 0 && c.Dropped == nil && !managed(c.Of) { // other engines expect the folder
				keep(c.RootFolder())
			}
		case catalog.CreateTable:
			if fromQuery := t.targets > 0; fromQuery && needsFolder(c.Table) {
				keep(strings.TrimSuffix(c.Table.Location, "/"))
			}
		}
	}
}

// commitUnrecorded completes an export without recording it in the catalog, for use when the catalog is not writable. It moves the replaced files to the
// trash immediately.
func (t *transaction) commitUnrecorded(ctx context.Context, files []string) error {
	if len(t.changes) > len(t.replaced()) {
		return diag.Errorf(diag.Denied, "the warehouse is read-only: nothing was changed")
	}
	t.declare()
	if err := t.claim(ctx, files); err != nil {
		return err
	}
	name, _ := catalog.ParseWrite(t.write.Name)
	for _, r := range t.replaced() {
		d := &catalog.Discarded{Number: name.Number, Name: r.Table, When: r.At, Folders: []catalog.Folder{r.Folder}, Export: true}
		if err := t.s.Trash.Discard(ctx, d); err != nil {
			return err
		}
		if d.Stays {
			return diag.Errorf(diag.Denied, "the old files of %s cannot be moved to the trash", r.Path).WithHint("write to an empty folder")
		}
		for _, folder := range d.Trash {
			t.s.Warn(warning.OldFiles.Newf("the old files were moved to %s: you can delete them at any time", folder).
				InFile(folder).AsNote())
		}
	}
	settled, err := t.commitLeases(ctx, t.write)
	if settled {
		t.releaseLeases(ctx)
	}
	t.write = nil
	return err
}

// place moves the files to their final folders, with one call per store.
func (t *transaction) place(ctx context.Context) error {
	for _, f := range t.fresh {
		if err := t.placeFolder(ctx, f); err != nil {
			return err
		}
	}
	return t.placeFiles(ctx)
}

func (t *transaction) placeFiles(ctx context.Context) error {
	for len(t.moves) > 0 {
		to := t.moves[0].To
		scheme := connectors.Scheme(to)
		n := slices.IndexFunc(t.moves, func(m connectors.Rename) bool { return connectors.Scheme(m.To) != scheme })
		if n < 0 {
			n = len(t.moves)
		}
		store, err := t.s.Set.Store(to)
		if err != nil {
			return err
		}
		for _, m := range t.moves[:n] { // before the call, since it may move some files and then fail
			t.placed = append(t.placed, m.To)
		}
		done, err := store.(connectors.Mover).MoveAll(ctx, t.moves[:n])
		if errors.Is(err, syscall.EXDEV) { // the table's folder is on another disk
			var copied int
			copied, err = t.s.Set.MoveByCopy(ctx, t.moves[done:n])
			done += copied
		}
		if errors.Is(err, fs.ErrExist) { // that file is not the transaction's to remove
			t.placed = t.placed[:len(t.placed)-n+done]
		}
		if err != nil {
			return fmt.Errorf("cannot move %s into place: %w", t.moves[min(done, n-1)].To, err)
		}
		t.moves = t.moves[n:]
	}
	return nil
}

// placeFolder renames the temporary folder of an export to its destination, so that all files appear atomically. If the destination has been created in
// the meantime, the files are moved one by one instead.
func (t *transaction) placeFolder(ctx context.Context, f freshFolder) error {
	store, err := t.s.Set.Store(f.To)
	if err != nil {
		return err
	}
	if err := t.markFresh(ctx, f); err != nil { // this also creates the folder of an empty result
		return err
	}
	if flusher, ok := store.(connectors.Flusher); ok {
		if err := flusher.Flush(ctx, f.From); err != nil {
			return err
		}
	}
	t.made = append(t.made, f.To)
	for _, file := range f.files {
		t.placed = append(t.placed, file.final)
	}
	err = store.(connectors.Mover).Move(ctx, f.From, f.To)
	if errors.Is(err, fs.ErrExist) {
		t.add(f.files)
		err = visibility.Mark(ctx, t.s.Set, visibility.Pending.Path(f.To, t.write.Name))
	}
	if err != nil {
		return err
	}
	return t.joinFresh(ctx, f)
}

// end removes the files of the transaction if it was not committed. It does so even if the statement was cancelled.
func (t *transaction) end() {
	for _, l := range t.leases {
		defer l.Stop()
	}
	w := t.write
	if w == nil {
		return
	}
	ctx := settings.NewContext(meter.NewContext(context.Background(), t.s.Meter), t.s.Session.Settings)
	if t.tried { // an error can come after the catalog has stored the commit
		committed, err := t.committed(ctx)
		t.s.Changed = t.s.Changed || committed || err != nil
		if err != nil {
			t.s.warnCleanUp(errors.Join(err, t.s.Source.End(ctx, w, false, false)))
			t.write = nil
			return
		}
		if committed {
			t.s.warnCleanUp(t.finish(ctx))
			return
		}
	} else {
		t.s.lost = cmp.Or(t.s.lost, t.loss(ctx))
	}
	t.s.warnCleanUp(t.removeFiles(ctx))
	if t.write = nil; !t.unrecorded {
		t.s.warnCleanUp(t.s.Source.End(ctx, w, false, true))
	}
}

func (t *transaction) committed(ctx context.Context) (bool, error) {
	snap, err := t.s.Source.Load(ctx)
	if err != nil {
		return false, err
	}
	commit, err := snap.Files.Commit(t.write.Name, t.write.Folder)
	return commit.State == catalog.Committed, err
}

// removeFiles removes all files that the transaction has created.
func (t *transaction) removeFiles(ctx context.Context) error {
	var errs []error
	for _, folder := range t.folders {
		// If the store cannot move files, a task may have written one without being able to report it.
		if store, err := t.s.Set.Store(folder); err == nil && !moves(store) && !trash.Transient(folder) {
			errs = append(errs, t.s.Trash.AbandonIn(ctx, t.write, folder))
		}
	}
	for _, p := range t.placed {
		if n := len(errs); n > 0 && connectors.IsOutage(errs[n-1]) { // each file would wait for its own retries
			break
		}
		errs = append(errs, t.s.Set.Remove(ctx, p))
	}
	if err := errors.Join(errs...); err != nil { // the markers stay, and keep the files hidden from other warehouses
		return err
	}
	errs = append(errs, t.s.Trash.Withdraw(ctx, t.write, t.folders))
	for _, p := range t.placed {
		for _, folder := range t.folders {
			errs = append(errs, t.s.Set.RemoveEmpty(ctx, connectors.Parent(p), folder))
		}
	}
	for _, folder := range t.made {
		errs = append(errs, t.s.Set.RemoveEmpty(ctx, folder, connectors.Parent(folder)))
	}
	return errors.Join(errs...)
}
