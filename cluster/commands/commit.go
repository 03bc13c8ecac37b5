package commands

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// transaction holds the changes of a statement: new files, and changes of the catalog. New files have a number in their names, and readers ignore
// them until the catalog has committed that number. The commit makes all changes visible at the same moment. If the statement fails or is killed
// before, nothing has changed.
type transaction struct {
	s       *Statement
	write   *catalog.Write // nil before the first file
	folders []string       // folders with new files
	staging []string       // temporary folders outside of the warehouse
	moves   []connectors.Rename
	placed  []string // new files that are already in the folders of tables
	made    []string // folders of new tables
	changes []catalog.Change
}

// begin starts a transaction; end must be called.
func (s *Statement) begin() *transaction { return &transaction{s: s} }

// into prepares a folder of a table for new files. It returns a temporary folder in which they are written first, or "" if the store cannot move
// files, and the prefix of their names.
func (t *transaction) into(ctx context.Context, folder string) (staging, name string, err error) {
	s := t.s
	if err := t.open(ctx); err != nil {
		return "", "", err
	}
	store, err := s.Set.Store(folder)
	if err != nil {
		return "", "", err
	}
	at := strconv.Itoa(len(t.folders))
	if err := t.enter(strings.TrimSuffix(folder, "/")); err != nil {
		return "", "", err
	}
	name = catalog.FilePrefix + t.write.Name() + "-" + at
	if _, ok := store.(connectors.Mover); !ok {
		return "", name, nil
	}
	if s.Trash.InWarehouse(folder) {
		return t.write.Folder + "/" + at, name, nil
	}
	staging = trash.Staging(folder, t.write) + "/" + at
	t.staging = append(t.staging, trash.Staging(folder, t.write))
	return staging, name, nil
}

// open gets a number for the files of the transaction.
func (t *transaction) open(ctx context.Context) error {
	if t.write != nil {
		return nil
	}
	snap, err := t.s.Snapshot(ctx)
	if err != nil {
		return err
	}
	t.write, err = t.s.Source.Begin(ctx, snap)
	return err
}

// enter records a folder in the catalog. If this process is killed, another one finds the files there and removes them.
func (t *transaction) enter(folder string) error {
	t.folders = append(t.folders, folder)
	return t.s.Source.Enter(t.write, t.folders...)
}

// aside returns a temporary folder below folder, which belongs to no table. The folder is recorded for the clean-up after a kill, unless the
// catalog is read-only.
func (t *transaction) aside(ctx context.Context, folder string) (string, error) {
	snap, err := t.s.Snapshot(ctx)
	if err != nil {
		return "", err
	}
	name := t.s.ID
	if snap.Files != nil {
		if err := t.open(ctx); err == nil {
			name = t.write.Name()
		} else if diag.KindOf(err) != diag.Denied {
			return "", err
		}
	}
	if t.write != nil && t.s.Trash.InWarehouse(folder) { // it is removed together with the folder of the write
		return t.write.Folder + "/0", nil
	}
	staging := folder + "/" + connectors.WritingFolder + "/" + name
	t.staging = append(t.staging, staging)
	if t.write == nil {
		return staging, nil
	}
	return staging, t.enter(staging)
}

// add adds files that were written.
func (t *transaction) add(files []written) {
	for _, f := range files {
		if f.path == f.final {
			t.placed = append(t.placed, f.path)
		} else {
			t.moves = append(t.moves, connectors.Rename{From: f.path, To: f.final})
		}
	}
}

// change adds changes of the catalog.
func (t *transaction) change(changes ...catalog.Change) { t.changes = append(t.changes, changes...) }

// commit moves the files to their places and commits all changes.
func (t *transaction) commit(ctx context.Context) error {
	if run := t.s.Scheduled; run != nil {
		if err := t.s.deliver(ctx); err != nil {
			return err
		}
		t.change(run.Commit)
	}
	if t.write == nil && len(t.changes) == 0 {
		return nil
	}
	if err := t.checkOwners(ctx); err != nil {
		return err
	}
	if err := t.place(ctx); err != nil {
		return err
	}
	if err := t.s.Source.Apply(ctx, t.write, t.changes...); err != nil {
		return err
	}
	w := t.write
	t.write, t.changes = nil, nil
	if w != nil {
		t.s.warnCleanUp(t.removeStaging())
	}
	t.s.Release()
	t.s.warnCleanUp(t.s.Source.Tidy(context.WithoutCancel(ctx), t.s.Trash))
	return nil
}

