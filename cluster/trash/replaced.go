package trash

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"syscall"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

func (t *Trash) visible(ctx context.Context) (*visibility.Filter, error) {
	snap, err := t.Source.Load(ctx)
	return &visibility.Filter{Snapshot: snap}, err
}

// discardFiles moves the replaced files of f to the trash, unless they have changed since they were replaced. On a store that cannot move files, it
// moves them by copying if f.Copy is set, and otherwise leaves them in place.
func (t *Trash) discardFiles(ctx context.Context, visible *visibility.Filter, d *catalog.Discarded, f catalog.Folder) error {
	store, err := t.Set.Store(f.Path)
	if err != nil {
		return err
	}
	move := t.moveByCopy
	if m, ok := store.(connectors.Mover); ok {
		move = m.MoveAll
	} else if !f.Copy {
		d.Stays = d.Stays || len(f.Files) > 0
		return nil
	}
	files, continued, err := t.inPlace(ctx, visible, f)
	if err != nil {
		return err
	}
	for _, added := range continued {
		if err := t.keepAdded(ctx, store, d, added); err != nil {
			return err
		}
		files = append(files, added.Object)
	}
	moveTo := func(to string) error {
		var moves []connectors.Rename
		for _, o := range files {
			moves = append(moves, connectors.Rename{From: o.Path, To: to + strings.TrimPrefix(o.Path, f.Path)})
		}
		done, err := move(ctx, moves)
		if files = files[done:]; done > 0 || err == nil && len(f.Files) > 0 {
			d.Trash = append(d.Trash, to)
		}
		return err
	}
	if f.Copy && connectors.Scheme(f.Path) == "" && !t.InWarehouse(f.Path) { // not all programs skip a hidden folder, and listings would grow
		if err = moveTo(strings.TrimSuffix(t.Warehouse, "/") + EntryPath(d) + fmt.Sprint("/", len(d.Trash))); err != nil { // as on another disk
			err = moveTo(t.pathOf(d, f.Path))
		}
	} else {
		err = moveTo(t.pathOf(d, f.Path))
	}
	if _, renames := store.(connectors.Mover); errors.Is(err, syscall.EXDEV) || !renames && diag.KindOf(err) == diag.Denied {
		d.Stays = true
		return nil
	} else if err != nil {
		return fmt.Errorf("cannot move files of %s to the trash: %w", f.Path, err)
	}
	for _, p := range t.tombstones(d, f) {
		if err := t.Set.Remove(ctx, p); err != nil {
			return err
		}
	}
	if dirs, ok := store.(connectors.DirMaker); ok && f.Gone {
		return dirs.RemoveDir(ctx, f.Path)
	}
	return nil
}

// keepAdded copies the bytes that were appended to a replaced file into a new file beside it. The table then has the
// same rows as if the replaced file had gone to the trash at once.
func (t *Trash) keepAdded(ctx context.Context, store connectors.Store, d *catalog.Discarded, added connectors.Range) error {
	folder, name := path.Split(added.Object.Path)
	to := fmt.Sprintf("%scontinued-%d-%s", folder, d.Number, name)
	if err := t.Set.Remove(ctx, to); err != nil { // the copy that a killed process has made
		return err
	}
	r, err := store.OpenRange(ctx, added.Object, added.Off, added.Len)
	if err != nil {
		return err
	}
	return errors.Join(t.Set.Put(ctx, to, r), r.Close())
}

// moveByCopy emulates Mover.MoveAll for a store that cannot move files. A killed process may already have made some of the copies.
func (t *Trash) moveByCopy(ctx context.Context, moves []connectors.Rename) (int, error) {
	for i, m := range moves {
		if err := t.Set.Remove(ctx, m.To); err != nil { // it also shows that the store lets the original be deleted
			return i, err
		}
		if err := t.moveEncrypted(ctx, m); err != nil {
			return i, err
		}
	}
	return len(moves), nil
}

// moveEncrypted moves a file by copying it with the same encryption as the original. It takes the encryption from the file, because the session that
// wrote the file is not available when files are moved to the trash.
func (t *Trash) moveEncrypted(ctx context.Context, m connectors.Rename) error {
	store, err := t.Set.Store(m.From)
	if e, ok := store.(connectors.Encrypter); ok {
		ctx, err = e.EncryptLike(ctx, m.From)
	}
	if err == nil {
		_, err = t.Set.MoveByCopy(ctx, []connectors.Rename{m})
	}
	return err
}

// tombstones returns the paths of the marker files that hide the replaced files of f from other warehouses. The markers are removed only after the files
// that they hide.
func (t *Trash) tombstones(d *catalog.Discarded, f catalog.Folder) []string {
	if d.Write == "" || t.InWarehouse(f.Path) {
		return nil
	}
	return visibility.Tombstones(d.Write, f)
}

// inPlace returns the replaced files of f that are still in their folder: those that have not changed, and the new
// bytes of those that have grown.
func (t *Trash) inPlace(
	ctx context.Context, visible *visibility.Filter, f catalog.Folder,
) (files []connectors.Object, continued []connectors.Range, err error) {
	if len(f.Files) == 0 {
		return nil, nil, nil
	}
	there, err := t.filesBelow(ctx, f.Path)
	if err != nil {
		return nil, nil, err
	}
	for _, file := range f.Files {
		o, ok := there[file.Name]
		if !ok {
			continue
		}
		if same, err := visible.Same(ctx, t.Set, file, o); err != nil {
			return nil, nil, err
		} else if same {
			files = append(files, o)
		}
		if grown, err := visibility.Continues(ctx, t.Set, file, o); err != nil {
			return nil, nil, err
		} else if grown {
			continued = append(continued, connectors.Range{Object: o, Off: file.Size, Len: o.Size - file.Size})
		}
	}
	return files, continued, nil
}

// filesBelow returns the files in folder and below it, by their path relative to folder.
func (t *Trash) filesBelow(ctx context.Context, folder string) (map[string]connectors.Object, error) {
	store, err := t.Set.Store(folder)
	if err != nil {
		return nil, err
	}
	out := map[string]connectors.Object{}
	for o, err := range store.List(ctx, folder+"/") {
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", folder, err)
		}
		out[strings.TrimPrefix(o.Path, folder+"/")] = o
	}
	return out, nil
}
