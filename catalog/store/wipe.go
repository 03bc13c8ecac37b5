package store

import (
	"errors"
	"io/fs"
	"os"

	"go.etcd.io/bbolt"
)

// WipeFreePages overwrites what the catalog file still has of dropped and changed records, which can quote the rows of
// tables. bbolt only marks their pages as free, and the copies of the file would keep them too.
func (s *Store) WipeFreePages() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.present(); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	locked, err := s.locks.wait(changeByte, s.locks.take)
	if err != nil {
		return err
	}
	if locked {
		defer s.locks.drop(changeByte)
	}
	// No other process has the file open while it is open for writing, so no reader can need a free page.
	return s.with(false, func(db *bbolt.DB) error {
		file, err := os.OpenFile(s.path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		err = db.View(func(tx *bbolt.Tx) error { return wipe(tx, file) })
		return errors.Join(err, file.Sync(), file.Close())
	})
}

func wipe(tx *bbolt.Tx, file *os.File) error {
	zeros := make([]byte, tx.DB().Info().PageSize)
	for id := 0; ; id++ {
		page, err := tx.Page(id)
		if page == nil || err != nil {
			return err
		}
		if page.Type != "free" {
			continue
		}
		if _, err := file.WriteAt(zeros, int64(id)*int64(len(zeros))); err != nil {
			return err
		}
	}
}
