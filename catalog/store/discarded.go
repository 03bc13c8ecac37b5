package store

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// storedDiscarded is the stored form of catalog.Discarded; its number is the key.
type storedDiscarded struct {
	Name     string
	When     time.Time
	Version  uint64
	Table    []byte           `json:",omitempty"` // an entry of the tables bucket
	Folders  []catalog.Folder `json:",omitempty"`
	Trash    []string         `json:",omitempty"`
	Stays    bool             `json:",omitempty"`
	Deleting bool             `json:",omitempty"`
	Write    string           `json:",omitempty"`
	Export   bool             `json:",omitempty"`

	Dropped *catalog.DroppedTable `json:",omitempty"`
	Removal *catalog.Removal      `json:",omitempty"`
}

// discard stores d in the bucket of replaced files or in the trash bucket.
func (c *change) discard(bucket []byte, d *catalog.Discarded) error {
	if d.Version == 0 {
		d.Version = c.version
	}
	c.s.untidy = c.s.untidy || len(d.Trash) == 0 && !d.Stays
	out := storedDiscarded{Name: d.Name, When: d.When, Version: d.Version, Stays: d.Stays, Deleting: d.Deleting, Write: d.Write, Export: d.Export}
	if d.Table != nil {
		entry, err := c.s.encode(d.Table, d.Table.Changed)
		if err != nil {
			return err
		}
		out.Table = entry
	}
	for _, f := range d.Folders {
		f.Path = c.s.relative(f.Path)
		out.Folders = append(out.Folders, f)
	}
	for _, t := range d.Trash {
		out.Trash = append(out.Trash, c.s.relative(t))
	}
	out.Dropped, out.Removal = d.Dropped, d.Removal
	b, err := json.Marshal(&out)
	if err != nil {
		return diag.Errorf(diag.Internal, "%w", err)
	}
	return c.tx.Bucket(bucket).Put(numberKey(d.Number), b)
}

// discarded returns the dropped tables and replaced files that are recorded in bucket, oldest first.
func (s *Store) discarded(tx *bbolt.Tx, bucket []byte) (all []*catalog.Discarded, err error) {
	b := tx.Bucket(bucket)
	if b == nil {
		return nil, nil
	}
	if slices.Equal(bucket, replacedBucket) {
		return s.inPlace.read(s, b)
	}
	err = b.ForEach(func(k, v []byte) error {
		d, err := s.decodeDiscarded(k, v)
		if err != nil {
			return err
		}
		all = append(all, d)
		return nil
	})
	return all, err
}

func (s *Store) decodeDiscarded(k, v []byte) (*catalog.Discarded, error) {
	var in storedDiscarded
	if err := json.Unmarshal(v, &in); err != nil {
		return nil, damagedEntry("discarded files", k, err)
	}
	d := &catalog.Discarded{Number: number(k), Name: in.Name, When: in.When, Version: in.Version, Stays: in.Stays, Deleting: in.Deleting, Folders: in.Folders, Write: in.Write, Export: in.Export}
	if in.Table != nil {
		d.Table = s.decode("", "", in.Table)
	}
	d.Dropped, d.Removal = in.Dropped, in.Removal
	for i := range d.Folders {
		d.Folders[i].Path = s.absolute(d.Folders[i].Path)
	}
	for _, t := range in.Trash {
		d.Trash = append(d.Trash, s.absolute(t))
	}
	return d, nil
}

// stored returns the current record of d, or nil, and the name of the bucket that contains it.
func (s *Store) stored(tx *bbolt.Tx, d *catalog.Discarded) (_ *catalog.Discarded, bucket []byte, err error) {
	key := numberKey(d.Number)
	for _, bucket := range [][]byte{replacedBucket, trashBucket} {
		if v := tx.Bucket(bucket).Get(key); v != nil {
			now, err := s.decodeDiscarded(key, v)
			return now, bucket, err
		}
	}
	return nil, nil, nil
}

// stored is like Store.stored, but fails if there is no record.
func (c *change) stored(d *catalog.Discarded) (now *catalog.Discarded, bucket []byte, err error) {
	if now, bucket, err = c.s.stored(c.tx, d); now == nil && err == nil {
		err = diag.Errorf(diag.Conflict, "%s is no longer in the trash", d.Name)
	}
	return now, bucket, err
}

// undiscard deletes the record of d from its bucket. If d is a dropped table, its partitions remain in the catalog.
func (c *change) undiscard(d *catalog.Discarded) error {
	_, bucket, err := c.stored(d)
	if err != nil {
		return err
	}
	return c.tx.Bucket(bucket).Delete(numberKey(d.Number))
}

// undrop is like undiscard, but fails if winnow vacuum has begun to delete the table.
func (c *change) undrop(d *catalog.Discarded) error {
	if now, _, err := c.stored(d); err == nil && now.Deleting {
		return diag.Errorf(diag.Conflict, "winnow vacuum has begun to delete %s", d.Name)
	}
	return c.undiscard(d)
}

func (c *change) beginDelete(d *catalog.Discarded) error {
	now, bucket, err := c.stored(d)
	if err != nil {
		return err
	}
	now.Deleting = true
	return c.discard(bucket, now)
}

// Discarded returns the dropped tables and replaced files that have not been deleted yet, oldest first.
func (s *Store) Discarded(context.Context) (all []*catalog.Discarded, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.renew(); err != nil && !errors.Is(err, catalog.ErrStale) {
		return nil, err
	}
	err = s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err != nil || now.format < secondFormat {
			return err
		}
		for _, bucket := range [][]byte{replacedBucket, trashBucket} {
			some, err := s.discarded(tx, bucket)
			if err != nil {
				return err
			}
			all = append(all, some...)
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	slices.SortFunc(all, func(a, b *catalog.Discarded) int { return int(a.Number) - int(b.Number) })
	return all, err
}

// Forget removes d from the catalog. The caller has deleted its files.
func (s *Store) Forget(_ context.Context, d *catalog.Discarded) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.update(func(c *change) error { return c.forgetDiscarded(d) })
}

func (c *change) forgetDiscarded(d *catalog.Discarded) error {
	if err := c.undiscard(d); err != nil || d.Table == nil {
		return err
	}
	return errors.Join(c.unindexTable(d.Table), c.dropPartitions(d.Table.ID))
}
