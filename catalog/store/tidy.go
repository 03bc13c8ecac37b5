package store

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// Tidy uses k to clean up the warehouse. It moves dropped tables and replaced files to the trash once no statement reads them, and removes the files of
// writes whose process was killed.
func (s *Store) Tidy(ctx context.Context, k catalog.Keeper) error {
	s.mu.Lock()
	untidy := s.untidy || exists(filepath.Join(s.warehouse, connectors.WritingFolder))
	exported := s.exported
	s.exported = false
	f := s.state.format
	s.mu.Unlock()
	if !untidy && !exported || s.heldBack(f) != nil {
		return nil
	}
	alone, err := s.locks.take(tidyByte)  // one process is enough
	if exported && !alone && err == nil { // but an export's folder must be correct when the statement ends
		alone, err = s.locks.wait(tidyByte, s.locks.take)
	}
	if !alone || err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	defer s.locks.drop(tidyByte)
	err = errors.Join(s.tidyWrites(ctx, k), s.tidyDiscarded(ctx, k), s.tidyMoves(ctx, k))
	if errors.Is(err, fs.ErrPermission) { // another user does it
		return nil
	}
	return err
}

// tidyWrites removes the files of writes whose process has ended.
func (s *Store) tidyWrites(ctx context.Context, k catalog.Keeper) error {
	entries, err := os.ReadDir(filepath.Join(s.warehouse, connectors.WritingFolder))
	if err != nil {
		return nil // there are no writes
	}
	var errs []error
	for _, e := range entries {
		if _, ok := catalog.ParseWrite(e.Name()); !ok {
			continue
		}
		w := &catalog.Write{Name: e.Name(), Folder: s.folderOf(e.Name())}
		dead, err := s.locks.take(lockOf(w.Name))
		if !dead || err != nil {
			continue
		}
		err = s.abandon(ctx, k, w)
		if err == nil {
			err = s.removeFolder(w.Name)
		}
		s.locks.drop(lockOf(w.Name))
		if !errors.Is(err, errUnknown) {
			errs = append(errs, err)
		}
	}
	os.Remove(filepath.Join(s.warehouse, connectors.WritingFolder)) // it fails while others write, which is fine
	return errors.Join(errs...)
}

// abandon removes the files of w, unless w has committed. After that w cannot commit any more.
func (s *Store) abandon(ctx context.Context, k catalog.Keeper, w *catalog.Write) error {
	folders, copied, err := s.intentOf(w.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // it was killed before it wrote a file, or after it had cleaned up
	}
	if err != nil {
		return err
	}
	if copied { // the original may be running, or have committed
		folders = slices.DeleteFunc(folders, func(f string) bool { return !s.inside(f) })
	}
	committed := false
	s.mu.Lock()
	err = s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err != nil {
			return err
		}
		if now.format < secondFormat {
			return errUnknown
		}
		name, _ := catalog.ParseWrite(w.Name)
		if name.ID == "" {
			committed = tx.Bucket(openBucket).Get([]byte(w.Name)) == nil
		} else if b := tx.Bucket(writesBucket); b == nil || name.Tag != now.tag && b.Get([]byte(name.ID)) == nil {
			return errUnknown
		} else {
			committed = decodeEnded(b.Get([]byte(name.ID))).number > 0
		}
		if s.older(tx, now) && (!committed || name.ID == "") { // only the record of a commit is certain
			return errUnknown
		}
		return nil
	})
	if err == nil && !committed && !copied {
		err = s.update(func(c *change) error { return c.abort(w.Name) })
	}
	s.mu.Unlock()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return errUnknown
	case err != nil:
		return err
	case committed:
		return k.Finish(ctx, w, folders)
	}
	owners, err := s.Owners(ctx, catalog.At(folders...))
	if err != nil {
		return err
	}
	var r catalog.Resolver
	return k.Abandon(ctx, w, folders, func(folder string) bool { return !catalog.Vacant(owners, r.Folder(folder)) })
}

// errUnknown means that it is unknown whether a write has committed, because the catalog file has been replaced since the write began. The write's data
// files and its temporary folder are left in place. The existence of that folder keeps the files hidden.
var errUnknown = errors.New("the write belongs to another catalog")

