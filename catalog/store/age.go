package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// The lock file records the tag and the version of the last change to tables or files. It is written after the commit, so a catalog with a lower version
// is an old copy that was restored over a newer catalog.

// lastChangeAt is the offset of the last-change record in the lock file. The record comes after the bytes that are used as locks, because on Windows
// other processes cannot read locked bytes.
const lastChangeAt = 64

func lastChange(tag string, version uint64) string { return fmt.Sprintf("%-8s %020d\n", tag, version) }

// older reports whether the catalog is older than the files of the warehouse.
func (s *Store) older(tx *bbolt.Tx, now state) bool {
	if meta := tx.Bucket(metaBucket); meta == nil || meta.Get(olderKey) != nil {
		return meta != nil
	}
	return s.changedSince(now)
}

// changedSince reports whether the lock file records a later change than the given state.
func (s *Store) changedSince(now state) bool {
	mine := lastChange(now.tag, now.version)
	last := s.locks.read(lastChangeAt, len(mine))
	return len(last) == len(mine) && last[:8] == mine[:8] && last > mine
}

// present returns an error if the catalog file is empty, or has disappeared since this process read it. If the file never existed, the error is
// fs.ErrNotExist.
func (s *Store) present() error {
	info, err := os.Stat(s.path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && s.state.format > 0:
		return diag.Errorf(diag.Unavailable, "the catalog %s is missing", s.path).
			WithHint("put the file back, or restore a backup with winnow restore; to start with an empty catalog, restart winnow")
	case errors.Is(err, fs.ErrNotExist):
		return err
	case err == nil && info.Size() == 0:
		return s.damaged("the file is empty")
	}
	return nil // opening the file reports other errors
}

// create creates the catalog file. It writes the file under a temporary name and then renames it, so that a killed process cannot leave an empty catalog
// file behind. The caller must have locked the catalog.
func (s *Store) create() error {
	name := s.path + ".new"
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	db, err := bbolt.Open(name, 0o666, &bbolt.Options{Timeout: lockWait})
	if err != nil {
		return err
	}
	if err := db.Close(); err != nil {
		return err
	}
	return os.Rename(name, s.path)
}

// Ready returns an error if the catalog cannot be read, or is known to be older than the files of its tables.
func (s *Store) Ready(ctx context.Context) error {
	snap, err := s.Load(ctx)
	if err != nil || snap.Files == nil {
		return err
	}
	if m, _, err := s.Mirror(); err != nil || m.Refusal() != nil {
		return cmp.Or(err, m.Refusal())
	}
	if met := s.metUnknown.Load(); snap.Files.Older || met != nil && *met == snap.Files.Tag {
		return catalog.OlderError("the catalog is older than the files of its tables")
	}
	return nil
}

// Adopt makes the catalog accept data files that were written through a newer version or another copy of the catalog. It gives the catalog a new tag, so
// that those files are treated like the files of another warehouse.
func (s *Store) Adopt(context.Context) error { return s.updateExisting((*change).retag) }

// updateExisting is like update, but fails if the warehouse has no catalog yet.
func (s *Store) updateExisting(f func(*change) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.present(); errors.Is(err, fs.ErrNotExist) {
		return diag.Errorf(diag.NotFound, "there is no catalog in %s", s.warehouse).WithHint("pass the warehouse folder with --warehouse")
	}
	return s.update(f)
}

// retag gives the catalog a new tag, the identifier that appears in the names of the files it writes. No file has the new tag yet, so the catalog no
// longer counts as older than its files.
func (c *change) retag() error {
	line, err := c.s.lineage(c.tx)
	if err != nil {
		return err
	}
	c.tag, c.wrote = newTag(c.s.machine.Rand()), true
	meta := c.tx.Bucket(metaBucket)
	return errors.Join(meta.Put(tagKey, []byte(c.tag)), meta.Delete(olderKey), putJSON(meta, lineageKey, line))
}
