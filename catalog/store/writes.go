package store

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// A write has a number, which is part of the names of its files. The number is open from before the first file until the change that makes the
// files visible. A reader ignores files whose number was open or unused in its snapshot. The writing process locks the byte of its number, which
// shows others that it is alive. It also has a folder with the name of the write in connectors.WritingFolder, with a list of the folders in which
// it writes.
//
// Only a change of the catalog can open a number. So each change that closes a number opens one for the next write of the same process. Such a
// number is valid only until the machine is rebooted: after a crash of the machine the folder may be lost, but not the files.

const (
	// foldersFile is a file in the folder of a write: a JSON list of the folders in which it writes files.
	foldersFile = "folders.json"
	// deadMark and a time are the state of a write that was given up.
	deadMark = "dead "
	// deadFor is how long the number of such a write stays reserved: a worker that has lost its coordinator can still finish a file.
	deadFor = 24 * time.Hour
)

// Begin returns a number for a statement that writes files. s is the snapshot that the statement uses.
func (s *Store) Begin(_ context.Context, seen *catalog.Snapshot) (*catalog.Write, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.reserved(); w != nil {
		w.Seen, w.Folder = seen.Version, s.folderOf(w.Name())
		return w, s.machine.Fault("catalog.begin")
	}
	if f, err := os.OpenFile(s.path, os.O_RDWR, 0); err == nil {
		f.Close()
	} else if !errors.Is(err, fs.ErrNotExist) { // report it before files are written
		return nil, s.explain(err)
	}
	if err := s.renew(); err != nil {
		return nil, err
	}
	w, err := s.spare()
	if errors.Is(err, fs.ErrNotExist) || w == nil && err == nil {
		err = s.update(func(c *change) error {
			n, err := c.next()
			if err != nil {
				return err
			}
			w = &catalog.Write{Tag: c.tag, Number: n}
			if _, err := s.locks.take(firstWrite + int64(n)); err != nil {
				return s.unlocked(err)
			}
			return c.tx.Bucket(openBucket).Put([]byte(w.Name()), []byte(s.boot))
		})
		if err != nil && w != nil {
			s.locks.drop(firstWrite + int64(w.Number))
		}
	}
	if err != nil {
		return nil, err
	}
	w.Seen, w.Folder = seen.Version, s.folderOf(w.Name())
	return w, s.machine.Fault("catalog.begin") // if the process is killed before Enter, the next write uses the number
}

// reserved returns the write number of this process, or nil if it has none or the catalog file was replaced.
func (s *Store) reserved() *catalog.Write {
	w := s.next
	s.next = nil
	if w != nil && (s.snap == nil || s.snap.Files == nil || !s.snap.Files.Open[w.Name()]) {
		s.locks.drop(firstWrite + int64(w.Number))
		return nil
	}
	return w
}

// unlocked returns the error of a write that could not lock its number.
func (s *Store) unlocked(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return diag.Errorf(diag.Denied, "no permission to write %s", s.locks.path).WithHint("to change a warehouse you need write permission for all files in its folder")
	}
	return err
}

func (s *Store) folderOf(write string) string {
	return filepath.ToSlash(filepath.Join(s.warehouse, connectors.WritingFolder, write))
}

// spare returns a number that an earlier change has opened for the next write, or nil. The caller holds s.mu.
func (s *Store) spare() (w *catalog.Write, err error) {
	if s.boot == "" {
		return nil, nil
	}
	err = s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err != nil || now.format < secondFormat {
			return err
		}
		meta := tx.Bucket(metaBucket)
		identity, err := identityOf(s.path)
		if err != nil || string(meta.Get(identityKey)) != identity {
			return err
		}
		tag := string(meta.Get(tagKey))
		cur := tx.Bucket(openBucket).Cursor()
		for k, v := cur.First(); k != nil; k, v = cur.Next() {
			name := string(k)
			if string(v) != s.boot || !strings.HasPrefix(name, tag+"-") || exists(s.folderOf(name)) {
				continue
			}
			n := numberOf(name)
			ok, err := s.locks.take(firstWrite + int64(n))
			if err != nil {
				return s.unlocked(err)
			}
			if !ok {
				continue
			}
			if exists(s.folderOf(name)) { // a process took it and was killed after the check above
				s.locks.drop(firstWrite + int64(n))
				continue
			}
			w = &catalog.Write{Tag: tag, Number: n}
			return nil
		}
		return nil
	})
	return w, err
}

// numberOf returns the number in the name of a write.
func numberOf(name string) uint64 {
	var n uint64
	for _, d := range name[strings.IndexByte(name, '-')+1:] {
		n = n*10 + uint64(d-'0')
	}
	return n
}