// tidyDiscarded moves replaced files and dropped tables to the trash, unless a statement with an older snapshot is still running.
func (s *Store) tidyDiscarded(ctx context.Context, k catalog.Keeper) error {
	var old []*catalog.Discarded
	s.mu.Lock()
	err := s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err != nil || now.format < secondFormat {
			return err
		}
		all, err := s.discarded(tx, replacedBucket)
		if err != nil {
			return err
		}
		for _, d := range all {
			if d.Stays {
				continue
			}
			if s.unpublished(d) {
				s.exported = s.exported || d.Export
				continue
			}
			_, read, err := s.locks.first(firstVersion, firstVersion+int64(d.Version))
			if err != nil {
				return err
			}
			if !read || d.Export {
				old = append(old, d)
			}
		}
		return nil
	})
	s.mu.Unlock()
	if err != nil || len(old) == 0 {
		return err
	}
	var errs []error
	var done []*catalog.Discarded
	for _, d := range old {
		errs = append(errs, s.machine.Fault("catalog.tidy"))
		if err := k.Discard(ctx, d); err != nil { // it is tried again
			errs = append(errs, err)
		} else {
			done = append(done, d)
		}
	}
	if len(done) == 0 {
		return errors.Join(errs...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return errors.Join(append(errs, s.update(func(c *change) error {
		for _, d := range done {
			b := c.tx.Bucket(replacedBucket)
			if b.Get(numberKey(d.Number)) == nil {
				continue // it was restored
			}
			if err := b.Delete(numberKey(d.Number)); err != nil {
				return err
			}
			if len(d.Trash) == 0 && !d.Stays {
				continue // it had no files
			}
			to := trashBucket
			if d.Stays && !s.marked(d) {
				to = replacedBucket
			} else if d.Table != nil {
				if err := c.unindexTable(d.Table); err != nil {
					return err
				}
			}
			if err := c.discard(to, d); err != nil {
				return err
			}
		}
		return nil
	}))...)
}

// unpublished reports whether the write that has replaced the files of d may still have its pending markers. A
// take-over would then need those files.
func (s *Store) unpublished(d *catalog.Discarded) bool {
	outside := slices.ContainsFunc(d.Folders, func(f catalog.Folder) bool { return !s.inside(f.Path) })
	return outside && d.Write != "" && exists(s.folderOf(d.Write))
}

// tidyMoves moves the folders of renamed tables if no running statement can be reading them. The catalog stays locked until the new locations are
// stored. If the process is killed between the move and the catalog update, the next reader detects this by checking which folders exist.
func (s *Store) tidyMoves(ctx context.Context, k catalog.Keeper) error {
	var waiting []*catalog.Table
	s.mu.Lock()
	err := s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err == nil && now.format >= secondFormat {
			waiting = s.moving(tx)
		}
		return err
	})
	s.mu.Unlock()
	if len(waiting) == 0 || err != nil {
		return err
	}
	_, read, err := s.locks.first(firstVersion, firstWrite)
	if read || err != nil {
		return err
	}
	movable := map[string]bool{} // by location
	for _, t := range waiting {
		if movable[t.Location], err = k.Movable(ctx, t); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.update(func(c *change) error {
		if _, read, err := s.locks.first(firstVersion, firstWrite); read || err != nil {
			return errors.Join(err, errRead)
		}
		for _, t := range s.moving(c.tx) {
			may, asked := movable[t.Location]
			if !asked { // it was renamed just now, and waits for the next call
				continue
			}
			to := t.Location
			if may {
				var err error
				if to, err = c.destination(t); err != nil {
					return err
				}
			}
			t.Moved(moveFolder(t, to), "")
			if err := c.putTable(t); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, errRead) {
		return nil
	}
	return err
}

// moving returns the tables whose folders are scheduled to be moved.
func (s *Store) moving(tx *bbolt.Tx) (tables []*catalog.Table) {
	eachWith(tx.Bucket(movesBucket), nil, func(key, _ []byte) {
		if entry := tx.Bucket(tablesBucket).Get(key); entry != nil {
			database, name, _ := strings.Cut(string(key), "\x00")
			tables = append(tables, s.decode(database, name, entry))
		}
	})
	return tables
}

// moveFolder tries to move the folder of t to location. It returns the folder's actual location afterwards.
func moveFolder(t *catalog.Table, location string) string {
	switch {
	case !exists(t.Location) && exists(t.Wanted): // it was moved before
		return t.Wanted
	case !exists(t.Location), location == t.Location:
		return t.Location
	}
	from, to := filepath.FromSlash(t.Location), filepath.FromSlash(location)
	err := os.MkdirAll(filepath.Dir(to), 0o777)
	if err == nil {
		err = os.Rename(from, to)
	}
	if err != nil { // for example because the new place is on another disk: it stays where it is
		return t.Location
	}
	if filepath.Base(from) == firstData {
		os.Remove(filepath.Join(filepath.Dir(from), firstDefinition))
	}
	for dir := filepath.Dir(from); strings.Contains(filepath.ToSlash(dir), "/"+trashFolder+"/"); dir = filepath.Dir(dir) {
		os.Remove(dir) // it fails if the folder is not empty
	}
	return location
}

var errRead = errors.New("a statement began")
