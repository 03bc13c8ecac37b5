package store

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog/schedule"
)

// Wipe removes what the catalog file still has of dropped and changed definitions, which can quote the rows of tables.
func (s *Store) Wipe(ctx context.Context) error {
	var found [][]byte
	find := func(state schedule.State) (err error) {
		found, err = state.(scheduled).runsOfDropped()
		return err
	}
	err := s.Schedules(ctx, find) // most catalogs need no change
	if err == nil && len(found) > 0 {
		err = s.ChangeSchedules(ctx, func(state schedule.State) error {
			err := find(state)
			for _, key := range found {
				err = cmp.Or(err, state.(scheduled).changing(historyBucket).Delete(key))
			}
			return err
		})
	}
	if err != nil {
		return err
	}
	return s.wipeFreePages()
}

// runsOfDropped returns the keys in the history whose scheduled queries have been dropped.
func (s scheduled) runsOfDropped() (keys [][]byte, _ error) {
	queries, err := s.Queries()
	history := s.bucket(historyBucket)
	if err != nil || history == nil {
		return nil, err
	}
	exists := map[uint64]bool{}
	for _, q := range queries {
		exists[q.ID] = true
	}
	err = history.ForEach(func(key, _ []byte) error {
		if !exists[binary.BigEndian.Uint64(key)] {
			keys = append(keys, slices.Clone(key))
		}
		return nil
	})
	return keys, err
}

// wipeFreePages overwrites the pages that bbolt has only marked as free, and that copies of the file would keep too.
func (s *Store) wipeFreePages() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	// No other process has the file open while it is open for writing, so no reader can need a free page.
	err := s.withLocked(false, func(db *bbolt.DB) error {
		file, err := os.OpenFile(s.path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		err = db.View(func(tx *bbolt.Tx) error { return wipe(tx, file) })
		return errors.Join(err, file.Sync(), file.Close())
	})
	if errors.Is(err, fs.ErrNotExist) { // the warehouse has no catalog
		return nil
	}
	return err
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
