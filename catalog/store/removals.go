package store

import (
	"context"
	"errors"
	"io/fs"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file keeps the records of UNDELETE; see catalog.Removal.

func (c *change) undoable(u catalog.Undoable) (err error) {
	for _, d := range c.old {
		if d.Name == u.Table.FullName() {
			d.Removal, err = u.Removal(d.Folders)
		}
	}
	return err
}

func (c *change) undeleted(d *catalog.Discarded) error {
	now, bucket, err := c.stored(d)
	if err != nil {
		return err
	}
	now.Removal, now.Folders = d.Removal, d.Folders
	return c.discard(bucket, now)
}

// LockDiscarded implements catalog.Warehouse.
func (s *Store) LockDiscarded(
	ctx context.Context, d *catalog.Discarded,
) (now *catalog.Discarded, unlock func(), err error) {
	if err := s.locks.await(ctx, entryByte(d)); errors.Is(err, fs.ErrNotExist) {
		return nil, nil, diag.Errorf(diag.Denied, "the warehouse is read-only: nothing was changed")
	} else if err != nil {
		return nil, nil, err
	}
	unlock = func() { s.locks.drop(entryByte(d)) }
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) (err error) {
		now, _, err = s.stored(tx, d)
		return err
	})
	if err != nil {
		unlock()
		return nil, nil, err
	}
	return now, unlock, nil
}