// Enter records the folders in which w writes files.
func (s *Store) Enter(w *catalog.Write, folders ...string) error {
	stored := make([]string, len(folders))
	for i, f := range folders {
		stored[i] = s.relative(f)
	}
	b, err := json.Marshal(stored)
	if err != nil {
		return diag.Errorf(diag.Internal, "%w", err)
	}
	file := filepath.Join(filepath.FromSlash(w.Folder), foldersFile)
	for { // another write may remove the folder above at the same time
		err = os.MkdirAll(filepath.Dir(file), 0o777)
		if err == nil {
			err = os.WriteFile(file+".new", b, 0o666)
		}
		if err == nil {
			err = os.Rename(file+".new", file)
		}
		if !errors.Is(err, fs.ErrNotExist) || !exists(s.warehouse) {
			break
		}
	}
	if err != nil {
		return s.explain(err)
	}
	return nil
}

// close closes the number of w and opens one for the next write.
func (c *change) close(w *catalog.Write) error {
	b := c.tx.Bucket(openBucket)
	reason := b.Get([]byte(w.Name()))
	if reason == nil || strings.HasPrefix(string(reason), deadMark) {
		return diag.Errorf(diag.Conflict, "another process assumed that this statement was dead and removed its files").
			WithHint("run it again, and check that the file system supports locks")
	}
	if err := b.Delete([]byte(w.Name())); err != nil {
		return err
	}
	if c.s.boot == "" {
		return nil
	}
	n, err := c.next()
	if err != nil {
		return err
	}
	next := &catalog.Write{Tag: c.tag, Number: n}
	if c.s.next == nil {
		if ok, err := c.s.locks.take(firstWrite + int64(n)); ok && err == nil { // otherwise another process uses it
			c.reserved = next
		}
	}
	return b.Put([]byte(next.Name()), []byte(c.s.boot))
}

// end removes the temporary folder of w.
func (s *Store) end(w *catalog.Write) {
	s.removeFolder(w.Name())
	s.locks.drop(firstWrite + int64(w.Number))
}

// removeFolder removes the folder of a write, and the folder above it if it is empty. The next Tidy removes what is left.
func (s *Store) removeFolder(write string) error {
	folder := s.folderOf(write)
	for _, most := range []string{foldersFile, "0"} { // the usual contents; this is quicker than RemoveAll
		os.Remove(filepath.Join(folder, most))
	}
	err := os.RemoveAll(folder)
	os.Remove(filepath.Join(s.warehouse, connectors.WritingFolder)) // it fails while others write, which is fine
	return err
}

// Cancel ends w. The caller has removed its files.
func (s *Store) Cancel(_ context.Context, w *catalog.Write) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.update(func(c *change) error { return c.bury(w.Name()) })
	if err != nil { // the next Tidy finds the folder
		s.locks.drop(firstWrite + int64(w.Number))
		return err
	}
	s.end(w)
	return nil
}

// bury records that a write can no longer commit, and deletes old records of this kind.
func (c *change) bury(name string) error {
	b := c.tx.Bucket(openBucket)
	now := c.s.machine.Now().UTC()
	var old [][]byte
	err := b.ForEach(func(k, v []byte) error {
		at, dead := strings.CutPrefix(string(v), deadMark)
		since, err := time.Parse(time.RFC3339, at)
		if dead && (err != nil || now.Sub(since) > deadFor) && strings.HasPrefix(string(k), c.tag+"-") && !exists(c.s.folderOf(string(k))) {
			old = append(old, slices.Clone(k))
		}
		return nil
	})
	for _, k := range old {
		err = errors.Join(err, b.Delete(k))
	}
	if err != nil || b.Get([]byte(name)) == nil {
		return err
	}
	return b.Put([]byte(name), []byte(deadMark+now.Format(time.RFC3339)))
}

// replace records replaced files. If two writes replace files of the same folder, the first one to commit wins.
func (c *change) replace(w *catalog.Write, r catalog.Replace) error {
	if w != nil {
		old, err := c.s.discarded(c.tx, replacedBucket)
		if err != nil {
			return err
		}
		for _, d := range old {
			if d.Version > w.Seen && slices.ContainsFunc(d.Folders, func(f catalog.Folder) bool { return catalog.Canonical(f.Path) == catalog.Canonical(r.Path) }) {
				return diag.Errorf(diag.Conflict, "another statement has replaced the files of %s since this one began", r.Path).
					WithHint("nothing was written: run the statement again if its rows are still wanted")
			}
		}
	}
	if c.old == nil {
		n, err := c.next()
		if err != nil {
			return err
		}
		c.old = &catalog.Discarded{Number: n, Name: r.Table, When: r.At, Version: c.version}
	}
	c.old.Folders = append(c.old.Folders, r.Folder)
	return nil
}