// place moves the files to their final folders, with one call per store.
func (t *transaction) place(ctx context.Context) error {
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
		if err != nil {
			return fmt.Errorf("put %s in place: %w", t.moves[min(done, n-1)].To, err)
		}
		t.moves = t.moves[n:]
	}
	return nil
}

// copyIn copies files into a folder. The new names have the number of the transaction and the old name.
func (t *transaction) copyIn(ctx context.Context, files []connectors.Object, folder string) error {
	staging, name, err := t.into(ctx, folder)
	if err != nil {
		return err
	}
	for i, o := range files {
		f := written{final: fmt.Sprintf("%s/%s-%d-%s", folder, name, i, catalog.Bare(o.Path))}
		f.path = f.final
		if staging != "" {
			f.path = staging + "/" + path.Base(f.final)
		}
		t.add([]written{f})
		if err := t.s.Set.Copy(ctx, o, f.path); err != nil {
			return err
		}
	}
	return nil
}

// redirect returns f with another final folder. Only local files are renamed to any folder by the commit; others are copied now.
func (t *transaction) redirect(ctx context.Context, f written, folder string) (written, error) {
	if !slices.ContainsFunc(t.folders, func(entered string) bool { return connectors.Below(folder, entered) }) {
		if err := t.enter(folder); err != nil {
			return f, err
		}
	}
	f.final = folder + "/" + path.Base(f.final)
	if connectors.Scheme(f.path) == "" && connectors.Scheme(folder) == "" {
		return f, nil
	}
	t.placed = append(t.placed, f.final)
	_, err := t.s.Set.MoveByCopy(ctx, []connectors.Rename{{From: f.path, To: f.final}})
	f.path = f.final
	return f, err
}

// end removes the files of a transaction that was not committed, also after the statement was cancelled.
func (t *transaction) end() {
	ctx := connectors.WithSettings(context.Background(), t.s.Session.Settings)
	errs := []error{t.removeStaging()}
	if t.write == nil {
		t.s.warnCleanUp(errs[0])
		return
	}
	for _, folder := range t.folders {
		// If the store cannot move files, a task may have written one without being able to report it.
		if store, err := t.s.Set.Store(folder); err == nil && !moves(store) {
			errs = append(errs, t.s.Trash.AbandonIn(ctx, t.write, folder, true))
		}
	}
	for _, p := range t.placed {
		errs = append(errs, t.s.Set.Remove(ctx, p))
	}
	for _, p := range t.placed {
		for _, folder := range t.folders {
			errs = append(errs, t.s.Set.RemoveEmpty(ctx, path.Dir(p), folder))
		}
	}
	for _, folder := range t.made {
		errs = append(errs, t.s.Set.RemoveEmpty(ctx, folder, path.Dir(folder)))
	}
	if err := errors.Join(errs...); err != nil { // the next statement that writes tries again
		t.s.warnCleanUp(err)
	}
	t.s.warnCleanUp(t.s.Source.Cancel(ctx, t.write))
	t.write = nil
}

func moves(store connectors.Store) bool {
	_, ok := store.(connectors.Mover)
	return ok
}

func (t *transaction) removeStaging() error {
	var errs []error
	for _, folder := range t.staging {
		errs = append(errs, t.s.Set.Remove(context.Background(), folder), t.s.Set.RemoveEmpty(context.Background(), path.Dir(folder), path.Dir(path.Dir(folder))))
	}
	t.staging = nil
	return errors.Join(errs...)
}

// Apply commits changes of the catalog, without new files, in one transaction.
func (s *Statement) Apply(ctx context.Context, changes ...catalog.Change) error {
	t := s.begin()
	t.change(changes...)
	return t.commit(ctx)
}
