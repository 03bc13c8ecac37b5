package store

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// A write has a random ID, which is part of the names of its files. Its commit records the ID, and a reader sees only the files whose ID is recorded in
// its snapshot. Until its end is recorded, the write has a folder named after it in connectors.WritingFolder, which lists the folders that it writes to.
// Its process locks a byte to show other processes that it is alive.

// intentFile is the name of the file, in a write's temporary folder, that stores the write's intent struct as JSON.
const intentFile = "folders.json"

// intent holds the information that another process needs to clean up after a write.
type intent struct {
	Folders []string // with its files or markers
	// Identity is the identity of the write's own folder. It differs in a copy of the warehouse, which must leave the original's write alone.
	Identity string
}

// Begin starts a write for a statement. seen is the snapshot that the statement uses.
func (s *Store) Begin(ctx context.Context, seen *catalog.Snapshot, appends bool) (*catalog.Write, error) {
	if waited, err := s.awaitUpgrade(ctx); err != nil {
		return nil, err
	} else if waited { // the earlier version has not recorded its commits since seen for the check of conflicts
		return nil, catalog.ErrStale
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if f, err := os.OpenFile(s.path, os.O_RDWR, 0); err == nil {
		f.Close()
	} else if !errors.Is(err, fs.ErrNotExist) { // report it before files are written
		return nil, s.explain(err)
	}
	if err := s.renew(); err != nil {
		return nil, err
	}
	if s.state.format < format { // earlier versions must not read or write beside this write
		if err := s.update(func(*change) error { return nil }); err != nil {
			return nil, err
		}
		if err := s.refresh(nil); err != nil {
			return nil, err
		}
	}
	var tags []string
	if err := s.view(func(tx *bbolt.Tx) (err error) {
		tags, err = s.writeTags(tx)
		return err
	}); err != nil {
		return nil, err
	}
	for {
		w := catalog.NewWrite(tags[len(tags)-1], seen.Version, catalog.WriteBits(s.machine.Rand(), appends))
		ok, err := s.locks.take(lockOf(w.Name))
		if err != nil {
			return nil, s.unlocked(err)
		}
		if ok {
			w.Folder = s.folderOf(w.Name)
			if err := s.machine.Fault("catalog.begin"); err != nil {
				s.locks.drop(lockOf(w.Name))
				return nil, err
			}
			return w, nil
		}
	}
}

// lockOf returns the offset of the byte in the lock file that is locked while the named write runs.
func lockOf(write string) int64 {
	w, _ := catalog.ParseWrite(write)
	return firstWrite + int64(w.Number)
}

// unlocked converts an error from acquiring a lock to the error that the user sees.
func (s *Store) unlocked(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return diag.Errorf(diag.Denied, "no permission to write %s", s.locks.path).WithHint("to change a warehouse you need write permission for all files in its folder")
	}
	return err
}

func (s *Store) folderOf(write string) string {
	return filepath.ToSlash(filepath.Join(s.warehouse, connectors.WritingFolder, write))
}

// inside reports whether a location is in the warehouse.
func (s *Store) inside(location string) bool {
	return connectors.Below(catalog.Canonical(location), filepath.ToSlash(s.warehouse))
}

// Enter records the folders in which w writes files.
func (s *Store) Enter(w *catalog.Write, folders ...string) error {
	var in intent
	for _, f := range folders {
		in.Folders = append(in.Folders, s.relative(f))
	}
	for {
		err := writeIntent(filepath.FromSlash(w.Folder), in, slices.ContainsFunc(folders, func(f string) bool { return !s.inside(f) }))
		if err == nil {
			return nil
		}
		if !errors.Is(err, fs.ErrNotExist) || !exists(s.warehouse) { // else another write has removed the folder above at the same time
			return s.explain(err)
		}
	}
}

// writeIntent writes the intent file into a write's temporary folder, and syncs the file if durable is true. Callers must pass true if the write has
// files outside the warehouse. For other writes, the folder is synced later together with the data files.
func writeIntent(folder string, in intent, durable bool) error {
	err := sys.MakeFolder(folder)
	if err != nil {
		return err
	}
	if in.Identity, err = identityOf(folder); err != nil {
		return err
	}
	b, err := json.Marshal(in)
	if err != nil {
		return err
	}
	file := filepath.Join(folder, intentFile)
	f, err := os.Create(file + ".new")
	if err != nil {
		return err
	}
	if _, err = f.Write(b); err == nil && durable {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := os.Rename(file+".new", file); err != nil || !durable || runtime.GOOS == "windows" { // Windows cannot sync a folder
		return err
	}
	dir, err := os.Open(folder)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// intentOf returns the folders that an unfinished write uses. The result copied is true if this warehouse is a copy and the write belongs to the
// original. The error is fs.ErrNotExist if the write has ended or has no files yet.
func (s *Store) intentOf(write string) (folders []string, copied bool, err error) {
	folder := filepath.FromSlash(s.folderOf(write))
	b, err := os.ReadFile(filepath.Join(folder, intentFile))
	if err != nil {
		return nil, false, err
	}
	identity, err := identityOf(folder)
	if err != nil {
		return nil, false, err
	}
	in := intent{Identity: identity}
	if json.Unmarshal(b, &in) != nil && json.Unmarshal(b, &in.Folders) != nil { // catalog format 2 had only the list
		return nil, false, nil // a crash of the machine has lost the contents; the files stay hidden
	}
	for _, f := range in.Folders {
		folders = append(folders, s.absolute(f))
	}
	return folders, in.Identity != identity, nil
}

// End finishes w, and records it as aborted unless it has committed. If clean is set, the caller has removed the leftovers of w; otherwise Tidy removes
// them.
func (s *Store) End(_ context.Context, w *catalog.Write, committed, clean bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.locks.drop(lockOf(w.Name))
	if !clean || !exists(w.Folder) {
		return nil
	}
	if !committed {
		if err := s.update(func(c *change) error { return c.abort(w.Name) }); err != nil {
			return err // the next Tidy finds the folder
		}
	}
	return s.removeFolder(w.Name)
}

// removeFolder removes the temporary folder of a write. It also removes the parent folder if that is now empty.
func (s *Store) removeFolder(write string) error {
	folder := s.folderOf(write)
	for _, most := range []string{intentFile, "0"} { // the usual contents; this is quicker than RemoveAll
		os.Remove(filepath.Join(folder, most))
	}
	err := os.RemoveAll(folder)
	os.Remove(filepath.Join(s.warehouse, connectors.WritingFolder)) // it fails while others write, which is fine
	return err
}
