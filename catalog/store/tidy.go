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
	if needed, err := s.needsTidy(); !needed {
		return err
	}
	alone, err := s.locks.take(tidyByte) // one process is enough
	if err != nil {
		return unlessReadOnly(err)
	}
	if alone {
		defer s.locks.drop(tidyByte)
		err = errors.Join(s.tidyWrites(ctx, k), s.tidyReplaced(ctx, k), s.tidyDropped(ctx, k), s.tidyMoves(ctx, k))
	} else { // the other one may have seen the statement that has just ended
		err = s.tidyReplaced(ctx, k)
	}
	if errors.Is(err, fs.ErrPermission) { // another user does it
		return nil
	}
	return err
}

// needsTidy reports whether Tidy may find work. It reads the catalog only if that has changed.
func (s *Store) needsTidy() (_ bool, err error) {
	s.mu.Lock()
	if s.state.format == 0 || s.changedSince(s.state) {
		err = s.refresh(nil)
	}
	untidy := s.untidy || exists(filepath.Join(s.warehouse, connectors.WritingFolder))
	f := s.state.format
	s.mu.Unlock()
	return err == nil && untidy && s.heldBack(f) == nil, err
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
		} else if b := tx.Bucket(writesBucket); b == nil || name.CatalogTag() != now.tag && b.Get([]byte(name.ID)) == nil {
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

// tidyMoves moves the folders of renamed tables if no running statement can be reading them. The catalog stays locked until the new locations are
// stored. If the process is killed between the move and the catalog update, the next reader detects this by checking which folders exist.
func (s *Store) tidyMoves(ctx context.Context, k catalog.Keeper) error {
	var waiting []*catalog.Table
	s.mu.Lock()
	err := s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err == nil && now.format >= secondFormat {
			waiting, err = s.readyToMove(tx)
		}
		return err
	})
	s.mu.Unlock()
	if len(waiting) == 0 || err != nil {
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
		ready, err := s.readyToMove(c.tx)
		if len(ready) == 0 || err != nil {
			return errors.Join(err, errRead)
		}
		for _, t := range ready {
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

// readyToMove returns the moving tables whose old and new folders nobody needs.
func (s *Store) readyToMove(tx *bbolt.Tx) ([]*catalog.Table, error) {
	tables := s.moving(tx)
	if len(tables) == 0 {
		return nil, nil
	}
	old, err := s.discarded(tx, replacedBucket)
	r := s.readersBefore(allVersions)
	busy := map[string]bool{}
	for _, d := range old {
		if d.Table != nil && d.Waits() {
			busy[catalog.Canonical(d.Table.Location)] = true
		}
	}
	needed := func(folder string) bool { return busy[folder] || r.inFolder(folder) || awaited(old, folder) }
	for before := 0; before != len(tables); { // a table that waits keeps its folder from the next one
		before = len(tables)
		tables = slices.DeleteFunc(tables, func(t *catalog.Table) bool {
			busy[t.Location] = needed(t.Location) || needed(t.Wanted)
			return busy[t.Location]
		})
	}
	return tables, errors.Join(err, r.err)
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
