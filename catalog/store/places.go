package store

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
)

// holder returns the ID of the managed table with a location, or 0.
func (c *change) holder(location string) uint64 {
	return number(c.tx.Bucket(placesBucket).Get(c.s.placeKey(location)))
}

func (s *Store) placeKey(location string) []byte {
	return []byte("@" + s.relative(catalog.Canonical(location)))
}

// Taken reports whether a location belongs to a managed table, or to a dropped one whose folder still exists.
func (s *Store) Taken(_ context.Context, location string) (taken bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) error {
		if b := tx.Bucket(placesBucket); b != nil {
			taken = b.Get(s.placeKey(location)) != nil
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return taken, err
}

// leave records that t no longer uses its location.
func (c *change) leave(t *catalog.Table) error {
	if c.holder(t.Location) != t.ID {
		return nil
	}
	return c.tx.Bucket(placesBucket).Delete(c.s.placeKey(t.Location))
}

// claimPause is the time between two tries of Claim to keep Tidy out.
const claimPause = 5 * time.Millisecond

// Claim implements catalog.Warehouse.
func (s *Store) Claim(ctx context.Context, location string) (dropped bool, err error) {
	var old []*catalog.Discarded
	s.mu.Lock()
	err = s.view(func(tx *bbolt.Tx) (err error) {
		old, err = s.droppedAt(tx, location)
		return err
	})
	s.mu.Unlock()
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil || !slices.ContainsFunc(old, func(d *catalog.Discarded) bool { return !d.Stays }) {
		return len(old) > 0, err
	}
	for { // Tidy may be moving the folder just now
		alone, err := s.locks.take(tidyByte)
		if err != nil {
			return false, err
		}
		if alone {
			break
		}
		select {
		case <-ctx.Done():
			return false, context.Cause(ctx)
		case <-time.After(claimPause):
		}
	}
	defer s.locks.drop(tidyByte)
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.update(func(c *change) (err error) {
		old, err = s.droppedAt(c.tx, location)
		for _, d := range old {
			d.Stays = true
			err = errors.Join(err, c.discard(replacedBucket, d))
		}
		return err
	})
	return len(old) > 0, err
}

// droppedAt returns the dropped tables whose folder is still at location.
func (s *Store) droppedAt(tx *bbolt.Tx, location string) ([]*catalog.Discarded, error) {
	if tx.Bucket(replacedBucket) == nil {
		return nil, nil
	}
	all, err := s.discarded(tx, replacedBucket)
	return slices.DeleteFunc(all, func(d *catalog.Discarded) bool {
		return d.Table == nil || catalog.Canonical(d.Table.Location) != catalog.Canonical(location)
	}), err
}

// takeOver forgets the dropped tables at the location of t, a new table. Neither UNDROP nor vacuum may touch that folder any more.
func (c *change) takeOver(t *catalog.Table) error {
	old, err := c.s.droppedAt(c.tx, t.Location)
	for _, d := range old {
		err = errors.Join(err, c.forgetDiscarded(d))
	}
	return err
}

// Locations implements catalog.Warehouse. It reads every table and partition.
func (s *Store) Locations(context.Context) (all []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) error {
		if now, err := stateOf(tx); err != nil || now.format < secondFormat {
			return err
		}
		return s.eachLocation(tx, func(location string) { all = append(all, location) })
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return all, err
}

func (s *Store) eachLocation(tx *bbolt.Tx, f func(location string)) error {
	return tx.Bucket(tablesBucket).ForEach(func(k, v []byte) error {
		database, name, _ := strings.Cut(string(k), "\x00")
		t := s.decode(database, name, v)
		if t.Location != "" {
			f(t.Location)
		}
		parts := tx.Bucket(partitionsBucket).Bucket(numberKey(t.ID))
		if parts == nil || t.Damaged != nil {
			return nil
		}
		return parts.ForEach(func(k, v []byte) error {
			if len(v) > 0 { // the others lie in the table's folder
				f(s.decodePartition(t, parseKey(k), v).Location)
			}
			return nil
		})
	})
}
