package store

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// Copy is a private copy of a catalog file, stored outside its warehouse. No other process uses it, and changing it does not affect the warehouse.
type Copy struct{ s *Store }

// OpenCopy returns the catalog in file. Locations that it stores relative to a warehouse are resolved against warehouse, an absolute path.
func OpenCopy(file, warehouse string, m *sys.Machine) *Copy {
	return &Copy{storedAt(file, warehouse, m)}
}

// Close closes the lock file, which is stored next to the copy.
func (c *Copy) Close() error {
	if c.s.locks.file == nil {
		return nil
	}
	return c.s.locks.file.Close()
}

// HoldCopy is like Hold, but also copies the catalog to file. The copy has exactly the version of the returned snapshot.
func (s *Store) HoldCopy(file string) (snap *catalog.Snapshot, release func(), err error) {
	copied := false
	snap, release, err = s.hold(func(tx *bbolt.Tx) error {
		copied = true
		return tx.CopyFile(file, 0o600)
	})
	if err == nil && !copied {
		release()
		return nil, nil, diag.Errorf(diag.NotFound, "%s has no catalog: %w", s.warehouse, fs.ErrNotExist).WithHint("pass the warehouse folder with --warehouse")
	}
	return snap, release, err
}

// Kept reports whether the files of snap, a snapshot returned by HoldCopy, are certain to be still in place. The check is needed because HoldCopy cannot
// protect them if the lock file is missing and the user may not create it.
func (s *Store) Kept(ctx context.Context, snap *catalog.Snapshot) (bool, error) {
	s.locks.mu.Lock()
	held := s.locks.held[wholeByte(snap.Version)] > 0
	s.locks.mu.Unlock()
	if held {
		return true, nil
	}
	now, err := s.Load(ctx)
	return err == nil && now.Version == snap.Version, err
}

// Contents is the content of a catalog at one version.
type Contents struct {
	Databases  map[string]*catalog.Database
	Partitions map[uint64][]catalog.PartitionSpec // the registered ones, by the ID of their table
	Discarded  []*catalog.Discarded
}

// Read rewrites the copy in the newest format and returns its contents.
func (c *Copy) Read(ctx context.Context) (*Contents, error) {
	if err := c.update(func(*change) error { return nil }); err != nil {
		return nil, err
	}
	return c.contents(ctx)
}

func (c *Copy) contents(ctx context.Context) (*Contents, error) {
	snap, err := c.s.Load(ctx)
	if err != nil {
		return nil, err
	}
	if err := snap.List(); err != nil {
		return nil, err
	}
	all := &Contents{Databases: snap.Databases, Partitions: map[uint64][]catalog.PartitionSpec{}}
	for _, db := range snap.Databases {
		for t := range db.Tables.All() {
			if t.Damaged != nil {
				return nil, t.Damaged
			}
			if !t.IsPartitioned() {
				continue
			}
			rec, _, err := c.s.Partitions(ctx, t, nil)
			if err != nil {
				return nil, err
			}
			all.Partitions[t.ID] = catalog.Specs(t, rec)
			rec.Release()
		}
	}
	all.Discarded, err = c.s.Discarded(ctx)
	return all, err
}

func (c *Copy) update(f func(*change) error) error {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	return c.s.update(func(c *change) error {
		c.idle = true // the revision says which state of the original was copied
		return f(c)
	})
}

// Relocation lists the catalog objects whose locations change, each with its new locations.
type Relocation struct {
	Databases  []*catalog.Database
	Tables     []*catalog.Table                   // partitions in the folder of a table follow it
	Partitions map[uint64][]catalog.PartitionSpec // of those tables, by ID
}

// Relocate stores the new locations in the catalog copy. It neither moves files nor schedules them to be moved.
func (c *Copy) Relocate(r Relocation) error {
	return c.update(func(c *change) error {
		for _, db := range r.Databases {
			bare := *db
			bare.Tables = nil
			if err := c.writeDatabase(db.Name, nil, &bare); err != nil {
				return err
			}
		}
		for _, t := range r.Tables {
			if err := c.putTable(t); err != nil {
				return err
			}
			for _, p := range r.Partitions[t.ID] {
				if err := c.changePartitions(t, catalog.ReplacePartition{Database: t.Database, Name: t.Name, Old: p.Values, New: p}); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// Detach turns the copy into the catalog of an independent warehouse that contains only the visible files. The catalog gets a new tag and forgets
// dropped tables and replaced files, so that it never removes a file of the original warehouse. The callback lets the caller pause the scheduled
// queries.
func (c *Copy) Detach(pause func(schedule.State) error) error {
	return c.update(func(c *change) error {
		for _, bucket := range [][]byte{replacedBucket, trashBucket} {
			old, err := c.s.discarded(c.tx, bucket)
			for _, d := range old {
				err = errors.Join(err, c.forgetDiscarded(d), c.keepHidden(d))
			}
			if err != nil {
				return err
			}
		}
		if err := c.tx.DeleteBucket(openBucket); err != nil { // the original may still commit them
			return err
		}
		if _, err := c.tx.CreateBucket(openBucket); err != nil {
			return err
		}
		return errors.Join(c.branch(), c.schedules(pause))
	})
}

// ForgetLost forgets the contents of the trash that were in the warehouse folder, which no backup contains.
func (c *Copy) ForgetLost() error {
	return c.update(func(c *change) error {
		old, err := c.s.discarded(c.tx, trashBucket)
		for _, d := range old {
			if slices.ContainsFunc(d.Trash, c.s.inside) {
				err = errors.Join(err, c.forgetDiscarded(d))
			}
		}
		return err
	})
}

// keepHidden records the replaced files of d in hiddenBucket, so that they stay invisible. It records only files that are still at their original
// location outside the warehouse. Files that are already hidden by a tombstone are skipped.
func (c *change) keepHidden(d *catalog.Discarded) error {
	outside := slices.DeleteFunc(slices.Clone(d.Folders), func(f catalog.Folder) bool { return c.s.inside(f.Path) })
	if len(outside) == 0 || d.Write != "" || len(d.Trash) > 0 && !d.Stays {
		return nil
	}
	if _, err := c.tx.CreateBucketIfNotExists(hiddenBucket); err != nil {
		return err
	}
	return c.discard(hiddenBucket, &catalog.Discarded{Number: d.Number, Version: d.Version, Folders: outside, Stays: true})
}
